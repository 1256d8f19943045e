/* Counts the witnesses of each report in a joint namespace, and gives merge.c the verdict on each
 * copy. witness.h describes a report's states.
 *
 * All rows of the state share one struct (entry.h). A report's row in RANGE_REPORT holds no
 * observation, so it gives these fields other meanings:
 *
 *   seen    the hash64 of each of the report's carriers
 *   value   the first claim, or later the confirmed one
 *   count   a bitmask: bit i is set if carrier i of `seen` has made that claim
 *   total   a bitmask of enum report_flag
 *
 * Each other claim is counted in a row of the same form, whose key is extended by the claim's
 * hash. */
#include "common/pure/observe/witness.h"

#include "common/pure/base/hash.h"
#include "common/pure/observe/claim.h"
#include "common/pure/observe/merge.h"
#include "common/pure/observe/merge_rows.h"

/* A row's `count` has one bit for each carrier. */
constexpr unsigned CARRIERS_MAX = 64;
/* A `writer` that names no client. It only has to differ from 0, which means a node's own write. */
constexpr uint64_t SOME_CLIENT = 1;

enum report_flag {
    FLAG_CONFIRMED = 1,
    FLAG_MERGED = 2,
    FLAG_ONLY_REPLACES = 4, /* it has only last values and totals; set with FLAG_MERGED */
    FLAG_SHOWN = 8,         /* the live state has the writes of this node's unconfirmed copy */
};

/* A row of RANGE_REPORT while it is being updated. `carriers` is the buffer for its new `seen`. */
struct tally {
    struct entry_key key;
    struct wire_state_entry row;
    uint8_t carriers[CARRIERS_MAX * sizeof(uint64_t)];
};

static void key_of_report(struct entry_key *key, uint64_t stamp, const struct hash *id)
{
    entry_key_start(key, RANGE_REPORT);
    entry_key_number(key, stamp);
    entry_key_add(key, hash_span(id));
}

static bool has_flag(const struct wire_state_entry *row, enum report_flag flag)
{
    return (row->total & (uint64_t)flag) != 0;
}

static size_t count_carriers(const struct wire_state_entry *row)
{
    return row->seen.size / sizeof(uint64_t);
}

static size_t find_carrier(const struct wire_state_entry *row, uint64_t hash64)
{
    size_t at = 0;

    while (at < count_carriers(row) && u64_list_get(row->seen, at) != hash64)
        at++;
    return at;
}

static struct wire_state_entry new_row(const struct report_copy *copy)
{
    return (struct wire_state_entry){.space = copy->record->space,
                                     .carrier = copy->record->author,
                                     .stamp = copy->carried->report.stamp};
}

/* Makes the report's author pay for the row, as well as the carrier. The paying claim is stored in
 * `place`, where entry_claim_hash64 finds it, provided that the row has a `writer`. The claim must
 * be confirmed, or this node's own. */
static void charge_author(struct wire_state_entry *row, const struct report_copy *copy)
{
    row->actor = span_of(copy->carried->report.actor.b, sizeof(struct key));
    row->writer = SOME_CLIENT;
    row->place = claim_hash64(copy->claim);
}

/* ---- counting ---- */

/* Reads the row at the tally's key, and adds the copy's carrier to it. The caller stores the
 * row. */
static void add_copy(const struct merge *merge, struct tally *tally, const struct report_copy *copy)
{
    struct wire_state_entry *row = &tally->row;

    if (!merge_get(merge, &tally->key, row)) {
        *row = new_row(copy);
        row->value = copy->claim;
    }
    const size_t at = find_carrier(row, copy->carrier_hash64);
    if (at == CARRIERS_MAX)
        return;
    if (at == count_carriers(row)) {
        for (size_t i = 0; i < at; i++)
            u64_list_set(tally->carriers, i, u64_list_get(row->seen, i));
        u64_list_set(tally->carriers, at, copy->carrier_hash64);
        row->seen = span_of(tally->carriers, row->seen.size + sizeof(uint64_t));
    }
    if (span_eq(row->value, copy->claim))
        row->count |= UINT64_C(1) << at;
}

/* True if f + 1 validators have made the row's claim. Former validators do not count, because the
 * faulty nodes of different epochs could add up to f + 1. */
static bool has_enough(const struct merge *merge, const struct wire_state_entry *row)
{
    uint32_t n = 0;

    for (size_t i = 0; i < count_carriers(row); i++)
        n += (row->count >> i & 1) != 0 && merge_is_validator(merge, u64_list_get(row->seen, i));
    return n >= merge_witnesses_needed(merge);
}

