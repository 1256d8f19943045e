#include "common/pure/event/approval.h"

#include <sodium.h>

#include "common/pure/event/bundle.h"
#include "tests/support/unit.h"

static const struct hash chain = {{0xc4}}, other_chain = {{0xc5}};

struct person {
    struct key key;
    uint8_t secret[64];
};

static struct person person_of(uint8_t number)
{
    const uint8_t seed[32] = {number};
    struct person person;

    ck_assert_int_eq(crypto_sign_seed_keypair(person.key.b, person.secret, seed), 0);
    return person;
}

static struct approval approve(uint8_t number, const struct hash *of_chain,
                               const struct hash *content)
{
    struct person person = person_of(number);
    struct approval approval = {.key = person.key};
    uint8_t statement[APPROVAL_STATEMENT_BYTES];

    approval_statement(of_chain, content, statement);
    (void)crypto_sign_detached(approval.signature.b, nullptr, statement, sizeof(statement),
                               person.secret);
    return approval;
}

static union event_payload removal(const char *id)
{
    return (union event_payload){.ValidatorRemoved = {
                                     .id = span_of(id, strlen(id)),
                                     .replaces = {{7}},
                                     .expires_at_ms = 1000,
                                 }};
}

static struct hash content_of(const union event_payload *payload)
{
    return approval_content(&chain, EVENT_ValidatorRemoved, payload);
}

START_TEST(approvals_are_no_part_of_what_is_approved)
{
    union event_payload payload = removal("n4");
    struct hash before = content_of(&payload);

    payload.ValidatorRemoved.approvals = span_of("0123", 4);
    struct hash after = content_of(&payload);
    ck_assert(hash_eq(&before, &after));
    ck_assert_uint_eq(payload.ValidatorRemoved.approvals.size, 4);
    ck_assert_uint_eq(approval_expires_at(EVENT_ValidatorRemoved, &payload), 1000);
}
END_TEST

START_TEST(every_other_part_is)
{
    union event_payload payload = removal("n4");
    const struct hash content = content_of(&payload);
    struct hash others[5];

    others[0] = approval_content(&other_chain, EVENT_ValidatorRemoved, &payload);
    payload = removal("n3");
    others[1] = content_of(&payload);
    payload = removal("n4");
    payload.ValidatorRemoved.expires_at_ms++;
    others[2] = content_of(&payload);
    payload = removal("n4");
    payload.ValidatorRemoved.replaces.b[31]++;
    others[3] = content_of(&payload);

    /* One card, two intents. */
    payload = (union event_payload){.ValidatorReinstated = {.card = span_of("c", 1)}};
    others[4] = approval_content(&chain, EVENT_ValidatorReinstated, &payload);
    payload = (union event_payload){.ValidatorKeyRotated = {.card = span_of("c", 1)}};
    struct hash twin = approval_content(&chain, EVENT_ValidatorKeyRotated, &payload);
    ck_assert(!hash_eq(&others[4], &twin));
    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        ck_assert_msg(!hash_eq(&others[i], &content), "%zu", i);
}
END_TEST

START_TEST(a_list_is_sorted_and_holds_each_key_once)
{
    struct approvals list = {0};
    const struct hash content = {{1}};

    for (uint8_t i = 0; i < 2 * APPROVALS_MAX; i++) {
        struct approval approval = approve(i % APPROVALS_MAX, &chain, &content);
        ck_assert(approvals_add(&list, &approval));
    }
    ck_assert_uint_eq(list.n, APPROVALS_MAX);
    ck_assert(approvals_verify(approvals_bytes(&list), &chain, &content));
    struct approval one_more = approve(200, &chain, &content);
    ck_assert(!approvals_add(&list, &one_more));
}
END_TEST

