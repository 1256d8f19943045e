/* Bundles of clients: they go through the verifier threads into the mempool. */
#include "services/consensus/clients/clients.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/net/connection_budget.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash_many.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/clients/reply_batches.h"
#include "common/pure/event/refusal.h"
#include "services/consensus/clients/awaited.h"

/* Clients that may wait at a time: every pending bundle's, and those being verified. */
#define WAITERS_MAX (2u * MEMPOOL_BUNDLES_MAX)
constexpr unsigned EXPIRY_BATCH = 16;

static struct connection_budget budget_of(const struct clients *clients)
{
    return (struct connection_budget){
        .open_files = descriptors_limit(),
        .n_validators = clients->roster->members->n,
        .clients = (uint32_t)conf_u64(clients->env->conf, SETTING_client_connections_max)};
}

enum apm_err clients_start(struct clients *clients, const struct client_listener_config *config,
                           struct error_detail *ret_detail)
{
    const struct connection_budget budget = budget_of(clients);
    struct slot_seed seed;

    if (connection_budget_clients(&budget) == 0)
        return explain(ret_detail, APM_ERR_NO_DESCRIPTORS,
                       "%" PRIu64 " open files are allowed, %" PRIu64
                       " are needed; " DESCRIPTORS_ADVICE,
                       budget.open_files, connection_budget_needed(&budget));
    randombytes_buf(&seed, sizeof(seed));
    clients->waiters = waiters_new(WAITERS_MAX, &seed);
    clients->awaited = awaited_new(&seed);
    clients->frame = mem_new(1, FRAME_BYTES_MAX);
    enum apm_err err = client_listener_new(config, &clients->listener, ret_detail);
    clients_configure(clients);
    return err;
}

void clients_configure(struct clients *clients)
{
    const struct connection_budget budget = budget_of(clients);
    const uint32_t possible = connection_budget_clients(&budget);

    clients->connections_max = possible > 0 ? possible : 1;
    if (possible < budget.clients)
        LOG_WARN("fewer_connections", F_U64("connections", clients->connections_max),
                 F_U64("open_files", budget.open_files),
                 F_U64("needed", connection_budget_needed(&budget)),
                 F_STR("hint", DESCRIPTORS_ADVICE "; or lower client_connections_max"));
    if (clients->listener != nullptr)
        client_listener_set_limit(clients->listener, clients->connections_max);
}

void clients_stop(struct clients *clients)
{
    past_outcome_stop(clients);
    recheck_release(&clients->recheck);
    while (clients->roll_calls.n > 0)
        roll_calls_remove(&clients->roll_calls, 0);
    clients_flush(clients);
    reply_batches_destroy(&clients->batches);
    client_listener_destroy(&clients->listener);
    waiters_destroy(&clients->waiters);
    awaited_destroy(&clients->awaited);
    free(clients->root_change);
    clients->root_change = nullptr;
    free(clients->frame);
    clients->frame = nullptr;
}

/* ---- verified bundles ---- */

/* A client that renews will come back, so it also gets a place. */
static enum when_full when_full(const struct bundle_view *bundle)
{
    if (bundle->is_config || bundle_only_renews(bundle))
        return WHEN_FULL_RESERVE;
    return bundle_only_keeps_or_ends_leases(bundle) ? WHEN_FULL_SERVE : WHEN_FULL_REFUSE;
}

static uint32_t tenant_of(const struct clients *clients, const struct bundle_view *bundle)
{
    return authority_branch_of(replica_authority_now(clients->replica), &bundle->body.actor);
}

enum mempool_verdict clients_add(struct clients *clients, const struct verify_job *job)
{
    struct mempool_item item = {
        .id = job->bundle.id,
        .body = job->body,
        .origin = job->origin,
        .is_from_peer = job->from == VERIFY_VALIDATOR,
        .actor = job->bundle.body.actor,
        .tenant = tenant_of(clients, &job->bundle),
        .nonce = job->bundle.body.nonce,
        .cost = bundle_cost(&job->bundle, clients->roster->genesis->parameters.block_cost_max),
        .is_config = job->bundle.is_config,
        .is_renewal = bundle_only_renews(&job->bundle),
        .expiry_height = job->bundle.body.expiry_height,
        .received_ms = clock_mono_ms(),
    };

    item.is_spreading = job->body->size >= SPREAD_BYTES_MIN && !item.is_config && !item.is_renewal;
    const enum mempool_verdict verdict = mempool_add(clients->mempool, &item);
    if (verdict == MEMPOOL_ADDED && item.is_spreading)
        outbox_begin_spreading(clients->outbox, &item);
    return verdict;
}

