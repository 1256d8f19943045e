/* commit_log: which executed rows go to the store next. */
#include "services/consensus/commit/commit_log.h"

#include "tests/support/unit.h"

static const struct row {
    const char *label;
    const char *proofs; /* a letter for each executed row: P has a proof */
    size_t outcome_bytes;
    uint32_t n_waiting; /* blocks that are not executed yet */
    uint32_t n_due;
} rows[] = {
    {"none", "", 0, 0, 0},
    {"all are proven", "-P-P", 0, 1, 4},
    {"up to the last proof", "P-P--", 0, 1, 3},
    {"the block with their proof waits", "--", 0, 1, 0},
    {"the root of an epoch", "--", 0, 0, 2},
    {"a full batch", "PPP", ROWS_BATCH_BYTES / 2, 0, 2},
    {"a full batch goes on to the first proof", "--PP", ROWS_BATCH_BYTES, 0, 3},
};

START_TEST(rows_end_with_a_proof)
{
    const struct row *row = &rows[_i];
    struct executed_row executed[8] = {0};
    const struct commit_log log = {
        .rows = executed, .n_rows = (uint32_t)strlen(row->proofs), .n = row->n_waiting};

    for (uint32_t i = 0; i < log.n_rows; i++) {
        executed[i].row.proof.size = row->proofs[i] == 'P';
        executed[i].row.outcomes.size = row->outcome_bytes;
    }
    ck_assert_msg(commit_log_rows_due(&log) == row->n_due, "%s", row->label);
}
END_TEST

UNIT_MAIN("commit_log", nullptr, nullptr,
          { tcase_add_loop_test(tc, rows_end_with_a_proof, 0, N_ELEMENTS(rows)); })
