#include "services/consensus/authority/governance/observations.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/rules.h"
#include "common/pure/event/approval.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/state/validator_set.h"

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
        n += approvals_count(anchor->signatures, &validators->list[i].member.key, 1);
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
    /* A state that was merged by the rules 4 would lack the reports of the rules 5. */
    if (act->authority->rules >= RULES_LAWFUL_MERGE &&
        wire_decode_as(WIRE_sealed_cut, asked->cut, &(struct wire_sealed_cut){.horizon_ms = 0}) !=
            WIRE_OK)
        return OUTCOME_ANCHOR_OUTDATED;
    asked->signatures = span_of(nullptr, 0);
    newest->number = asked->number;
    newest->seq = act->number;
    newest->manifest = asked->manifest;
    newest->size = (uint32_t)event_payload_encode(EVENT_ObservationsAnchored, &payload,
                                                  newest->payload, sizeof(newest->payload));
    MUST(newest->size > 0);
    const struct hash key = hash_tagged("apm2/newest-anchor/1", nullptr, 0);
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
    for (uint32_t i = 0; authority->rules >= RULES_JOINT && i < authority->n_spaces; i++)
        if (authority->n_root_changes[i] > 0)
            codec_u64(codec, &authority->n_root_acts[i]);
}

static_assert(NAMESPACES_MAX <= SPACE_SET_MAX, "a set can hold all namespaces");

struct joint_spaces observations_joint_spaces(const struct authority *authority)
{
    struct joint_spaces joint = {.all.size = 0};

    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        const struct span name = name_span(&authority->spaces[space]);
        if (!member_space_is_joint(authority, space) || feed_share_of(name) != SHARE_TELEMETRY)
            continue;
        space_set_add(&joint.all, name);
        if (authority->n_root_changes[space] == authority->n_root_acts[space])
            space_set_add(&joint.founded, name);
    }
    return joint;
}

/* The signer's clock may be ahead. A thief of the former key can sign any stamp, so the allowance
 * also ends by this node's time. */
