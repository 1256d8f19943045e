#include "services/anti-entropy/requests/room.h"

#include <inttypes.h>

/* Enough for a full report of removals, with a dozen rows each. */
constexpr int EXTRA_SEARCH_PAGES = 24;
/* Repeats may take this part of a quota beyond it. */
constexpr unsigned REPEATS_PART = 8;

static struct wire_state_entry row_at(struct merged_state *state, const struct entry_key *key)
{
    struct wire_state_entry row = {.total = 0};

    (void)cache_get(&state->live, entry_key_span(key), &row);
    return row;
}

struct wire_state_entry room_usage_of(struct merged_state *state, struct span space,
                                      const struct key *key)
{
    UNCLEARED struct entry_key at;

    entry_key_usage(&at, space, span_of(key->b, sizeof(key->b)));
    return row_at(state, &at);
}

/* ---- what a report takes ---- */

/* An amount also makes a sum, and a loser of once: has two rows. */
struct room room_at_most(const struct wire_signed_report *report)
{
    struct room room = {.of_quota = 0};
    struct wire_reported item;

    for (size_t cursor = 0; report_next(report, &cursor, &item);) {
        const struct wire_state_entry entry = merge_entry_of(report, &item);
        const bool has_two_rows =
            report_op_is_amount(item.op) || fold_rule_of(item.kind) == FOLD_ONCE;
        const uint64_t bytes = (has_two_rows ? 2 : 1) * entry_charged_bytes(&entry);
        room.of_quota += item.op != REPORT_REMOVE ? bytes : 0;
        room.of_share += bytes;
    }
    return room;
}

static bool has_same_payer(struct merged_state *state, const struct wire_state_entry *old,
                           const struct room_payer *payer)
{
    UNCLEARED struct entry_key key;
    struct wire_author_claim claim;

    entry_key_numbered(&key, RANGE_CLAIM, old->space, entry_claim_hash64(old));
    if (claim_decode(row_at(state, &key).value, &claim) && claim_n_accounts(&claim) > 0)
        return span_eq(claim.accounts, payer->claim.accounts);
    return span_eq(old->actor, span_of(payer->claim.origin.b, sizeof(payer->claim.origin.b)));
}

/* Under the rules 5, a put that loses is kept for possible removals, like every amount. */
static uint64_t room_of_write(struct merged_state *state, const struct wire_state_entry *entry,
                              const struct room_payer *payer)
{
    UNCLEARED struct entry_key key;

    if (state->slicer.merge.uses_rules_5 && report_op_is_amount(entry->op))
        return entry_charged_bytes(entry);
    entry_key_value(&key, entry);
    const struct wire_state_entry old = row_at(state, &key);
    const enum fold_rule rule = fold_rule_of(entry->kind);
    const uint64_t room = entry_charged_bytes(entry);
    const bool replaces = !state->slicer.merge.uses_rules_5 || rule == FOLD_LWW ||
                          (rule == FOLD_COUNTER && entry->total >= old.total);

    if (old.stamp == 0 || !replaces || !has_same_payer(state, &old, payer))
        return room;
    return room > entry_charged_bytes(&old) ? room - entry_charged_bytes(&old) : 0;
}

/* The key of a write or of its request id, or the prefix that a removal searches. */
static void key_of_item(struct entry_key *key, const struct wire_signed_report *report,
                        const struct wire_state_entry *entry, uint32_t index)
{
    if (entry->op == REPORT_REMOVE && entry->value.size == 0)
        entry_key_object(key, RANGE_VALUE, entry);
    else if (report_op_is_amount(entry->op) && report_has_request_id(report))
        merge_request_key(key, *entry, index);
    else
        entry_key_value(key, entry);
}

static void add_write(struct merged_state *state, const struct wire_state_entry *entry,
                      const struct entry_key *key, const struct room_payer *payer,
                      struct room *room)
{
    const struct wire_state_entry old = row_at(state, key);
    const uint64_t bytes = room_of_write(state, entry, payer);
    const bool is_amount = report_op_is_amount(entry->op);

    room->of_quota += bytes;
    room->of_share += is_amount ? entry_charged_bytes(entry) : bytes;
    room->has_amounts |= is_amount;
    room->only_repeats &= bytes == 0 || (is_amount ? key->bytes[0] == RANGE_KEPT && old.stamp != 0
                                                   : span_eq(old.value, entry->value));
}

