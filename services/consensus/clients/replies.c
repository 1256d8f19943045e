/* Replies to clients about their bundles. */
#include "services/consensus/clients/clients.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/clients/outcome_leases.h"
#include "services/consensus/clients/reply_batches.h"
#include "common/pure/event/refusal.h"
#include "services/consensus/clients/awaited.h"

static void count_drops(struct clients *clients, uint32_t n)
{
    metric_add(clients->env->metrics, METRIC_notification_drops_total, LABEL_none, n);
    metric_add(clients->env->metrics, METRIC_apm2_notification_drops_total, LABEL_none, n);
}

static void send_to_remote(void *context, const struct client_listener_route *route,
                           struct span frame, uint32_t n_messages)
{
    struct clients *clients = context;

    if (client_listener_send(clients->listener, route, frame) == APM_ERR_BUSY)
        count_drops(clients, n_messages);
}

static void add_to_batch(struct clients *clients, const struct client_listener_route *route,
                         struct span frame)
{
    if (clients->batches == nullptr)
        clients->batches = reply_batches_new((struct reply_sender){send_to_remote, clients});
    reply_batches_add(clients->batches, route, frame);
}

bool clients_owe_flush(const struct clients *clients)
{
    return clients->batches != nullptr && !reply_batches_are_empty(clients->batches);
}

void clients_flush(struct clients *clients)
{
    if (clients->batches != nullptr)
        reply_batches_flush(clients->batches);
}

void clients_send(struct clients *clients, const struct client_ref *client, struct span frame)
{
    switch (client->kind) {
    case CLIENT_NONE:
        break;
    case CLIENT_REMOTE:
        if (client->reads_batches)
            add_to_batch(clients, &client->route, frame);
        else
            send_to_remote(clients, &client->route, frame, 1);
        break;
    case CLIENT_ADMIN:
        if (!admin_send(clients->env->admin, span_of(client->route.bytes, client->route.size),
                        frame))
            count_drops(clients, 1);
        break;
    }
}

void clients_send_message(struct clients *clients, const struct client_ref *client, enum wire_id id,
                          const void *message)
{
    size_t size = wire_encode(id, message, clients->frame, FRAME_BYTES_MAX);

    MUST(size > 0);
    clients_send(clients, client, span_of(clients->frame, size));
}

void clients_answer(struct clients *clients, const struct client_ref *client, enum apm_err err,
                    struct span body)
{
    const char *name = apm_err_name(err);
    const struct wire_answer answer = {client->request, span_of(name, strlen(name)), body};

    clients_send_message(clients, client, WIRE_answer, &answer);
}

void clients_reply(struct clients *clients, const struct client_ref *client,
                   const struct hash *bundle, enum apm_err err, const char *detail)
{
    const char *name = apm_err_name(err);
    struct wire_submit_reply reply = {
        .request = client->request,
        .bundle = *bundle,
        .error = span_of(name, strlen(name)),
        .detail = span_of(detail, strnlen(detail, 256)),
    };

    if (err != APM_OK || !client->is_quiet)
        clients_send_message(clients, client, WIRE_submit_reply, &reply);
}

void clients_wait_again(struct clients *clients, struct waiter *waiter, const struct hash *bundle)
{
    const struct client_ref client = waiter->client;

    if (waiters_hang_again(clients->waiters, waiter, bundle)) {
        clients_reply(clients, &client, bundle, APM_OK, "");
        return;
    }
    metric_add(clients->env->metrics, METRIC_busy_total, LABEL_mempool_full, 1);
    clients_reply(clients, &client, bundle, APM_ERR_BUSY,
                  "the node has this bundle, but too many clients are waiting");
}

static void send_outcome(struct clients *clients, const struct client_ref *client,
                         const struct wire_outcome *outcome)
{
    struct wire_outcome message = *outcome;

    message.request = client->request;
    clients_send_message(clients, client, WIRE_outcome, &message);
}

static void find_leases(const struct clients *clients, const struct bundle_view *bundle,
                        struct span codes, const uint64_t *revisions,
                        struct outcome_leases *ret_leases)
{
    const struct authority *authority = replica_authority(clients->replica);
    const struct read_scope scope = read_scope_of(
        authority, &bundle->body.actor, bundle->body.space, driver_agreed_ms(clients->driver));

    outcome_leases_init(ret_leases, authority,
                        &(struct outcome_events){bundle, codes, revisions, &scope});
}

