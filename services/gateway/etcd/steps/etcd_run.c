/* Drives one get, put, delete or transaction from parsing to its answer. Every wait leads back to
 * `decide`, which takes the next step. etcd_run.h describes the states. */
#include "services/gateway/etcd/steps/etcd_run.h"

#include <sodium.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/pure/governance/rules.h"
#include "services/gateway/etcd/plan/etcd_choice.h"
#include "services/gateway/etcd/plan/etcd_edits.h"
#include "services/gateway/etcd/plan/etcd_response.h"
#include "services/gateway/etcd/plan/etcd_rights.h"
#include "services/gateway/etcd/steps/etcd_totals.h"

constexpr unsigned LOAD_PAUSE_MS = 25; /* how often a run checks on the mirror's load */
/* The interval of late retries, and of checks while queued. */
constexpr unsigned PAUSE_MAX_MS = 100;

static void decide(void *state);

static struct etcd_mirror *mirror_of(const struct etcd_run *run)
{
    return &run->request->memory->mirror;
}

/* Takes the run out of the caller's large writes, and resumes the queued runs that may go next. */
static void end_large_write(struct etcd_run *run)
{
    struct etcd_large_writes *writes = &run->request->memory->large_writes;

    etcd_large_writes_leave(writes, &run->large_write);
    for (struct etcd_large_write *next;
         (next = etcd_large_writes_next(writes, clock_mono_ms())) != nullptr;) {
        struct etcd_run *other = OWNER_OF(next, struct etcd_run, large_write);
        timer_start(&other->pause, other->request->caller, 0, decide, other);
    }
}

static bool has_mirror(const struct etcd_run *run)
{
    const struct etcd_mirror *mirror = mirror_of(run);

    return mirror->is_ready && !mirror->is_outgrown && mirror->bytes_max > 0;
}

void etcd_run_cancel(struct etcd_run *run)
{
    if (run->request == nullptr)
        return;
    etcd_reads_forget(&run->reads);
    etcd_fallback_end(&run->fallback);
    etcd_wait_cancel(&run->wait);
    etcd_lock_wait_cancel(&run->lock_wait);
    pending_cancel(&run->write);
    list_remove(&run->pin.link);
    timer_cancel(&run->pause);
    end_large_write(run);
    exchange_refund(run->request->exchange, run->n_charged);
    etcd_arena_release(&run->arena);
    memset(run, 0, sizeof(*run));
}

/* ---- answering and failing ---- */

/* Some limits apply only without a mirror, so a request that has hit one may succeed with it. */
static bool may_mirror_help(const struct etcd_run *run, const struct etcd_error *error)
{
    return (error->kind == ETCD_UNIMPLEMENTED || error->kind == ETCD_ANSWER_TOO_LARGE) &&
           run->is_fetching && run->written == 0;
}

/* Passes the error to `done`, unless a mirror may avoid it. The run then starts again on the
 * mirror, or redirects the client if this gateway's mirror is outgrown. */
static void fail(struct etcd_run *run, const struct etcd_error *error)
{
    struct etcd_error told = *error;

    if (run->written != 0)
        (void)etcd_error_explain(&told, ETCD_UNDECIDED,
                                 "it took effect, but its answer cannot be given: %.300s",
                                 etcd_error_text(error).text);
    etcd_reads_forget(&run->reads);
    end_large_write(run);
    list_remove(&run->pin.link);
    run->needs_mirror =
        may_mirror_help(run, error) && (has_mirror(run) || etcd_mirror_is_loading(mirror_of(run)));
    if (run->needs_mirror)
        timer_start(&run->pause, run->request->caller, 0, decide, run);
    else if (!may_mirror_help(run, error) || !etcd_fallback_if_outgrown(&run->fallback))
        run->done(run->request, &(struct etcd_result){.error = &told});
}

static void fail_queued(void *run)
{
    static const struct etcd_error crowded = {
        ETCD_UNAVAILABLE, "too few validators answer the requests before this one"};

    fail(run, &crowded);
}

/* Waits for the caller's earlier requests. That time is not limited while the validators answer. */
static void retry_queued(struct etcd_run *run, uint64_t pause_ms, void (*again)(void *state))
{
    end_large_write(run);
    etcd_reads_forget(&run->reads);
    if (!etcd_request_stay_in_line(run->request))
        fail_queued(run);
    else
        timer_start(&run->pause, run->request->caller, pause_ms, again, run);
}

/* Returns false if the answer is too large, which fails the run, or has to wait for bulk room. It
 * is also called before the write, because a request must not take effect and then be refused.
 * After a write without a mirror the answer cannot wait, because its reads cannot be repeated. */
