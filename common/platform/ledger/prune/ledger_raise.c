/* Finds out how far the floor may move, and moves it. */
#include "common/platform/ledger/prune/ledger_prune.h"

#include <stdlib.h>

#include "common/platform/ledger/prune/archive_step.h"
#include "common/platform/ledger/query/ledger_floor.h"
#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/ledger/prune/ledger_reserve.h"
#include "common/platform/ledger/query/ledger_write.h"
#include "common/platform/os/mem.h"

/* Of the blocks that are verified, and written to one archive file, before the floor moves. */
#define STEP_BYTES (256u * MIB)
/* A block counts for at least 10 units of work. More blocks than this without an anchor were stored
 * by an older version. */
#define ANCHOR_BLOCKS_MAX (ANCHOR_WORK / 10u + 1u)

static const struct db_statement get_base = {.sql = "SELECT height FROM state_base_v1"};

/* The copy in ledger_anchor is for a repair of the floor's own row. */
#define IF_SOUND                                                                                   \
    " WHERE EXISTS (SELECT 1 FROM committed WHERE height = $2::bigint AND block = $4::bytea"       \
    " AND state_root = $5::bytea) AND $2::bigint <= (SELECT height FROM state_base_v1)"            \
    " AND " DB_IF_FENCED(LEDGER_FENCE)
static const struct db_statement put_floor = {
    .sql = "WITH copy AS (INSERT INTO ledger_anchor (height, anchor) SELECT $2::bigint, "
           "$3::bytea" IF_SOUND " ON CONFLICT (height) DO NOTHING)"
           " INSERT INTO ledger_floor (id, height, anchor) SELECT 1, $2::bigint, $3::bytea" IF_SOUND
           " ON CONFLICT (id) DO UPDATE SET height = excluded.height, anchor = excluded.anchor"
           " WHERE ledger_floor.height < excluded.height"};

struct raise {
    const struct ledger_prune *plan;
    const struct prune_rule *rule;
    struct ledger_raised *raised;
    struct ledger_error *error;
    uint64_t tip;
    struct anchor from, next;
};

/* ---- how far ---- */

enum apm_err ledger_raise_read_floor(const struct ledger_prune *plan, struct ledger_raised *raised,
                                     struct ledger_error *ret_error)
{
    struct anchor *floor = mem_new(1, sizeof(*floor));
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(plan->console, ledger_floor_read(), &rows, ret_error);

    if (err == APM_OK && ledger_floor_of(rows, floor) != APM_OK)
        err = ledger_fail(ret_error, APM_ERR_CORRUPT, "table ledger_floor is damaged");
    db_console_free_rows(&rows);
    if (err == APM_OK && floor->height < raised->floor.height)
        err = ledger_console_ask(plan->console, ledger_read_outline(floor->height + 1, 1, MIB),
                                 &rows, ret_error);
    if (rows != nullptr && db_rows_n(rows) == 0)
        err = ledger_fail(ret_error, APM_ERR_CORRUPT, "table ledger_floor has lost its row");
    if (err == APM_OK)
        raised->floor = *floor;
    db_console_free_rows(&rows);
    free(floor);
    return err;
}

static enum apm_err find_older(struct raise *raise, uint64_t age_ms, uint64_t *ret_height)
{
    const uint64_t now_ms = raise->rule->now_ms;

    return ledger_measure_age(raise->plan->console, raise->raised->floor.height,
                              now_ms > age_ms ? now_ms - age_ms : 0, ret_height, raise->error);
}

static enum apm_err judge_by_time(struct raise *raise, struct prune_facts *facts)
{
    const uint64_t keep_ms = raise->rule->keep_ms < INT64_MAX ? raise->rule->keep_ms : INT64_MAX;
    uint64_t overdue = 0;
    enum apm_err err = find_older(raise, keep_ms, &facts->allowed[PRUNE_BY_RETENTION]);

    if (err == APM_OK)
        err = find_older(raise, keep_ms + keep_ms / PRUNE_SLACK, &overdue);
    facts->is_overdue = overdue > facts->floor;
    return err;
}

/* The excess is measured only as far as the other limits let it go, and one block more. */
static enum apm_err judge_by_size(struct raise *raise, struct prune_facts *facts)
{
    const uint64_t keep_bytes = raise->rule->keep_bytes;
    struct ledger_extent *kept = &raise->raised->kept;
    struct ledger_extent excess = {facts->floor, facts->floor, 0};

    if (kept->after != facts->floor || kept->last > facts->tip)
        *kept = excess;
    enum apm_err err =
        ledger_measure_extend(raise->plan->console, facts->tip, UINT64_MAX, kept, raise->error);
    facts->allowed[PRUNE_BY_RETENTION] = facts->tip;
    facts->is_overdue =
        kept->bytes > keep_bytes && kept->bytes - keep_bytes > keep_bytes / PRUNE_SLACK;
    if (err == APM_OK && kept->bytes > keep_bytes && (facts->is_overdue || facts->is_eager))
        err = ledger_measure_extend(raise->plan->console, prune_goal_of(facts).height + 1,
                                    kept->bytes - keep_bytes, &excess, raise->error);
    facts->allowed[PRUNE_BY_RETENTION] = excess.last;
    return err;
}

