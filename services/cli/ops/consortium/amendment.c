/* Decodes an amendment's JSON payload as the validators would, checks it against the snapshot,
 * and passes it to the forecast. */
#include "services/cli/ops/consortium/amendment.h"

#include <stdlib.h>

#include "common/platform/json/event_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "services/cli/ops/lease/lease_text.h"

/* An amendment that narrows a capability is rejected if the capability has more descendants than
 * `descendants_max`. We ask for at least this many, because logins may add descendants before the
 * amendment is executed. */
constexpr unsigned DESCENDANTS_PAID_MIN = 256;

static enum apm_err refuse(enum outcome outcome, const char *id, struct command_error *error)
{
    return command_reject(error, (uint8_t)outcome, "%s: %s", id, outcome_text((uint8_t)outcome));
}

/* Repeats those checks of the validators that do not depend on the signer, so that a dry run
 * reports the same rejections. If they pass, it finishes the forecast. */
static enum apm_err predict(struct forecast *forecast,
                            const struct payload_CapabilityAmended *amendment,
                            const struct snapshot_capability *capability,
                            struct command_error *error)
{
    const struct snapshot_capability *parent =
        snapshot_find(forecast->snapshot, capability->parent);

    if (parent == nullptr)
        return command_reject(error, OUTCOME_CAPABILITY_NOT_OWNER,
                              "%s is a root, which cannot be amended", capability->id);
    const struct capability_terms *parent_terms = &forecast_of(forecast, parent)->terms;
    struct capability_terms amended = forecast_of(forecast, capability)->terms;
    if (!capability_terms_amend(&amended, amendment, parent_terms, clock_wall_ms()))
        return command_fail(error, APM_ERR_USAGE, "--right: expected names like lease/issue");
    if (!capability_terms_cover(parent_terms, &amended)) {
        char end[LEASE_TIME_BYTES] = "";
        if (parent->expires_ms != 0)
            lease_time_text(parent->expires_ms, end);
        (void)command_reject(error, OUTCOME_CAPABILITY_NOT_SUBSET,
                             "the parent %s allows only %s below \"%s\"%s%s%s%s", parent->id,
                             parent->terms.rights, parent->terms.prefix,
                             parent->expires_ms != 0 ? ", until " : "", end,
                             parent_terms->lease_ttl_max_ms != 0 ? ", and leases of at most " : "",
                             parent_terms->lease_ttl_max_ms != 0
                                 ? duration_exactly(parent_terms->lease_ttl_max_ms).text
                                 : "");
        command_advise(error, ABOUT_AMENDMENT, nullptr);
        return APM_ERR_REJECTED;
    }
    forecast_amend(forecast, capability, &amended, amendment->descendants_max);
    /* Only an amendment by T0 ends the descendants in this case. An actor's amendment is
     * rejected. */
    if (forecast_of(forecast, capability)->ends_all_below) {
        (void)refuse(OUTCOME_CAPABILITY_TOO_MANY, capability->id, error);
        command_hint(error, "revoke some of its %llu descendants first, until %llu are left",
                     (unsigned long long)capability->n_below,
                     (unsigned long long)amendment->descendants_max);
        return APM_ERR_REJECTED;
    }
    forecast_finish(forecast);
    return APM_OK;
}

/* event_json_parse needs the digest of the event's schema. This event is never sent, so zero will
 * do. */
static bool zero_schema_digest(const void *context, enum event_type type, struct hash *ret_digest)
{
    (void)context, (void)type;
    *ret_digest = (struct hash){{0}};
    return true;
}

/* Converts the JSON payload to its struct, by encoding it as an event in `draft` and decoding that.
 * The result points into `draft`. */
static enum apm_err decode(json_t *payload, struct event_draft *draft,
                           union event_payload *ret_payload, struct command_error *error)
{
    char *line = json_into_text(
        json_pack("{s:s, s:O}", "type", "CapabilityAmended", "payload", payload), JSON_COMPACT);
    struct error_detail detail = {""};
    const enum apm_err err = event_json_parse(
        log_text(line), &(struct event_json_context){.schema_of = zero_schema_digest}, draft,
        &detail);
    struct wire_event record;

    free(line);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    MUST(wire_decode_as(WIRE_event, span_of(draft->bytes, draft->size), &record) == WIRE_OK &&
         event_payload_decode(draft->type, record.payload, ret_payload).verdict == PAYLOAD_OK);
    return APM_OK;
}

enum apm_err amendment_predict(struct forecast *forecast, json_t *payload,
                               struct command_error *error)
{
    const struct snapshot *snapshot = forecast->snapshot;
    const char *id = json_text(payload, "capability_id");
    const struct snapshot_capability *capability = snapshot_find(snapshot, id);

    if (capability == nullptr || !capability->is_live)
        return capability == nullptr
                   ? refuse(OUTCOME_CAPABILITY_NOT_FOUND, id, error)
                   : command_fail(error, APM_ERR_REJECTED,
                                  "%s has ended, and cannot be amended; grant it again",
                                  capability->id);
    json_set_u64(payload, "descendants_max",
                 forecast_descendants_max(capability->n_below, DESCENDANTS_PAID_MIN,
                                          snapshot->block_cost_max));
    struct event_draft *draft = mem_new(1, sizeof(*draft));
    union event_payload amendment = {.CapabilityAmended = {.descendants_max = 0}};
    if (decode(payload, draft, &amendment, error) == APM_OK)
        (void)predict(forecast, &amendment.CapabilityAmended, capability, error);
    free(draft);
    return error->err;
}