static bool has_room_for_answer(struct etcd_run *run)
{
    size_t size = etcd_totals_answer_bytes(run->op);

    if (size > etcd_request_answer_max(run->request))
        fail(run, &(struct etcd_error){.kind = ETCD_ANSWER_TOO_LARGE});
    else if (size > EXCHANGE_BULK_BYTES && !exchange_has_bulk_room(run->request->exchange) &&
             (run->written == 0 || run->plan.has_mirror))
        retry_queued(run, EXCHANGE_BULK_PAUSE_MS, decide);
    else
        return true;
    return false;
}

static void answer(struct etcd_run *run, uint64_t revision)
{
    struct etcd_arena arena = {.blocks = nullptr};
    struct etcd_response response = {&arena, &run->plan, revision,
                                     etcd_reads_rows_max(mirror_of(run))};

    end_large_write(run);
    if (run->plan.error.kind != ETCD_OK) {
        fail(run, &run->plan.error);
        return;
    }
    if (!has_room_for_answer(run))
        return;
    list_remove(&run->pin.link);
    etcd_totals_count_operations(caller_env(run->request->caller)->metrics, run->op);
    const struct etcd_result result = {nullptr, etcd_response_make(&response, run->op), revision};
    if (etcd_arena_is_good(&arena))
        run->done(run->request, &result);
    else
        fail(run, &arena.error);
    etcd_arena_release(&arena);
}

/* ---- waiting for the mirror ---- */

static void on_awaited(void *run, const struct etcd_error *error)
{
    if (error != nullptr)
        fail(run, error);
    else
        decide(run);
}

static void await(struct etcd_run *run, uint64_t revision)
{
    run->wait.done = on_awaited;
    etcd_mirror_await(mirror_of(run), &run->wait, revision, etcd_request_wait_ms(run->request));
}

static void on_synced(void *state, const struct etcd_error *error)
{
    struct etcd_run *run = state;
    /* Without a leader, a serializable read may use the mirror as it is, unless the client
     * objects. */
    const bool may_be_stale = error != nullptr && error->kind == ETCD_NO_LEADER &&
                              !etcd_demands_leader(run->request->exchange);

    if (error == nullptr)
        run->synced = run->wait.revision + 1;
    on_awaited(run, may_be_stale ? nullptr : error);
}

static bool is_synced(const struct etcd_run *run)
{
    return run->synced != 0 && mirror_of(run)->follower.revision >= run->synced - 1;
}

static void sync_and_decide(void *state)
{
    struct etcd_run *run = state;

    etcd_reads_forget(&run->reads);
    run->wait.done = on_synced;
    run->wait.needs_leader =
        etcd_op_is_serializable(run->op) || etcd_demands_leader(run->request->exchange);
    if (has_mirror(run))
        etcd_mirror_sync(mirror_of(run), &run->wait, etcd_request_wait_ms(run->request));
    else
        decide(run);
}

static void await_load(struct etcd_run *run)
{
    static const struct etcd_error loading = {
        ETCD_UNAVAILABLE, "the gateway is still loading this caller's keys or their history; try "
                          "again, or use a gateway whose /readyz succeeds"};

    end_large_write(run);
    etcd_reads_forget(&run->reads);
    const enum etcd_fallback_step step = etcd_fallback_next(&run->fallback);
    if (step == ETCD_FALLBACK_PLANNED) {
        run->is_fetching = false;
        answer(run, run->plan.revision);
    } else if (step == ETCD_FALLBACK_WAIT && etcd_request_is_late(run->request)) {
        fail(run, &loading);
    } else if (step == ETCD_FALLBACK_WAIT) {
        timer_start(&run->pause, run->request->caller, LOAD_PAUSE_MS, decide, run);
    }
}

/* Starts another attempt, usually because the keys that this one read have changed. The pause is
 * random, so that requests for one key do not collide again. Its bound doubles from 1 to 128 ms. */
static void retry(struct etcd_run *run)
{
    uint32_t longest_ms = run->n_retries < 8 ? 1u << run->n_retries : PAUSE_MAX_MS;
    struct etcd_error error;

    list_remove(&run->pin.link);
    run->n_retries++;
    if (etcd_request_left_ms(run->request) > PAUSE_MAX_MS) {
        timer_start(&run->pause, run->request->caller, randombytes_uniform(longest_ms),
                    sync_and_decide, run);
        return;
    }
    (void)etcd_error_explain(&error, ETCD_UNAVAILABLE,
                             "others changed what this request had read, %u times in a row; it has "
                             "changed nothing, so send it again",
                             run->n_retries);
    fail(run, &error);
}

