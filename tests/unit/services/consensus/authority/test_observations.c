/* What the ledger says about the author of a report, and which anchors the rules 5 take. */
#include "services/consensus/authority/governance/observations.h"
#include "tests/support/unit.h"
#include "tests/support/validators_world.h"

static void grant(struct world *world, unsigned int actor, unsigned int subject, const char *prefix,
                  uint64_t leases_max)
{
    const union event_payload payload = {
        .CapabilityGranted = {.capability_id = text(prefix),
                              .subject = actor_key(subject),
                              .rights = {.n = 1, .items = {text("*/*")}},
                              .resource_prefix = text(prefix),
                              .leases_max = leases_max}};

    ck_assert_int_eq(world_do(world, actor, EVENT_CapabilityGranted, &payload), OUTCOME_APPLIED);
}

static void rotate(struct world *world, unsigned int actor, unsigned int old, unsigned int new)
{
    const union event_payload payload = {
        .KeyRotated = {.new_key = actor_key(new), .possession = {{1}}, .old_key = actor_key(old)}};

    ck_assert_int_eq(world_do(world, actor, EVENT_KeyRotated, &payload), OUTCOME_APPLIED);
}

static struct wire_author_claim claim; /* of the first payer */

/* The quotas of each payer in MiB, for a report with an item for each word. */
static const char *quotas_for(struct world *world, unsigned int actor, const char *ids)
{
    static uint8_t records[REPORT_PAYERS_MAX][REPORT_PAYER_BYTES_MAX];
    static char out[256];
    uint8_t bytes[40][32];
    struct span items[40];
    struct wire_signed_report report = {
        .actor = actor_key(actor), .space = text("kernel"), .items.items = items};
    struct report_payer payers[REPORT_PAYERS_MAX];
    struct wire_report_payer payer;
    char *end = out;

    for (uint32_t *n = &report.items.n; *ids != 0; ids += *ids == ' ', ++*n) {
        const struct wire_reported item = {.id = span_of(ids, strcspn(ids, " "))};
        items[*n] = span_of(bytes[*n], wire_encode(WIRE_reported, &item, bytes[*n], 32));
        ids += item.id.size;
    }
    const uint32_t n = observations_payers(world->authority, &report, world->time_ms, payers);
    out[0] = out[1] = 0;
    for (uint32_t i = 0; i < n; i++) {
        const struct span record =
            observations_payer_encode(world->authority, &report.actor, &payers[i], records[i]);
        ck_assert(wire_decode_as(WIRE_report_payer, record, &payer) == WIRE_OK);
        ck_assert(i > 0 || claim_decode(payer.claim, &claim));
        for (size_t k = 0; k < payer.quotas.size / 8; k++)
            end += snprintf(end, 8, "%c%u", k == 0 ? ' ' : '+',
                            (unsigned)(u64_list_get(payer.quotas, k) / MIB));
    }
    return out + 1;
}

START_TEST(a_report_counts_for_the_tenant_and_each_quota_above_it)
{
    struct world *world = world_new();

    grant(world, 0, 2, "a", 0);
    grant(world, 2, 3, "ab", 5);
    grant(world, 3, 4, "abc", 0);
    grant(world, 4, 5, "abcd", 2);
    ck_assert_str_eq(quotas_for(world, 0, "a z"), "0");
    ck_assert_str_eq(quotas_for(world, 2, "a"), "0");
    ck_assert_str_eq(quotas_for(world, 4, "abc"), "0+10");
    ck_assert_str_eq(quotas_for(world, 5, "abcd"), "0+10+4");
    grant(world, 0, 5, "z", 3);
    ck_assert_str_eq(quotas_for(world, 5, "z"), "6");
    ck_assert_str_eq(quotas_for(world, 5, "z abcd z"), "0+10+4+6 0+10+4+6");
    grant(world, 0, 5, "zz", 4);
    ck_assert_str_eq(quotas_for(world, 5, "zz zz1"), "6 8");
    ck_assert_str_eq(quotas_for(world, 5, "zz z"), "6 6+8");
}
END_TEST

static bool has_origin(unsigned int actor)
{
    const struct key key = actor_key(actor);

    return key_eq(&claim.origin, &key);
}