static enum apm_err judge(struct raise *raise)
{
    const struct prune_rule *rule = raise->rule;
    struct ledger_raised *raised = raise->raised;
    struct db_console *console = raise->plan->console;
    struct prune_facts facts = {.floor = raised->floor.height,
                                .is_eager = rule->is_eager || rule->is_resumed};
    enum apm_err err = ledger_console_numbers(console, (struct db_query){.statement = &get_base}, 1,
                                              &raised->base_height, raise->error);

    if (err == APM_OK)
        err = ledger_console_numbers(console, ledger_read_tip(), 1, &facts.tip, raise->error);
    raise->tip = facts.tip;
    facts.allowed[PRUNE_BY_STATE] =
        rule->certified_height > raised->base_height ? rule->certified_height : raised->base_height;
    facts.allowed[PRUNE_BY_MIN_BLOCKS] =
        facts.tip > rule->min_blocks ? facts.tip - rule->min_blocks : 0;
    if (err == APM_OK)
        err = find_older(raise, rule->min_age_ms, &facts.allowed[PRUNE_BY_MIN_AGE]);
    if (err == APM_OK && rule->keep_ms > 0)
        err = judge_by_time(raise, &facts);
    else if (err == APM_OK && rule->keep_bytes > 0)
        err = judge_by_size(raise, &facts);
    if (err == APM_OK)
        raised->goal = prune_goal_of(&facts);
    return err;
}

/* ---- moving ---- */

/* The rows are still there. If they cannot be measured, the next call measures all anew. */
static void forget_size(struct raise *raise)
{
    struct ledger_extent *kept = &raise->raised->kept;
    struct ledger_extent gone = {kept->after, kept->after, 0};
    struct ledger_error ignored = {0};
    const uint64_t floor = raise->next.height;

    if (kept->last >= floor &&
        ledger_measure_extend(raise->plan->console, floor, UINT64_MAX, &gone, &ignored) == APM_OK &&
        gone.bytes <= kept->bytes)
        *kept = (struct ledger_extent){floor, kept->last, kept->bytes - gone.bytes};
}

/* REJECTED: the database does not have that block and state, or is not ours any more. */
static enum apm_err commit_floor(struct raise *raise)
{
    const struct anchor *next = &raise->next;
    const struct hash state_root = anchor_state_root(next);
    uint8_t *bytes = mem_new(1, ANCHOR_BYTES_MAX);
    const struct db_query query =
        DB_QUERY(&put_floor, db_u64(raise->plan->fence), db_u64(next->height),
                 db_bytes(span_of(bytes, anchor_encode(next, bytes))), db_hash(&next->block),
                 db_hash(&state_root));
    uint64_t n_changed = 0;
    enum apm_err err = ledger_console_change(raise->plan->console, query, &n_changed, raise->error);

    free(bytes);
    if (err != APM_OK)
        return err;
    if (n_changed == 0)
        return ledger_fail(raise->error, APM_ERR_REJECTED,
                           "the floor cannot move to block %llu: the database has another block "
                           "there, or no base above it",
                           (unsigned long long)next->height);
    if (raise->rule->keep_bytes > 0)
        forget_size(raise);
    raise->raised->floor = *next;
    return APM_OK;
}

/* Without reading a block, so damage below the anchor does not matter. A damaged anchor is passed
 * over. */
static enum apm_err jump(struct raise *raise, uint64_t target)
{
    const struct db_query query = ledger_read_anchor(raise->raised->floor.height, target);
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(raise->plan->console, query, &rows, raise->error);

    if (err == APM_OK && db_rows_n(rows) == 1 &&
        anchor_decode(db_get_bytes(rows, 0, 0), &raise->next) && raise->next.height <= target)
        err = commit_floor(raise);
    db_console_free_rows(&rows);
    return err == APM_ERR_REJECTED ? APM_OK : err;
}

/* Verifies and archives some blocks, and leaves the anchor after them in `next`. */
static enum apm_err step(struct raise *raise, const struct anchor *from, uint64_t target)
{
    struct ledger_extent extent = {from->height, from->height, 0};
    struct archive_step next = {.plan = raise->plan, .from = from, .to = &raise->next};
    enum apm_err err =
        ledger_measure_extend(raise->plan->console, target, STEP_BYTES, &extent, raise->error);

    next.last = extent.last;
    if (err == APM_OK)
        err = archive_step_take(&next, raise->error);
    raise->raised->n_files += next.is_written;
    return err;
}