/* ---- writing ---- */

/* Returns true if the run should try again. REVISION_MISMATCH (outdated reads) is always retried.
 * The other rejections here show that the run chose the wrong way to write. Each sets a flag that
 * changes the next attempt (etcd_run.h), and is retried only once. */
static bool adapt_to_rejection(struct etcd_run *run, enum outcome outcome)
{
    bool *flag = nullptr;

    if (outcome == OUTCOME_OBJECT_RANGE_EXCEEDED)
        flag = &run->has_exceeded_range;
    else if (outcome == OUTCOME_OBJECT_WRITES_CLASH || outcome == OUTCOME_OBJECT_TYPED)
        flag = &run->has_clashed;
    else if (outcome == OUTCOME_NO_RIGHT && run->op->kind != ETCD_OP_PUT)
        flag = &run->is_write_denied;
    if (flag == nullptr || *flag)
        return outcome == OUTCOME_REVISION_MISMATCH;
    *flag = true;
    return true;
}

/* After a successful write, clears etcd's alarm NOSPACE if the write has deleted something, or was
 * at least as large as the one whose rejection raised the alarm. */
static void update_space_alarm(const struct etcd_run *run)
{
    struct etcd_memory *memory = run->request->memory;
    bool has_room = run->n_write_bytes >= memory->n_refused_bytes;

    for (uint32_t i = 0; i < run->plan.n_changes; i++)
        has_room |= run->plan.changes[i].is_delete;
    if (has_room)
        memory->n_refused_bytes = 0;
}

static void on_lock_wait(void *run, const struct etcd_error *error)
{
    if (error != nullptr)
        fail(run, error);
    else
        sync_and_decide(run);
}

static void await_lock(struct etcd_run *run)
{
    list_remove(&run->pin.link);
    run->lock_wait = (struct etcd_lock_wait){run->request, on_lock_wait, run, run->lock_wait.wait};
    if (!etcd_lock_wait_start(&run->lock_wait, &run->plan))
        retry(run);
}

static void on_write(void *state, struct apm2_call *call)
{
    struct etcd_run *run = state;
    struct etcd_error error = {.kind = ETCD_LEASE_NOT_FOUND};
    struct apm2_error_detail why;

    end_large_write(run);
    if (apm2_call_result(call, &why)) {
        update_space_alarm(run);
        run->request->has_written = run->plan.n_changes > 0;
        run->written = run->request->has_written ? apm2_call_revision(call) : 0;
        exchange_note_revision(run->request->exchange, run->written);
        if (run->plan.has_mirror) /* `decide` then continues with answer_written */
            await(run, run->written - 1);
        else
            answer(run, apm2_call_revision(call));
    } else if (etcd_call_rejection(call) == OUTCOME_LEASE_CONFLICT) {
        await_lock(run);
    } else if (adapt_to_rejection(run, etcd_call_rejection(call))) {
        retry(run);
    } else {
        /* For LEASE_LOST, `error` stays etcd's "lease not found". */
        if (etcd_call_rejection(call) != OUTCOME_LEASE_LOST)
            (void)etcd_error_explain(&error, etcd_error_of_name(why.error), "%s (%s)", why.text,
                                     why.error);
        /* Raise the alarm NOSPACE, unless only one lease has too many keys. */
        if (error.kind == ETCD_NO_SPACE && etcd_call_rejection(call) != OUTCOME_OBJECT_LEASE_FULL) {
            run->request->memory->n_refused_bytes = run->n_write_bytes;
            run->request->memory->n_refused_keys = run->plan.n_changes;
            run->request->memory->survey.knows_left = false;
        }
        fail(run, &error);
    }
}

static size_t bytes_of(const struct object_edits *edits)
{
    size_t size = 0;

    for (uint32_t i = 0; i < edits->n; i++)
        size += edits->list[i].name.size + edits->list[i].value.size;
    return size;
}

/* Returns the size of the edits if they make a large write, and otherwise 0. */
static size_t large_bytes_of(const struct object_edits *edits)
{
    const size_t size = bytes_of(edits);

    return size > EVENT_BYTES_MAX ? size : 0;
}

/* Checks periodically whether a queued large write has run out of time. */
static void stay_in_line(void *state)
{
    struct etcd_run *run = state;

    if (etcd_request_stay_in_line(run->request))
        timer_start(&run->pause, run->request->caller, PAUSE_MAX_MS, stay_in_line, run);
    else
        fail_queued(run);
}

