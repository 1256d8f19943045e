#include "services/cli/lease/lease_submit.h"

#include <stdio.h>

#include "common/platform/os/mem.h"
#include "common/pure/event/outcome.h"
#include "services/cli/lease/grant_memory.h"
#include "services/cli/lease/recall.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"

/* Somebody else's, as it seems, or a running program's: who it is, and how to name the grant. */
static enum apm_err ask_which(const struct lease_call *call, struct command_error *error)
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
    command_hint(error, "apm2 %-s %s --lease-id %s%-s%-s", call->invocation->command->words,
                 call->resource, json_string_value(json_object_get(lease, "id")),
                 call->invocation->option[OPTION_ttl] != nullptr ? " --ttl TIME" : "",
                 has_option(call->invocation, OPTION_now) ? " --now" : "");
    json_decref(lease);
    return error->err;
}

/* With --now, a holder's name also means the lease that keeps its place after a recall. A token or
 * an id cannot: that lease does not say which grant it has replaced. */
static bool is_holder_meant(const struct invocation *invocation, const char *holder)
{
    const char *named = invocation->option[OPTION_holder];

    return named == nullptr || strcmp(named, holder) == 0 ||
           (has_option(invocation, OPTION_now) && recall_is_of(holder, named));
}

static bool is_meant(const struct lease_call *call, const json_t *lease, uint64_t token)
{
    return is_holder_meant(call->invocation, json_text(lease, "holder")) &&
           (!has_option(call->invocation, OPTION_token) || token == json_u64(lease, "token")) &&
           (call->grant[0] == 0 || strcmp(call->grant, json_text(lease, "id")) == 0);
}

/* A later run may have the same holder, so that name alone means this run's grant, if it has one.
 */
static enum apm_err check_own_run(const struct lease_call *call, const struct grant_place *place,
                                  const json_t *lease, struct command_error *error)
{
    char own[GRANT_ID_BYTES];

    if (has_option(call->invocation, OPTION_token) || call->grant[0] != 0)
        return APM_OK;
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
static enum apm_err find_grant(struct lease_call *call, enum event_type type,
                               const struct grant_place *place, struct command_error *error)
{
    json_t *lease = nullptr;
    uint64_t token = 0;
    enum apm_err err =
        parse_u64(call->invocation, OPTION_token, (struct bounds){0, INT64_MAX}, &token, error);
    if (err == APM_OK)
        err = lease_call_look(call, &lease, error);
    if (err != APM_OK)
        return err;

    if (lease == nullptr)
        err = command_reject(error, OUTCOME_LEASE_LOST, "%s is leased to nobody", call->resource);
    else if (!is_meant(call, lease, token))
        err = command_reject(error, OUTCOME_LEASE_LOST,
                             "%s is leased to %s with token %llu, which is not the grant "
                             "that you named",
                             call->resource, holder_label_of(lease).text,
                             (unsigned long long)json_u64(lease, "token"));
    if (err != APM_OK)
        command_advise(error, ABOUT_LEASE, call->resource);
    if (err != APM_OK && lease != nullptr && type == EVENT_LeaseReleased)
        recall_hint(call, json_text(lease, "holder"), json_text(lease, "id"), error);
    if (err == APM_OK)
        err = check_own_run(call, place, lease, error);
    if (err == APM_OK)
        (void)snprintf(call->grant, sizeof(call->grant), "%s", json_text(lease, "id"));
    json_decref(lease);
    return err;
}

static enum apm_err name_grant(struct lease_call *call, enum event_type type,
                               const struct grant_place *place, struct command_error *error)
{
    const char *given = call->invocation->option[OPTION_lease_id];
    struct hash_text id;

    if (given != nullptr) {
        if (parse_hash(given, "--lease-id", &id, error) != APM_OK)
            return error->err;
        memcpy(call->grant, id.text, sizeof(id.text));
    }
    if (has_option(call->invocation, OPTION_holder) || has_option(call->invocation, OPTION_token))
        return find_grant(call, type, place, error);
    if (given != nullptr)
        return APM_OK;
    enum grant_match match = grant_find(place, nullptr, call->grant);
    if (match == GRANT_FOUND)
        return APM_OK;
    if (match == GRANT_UNKNOWN)
        return ask_which(call, error);
    return grant_fail_unclear(place, "--token or --lease-id", error);
}

/* Also when no outcome came in time: the lease may still be granted. */
static void remember(const struct lease_call *call, const struct grant_place *place)
{
    bool is_open = lease_call_batch(call)->state == BATCH_UNDECIDED;
    bool is_held = lease_call_is_applied(call) && !lease_call_is_over(call);

    if ((is_held || is_open) &&
        !grant_remember(place, call->grant, call->invocation->option[OPTION_holder], is_open))
        (void)fprintf(stderr,
                      "apm2: the grant could not be remembered: give --lease-id %s to the "
                      "commands that renew or release it\n",
                      call->grant);
}

static void note_end(const struct lease_call *call, const struct grant_place *place)
{
    const struct batch *batch = lease_call_batch(call);
    bool is_lost = batch->state == BATCH_FINAL && batch->codes[0] == OUTCOME_LEASE_LOST;
    bool is_released = call->type == EVENT_LeaseReleased && lease_call_is_applied(call);

    if (is_lost || is_released)
        grant_note_end(place, call->grant);
}

/* Whoever got a lease by a command says with another that its work is done. Anybody else's work may
 * go on for a while. */
static bool may_be_in_use(const struct lease_call *call, const struct grant_place *place)
{
    return !has_option(call->invocation, OPTION_now) && !grant_is_known(place, call->grant);
}

static int recall(struct lease_call *call, const struct grant_place *place)
{
    struct command_error error = {0};

    if (recall_submit(call, &error) != APM_OK)
        return say_error(call->invocation, &error);
    if (!recall_is_done(call))
        return lease_call_report(call);
    (void)grant_remember(place, call->grant, "", true);
    return recall_report(call);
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

static int submit(struct lease_call *call, const struct grant_place *place, enum event_type type,
                  json_t *payload)
{
    struct command_error error = {0};

    if (lease_call_submit(call, type, json_incref(payload), &error) != APM_OK ||
        complete_outcome(call, &error) != APM_OK)
        return say_error(call->invocation, &error);
    if (type == EVENT_LeaseIssued)
        remember(call, place);
    else
        note_end(call, place);
    int code = lease_call_report(call);
    submit_say_request(call->invocation, &call->session, lease_call_batch(call));
    return code;
}

int lease_submit(const struct invocation *invocation, enum event_type type, json_t *payload)
{
    struct lease_call call;
    struct command_error error = {0};
    int code;

    if (lease_call_open(invocation, type != EVENT_LeaseIssued, &call, &error) != APM_OK) {
        json_decref(payload);
        return say_error(invocation, &error);
    }
    struct grant_place place = grant_place_of(&call.session.plan, call.space, call.resource);
    if (type != EVENT_LeaseIssued && name_grant(&call, type, &place, &error) != APM_OK)
        code = say_error(invocation, &error);
    else if (type == EVENT_LeaseReleased && may_be_in_use(&call, &place))
        code = recall(&call, &place);
    else
        code = submit(&call, &place, type, payload);
    json_decref(payload);
    lease_call_close(&call);
    return code;
}
