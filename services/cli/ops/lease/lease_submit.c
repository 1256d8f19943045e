#include "services/cli/ops/lease/lease_submit.h"

#include <stdio.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/lease/grant_memory.h"
#include "services/cli/ops/lease/recall.h"

/* Somebody else's, as it seems, or a running program's: who it is, and how to name the grant. */
static enum apm_err ask_which(const struct lease_call *call, const struct lease_request *request,
                              struct command_error *error)
{
    json_t *lease = nullptr;

    if (lease_call_look(call, &lease, error) != APM_OK)
        return error->err;
    if (lease == nullptr)
        return command_fail(error, APM_ERR_NOT_FOUND, "%s is leased to nobody", call->resource);
    (void)command_fail(error, APM_ERR_NOT_FOUND,
                       "no command of this user was granted \"%s\" with this key: %s has it; to "
                       "act on that grant, name it with --holder, --token or --lease-id",
                       call->resource, holder_label_of(lease).text);
    command_hint(error, "apm2 lease %-s %s --lease-id %s%-s",
                 request->type == EVENT_LeaseRenewed ? "renew" : "release", call->resource,
                 json_text(lease, "id"),
                 request->type == EVENT_LeaseRenewed ? " --ttl TIME"
                 : request->is_now                   ? " --now"
                                                     : "");
    json_decref(lease);
    return error->err;
}

/* With --now, a holder's name also means the lease that keeps its place after a recall. A token or
 * an id cannot: that lease does not say which grant it has replaced. */
static bool is_holder_meant(const struct lease_request *request, const char *holder)
{
    const char *named = request->holder;

    return named == nullptr || strcmp(named, holder) == 0 ||
           (request->is_now && recall_is_of(holder, named));
}

static bool is_meant(const struct lease_call *call, const struct lease_request *request,
                     const json_t *lease)
{
    return is_holder_meant(request, json_text(lease, "holder")) &&
           (!request->has_token || request->token == json_u64(lease, "token")) &&
           (call->grant[0] == 0 || strcmp(call->grant, json_text(lease, "id")) == 0);
}

/* A later run may have the same holder, so that name alone means this run's grant, if it has one.
 */
static enum apm_err check_own_run(const struct lease_call *call, const struct grant_place *place,
                                  const json_t *lease, struct command_error *error)
{
    char own[GRANT_ID_BYTES];

    const enum grant_match match = grant_find(place, json_text(lease, "holder"), own);
    if (match == GRANT_UNKNOWN ||
        (match == GRANT_FOUND && strcmp(own, json_text(lease, "id")) == 0))
        return APM_OK;
    if (match == GRANT_UNCLEAR)
        return grant_fail_unclear(place, "--token or --lease-id", error);
    (void)command_reject(error, OUTCOME_LEASE_LOST,
                         "your lease on %s has ended, and it is leased to %s again; if "
                         "that grant is meant, name it with --token %llu",
                         call->resource, holder_label_of(lease).text,
                         (unsigned long long)json_u64(lease, "token"));
    command_hint(error, "apm2 lease get %s", call->resource);
    return error->err;
}

/* --holder and --token. The event carries the id that was found, so a lease that changes hands in
 * between is safe, too. */
static enum apm_err find_grant(struct lease_call *call, const struct lease_request *request,
                               const struct grant_place *place, struct command_error *error)
{
    json_t *lease = nullptr;
    enum apm_err err = lease_call_look(call, &lease, error);

    if (err != APM_OK)
        return err;

    if (lease == nullptr)
        err = command_reject(error, OUTCOME_LEASE_LOST, "%s is leased to nobody", call->resource);
    else if (!is_meant(call, request, lease))
        err = command_reject(error, OUTCOME_LEASE_LOST,
                             "%s is leased to %s with token %llu, which is not the grant "
                             "that you named",
                             call->resource, holder_label_of(lease).text,
                             (unsigned long long)json_u64(lease, "token"));
    if (err != APM_OK)
        command_advise(error, ABOUT_LEASE, call->resource);
    if (err != APM_OK && lease != nullptr && request->type == EVENT_LeaseReleased)
        recall_hint(call, json_text(lease, "holder"), json_text(lease, "id"), error);
    if (err == APM_OK && !request->has_token && request->lease_id == nullptr)
        err = check_own_run(call, place, lease, error);
    if (err == APM_OK)
        (void)snprintf(call->grant, sizeof(call->grant), "%s", json_text(lease, "id"));
    json_decref(lease);
    return err;
}