struct key observations_entitled_key(const struct authority *authority,
                                     const struct wire_signed_report *report, uint64_t time_ms)
{
    const uint32_t signer = actor_find(authority, &report->actor);

    if (signer == SLOT_NONE || !actor_is_rotated(authority, signer))
        return report->actor;
    const uint64_t rotated_ms = authority->actors[signer].rotated_at_ms;
    if (feed_hlc_ms(report->stamp) > rotated_ms + REPORT_AHEAD_MAX_MS ||
        time_ms > rotated_ms + REPORT_AGE_MAX_MS)
        return report->actor;
    return authority->actors[actor_find_newest(authority, &report->actor)].key;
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

/* ---- who pays ---- */

/* The oldest capability that covers the need, among those with a higher number than `after`. */
static uint32_t find_oldest(const struct authority *authority, const struct capability_need *need,
                            uint64_t after)
{
    const struct capability *all = authority->capabilities;
    uint32_t best = SLOT_NONE;

    for (uint32_t slot = actor_first(authority, need->actor, need->space); slot != SLOT_NONE;
         slot = all[slot].next_of_subject)
        if (all[slot].number > after &&
            (best == SLOT_NONE || all[slot].number < all[best].number) &&
            capability_covers(authority, slot, need))
            best = slot;
    return best;
}

static bool add_accounts(const struct capability *all, uint32_t slot, struct report_payer *payer)
{
    const uint32_t branch = all[slot].branch;

    for (; slot != SLOT_NONE; slot = all[slot].parent) {
        uint32_t at = 0;
        while (at < payer->n && all[payer->slots[at]].number < all[slot].number)
            at++;
        if ((slot != branch && all[slot].leases_max == 0) ||
            (at < payer->n && payer->slots[at] == slot))
            continue;
        if (payer->n == CLAIM_ACCOUNTS_MAX)
            return false;
        memmove(&payer->slots[at + 1], &payer->slots[at], (payer->n++ - at) * sizeof(slot));
        payer->slots[at] = slot;
    }
    return true;
}

/* Prefers capabilities that are newer than `after`. Returns the lowest number among those that it
 * has used, or 0 if there is none, or if the accounts are too many. */
static uint64_t choose_payer(const struct authority *authority,
                             const struct wire_signed_report *report, struct capability_need need,
                             uint64_t after, struct report_payer *ret_payer)
{
    const struct capability *all = authority->capabilities;
    uint32_t slot = SLOT_NONE;
    struct wire_reported item;
    uint64_t lowest = 0;

    *ret_payer = (struct report_payer){.origin = *actor_origin(authority, need.actor)};
    for (size_t cursor = 0; report_next(report, &cursor, &item);) {
        need.right = span_of(report_right(item.op), strlen(report_right(item.op)));
        need.resource = item.id;
        if (slot != SLOT_NONE && capability_covers(authority, slot, &need))
            continue;
        slot = find_oldest(authority, &need, after);
        if (slot == SLOT_NONE)
            slot = find_oldest(authority, &need, 0);
        else if (lowest == 0 || all[slot].number < lowest)
            lowest = all[slot].number;
        if (!add_accounts(all, slot, ret_payer))
            return 0;
    }
    return lowest;
}

uint32_t observations_payers(const struct authority *authority,
                             const struct wire_signed_report *report, uint64_t time_ms,
                             struct report_payer ret_payers[REPORT_PAYERS_MAX])
{
    const struct capability_need need = {.actor = actor_find(authority, &report->actor),
                                         .space = authority_space(authority, report->space),
                                         .time_ms = time_ms};
    uint64_t after = 0;
    uint32_t n = 0;

    while (n < REPORT_PAYERS_MAX && n < authority->actors[need.actor].n_capabilities &&
           (after = choose_payer(authority, report, need, after, &ret_payers[n])) != 0)
        n++;
    return n;
}

struct span observations_payer_encode(const struct authority *authority, const struct key *key,
                                      const struct report_payer *payer,
                                      uint8_t out[REPORT_PAYER_BYTES_MAX])
{
    uint8_t accounts[CLAIM_ACCOUNTS_MAX * sizeof(uint64_t)], quotas[sizeof(accounts)];
    uint8_t claim[CLAIM_BYTES_MAX];
    struct key owners[CLAIM_ACCOUNTS_MAX];
    const size_t size = payer->n * sizeof(uint64_t);

    for (uint32_t i = 0; i < payer->n; i++) {
        const struct capability *capability = &authority->capabilities[payer->slots[i]];
        u64_list_set(accounts, i, capability->number);
        u64_list_set(quotas, i, (uint64_t)capability->leases_max * OBSERVATION_BYTES_PER_LEASE);
        owners[i] = *actor_origin(authority, capability->subject);
    }
    const struct wire_report_payer record = {
        claim_encode(&(struct wire_author_claim){*key, payer->origin, span_of(accounts, size)},
                     claim),
        span_of(quotas, size), span_of(owners, payer->n * sizeof(*owners))};
    return span_of(out, wire_encode(WIRE_report_payer, &record, out, REPORT_PAYER_BYTES_MAX));
}

static bool stands_above(const struct capability *all, uint64_t account, uint32_t first)
{
    for (uint32_t own = first; own != SLOT_NONE; own = all[own].next_of_subject)
        for (uint32_t slot = own; slot != SLOT_NONE; slot = all[slot].parent)
            if (all[slot].number == account &&
                (slot == all[own].branch || all[slot].leases_max != 0))
                return true;
    return false;
}

bool observations_correct_claim(const struct authority *authority, struct span space,
                                struct wire_author_claim *claim)
{
    const uint32_t signer = actor_find(authority, &claim->key);

    if (signer == SLOT_NONE) {
        *claim = (struct wire_author_claim){.key = claim->key, .origin = claim->key};
        return false;
    }
    const uint32_t first = actor_first(authority, actor_find_newest(authority, &claim->key),
                                       authority_space(authority, space));
    claim->origin = *actor_origin(authority, signer);
    for (size_t i = 0; i < claim_n_accounts(claim); i++)
        if (!stands_above(authority->capabilities, u64_list_get(claim->accounts, i), first))
            claim->accounts.size = 0;
    return true;
}
