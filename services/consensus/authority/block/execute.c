#include "services/consensus/authority/block/execute.h"

#include "common/pure/base/must.h"
#include "common/pure/event/cost.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/capability/actor_change.h"
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/apply/capability_grant.h"
#include "services/consensus/authority/apply/capability_amend.h"
#include "services/consensus/authority/apply/login_extend.h"
#include "services/consensus/authority/apply/capability_revoke.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/apply/key.h"
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/apply/lease_ahead.h"
#include "services/consensus/authority/apply/lease_end.h"
#include "services/consensus/authority/lease/lease_grace.h"
#include "services/consensus/authority/apply/lease_held.h"
#include "services/consensus/authority/apply/lease_issue.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/apply/lease_wait.h"
#include "services/consensus/authority/apply/leased_object.h"
#include "services/consensus/authority/apply/lock_key.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/apply/member_grant.h"
#include "services/consensus/authority/governance/namespace.h"
#include "services/consensus/authority/object/creator.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/apply/object_write.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/governance/parameter.h"
#include "services/consensus/authority/governance/prefix_reads.h"
#include "services/consensus/authority/governance/proposal_void.h"
#include "services/consensus/authority/governance/recovered.h"
#include "services/consensus/authority/apply/rewind.h"
#include "services/consensus/authority/governance/root.h"
#include "services/consensus/authority/governance/root_acts.h"
#include "services/consensus/authority/block/execution.h"
#include "services/consensus/authority/block/setup.h"
#include "services/consensus/authority/apply/step_admit.h"
#include "services/consensus/authority/apply/step_lapse.h"
#include "services/consensus/authority/apply/step_take.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/apply/type_register.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/governance/validator.h"
#include "services/consensus/authority/state/validator_set.h"

typedef enum outcome event_handler(const struct act *act);

/* One <family>_<verb>() per row; a missing one does not link. */
#define HANDLER(number, name, family, verb) [number] = family##_##verb,
static event_handler *const handlers[EVENT_NONE] = {EVENTS_IMPLEMENTED(HANDLER)};

/* APPLIED: the event is for its handler to decide. */
static enum outcome judge_event(const struct act *act, struct admit_event *event)
{
    if (act->follows_approval && !act_is_of_t0(act))
        return OUTCOME_NOT_APPROVED;
    if (act->follows_approval && !root_acts_allow(act->authority, event->type))
        return OUTCOME_NO_RIGHT;
    if (act->actor != SLOT_NONE && actor_is_rotated(act->authority, act->actor))
        return OUTCOME_KEY_ROTATED_AWAY; /* by an event before it in the bundle */

    struct admit_fault fault = admit_judge(act->authority, event);
    if (fault.code != OUTCOME_APPLIED)
        return fault.code;
    return admit_may_act(act, event) ? OUTCOME_APPLIED : OUTCOME_NO_RIGHT;
}

/* What is derived from now on stands behind the event. */
static void take_number(struct run *run, struct act *act)
{
    run->derived.after++;
    act->number = run->derived.next_number[act->space]++;
}

static enum outcome execute_step(struct run *run, struct act *act, const struct wire_event *event)
{
    UNCLEARED struct admit_step step;
    struct object_plan plan = {.slot = SLOT_NONE};
    enum outcome outcome = step_admit(act->authority, act->space, event, false, &step).fault.code;

    if (outcome == OUTCOME_APPLIED)
        outcome = step_prepare(act, &step, &plan);
    take_number(run, act);
    return outcome == OUTCOME_APPLIED ? step_take(act, &step, &plan) : outcome;
}

static enum outcome execute_event(struct run *run, struct act *act, struct admit_event *event)
{
    enum outcome outcome = judge_event(act, event);

