/* When a pass begins, and the way from each of its stages to the next. */
#include "services/consensus/pruning/pruner.h"

#include <limits.h>
#include <poll.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/disk_room.h"
#include "common/platform/os/log.h"
#include "common/platform/service/retention_rule.h"
#include "common/pure/governance/rules.h"

/* Between two automatic passes. */
constexpr unsigned REST_MIN_MS = 1000;
constexpr unsigned REST_MAX_MS = 60000;
constexpr unsigned RETRY_MAX_MS = 300000;
constexpr unsigned RECONNECT_MS = 10000;
constexpr unsigned COPY_PATIENCE_MS = 600000;
/* A full disk may keep the new base from being written. Deleting rows is what helps then. */
constexpr unsigned COPY_BEFORE_SWEEP_MS = 60000;

bool pruner_has_rules(const struct pruner *pruner)
{
    return core_set(pruner->driver->core)->rules >= RULES_PRUNING;
}

uint64_t pruner_certified_height(const struct pruner *pruner)
{
    const struct saved_state *state = state_book_certified(&pruner->states->book, 0);

    return state != nullptr ? state->manifest.height : 0;
}

uint64_t pruner_free_bytes(const struct pruner *pruner)
{
    char folder[PATH_MAX];
    struct disk_room room;

    disk_of_database(conf_str(pruner->env->conf, SETTING_data_dir), folder, sizeof(folder));
    return disk_room_of(folder, &room) ? room.free_bytes : UINT64_MAX;
}

/* A base counts only beside the row of its block, which a full disk may not have taken. */
static uint64_t base_to_be(const struct pruner *pruner)
{
    const struct state_book *book = &pruner->states->book;
    uint64_t height = 0;

    if (!pruner->pass.is_urgent)
        return pruner_certified_height(pruner);
    for (uint32_t i = 0; i < book->n; i++) {
        const struct saved_state *state = &book->states[i];
        if (state->has_file && saved_state_is_certified(state) &&
            (height <= store_floor(pruner->store)->height ||
             state->manifest.height <= pruner->log->recorded_height))
            height = state->manifest.height;
    }
    return height;
}

static bool may_prune(const struct pruner *pruner)
{
    return !pruner->keeps_all && pruner_has_rules(pruner);
}

/* ---- the end of a pass ---- */

/* Blocks also grow old on an idle chain. */
static uint64_t idle_rest_ms(const struct pruner *pruner)
{
    const struct conf *conf = pruner->env->conf;
    const uint64_t keep_ms = conf_retention(conf, SETTING_ledger_retention).ms;
    const uint64_t min_age_ms = conf_ms(conf, SETTING_ledger_min_age);
    const uint64_t rest_ms = (keep_ms > min_age_ms ? keep_ms : min_age_ms) / PRUNE_SLACK;

    return may_prune(pruner) && rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS;
}

static void log_pass(const struct pruner *pruner)
{
    const struct pass *pass = &pruner->pass;

    if (pass->floor > pass->floor_before || pass->swept.n_blocks > 0)
        LOG_INFO("pruned", F_U64("floor", pass->floor), F_U64("blocks", pass->swept.n_blocks),
                 F_U64("bytes", pass->swept.bytes), F_U64("archive_files", pass->n_files));
    if (pass->error.err != APM_OK && pass->error.err != APM_ERR_BUSY)
        LOG_ERROR("pruning_stopped", F_STR("why", pass->error.message),
                  F_STR("meaning", "the node works, but its ledger grows"),
                  F_STR("next", "apm2 consensus status"));
}

