/* Replies to clients about their bundles. */
#include "services/consensus/node.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/clients/outcome_leases.h"

static void count_drop(struct node *node)
{
    metric_add(node->env->metrics, METRIC_notification_drops_total, LABEL_none, 1);
    metric_add(node->env->metrics, METRIC_apm2_notification_drops_total, LABEL_none, 1);
}

void clients_send(struct node *node, const struct client_ref *client, struct span frame)
{
    switch (client->kind) {
    case CLIENT_NONE:
        break;
    case CLIENT_DOOR:
        if (client_listener_send(node->listener, &client->route, frame) == APM_ERR_BUSY)
            count_drop(node);
        break;
    case CLIENT_ADMIN:
        if (!admin_send(node->env->admin, span_of(client->route.bytes, client->route.size), frame))
            count_drop(node);
        break;
    }
}

void clients_reply(struct node *node, const struct client_ref *client, const struct hash *bundle,
                   enum apm_err err, const char *detail)
{
    const char *name = apm_err_name(err);
    struct wire_submit_reply reply = {
        .request = client->request,
        .bundle = *bundle,
        .error = span_of(name, strlen(name)),
        .detail = span_of(detail, strnlen(detail, 256)),
    };

    clients_send(node, client, act_encode(node, WIRE_submit_reply, &reply));
}

void clients_wait_again(struct node *node, struct waiter *waiter, const struct hash *bundle)
{
    const struct client_ref client = waiter->client;

    if (waiters_hang_again(node->waiters, waiter, bundle)) {
        clients_reply(node, &client, bundle, APM_OK, "");
        return;
    }
    metric_add(node->env->metrics, METRIC_busy_total, LABEL_mempool_full, 1);
    clients_reply(node, &client, bundle, APM_ERR_BUSY,
                  "the node has this bundle, but too many clients are waiting");
}

static void send_outcome(struct node *node, const struct client_ref *client,
                         const struct wire_outcome *outcome)
{
    struct wire_outcome message = *outcome;

    message.request = client->request;
    clients_send(node, client, act_encode(node, WIRE_outcome, &message));
}

void clients_send_earlier_outcome(struct node *node, const struct client_ref *client,
                                  const struct wire_outcome *outcome,
                                  const struct bundle_view *bundle)
{
    struct wire_outcome message = *outcome;
    struct outcome_leases leases;

    outcome_leases_init(&leases, replica_authority(node->replica), bundle);
    message.leases = leases.blobs;
    send_outcome(node, client, &message);
    outcome_leases_release(&leases);
}

bool clients_has_expired(const struct node *node, const struct bundle_view *bundle)
{
    return bundle->body.expiry_height <= node->view.committed.height;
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
    case OUTCOME_CAPABILITY_NOT_FOUND: case OUTCOME_CAPABILITY_EXISTS:
    case OUTCOME_CAPABILITY_REVOKED: case OUTCOME_CAPABILITY_NOT_SUBSET:
    case OUTCOME_CAPABILITY_NOT_OWNER: case OUTCOME_CAPABILITY_EXPIRED:
    case OUTCOME_CAPABILITY_TOO_DEEP: case OUTCOME_ACTOR_SHARE_FULL:
    case OUTCOME_KEY_ROTATED_AWAY: case OUTCOME_KEY_NOT_PROVED: case OUTCOME_KEY_IN_USE:
    case OUTCOME_KEY_NOT_OWNER: case OUTCOME_VALIDATOR_EXISTS: case OUTCOME_VALIDATOR_NOT_FOUND:
    case OUTCOME_VALIDATOR_KEY_USED: case OUTCOME_VALIDATORS_TOO_FEW: case OUTCOME_NOT_APPROVED:
    case OUTCOME_APPROVAL_EXPIRED: case OUTCOME_NOT_ALONE: case OUTCOME_CANDIDATE_NOT_FOUND:
    case OUTCOME_APPROVAL_TOO_LONG: case OUTCOME_NOT_CAUGHT_UP:
    case OUTCOME_ROOT_SET_REPLACED: case OUTCOME_ROOT_SET_USED: case OUTCOME_CANDIDATES_FULL:
    case OUTCOME_NAMESPACE_EXISTS: case OUTCOME_PARAMETERS_CHANGED:
        break;
        /* clang-format on */
    }
    return LABEL_other;
}

void clients_spent(struct node *node, const struct hash *bundle, enum outcome code)
{
    struct waiter waiter;
    char detail[256];

    (void)snprintf(detail, sizeof(detail), "%s: %s", outcome_name((uint8_t)code),
                   outcome_text((uint8_t)code));
    while (waiters_claim(node->waiters, bundle, &waiter)) {
        /* Only its bytes tell whether it repeats the same request, and they are gone. */
        if (code == OUTCOME_REPLAYED)
            clients_reply(node, &waiter.client, bundle, APM_ERR_BUSY,
                          "its nonce was used meanwhile: send it again to learn the outcome");
        else
            clients_reply(node, &waiter.client, bundle, APM_ERR_REJECTED, detail);
    }
}

void clients_put_off(struct node *node, const struct hash *bundle, enum mempool_verdict why)
{
    struct waiter waiter;

    while (waiters_claim(node->waiters, bundle, &waiter))
        clients_reply(node, &waiter.client, bundle, APM_ERR_BUSY, mempool_verdict_text(why));
}

static void tell(struct node *node, const struct client_ref *client,
                 const struct wire_outcome *outcome)
{
    if (clients_is_repeat(outcome))
        past_outcome_answer(node, client, &(struct bundle_view){.id = outcome->bundle}, NULL);
    else
        send_outcome(node, client, outcome);
}

void clients_outcome(struct node *node, const struct wire_outcome *outcome,
                     const struct bundle_view *bundle)
{
    struct wire_outcome message = *outcome;
    struct outcome_leases leases = {0};
    struct waiter waiter;

    while (waiters_claim(node->waiters, &outcome->bundle, &waiter)) {
        if (bundle != NULL && leases.items == NULL) {
            outcome_leases_init(&leases, replica_authority(node->replica), bundle);
            message.leases = leases.blobs;
        }
        tell(node, &waiter.client, &message);
        metric_observe(node->env->metrics, METRIC_finality,
                       (double)(clock_mono_us() - waiter.arrived_us) / 1e6);
    }
    outcome_leases_release(&leases);
}
