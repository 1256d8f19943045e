/* disk_cause: what a trial means, and that a signer is never blamed for its disk. */
#include "common/pure/health/disk_cause.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

static const struct row {
    enum disk_role role;
    struct disk_trial trial;
    uint64_t waited_ms;
    enum disk_cause want;
} rows[] = {
    {DISK_OF_FILES, {.write = DISK_WRITE_DONE}, 3000, DISK_CAUSE_NONE},
    {DISK_OF_FILES, {.write = DISK_WRITE_UNTRIED}, 0, DISK_CAUSE_NONE},
    {DISK_OF_FILES, {.write = DISK_WRITE_DONE}, 10000, DISK_CAUSE_HANGS},
    {DISK_OF_FILES, {.write = DISK_WRITE_NO_SPACE}, 10000, DISK_CAUSE_HANGS},
    {DISK_OF_FILES, {.write = DISK_WRITE_FAILED}, 0, DISK_CAUSE_FAILS},
    {DISK_OF_FILES, {.write = DISK_WRITE_DONE, .is_full = true}, 0, DISK_CAUSE_FULL},
    {DISK_OF_SOCKETS, {.write = DISK_WRITE_DONE, .is_full = true}, 0, DISK_CAUSE_NONE},
    {DISK_OF_SOCKETS, {.write = DISK_WRITE_NO_SPACE}, 0, DISK_CAUSE_FULL},
    {DISK_OF_FILES, {.write = DISK_WRITE_READ_ONLY, .is_full = true}, 0, DISK_CAUSE_READ_ONLY},
    /* Under systemd, the node sees the folder of its backups as read-only. */
    {DISK_OF_ANOTHER, {.write = DISK_WRITE_READ_ONLY}, 0, DISK_CAUSE_NONE},
    {DISK_OF_ANOTHER, {.write = DISK_WRITE_READ_ONLY, .is_full = true}, 0, DISK_CAUSE_FULL},
    {DISK_OF_ANOTHER,
     {.write = DISK_WRITE_READ_ONLY, .is_read_only_for_all = true},
     0,
     DISK_CAUSE_READ_ONLY},
    {DISK_UNWRITTEN, {.is_read_only_for_all = true}, 0, DISK_CAUSE_READ_ONLY},
};

START_TEST(each_trial_has_its_cause)
{
    ck_assert_int_eq(disk_diagnose(rows[_i].role, &rows[_i].trial, rows[_i].waited_ms),
                     rows[_i].want);
}
END_TEST

static const struct {
    struct signer_silence silence;
    enum signer_cause want;
} silences[] = {
    {{.silent_ms = 9000, .trial_age_ms = 1000}, SIGNER_CAUSE_ITSELF},
    {{.silent_ms = 3000, .trial_age_ms = 500}, SIGNER_CAUSE_UNKNOWN},
    /* The disk has last answered before the silence, or at its very beginning. */
    {{.silent_ms = 9000, .trial_age_ms = 9500}, SIGNER_CAUSE_UNKNOWN},
    {{.silent_ms = 9000, .trial_age_ms = 8900}, SIGNER_CAUSE_UNKNOWN},
    {{.silent_ms = 9000, .trial_age_ms = 5000, .trial_waits_ms = 3000}, SIGNER_CAUSE_DISK},
    {{.silent_ms = 3000, .disk = DISK_CAUSE_HANGS}, SIGNER_CAUSE_DISK},
};

START_TEST(a_signer_is_blamed_only_after_its_disk_has_answered)
{
    ck_assert_int_eq(signer_diagnose(&silences[_i].silence), silences[_i].want);
}
END_TEST

UNIT_MAIN("disk_cause", nullptr, nullptr, {
    tcase_add_loop_test(tc, each_trial_has_its_cause, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, a_signer_is_blamed_only_after_its_disk_has_answered, 0,
                        N_ELEMENTS(silences));
})
