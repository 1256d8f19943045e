#include "tests/sim/checkers/check_lease.h"

#include "common/pure/event/outcome.h"
#include "common/pure/ledger/records.h"
#include "tests/sim/world/world.h"
#include "tests/support/fake_sig.h"

#include <inttypes.h>

const char *lease_count_name(enum lease_count count)
{
#define LEASE_COUNT_TEXT(name, text) text,
    static const char *const names[] = {LEASE_COUNTS(LEASE_COUNT_TEXT)};

    return names[count];
}

/* One pass through the outcomes of a block. */
struct walk {
    struct world *world;
    struct checked_leases *leases;
    uint32_t block;
    uint64_t height, time_ms;
    struct outcomes_view outcomes;
    size_t derived_cursor;
    const struct request *request; /* being judged */
    uint32_t n_events;             /* judged so far */
    uint32_t n_repeats;
    const uint64_t *revisions;
};

/* History was lost, and this block was made afterwards. */
static bool is_new(const struct walk *walk)
{
    const struct world *world = walk->world;

    return world->disaster.epoch != 0 || snapshots_are_older(world, walk->block);
}

static void object(const struct walk *walk, enum check what, uint32_t resource, const char *why)
{
    check_fail(walk->world, what, "height %" PRIu64 ", resource %" PRIu32 ": %s", walk->height,
               resource, why);
}

static void count(const struct walk *walk, enum lease_count what)
{
    walk->world->stats->leases[what]++;
}

/* The holder may still act on it, so nobody else may have the resource. */
static bool is_in_force(const struct walk *walk, const struct checked_lease *lease)
{
    return lease->is_held && !lease->is_abandoned &&
           walk->time_ms < lease->expires_ms + walk->world->clients.grace_ms;
}

/* The holder counts its TTL by the true time, and knows nothing of block time. */
static void judge_promise(const struct walk *walk, uint32_t resource, const char *why)
{
    const struct checked_lease *lease = &walk->leases->resources[resource];

    if (!lease->is_held || lease->is_abandoned || lease->promised_ms == 0)
        return;
    walk->world->stats->checks[CHECK_PROMISE]++;
    if (walk->world->now_ms < lease->promised_ms)
        object(walk, CHECK_PROMISE, resource, why);
}

static void extend(const struct walk *walk, struct checked_lease *lease, uint64_t ttl_ms)
{
    uint64_t promised_ms = check_promise_ms(walk->world, walk->block, ttl_ms);

    if (walk->time_ms + ttl_ms >= lease->expires_ms) {
        lease->renewed_ms = walk->time_ms;
        lease->expires_ms = walk->time_ms + ttl_ms;
    }
    lease->promised_ms = promised_ms > lease->promised_ms ? promised_ms : lease->promised_ms;
    lease->claim_ttl_ms = 0;
}

static void grant(struct walk *walk, const struct lease_call *call, uint32_t client)
{
    struct checked_lease *lease = &walk->leases->resources[call->resource];

    judge_promise(walk, call->resource, "a second holder begins while the first may still work");
    if (lease->is_held && walk->world->clients.has_queues)
        object(walk, CHECK_QUEUE, call->resource,
               "granted before the last lease's end is recorded");
    lease->is_held = true;
    lease->is_abandoned = false;
    lease->client = client;
    lease->grant_before = lease->grant;
    lease->grant = call->grant;
    /* No ttl here is longer than a provisional grant may be. */
    lease->expires_ms = lease->promised_ms = 0;
    extend(walk, lease, call->ttl_ms);
    lease->claim_ttl_ms = call->type == EVENT_LeaseAwaited ? call->ttl_ms : 0;
    count(walk, call->type == EVENT_LeaseAwaited ? LEASE_HAND_OVERS : LEASE_GRANTS);
}

struct standings {
    struct lease_standing of[N_RESOURCES];
};

static struct standings standings_of(const struct walk *walk)
{
    struct standings standings;

    for (uint32_t i = 0; i < N_RESOURCES; i++) {
        const struct checked_lease *lease = &walk->leases->resources[i];
        standings.of[i] =
            (struct lease_standing){is_in_force(walk, lease), lease->client, lease->grant};
    }
    return standings;
}

static void note_object_fault(const struct walk *walk, enum check what, const char *why)
{
    if (why != nullptr)
        check_fail(walk->world, what, "height %" PRIu64 ": %s", walk->height, why);
}