static enum metric_label busy_label(enum mempool_verdict verdict)
{
    if (verdict == MEMPOOL_BUSY_ACTOR || verdict == MEMPOOL_BUSY_TENANT)
        return LABEL_actor_quota;
    if (verdict == MEMPOOL_BUSY_LEDGER)
        return LABEL_ledger_quota;
    return verdict == MEMPOOL_BUSY_ORIGIN ? LABEL_origin_quota : LABEL_mempool_full;
}

/* The client's part ends here unless the bundle waits for its outcome. */
static void finish(struct clients *clients, struct waiter *waiter, const struct hash *bundle,
                   enum apm_err err, const char *detail)
{
    clients_reply(clients, &waiter->client, bundle, err, detail);
    if (err == APM_OK)
        waiters_hang(clients->waiters, waiter, bundle);
    else
        waiters_give_back(clients->waiters, waiter);
}

static void put_off(struct clients *clients, struct waiter *waiter, const struct hash *bundle,
                    enum mempool_verdict why)
{
    metric_add(clients->env->metrics, METRIC_busy_total, busy_label(why), 1);
    finish(clients, waiter, bundle, APM_ERR_BUSY, mempool_verdict_text(why));
}

static void committed(struct clients *clients, struct waiter *waiter,
                      const struct bundle_view *bundle)
{
    if (recent_outcome_answer(clients, waiter, bundle) ||
        recent_outcome_answer_recorded(clients, waiter, bundle))
        return;
    past_outcome_answer(clients, &waiter->client, bundle, nullptr);
    waiters_give_back(clients->waiters, waiter);
}

static bool is_refused_now(struct clients *clients, struct waiter *waiter, const struct key *origin,
                           const struct bundle_view *bundle, struct body *body)
{
    if (!clients_turn_away(clients, &(struct submission){&waiter->client, origin, bundle, body}))
        return false;
    waiters_give_back(clients->waiters, waiter);
    return true;
}

static enum metric_label verdict_label(enum bundle_verdict verdict)
{
    if (verdict == BUNDLE_BAD_SIGNATURE || verdict == BUNDLE_BAD_PROOF ||
        verdict == BUNDLE_BAD_APPROVAL)
        return LABEL_bad_signature;
    return verdict == BUNDLE_WRONG_CHAIN ? LABEL_wrong_chain : LABEL_malformed;
}

/* Not a valid bundle. A wrong chain is a mistake; everything else is counted against the
 * connection. */
static void refuse_bad(struct clients *clients, struct waiter *waiter, const struct hash *id,
                       enum bundle_verdict verdict)
{
    metric_add(clients->env->metrics, METRIC_client_refused_total, verdict_label(verdict), 1);
    if (verdict != BUNDLE_WRONG_CHAIN && waiter->client.kind == CLIENT_REMOTE)
        client_listener_blame(clients->listener, &waiter->client.route);
    finish(clients, waiter, id, APM_ERR_BAD_INPUT, bundle_verdict_text(verdict));
}

/* A bundle that arrives on the local socket is the operator's own. */
static bool is_guarded(struct clients *clients, struct waiter *waiter,
                       const struct bundle_view *bundle, uint64_t working)
{
    struct error_detail detail;
    enum apm_err err = waiter->client.kind == CLIENT_REMOTE
                           ? quorum_guard_check(clients, bundle, working, &detail)
                           : APM_OK;

    if (err != APM_OK)
        finish(clients, waiter, &bundle->id, err, detail.text);
    return err != APM_OK;
}

void clients_take_change(struct clients *clients, const struct verify_job *job)
{
    struct waiter *waiter = waiters_at(clients->waiters, (uint32_t)job->tag);

    if (waiter->client.kind != CLIENT_REMOTE || !quorum_guard_objects(clients, &job->bundle, 0))
        clients_take(clients, job, 0);
    else if (!roll_calls_add(&clients->roll_calls, job))
        finish(clients, waiter, &job->id, APM_ERR_BUSY, "too many changes of the validators wait");
}