static void end_pass(struct pruner *pruner, uint64_t now_ms)
{
    struct pass *pass = &pruner->pass;
    /* Another node that writes to a shared archive is no fault. */
    const bool has_failed = pass->error.err != APM_OK && pass->error.err != APM_ERR_BUSY;

    pass->floor = store_floor(pruner->store)->height;
    log_pass(pruner);
    if (pass->is_urgent && pass->floor > pass->floor_before) {
        store_forget_full(pruner->store);
        reserve_pause(pruner, now_ms);
    }
    pruner->stage = PASS_NONE;
    if (pass->is_asked)
        pruner->asked = *pass;
    pruner->trouble = has_failed ? pass->error : (struct ledger_error){0};
    pruner->retry_ms = has_failed ? 2 * pruner->retry_ms + REST_MIN_MS : 0;
    if (pruner->retry_ms > RETRY_MAX_MS)
        pruner->retry_ms = RETRY_MAX_MS;
    pruner->rest_until_ms = now_ms + (has_failed ? pruner->retry_ms : REST_MIN_MS);
    pruner->due_ms = pass->error.err != APM_OK ? 0 : now_ms + idle_rest_ms(pruner);
    pruner->waits_for_state = pass->goal.limit == PRUNE_BY_STATE;
    if (pass->error.err != APM_ERR_BUSY || pass->floor > pass->floor_before)
        pruner->busy_ms = 0;
    else if (pruner->busy_ms == 0)
        pruner->busy_ms = now_ms;
}

static void note_error(struct pruner *pruner, const struct ledger_error *error)
{
    if (pruner->pass.error.err == APM_OK)
        pruner->pass.error = *error;
}

/* ---- stages ---- */

/* The turn that follows looks at the call. */
static bool on_done(void *arg, short revents)
{
    (void)arg, (void)revents;
    return false;
}

static struct prune_rule rule_of(const struct pruner *pruner)
{
    struct prune_rule rule =
        retention_rule_of(pruner->env->conf, driver_certain_ms(pruner->driver));
    const uint64_t new_base = pruner->pass.new_base;

    if (!may_prune(pruner))
        rule.keep_ms = rule.keep_bytes = 0;
    rule.certified_height = new_base > 0 ? new_base : base_to_be(pruner);
    rule.is_eager = pruner->pass.is_asked || pruner->pass.is_urgent;
    rule.is_disk_full = pruner->pass.is_urgent;
    rule.is_resumed = new_base > 0;
    return rule;
}

struct prune_job *pruner_new_job(const struct pruner *pruner, enum prune_job_kind kind)
{
    const struct conf *conf = pruner->env->conf;
    struct prune_job *job = prune_job_new(pruner->roster->genesis, conf_str(conf, SETTING_database),
                                          conf_str(conf, SETTING_ledger_archive));

    job->kind = kind;
    job->fence = store_fence(pruner->store);
    job->raised.floor = *store_floor(pruner->store);
    job->raised.kept = pruner->kept;
    job->raised.is_archived = pruner->is_archived;
    if (job->archive[0] != 0)
        job->raised.hole = pruner->hole;
    return job;
}

bool pruner_start_job(struct pruner *pruner, struct prune_job *job, enum pass_stage stage)
{
    job->console = pruner->console;
    pruner->console = nullptr;
    pruner->call = prune_job_start(job);
    if (pruner->call == nullptr)
        return false;
    pruner->stage = stage;
    pruner->job = job;
    pruner->moved_ms = clock_mono_ms();
    loop_add_fd(pruner->env->loop, blocking_call_fd(pruner->call), POLLIN,
                (struct loop_fn){on_done, pruner});
    return true;
}

static void start_job(struct pruner *pruner, enum pass_stage stage, uint64_t now_ms)
{
    struct prune_job *job = pruner_new_job(pruner, stage == PASS_SWEEPING ? JOB_SWEEP : JOB_RAISE);
    struct ledger_error error;

    job->rule = rule_of(pruner);
    job->compaction = pruner->pass.compaction;
    if (pruner_start_job(pruner, job, stage))
        return;
    (void)ledger_fail(&error, APM_ERR_NO_DESCRIPTORS, "%s", apm_err_text(APM_ERR_NO_DESCRIPTORS));
    note_error(pruner, &error);
    end_pass(pruner, now_ms);
}

void pruner_take_floor(struct pruner *pruner)
{
    const struct ledger_raised *raised = &pruner->job->raised;

    store_set_floor(pruner->store, &raised->floor);
    if (pruner->swept_floor > raised->floor.height)
        pruner->swept_floor = raised->floor.height;
    pruner->kept = raised->kept;
    pruner->is_archived = raised->is_archived;
    pruner->hole = raised->hole;
}

