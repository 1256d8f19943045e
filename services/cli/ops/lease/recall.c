#include "services/cli/ops/lease/recall.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/lease/recall_queued.h"

#define RECALLED_SIZE (sizeof(LEASE_RECALL_LABEL) - 1)

bool recall_made(const uint8_t actor[APM2_HASH_BYTES], const struct apm2_lease *lease)
{
    return strncmp(lease->holder, LEASE_RECALL_LABEL, RECALLED_SIZE) == 0 &&
           memcmp(lease->issuer, actor, sizeof(lease->issuer)) == 0;
}

static void name_place_keeper(const char *recalled, char ret_name[EVENT_HOLDER_MAX + 1])
{
    (void)snprintf(ret_name, EVENT_HOLDER_MAX + 1, LEASE_RECALL_LABEL "%s", recalled);
}

bool recall_is_of(const char *holder, const char *recalled)
{
    char name[EVENT_HOLDER_MAX + 1];

    name_place_keeper(recalled, name);
    return strcmp(holder, name) == 0;
}

void recall_hint(const struct lease_call *call, const char *holder, const char *id,
                 struct command_error *error)
{
    if (strncmp(holder, LEASE_RECALL_LABEL, RECALLED_SIZE) == 0)
        command_hint(error, "if %s has stopped: " RELEASE_NOW, holder + RECALLED_SIZE,
                     call->resource, id);
}

/* They would end with it, and others could have them at once. */
static enum apm_err refuse_session(const struct lease_call *call, json_int_t n_members,
                                   struct command_error *error)
{
    (void)command_fail(error, APM_ERR_REJECTED,
                       "%lld leases end with \"%s\", and others could have their resources while "
                       "the holder still works",
                       (long long)n_members, call->resource);
    command_hint(error, "once it has stopped: " RELEASE_NOW, call->resource, call->grant);
    return error->err;
}

/* Only the release would be applied, and others could have the resource while its holder works. */
static bool is_too_long_to_replace(const struct lease_call *call, const json_t *lease,
                                   struct command_error *error)
{
    const uint64_t longest_ms = lease_call_longest_ttl_ms(call);

    if (longest_ms == 0 || json_u64(lease, "ttl_ms") <= longest_ms)
        return false;
    (void)command_reject(error, OUTCOME_LEASE_TTL_TOO_LONG,
                         "a recall has to keep others out for the lease's ttl of "
                         "%s, but your capability allows leases of at most %s",
                         duration_exactly(json_u64(lease, "ttl_ms")).text,
                         duration_exactly(longest_ms).text);
    command_hint(error, "once its holder has stopped: " RELEASE_NOW, call->resource, call->grant);
    return true;
}

static enum apm_err replace(struct lease_call *call, const json_t *lease,
                            struct command_error *error)
{
    char name[EVENT_HOLDER_MAX + 1];

    name_place_keeper(json_string_value(json_object_get(lease, "holder")), name);
    json_t *issue =
        json_pack("{s:s, s:O}", "holder", name, "ttl_ms", json_object_get(lease, "ttl_ms"));
    if (apm2_cluster_limits(call->submitter.chain).bundle_events_max < 2) {
        enum apm_err err = recall_queued_submit(call, issue, error);
        if (err == APM_ERR_REJECTED)
            command_hint(error, "once its holder has stopped: " RELEASE_NOW, call->resource,
                         call->grant);
        return err;
    }
    json_t *release = json_pack("{s:s}", "lease_id", call->grant);
    json_t *events = json_pack("[o, o]", lease_call_event(call, EVENT_LeaseReleased, release),
                               lease_call_event(call, EVENT_LeaseIssued, issue));
    call->type = EVENT_LeaseReleased;
    return lease_call_submit_events(call, events, error);
}

static void take_place(struct lease_call *call)
{
    uint8_t id[APM2_HASH_BYTES];

    apm2_lease_id(lease_call_batch(call)->bundle, 1, id);
    hex_encode(id, sizeof(id), call->grant);
}

/* The lease had ended meanwhile, and the resource was free: nobody may be kept from it. */
static enum apm_err undo(struct lease_call *call, struct command_error *error)
{
    char grant[GRANT_ID_BYTES];

    memcpy(grant, call->grant, sizeof(grant));
    take_place(call);
    enum apm_err err = lease_call_submit(call, EVENT_LeaseReleased, json_object(), error);
    memcpy(call->grant, grant, sizeof(grant));
    return err != APM_OK ? err : lease_call_submit(call, EVENT_LeaseReleased, json_object(), error);
}

bool recall_is_done(const struct lease_call *call)
{
    return call->is_replaced;
}

enum apm_err recall_submit(struct lease_call *call, struct command_error *ret_error)
{
    json_t *lease = nullptr;
    enum apm_err err = lease_call_look(call, &lease, ret_error);
    if (err != APM_OK)
        return err;

    const char *id = json_string_value(json_object_get(lease, "id"));
    json_int_t n_members = json_integer_value(json_object_get(lease, "members"));
    if (id == nullptr || strcmp(id, call->grant) != 0)
        err = lease_call_submit(call, EVENT_LeaseReleased, json_object(), ret_error);
    else if (n_members > 0)
        err = refuse_session(call, n_members, ret_error);
    else if (is_too_long_to_replace(call, lease, ret_error))
        err = ret_error->err;
    else
        err = replace(call, lease, ret_error);
    json_decref(lease);
    const struct batch *batch = lease_call_batch(call);
    if (err != APM_OK || batch->state != BATCH_FINAL || batch->n_events != 2)
        return err;
    call->is_replaced = lease_call_is_applied(call) && batch->codes[1] == OUTCOME_APPLIED;
    if (call->is_replaced)
        take_place(call);
    else if (batch->codes[1] == OUTCOME_APPLIED)
        return undo(call, ret_error);
    return APM_OK;
}
