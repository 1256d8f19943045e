#include "services/cli/ops/lease/lease_call.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/ops/lease/recall.h"

enum apm_err lease_call_open(const struct target *target, const char *resource, bool is_for_renewal,
                             struct lease_call *ret_call, struct command_error *ret_error)
{
    *ret_call = (struct lease_call){
        .space = target->space != nullptr ? target->space : NAMESPACE_KERNEL, .resource = resource};
    return submitter_prepare(target, (struct session_terms){.is_for_renewal = is_for_renewal},
                             &ret_call->submitter, ret_error);
}

void lease_call_close(struct lease_call *call)
{
    batches_release(&call->batches);
}

json_t *lease_call_event(const struct lease_call *call, enum event_type type, json_t *payload)
{
    (void)json_object_set_new(payload, "resource", json_string(call->resource));
    return submit_event_json(&call->submitter.target, event_info(type)->name, payload);
}

enum apm_err lease_call_submit_events(struct lease_call *call, json_t *events,
                                      struct command_error *ret_error)
{
    batches_release(&call->batches);
    call->batches = (struct batches){mem_new(1, sizeof(struct batch)), 1};
    return submit_events(&call->submitter, events, call->batches.list, ret_error);
}

enum apm_err lease_call_submit(struct lease_call *call, enum event_type type, json_t *payload,
                               struct command_error *ret_error)
{
    const bool is_new = type == EVENT_LeaseIssued || type == EVENT_LeaseAwaited;

    if (!is_new)
        (void)json_object_set_new(payload, "lease_id", json_string(call->grant));
    call->type = type;
    enum apm_err err = lease_call_submit_events(
        call, json_pack("[o]", lease_call_event(call, type, payload)), ret_error);
    const struct apm2_bundle *bundle = call->batches.list->bundle;
    if (is_new && bundle != nullptr) {
        uint8_t id[APM2_HASH_BYTES];
        apm2_lease_id(bundle, 0, id);
        hex_encode(id, sizeof(id), call->grant);
    }
    return err;
}

void lease_call_take_receipt(struct lease_call *call, enum event_type type,
                             const struct apm2_receipt *receipt)
{
    batches_release(&call->batches);
    call->batches = (struct batches){mem_new(1, sizeof(struct batch)), 1};
    call->batches.list->events = mem_new(1, sizeof(struct batch_event));
    call->batches.list->n_events = 1;
    call->type = type;
    batch_take_receipt(call->batches.list, receipt, &receipt->code);
}

bool lease_call_is_applied(const struct lease_call *call)
{
    const struct batch *batch = lease_call_batch(call);

    return batch->state == BATCH_FINAL && batch->codes[0] == OUTCOME_APPLIED;
}

/* Is the lease on the resource the one that this command is about? */
static bool is_ours(const struct lease_call *call, const struct apm2_lease *lease)
{
    char id[GRANT_ID_BYTES];

    hex_encode(lease->id, sizeof(lease->id), id);
    return strcmp(id, call->grant) == 0;
}

bool lease_call_is_over(const struct lease_call *call)
{
    const struct apm2_lease *lease = lease_call_batch(call)->lease;

    return lease_call_is_applied(call) && call->type != EVENT_LeaseReleased &&
           (lease == nullptr || !is_ours(call, lease) || lease->expires_ms <= clock_wall_ms());
}

enum apm_err lease_call_look(const struct lease_call *call, json_t **ret_lease,
                             struct command_error *ret_error)
{
    *ret_lease = read_row(
        &call->submitter.target, "leases",
        json_pack("{s:s, s:s}", "namespace", call->space, "resource", call->resource), ret_error);
    return ret_error->err;
}

uint64_t lease_call_longest_ttl_ms(const struct lease_call *call)
{
    char key[2 * APM2_HASH_BYTES + 1];

    hex_encode(apm2_key_public(call->submitter.key), APM2_HASH_BYTES, key);
    json_t *args = json_pack("{s:s, s:s, s:s, s:b}", "namespace", call->space, "key", key,
                             "resource", call->resource, "terms", true);
    json_t *terms = read_answer(&call->submitter.target, "lease_scope", args, nullptr);
    const uint64_t longest_ms = json_u64(terms, "lease_ttl_max_ms");
    json_decref(terms);
    return longest_ms;
}

struct holder_label holder_label_of(const json_t *lease)
{
    const char *member = json_text(lease, "member");
    const bool has_member = member[0] != 0;
    struct holder_label label;

    (void)snprintf(label.text, sizeof(label.text), "%s%s%s%s", json_text(lease, "holder"),
                   has_member ? " (member " : "", member, has_member ? ")" : "");
    return label;
}

/* The lease that blocks a waiter may come without its token. */
static bool is_same_lease(const json_t *found, const struct apm2_lease *lease)
{
    return strcmp(json_text(found, "holder"), lease->holder) == 0 &&
           (lease->token == 0 || json_u64(found, "token") == lease->token);
}

struct holder_label lease_call_holder(const struct lease_call *call, const struct apm2_lease *lease)
{
    struct command_error ignored = {0};
    struct lease_call asking = *call;
    struct holder_label label;
    json_t *found = nullptr;

    target_set_timeout(&asking.submitter.target,
                       1000); /* a waiter must not miss its grant for a name */
    (void)snprintf(label.text, sizeof(label.text), "%s", lease->holder);
    if (lease_call_look(&asking, &found, &ignored) == APM_OK && is_same_lease(found, lease))
        label = holder_label_of(found);
    json_decref(found);
    return label;
}