void pruner_end_job(struct pruner *pruner)
{
    if (blocking_call_is_done(pruner->call)) {
        pruner->console = pruner->job->console;
        pruner->job->console = nullptr;
    }
    pruner->job->progress.is_cancelled = true;
    if (pruner->job->fetch != nullptr)
        loop_remove_fd(pruner->env->loop, history_fetch_fd(pruner->job->fetch));
    loop_remove_fd(pruner->env->loop, blocking_call_fd(pruner->call));
    blocking_call_end(&pruner->call);
    pruner->job = nullptr;
}

/* Also after a start, because the process before may have been killed while it deleted. */
static void sweep_if_needed(struct pruner *pruner, uint64_t now_ms)
{
    if (pruner->pass.is_asked || pruner->swept_floor < store_floor(pruner->store)->height)
        start_job(pruner, PASS_SWEEPING, now_ms);
    else
        end_pass(pruner, now_ms);
}

/* A pruned ledger that has lost its base gets one, too. */
static bool begin_copy(struct pruner *pruner, const struct ledger_raised *raised)
{
    const uint64_t certified = base_to_be(pruner);
    const bool is_needed = (raised->goal.is_due && raised->goal.height > raised->base_height) ||
                           raised->floor.height > raised->base_height;

    if (!is_needed || pruner->pass.new_base > 0 || certified <= raised->base_height)
        return false;
    pruner->pass.new_base = certified;
    if (pruner->pass.is_urgent) { /* the reserve has just been released */
        store_forget_full(pruner->store);
        pruner->states->write_pause_ms = pruner->states->write_resume_ms = 0;
    }
    if (!base_is_copying(pruner->states))
        pruner->states->book.base_height = raised->base_height;
    enum apm_err err = base_copy_begin(pruner->states, certified);
    return err == APM_OK || err == APM_ERR_BUSY;
}

static void after_raising(struct pruner *pruner, uint64_t now_ms)
{
    const struct ledger_raised *raised = &pruner->job->raised;
    struct ledger_error error;

    if (raised->floor.height > store_floor(pruner->store)->height)
        pruner->pruned_to_bytes = pruner->job->rule.keep_bytes;
    pruner_take_floor(pruner);
    pruner->pass.goal = raised->goal;
    pruner->pass.n_files += raised->n_files;
    const bool is_copying = pruner->job->err == APM_OK && begin_copy(pruner, raised);
    if (!is_copying && raised->base_height < pruner->pass.new_base) {
        (void)ledger_fail(&error, pruner->pass.is_urgent ? APM_ERR_NO_SPACE : APM_ERR_FAILED,
                          "the newest certified state could not be copied into the database; %s",
                          pruner->pass.is_urgent
                              ? "its disk is full, and the node's reserve is used up"
                              : "the log of consensus says why");
        note_error(pruner, &error);
    }
    pruner_end_job(pruner);
    if (is_copying) {
        pruner->stage = PASS_COPYING;
        const bool can_sweep = pruner->swept_floor < store_floor(pruner->store)->height;
        pruner->copy_until_ms = now_ms + (can_sweep ? COPY_BEFORE_SWEEP_MS : COPY_PATIENCE_MS);
    } else {
        sweep_if_needed(pruner, now_ms);
    }
}

static void after_sweeping(struct pruner *pruner, uint64_t now_ms)
{
    pruner->pass.swept = pruner->job->swept;
    if (pruner->job->err == APM_OK)
        pruner->swept_floor = pruner->job->raised.floor.height;
    pruner_end_job(pruner);
    end_pass(pruner, now_ms);
}

/* ---- when ---- */

static bool has_work(const struct pruner *pruner)
{
    return may_prune(pruner) || store_floor(pruner->store)->height > 0;
}

/* CLOCK_NEVER while only more blocks, a state or new settings could give it something to do. */
static uint64_t next_pass_ms(const struct pruner *pruner)
{
    const bool is_full = store_is_full(pruner->store) && may_prune(pruner);

    if ((!store_is_up(pruner->store) && !is_full) || pruner->driver->phase != NODE_RUNNING)
        return CLOCK_NEVER;
    if (pruner->is_asked)
        return 0;
    if (!has_work(pruner))
        return CLOCK_NEVER;
    const bool has_news =
        may_prune(pruner) && (replica_work(pruner->replica) / ANCHOR_WORK != pruner->seen_work ||
                              pruner_certified_height(pruner) != pruner->seen_certified);
    return has_news || is_full || pruner->due_ms < pruner->rest_until_ms ? pruner->rest_until_ms
                                                                         : pruner->due_ms;
}

