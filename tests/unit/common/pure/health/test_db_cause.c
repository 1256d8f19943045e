/* db_cause: from symptoms and sight to the cause. The states are those of PostgreSQL's manual. */
#include "common/pure/health/db_cause.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

#define STANDBY {.waited_ms = 9000, .type = "IPC", .event = "SyncRep"}
#define LOCK {.waited_ms = 9000, .type = "Lock", .blocker_pid = 77, .blockers = "77 (psql)"}
#define IO {.waited_ms = 9000, .type = "IO", .event = "WALSync"}
#define SEES(...)                                                                                  \
    {.is_connected = true,                                                                         \
     .waits = {__VA_ARGS__},                                                                       \
     .n_waits = sizeof((struct db_wait[]){__VA_ARGS__}) / sizeof(struct db_wait)}
#define UP {.is_connected = true}
#define WELL {.known = DB_CAUSE_NONE}
#define SLOW {.is_slow = true}
#define LATE {.has_timed_out = true}

static const struct row {
    struct db_symptoms symptoms;
    struct db_sight sight;
    enum db_cause want;
    const char *part;
} rows[] = {
    {WELL, UP, DB_CAUSE_NONE, ""},
    {WELL, {.message = "Connection refused"}, DB_CAUSE_REFUSES, "Connection refused"},
    {WELL, {.refusal.state = "57P03", .message = "starting up"}, DB_CAUSE_REFUSES, "starting"},
    {WELL, {.refusal.state = "28P01"}, DB_CAUSE_DENIES, ""},
    {WELL, {.refusal.state = "28000"}, DB_CAUSE_DENIES, ""},
    {WELL, {.refusal.state = "42501"}, DB_CAUSE_DENIES, ""},
    {WELL, {.refusal.state = "53300", .message = "zu viele"}, DB_CAUSE_CONNECTIONS, "zu viele"},
    {WELL, {.refusal.state = "53100"}, DB_CAUSE_FULL, ""},
    {LATE, {.refusal.is_silent = true}, DB_CAUSE_SILENT, "new connection"},
    {WELL,
     {.is_connected = true, .is_standby = true, .is_read_only = true},
     DB_CAUSE_READ_ONLY,
     "standby"},
    {WELL, {.is_connected = true, .is_read_only = true}, DB_CAUSE_READ_ONLY, "default_"},
    {{.state = "53100", .detail = "could not extend"}, UP, DB_CAUSE_FULL, "could not extend"},
    {{.state = "42501"}, UP, DB_CAUSE_DENIES, ""},
    {{.state = "XX001", .detail = "invalid page"}, UP, DB_CAUSE_FAILS, "invalid page"},

    {SLOW, SEES(LOCK), DB_CAUSE_LOCK, "session 77 (psql)"},
    {SLOW, SEES(IO), DB_CAUSE_IO, "WALSync"},
    {SLOW, SEES({.waited_ms = 9000, .type = "LWLock", .event = "WALWrite"}), DB_CAUSE_IO, ""},
    /* The session that waits for a standby or a disk holds the lock. */
    {SLOW, SEES({.waited_ms = 9000, .type = "IPC", .event = "BufferIO"}), DB_CAUSE_IO, ""},
    {SLOW, SEES({.waited_ms = 9000, .type = "IPC", .event = "BufferIo"}), DB_CAUSE_IO, ""},
    {SLOW, SEES(LOCK, STANDBY, IO), DB_CAUSE_STANDBY, "synchronous standby"},
    {SLOW, SEES(LOCK, IO), DB_CAUSE_IO, ""},
    {{.known = DB_CAUSE_OLD_SESSION}, SEES(STANDBY), DB_CAUSE_STANDBY, ""},
    {{.known = DB_CAUSE_OLD_SESSION}, SEES(IO), DB_CAUSE_IO, ""},
    {{.known = DB_CAUSE_OLD_SESSION}, UP, DB_CAUSE_OLD_SESSION, ""},
    /* In somebody else's database, the waits are not ours. */
    {{.known = DB_CAUSE_FOREIGN}, SEES(LOCK), DB_CAUSE_FOREIGN, ""},

    /* A busy server has no fault. */
    {WELL, SEES(IO), DB_CAUSE_NONE, ""},
    {SLOW, SEES({.waited_ms = 9000}), DB_CAUSE_NONE, ""},
    {SLOW, SEES({.waited_ms = 5, .type = "IPC", .event = "SyncRep"}), DB_CAUSE_NONE, ""},
    {LATE, SEES({.waited_ms = 9000}), DB_CAUSE_FAILS, "in time"},
    {LATE, UP, DB_CAUSE_SILENT, "proxy"},
    {SLOW, UP, DB_CAUSE_SILENT, "proxy"},
};

START_TEST(each_sight_has_its_cause)
{
    struct db_finding finding = {.cause = DB_CAUSE_NONE};

    db_diagnose(&rows[_i].symptoms, &rows[_i].sight, &finding);
    ck_assert_int_eq(finding.cause, rows[_i].want);
    ck_assert_ptr_nonnull(strstr(finding.detail, rows[_i].part));
    ck_assert_uint_eq(finding.pid, rows[_i].want == DB_CAUSE_LOCK ? 77 : 0);
}
END_TEST

START_TEST(a_lock_stays_the_cause_between_two_attempts)
{
    static const struct db_sight locked = SEES(LOCK), between = UP;
    struct db_finding finding = {.cause = DB_CAUSE_NONE};

    db_diagnose(&(struct db_symptoms)SLOW, &locked, &finding);
    db_diagnose(&(struct db_symptoms)LATE, &between, &finding);
    ck_assert_int_eq(finding.cause, DB_CAUSE_LOCK);
    db_diagnose(&(struct db_symptoms)WELL, &between, &finding);
    ck_assert_int_eq(finding.cause, DB_CAUSE_NONE);
}
END_TEST

UNIT_MAIN("db_cause", nullptr, nullptr, {
    tcase_add_loop_test(tc, each_sight_has_its_cause, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, a_lock_stays_the_cause_between_two_attempts);
})