/* Returns false if a large write has to queue. Another run's end_large_write then resumes it. */
static bool may_write_now(struct etcd_run *run, const struct object_edits *edits)
{
    struct etcd_request *request = run->request;
    const size_t size = large_bytes_of(edits);

    if (size == 0 || etcd_large_writes_enter(&request->memory->large_writes, &run->large_write,
                                             size, clock_mono_ms()))
        return true;
    etcd_reads_forget(&run->reads);
    timer_start(&run->pause, request->caller, PAUSE_MAX_MS, stay_in_line, run);
    return false;
}

/* Submits the edits, unless the run has to wait or fail. With a mirror, the answer is planned again
 * after the write, so the reads are dropped and the mirror's history is pinned. */
static void start_write(struct etcd_run *run, const struct object_edits *edits)
{
    if (may_write_now(run, edits) && has_room_for_answer(run)) {
        run->n_write_bytes = bytes_of(edits);
        etcd_request_change(run->request, edits,
                            (struct etcd_callback){&run->write, on_write, run});
        run->plan.has_mirror &= run->plan.n_reads > 0; /* a put that read nothing needs no mirror */
        if (run->plan.has_mirror) {
            etcd_reads_forget(&run->reads);
            etcd_mirror_pin(mirror_of(run), &run->pin);
        }
    }
}

static void write_plan(struct etcd_run *run)
{
    UNCLEARED struct object_edits edits;

    etcd_edits_of_plan(&run->plan, &edits);
    start_write(run, &edits);
}

/* ---- without a mirror ---- */

static void on_fetched(void *state, const struct etcd_error *error)
{
    struct etcd_run *run = state;

    if (error != nullptr) {
        fail(run, error);
        return;
    }
    switch (etcd_plan_make(&run->plan, run->op)) {
    case ETCD_PLAN_READ:
        etcd_reads_fetch(&run->reads);
        break;
    case ETCD_PLAN_ANSWER:
    case ETCD_PLAN_REFUSE:
        answer(run, run->plan.revision);
        break;
    /* The reads are torn: they came from different revisions, and may never have been true
     * together. If that recurs, a write without changes has the validators check them at once. */
    case ETCD_PLAN_TORN:
        if (run->n_retries > 0 && !run->is_write_denied && etcd_plan_can_expect(&run->plan))
            write_plan(run);
        else
            retry(run);
        break;
    case ETCD_PLAN_WRITE:
        write_plan(run);
        break;
    }
}

/* ---- with the mirror ---- */

/* Plans the op at the mirror's revision, either to be sent whole or to be evaluated here. */
static enum etcd_verdict plan_now(struct etcd_run *run, bool is_for_validators)
{
    run->plan.is_for_validators = is_for_validators;
    return etcd_reads_plan(&run->reads, run->op, mirror_of(run)->follower.revision);
}

/* The trial of sending the op whole. If the op writes and edits can express it, they are put in
 * `ret_edits`. UNFIT means that it has to be evaluated on the mirror instead. */
static void try_whole(struct etcd_run *run, struct etcd_facts *facts,
                      struct object_edits *ret_edits)
{
    const struct etcd_mirror *mirror = mirror_of(run);
    const struct etcd_store *store = &mirror->follower.store;
    const struct etcd_guess guess = {store, mirror->follower.revision, run->has_exceeded_range};
    uint64_t compacted = run->op->kind != ETCD_OP_PUT ? etcd_mirror_compaction(mirror).revision : 0;

    run->plan.oldest_revision = compacted > store->floor ? compacted : store->floor;
    if (plan_now(run, true) == ETCD_PLAN_WRITE) {
        const bool fits =
            !run->has_clashed && etcd_edits_of_request(&run->parser, run->op, &guess, ret_edits);
        facts->whole = fits ? ETCD_TRIAL_WRITES : ETCD_TRIAL_UNFIT;
        facts->reorders = etcd_edits_reorder(&run->plan);
        return;
    }
    const bool exceeds = run->op->kind == ETCD_OP_TXN && run->plan.error.kind == ETCD_UNIMPLEMENTED;
    facts->whole = exceeds ? ETCD_TRIAL_UNFIT : ETCD_TRIAL_ANSWERS;
    /* If the mirror's floor is the limit, and not a compaction, the load may bring the revision. */
    facts->needs_more = run->plan.error.kind == ETCD_COMPACTED && compacted < store->floor;
}