static void begin_pass(struct pruner *pruner, uint64_t now_ms)
{
    pruner->pass = (struct pass){
        .number = pruner->pass.number + 1,
        .is_asked = pruner->is_asked,
        .is_urgent = store_is_full(pruner->store) || pruner->is_released,
        .compaction = pruner->is_asked ? pruner->compaction : COMPACT_NEVER,
        .floor_before = store_floor(pruner->store)->height,
    };
    pruner->is_asked = pruner->is_released = false;
    pruner->seen_work = replica_work(pruner->replica) / ANCHOR_WORK;
    pruner->seen_certified = pruner_certified_height(pruner);
    start_job(pruner, PASS_RAISING, now_ms);
}

/* Blocks wait for an urgent pass, except those up to its new base. */
static bool needs_all_room(const struct pruner *pruner)
{
    if (pruner->stage == PASS_COPYING && pruner->log->recorded_height < pruner->pass.new_base)
        return false;
    return pruner->pass.is_urgent && pruner->stage != PASS_NONE && pruner->stage <= PASS_SWEEPING;
}

static void watch_progress(struct pruner *pruner, uint64_t now_ms)
{
    const struct prune_job *job = pruner->job;
    const uint64_t position = job != nullptr ? job->progress.height + job->progress.step
                                             : pruner->states->copy.next_piece;

    if (pruner->stage == PASS_NONE || position != pruner->position)
        pruner->moved_ms = now_ms;
    pruner->position = position;
}

void pruner_turn(struct pruner *pruner, uint64_t now_ms)
{
    const bool is_done = pruner->call != nullptr && blocking_call_is_done(pruner->call);

    if (is_done && pruner->stage <= PASS_SWEEPING && pruner->job->err != APM_OK)
        note_error(pruner, &pruner->job->error);
    switch (pruner->stage) {
    case PASS_NONE:
        if (now_ms >= next_pass_ms(pruner))
            begin_pass(pruner, now_ms);
        else
            refill_turn(pruner, now_ms);
        if (pruner->stage == PASS_NONE)
            reserve_turn(pruner, now_ms);
        break;
    case PASS_RESERVING:
        reserve_turn(pruner, now_ms);
        break;
    case PASS_REFILLING:
        refill_turn(pruner, now_ms);
        break;
    case PASS_RAISING:
        if (is_done)
            after_raising(pruner, now_ms);
        break;
    case PASS_COPYING:
        if (!base_is_copying(pruner->states) || now_ms >= pruner->copy_until_ms ||
            store_is_full(pruner->store))
            start_job(pruner, PASS_RAISING, now_ms);
        break;
    case PASS_SWEEPING:
        if (is_done)
            after_sweeping(pruner, now_ms);
        break;
    }
    watch_progress(pruner, now_ms);
    store_hold(pruner->store, needs_all_room(pruner));
    if (needs_all_room(pruner))
        pruner->reconnect_ms = now_ms + RECONNECT_MS;
    keepers_turn(pruner, now_ms);
}

uint64_t pruner_deadline(const struct pruner *pruner)
{
    uint64_t due_ms = CLOCK_NEVER;

    if (pruner->stage == PASS_NONE)
        due_ms = min_u64(next_pass_ms(pruner),
                         min_u64(refill_deadline(pruner), reserve_deadline(pruner)));
    else if (pruner->stage == PASS_COPYING)
        due_ms = base_is_copying(pruner->states) ? pruner->copy_until_ms : 0;
    return min_u64(due_ms, keepers_deadline(pruner));
}

void pruner_reload(struct pruner *pruner)
{
    const struct retention retention = conf_retention(pruner->env->conf, SETTING_ledger_retention);

    pruner->keeps_all = retention.ms == 0 && retention.bytes == 0;
    pruner->rest_until_ms = pruner->due_ms = pruner->retry_ms = 0;
    pruner->trouble = (struct ledger_error){0};
    pruner->busy_ms = 0;
    pruner->waits_for_state = false;
    refill_restart(pruner);
}

void pruner_stop(struct pruner *pruner)
{
    if (pruner->call != nullptr)
        pruner_end_job(pruner);
    db_console_close(&pruner->console);
}