    run->derived.after = run->n_events;
    const bool is_issue =
        outcome == OUTCOME_APPLIED && !event->is_step && event->type == EVENT_LeaseIssued;
    if (!is_issue)
        lease_close_vacancy(act);
    if (event->is_step)
        return execute_step(run, act, &event->record);
    act->payload = &event->payload;
    if (is_issue)
        lease_clear_way(act);
    if (outcome == OUTCOME_APPLIED && event->type == EVENT_ObjectsTransacted) {
        run->transactions_cost +=
            cost_surcharge(event->type, event->record.payload, act->authority->rules);
        act->is_unpaid = run->transactions_cost > BLOCK_COST_MAX;
    }
    if (outcome == OUTCOME_APPLIED && event_has_edits(event->type))
        lock_key_clear_way(act);
    take_number(run, act);
    if (outcome == OUTCOME_APPLIED)
        outcome = handlers[event->type](act);
    if (is_issue)
        lease_close_vacancy(act);
    act->payload = nullptr;
    if (event->type == EVENT_RootActsApproved && act->authority->rules >= RULES_JOINT) {
        act->follows_approval = true;
        if (outcome == OUTCOME_APPLIED) {
            act->actor = actor_find(act->authority, &joint_root_key);
            creator_note_proposal(act);
        }
    }
    return outcome;
}

static void note(struct run *run, enum outcome code)
{
    MUST(run->n_events < BLOCK_EVENTS_MAX);
    run->execution->pages.codes[run->n_events++] = (uint8_t)code;
    run->n_applied += code == OUTCOME_APPLIED;
}

static void execute_group(struct run *run, struct act *act, struct admit_event *events, uint32_t n)
{
    UNCLEARED struct lease_hint hints[LEASE_AHEAD_MAX];

    lease_ahead_prepare(act, events, n, hints);
    for (uint32_t i = 0; i < n; i++) {
        if (i + 1 < n)
            lease_ahead_prefetch(act->authority, &hints[i + 1]);
        act->hint = &hints[i];
        note(run, execute_event(run, act, &events[i]));
        run->execution->pages.revisions[run->n_events - 1] =
            object_revision(act->authority, act->number);
        act->position++;
    }
    act->hint = nullptr;
    const struct execution_observer *observer = &run->execution->observer;
    if (observer->progress != nullptr)
        observer->progress(observer->context, run->header.height, run->n_events);
}

static void execute_events(struct run *run, const struct bundle_view *bundle, struct act *act)
{
    UNCLEARED struct admit_event events[LEASE_AHEAD_MAX];
    size_t cursor = 0;
    struct span bytes;
    uint32_t n;

    do {
        for (n = 0; n < LEASE_AHEAD_MAX && blobs_next(&bundle->events, &cursor, &bytes); n++)
            admit_read(bytes, &events[n]);
        if (n > 0)
            execute_group(run, act, events, n);
    } while (n == LEASE_AHEAD_MAX);
    lease_close_vacancy(act);
}

