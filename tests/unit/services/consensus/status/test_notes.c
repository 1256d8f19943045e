/* notes: each proposal that the alert counts as failed leaves a line that the runbook's grep finds.
 */
#include "services/consensus/status/status.h"
#include "tests/support/unit.h"

#include <unistd.h>

#include "common/platform/os/log.h"

static struct membership members = {.n = 2, .cards = {{.id = "n1"}, {.id = "n2"}}};
static struct roster roster = {.members = &members};
static struct block_pool pool;
static struct peers peers;
static struct syncer syncer;

START_TEST(a_failed_proposal_is_counted_and_logged_once)
{
    struct service_env env = {
        .metrics = metrics_new(&(struct metric_owner){CONF_SET_CONSENSUS, "n1", "consensus"})};
    struct status status = {
        .env = &env, .roster = &roster, .pool = &pool, .peers = &peers, .sync = &syncer};
    const struct hash id = {{1}};
    const struct action refusal = {
        .note = {.kind = NOTE_REFUSED, .reason = REASON_BAD_TIME, .validator = 1, .block = id}};
    bool is_refused = _i == 1;
    char log[2048] = "";
    int ends[2];

    ck_assert_int_eq(pipe(ends), 0);
    log_init("apm2-consensus", "n1");
    log_set_fd(ends[1]);
    pool.blocks[0] = (struct pooled_block){.is_used = true, .id = id, .header = {.author = 1}};
    if (is_refused)
        notes_take(&status, &refusal);
    notes_forgotten(&status, &id);
    close(ends[1]);
    ck_assert_int_gt(read(ends[0], log, sizeof(log) - 1), 0);

    ck_assert_uint_eq(metric_count(env.metrics, METRIC_proposals_total, LABEL_rejected),
                      is_refused);
    ck_assert_uint_eq(metric_count(env.metrics, METRIC_proposals_total, LABEL_timeout),
                      !is_refused);
    ck_assert_str_eq(strchr(log, '\n'), "\n");
    ck_assert_ptr_nonnull(strstr(log, "rejected"));
    ck_assert_ptr_nonnull(strstr(log, "author=n2"));
    metrics_destroy(&env.metrics);
}
END_TEST

UNIT_MAIN("notes", nullptr, nullptr,
          { tcase_add_loop_test(tc, a_failed_proposal_is_counted_and_logged_once, 0, 2); })