START_TEST(a_list_with_one_bad_approval_is_bad)
{
    struct approvals list = {0};
    const struct hash content = {{1}}, other = {{2}};
    uint8_t bytes[4 * APPROVAL_BYTES];

    for (uint8_t i = 1; i <= 3; i++) {
        struct approval approval = approve(i, &chain, &content);
        ck_assert(approvals_add(&list, &approval));
    }
    struct span good = approvals_bytes(&list);
    ck_assert(approvals_verify(good, &chain, &content));
    ck_assert(!approvals_verify(good, &other_chain, &content));
    ck_assert(!approvals_verify(good, &chain, &other));
    ck_assert(!approvals_verify(span_of(good.data, good.size - 1), &chain, &content));

    memcpy(bytes, good.data, good.size);
    memcpy(bytes + good.size, &list.list[2], APPROVAL_BYTES);
    ck_assert_msg(!approvals_verify(span_of(bytes, sizeof(bytes)), &chain, &content), "twice");
    memcpy(bytes, &list.list[1], APPROVAL_BYTES);
    memcpy(bytes + APPROVAL_BYTES, &list.list[0], APPROVAL_BYTES);
    ck_assert_msg(!approvals_verify(span_of(bytes, good.size), &chain, &content), "not sorted");
    memcpy(bytes, good.data, good.size);
    bytes[good.size - 1] ^= 1;
    ck_assert_msg(!approvals_verify(span_of(bytes, good.size), &chain, &content), "the last one");
}
END_TEST

/* A bundle with a removal of n4, `n` times, with the approvals. Valid until the next call. */
static struct bundle_view bundle_of_removal(struct span approvals, uint32_t n)
{
    static uint8_t bytes[4096], event[1024];
    const struct event_head head = {.type = EVENT_ValidatorRemoved};
    union event_payload payload = removal("n4");
    payload.ValidatorRemoved.approvals = approvals;
    size_t size = event_encode(&head, &payload, event, sizeof(event));
    const struct span events[] = {span_of(event, size), span_of(event, size)};
    const struct person sender = person_of(99);
    const struct bundle_draft draft = {
        .chain = chain,
        .actor = sender.key,
        .space = span_of("kernel", 6),
        .expiry_height = 100,
        .events = events,
        .n_events = n,
    };
    struct bundle_view bundle;

    ck_assert_uint_gt(size, 0);
    size = bundle_sign(&draft, sender.secret, bytes, sizeof(bytes), nullptr);
    ck_assert_int_eq(bundle_parse(span_of(bytes, size), &chain, &bundle), BUNDLE_OK);
    return bundle;
}

static enum bundle_verdict check_removal(struct span approvals, uint32_t n)
{
    const struct bundle_view bundle = bundle_of_removal(approvals, n);

    return bundle_check_proofs(&bundle, &chain);
}

START_TEST(many_approvals_are_seen_before_any_is_checked)
{
    static const struct approval approvals[6];

    for (size_t n = 1; n <= N_ELEMENTS(approvals); n++) {
        const struct bundle_view bundle =
            bundle_of_removal(span_of(approvals, n * sizeof(*approvals)), 1);
        ck_assert(bundle_has_many_approvals(&bundle) == (n == 6));
    }
}
END_TEST

START_TEST(a_bundle_is_refused_unless_its_approvals_are_good)
{
    union event_payload payload = removal("n4"), other = removal("n3");
    struct hash content = content_of(&payload), other_content = content_of(&other);
    struct approval good = approve(1, &chain, &content), bad = approve(1, &chain, &other_content);

    ck_assert_int_eq(check_removal(span_of(&good, sizeof(good)), 1), BUNDLE_OK);
    ck_assert_int_eq(check_removal(span_of(&bad, sizeof(bad)), 1), BUNDLE_BAD_APPROVAL);
    ck_assert_int_eq(check_removal(span_of(&good, sizeof(good)), 2), BUNDLE_NOT_ALONE);
}
END_TEST