/* Counts the copy in the report's row, and also in a row of its own if its claim differs from that
 * row's. Returns true if the copy's claim has enough witnesses now. */
static bool count_copy(struct merge *merge, struct tally *tally, const struct report_copy *copy)
{
    add_copy(merge, tally, copy);
    if (span_eq(tally->row.value, copy->claim))
        return has_enough(merge, &tally->row);

    const struct hash digest = hash_bytes(copy->claim);
    struct tally other = {.key = tally->key};
    entry_key_add(&other.key, hash_span(&digest));
    add_copy(merge, &other, copy);
    merge_store(merge, &other.key, &other.row);
    return has_enough(merge, &other.row);
}

/* ---- reports that were signed twice ---- */

/* True if signing the report again would double its amounts, because no request id ties the two
 * versions together. */
static bool may_count_twice(const struct carried *carried)
{
    return carried->summary.has_amounts && !report_has_request_id(&carried->report);
}

/* Builds a key in RANGE_REPORT from everything in the report except its signing key and its
 * signature. The encoded report has the namespace, the signing key, and then the rest, which begins
 * with `instance`. entry_leaf serves only as a hash of two byte strings here. */
static void key_of_content(struct entry_key *key, const struct carried *carried)
{
    const uint8_t *after_key = carried->report.instance.data;
    const uint8_t *signature = carried->bytes.data + carried->bytes.size - sizeof(struct sig);
    const struct hash digest =
        entry_leaf(carried->report.space, span_of(after_key, (size_t)(signature - after_key)));

    key_of_report(key, carried->report.stamp, &digest);
}

/* Returns the report id from which the amounts get their sources.
 *
 * After a key rotation, the nodes refuse a report by the former key, and the client signs it again
 * with the new one. A lying node may still carry the first version, and the others then endorse it.
 * So a row under key_of_content remembers the id of the version that was merged first. Both
 * versions use that id, and their amounts count once. */
static struct hash find_amounts_id(struct merge *merge, const struct report_copy *copy)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry row;

    if (!may_count_twice(copy->carried))
        return copy->carried->id;
    key_of_content(&key, copy->carried);
    if (!merge_get(merge, &key, &row)) {
        row = new_row(copy);
        row.source = copy->carried->id;
        charge_author(&row, copy);
        merge_replace(merge, &key, &row, nullptr);
    }
    return row.source;
}

/* ---- reports that may have been forgotten ---- */

/* True if the report has only last values and running totals, which replace what is stored. The
 * summary's `accumulates` covers all other items: amounts, but also removals, members of sets and
 * first values. */
static bool only_replaces(const struct carried *carried)
{
    return !carried->summary.accumulates;
}

/* True if a report with this stamp is so old that its row may have been dropped early. */
static bool may_be_forgotten(const struct merge *merge, uint64_t stamp)
{
    return feed_hlc_ms(stamp) + WITNESS_MEMORY_MS < merge->now_ms;
}

bool witness_is_outdated(const struct merge *merge, const struct wire_state_entry *row)
{
    return has_flag(row, FLAG_ONLY_REPLACES) && may_be_forgotten(merge, row->stamp);
}

/* True for an old report that cannot change any value, because each of its items has a stored value
 * with at least that stamp and running total. (These rows are observations, so `total` is a number
 * here.) It may be a replay of a report whose row has expired, so it is neither kept for
 * endorsement nor put on the late list. The first pass only prefetches. */
static bool is_superseded(struct merge *merge, const struct report_copy *copy)
{
    const struct wire_signed_report *report = &copy->carried->report;
    UNCLEARED struct entry_key key;
    struct wire_author_claim claim;
    struct wire_reported item;

    if (!only_replaces(copy->carried) || !may_be_forgotten(merge, report->stamp) ||
        !claim_decode(copy->claim, &claim))
        return false;
    merge->budget -= report->items.n;
    for (uint32_t pass = 0; pass < 2; pass++) {
        size_t cursor = 0;
        for (uint64_t stamp = report->stamp; report_next(report, &cursor, &item); stamp++) {
            struct wire_state_entry entry = merge_entry_of(report, &item), value;
            entry.actor.data = claim.origin.b; /* running totals are stored by origin */
            entry_key_value(&key, &entry);
            merge_expect(merge, &key);
            if (pass == 1 && (!merge_get(merge, &key, &value) || value.stamp < stamp ||
                              value.total < entry.total))
                return false;
        }
    }
    return true;
}

