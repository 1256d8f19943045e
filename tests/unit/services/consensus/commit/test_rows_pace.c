/* When rows go to the database, with the times of docs/reference/worst-cases.md. */
#include "tests/support/unit.h"

#include "common/pure/base/ids.h"
#include "services/consensus/commit/rows_pace.h"

constexpr unsigned SENT_MS = 10000;
constexpr unsigned UNRECORDED_MAX = 20;

/* Times count from the last transaction, which began right after a block. */
static const struct row {
    const char *label;
    uint32_t interval_ms, n_blocks, n_meanwhile, written_ms;
} rows[] = {
    {"a lone block", 300, 1, 0, 300},
    {"a short burst", 10, 3, 0, 130},
    {"a slow stream", 90, 99, 0, 500},
    {"a quick stream", 10, 99, 0, 160},
    {"a database that takes two blocks", 10, 99, 2, 120},
    {"a slow database", 10, 99, 9, 100},
};

START_TEST(rows_are_written_in_time)
{
    const struct row *row = &rows[_i];
    struct rows_pace pace = {SENT_MS, SENT_MS, .n_meanwhile = row->n_meanwhile};
    uint32_t ms = 0, n = 0;

    while (n == 0 || SENT_MS + ms < rows_pace_due_ms(&pace, n, UNRECORDED_MAX)) {
        if (++ms % row->interval_ms != 0 || n == row->n_blocks)
            continue;
        rows_pace_note_block(&pace, SENT_MS + ms);
        n++;
    }
    ck_assert_msg(ms == row->written_ms, "%s: %u ms", row->label, ms);
}
END_TEST

UNIT_MAIN("rows_pace", nullptr, nullptr,
          { tcase_add_loop_test(tc, rows_are_written_in_time, 0, N_ELEMENTS(rows)); })
