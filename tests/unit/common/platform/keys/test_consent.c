/* A key's consent: its names, its file, and the check of the bundles that carry it. */
#include "common/platform/keys/consent.h"

#include "common/platform/os/log.h"
#include "common/pure/event/bundle.h"
#include "tests/support/unit.h"

#define LONGEST "a.b-c_0123456789zzzzzzzzzzzzzzzz"

static const struct hash chain = {{0xc4}};
static struct sign_pair pair;

static void make_key(void)
{
    sign_pair_new(&pair);
}

static const struct {
    const char *id, *name;
} ids[] = {
    {"@acme:locks", "acme"},
    {"@a:b:c", "a"},
    {"@" LONGEST ":", LONGEST},
    {"@" LONGEST "z:", ""},
    {"acme:locks", ""},
    {"@acme", ""},
    {"@:x", ""},
    {"@Acme:x", ""},
    {"@t0:x", ""},
    {"@a/b:c", ""},
    {"", ""},
};

START_TEST(an_id_names_its_member)
{
    const struct joint_name name = joint_name_in_id(log_text(ids[_i].id), JOINT_ID_OF_ROOT);

    ck_assert_str_eq(name.text, ids[_i].name);
}
END_TEST

START_TEST(a_consent_is_for_one_chain_and_namespace)
{
    static const struct joint_name names[] = {{"a"}, {LONGEST}};
    const struct consent given = consent_sign(&pair, &chain, "kernel", &names[_i]);
    char text[CONSENT_TEXT_BYTES];
    struct consent read;

    consent_write(&given, text);
    ck_assert(consent_read(log_text(text), &read));
    ck_assert_str_eq(read.member.text, names[_i].text);
    ck_assert(consent_is_for(&read, &pair.public_key, &chain, "kernel"));
    ck_assert(!consent_is_for(&read, &pair.public_key, &chain, "other"));
    ck_assert(!consent_is_for(&read, &pair.public_key, &(struct hash){{1}}, "kernel"));
    ck_assert(!consent_read(span_of(text, 100), &read));
    ck_assert(consent_read(log_text("no block"), &read) && !joint_name_is_set(&read.member));
}
END_TEST

/* A letter for each event: A is a RootActsApproved, e enrols for acme, and x for another member. */
static const struct {
    const char *events, *space;
    uint64_t rules;
    enum bundle_verdict verdict;
} bundles[] = {
    {"ee", "kernel", 5, BUNDLE_OK},        {"ex", "kernel", 5, BUNDLE_BAD_PROOF},
    {"e", "other", 5, BUNDLE_BAD_PROOF},   {"eee", "kernel", 5, BUNDLE_TOO_MANY_ROTATIONS},
    {"Ae", "kernel", 5, BUNDLE_OK},        {"eA", "kernel", 5, BUNDLE_NOT_ALONE},
    {"AA", "kernel", 5, BUNDLE_NOT_ALONE}, {"xAx", "kernel", 4, BUNDLE_OK},
};

START_TEST(a_node_checks_the_consents_in_a_bundle)
{
    static uint8_t encoded[3][KIB], bytes[4 * KIB];
    const struct consent given =
        consent_sign(&pair, &chain, "kernel", &(struct joint_name){"acme"});
    struct span events[3];
    struct bundle_draft draft = {chain, log_text(bundles[_i].space), pair.public_key,
                                 .expiry_height = 9, .events = events};
    struct bundle_view bundle;

    for (const char *letter = bundles[_i].events; *letter != 0; letter++) {
        const struct event_head head = {.type = *letter == 'A' ? EVENT_RootActsApproved
                                                               : EVENT_KeyEnrolled};
        union event_payload payload = {
            .KeyEnrolled = {log_text("id"),
                            pair.public_key,
                            {1, {log_text("*/*")}},
                            .member = log_text(*letter == 'e' ? "acme" : "bolt"),
                            .consent = given.signature}};
        uint8_t *out = encoded[draft.n_events];
        if (*letter == 'A')
            payload.RootActsApproved =
                (struct payload_RootActsApproved){draft.space, 1, {{1}}, .expires_at_ms = 1};
        events[draft.n_events++] = span_of(out, event_encode(&head, &payload, out, KIB));
    }
    const size_t size = bundle_sign(&draft, pair.secret, bytes, sizeof(bytes), nullptr);
    ck_assert_int_eq(bundle_parse(span_of(bytes, size), &chain, &bundle), BUNDLE_OK);
    ck_assert_int_eq(bundle_check_proofs_under(&bundle, &chain, bundles[_i].rules),
                     bundles[_i].verdict);
}
END_TEST

UNIT_MAIN("consent", make_key, nullptr, {
    tcase_add_loop_test(tc, an_id_names_its_member, 0, N_ELEMENTS(ids));
    tcase_add_loop_test(tc, a_consent_is_for_one_chain_and_namespace, 0, 2);
    tcase_add_loop_test(tc, a_node_checks_the_consents_in_a_bundle, 0, N_ELEMENTS(bundles));
})