static enum apm_err move(struct raise *raise)
{
    const struct ledger_raised *raised = raise->raised;
    const bool has_archive = raise->plan->archive[0] != 0;
    const uint64_t target =
        raised->goal.height < raised->base_height ? raised->goal.height : raised->base_height;
    /* What is left after the last anchor waits for the next one, unless every block counts. */
    const uint64_t slack = has_archive || raise->rule->is_eager ? 0 : ANCHOR_BLOCKS_MAX;
    enum apm_err err = has_archive ? APM_OK : jump(raise, target);

    raise->plan->progress->goal = target;
    while (err == APM_OK && raised->floor.height + slack < target) {
        err = step(raise, &raised->floor, target);
        if (err == APM_OK)
            err = commit_floor(raise);
    }
    return err;
}

/* ---- archiving ahead of the floor ---- */

/* The floor that so many quarters of the retention would give. */
static enum apm_err find_share(struct raise *raise, uint64_t n_quarters, uint64_t *ret_height)
{
    const struct prune_rule *rule = raise->rule;
    const struct floor_facts facts = {.floor = raise->raised->floor.height,
                                      .tip = raise->tip,
                                      .kept_bytes = raise->raised->kept.bytes};
    const uint64_t by_count = prune_rule_share(rule, &facts, n_quarters);
    const uint64_t age_ms = rule->keep_ms > rule->min_age_ms ? rule->keep_ms : rule->min_age_ms;
    enum apm_err err = find_older(raise, age_ms / 4 * n_quarters, ret_height);

    if (by_count < *ret_height)
        *ret_height = by_count;
    return err;
}

/* Sets `from` to the anchor at this height, from the nearest stored one. */
static enum apm_err find_anchor(struct raise *raise, uint64_t height)
{
    struct ledger_prune unarchived = *raise->plan;
    struct archive_step walk = {
        .plan = &unarchived, .from = &raise->next, .last = height, .to = &raise->from};
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(unarchived.console,
                                          ledger_read_anchor(raise->raised->floor.height, height),
                                          &rows, raise->error);

    if (err != APM_OK || db_rows_n(rows) != 1 ||
        !anchor_decode(db_get_bytes(rows, 0, 0), &raise->next) || raise->next.height > height)
        raise->next = raise->raised->floor;
    db_console_free_rows(&rows);
    unarchived.archive = "";
    raise->from = raise->next;
    return err == APM_OK && raise->from.height < height ? archive_step_take(&walk, raise->error)
                                                        : err;
}

/* Peers with the same retention prune a block when this node does. If it archived the block only
 * then, the loss of its database would leave a hole that nobody can fill. */
static enum apm_err archive_ahead(struct raise *raise)
{
    struct archive_list list = {0};
    uint64_t reach = raise->raised->floor.height, due = 0, target = 0;
    enum apm_err err = archive_list_read(raise->plan->archive, &list, raise->error);

    for (const struct archive_file *file; (file = archive_list_find(&list, reach + 1)) != nullptr;)
        reach = file->last;
    archive_list_release(&list);
    if (err == APM_OK)
        err = find_share(raise, 3, &due);
    if (err != APM_OK || due <= reach)
        return err;
    err = find_share(raise, 2, &target);
    raise->plan->progress->goal = target;
    if (err == APM_OK)
        err = find_anchor(raise, reach);
    while (err == APM_OK && raise->from.height < target) {
        err = step(raise, &raise->from, target);
        raise->from = raise->next;
    }
    return err;
}

/* The reserve is kept while lower settings would let the node prune. If only a newer state would,
 * the node needs the room for the blocks up to that state. */
static bool can_use_room(const struct raise *raise)
{
    const struct prune_goal *goal = &raise->raised->goal;

    return goal->is_due || goal->limit == PRUNE_BY_STATE || goal->height >= raise->tip;
}

enum apm_err ledger_raise(const struct ledger_prune *plan, const struct prune_rule *rule,
                          struct ledger_raised *raised, struct ledger_error *ret_error)
{
    struct raise *raise = mem_new(1, sizeof(*raise));
    const bool has_archive = plan->archive[0] != 0;

    raise->plan = plan;
    raise->rule = rule;
    raise->raised = raised;
    raise->error = ret_error;
    enum apm_err err = ledger_raise_read_floor(plan, raised, ret_error);
    /* Before anything is due, so that a missing disk is reported early. */
    if (err == APM_OK && has_archive)
        err = archive_step_look(plan, raised, ret_error);
    if (err == APM_OK)
        err = judge(raise);
    if (err == APM_OK && rule->is_disk_full && can_use_room(raise))
        err = ledger_reserve_release(plan->console, ret_error);
    if (err == APM_OK && raised->goal.is_due)
        err = move(raise);
    if (err == APM_OK && has_archive && !rule->is_disk_full &&
        (rule->keep_ms > 0 || rule->keep_bytes > 0))
        err = archive_ahead(raise);
    raised->is_archived = raised->is_archived && has_archive;
    free(raise);
    return err;
}