/* Whatever the outcomes are: what stands in a block takes no effect later. */
static void use_nonce(const struct run *run, const struct bundle_view *bundle)
{
    struct authority *authority = &run->execution->authority;
    const struct wire_bundle_body *body = &bundle->body;
    const struct nonce_bundle use = {body->actor, body->nonce, body->expiry_height};
    uint8_t bytes[sizeof(use) + 16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    if (!bundle_may_stand_at(body->expiry_height, run->header.height,
                             authority->limits.expiry_heights_max))
        return;
    nonce_use(&authority->nonces, &use);
    writer_bin(&writer, span_of(use.actor.b, sizeof(use.actor.b)));
    writer_u64(&writer, use.nonce);
    writer_u64(&writer, use.expiry_height);
    authority_put(authority, &bundle->id, &writer);
}

/* The event that made it is its first record, and none of kernel. */
static void begin_space(struct run *run, uint32_t space)
{
    run->derived.next_number[KERNEL_SPACE]--;
    run->derived.next_number[space] = 1;
}

static void execute_bundle(struct run *run, const struct bundle_view *bundle)
{
    struct authority *authority = &run->execution->authority;
    uint32_t space = authority_space(authority, bundle->body.space);
    struct act act = {
        .authority = authority,
        .space = space == SLOT_NONE ? KERNEL_SPACE : space, /* as the ledger has it */
        .space_name = bundle->body.space,
        .time_ms = run->header.time_ms,
        .chain = &run->header.chain,
        .bundle = &bundle->id,
        .derived = &run->derived,
        .vacancy = &run->vacancy,
        .is_config = run->is_config && bundle->events.n == 1,
        .whole_bundle = bundle,
    };
    run->transactions_cost = 0;
    act.bundle_number = run->derived.next_number[act.space];

    enum outcome code = admit_bundle(authority, &bundle->body, run->header.height, &act.actor);
    use_nonce(run, bundle);
    if (code == OUTCOME_APPLIED && space == SLOT_NONE && !admit_makes_space(bundle))
        code = OUTCOME_UNKNOWN_NAMESPACE;
    if (code == OUTCOME_APPLIED) {
        uint32_t n_spaces = authority->n_spaces;
        if (act.actor != SLOT_NONE)
            authority->actors[act.actor].is_unused = false;
        execute_events(run, bundle, &act);
        if (authority->n_spaces > n_spaces)
            begin_space(run, n_spaces);
        return;
    }
    run->derived.next_number[act.space] += bundle->events.n;
    for (uint32_t i = 0; i < bundle->events.n; i++)
        note(run, code);
}

static void begin_numbers(struct run *run)
{
    const struct authority *authority = &run->execution->authority;

    for (uint32_t i = 0; i < authority->n_spaces; i++)
        run->derived.next_number[i] =
            ledger_find(&run->execution->ledger, name_span(&authority->spaces[i]))->n_records;
}

/* Leases got the numbers of their records before these were written. */
static void check_numbers(const struct run *run)
{
    const struct authority *authority = &run->execution->authority;

    for (uint32_t i = 0; i < authority->n_spaces; i++)
        MUST(run->derived.next_number[i] ==
             ledger_find(&run->execution->ledger, name_span(&authority->spaces[i]))->n_records);
}

/* The head is moved up to the derived facts, which are many times as long. */
static struct span write_outcomes(const struct run *run)
{
    struct writer writer = writer_of(run->execution->pages.outcomes, OUTCOMES_HEAD_MAX);

    writer_array(&writer, 3);
    writer_u64(&writer, OUTCOMES_VERSION);
    writer_bin(&writer, span_of(run->execution->pages.codes, run->n_events));
    writer_array(&writer, run->derived.n);
    MUST(!writer.overflow && run->derived.size <= OUTCOMES_BYTES_MAX - writer.size);
    uint8_t *start = memmove(run->derived.bytes - writer.size, writer.out, writer.size);
    return span_of(start, writer.size + run->derived.size);
}

/* Work that earlier blocks left, or that time brings: a bounded part of it. Leases whose capability
 * ended are done before expired ones, which may stay without harm: everybody ignores them. */
static void do_upkeep(struct run *run)
{
    struct authority *authority = &run->execution->authority;
    uint32_t left = BLOCK_EXPIRIES_MAX;

    nonces_advance(&authority->nonces, run->derived.time_ms);
    left -= capability_sweep(authority, run->derived.time_ms, left);
    left -= lease_clean_up(authority, &run->derived, left);
    run->ends_left = left - lease_sweep(authority, &run->derived, left);
    run->object_ends_left =
        BLOCK_OBJECT_ENDS_MAX - object_lease_sweep(authority, &run->derived, BLOCK_OBJECT_ENDS_MAX);
    (void)lapse_sweep(authority, &run->derived, BLOCK_LAPSES_MAX);
}

/* Ends the leases that lost their session or capability in this block, then their objects, then
 * the leases that lost their keys, and serves the queues. */
static void hand_over(struct run *run)
{
    struct authority *authority = &run->execution->authority;

    if (authority->rules < RULES_QUEUES)
        return;
    run->derived.after = run->n_events;
    run->ends_left -= lease_clean_up(authority, &run->derived, run->ends_left);
    (void)object_lease_sweep(authority, &run->derived, run->object_ends_left);
    if (authority->rules >= RULES_LOCK_KEYS)
        (void)lease_sweep(authority, &run->derived, run->ends_left);
    lease_wait_serve(authority, &run->derived);
}

void execution_begin(struct execution *execution, const struct wire_header *header,
                     const struct bundle_view *bundles, uint32_t n_bundles)
{
    struct run *run = &execution->run;

    MUST(!execution->is_running && header->height == execution->height + 1);
    *run = (struct run){
        .execution = execution,
        .header = *header,
        .bundles = bundles,
        .n_bundles = n_bundles,
        .derived = {.bytes = execution->pages.outcomes + OUTCOMES_HEAD_MAX,
                    .capacity = OUTCOMES_BYTES_MAX,
                    .time_ms = header->time_ms},
        .is_config = !hash_is_zero(&header->next_set) && n_bundles == 1,
        .block = {header->height, bundles, n_bundles},
    };
    execution->is_running = true;
    token_plan_leap(&execution->authority, header);
    run->rewind = rewind_begin(&execution->authority, header->time_ms);
    lease_grace_begin_block(&execution->authority, header->time_ms);
    execution->authority.time_ms = header->time_ms;
    run->lock_keys = lock_key_walk_begin(&execution->authority, header->rules_version);
    authority_follow_rules(&execution->authority, header->rules_version);
    run->creators = creator_walk_begin(&execution->authority);
    lease_queue_forget_changes(&execution->authority);
    begin_numbers(run);
    undo_begin_block(&execution->authority, header->height, &run->derived);
    token_begin_block(&execution->authority, &run->derived);
    recovered_begin_block(&execution->authority, &run->derived);
    do_upkeep(run);
}

static void begin_records(struct run *run)
{
    struct execution *execution = run->execution;

    execution->executed = (struct executed){
        .height = run->header.height,
        .codes = span_of(execution->pages.codes, run->n_events),
        .revisions = execution->pages.revisions,
        .outcomes = write_outcomes(run),
        .n_applied = run->n_applied,
        .n_rejected = run->n_events - run->n_applied,
        .n_derived = run->derived.n,
    };
    run->is_recording = true;
    enum records_verdict verdict =
        replay_begin(&run->replay, &execution->ledger, &run->block, execution->executed.outcomes);
    MUST(verdict == RECORDS_OK);
}

static void end(struct run *run)
{
    struct execution *execution = run->execution;
    struct executed *executed = &execution->executed;

    replay_end(&run->replay, &executed->segments);
    check_numbers(run);
    undo_end_block(&execution->authority, &run->derived);
    actor_flush(&execution->authority);
    executed->authority_root = authority_root(&execution->authority);
    executed->ledger_root = ledger_root(&execution->ledger);
    executed->state_root = state_root_of(&executed->authority_root, &executed->ledger_root);
    validators_note_block(execution->authority.validators, &run->header);
    execution->height = run->header.height;
    execution->state_root = executed->state_root;
    execution->is_running = false;
}

const struct executed *execution_go_on(struct execution *execution, uint32_t n)
{
    struct run *run = &execution->run;
    uint32_t n_before = run->n_events;

    if (!execution->is_running)
        return &execution->executed;
    if (!rewind_go_on(&execution->authority, &run->rewind, n) ||
        !creator_walk_go_on(&execution->authority, &run->creators, n) ||
        !lock_key_walk_go_on(&execution->authority, &run->lock_keys, n))
        return nullptr;
    while (run->n_executed < run->n_bundles && run->n_events - n_before < n)
        execute_bundle(run, &run->bundles[run->n_executed++]);
    if (run->n_executed < run->n_bundles)
        return nullptr;
    if (!run->is_recording) {
        hand_over(run);
        begin_records(run);
    }
    if (replay_go_on(&run->replay, n))
        return nullptr;
    end(run);
    return &execution->executed;
}

static const struct executed *finish(struct execution *execution)
{
    while (execution_go_on(execution, UINT32_MAX) == nullptr)
        continue;
    return &execution->executed;
}

void execution_apply(struct execution *execution, const struct wire_header *header,
                     const struct bundle_view *bundles, uint32_t n_bundles,
                     struct executed *ret_executed)
{
    execution_begin(execution, header, bundles, n_bundles);
    *ret_executed = *finish(execution);
}

void execution_observe(struct execution *execution, struct execution_observer observer)
{
    execution->observer = observer;
}

void execution_recover(struct execution *execution, const struct members *next)
{
    recovered_take_up(&execution->authority, next);
}

uint64_t execution_height(struct execution *execution)
{
    (void)finish(execution);
    return execution->height;
}

struct hash execution_state_root(struct execution *execution)
{
    (void)finish(execution);
    return execution->state_root;
}

const struct authority *execution_authority(struct execution *execution)
{
    (void)finish(execution);
    return &execution->authority;
}

const struct authority *execution_authority_now(const struct execution *execution)
{
    return &execution->authority;
}

struct hash execution_authority_root(struct execution *execution)
{
    return execution_authority(execution)->root;
}

const struct ledger *execution_ledger(struct execution *execution)
{
    (void)finish(execution);
    return &execution->ledger;
}