START_TEST(only_own_rotations_under_the_rules_5_keep_the_origin)
{
    struct world *world = world_new();

    world->rules = RULES_REPORTS;
    grant(world, 0, 2, "a", 1);
    rotate(world, 2, 2, 3);
    world->rules = RULES_ORIGINS;
    for (unsigned int key = 3; key < 13; key++)
        rotate(world, key, key, key + 1);
    ck_assert_str_eq(quotas_for(world, 13, "a"), "2");
    ck_assert(has_origin(3));
    const uint64_t account = u64_list_get(claim.accounts, 0);
    rotate(world, 0, 13, 14);
    ck_assert_str_eq(quotas_for(world, 14, "a"), "2");
    ck_assert(has_origin(14) && u64_list_get(claim.accounts, 0) == account);
}
END_TEST

static bool is_entitled(const struct world *world, unsigned int signer, uint64_t stamp_ms,
                        uint64_t time_ms, unsigned int expected)
{
    const struct wire_signed_report report = {.actor = actor_key(signer), .stamp = stamp_ms << 16};
    const struct key found = observations_entitled_key(world->authority, &report, time_ms),
                     key = actor_key(expected);

    return key_eq(&found, &key);
}

START_TEST(a_report_outlasts_its_authors_own_rotation_by_five_minutes)
{
    struct world *world = world_new();

    grant(world, 0, 2, "a", 0);
    rotate(world, 2, 2, 3);
    const uint64_t ms = world->time_ms;
    rotate(world, 3, 3, 4);
    ck_assert(is_entitled(world, 2, ms + 10000, ms + 300000, 4));
    ck_assert(is_entitled(world, 2, ms + 10001, ms + 20000, 2));
    ck_assert(is_entitled(world, 2, ms, ms + 300001, 2));
    ck_assert(is_entitled(world, 4, ms, ms, 4));
    rotate(world, 0, 4, 5);
    ck_assert(is_entitled(world, 4, ms, ms, 4));
}
END_TEST

START_TEST(a_false_claim_is_corrected)
{
    struct world *world = world_new();

    grant(world, 0, 2, "a", 0);
    grant(world, 2, 3, "ab", 1);
    grant(world, 0, 6, "b", 0);
    rotate(world, 3, 3, 4);
    (void)quotas_for(world, 4, "ab");
    const struct wire_author_claim made = claim;
    rotate(world, 4, 4, 5);
    claim.origin = actor_key(6);
    ck_assert(observations_correct_claim(world->authority, text("kernel"), &claim));
    ck_assert(has_origin(3) && claim_n_accounts(&claim) == 2);
    ck_assert(observations_correct_claim(world->authority, text("nowhere"), &claim));
    ck_assert_uint_eq(claim_n_accounts(&claim), 0);
    for (unsigned int key = 2; key <= 10; key += 4) { /* its grantor, a stranger and nobody */
        claim = made;
        claim.key = actor_key(key);
        ck_assert(observations_correct_claim(world->authority, text("kernel"), &claim) ==
                  (key < 10));
        ck_assert(has_origin(key) && claim_n_accounts(&claim) == 0);
    }
}
END_TEST

START_TEST(the_rules_5_take_only_sealed_cuts)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = {
        .ObservationsAnchored = {.number = 1,
                                 .time_ms = 1,
                                 .state = {{1}},
                                 .manifest = {{2}},
                                 .signatures = approved_by_validators(3)}};
    struct span *cut = &payload.ObservationsAnchored.cut;
    uint8_t bytes[128];

    world->rules = RULES_LAWFUL_MERGE;
    *cut = span_of(
        bytes, wire_encode(WIRE_feed_cut, &(struct wire_feed_cut){.horizon_ms = 1}, bytes, 128));
    ck_assert_int_eq(world_do(world, 1, EVENT_ObservationsAnchored, &payload),
                     OUTCOME_ANCHOR_OUTDATED);
    cut->size =
        wire_encode(WIRE_sealed_cut, &(struct wire_sealed_cut){.horizon_ms = 1}, bytes, 128);
    ck_assert_int_eq(world_do(world, 1, EVENT_ObservationsAnchored, &payload), OUTCOME_APPLIED);
}
END_TEST

UNIT_MAIN("observations", nullptr, worlds_end, {
    tcase_add_test(tc, a_report_counts_for_the_tenant_and_each_quota_above_it);
    tcase_add_test(tc, only_own_rotations_under_the_rules_5_keep_the_origin);
    tcase_add_test(tc, a_report_outlasts_its_authors_own_rotation_by_five_minutes);
    tcase_add_test(tc, a_false_claim_is_corrected);
    tcase_add_test(tc, the_rules_5_take_only_sealed_cuts);
})