/* ---- derived facts ---- */

static void judge_object_end(struct walk *walk, struct span name)
{
    const struct standings leases = standings_of(walk);

    note_object_fault(walk, CHECK_OUTCOME,
                      checked_objects_expire(&walk->leases->objects, name, leases.of));
    count(walk, LEASE_OBJECT_ENDS);
}

static void judge_hand_over(struct walk *walk, const struct payload_LeaseIssued *issued)
{
    uint32_t resource = 0;
    struct checked_place place;

    while (resource + 1 < N_RESOURCES && !span_eq(issued->resource, resource_name(resource)))
        resource++;
    walk->world->stats->checks[CHECK_QUEUE]++;
    if (!checked_queue_take(&walk->leases->resources[resource].queue, walk->time_ms, &place) ||
        !span_eq(issued->holder, client_name(place.client)) || issued->ttl_ms != place.call.ttl_ms)
        object(walk, CHECK_QUEUE, resource, "granted to somebody else than the first waiter");
    else
        grant(walk, &place.call, place.client);
}

static void judge_expiry(struct walk *walk, const struct hash *id)
{
    for (uint32_t i = 0; i < N_RESOURCES; i++) {
        struct checked_lease *lease = &walk->leases->resources[i];
        if (!lease->is_held || !hash_eq(&lease->grant, id))
            continue;
        judge_promise(walk, i, "a lease ends while its holder may still work");
        if (is_in_force(walk, lease))
            object(walk, CHECK_ONE_HOLDER, i, "a lease is ended before its time");
        lease->is_held = false;
        lease->queue.is_called |=
            lease->queue.n > 0 && lease->claim_ttl_ms != 0 && !lease->is_abandoned;
        count(walk, LEASE_EXPIRIES);
        return;
    }
    check_fail(walk->world, CHECK_OUTCOME, "height %" PRIu64 ": a lease expires that is not held",
               walk->height);
}

/* Those that stand behind at most `n_events` of the block's events. */
static void judge_derived(struct walk *walk, uint64_t n_events)
{
    struct outcomes_derived derived;
    size_t cursor = walk->derived_cursor;

    while (outcomes_next(&walk->outcomes, &cursor, &derived) && derived.after <= n_events) {
        struct wire_event event;
        union event_payload payload;
        walk->derived_cursor = cursor;
        if (wire_decode_as(WIRE_event, derived.event, &event) != WIRE_OK)
            continue;
        enum event_type type = event_type_of(event.type);
        if ((type != EVENT_LeaseExpired && type != EVENT_LeaseIssued &&
             type != EVENT_ObjectExpired) ||
            event_payload_decode(type, event.payload, &payload).verdict != PAYLOAD_OK)
            continue;
        if (type == EVENT_LeaseExpired)
            judge_expiry(walk, &payload.LeaseExpired.lease_id);
        else if (type == EVENT_ObjectExpired)
            judge_object_end(walk, payload.ObjectExpired.name);
        else
            judge_hand_over(walk, &payload.LeaseIssued);
    }
}

/* ---- clients' events ---- */

/* The place that a claim or an abandonment names; nullptr: none. */
static const struct checked_place *place_of(const struct walk *walk, const struct lease_call *call)
{
    if (call->type != EVENT_LeaseClaimed && call->type != EVENT_LeaseAbandoned)
        return nullptr;
    return checked_queue_find(&walk->leases->resources[call->resource].queue, &call->grant);
}

static enum outcome due_outcome(const struct walk *walk, const struct lease_call *call,
                                uint32_t client)
{
    const struct checked_lease *lease = &walk->leases->resources[call->resource];
    const struct checked_place *place = place_of(walk, call);

    if (call->type == EVENT_LeaseAwaited)
        return OUTCOME_APPLIED;
    if (place != nullptr)
        return client == place->client ? OUTCOME_APPLIED : OUTCOME_LEASE_NOT_HOLDER;
    if (call->type == EVENT_LeaseIssued)
        return is_in_force(walk, lease) || checked_queue_bars(&lease->queue, walk->request)
                   ? OUTCOME_LEASE_CONFLICT
                   : OUTCOME_APPLIED;
    if (!is_in_force(walk, lease) || !hash_eq(&lease->grant, &call->grant))
        return OUTCOME_LEASE_LOST;
    if (client != lease->client)
        return OUTCOME_LEASE_NOT_HOLDER;
    return call->type == EVENT_LeaseAbandoned && lease->claim_ttl_ms == 0 ? OUTCOME_LEASE_LOST
                                                                          : OUTCOME_APPLIED;
}

