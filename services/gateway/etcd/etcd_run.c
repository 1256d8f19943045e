#include "services/gateway/etcd/etcd_run.h"

#include <sodium.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/pure/governance/rules.h"
#include "services/gateway/etcd/etcd_edits.h"
#include "services/gateway/etcd/etcd_response.h"

#define TURN_PAUSE_MS 5u
#define PAUSE_MAX_MS 100u

static void decide(void *state);

static struct etcd_mirror *mirror_of(const struct etcd_run *run)
{
    return &run->request->memory->mirror;
}

static void end_large_write(struct etcd_run *run)
{
    struct etcd_large_writes *writes = &run->request->memory->large_writes;

    etcd_large_writes_leave(writes, &run->large_write);
    for (struct etcd_large_write *next;
         (next = etcd_large_writes_next(writes, clock_mono_ms())) != NULL;) {
        struct etcd_run *other = OWNER_OF(next, struct etcd_run, large_write);
        timer_start(&other->pause, other->request->caller, 0, decide, other);
    }
}

void etcd_run_cancel(struct etcd_run *run)
{
    if (run->request == NULL)
        return;
    etcd_reads_forget(&run->reads);
    etcd_wait_cancel(&run->wait);
    pending_cancel(&run->write);
    timer_cancel(&run->pause);
    end_large_write(run);
    exchange_refund(run->request->exchange, run->n_charged);
    etcd_arena_release(&run->arena);
    memset(run, 0, sizeof(*run));
}

/* ---- the end ---- */

static void fail(struct etcd_run *run, const struct etcd_error *error)
{
    struct etcd_error told = *error;

    if (run->written != 0)
        (void)etcd_error_explain(&told, ETCD_UNDECIDED,
                                 "it took effect, but its answer cannot be given: %.300s",
                                 etcd_error_text(error).text);
    etcd_reads_forget(&run->reads);
    end_large_write(run);
    run->done(run->request, &(struct etcd_result){.error = &told});
}

static void fail_as_crowded(void *run)
{
    static const struct etcd_error crowded = {
        ETCD_TOO_MANY_REQUESTS, "this caller has too many large writes or unread large answers"};

    fail(run, &crowded);
}

static void wait_for_turn(struct etcd_run *run, uint64_t pause_ms, void (*again)(void *state))
{
    end_large_write(run);
    etcd_reads_forget(&run->reads);
    if (etcd_request_is_late(run->request))
        fail_as_crowded(run);
    else
        timer_start(&run->pause, run->request->caller, pause_ms, again, run);
}

/* About what the answer's keys and values take, at most. */
static size_t measure(const struct etcd_op *op)
{
    const struct etcd_branch *branch =
        op->taken.has_succeeded ? &op->txn.success : &op->txn.failure;
    const struct etcd_read *read = op->taken.read;
    size_t size = 0, largest = 0;

    for (size_t i = 0; i < branch->n; i++)
        size += measure(&branch->ops[i]);
    if (read == NULL || op->get.is_count_only || (op->kind != ETCD_OP_GET && !op->wants_previous))
        return size;
    for (size_t i = 0; i < read->n; i++) {
        size_t each = strlen(read->objects[i]->name) +
                      (op->get.is_keys_only ? 0 : read->objects[i]->value_size);
        size += each;
        largest = each > largest ? each : largest;
    }
    return op->get.limit > 0 && (uint64_t)op->get.limit < size / (largest + 1)
               ? largest * (size_t)op->get.limit
               : size;
}

/* False: it has failed, or will try again. A request must not take effect and then be refused, so
 * this is also asked before the write. */
static bool has_room_for_answer(struct etcd_run *run)
{
    size_t size = measure(run->op);

    if (size > etcd_request_answer_max(run->request))
        fail(run, &(struct etcd_error){.kind = ETCD_ANSWER_TOO_LARGE});
    else if (size > EXCHANGE_BULK_BYTES && !exchange_has_bulk_room(run->request->exchange) &&
             (run->written == 0 || run->plan.has_mirror))
        wait_for_turn(run, EXCHANGE_BULK_PAUSE_MS, decide);
    else
        return true;
    return false;
}

static void answer(struct etcd_run *run, uint64_t revision)
{
    struct etcd_arena arena = {.blocks = NULL};
    struct etcd_response response = {&arena, &run->plan, revision,
                                     etcd_reads_rows_max(mirror_of(run))};

    end_large_write(run);
    if (run->plan.error.kind != ETCD_OK) {
        fail(run, &run->plan.error);
        return;
    }
    if (!has_room_for_answer(run))
        return;
    const struct etcd_result result = {NULL, etcd_response_make(&response, run->op), revision};
    if (etcd_arena_is_good(&arena))
        run->done(run->request, &result);
    else
        fail(run, &arena.error);
    etcd_arena_release(&arena);
}

