/* proposal: a file that people sign one after the other, and what it refuses. */
#include "common/platform/governance/change.h"
#include "common/platform/governance/proposal.h"

#include <sodium.h>

#include "tests/support/unit.h"

constexpr unsigned T0 = 3;
constexpr unsigned VALIDATORS = 4;
constexpr unsigned EXPIRES_MS = 1000000;

static const struct hash chain = {{0xc4}};
static struct electors electors;
static struct sign_pair t0[T0], validators[VALIDATORS], stranger;
static struct error_detail detail;

static struct sign_pair pair_of(uint8_t number)
{
    const uint8_t seed[32] = {number};
    struct sign_pair pair;

    ck_assert_int_eq(crypto_sign_seed_keypair(pair.public_key.b, pair.secret, seed), 0);
    return pair;
}

static void begin(void)
{
    electors = (struct electors){.t0 = {.n = T0, .threshold = 2}, .n_validators = VALIDATORS};
    stranger = pair_of(99);
    for (uint8_t i = 0; i < T0; i++) {
        t0[i] = pair_of((uint8_t)(10 + i));
        electors.t0.keys[i] = t0[i].public_key;
    }
    for (uint8_t i = 0; i < VALIDATORS; i++) {
        validators[i] = pair_of((uint8_t)(20 + i));
        electors.validators[i] = validators[i].public_key;
        (void)snprintf(electors.ids[i], sizeof(electors.ids[i]), "n%u", i + 1);
    }
}

static struct proposal *removal(const char *id)
{
    struct proposal *proposal = nullptr;
    const char *some = "0100000000000000000000000000000000000000000000000000000000000000";
    json_t *event = json_pack("{s:s, s:{s:s, s:s, s:i}}", "type", "ValidatorRemoved", "payload",
                              "id", id, "replaces", some, "expires_at_ms", (int)EXPIRES_MS);

    ck_assert_msg(proposal_new(event, &chain, &electors, &proposal, &detail) == APM_OK, "%s",
                  detail.text);
    return proposal;
}

/* To another machine: it knows only what is in the file. */
static struct proposal *carried(struct proposal *proposal)
{
    struct proposal *there = nullptr;
    json_t *json = proposal_to_json(proposal);

    ck_assert_msg(proposal_from_json(json, &there, &detail) == APM_OK, "%s", detail.text);
    ck_assert(hash_eq(&there->content, &proposal->content));
    json_decref(json);
    proposal_destroy(&proposal);
    return there;
}

START_TEST(signatures_of_several_machines_add_up)
{
    struct proposal *proposal = removal("n4");

    for (uint8_t i = 0; i < 2; i++) {
        struct support before = proposal_support(proposal);
        ck_assert(!support_suffices(&before));
        proposal = carried(proposal);
        for (unsigned twice = 0; twice < 2; twice++)
            ck_assert_int_eq(proposal_sign(proposal, &t0[i], 1, &detail), APM_OK);
        ck_assert_uint_eq(proposal->approvals.n, i + 1u);
    }
    proposal = carried(proposal);
    struct support after = proposal_support(proposal);
    ck_assert(support_suffices(&after));

    /* What is submitted carries them, in the form that a node checks. */
    json_t *payload = proposal_payload(proposal);
    ck_assert_uint_eq(json_string_length(json_object_get(payload, "approvals")),
                      2 * 2 * APPROVAL_BYTES);
    json_decref(payload);
    proposal_destroy(&proposal);
}
END_TEST

START_TEST(copies_signed_apart_are_put_together)
{
    struct proposal *here = removal("n4"), *there = removal("n4");

    ck_assert_int_eq(proposal_sign(here, &validators[0], 1, &detail), APM_OK);
    ck_assert_int_eq(proposal_sign(there, &validators[1], 1, &detail), APM_OK);
    ck_assert_int_eq(proposal_sign(there, &validators[2], 1, &detail), APM_OK);
    proposal_merge(here, there);
    struct support support = proposal_support(here);
    ck_assert_uint_eq(support.validators, 3);
    ck_assert(support_suffices(&support));
    proposal_destroy(&here);
    proposal_destroy(&there);
}
END_TEST

START_TEST(who_has_no_say_is_refused)
{
    struct proposal *proposal = removal("n4");

    ck_assert_int_eq(proposal_sign(proposal, &stranger, 1, &detail), APM_ERR_DENIED);
    ck_assert_ptr_nonnull(strstr(detail.text, "neither a T0 key nor a validator's"));
    ck_assert_uint_eq(proposal->approvals.n, 0);
    proposal_destroy(&proposal);
}
END_TEST

