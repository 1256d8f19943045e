#include "services/cli/ops/lease/recall_queued.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/submit/rejected_write.h"

/* Under the rules, an unclaimed grant keeps others out for at least this long, or for its ttl. */
constexpr unsigned UNCLAIMED_MS = 8000;

static enum apm_err refuse(const struct lease_call *place, enum apm_err err, const char *cause,
                           struct command_error *error)
{
    return command_fail(error, err,
                        "%s was not released: with bundle_events_max=1, a recall needs the first "
                        "place in the queue: %s",
                        place->resource, cause);
}

static enum apm_err take_place(struct lease_call *place, json_t *replacement,
                               struct command_error *error)
{
    enum apm_err err = lease_call_submit(place, EVENT_LeaseAwaited, replacement, error);
    const struct batch *batch = lease_call_batch(place);

    if (err != APM_OK || lease_call_is_applied(place))
        return err;
    if (batch->state == BATCH_FINAL || batch->state == BATCH_REFUSED)
        return refuse(place, APM_ERR_REJECTED, batch_cause(batch), error);
    return refuse(place, APM_ERR_UNDECIDED, "the request for it was not decided in time", error);
}

/* Nobody overtakes a waiter, so the answer stays true. If the grant has ended meanwhile, its
 * release is harmless and tells the user so. */
static enum apm_err check_first(const struct lease_call *place, const char *grant,
                                struct command_error *error)
{
    json_t *args = json_pack("{s:s, s:s, s:b}", "namespace", place->space, "resource",
                             place->resource, "queue", 1);
    json_t *body = read_answer(&place->submitter.target, "leases", args, error);
    enum apm_err err = error->err;
    const json_t *lease = json_array_get(json_object_get(body, "leases"), 0);
    const json_t *first = json_array_get(json_object_get(body, "queue"), 0);

    if (err == APM_OK && strcmp(json_text(lease, "id"), grant) == 0 &&
        strcmp(json_text(first, "lease_id"), place->grant) != 0)
        err = refuse(place, APM_ERR_REJECTED,
                     "another waiter has it, and would get the lease while its holder still works",
                     error);
    json_decref(body);
    return err;
}

/* A failure does no harm: a place that nobody claims lapses. */
static void leave(struct lease_call *place)
{
    struct command_error ignored = {0};
    enum apm_err err = lease_call_submit(place, EVENT_LeaseAbandoned, json_object(), &ignored);

    (void)err;
}

/* A `lease hold` may stop and release the replacement before the claim. That is the case if the
 * replacement was granted, and is gone before its time for a claim is over. */
static bool has_served(const struct lease_call *call, const struct lease_call *place,
                       uint64_t released_ms)
{
    const struct apm2_lease *granted = lease_call_batch(call)->lease;
    const struct batch *claim = lease_call_batch(place);
    char id[GRANT_ID_BYTES];

    if (granted == nullptr || claim->state != BATCH_FINAL || claim->codes[0] != OUTCOME_LEASE_LOST)
        return false;
    hex_encode(granted->id, sizeof(granted->id), id);
    return strcmp(id, place->grant) == 0 && clock_boot_ms() < released_ms + UNCLAIMED_MS;
}

static enum apm_err claim_place(struct lease_call *call, struct lease_call *place,
                                uint64_t released_ms, struct command_error *error)
{
    enum apm_err err = lease_call_submit(place, EVENT_LeaseClaimed, json_object(), error);

    if (err != APM_OK || (!lease_call_is_applied(place) && !has_served(call, place, released_ms))) {
        (void)command_fail(error, APM_ERR_UNDECIDED,
                           "%s was released, but its replacement is not confirmed: others may get "
                           "the resource while its holder still works",
                           call->resource);
        command_hint(error, "apm2 lease get %s", call->resource);
        return APM_ERR_UNDECIDED;
    }
    /* The report needs the claimed lease, not the provisional one. */
    struct apm2_lease *provisional = call->batches.list->lease;
    call->batches.list->lease = place->batches.list->lease;
    place->batches.list->lease = provisional;
    memcpy(call->grant, place->grant, sizeof(call->grant));
    call->is_replaced = true;
    return APM_OK;
}

static enum apm_err hand_over(struct lease_call *call, struct lease_call *place,
                              struct command_error *error)
{
    enum apm_err err = check_first(place, call->grant, error);
    const uint64_t released_ms = clock_boot_ms();

    if (err == APM_OK)
        err = lease_call_submit(call, EVENT_LeaseReleased, json_object(), error);
    if (err == APM_OK && lease_call_is_applied(call))
        return claim_place(call, place, released_ms, error);
    /* An undecided release may still take effect, and then needs the place. */
    if (err != APM_OK || lease_call_batch(call)->state != BATCH_UNDECIDED)
        leave(place);
    return err;
}

enum apm_err recall_queued_submit(struct lease_call *call, json_t *replacement,
                                  struct command_error *ret_error)
{
    struct lease_call place = *call; /* borrows the session */

    place.batches = (struct batches){0};
    place.submitter.target.request_id = nullptr; /* it names the release alone */
    enum apm_err err = take_place(&place, replacement, ret_error);
    if (err == APM_OK)
        err = hand_over(call, &place, ret_error);
    batches_release(&place.batches);
    return err;
}