/* ---- waiting for the mirror ---- */

static void on_awaited(void *run, const struct etcd_error *error)
{
    if (error != NULL)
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

    run->synced = run->wait.revision + 1;
    on_awaited(run, error);
}

static bool is_synced(const struct etcd_run *run)
{
    return run->synced != 0 && mirror_of(run)->follower.revision >= run->synced - 1;
}

static void refresh(void *state)
{
    struct etcd_run *run = state;

    etcd_reads_forget(&run->reads);
    run->wait.done = on_synced;
    if (mirror_of(run)->is_ready)
        etcd_mirror_sync(mirror_of(run), &run->wait, etcd_request_wait_ms(run->request));
    else
        decide(run);
}

/* The pause is random, so that requests for one key do not collide again. */
static void retry(struct etcd_run *run)
{
    uint32_t longest_ms = run->n_retries < 8 ? 1u << run->n_retries : PAUSE_MAX_MS;
    struct etcd_error error;

    run->n_retries++;
    if (etcd_request_left_ms(run->request) > PAUSE_MAX_MS) {
        timer_start(&run->pause, run->request->caller, randombytes_uniform(longest_ms), refresh,
                    run);
        return;
    }
    (void)etcd_error_explain(&error, ETCD_UNAVAILABLE,
                             "others changed what this request had read, %u times in a row; it has "
                             "changed nothing, so send it again",
                             run->n_retries);
    fail(run, &error);
}

/* ---- writing ---- */

/* Some rejections only show that the attempt has guessed wrong. Each of those is tried once. */
static bool learn_from(struct etcd_run *run, const char *error)
{
    bool *lesson = NULL;

    if (strcmp(error, "OBJECT_RANGE_EXCEEDED") == 0)
        lesson = &run->has_outgrown;
    else if (strcmp(error, "OBJECT_WRITES_CLASH") == 0 || strcmp(error, "OBJECT_TYPED") == 0)
        lesson = &run->has_clashed;
    else if (strcmp(error, "UNKNOWN_TYPE") == 0)
        lesson = &run->plan.is_small;
    else if (strcmp(error, "NO_RIGHT") == 0 && run->op->kind != ETCD_OP_PUT)
        lesson = &run->is_write_denied;
    if (lesson == NULL || *lesson)
        return strcmp(error, "REVISION_MISMATCH") == 0;
    *lesson = true;
    return true;
}

static void on_write(void *state, struct apm2_call *call)
{
    struct etcd_run *run = state;
    struct etcd_error error = {.kind = ETCD_LEASE_NOT_FOUND};
    struct apm2_error_detail why;

    end_large_write(run);
    if (apm2_call_result(call, &why)) {
        run->request->has_written = run->plan.n_changes > 0;
        run->written = run->request->has_written ? apm2_call_revision(call) : 0;
        if (run->plan.has_mirror)
            await(run, run->written - 1);
        else
            answer(run, apm2_call_revision(call));
    } else if (learn_from(run, why.error)) {
        retry(run);
    } else {
        if (strcmp(why.error, "LEASE_LOST") != 0)
            (void)etcd_error_explain(&error, etcd_error_of_name(why.error), "%s (%s)", why.text,
                                     why.error);
        fail(run, &error);
    }
}

/* 0: they are not large. */
static size_t large_bytes_of(const struct object_edits *edits)
{
    size_t size = 0;

    for (uint32_t i = 0; i < edits->n; i++)
        size += edits->list[i].name.size + edits->list[i].value.size;
    return size > EVENT_BYTES_MAX ? size : 0;
}

/* Why the rules in force do not take the edits. NULL: they do. */
static const char *find_excess(const struct etcd_run *run, const struct object_edits *edits)
{
    if (!run->plan.is_small)
        return NULL;
    return large_bytes_of(edits) > 0 ? "one event has at most 64 KiB"
                                     : object_edits_flaw(edits, SMALL_EDITS_MAX);
}

/* False: end_large_write of another run will have it decide again. */
static bool has_turn(struct etcd_run *run, const struct object_edits *edits)
{
    struct etcd_request *request = run->request;
    const size_t size = large_bytes_of(edits);

    if (size == 0 || etcd_large_writes_enter(&request->memory->large_writes, &run->large_write,
                                             size, clock_mono_ms()))
        return true;
    etcd_reads_forget(&run->reads);
    /* Under overload, each write would otherwise get its turn too late to learn its outcome. */
    const uint64_t patience_ms = etcd_request_wait_ms(request) * 3 / 4;
    timer_start(&run->pause, request->caller, patience_ms, fail_as_crowded, run);
    return false;
}

