#include "services/consensus/authority/observations.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability.h"
#include "services/consensus/authority/validator.h"

const struct newest_anchor *observations_newest(const struct authority *authority)
{
    return authority->anchor;
}

bool observations_are_signed(const struct authority *authority,
                             const struct payload_ObservationsAnchored *anchor)
{
    const struct validators *validators = authority->validators;
    uint32_t n = 0;

    for (uint32_t i = 0; i < validators->n; i++)
        n += approvals_count(anchor->signatures, &validators->seats[i].member.key, 1);
    return n == anchor->signatures.size / APPROVAL_BYTES &&
           n >= (anchor->unanimous != 0 ? validators->n : quorum_size(validators->n));
}

/* Numbers may leap, because a recovery can cut anchors whose state the nodes still have. */
enum outcome observations_anchor(const struct act *act)
{
    union event_payload payload = {.ObservationsAnchored = act->payload->ObservationsAnchored};
    struct payload_ObservationsAnchored *asked = &payload.ObservationsAnchored;
    struct newest_anchor *newest = act->authority->anchor;
    uint8_t bytes[48];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    if (act->space != KERNEL_SPACE)
        return OUTCOME_BAD_PAYLOAD;
    if (asked->number <= newest->number || !hash_eq(&asked->follows, &newest->manifest))
        return OUTCOME_ANCHOR_OUTDATED;
    asked->signatures = span_of(NULL, 0);
    newest->number = asked->number;
    newest->seq = act->number;
    newest->manifest = asked->manifest;
    newest->size = (uint32_t)event_payload_encode(EVENT_ObservationsAnchored, &payload,
                                                  newest->payload, sizeof(newest->payload));
    MUST(newest->size > 0);
    const struct hash key = hash_tagged("apm2/newest-anchor/1", NULL, 0);
    const struct hash content = approval_content_of_anchor(asked);
    writer_u64(&writer, newest->seq);
    writer_bin(&writer, hash_span(&content));
    authority_put(act->authority, &key, &writer);
    return OUTCOME_APPLIED;
}

void observations_codec(struct codec *codec, struct authority *authority)
{
    struct newest_anchor *newest = authority->anchor;

    if (authority->rules < RULES_REPORTS)
        return;
    codec_u64(codec, &newest->number);
    codec_u64(codec, &newest->seq);
    codec_optional_hash(codec, &newest->manifest);
    codec_text(codec, newest->payload, &newest->size, sizeof(newest->payload));
}

/* The lowest quota from this capability up to its root. */
static uint64_t quota_of(const struct authority *authority, uint32_t slot)
{
    uint64_t lowest = UINT64_MAX;

    for (; slot != SLOT_NONE; slot = authority->capabilities[slot].parent) {
        uint64_t own =
            (uint64_t)authority->capabilities[slot].leases_max * OBSERVATION_BYTES_PER_LEASE;
        if (own != 0 && own < lowest)
            lowest = own;
    }
    return lowest;
}

/* Anybody can grant a key a capability, so a smaller quota must not replace a larger one. */
static uint32_t find_roomiest(const struct authority *authority, const struct capability_need *need)
{
    uint32_t best = SLOT_NONE;

    for (uint32_t slot = actor_first(authority, need->actor, need->space); slot != SLOT_NONE;
         slot = authority->capabilities[slot].next_of_subject)
        if (capability_covers(authority, slot, need) &&
            (best == SLOT_NONE || quota_of(authority, slot) > quota_of(authority, best)))
            best = slot;
    return best;
}

struct report_permit observations_permit(const struct authority *authority,
                                         const struct wire_signed_report *report, uint64_t time_ms)
{
    struct capability_need need = {.actor = actor_find(authority, &report->actor),
                                   .space = authority_space(authority, report->space),
                                   .time_ms = time_ms};
    uint64_t quota = UINT64_MAX;
    uint32_t slot = SLOT_NONE;
    struct wire_reported item;

    for (size_t cursor = 0; report_next(report, &cursor, &item);) {
        need.right = span_of(report_right(item.op), strlen(report_right(item.op)));
        need.resource = item.id;
        if (slot != SLOT_NONE && capability_covers(authority, slot, &need))
            continue;
        if (need.actor != SLOT_NONE && need.space != SLOT_NONE)
            slot = find_roomiest(authority, &need);
        if (slot == SLOT_NONE)
            return (struct report_permit){.denied = item};
        if (quota_of(authority, slot) < quota)
            quota = quota_of(authority, slot);
    }
    return (struct report_permit){.is_allowed = true, .quota = quota == UINT64_MAX ? 0 : quota};
}