void clients_send_earlier_outcome(struct clients *clients, const struct client_ref *client,
                                  const struct wire_outcome *outcome,
                                  const struct bundle_view *bundle, const uint64_t *revisions)
{
    struct wire_outcome message = *outcome;
    struct outcome_leases leases;

    find_leases(clients, bundle, outcome->codes, revisions, &leases);
    message.leases = leases.blobs;
    send_outcome(clients, client, &message);
    outcome_leases_release(&leases);
}

bool clients_has_expired(const struct clients *clients, const struct bundle_view *bundle)
{
    return bundle->body.expiry_height <= clients->driver->view.committed.height;
}

bool clients_is_repeat(const struct wire_outcome *outcome)
{
    return outcome->codes.size > 0 && outcome->codes.data[0] == OUTCOME_REPLAYED;
}

enum metric_label clients_refusal_label(enum outcome code)
{
    switch (code) {
    case OUTCOME_NO_RIGHT:
        return LABEL_no_right;
    case OUTCOME_EXPIRED:
        return LABEL_expired;
    case OUTCOME_UNKNOWN_TYPE:
    case OUTCOME_DERIVED_TYPE:
        return LABEL_unknown_type;
    case OUTCOME_BAD_PAYLOAD:
        return LABEL_malformed;
        /* clang-format off */
    case OUTCOME_APPLIED: case OUTCOME_UNKNOWN_ACTOR: case OUTCOME_REPLAYED:
    case OUTCOME_UNKNOWN_SCHEMA: case OUTCOME_STATE_FULL: case OUTCOME_UNKNOWN_NAMESPACE:
    case OUTCOME_LEASE_CONFLICT: case OUTCOME_LEASE_LOST: case OUTCOME_LEASE_NOT_HOLDER:
    case OUTCOME_LEASE_UNNAMED: case OUTCOME_LEASE_SHARE_FULL: case OUTCOME_LEASE_NO_SESSION:
    case OUTCOME_LEASE_QUEUE_FULL: case OUTCOME_LEASE_TTL_TOO_LONG:
    case OUTCOME_CAPABILITY_NOT_FOUND: case OUTCOME_CAPABILITY_EXISTS:
    case OUTCOME_CAPABILITY_REVOKED: case OUTCOME_CAPABILITY_NOT_SUBSET:
    case OUTCOME_CAPABILITY_NOT_OWNER: case OUTCOME_CAPABILITY_EXPIRED:
    case OUTCOME_CAPABILITY_IS_LOGIN: case OUTCOME_CAPABILITY_TOO_MANY:
    case OUTCOME_CAPABILITY_TOO_DEEP: case OUTCOME_ACTOR_SHARE_FULL:
    case OUTCOME_KEY_ROTATED_AWAY: case OUTCOME_KEY_NOT_PROVED: case OUTCOME_KEY_IN_USE:
    case OUTCOME_KEY_NOT_OWNER: case OUTCOME_VALIDATOR_EXISTS: case OUTCOME_VALIDATOR_NOT_FOUND:
    case OUTCOME_VALIDATOR_KEY_USED: case OUTCOME_VALIDATORS_TOO_FEW: case OUTCOME_NOT_APPROVED:
    case OUTCOME_APPROVAL_EXPIRED: case OUTCOME_NOT_ALONE: case OUTCOME_CANDIDATE_NOT_FOUND:
    case OUTCOME_APPROVAL_TOO_LONG: case OUTCOME_NOT_CAUGHT_UP:
    case OUTCOME_ROOT_SET_REPLACED: case OUTCOME_ROOT_SET_USED: case OUTCOME_CANDIDATES_FULL:
    case OUTCOME_NAMESPACE_EXISTS: case OUTCOME_ANCHOR_OUTDATED:
    case OUTCOME_PROPOSAL_VOID: case OUTCOME_VOID_REPEATED:
case OUTCOME_PARAMETERS_CHANGED: case OUTCOME_ROOT_CHANGED:
    case OUTCOME_LIMIT_LOWERED: case OUTCOME_REVISION_MISMATCH: case OUTCOME_OBJECT_TOO_LATE:
    case OUTCOME_OBJECT_SHARE_FULL: case OUTCOME_OBJECT_LEASE_FULL:
    case OUTCOME_OBJECT_RANGE_EXCEEDED: case OUTCOME_OBJECT_WRITES_CLASH:
    case OUTCOME_OBJECT_TYPED: case OUTCOME_SCHEMA_INVALID: case OUTCOME_SCHEMA_INCOMPATIBLE:
    case OUTCOME_SCHEMA_OVERLAPS: case OUTCOME_SCHEMA_PREFIX_IN_USE: case OUTCOME_SCHEMA_CHANGED:
    case OUTCOME_SCHEMA_FULL: case OUTCOME_SCHEMA_NOT_APPROVED: case OUTCOME_STEP_WRONG_STATE:
    case OUTCOME_STEP_NOT_CREATOR: case OUTCOME_STEP_WRONG_TARGET: case OUTCOME_STEP_WRONG_LAPSE:
    case OUTCOME_VOTE_NOT_APPROVER: case OUTCOME_VOTE_REVOKED: case OUTCOME_VOTE_NO_YES:
    case OUTCOME_TYPE_RETIRED: case OUTCOME_NAME_NOT_ALLOWED: case OUTCOME_NAMES_FULL:
    case OUTCOME_VOTE_OWN_REQUEST: case OUTCOME_VOTE_REPEATED: case OUTCOME_VOTE_TOO_LATE:
    case OUTCOME_NOT_JOINT: case OUTCOME_ACTS_ALTERED: case OUTCOME_NOT_A_MEMBER:
    case OUTCOME_KEY_NO_CONSENT: case OUTCOME_KEY_OF_OTHER_MEMBER:
    case OUTCOME_CAPABILITY_ID_RESERVED: case OUTCOME_SCHEMA_NOT_OWNER:
        break;
        /* clang-format on */
    }
    return LABEL_other;
}

