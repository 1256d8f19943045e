/* Frames from clients: their bundles go through the verifier threads into the mempool. */
#include "services/consensus/status/queries.h"

#include "common/platform/os/clock.h"
#include "common/pure/event/outcome.h"

/* Taken per turn before others get theirs: so many frames, for no longer than this. */
#define CLIENT_LISTENER_BUDGET 256u
#define CLIENT_LISTENER_TURN_MS 5u
#define VERIFIED_BUDGET 512u

/* ---- verified bundles ---- */

enum mempool_verdict clients_add(struct node *node, const struct verify_job *job)
{
    struct mempool_item item = {
        .id = job->bundle.id,
        .body = job->body,
        .origin = job->origin,
        .is_from_peer = job->from == VERIFY_VALIDATOR,
        .actor = job->bundle.body.actor,
        .nonce = job->bundle.body.nonce,
        .cost = job->bundle.cost,
        .is_config = job->bundle.is_config,
        .expiry_height = job->bundle.body.expiry_height,
        .received_ms = clock_mono_ms(),
    };

    return mempool_add(node->mempool, &item);
}

static enum metric_label busy_label(enum mempool_verdict verdict)
{
    if (verdict == MEMPOOL_BUSY_ACTOR)
        return LABEL_actor_quota;
    if (verdict == MEMPOOL_BUSY_LEDGER)
        return LABEL_ledger_quota;
    return verdict == MEMPOOL_BUSY_ORIGIN ? LABEL_origin_quota : LABEL_mempool_full;
}

/* The client's part ends here unless the bundle waits for its outcome. */
static void finish(struct node *node, struct waiter *waiter, const struct hash *bundle,
                   enum apm_err err, const char *detail)
{
    clients_reply(node, &waiter->client, bundle, err, detail);
    if (err == APM_OK)
        waiters_hang(node->waiters, waiter, bundle);
    else
        waiters_give_back(node->waiters, waiter);
}

static void put_off(struct node *node, struct waiter *waiter, const struct hash *bundle,
                    enum mempool_verdict why)
{
    metric_add(node->env->metrics, METRIC_busy_total, busy_label(why), 1);
    finish(node, waiter, bundle, APM_ERR_BUSY, mempool_verdict_text(why));
}

static void past(struct node *node, struct waiter *waiter, const struct bundle_view *bundle,
                 struct body *body)
{
    struct client_ref client = waiter->client;

    waiters_give_back(node->waiters, waiter);
    past_outcome_answer(node, &client, bundle, body);
}

static void committed(struct node *node, struct waiter *waiter, const struct bundle_view *bundle)
{
    if (!recent_outcome_answer(node, waiter, bundle))
        past(node, waiter, bundle, NULL);
}

/* What execution would certainly reject is refused before it takes up room in a block. `body` is
 * the bundle once its signature is checked. */
