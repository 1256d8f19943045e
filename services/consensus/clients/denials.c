#include "services/consensus/clients/denials.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/object/object_edit.h"

bool denial_limit_take(struct denial_limit *limit, uint64_t now_ms, uint32_t *ret_n_skipped)
{
    if (now_ms >= limit->until_ms) {
        limit->until_ms = now_ms + DENIALS_PERIOD_MS;
        limit->n_logged = 0;
    }
    if (limit->n_logged == DENIALS_PER_PERIOD) {
        limit->n_skipped++;
        return false;
    }
    limit->n_logged++;
    *ret_n_skipped = limit->n_skipped;
    limit->n_skipped = 0;
    return true;
}

void denials_log(struct denials *denials, const struct authority *authority,
                 const struct denial *denial)
{
    struct denial_limit *limit = &denials->unverified;
    uint32_t n_skipped;

    if (denial->is_verified)
        limit = &denials->tenants[authority_branch_of(authority, denial->key) %
                                  N_ELEMENTS(denials->tenants)];
    if (!denial_limit_take(limit, clock_mono_ms(), &n_skipped))
        return;
    const struct joint_name member = authority_member_of_key(authority, denial->space, denial->key);
    LOG_INFO("request_denied", F_HEX("key", span_of(denial->key->b, sizeof(denial->key->b))),
             F_BOOL("verified", denial->is_verified), F_STR("member", member.text),
             F_SPAN("namespace", denial->space), F_SPAN("request", denial->request),
             F_SPAN("resource", denial->resource), F_STR("why", denial->why),
             F_U64("skipped", n_skipped));
}

/* The `resource` of a lease event, a definition or a step, or the first name of a transaction. */
static struct span find_resource(const struct wire_event *event)
{
    const enum event_type type = event_type_of(event->type);
    struct reader reader = reader_of(event->payload);
    UNCLEARED union event_payload payload;

    if (event_has_edits(type) &&
        event_payload_decode(type, event->payload, &payload).verdict == PAYLOAD_OK) {
        UNCLEARED struct object_edits edits;
        object_edits_reopen(payload.ObjectsChanged.changes, &edits);
        return edits.n > 0 ? edits.list[0].name : log_text("");
    }
    for (uint32_t n = reader_map(&reader, EVENT_LIST_MAX); n > 0; n--) {
        if (span_eq(reader_str(&reader, ID_BYTES_MAX), log_text("resource")))
            return reader_str(&reader, EVENT_RESOURCE_MAX);
        reader_skip(&reader, EVENT_DEPTH_MAX);
    }
    return log_text("");
}

static bool is_denial(enum outcome code)
{
    return code == OUTCOME_NO_RIGHT || code == OUTCOME_UNKNOWN_ACTOR ||
           code == OUTCOME_KEY_ROTATED_AWAY || code == OUTCOME_VOTE_NOT_APPROVER ||
           code == OUTCOME_VOTE_REVOKED || code == OUTCOME_NAME_NOT_ALLOWED ||
           code == OUTCOME_NOT_APPROVED || code == OUTCOME_ACTS_ALTERED;
}

void denials_log_bundle(struct denials *denials, const struct authority *authority,
                        const struct bundle_view *bundle, const struct authority_refusal *refusal,
                        bool is_verified)
{
    struct denial denial = {&bundle->body.actor, is_verified, bundle->body.space,
                            .why = outcome_name((uint8_t)refusal->code)};
    const uint32_t position = refusal->event < bundle->events.n ? refusal->event : 0;
    struct span bytes = {nullptr, 0};
    struct wire_event event;
    size_t cursor = 0;

    if (!is_denial(refusal->code))
        return;
    for (uint32_t i = 0; i <= position; i++)
        (void)blobs_next(&bundle->events, &cursor, &bytes);
    if (wire_decode_as(WIRE_event, bytes, &event) == WIRE_OK) {
        denial.request = event.type;
        /* A stranger must not make the node decode its payloads. */
        if (is_verified)
            denial.resource = find_resource(&event);
    }
    denials_log(denials, authority, &denial);
}