/* A removal that frees an entry needs no room, so that a full share can be emptied. */
struct room room_needed(struct merged_state *state, const struct wire_signed_report *report,
                        const struct room_payer *payer)
{
    const struct entry_map map = cache_map(&state->live);
    UNCLEARED struct entry_key key, found;
    struct room room = {.only_repeats = true};
    struct wire_reported item;

    state->live.n_search_pages = -EXTRA_SEARCH_PAGES;
    for (uint32_t pass = 0; pass < 2; pass++) {
        size_t cursor = 0;
        for (uint32_t i = 0; report_next(report, &cursor, &item); i++) {
            struct wire_state_entry entry = merge_entry_of(report, &item);
            entry.actor.data = payer->claim.origin.b;
            key_of_item(&key, report, &entry, i);
            found.size = 0;
            if (pass == 0)
                (item.op == REPORT_REMOVE ? map.expect_search : map.expect)(map.context,
                                                                            entry_key_span(&key));
            else if (item.op != REPORT_REMOVE)
                add_write(state, &entry, &key, payer, &room);
            else if (map.search(map.context, entry_key_span(&key), report->stamp, &found) !=
                     SEARCH_FOUND)
                room.of_share += entry_charged_bytes(&entry);
        }
    }
    cache_trim(&state->live);
    return room;
}

/* ---- what is left ---- */

/* Entries from before the rules 5, and those of unconfirmed claims, are counted by their keys. */
static struct room usage_of_account(struct merged_state *state, struct span space,
                                    const struct room_payer *payer, size_t index)
{
    const struct wire_author_claim *claim = &payer->claim;
    uint64_t of_keys = room_usage_of(state, space, &claim->key).total;
    UNCLEARED struct entry_key key;

    if (claim_n_accounts(claim) == 0)
        return (struct room){.of_quota = of_keys, .of_share = of_keys};
    const struct key *owner = (const struct key *)(const void *)payer->record.owners.data + index;
    if (!key_eq(&claim->origin, &claim->key))
        of_keys += room_usage_of(state, space, &claim->origin).total;
    if (!key_eq(owner, &claim->origin))
        of_keys += room_usage_of(state, space, owner).total;
    entry_key_numbered(&key, RANGE_ACCOUNT, space, u64_list_get(claim->accounts, index));
    const struct wire_state_entry account = row_at(state, &key);
    return (struct room){.of_quota = of_keys + account.total,
                         .of_share = of_keys + account.total + account.count};
}

static enum apm_err check_quotas(struct merged_state *state, struct span space,
                                 const struct room_payer *payer, struct room room,
                                 struct error_detail *detail)
{
    const size_t n = claim_n_accounts(&payer->claim);

    for (size_t i = n > 0 ? n : 1; i-- > 0;) {
        const uint64_t own = n > 0 ? u64_list_get(payer->record.quotas, i) : payer->key_quota;
        const uint64_t quota = own != 0 && own < state->config.quota ? own : state->config.quota;
        const uint64_t used = usage_of_account(state, space, payer, i).of_quota;
        if (used + room.of_quota <= quota + (room.only_repeats ? quota / REPEATS_PART : 0))
            continue;
        return explain(detail, APM_ERR_QUOTA,
                       "%" PRIu64 " more bytes do not fit: %s %" PRIu64 " of %" PRIu64
                       " (see apm2 observe usage). Remove values, or %s%s",
                       room.of_quota,
                       n > 0 ? "the keys that share this quota use" : "this key uses", used, quota,
                       quota == state->config.quota
                           ? "raise observation_quota on every node"
                           : "get a capability under a larger --leases-max",
                       n > 0 && room.has_amounts
                           ? ". Additions count for 6 min, or observation_horizon if a node is away"
                           : "");
    }
    return APM_OK;
}

/* Any node that has carried an entry may come to be charged for it, so all of a tenant's entries
 * are held against this node's share. The rules 4 do not say whose a tombstone is. */
static bool fits_share(struct merged_state *state, struct span space,
                       const struct room_payer *payer, struct room room)
{
    UNCLEARED struct entry_key key;
    uint64_t taken = usage_of_account(state, space, payer, 0).of_share;

    entry_key_usage(&key, span_of(state->config.name, strlen(state->config.name)),
                    span_of(nullptr, 0));
    const uint64_t carried = row_at(state, &key).total;
    if (claim_n_accounts(&payer->claim) == 0 && room.of_share > room.of_quota && carried > taken)
        taken = carried;
    return feed_share_admits(state->config.share,
                             (carried > taken ? carried : taken) + room.of_share, taken);
}

enum apm_err room_check(struct merged_state *state, struct span space,
                        const struct room_payer *payer, struct room room,
                        struct error_detail *ret_detail)
{
    const enum apm_err err =
        room.of_quota > 0 ? check_quotas(state, space, payer, room, ret_detail) : APM_OK;

    if (err != APM_OK || room.of_share == 0 || fits_share(state, space, payer, room))
        return err;
    return explain(ret_detail, APM_ERR_BUSY, FEED_SHARE_TAKEN_TEXT);
}