static void apply(struct walk *walk, const struct lease_call *call, uint32_t client)
{
    struct checked_lease *lease = &walk->leases->resources[call->resource];

    if (call->type == EVENT_LeaseClaimed || call->type == EVENT_LeaseAbandoned)
        count(walk, call->type == EVENT_LeaseClaimed ? LEASE_CLAIMS : LEASE_ABANDONED);
    if (call->type == EVENT_LeaseAwaited || place_of(walk, call) != nullptr) {
        checked_queue_apply(&lease->queue, call, client, walk->time_ms);
    } else if (call->type == EVENT_LeaseIssued) {
        grant(walk, call, client);
    } else if (call->type == EVENT_LeaseClaimed) {
        if (lease->claim_ttl_ms != 0)
            extend(walk, lease, lease->claim_ttl_ms);
    } else if (call->type == EVENT_LeaseAbandoned) {
        lease->is_abandoned = true;
    } else if (call->type == EVENT_LeaseRenewed) {
        extend(walk, lease, call->ttl_ms);
        count(walk, LEASE_RENEWALS);
    } else {
        lease->is_held = false;
        lease->queue.released_by = lease->queue.n > 0 ? walk->request : nullptr;
        count(walk, LEASE_RELEASES);
    }
}

static void expect(const struct walk *walk, enum outcome code, enum outcome due)
{
    walk->world->stats->checks[CHECK_OUTCOME]++;
    if (code != due)
        check_fail(walk->world, CHECK_OUTCOME,
                   "height %" PRIu64 ", event %" PRIu32 ": outcome %d, expected %d", walk->height,
                   walk->n_events, (int)code, (int)due);
}

static void judge_call(struct walk *walk, const struct lease_call *call, uint32_t client,
                       enum outcome code)
{
    enum outcome due = due_outcome(walk, call, client);
    bool is_held = is_in_force(walk, &walk->leases->resources[call->resource]);

    walk->world->stats->checks[CHECK_ONE_HOLDER]++;
    if (code == OUTCOME_APPLIED && due == OUTCOME_LEASE_CONFLICT && is_held)
        object(walk, CHECK_ONE_HOLDER, call->resource, "granted while another lease is in force");
    if (code == OUTCOME_APPLIED && due == OUTCOME_LEASE_CONFLICT && !is_held)
        object(walk, CHECK_QUEUE, call->resource, "granted past those who wait");
    expect(walk, code, due);
    if (code == OUTCOME_APPLIED)
        apply(walk, call, client);
    else if (code == OUTCOME_LEASE_CONFLICT)
        count(walk, LEASE_CONFLICTS);
    else
        count(walk, code == OUTCOME_LEASE_LOST ? LEASE_LOST : LEASE_NOT_HOLDER);
}

static void judge_objects(struct walk *walk, const struct request *request, enum outcome code)
{
    struct checked_objects *objects = &walk->leases->objects;
    const struct standings leases = standings_of(walk);

    expect(walk, code, checked_objects_due(objects, &request->objects, request->client, leases.of));
    count(walk, code == OUTCOME_APPLIED ? LEASE_OBJECT_WRITES : LEASE_OBJECT_REFUSALS);
    if (code != OUTCOME_APPLIED)
        return;
    uint64_t revision = walk->revisions[walk->n_events];
    walk->world->stats->checks[CHECK_TOKENS]++;
    if (revision <= objects->revision ||
        (is_new(walk) && revision <= walk->world->checkers.cut_revision))
        note_object_fault(walk, CHECK_TOKENS, "a later change of objects has no higher revision");
    checked_objects_apply(objects, &request->objects, revision, leases.of);
}