static void start_write(struct etcd_run *run, const struct object_edits *edits)
{
    const char *excess = find_excess(run, edits);
    struct etcd_error error;

    if (excess != NULL) {
        (void)etcd_error_explain(&error, ETCD_UNIMPLEMENTED,
                                 "%s, until the cluster has version 4 of the rules", excess);
        fail(run, &error);
    } else if (has_turn(run, edits) && has_room_for_answer(run)) {
        etcd_request_change(run->request, edits, (struct etcd_sequel){&run->write, on_write, run});
        run->plan.has_mirror &= run->plan.n_reads > 0; /* a blind put needs none for its answer */
        if (run->plan.has_mirror)
            etcd_reads_forget(&run->reads);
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

    if (error != NULL) {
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
    case ETCD_PLAN_TORN: /* if reading again has not helped, a write without changes confirms the
                            reads */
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

static enum etcd_verdict plan_now(struct etcd_run *run, bool is_for_validators)
{
    run->plan.is_for_validators = is_for_validators;
    return etcd_reads_plan(&run->reads, run->op, mirror_of(run)->follower.revision);
}

/* False: the validators cannot take the request whole. */
static bool hand_over(struct etcd_run *run)
{
    const struct etcd_follower *follower = &mirror_of(run)->follower;
    const struct etcd_guess guess = {&follower->store, follower->revision, run->has_outgrown};
    UNCLEARED struct object_edits edits;

    /* One conditional attempt keeps the order of the changes, unless the keys are busy or many. */
    if (run->n_retries == 0 && etcd_edits_reorder(&run->plan)) {
        if (plan_now(run, false) == ETCD_PLAN_WRITE)
            return false;
        (void)plan_now(run, true);
    }
    if (run->has_clashed || !etcd_edits_of_request(&run->parser, run->op, &guess, &edits) ||
        find_excess(run, &edits) != NULL)
        return false;
    start_write(run, &edits);
    return true;
}

static void decide_on_mirror(struct etcd_run *run)
{
    const struct etcd_mirror *mirror = mirror_of(run);
    uint64_t compacted = run->op->kind != ETCD_OP_PUT ? etcd_mirror_compaction(mirror).revision : 0;
    uint64_t floor = mirror->follower.store.floor;

    run->plan.oldest_revision = compacted > floor ? compacted : floor;
    enum etcd_verdict verdict = plan_now(run, true);
    if (verdict == ETCD_PLAN_WRITE && hand_over(run))
        return;
    if (verdict == ETCD_PLAN_WRITE ||
        (run->op->kind == ETCD_OP_TXN && run->plan.error.kind == ETCD_UNIMPLEMENTED))
        verdict = plan_now(run, false);
    if (verdict == ETCD_PLAN_WRITE)
        write_plan(run);
    else if (run->plan.error.kind == ETCD_COMPACTED && compacted < floor &&
             etcd_mirror_deepen(mirror_of(run)))
        wait_for_turn(run, TURN_PAUSE_MS, decide);
    else if (is_synced(run))
        answer(run, mirror->follower.revision);
    else
        refresh(run);
}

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

static void decide(void *state)
{
    struct etcd_run *run = state;

    if (run->written != 0) {
        answer_written(run);
        return;
    }
    run->plan.has_mirror = mirror_of(run)->is_ready;
    run->plan.is_for_validators = false;
    run->plan.oldest_revision = 0;
    if (!run->plan.has_mirror)
        on_fetched(run, NULL);
    else if (run->op->kind == ETCD_OP_GET && !is_synced(run))
        refresh(run);
    else
        decide_on_mirror(run);
}

void etcd_run_start(struct etcd_run *run, struct etcd_request *request, const void *message,
                    etcd_run_fn *done)
{
    struct etcd_plan *plan = &run->plan;

    etcd_run_cancel(run);
    run->request = request;
    run->done = done;
    run->parser = (struct etcd_parser){.arena = &run->arena, .prefix = request->parser.prefix};
    run->reads =
        (struct etcd_reads){.request = request, .plan = plan, .done = on_fetched, .state = run};
    run->wait.state = run;
    run->op = etcd_parse(&run->parser, message);
    if (run->op == NULL) {
        fail(run, &run->arena.error);
        return;
    }
    plan->prefix = run->parser.prefix;
    plan->is_small = exchange_rules(request->exchange) < RULES_TRANSACTIONS;
    plan->reads_max = run->parser.n_items + 1;
    plan->reads = etcd_arena_new(&run->arena, plan->reads_max, sizeof(*plan->reads));
    run->n_charged = run->arena.n_bytes;
    exchange_charge(request->exchange, run->n_charged);
    if (mirror_of(run)->is_ready)
        decide(run);
    else
        await(run, 0);
}
