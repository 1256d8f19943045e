#include "common/pure/ledger/backup_copy.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

constexpr uint64_t NOW_MS = 1800000000000;
#define HOURS_AGO(n) (NOW_MS - UINT64_C(3600000) * (n))

static const struct row {
    struct backup_copy copy;
    uint64_t made_ms;
    enum backup_copy_state want;
} rows[] = {
    {{.is_wanted = false}, HOURS_AGO(1), BACKUP_COPY_UNWANTED},
    {{.is_wanted = true}, 0, BACKUP_COPY_DONE},
    {{.is_wanted = true}, HOURS_AGO(1), BACKUP_COPY_OVERDUE},
    {{true, false, HOURS_AGO(1)}, HOURS_AGO(1), BACKUP_COPY_DONE},
    /* An old backup is the export's fault, and has its own alert. */
    {{true, false, HOURS_AGO(100)}, HOURS_AGO(100), BACKUP_COPY_DONE},
    {{true, false, HOURS_AGO(48)}, HOURS_AGO(1), BACKUP_COPY_DUE},
    {{true, false, HOURS_AGO(48) - 1}, HOURS_AGO(1), BACKUP_COPY_OVERDUE},
    /* The clock was set back since the last copy. */
    {{true, false, NOW_MS + 1}, HOURS_AGO(1), BACKUP_COPY_DUE},
    {{true, true, HOURS_AGO(1)}, HOURS_AGO(1), BACKUP_COPY_FAILED},
    {{true, true, 0}, 0, BACKUP_COPY_FAILED},
};

START_TEST(a_copy_is_judged_by_its_last_attempt_and_its_age)
{
    const struct row *row = &rows[_i];

    ck_assert_int_eq(backup_copy_judge(row->copy, row->made_ms, NOW_MS), row->want);
}
END_TEST

UNIT_MAIN("backup_copy", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_copy_is_judged_by_its_last_attempt_and_its_age, 0, N_ELEMENTS(rows));
})