/* Builds the answer of a write, by evaluating the op on the mirror at the revision before it. */
static void answer_written(struct etcd_run *run)
{
    static const struct etcd_error lost = {
        ETCD_UNAVAILABLE,
        "the gateway's mirror has lost that revision; raise gateway_mirror_memory"};
    const struct etcd_mirror *mirror = mirror_of(run);

    if (!mirror->is_ready || mirror->follower.store.floor >= run->written) {
        fail(run, &lost);
        return;
    }
    run->plan.oldest_revision = mirror->follower.store.floor;
    (void)etcd_reads_plan(&run->reads, run->op, run->written - 1);
    answer(run, run->written);
}

/* ---- the next step ---- */

static struct etcd_facts facts_of(const struct etcd_run *run)
{
    return (struct etcd_facts){
        .has_mirror = has_mirror(run),
        .is_loading = etcd_mirror_is_loading(mirror_of(run)),
        .needs_more =
            (run->needs_mirror || etcd_fallback_is_certain(&run->fallback)) && !has_mirror(run),
        .is_synced = is_synced(run),
        .may_be_stale =
            etcd_op_is_serializable(run->op) && etcd_mirror_lacks_leader(mirror_of(run)),
        .reads_first = run->op->kind == ETCD_OP_GET || run->parser.names_revision,
        .is_first_attempt = run->n_retries == 0,
    };
}

/* Returns true if the step was a trial that has added to the facts, so that another step
 * follows. */
static bool take_step(struct etcd_run *run, struct etcd_facts *facts, struct object_edits *whole)
{
    switch (etcd_choose(facts)) {
    case ETCD_STEP_TRY_WHOLE:
        try_whole(run, facts, whole);
        return true;
    case ETCD_STEP_TRY_ON_MIRROR:
        facts->on_mirror =
            plan_now(run, false) == ETCD_PLAN_WRITE ? ETCD_TRIAL_WRITES : ETCD_TRIAL_ANSWERS;
        return true;
    case ETCD_STEP_SYNC:
        sync_and_decide(run);
        break;
    case ETCD_STEP_AWAIT_LOAD:
        await_load(run);
        break;
    case ETCD_STEP_FETCH:
        on_fetched(run, nullptr);
        break;
    case ETCD_STEP_WRITE_WHOLE:
        /* A trial on the mirror has replaced the plan since, so make the whole one again. */
        if (!run->plan.is_for_validators)
            (void)plan_now(run, true);
        start_write(run, whole);
        break;
    case ETCD_STEP_WRITE_ON_MIRROR:
        write_plan(run);
        break;
    case ETCD_STEP_ANSWER:
        answer(run, mirror_of(run)->follower.revision);
        break;
    }
    return false;
}

static void decide(void *state)
{
    struct etcd_run *run = state;
    UNCLEARED struct object_edits whole;

    if (run->written != 0) {
        answer_written(run);
        return;
    }
    struct etcd_facts facts = facts_of(run);
    whole.n = 0;
    run->is_fetching = !facts.has_mirror;
    run->plan.has_mirror = facts.has_mirror;
    run->plan.is_for_validators = false;
    run->plan.oldest_revision = 0;
    while (take_step(run, &facts, &whole))
        continue;
}

void etcd_run_start(struct etcd_run *run, struct etcd_request *request, const void *message,
                    etcd_run_fn *done)
{
    struct etcd_plan *plan = &run->plan;

    etcd_run_cancel(run);
    run->request = request;
    run->done = done;
    run->parser = (struct etcd_parser){
        .arena = &run->arena, .prefix = request->parser.prefix, .space = request->parser.space};
    run->reads =
        (struct etcd_reads){.request = request, .plan = plan, .done = on_fetched, .state = run};
    run->wait.state = run;
    run->op = etcd_parse(&run->parser, message);
    if (run->op == nullptr) {
        fail(run, &run->arena.error);
        return;
    }
    if (!etcd_rights_allow(caller_key_rights(request->caller), run->parser.space->first, run->op)) {
        fail(run,
             &(struct etcd_error){ETCD_DENIED,
                                  "a key is outside the caller's rights; see `apm2 gateway list`"});
        return;
    }
    run->fallback = etcd_fallback_of(&run->reads, run->op, run->parser.names_revision);
    plan->prefix = run->parser.prefix;
    plan->reads_max = run->parser.n_items + 1;
    plan->reads = etcd_arena_new(&run->arena, plan->reads_max, sizeof(*plan->reads));
    run->n_charged = run->arena.n_bytes;
    exchange_charge(request->exchange, run->n_charged);
    decide(run);
}