static bool is_refused_now(struct node *node, struct waiter *waiter,
                           const struct bundle_view *bundle, struct body *body)
{
    struct authority_refusal refusal = clients_admit(node, bundle);
    char detail[256];

    if (refusal.code == OUTCOME_APPLIED)
        return false;
    /* It may have taken effect before: the state forgets a bundle once it has expired. */
    if (refusal.code == OUTCOME_REPLAYED ||
        (refusal.code == OUTCOME_EXPIRED && clients_has_expired(node, bundle))) {
        past(node, waiter, bundle, body);
        return true;
    }
    int n = snprintf(detail, sizeof(detail), "%s: %s", outcome_name((uint8_t)refusal.code),
                     outcome_text((uint8_t)refusal.code));
    if (refusal.event < bundle->body.n_events && n > 0 && (size_t)n < sizeof(detail))
        (void)snprintf(detail + n, sizeof(detail) - (size_t)n, " (event %u%s%s%s%s)",
                       refusal.event + 1, refusal.field[0] ? ", payload." : "", refusal.field,
                       refusal.reason[0] ? " " : "", refusal.reason);
    metric_add(node->env->metrics, METRIC_client_refused_total, clients_refusal_label(refusal.code),
               1);
    finish(node, waiter, &bundle->id, APM_ERR_REJECTED, detail);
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
static void refuse_bad(struct node *node, struct waiter *waiter, const struct hash *id,
                       enum bundle_verdict verdict)
{
    metric_add(node->env->metrics, METRIC_client_refused_total, verdict_label(verdict), 1);
    if (verdict != BUNDLE_WRONG_CHAIN && waiter->client.kind == CLIENT_DOOR)
        client_listener_blame(node->listener, &waiter->client.route);
    finish(node, waiter, id, APM_ERR_BAD_INPUT, bundle_verdict_text(verdict));
}

static void take(struct node *node, const struct verify_job *job)
{
    struct waiter *waiter = waiters_at(node->waiters, (uint32_t)job->tag);
    const struct hash *id = &job->id;

    if (job->verdict != BUNDLE_OK) {
        refuse_bad(node, waiter, id, job->verdict);
        return;
    }
    enum mempool_verdict seen = mempool_seen(node->mempool, id);
    if (seen == MEMPOOL_DUPLICATE) {
        clients_wait_again(node, waiter, id);
        return;
    }
    if (seen == MEMPOOL_COMMITTED) {
        committed(node, waiter, &job->bundle);
        return;
    }
    if (is_refused_now(node, waiter, &job->bundle, job->body))
        return;
    if (waiter->client.kind == CLIENT_DOOR)
        client_listener_praise(node->listener, &waiter->client.route, &job->bundle.body.actor);
    enum mempool_verdict verdict = clients_add(node, job);
    if (verdict == MEMPOOL_ADDED) {
        disseminate(node, id);
        finish(node, waiter, id, APM_OK, "");
    } else if (verdict == MEMPOOL_EXPIRED || verdict == MEMPOOL_EXPIRY_TOO_FAR) {
        metric_add(node->env->metrics, METRIC_client_refused_total, LABEL_expired, 1);
        finish(node, waiter, id, APM_ERR_REJECTED, mempool_verdict_text(verdict));
    } else {
        put_off(node, waiter, id, verdict);
    }
}

bool clients_on_verified(void *arg, short revents)
{
    struct node *node = arg;
    struct verify_job jobs[64];
    size_t total = 0;
    size_t n;

    (void)revents;
    do {
        n = verify_pool_drain(node->verify_pool, jobs, N_ELEMENTS(jobs));
        for (size_t i = 0; i < n; i++) {
            if (jobs[i].from == VERIFY_VALIDATOR)
                passed_on_verified(node, &jobs[i]);
            else
                take(node, &jobs[i]);
            body_unref(&jobs[i].body);
        }
        total += n;
    } while (n == N_ELEMENTS(jobs) && total < VERIFIED_BUDGET);
    return n == N_ELEMENTS(jobs);
}

/* ---- frames in ---- */

/* What can be said without checking a signature: not a bundle, here already, signed by a key
 * that is no actor's, or approved by many that decide nothing. */
static bool is_settled_early(struct node *node, struct waiter *waiter, struct span bytes,
                             struct bundle_view *ret_bundle)
{
    enum bundle_verdict verdict = bundle_peek(bytes, &node->genesis->chain, ret_bundle);
    struct actor_view actor;

    if (verdict != BUNDLE_OK) {
        refuse_bad(node, waiter, &(struct hash){{0}}, verdict);
        return true;
    }
    enum mempool_verdict seen = mempool_seen(node->mempool, &ret_bundle->id);
    if (seen == MEMPOOL_DUPLICATE) {
        clients_wait_again(node, waiter, &ret_bundle->id);
        return true;
    }
    if (seen == MEMPOOL_COMMITTED) { /* it may have replaced the very key that signed it */
        committed(node, waiter, ret_bundle);
        return true;
    }
    bool is_actor =
        authority_find_actor(replica_authority_now(node->replica), &ret_bundle->body.actor, &actor);
    return (!is_actor || bundle_has_many_approvals(ret_bundle)) &&
           is_refused_now(node, waiter, ret_bundle, NULL);
}

static enum verify_class class_of(const struct node *node, const struct client_ref *client)
{
    bool is_known =
        client->kind == CLIENT_ADMIN || client_listener_knows(node->listener, &client->route);

    return is_known ? VERIFY_CLIENT : VERIFY_STRANGER;
}

static void check_bundle(struct node *node, struct waiter *waiter, const struct key *origin,
                         struct span bytes)
{
    struct bundle_view bundle;

    if (is_settled_early(node, waiter, bytes, &bundle))
        return;
    struct verify_job job = {
        .id = bundle.id,
        .body = body_new(bytes),
        .origin = *origin,
        .actor = bundle.body.actor,
        .from = class_of(node, &waiter->client),
        .tag = waiters_index(node->waiters, waiter),
    };
    enum mempool_verdict room = mempool_judge_room(
        node->mempool,
        &(struct mempool_item){.body = job.body, .origin = job.origin, .actor = job.actor});
    if (room == MEMPOOL_ADDED && verify_pool_submit(node->verify_pool, &job) == APM_OK)
        return;
    body_unref(&job.body);
    if (room != MEMPOOL_ADDED) {
        put_off(node, waiter, &bundle.id, room);
        return;
    }
    metric_add(node->env->metrics, METRIC_busy_total, LABEL_rate, 1);
    finish(node, waiter, &bundle.id, APM_ERR_BUSY, "too many signature checks are queued");
}

static void on_submit(struct node *node, const struct client_ref *from, const struct key *origin,
                      const struct wire_submit *submit)
{
    static const struct hash unknown = {{0}};
    struct client_ref client = *from;
    const char *why = overload_reason(node, from, submit->bundle.size);
    struct waiter *waiter = why == NULL ? waiters_take(node->waiters) : NULL;

    client.request = submit->request;
    if (waiter == NULL) {
        metric_add(node->env->metrics, METRIC_busy_total, LABEL_mempool_full, 1);
        clients_reply(node, &client, &unknown, APM_ERR_BUSY,
                      why != NULL ? why : "too many clients are waiting");
        return;
    }
    waiter->client = client;
    waiter->arrived_us = clock_mono_us();
    check_bundle(node, waiter, origin, submit->bundle);
}

enum outcome clients_judge(const struct node *node, const struct wire_bundle_body *body)
{
    const struct authority *authority = replica_authority_now(node->replica);
    return authority_judge(authority, body, node->view.committed.height + 1);
}

struct authority_refusal clients_admit(const struct node *node, const struct bundle_view *bundle)
{
    return authority_admit(replica_authority_now(node->replica), bundle,
                           node->view.committed.height + 1);
}

static void refuse_frame(struct node *node, const struct client_ref *client)
{
    metric_add(node->env->metrics, METRIC_client_refused_total, LABEL_malformed, 1);
    if (client->kind == CLIENT_DOOR)
        client_listener_blame(node->listener, &client->route);
}

void clients_frame(struct node *node, const struct client_ref *client, const struct key *origin,
                   struct span frame)
{
    struct wire_message message;

    if (wire_decode(frame, &message) != WIRE_OK)
        refuse_frame(node, client);
    else if (message.id == WIRE_submit)
        on_submit(node, client, origin, &message.submit);
    else if (message.id == WIRE_query)
        clients_on_query(node, client, &message.query);
    else if (message.id == WIRE_read)
        clients_on_read(node, client, origin, &message.read);
    else
        refuse_frame(node, client);
}

bool clients_on_message(void *arg, short revents)
{
    struct node *node = arg;
    struct client_listener_message message;
    uint64_t until_ms = clock_mono_ms() + CLIENT_LISTENER_TURN_MS;

    (void)revents;
    for (uint32_t i = 0; i < CLIENT_LISTENER_BUDGET && clock_mono_ms() < until_ms; i++) {
        switch (client_listener_receive(node->listener, &message)) {
        case CLIENT_LISTENER_NOTHING:
            return false;
        case CLIENT_LISTENER_REFUSED:
            metric_add(node->env->metrics, METRIC_client_refused_total, LABEL_malformed, 1);
            break;
        case CLIENT_LISTENER_MESSAGE: {
            struct client_ref client = {.kind = CLIENT_DOOR, .route = message.route};
            struct key origin;
            memcpy(origin.b, message.origin.b, sizeof(origin.b));
            clients_frame(node, &client, &origin, message.body);
            client_listener_message_release(&message);
            break;
        }
        }
    }
    return true;
}
