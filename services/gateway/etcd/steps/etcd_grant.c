/* Submits the events and queries behind etcd's calls for leases, and caches each caller's leases.
 * etcd_grant.h describes the operations.
 *
 * The variable `grant` is the state of the running operation. Its `lease.id` is the ID that the
 * client uses, and `lease.grant` is the id of the APM2 lease behind that. */
#include "services/gateway/etcd/steps/etcd_grant.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "common/platform/os/mem.h"

/* The cache holds the APM2 id and the TTL of recent leases, so that a renewal needs no query. It is
 * set-associative: the etcd ID selects one of CACHE_SETS sets (a prime), and each set keeps
 * CACHE_WAYS entries, the most recently used first. */
constexpr unsigned CACHE_SETS = 8191;
constexpr unsigned CACHE_WAYS = 8;

static struct etcd_lease *set_of(const struct etcd_memory *memory, int64_t id)
{
    return &memory->leases[(uint64_t)id % CACHE_SETS * CACHE_WAYS];
}

struct etcd_lease etcd_grant_recall(const struct etcd_memory *memory, int64_t id)
{
    for (size_t i = 0; memory->leases != nullptr && i < CACHE_WAYS; i++)
        if (set_of(memory, id)[i].id == id)
            return set_of(memory, id)[i];
    return (struct etcd_lease){.id = id};
}

/* Moves the lease's cache entry to the front of its set, and returns it. If there is none, a new
 * entry with `ttl_s` 0 replaces the least recently used one. */
static struct etcd_lease *cached(const struct etcd_grant *grant)
{
    struct etcd_memory *memory = grant->request->memory;
    size_t i = 0;

    if (memory->leases == nullptr)
        memory->leases = mem_new((size_t)CACHE_SETS * CACHE_WAYS, sizeof(*memory->leases));
    struct etcd_lease *set = set_of(memory, grant->lease.id);
    while (i < CACHE_WAYS - 1 && set[i].id != grant->lease.id)
        i++;
    const struct etcd_lease entry =
        set[i].id == grant->lease.id ? set[i] : (struct etcd_lease){.id = grant->lease.id};
    memmove(set + 1, set, i * sizeof(*set));
    set[0] = entry;
    return set;
}

void etcd_grant_cancel(struct etcd_grant *grant)
{
    pending_cancel(&grant->pending);
}

/* Resets the struct for an operation on this ID. Returns false if the request was invalid, and has
 * been answered with the error. */
static bool begin(struct etcd_grant *grant, int64_t id)
{
    /* A stream of renewals would fill the request's arena, so the resource's name is built in a
     * temporary one. */
    struct etcd_arena arena = {.blocks = nullptr};
    struct etcd_parser parser = {.arena = &arena, .prefix = grant->request->parser.prefix};

    /* While the caller uses leases, fewer of its large writes may run, so they delay no renewal. */
    etcd_large_writes_note_lease(&grant->request->memory->large_writes, clock_mono_ms());
    grant->lease = (struct etcd_lease){.id = id};
    grant->expires_ms = 0;
    grant->asked_ms = clock_wall_ms();
    grant->is_new = grant->is_from_cache = false;
    (void)snprintf(grant->resource, sizeof(grant->resource), "%s", etcd_parse_lease(&parser, id));
    if (!etcd_arena_is_good(&arena))
        grant->request->arena.error = arena.error;
    etcd_arena_release(&arena);
    return etcd_request_is_valid(grant->request);
}

static void end(struct etcd_grant *grant, bool exists)
{
    if (exists)
        *cached(grant) = grant->lease;
    grant->exists = exists;
    grant->done(grant->state);
}

/* Submits an event. It takes ownership of the payload, and adds the resource to it. */
static void submit(struct etcd_grant *grant, const char *type, json_t *payload, pending_fn *done)
{
    struct etcd_request *request = grant->request;
    struct apm2_error_detail why;
    struct apm2_call *call;

    MUST(json_object_set_new(payload, "resource", json_string(grant->resource)) == 0);
    char *text =
        json_into_text(json_pack("{s:s, s:o}", "type", type, "payload", payload), JSON_COMPACT);
    const struct apm2_event_options options = {
        .size = sizeof(options), .json = text, .timeout_ms = etcd_request_left_ms(request)};
    exchange_note_write(request->exchange, span_of_text(grant->resource), 1);
    if (apm2_call_event(caller_session(request->caller), &options, &call, &why))
        pending_start(&grant->pending, call, done, grant);
    else
        etcd_request_fail_for(request, &why);
    free(text);
}