static enum apm_err name_grant(struct lease_call *call, const struct lease_request *request,
                               const struct grant_place *place, struct command_error *error)
{
    if (request->lease_id != nullptr)
        (void)snprintf(call->grant, sizeof(call->grant), "%s", request->lease_id);
    if (request->holder != nullptr || request->has_token)
        return find_grant(call, request, place, error);
    if (request->lease_id != nullptr)
        return APM_OK;
    enum grant_match match = grant_find(place, nullptr, call->grant);
    if (match == GRANT_FOUND)
        return APM_OK;
    if (match == GRANT_UNKNOWN)
        return ask_which(call, request, error);
    return grant_fail_unclear(place, "--token or --lease-id", error);
}

/* Also when no outcome came in time: the lease may still be granted. */
static void remember(const struct lease_call *call, const struct grant_place *place)
{
    bool is_open = lease_call_batch(call)->state == BATCH_UNDECIDED;
    bool is_held = lease_call_is_applied(call) && !lease_call_is_over(call);

    if ((is_held || is_open) && !grant_remember(place, call->grant, call->holder, is_open))
        tell_warning("%s", advice("the grant could not be remembered: give --lease-id %s to the "
                                  "commands that renew or release it",
                                  call->grant)
                               .text);
}

static void note_end(const struct lease_call *call, const struct grant_place *place)
{
    const struct batch *batch = lease_call_batch(call);
    bool is_lost = batch->state == BATCH_FINAL && batch->codes[0] == OUTCOME_LEASE_LOST;
    bool is_released = call->type == EVENT_LeaseReleased && lease_call_is_applied(call);

    if (is_lost || is_released)
        grant_note_end(place, call->grant);
}

/* A late outcome may come without the lease, which does not mean that there is none. */
static enum apm_err complete_outcome(struct lease_call *call, struct command_error *error)
{
    struct batch *batch = &call->batches.list[0];
    json_t *found = nullptr;

    if (!lease_call_is_applied(call) || call->type == EVENT_LeaseReleased ||
        batch->lease != nullptr)
        return APM_OK;
    if (lease_call_look(call, &found, error) != APM_OK) {
        (void)command_fail(error, APM_ERR_UNDECIDED,
                           "%s was applied at height %llu, but no node says how long the lease %s "
                           "lasts",
                           event_info(call->type)->name, (unsigned long long)batch->height,
                           call->grant);
        command_hint(error, "apm2 lease get %s", call->resource);
        return error->err;
    }
    struct apm2_lease lease = {.token = json_u64(found, "token"),
                               .expires_ms = json_u64(found, "expires_ms")};
    (void)snprintf(lease.holder, sizeof(lease.holder), "%s", json_text(found, "holder"));
    if (hex_decode(json_text(found, "id"), sizeof(lease.id), lease.id)) {
        batch->lease = mem_new(1, sizeof(lease));
        *batch->lease = lease;
    }
    json_decref(found);
    return APM_OK;
}

static enum apm_err submit(struct lease_call *call, const struct lease_request *request,
                           const struct grant_place *place, struct command_error *error)
{
    if (lease_call_submit(call, request->type, json_incref(request->payload), error) != APM_OK ||
        complete_outcome(call, error) != APM_OK)
        return error->err;
    if (request->type == EVENT_LeaseIssued)
        remember(call, place);
    else
        note_end(call, place);
    return lease_call_explain(call, error);
}

enum apm_err lease_submit(const struct target *target, const struct lease_request *request,
                          struct lease_call *ret_call, struct command_error *ret_error)
{
    const bool has_grant = request->type != EVENT_LeaseIssued;

    /* A node at its limit of connections serves a release as it does a renewal. */
    if (lease_call_open(target, request->resource, has_grant, ret_call, ret_error) != APM_OK)
        return ret_error->err;
    ret_call->holder = request->holder;
    const struct grant_place place =
        grant_place_of(&ret_call->submitter, ret_call->space, request->resource);
    if (has_grant && name_grant(ret_call, request, &place, ret_error) != APM_OK)
        return ret_error->err;
    /* Whoever got a lease by a command says with another that its work is done. Anybody else's work
     * may go on for a while. */
    if (request->type != EVENT_LeaseReleased || request->is_now ||
        grant_is_known(&place, ret_call->grant))
        return submit(ret_call, request, &place, ret_error);
    if (recall_submit(ret_call, ret_error) != APM_OK)
        return ret_error->err;
    if (!recall_is_done(ret_call))
        return lease_call_explain(ret_call, ret_error);
    (void)grant_remember(&place, ret_call->grant, "", true);
    return APM_OK;
}