void clients_spent(struct clients *clients, const struct hash *bundle, enum outcome code)
{
    struct waiter waiter;

    while (waiters_claim(clients->waiters, bundle, &waiter)) {
        /* Only its bytes tell whether it repeats the same request, and they are gone. */
        if (code == OUTCOME_REPLAYED)
            clients_reply(clients, &waiter.client, bundle, APM_ERR_BUSY,
                          "its nonce was used meanwhile: send it again to learn the outcome");
        else
            clients_reply(clients, &waiter.client, bundle, APM_ERR_REJECTED,
                          refusal_of_bundle(code, nullptr).text);
    }
}

void clients_put_off(struct clients *clients, const struct hash *bundle, enum mempool_verdict why)
{
    struct waiter waiter;

    while (waiters_claim(clients->waiters, bundle, &waiter))
        clients_reply(clients, &waiter.client, bundle, APM_ERR_BUSY, mempool_verdict_text(why));
}

static void tell(struct clients *clients, const struct client_ref *client,
                 const struct wire_outcome *outcome)
{
    if (clients_is_repeat(outcome))
        past_outcome_answer(clients, client, &(struct bundle_view){.id = outcome->bundle}, nullptr);
    else
        send_outcome(clients, client, outcome);
}

void clients_outcome(struct clients *clients, const struct wire_outcome *outcome,
                     const struct bundle_view *bundle, const uint64_t *revisions)
{
    struct wire_outcome message = *outcome;
    struct outcome_leases leases = {0};
    struct waiter waiter;

    while (waiters_claim(clients->waiters, &outcome->bundle, &waiter)) {
        if (bundle != nullptr && leases.items == nullptr) {
            find_leases(clients, bundle, outcome->codes, revisions, &leases);
            message.leases = leases.blobs;
        }
        tell(clients, &waiter.client, &message);
        metric_observe(clients->env->metrics, METRIC_finality,
                       (double)(clock_mono_us() - waiter.arrived_us) / 1e6);
    }
    outcome_leases_release(&leases);
    if (bundle != nullptr && awaited_claim(clients->awaited, &outcome->bundle, &waiter.client) &&
        !clients_is_repeat(outcome))
        clients_send_earlier_outcome(clients, &waiter.client, outcome, bundle, revisions);
}

void clients_tell_block(struct clients *clients, const struct commit_running *block)
{
    const struct commit_entry *entry = &block->entry;
    const struct bundle_view *bundles = block->views;
    const struct executed *executed = block->applied->executed;
    size_t code = 0;

    for (uint32_t i = 0; i < entry->n_bundles; i++) {
        struct wire_outcome outcome = {
            .bundle = bundles[i].id,
            .height = entry->height,
            .index = i,
            .block = entry->id,
            .codes = span_of(executed->codes.data + code, bundles[i].events.n),
        };
        clients_outcome(clients, &outcome, &bundles[i], executed->revisions + code);
        code += bundles[i].events.n;
    }
}