static json_t *payload_with_id(const struct etcd_grant *grant)
{
    char id[2 * APM2_HASH_BYTES + 1];

    hex_encode(grant->lease.grant, sizeof(grant->lease.grant), id);
    return json_pack("{s:s}", "lease_id", id);
}

/* ---- finding ---- */

/* Reads one lease from the answer to the query. Returns false if `row` is nullptr, or if the lease
 * was not granted through the etcd API, which writes the TTL into `holder`. */
static bool read_row(struct etcd_grant *grant, const json_t *row)
{
    const char *id = json_string_value(json_object_get(row, "id"));
    const json_t *token = json_object_get(row, "token");

    grant->lease.ttl_s = etcd_term_ttl_of(json_string_value(json_object_get(row, "holder")));
    /* Answers about leases carry the newest revision that the gateway has seen for this caller, so
     * note the one at which this lease was issued. A ledger record's revision is always its fencing
     * token plus 1 (object_revision in the validators' token.h). */
    etcd_memory_see(grant->request->memory,
                    token != nullptr ? (uint64_t)json_integer_value(token) + 1 : 0);
    grant->expires_ms = (uint64_t)json_integer_value(json_object_get(row, "expires_ms"));
    return grant->lease.ttl_s > 0 && id != nullptr &&
           hex_decode(id, sizeof(grant->lease.grant), grant->lease.grant);
}

static void begin_renewal(struct etcd_grant *grant);

static void on_found(void *state, struct apm2_call *call)
{
    struct etcd_grant *grant = state;
    struct etcd_error error;

    if (!etcd_request_check(grant->request, call))
        return;
    json_t *body = json_loads(apm2_call_json(call), 0, nullptr);
    const json_t *rows = json_object_get(body, "leases");
    bool is_gone = json_is_array(rows) && json_array_size(rows) == 0;
    bool exists = read_row(grant, json_array_get(rows, 0));
    bool is_foreign = !exists && json_array_size(rows) > 0;
    json_decref(body);
    /* Once a lease has ended, anybody can take its resource through another API (`is_foreign`). A
     * renewal treats that as "gone", because an error would end the stream of keep-alives, and with
     * it the client's other leases. */
    if (is_gone || (is_foreign && grant->found == begin_renewal)) {
        end(grant, false);
    } else if (exists) {
        grant->found(grant);
    } else {
        (void)etcd_error_explain(&error, ETCD_DENIED, "%s was not granted through the etcd API",
                                 grant->resource);
        etcd_request_fail(grant->request, &error);
    }
}

/* A *recovery* restarts the whole cluster from a backup, and loses the writes after that backup
 * (docs/backup.md). SINCE_RECOVERY makes the query omit a lease from before the last one. */
enum age { OF_ANY_AGE, SINCE_RECOVERY };

static void find(struct etcd_grant *grant, enum age age, void (*found)(struct etcd_grant *grant))
{
    struct etcd_request *request = grant->request;
    char *args = json_into_text(json_pack("{s:s, s:b}", "resource", grant->resource,
                                          "since_recovery", age == SINCE_RECOVERY),
                                JSON_COMPACT);
    const struct apm2_question question = {"leases", args, etcd_request_left_ms(request)};
    struct apm2_error_detail why;
    struct apm2_call *call;

    grant->found = found;
    if (apm2_call_ask(caller_session(request->caller), &question, &call, &why))
        pending_start(&grant->pending, call, on_found, grant);
    else
        etcd_request_fail_for(request, &why);
    free(args);
}

static void end_as_found(struct etcd_grant *grant)
{
    end(grant, true);
}