static void judge_request(struct walk *walk, const struct request *request)
{
    const struct wire_bundle_body *body = &request->bundle.body;
    uint64_t bit = UINT64_C(1) << (request - walk->world->clients.requests);
    bool is_repeat = (walk->leases->requests & bit) != 0;
    bool has_expired = walk->height > body->expiry_height;

    walk->leases->requests |= bit;
    walk->request = request;
    walk->n_repeats += is_repeat && !has_expired;
    if (is_repeat)
        count(walk, LEASE_REPEATS);
    for (uint32_t i = 0; i < request->n_calls; i++, walk->n_events++) {
        enum outcome code = (enum outcome)walk->outcomes.codes.data[walk->n_events];
        /* Before rules 3, the end of the lease in an event's way stands behind the event. */
        judge_derived(walk, walk->n_events + !walk->world->clients.has_queues);
        if (has_expired || is_repeat)
            expect(walk, code, has_expired ? OUTCOME_EXPIRED : OUTCOME_REPLAYED);
        else if (request->calls[i].type == EVENT_ParameterChanged)
            expect(walk, code, OUTCOME_APPLIED);
        else if (request->calls[i].type == EVENT_ObjectsChanged)
            judge_objects(walk, request, code);
        else
            judge_call(walk, &request->calls[i], request->client, code);
    }
}

/* ---- queries ---- */

/* Tokens are not among the outcomes: clients get them from a query. */
static void judge_shown(struct walk *walk, uint32_t resource, const struct shown_lease *shown)
{
    struct checked_lease *lease = &walk->leases->resources[resource];

    if (shown->is_held != lease->is_held ||
        (shown->is_held &&
         (!hash_eq(&shown->grant, &lease->grant) || shown->expires_ms != lease->expires_ms)))
        object(walk, CHECK_OUTCOME, resource, "a query shows another lease than the outcomes");
    checked_queue_end_block(&lease->queue, walk->time_ms);
    if (!lease->is_held && lease->queue.n > 0)
        object(walk, CHECK_QUEUE, resource, "it stays free while somebody waits");
    if (!shown->is_held)
        return;
    if (!is_in_force(walk, lease))
        object(walk, CHECK_OUTCOME, resource, "a lease is over, and its expiry is not recorded");
    walk->world->stats->checks[CHECK_TOKENS]++;
    bool is_same = hash_eq(&shown->grant, &lease->token_grant);
    if (is_same && shown->token != lease->token)
        object(walk, CHECK_TOKENS, resource, "the token of a lease has changed");
    if (!is_same && !hash_is_zero(&lease->token_grant) && shown->token <= lease->token)
        object(walk, CHECK_TOKENS, resource, "a later grant has no higher token");
    if (!is_same && is_new(walk) && shown->token <= walk->world->checkers.cut_token)
        object(walk, CHECK_TOKENS, resource, "a new grant has a token of the lost history");
    lease->token = shown->token;
    lease->token_grant = shown->grant;
}

/* ---- blocks ---- */

/* A lease that was renewed in what is now the future counts as renewed 30 s from now. */
constexpr unsigned REWIND_MARGIN_MS = 30000;

static void follow_time(struct walk *walk)
{
    const struct pool_block *blocks = walk->world->pool.blocks;
    bool goes_back = walk->time_ms < blocks[blocks[walk->block].parent].proposal.header.time_ms;
    uint64_t renewed_ms = walk->time_ms + REWIND_MARGIN_MS;

    for (uint32_t i = 0; i < N_RESOURCES; i++) {
        struct checked_lease *lease = &walk->leases->resources[i];
        if (check_has_jumped(walk->world, walk->block))
            lease->promised_ms = 0;
        if (goes_back)
            checked_queue_rewind(&lease->queue, renewed_ms);
        if (!goes_back || !lease->is_held || lease->renewed_ms <= renewed_ms)
            continue;
        lease->expires_ms = renewed_ms + (lease->expires_ms - lease->renewed_ms);
        lease->renewed_ms = renewed_ms;
        count(walk, LEASE_MOVED_BACK);
    }
}