void clients_take(struct clients *clients, const struct verify_job *job, uint64_t working)
{
    struct waiter *waiter = waiters_at(clients->waiters, (uint32_t)job->tag);
    const struct hash *id = &job->id;

    if (job->verdict != BUNDLE_OK) {
        refuse_bad(clients, waiter, id, job->verdict);
        return;
    }
    enum mempool_verdict seen = mempool_seen(clients->mempool, id);
    if (seen == MEMPOOL_DUPLICATE) {
        clients_wait_again(clients, waiter, id);
        return;
    }
    if (seen == MEMPOOL_COMMITTED) {
        committed(clients, waiter, &job->bundle);
        return;
    }
    if (is_refused_now(clients, waiter, &job->origin, &job->bundle, job->body) ||
        is_guarded(clients, waiter, &job->bundle, working))
        return;
    if (!clients_is_admitted(clients, &waiter->client) &&
        !clients_admit_connection(clients, &waiter->client, &job->bundle.body.actor,
                                  when_full(&job->bundle))) {
        finish(clients, waiter, id, APM_ERR_BUSY, REFUSAL_CONNECTIONS_TEXT);
        return;
    }
    enum mempool_verdict verdict = clients_add(clients, job);
    if (verdict == MEMPOOL_ADDED) {
        outbox_put(clients->outbox, id);
        finish(clients, waiter, id, APM_OK, "");
    } else if (verdict == MEMPOOL_EXPIRED || verdict == MEMPOOL_EXPIRY_TOO_FAR) {
        metric_add(clients->env->metrics, METRIC_client_refused_total, LABEL_expired, 1);
        finish(clients, waiter, id, APM_ERR_REJECTED, mempool_verdict_text(verdict));
    } else {
        put_off(clients, waiter, id, verdict);
    }
}

/* ---- bundles that arrive ---- */

/* What can be said without checking a signature: not a bundle, or here already. */
static bool is_settled_early(struct clients *clients, struct waiter *waiter, struct span bytes,
                             const struct hash *id, struct bundle_view *ret_bundle)
{
    enum bundle_verdict verdict = bundle_skim(bytes, &clients->roster->genesis->chain, ret_bundle);

    if (verdict != BUNDLE_OK) {
        refuse_bad(clients, waiter, &(struct hash){{0}}, verdict);
        return true;
    }
    ret_bundle->id = id != nullptr ? *id : hash_bytes(bytes);
    enum mempool_verdict seen = mempool_seen(clients->mempool, &ret_bundle->id);
    if (seen == MEMPOOL_DUPLICATE) {
        clients_wait_again(clients, waiter, &ret_bundle->id);
        return true;
    }
    if (seen == MEMPOOL_COMMITTED) { /* it may have replaced the very key that signed it */
        committed(clients, waiter, ret_bundle);
        return true;
    }
    return recent_outcome_answer_recorded(clients, waiter, ret_bundle);
}

/* Is it signed by a key that is no actor's, or approved by many that may decide nothing? */
static bool is_suspect(const struct clients *clients, const struct bundle_view *bundle)
{
    struct actor_view actor;

    return !authority_find_actor(replica_authority_now(clients->replica), &bundle->body.actor,
                                 &actor) ||
           bundle_has_many_approvals(bundle);
}

static void check_bundle(struct clients *clients, struct waiter *waiter, const struct key *origin,
                         struct span bytes, const struct hash *id)
{
    struct bundle_view bundle;

    if (is_settled_early(clients, waiter, bytes, id, &bundle) ||
        (is_suspect(clients, &bundle) && is_refused_now(clients, waiter, origin, &bundle, nullptr)))
        return;
    struct verify_job job = {
        .id = bundle.id,
        .body = body_new(bytes),
        .origin = *origin,
        .actor = bundle.body.actor,
        .from = clients_is_admitted(clients, &waiter->client) ? VERIFY_CLIENT : VERIFY_STRANGER,
        .tag = waiters_index(clients->waiters, waiter),
    };
    enum mempool_verdict room = mempool_judge_room(
        clients->mempool, &(struct mempool_item){.body = job.body,
                                                 .origin = job.origin,
                                                 .actor = job.actor,
                                                 .tenant = tenant_of(clients, &bundle),
                                                 .is_renewal = bundle_only_renews(&bundle)});
    if (room == MEMPOOL_ADDED && verify_pool_submit(clients->verify_pool, &job) == APM_OK)
        return;
    body_unref(&job.body);
    if (room != MEMPOOL_ADDED) {
        put_off(clients, waiter, &bundle.id, room);
        return;
    }
    metric_add(clients->env->metrics, METRIC_busy_total, LABEL_rate, 1);
    finish(clients, waiter, &bundle.id, APM_ERR_BUSY, "too many signature checks are queued");
}

/* `id` is the bundle's; nullptr: it is not hashed yet. */
static void take_submit(struct clients *clients, const struct client_ref *from,
                        const struct key *origin, const struct wire_submit *submit,
                        const struct hash *id)
{
    static const struct hash unknown = {{0}};
    struct client_ref client = *from;
    const char *why = overload_reason(clients, from, submit->bundle.size);
    struct waiter *waiter = why == nullptr ? waiters_take(clients->waiters) : nullptr;

    client.request = submit->request;
    if (waiter == nullptr) {
        metric_add(clients->env->metrics, METRIC_busy_total, LABEL_mempool_full, 1);
        clients_reply(clients, &client, &unknown, APM_ERR_BUSY,
                      why != nullptr ? why : "too many clients are waiting");
        return;
    }
    waiter->client = client;
    waiter->arrived_us = clock_mono_us();
    check_bundle(clients, waiter, origin, submit->bundle, id);
}

