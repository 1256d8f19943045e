/* What apm2-anti-entropy's store derives from records, on a real database. */
#include "tests/support/feed_store_rig.h"

#include "common/pure/fold/fold.h"
#include "tests/support/fake_sig.h"

/* Makes the sample anew: small trees of two values, whose records arrive in any order. */
static void grow_trees(uint64_t seed, struct fold_version *ret_claims)
{
    enum { TREE_RECORDS = 8 };
    uint32_t order[SAMPLE_RECORDS] = {0};
    uint8_t bytes[SAMPLE_RECORDS][256];
    size_t sizes[SAMPLE_RECORDS];

    for (uint32_t i = 0; i < SAMPLE_RECORDS; i++) {
        uint32_t j = (uint32_t)fake_below(&seed, i + 1);
        order[i] = order[j];
        order[j] = i;
    }
    for (uint32_t i = 0; i < SAMPLE_RECORDS; i++) {
        uint32_t at = order[i], back = (uint32_t)fake_below(&seed, i % TREE_RECORDS + 1);
        struct wire_feed_record record = sample_record(at + 1);
        record.hlc = feed_hlc(1000 + i / 2, 0); /* some are equal */
        record.key = span_of(&"abcde"[i / TREE_RECORDS], 1);
        record.payload = sample_text(fake_below(&seed, 4) == 0 ? "x" : "y");
        if (back > 0)
            record.prev = ret_claims[order[i - back]].id;
        sizes[at] = wire_encode(WIRE_feed_record, &record, bytes[at], sizeof(bytes[at]));
        ck_assert(fold_claim_of(&record, span_of(bytes[at], sizes[at]), &ret_claims[at]));
    }
    for (uint32_t i = 0; i < SAMPLE_RECORDS; i++) {
        memcpy(sample.bytes + sample.ends[i], bytes[i], sizes[i]);
        sample.ends[i + 1] = sample.ends[i] + sizes[i];
    }
}

START_TEST(conflicts_are_counted_as_the_fold_counts_them)
{
    struct fold_version claims[SAMPLE_RECORDS];
    const uint32_t steps[] = {1, 4, 20};
    uint32_t step = steps[_i], expected = 0;

    grow_trees((uint64_t)_i + 1, claims);
    for (uint32_t end = step; end <= SAMPLE_RECORDS; end += step) {
        put_start(end);
        wait_done(end / step);
        fold_sort(claims, end);
        expected = 0;
        for (uint32_t at = 0; at < end;) {
            const struct fold_conflict conflict = fold_conflict_of(claims + at, end - at);
            expected += conflict.n_conflicts;
            at += conflict.n;
        }
        ck_assert_uint_eq(n_conflicts, expected);
    }
    ck_assert_uint_gt(expected, 0);
}
END_TEST

/* Each twin is replaced, and none is later than another. Compared in pairs, they would take longer
 * than a write may. */
START_TEST(many_twins_do_not_hold_up_a_write)
{
    put_start(1);
    wait_done(1);
    pg_exec(&pg, "feeds",
            "INSERT INTO feed_record SELECT 'other', i, namespace, kind, key, hlc + 1000000, hash,"
            " record, held, -i, object, place, CASE WHEN i % 2 = 0 THEN replaces ELSE i - 1 END,"
            " content, i FROM feed_record, generate_series(2, 40001) AS i",
            NULL);
    put_start(2);
    wait_done(2);
}
END_TEST

/* ---- the audit ---- */

static bool is_audited;
static enum apm_err audit_err;

static void on_audited(void *context, enum apm_err err, const struct store_chunk *chunk)
{
    (void)context;
    (void)chunk;
    audit_err = err;
    is_audited = true;
}

static enum feed_held never_held(void *context, const struct wire_feed_record *record)
{
    (void)context;
    (void)record;
    return FEED_NOT_HELD;
}

/* Of the records from this one on. */
static enum apm_err audit(uint64_t seq)
{
    const struct hash id = sample_id();
    const struct store_chunk_reader reader = {NULL, on_audited, never_held};

    is_audited = false;
    ck_assert_int_eq(feed_store_read_chunk(store, &id, seq, &reader), APM_OK);
    turn_until(&is_audited);
    ck_assert(is_audited);
    return audit_err;
}

START_TEST(an_audit_finds_each_changed_column)
{
    static const char *const changes[] = {"held = 1",      "namespace = 'x'", "kind = 'x'",
                                          "key = 'x'",     "hlc = hlc + 1",   "hash = 'x'",
                                          "object = NULL", "place = 1",       "replaces = 1",
                                          "content = 1",   "name = 1"};
    char sql[120];

    put_start(SAMPLE_RECORDS);
    wait_done(1);
    ck_assert_int_eq(audit(1), APM_OK);
    for (uint32_t i = 0; i < N_ELEMENTS(changes); i++) {
        (void)snprintf(sql, sizeof(sql), "UPDATE feed_record SET %s WHERE seq = %u", changes[i],
                       i + 1);
        pg_exec(&pg, "feeds", sql, NULL);
        ck_assert_msg(audit(i + 1) == APM_ERR_CORRUPT, "%s", changes[i]);
    }
}
END_TEST

int main(void)
{
    if (sodium_init() < 0)
        return EXIT_FAILURE;
    Suite *suite = suite_create("feed_columns");
    TCase *tc = tcase_create("feed_columns");
    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, fixture, clear);
    tcase_add_loop_test(tc, conflicts_are_counted_as_the_fold_counts_them, 0, 3);
    tcase_add_test(tc, many_twins_do_not_hold_up_a_write);
    tcase_add_test(tc, an_audit_finds_each_changed_column);
    suite_add_tcase(suite, tc);
    return pg_run_suite(&pg, suite);
}