static void judge_block(struct world *world, const struct block_result *result)
{
    const struct wire_header *header = &world->pool.blocks[result->block].proposal.header;
    struct checked_leases *leases = &world->checkers.leases;
    struct walk walk = {.world = world,
                        .leases = leases,
                        .block = result->block,
                        .height = header->height,
                        .time_ms = header->time_ms,
                        .revisions = result->revisions};
    size_t n_events = 0;

    for (uint32_t i = 0; i < result->n_requests; i++)
        n_events += result->requests[i]->n_calls;
    if (result->height != walk.height || !outcomes_parse(result->outcomes, &walk.outcomes) ||
        walk.outcomes.codes.size != n_events) {
        check_fail(world, CHECK_OUTCOME, "height %" PRIu64 ": the outcomes do not fit the block",
                   walk.height);
        return;
    }
    follow_time(&walk);
    judge_derived(&walk, 0);
    for (uint32_t i = 0; i < result->n_requests; i++)
        judge_request(&walk, result->requests[i]);
    judge_derived(&walk, n_events);
    for (uint32_t i = 0; i < N_RESOURCES; i++)
        judge_shown(&walk, i, &result->shown[i]);
    const struct standings standings = standings_of(&walk);
    note_object_fault(&walk, CHECK_OUTCOME,
                      checked_objects_compare(&leases->objects, result->objects, standings.of));
    leases->block = result->block;
    leases->n_events += n_events;
    world->checkers.past_leases[walk.height % PAST_LEASES] = *leases;
    if (result->n_blocks != walk.height || result->n_events != leases->n_events ||
        result->n_repeats != walk.n_repeats)
        check_fail(world, CHECK_OUTCOME,
                   "height %" PRIu64 ": the replica miscounts blocks, events or repeated bundles",
                   walk.height);
}

static uint64_t digest_shown(uint64_t digest, const struct shown_lease shown[N_RESOURCES])
{
    for (uint32_t i = 0; i < N_RESOURCES; i++) {
        digest = fake_digest(digest, span_of(shown[i].grant.b, sizeof(shown[i].grant.b)));
        digest = fake_mix(fake_mix(digest, shown[i].token), shown[i].expires_ms);
    }
    return digest;
}

static uint64_t digest_result(const struct block_result *result)
{
    uint64_t digest = fake_digest(result->height, result->outcomes);

    digest = fake_mix(fake_mix(digest, result->n_blocks), result->n_events);
    digest = fake_mix(digest, result->saved_digest);
    for (uint32_t i = 0; i < N_OBJECTS; i++)
        digest = fake_mix(digest, result->objects[i].revision ^ result->objects[i].digest);
    return digest_shown(fake_mix(digest, result->n_repeats), result->shown);
}

/* Two executed children of one block are a fork, even if a faulty validator's host made it: that
 * host runs the shipped core, too, and has seen a proof of the commit. */
bool check_extends_executed(struct world *world, const struct host *host, uint32_t block)
{
    const struct pool_block *pooled = &world->pool.blocks[block];

    if (pooled->parent == world->checkers.leases.block)
        return true;
    check_fail(world, CHECK_AGREEMENT, "fork: r%u executes another block at height %" PRIu64,
               host->index, pooled->proposal.header.height);
    return false;
}

void check_executed(struct world *world, const struct host *host, const struct block_result *result)
{
    struct pool_block *block = &world->pool.blocks[result->block];
    uint64_t digest = digest_result(result);

    if (block->is_executed) {
        world->stats->checks[CHECK_SAME_RESULT]++;
        if (digest != block->result_digest || !hash_eq(&result->root, &block->state))
            check_fail(world, CHECK_SAME_RESULT, "r%u gets another result at height %" PRIu64,
                       host->index, block->proposal.header.height);
        return;
    }
    block->is_executed = true;
    block->state = result->root;
    block->result_digest = digest;
    if (!check_is_cut(world, host, result->block) &&
        check_extends_executed(world, host, result->block))
        judge_block(world, result);
}

void check_read(struct world *world, const struct host *host,
                const struct shown_lease during[N_RESOURCES],
                const struct shown_lease after[N_RESOURCES])
{
    world->stats->checks[CHECK_SAME_RESULT]++;
    if (digest_shown(0, during) != digest_shown(0, after))
        check_fail(world, CHECK_SAME_RESULT, "r%u shows a partly executed block", host->index);
}

/* ---- recoveries ---- */

/* Changes of the validators are not executed, so the replica had those of genesis until now. */
void check_recovered(struct world *world, const struct host *host, const struct members *next,
                     const struct members *installed)
{
    world->stats->leases[LEASE_RECOVERIES]++;
    if (installed->n != next->n ||
        memcmp(installed->list, next->list, next->n * sizeof(next->list[0])) != 0)
        check_fail(world, CHECK_ONE_SET, "r%u: its state has other validators than the recovery",
                   host->index);
}