/* ---- copies ---- */

bool witness_applies(const struct merge *merge, const struct carried *carried)
{
    return space_set_has(&merge->ever_joint, carried->report.space) &&
           !key_is_zero(&carried->report.actor);
}

void witness_prefetch(const struct merge *merge, const struct report_copy *copy)
{
    UNCLEARED struct entry_key key;

    key_of_report(&key, copy->carried->report.stamp, &copy->carried->id);
    merge_expect(merge, &key);
    pending_prefetch(merge, copy);
    if (may_count_twice(copy->carried)) {
        key_of_content(&key, copy->carried);
        merge_expect(merge, &key);
    }
}

/* Handles a copy of a report that is not confirmed yet. If it brings the last missing witness, the
 * result is COPY_CONFIRMS, and merge.c merges the items. Otherwise the copy waits. */
static enum copy_effect take_unconfirmed(struct merge *merge, struct tally *tally,
                                         const struct report_copy *copy)
{
    struct wire_state_entry *row = &tally->row;
    const bool is_confirmed = count_copy(merge, tally, copy);

    if (is_confirmed) {
        pending_resolve(merge, copy->carried, row->seen);
        row->total |= FLAG_CONFIRMED;
        row->value = copy->claim;
        charge_author(row, copy);
    } else if (!is_superseded(merge, copy)) {
        pending_keep(merge, copy);
    }
    merge_store(merge, &tally->key, row);
    if (is_confirmed)
        return COPY_CONFIRMS;
    return copy->carrier_hash64 == merge->self ? COPY_IS_SHOWN : COPY_IS_SKIPPED;
}

/* A report that arrived while its namespace was joint still needs its witnesses afterwards. */
struct copy_verdict witness_take(struct merge *merge, const struct report_copy *copy)
{
    const struct wire_signed_report *report = &copy->carried->report;
    /* After each anchor, pending_show_own merges this node's waiting copies into the live state
     * again. They come from stored rows and not from a feed, so they add no witness. */
    const bool is_shown_again = copy->carried->is_from_state;
    enum copy_effect effect;
    UNCLEARED struct tally tally;

    key_of_report(&tally.key, report->stamp, &copy->carried->id);
    const bool is_known = merge_get(merge, &tally.key, &tally.row) || is_shown_again;
    if (!is_known && !space_set_has(&merge->joint, report->space))
        effect = COPY_COUNTS; /* no longer joint, so the items are merged without witnesses */
    else if (feed_hlc_ms(report->stamp) < merge->horizon_ms)
        effect = COPY_IS_LATE;
    else if (is_shown_again)
        effect = COPY_IS_SHOWN;
    else if (!has_flag(&tally.row, FLAG_CONFIRMED))
        effect = take_unconfirmed(merge, &tally, copy);
    else if (has_flag(&tally.row, FLAG_MERGED) || !span_eq(tally.row.value, copy->claim))
        effect = COPY_IS_SKIPPED;
    else
        effect = COPY_CONFIRMS; /* an earlier copy confirmed it, but its merge did not finish */
    if (effect != COPY_CONFIRMS && effect != COPY_IS_SHOWN)
        return (struct copy_verdict){.effect = effect};
    return (struct copy_verdict){effect, has_flag(&tally.row, FLAG_SHOWN),
                                 find_amounts_id(merge, copy)};
}

void witness_finish(const struct merge *merge, const struct carried *carried,
                    enum copy_effect effect)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry row;

    key_of_report(&key, carried->report.stamp, &carried->id);
    if (!merge_get(merge, &key, &row))
        return; /* only after a storage error */
    if (effect == COPY_IS_SHOWN)
        row.total |= FLAG_SHOWN;
    else
        row.total |= FLAG_MERGED | (only_replaces(carried) ? FLAG_ONLY_REPLACES : 0u);
    merge_put(merge, &key, &row);
}

struct witness_status witness_status(const struct merge *merge, uint64_t stamp,
                                     const struct hash *id)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry row;

    key_of_report(&key, stamp, id);
    const bool is_open = merge_get(merge, &key, &row) && !has_flag(&row, FLAG_CONFIRMED);
    return (struct witness_status){is_open &&
                                       find_carrier(&row, merge->self) == count_carriers(&row),
                                   has_flag(&row, FLAG_SHOWN)};
}