uint64_t lease_call_free_ms(const struct lease_call *call)
{
    struct command_error ignored = {0};
    json_t *lease = nullptr;
    bool is_answered = lease_call_look(call, &lease, &ignored) == APM_OK;
    uint64_t free_ms = (uint64_t)json_integer_value(json_object_get(lease, "free_ms"));

    json_decref(lease);
    return is_answered ? free_ms : UINT64_MAX;
}

/* ---- what became of it ---- */

static bool is_asker(const struct lease_call *call, const struct apm2_lease *lease)
{
    return call->holder != nullptr && strcmp(call->holder, lease->holder) == 0 &&
           memcmp(apm2_key_public(call->submitter.key), lease->issuer, sizeof(lease->issuer)) == 0;
}

/* Its holder has stopped, and others have to wait a little longer. */
static enum apm_err refuse_ending(const struct lease_call *call, struct command_error *error)
{
    const struct apm2_lease *lease = lease_call_batch(call)->lease;
    char when[LEASE_TIME_BYTES] = "in a moment";
    uint64_t free_ms = lease_call_free_ms(call);

    if (free_ms != UINT64_MAX)
        lease_time_text(free_ms != 0 ? free_ms : clock_wall_ms(), when);
    (void)command_reject(error, OUTCOME_LEASE_CONFLICT,
                         "the lease of %s on %s has ended, and is free for others %s",
                         lease_call_holder(call, lease).text, call->resource, when);
    command_hint(error, "apm2 lease hold %s --wait -- COMMAND", call->resource);
    return error->err;
}

static enum apm_err refuse_taken(const struct lease_call *call, struct command_error *error)
{
    const struct apm2_lease *lease = lease_call_batch(call)->lease;
    char until[LEASE_TIME_BYTES], id[GRANT_ID_BYTES];

    hex_encode(lease->id, sizeof(lease->id), id);
    lease_time_text(lease->expires_ms, until);
    (void)command_reject(
        error, OUTCOME_LEASE_CONFLICT, "%s is leased to %s until %s%s", call->resource,
        lease_call_holder(call, lease).text, until,
        is_asker(call, lease) ? ": that is you, by an earlier command with this key" : "");
    if (is_asker(call, lease))
        command_hint(error,
                     "if that command has ended: apm2 lease renew %s --lease-id %s --ttl TIME",
                     call->resource, id);
    else
        command_advise(error, ABOUT_LEASE, call->resource);
    return error->err;
}

static enum apm_err refuse_lost(const struct lease_call *call, struct command_error *error)
{
    const struct apm2_lease *lease = lease_call_batch(call)->lease;
    char until[LEASE_TIME_BYTES], id[GRANT_ID_BYTES];

    if (lease != nullptr && is_ours(call, lease) && lease->expires_ms > clock_wall_ms()) {
        (void)command_reject(error, OUTCOME_LEASE_LOST,
                             "%s can no longer be renewed, as when somebody else has "
                             "ended one of the leases that have it as their session",
                             call->resource);
    } else if (lease == nullptr || is_ours(call, lease)) {
        (void)command_reject(error, OUTCOME_LEASE_LOST,
                             "this lease on %s has ended; nobody else has it", call->resource);
    } else {
        lease_time_text(lease->expires_ms, until);
        (void)command_reject(error, OUTCOME_LEASE_LOST,
                             "this lease on %s has ended; it is leased to %s until %s",
                             call->resource, lease_call_holder(call, lease).text, until);
    }
    command_advise(error, ABOUT_LEASE, call->resource);
    if (lease != nullptr && call->type == EVENT_LeaseReleased) {
        hex_encode(lease->id, sizeof(lease->id), id);
        recall_hint(call, lease->holder, id, error);
    }
    return error->err;
}

/* The renewal did not fail, but its caller holds nothing now and must not be told to go on. */
static enum apm_err refuse_late_renewal(const struct lease_call *call, struct command_error *error)
{
    (void)command_reject(error, OUTCOME_LEASE_LOST,
                         "this lease on %s was renewed at height %llu, but has ended since",
                         call->resource, (unsigned long long)lease_call_batch(call)->height);
    command_advise(error, ABOUT_LEASE, call->resource);
    return error->err;
}

enum apm_err lease_call_explain(const struct lease_call *call, struct command_error *ret_error)
{
    const struct batch *batch = lease_call_batch(call);
    const struct apm2_lease *lease = batch->lease;
    const uint8_t code = batch->state == BATCH_FINAL ? batch->codes[0] : OUTCOME_APPLIED;

    if (lease_call_is_over(call) && call->type == EVENT_LeaseRenewed)
        return refuse_late_renewal(call, ret_error);
    if (lease_call_is_over(call) || code == OUTCOME_LEASE_LOST)
        return refuse_lost(call, ret_error);
    if (code == OUTCOME_LEASE_CONFLICT && lease != nullptr)
        return lease->expires_ms <= clock_wall_ms() ? refuse_ending(call, ret_error)
                                                    : refuse_taken(call, ret_error);
    return batch_explain(&call->submitter, event_info(call->type)->name, batch,
                         (struct rejection){.topic = ABOUT_LEASE, .name = call->resource},
                         ret_error);
}

bool lease_call_has_grant(const struct lease_call *call)
{
    const struct apm2_lease *lease = lease_call_batch(call)->lease;

    return lease != nullptr && is_ours(call, lease);
}