void clients_submit(struct clients *clients, const struct client_ref *from,
                    const struct key *origin, const struct wire_submit *submit)
{
    take_submit(clients, from, origin, submit, nullptr);
}

bool clients_submit_batch(struct clients *clients, const struct client_ref *from,
                          const struct key *origin, const struct wire_batch *batch)
{
    UNCLEARED struct wire_submit submits[BATCH_MESSAGES_MAX];
    UNCLEARED struct hash ids[BATCH_MESSAGES_MAX];
    struct span bundles[BATCH_MESSAGES_MAX], bytes;
    struct client_ref client = *from;
    size_t cursor = 0, n = 0, n_bytes = 0;

    for (; n < BATCH_MESSAGES_MAX && blobs_next(&batch->messages, &cursor, &bytes); n++) {
        n_bytes += bytes.size;
        if (n_bytes > BATCH_BYTES_MAX || wire_decode_as(WIRE_submit, bytes, &submits[n]) != WIRE_OK)
            return false;
        bundles[n] = submits[n].bundle;
    }
    hash_many(span_of(nullptr, 0), bundles, n, ids);
    client.reads_batches = true;
    for (size_t i = 0; i < n; i++)
        take_submit(clients, &client, origin, &submits[i], &ids[i]);
    return n > 0;
}

static bool is_large_and_near(const struct clients *clients, const struct hash *id)
{
    struct mempool_item item;

    if (mempool_look(clients->mempool, id, &item))
        return item.body->size >= SPREAD_BYTES_MIN;
    return line_is_bringing(clients->outbox->peers, id);
}

void clients_await(struct clients *clients, const struct client_ref *from,
                   const struct wire_await_outcome *message)
{
    struct client_ref client = *from;

    client.request = message->request;
    if (!clients_is_admitted(clients, from))
        return;
    awaited_add(clients->awaited, &message->bundle, &client);
    if (is_large_and_near(clients, &message->bundle))
        clients_reply(clients, &client, &message->bundle, APM_OK, "");
}

enum outcome clients_judge(const struct clients *clients, const struct wire_bundle_body *body)
{
    const struct authority *authority = replica_authority_now(clients->replica);
    return authority_judge(authority, body, clients->driver->view.committed.height + 1);
}

struct authority_refusal clients_admit(const struct clients *clients,
                                       const struct bundle_view *bundle)
{
    return authority_admit(replica_authority_now(clients->replica), bundle,
                           clients->driver->view.committed.height + 1);
}

/* ---- bundles that wait in vain ---- */

/* Has a waiting bundle become one that execution would reject? No leader owes it a
 * place any more: those that know drop it, so a node that does not would blame them. */
static bool drop_if_spent(struct clients *clients, const struct hash *id)
{
    struct mempool_item item;
    if (!mempool_look(clients->mempool, id, &item))
        return false;

    const struct wire_bundle_body body = {
        .actor = item.actor, .nonce = item.nonce, .expiry_height = item.expiry_height};
    enum outcome code = clients_judge(clients, &body);
    if (code == OUTCOME_APPLIED || !mempool_drop(clients->mempool, id))
        return false;
    clients_spent(clients, id, code);
    return true;
}

/* Others may refuse it by now, as its signer has used up its share of the ledger. */
static bool drop_if_overdrawn(struct clients *clients, const struct hash *id)
{
    if (!mempool_is_overdrawn(clients->mempool, id, clock_mono_ms()) ||
        !mempool_drop(clients->mempool, id))
        return false;
    clients_put_off(clients, id, MEMPOOL_BUSY_LEDGER);
    return true;
}

bool clients_drop_if_useless(struct clients *clients, const struct hash *id)
{
    return drop_if_spent(clients, id) || drop_if_overdrawn(clients, id);
}

void clients_expire(struct clients *clients)
{
    UNCLEARED struct mempool_item gone[EXPIRY_BATCH];
    uint32_t n;

    do {
        n = mempool_expire(clients->mempool, clients->driver->view.committed.height, gone,
                           N_ELEMENTS(gone));
        for (uint32_t i = 0; i < n; i++) {
            struct wire_outcome outcome = {.bundle = gone[i].id};
            metric_add(clients->env->metrics, METRIC_events_total, LABEL_expired, 1);
            clients_outcome(clients, &outcome, nullptr, nullptr);
        }
    } while (n == N_ELEMENTS(gone));
}
