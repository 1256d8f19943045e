/* What apm2-anti-entropy's store derives from records, on a real database. */
#include "tests/support/feed_store_rig.h"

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
            nullptr);
    put_start(2);
    wait_done(2);
}
END_TEST

/* ---- the audit ---- */

static bool is_audited;
static enum apm_err audit_err;

static void on_audited(void *, enum apm_err err, const struct store_chunk *)
{
    audit_err = err;
    is_audited = true;
}

static enum feed_held never_held(void *, const struct wire_feed_record *)
{
    return FEED_NOT_HELD;
}

/* Of the records from this one on. */
static enum apm_err audit(uint64_t seq)
{
    const struct hash id = sample_id();
    const struct store_chunk_reader reader = {nullptr, on_audited, never_held};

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
        pg_exec(&pg, "feeds", sql, nullptr);
        ck_assert_msg(audit(i + 1) == APM_ERR_CORRUPT, "%s", changes[i]);
    }
}
END_TEST

int main(void)
{
    if (sodium_init() < 0)
        return EXIT_FAILURE;
    Suite *suite = suite_create("feed_columns");
    TCase *tc = patient_case(suite, "feed_columns", fixture, clear);
    tcase_add_test(tc, many_twins_do_not_hold_up_a_write);
    tcase_add_test(tc, an_audit_finds_each_changed_column);
    return pg_run_suite(&pg, suite);
}