void etcd_grant_find(struct etcd_grant *grant, int64_t id)
{
    if (begin(grant, id))
        find(grant, OF_ANY_AGE, end_as_found);
}

/* ---- granting and renewing ---- */

static void on_renewed(void *state, struct apm2_call *call);

static void renew(struct etcd_grant *grant)
{
    struct etcd_request *request = grant->request;
    const struct apm2_renewal renewal = {.resource = grant->resource,
                                         .lease_id = grant->lease.grant,
                                         .ttl_ms = etcd_term_ttl_ms(&grant->term),
                                         .timeout_ms = etcd_request_left_ms(request),
                                         .wants_grace = true};
    struct apm2_error_detail why;
    struct apm2_call *call;

    if (apm2_call_renewal(caller_session(request->caller), &renewal, &call, &why))
        pending_start(&grant->pending, call, on_renewed, grant);
    else
        etcd_request_fail_for(request, &why);
}

static void begin_renewal(struct etcd_grant *grant)
{
    grant->term = etcd_term_begin(grant->asked_ms, grant->lease.ttl_s);
    if (grant->lease.is_exact) /* a margin was rejected before */
        (void)etcd_term_drop_margin(&grant->term);
    renew(grant);
}

/* The caller's lease_ttl_max may allow the client's TTL, but not the margin on top of it. If the
 * event was rejected as too long and had a margin, this drops the margin and returns true. It sets
 * `is_exact`, so that later renewals ask for exactly the TTL from the start. */
static bool may_fit_without_margin(struct etcd_grant *grant, const struct apm2_call *call)
{
    if (etcd_call_rejection(call) != OUTCOME_LEASE_TTL_TOO_LONG)
        return false;
    grant->lease.is_exact = true;
    return etcd_term_drop_margin(&grant->term);
}

static void give_up(struct etcd_grant *grant)
{
    struct etcd_error error;

    (void)etcd_error_explain(&error, ETCD_UNAVAILABLE,
                             "block time is behind the gateway's clock, and the caller's "
                             "lease_ttl_max leaves no margin; check the clocks, or lower the TTL");
    etcd_request_fail(grant->request, &error);
}

/* Ends the operation if the receipt shows that the lease lasts long enough, and otherwise renews it
 * again. etcd_term_settle makes that check, and widens the margin if it fails. If no margin is
 * allowed, only a later block can help, and after ETCD_TERM_ROUNDS_MAX such attempts the term is
 * *hopeless* and the request fails.
 *
 * The receipt may show a later state of the resource, with no lease or another one. The next
 * renewal then reveals whether this lease has ended. */
static void check_receipt(struct etcd_grant *grant, const struct apm2_call *call)
{
    struct apm2_receipt receipt;

    apm2_call_receipt(call, &receipt);
    bool lacks_grace = grant->is_new; /* only a renewal can ask for grace */
    grant->is_new = false;
    grant->lease.renewed_ms = (uint32_t)grant->asked_ms;
    if (!lacks_grace && receipt.has_lease &&
        memcmp(receipt.lease.id, grant->lease.grant, APM2_HASH_BYTES) == 0 &&
        etcd_term_settle(&grant->term, receipt.lease.expires_ms))
        end(grant, true);
    else if (etcd_term_is_hopeless(&grant->term))
        give_up(grant);
    else
        renew(grant);
}

static void on_renewed(void *state, struct apm2_call *call)
{
    struct etcd_grant *grant = state;
    const enum outcome outcome = etcd_call_rejection(call);
    bool is_lost = outcome == OUTCOME_LEASE_LOST || outcome == OUTCOME_LEASE_NOT_HOLDER;

    if (is_lost && grant->is_from_cache) {
        /* The cached APM2 lease has ended, but the etcd ID may have been used for a new one
         * since. */
        cached(grant)->ttl_s = 0;
        grant->is_from_cache = false;
        find(grant, SINCE_RECOVERY, begin_renewal);
    } else if (is_lost) {
        end(grant, false);
    } else if (outcome == OUTCOME_NO_RIGHT &&
               grant->expires_ms >= grant->asked_ms + 1000 * (uint64_t)grant->lease.ttl_s) {
        /* The caller has no right to renew, but the lease already lasts long enough, so the
         * operation succeeds. The lease may lack grace, but that is extra time to renew after an
         * outage, which this caller could not use. */
        end(grant, true);
    } else if (may_fit_without_margin(grant, call)) {
        renew(grant);
    } else if (etcd_request_check(grant->request, call)) {
        check_receipt(grant, call);
    }
}