START_TEST(nobody_signs_after_the_expiry)
{
    struct proposal *proposal = removal("n4");

    ck_assert_int_eq(proposal_sign(proposal, &t0[0], EXPIRES_MS, &detail), APM_ERR_REJECTED);
    ck_assert_ptr_nonnull(strstr(detail.text, "expired"));
    ck_assert_int_eq(proposal_sign(proposal, &t0[0], EXPIRES_MS - 1, &detail), APM_OK);
    proposal_destroy(&proposal);
}
END_TEST

/* Kept until it is near enough, the signature would be good long after it was given. */
START_TEST(nobody_signs_for_longer_than_a_month)
{
    struct proposal *proposal = removal("n4");

    proposal->expires_at_ms = 1 + APPROVAL_LIFE_MAX_MS + 1;
    ck_assert_int_eq(proposal_sign(proposal, &t0[0], 1, &detail), APM_ERR_REJECTED);
    ck_assert_ptr_nonnull(strstr(detail.text, "more than 30 days"));
    ck_assert_int_eq(proposal_sign(proposal, &t0[0], 2, &detail), APM_OK);
    proposal_destroy(&proposal);
}
END_TEST

START_TEST(an_approval_of_another_change_does_not_count)
{
    struct proposal *other = removal("n3"), *proposal = removal("n4");

    ck_assert_int_eq(proposal_sign(other, &t0[0], 1, &detail), APM_OK);
    ck_assert_int_eq(proposal_add(proposal, &other->approvals.list[0], &detail), APM_ERR_DENIED);
    ck_assert_ptr_nonnull(strstr(detail.text, "another change"));
    proposal_merge(proposal, other);
    ck_assert_uint_eq(proposal->approvals.n, 0);
    proposal_destroy(&other);
    proposal_destroy(&proposal);
}
END_TEST

START_TEST(a_file_that_was_changed_is_refused)
{
    struct proposal *proposal = removal("n4"), *read = nullptr;
    json_t *json = proposal_to_json(proposal);
    json_t *payload = json_object_get(json_object_get(json, "event"), "payload");

    json_object_set_new(payload, "id", json_string("n1"));
    ck_assert_int_eq(proposal_from_json(json, &read, &detail), APM_ERR_BAD_INPUT);
    ck_assert_ptr_nonnull(strstr(detail.text, "was changed"));
    json_object_del(json, "electors");
    ck_assert_int_eq(proposal_from_json(json, &read, &detail), APM_ERR_BAD_INPUT);
    ck_assert_ptr_nonnull(strstr(detail.text, "not a proposal"));
    json_decref(json);
    proposal_destroy(&proposal);
}
END_TEST

START_TEST(what_needs_no_approval_is_no_proposal)
{
    struct proposal *proposal = nullptr;
    json_t *event =
        json_pack("{s:s, s:{s:s}}", "type", "LeaseReleased", "payload", "resource", "r");

    ck_assert_int_eq(proposal_new(event, &chain, &electors, &proposal, &detail), APM_ERR_BAD_INPUT);
    ck_assert_ptr_nonnull(strstr(detail.text, "event submit"));
}
END_TEST

START_TEST(each_type_that_needs_approval_has_a_kind)
{
    struct proposal proposal = {0};

    for (enum event_type type = 0; type < EVENT_NONE; type++) {
        proposal.event.type = type;
        if (approval_is_needed(type))
            ck_assert(change_kind_of(&proposal)->is_over != nullptr);
    }
}
END_TEST

UNIT_MAIN("proposal", begin, nullptr, {
    tcase_add_test(tc, each_type_that_needs_approval_has_a_kind);
    tcase_add_test(tc, signatures_of_several_machines_add_up);
    tcase_add_test(tc, copies_signed_apart_are_put_together);
    tcase_add_test(tc, who_has_no_say_is_refused);
    tcase_add_test(tc, nobody_signs_after_the_expiry);
    tcase_add_test(tc, nobody_signs_for_longer_than_a_month);
    tcase_add_test(tc, an_approval_of_another_change_does_not_count);
    tcase_add_test(tc, a_file_that_was_changed_is_refused);
    tcase_add_test(tc, what_needs_no_approval_is_no_proposal);
})