/* The signatures of a thousand of them would keep a verifier busy for a tenth of a second. */
START_TEST(a_candidate_joins_in_a_bundle_of_its_own)
{
    static uint8_t bytes[4096], event[1024];
    const struct event_head head = {.type = EVENT_EpochChanged};
    const union event_payload payload = {.EpochChanged = {.id = span_of("n5", 2),
                                                          .key = {{1}},
                                                          .instance = {{2}},
                                                          .height = 3,
                                                          .block = {{4}},
                                                          .signature = {{5}}}};
    const struct person sender = person_of(99);
    size_t size = event_encode(&head, &payload, event, sizeof(event));
    const struct span events[] = {span_of(event, size), span_of(event, size)};
    struct bundle_draft draft = {.chain = chain,
                                 .actor = sender.key,
                                 .space = span_of("kernel", 6),
                                 .expiry_height = 100,
                                 .events = events};
    struct bundle_view bundle;

    ck_assert_uint_gt(size, 0);
    for (draft.n_events = 1; draft.n_events <= 2; draft.n_events++) {
        size = bundle_sign(&draft, sender.secret, bytes, sizeof(bytes), nullptr);
        ck_assert_int_eq(bundle_parse(span_of(bytes, size), &chain, &bundle), BUNDLE_OK);
        ck_assert_int_eq(bundle_check_proofs(&bundle, &chain),
                         draft.n_events == 1 ? BUNDLE_BAD_PROOF : BUNDLE_NOT_ALONE);
    }
}
END_TEST

/* To them it is an unknown name, so their blocks may hold it in any form. */
START_TEST(older_rules_ask_nothing_of_a_later_type)
{
    static uint8_t bytes[4096], event[1024];
    static const struct approval forged = {.key = {{1}}};
    const struct event_head head = {.type = EVENT_NamespaceRootReplaced};
    const union event_payload payload = {
        .NamespaceRootReplaced = {.name = span_of("kernel", 6),
                                  .capability_id = span_of("root", 4),
                                  .owner = {{2}},
                                  .number = 1,
                                  .expires_at_ms = 1,
                                  .approvals = span_of(&forged, sizeof(forged))}};
    const struct person sender = person_of(99);
    size_t size = event_encode(&head, &payload, event, sizeof(event));
    const struct span events[] = {span_of(event, size), span_of(event, size)};
    const struct bundle_draft draft = {.chain = chain,
                                       .actor = sender.key,
                                       .space = span_of("kernel", 6),
                                       .expiry_height = 100,
                                       .events = events,
                                       .n_events = (uint32_t)_i};
    struct bundle_view bundle;

    size = bundle_sign(&draft, sender.secret, bytes, sizeof(bytes), nullptr);
    ck_assert_int_eq(bundle_parse(span_of(bytes, size), &chain, &bundle), BUNDLE_OK);
    ck_assert_int_eq(bundle_check_proofs_under(&bundle, &chain, 2), BUNDLE_OK);
    ck_assert_int_eq(bundle_check_proofs_under(&bundle, &chain, 3),
                     _i == 1 ? BUNDLE_BAD_APPROVAL : BUNDLE_NOT_ALONE);
}
END_TEST

START_TEST(every_type_with_approvals_needs_them)
{
    for (enum event_type type = 0; type < EVENT_NONE; type++) {
        const struct event_info *info = event_info(type);
        bool has_them = false;
        for (uint32_t i = 0; i < info->n_fields; i++)
            has_them |= strcmp(info->fields[i].name, "approvals") == 0;
        ck_assert_int_eq(approval_is_needed(type), has_them);
    }
}
END_TEST

UNIT_MAIN("approval", nullptr, nullptr, {
    tcase_add_test(tc, every_type_with_approvals_needs_them);
    tcase_add_loop_test(tc, older_rules_ask_nothing_of_a_later_type, 1, 3);
    tcase_add_test(tc, approvals_are_no_part_of_what_is_approved);
    tcase_add_test(tc, every_other_part_is);
    tcase_add_test(tc, a_list_is_sorted_and_holds_each_key_once);
    tcase_add_test(tc, a_list_with_one_bad_approval_is_bad);
    tcase_add_test(tc, many_approvals_are_seen_before_any_is_checked);
    tcase_add_test(tc, a_bundle_is_refused_unless_its_approvals_are_good);
    tcase_add_test(tc, a_candidate_joins_in_a_bundle_of_its_own);
})