/* A client takes a successful renewal to mean that it still has all keys of the lease, such as its
 * lock. A recovery may have undone the puts of those keys but kept the lease, so a lease from
 * before a recovery is never renewed. The lease's keys stay until it expires, because an earlier
 * holder may still rely on them. */
void etcd_grant_renew(struct etcd_grant *grant, int64_t id)
{
    if (!begin(grant, id))
        return;
    grant->is_from_cache = cached(grant)->ttl_s > 0;
    if (!grant->is_from_cache) {
        find(grant, SINCE_RECOVERY, begin_renewal);
        return;
    }
    grant->lease = *cached(grant);
    begin_renewal(grant);
}

static void on_issued(void *state, struct apm2_call *call);

static void issue(struct etcd_grant *grant)
{
    submit(grant, "LeaseIssued",
           json_pack("{s:s, s:I}", "holder", etcd_term_holder(grant->lease.ttl_s).text, "ttl_ms",
                     (json_int_t)etcd_term_ttl_ms(&grant->term)),
           on_issued);
}

static void on_issued(void *state, struct apm2_call *call)
{
    struct etcd_grant *grant = state;
    struct apm2_receipt receipt;

    if (etcd_call_rejection(call) == OUTCOME_LEASE_CONFLICT) {
        etcd_request_refuse(grant->request, ETCD_LEASE_EXISTS);
        return;
    }
    if (may_fit_without_margin(grant, call)) {
        issue(grant);
        return;
    }
    if (!etcd_request_check(grant->request, call))
        return;
    apm2_call_receipt(call, &receipt);
    /* The receipt shows no lease or a different one if the new lease has already ended. */
    if (!receipt.has_lease || etcd_term_ttl_of(receipt.lease.holder) != grant->lease.ttl_s) {
        end(grant, false);
        return;
    }
    grant->is_new = true;
    grant->expires_ms = receipt.lease.expires_ms;
    memcpy(grant->lease.grant, receipt.lease.id, APM2_HASH_BYTES);
    check_receipt(grant, call);
}

void etcd_grant_issue(struct etcd_grant *grant, int64_t id, int64_t ttl_s)
{
    struct etcd_arena *arena = &grant->request->arena;

    /* The first limit is etcd's, and the second is APM2's. `begin` reports the arena's error. */
    if (ttl_s > ETCD_TTL_TOO_LARGE_S)
        etcd_arena_fail(arena, ETCD_TTL_TOO_LARGE);
    else if (ttl_s > ETCD_TTL_MAX_S)
        (void)etcd_error_explain(&arena->error, ETCD_UNIMPLEMENTED,
                                 "a TTL can be at most %" PRId64 " seconds",
                                 (int64_t)ETCD_TTL_MAX_S);
    while (id == 0) {
        randombytes_buf(&id, sizeof(id));
        id &= INT64_MAX;
    }
    if (!begin(grant, id))
        return;
    grant->lease.ttl_s = ttl_s > ETCD_TTL_MIN_S ? ttl_s : ETCD_TTL_MIN_S;
    grant->term = etcd_term_begin(grant->asked_ms, grant->lease.ttl_s);
    issue(grant);
}

/* ---- releasing ---- */

static void on_released(void *state, struct apm2_call *call)
{
    struct etcd_grant *grant = state;

    if (etcd_call_rejection(call) == OUTCOME_LEASE_LOST)
        end(grant, false);
    else if (etcd_request_check(grant->request, call))
        end(grant, true);
}

static void release(struct etcd_grant *grant)
{
    submit(grant, "LeaseReleased", payload_with_id(grant), on_released);
}

void etcd_grant_release(struct etcd_grant *grant, int64_t id)
{
    if (begin(grant, id))
        find(grant, OF_ANY_AGE, release);
}
