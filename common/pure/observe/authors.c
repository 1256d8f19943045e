/* Counts the validators that have made each claim, confirms the claim when enough have, and keeps
 * the table from signing keys to their origins. merge.c calls it for every claim in a record.
 *
 * Of the rows written here, only the one in RANGE_CLAIM is charged to a carrier, so merge_store
 * creates it and merge_drop deletes and refunds it. The other writes change no charge, and use
 * merge_put, which deletes a row when it is given nullptr. */
#include "common/pure/observe/authors.h"

#include "common/pure/observe/claim.h"
#include "common/pure/observe/merge_rows.h"

/* Builds the map's key for a signing key's row in RANGE_ORIGIN. It has the same form as a key in
 * RANGE_USAGE. */
static void key_of_origin(struct entry_key *key, struct span space, struct span signing_key)
{
    entry_key_usage(key, space, signing_key);
    key->bytes[0] = RANGE_ORIGIN;
}

/* `key` is a signing key here, and `row_key` is the key in the map. */
struct span authors_origin(const struct merge *merge, struct span space, struct span key)
{
    UNCLEARED struct entry_key row_key;
    struct wire_state_entry row;

    key_of_origin(&row_key, space, key);
    (void)merge_get(merge, &row_key, &row);
    return row.value;
}

/* Adds `change` to the number of confirmed claims about the claim's signing key. That number is the
 * `count` of the key's row in RANGE_ORIGIN, and the row is deleted when it reaches 0.
 *
 * The first confirmed claim fixes the origin. A later one can name another origin, if the ledger
 * has forgotten the key and then granted it rights again. The origin then stays, but other nodes
 * may have seen the claims in the opposite order, and show different totals. `has_dispute` makes
 * this node ask for an early anchor, after which all agree. */
static void count_confirmed(struct merge *merge, const struct wire_state_entry *claim_row,
                            int64_t change)
{
    UNCLEARED struct entry_key key;
    struct wire_author_claim claim;
    struct wire_state_entry row;

    if (!claim_decode(claim_row->value, &claim))
        return; /* only after a storage error */
    key_of_origin(&key, claim_row->space, span_of(claim.key.b, sizeof(claim.key.b)));
    if (!merge_get(merge, &key, &row)) {
        row.value = span_of(claim.origin.b, sizeof(claim.origin.b));
        merge_put(merge, &key, &row);
        /* Items may be waiting for this origin, so merge_release_waiting is due at once. */
        merge->due_ms = 0;
    }
    merge->has_dispute |=
        change > 0 && !span_eq(row.value, span_of(claim.origin.b, sizeof(claim.origin.b)));
    merge_count(merge, &key, /*total=*/0, /*count=*/change);
}

static bool is_witness(const struct wire_state_entry *row, uint64_t hash64)
{
    for (size_t i = 0; i < row->seen.size / sizeof(hash64); i++)
        if (u64_list_get(row->seen, i) == hash64)
            return true;
    return false;
}

void authors_review(struct merge *merge, const struct entry_key *unconfirmed)
{
    struct entry_key key = *unconfirmed;
    struct wire_state_entry row;

    key.bytes[0] = RANGE_CLAIM;
    (void)merge_get(merge, &key, &row);
    if (row.seen.size / sizeof(uint64_t) < merge_witnesses_needed(merge) &&
        !is_witness(&row, merge->self)) {
        merge->has_unconfirmed = true;
        return;
    }
    merge_put(merge, unconfirmed, nullptr);
    /* Move the bytes charged so far from the signing key's quota to the claim's accounts. */
    merge_charge_claim(merge, &row, /*is_confirmed=*/false, /*sign=*/-1);
    merge_charge_claim(merge, &row, /*is_confirmed=*/true, /*sign=*/1);
    count_confirmed(merge, &row, 1);
}

/* `record->author` is the node whose feed holds the record: the carrier that makes the claim, and
 * not the actor that signed the report. */
void authors_witness(struct merge *merge, const struct wire_feed_record *record, struct span claim)
{
    uint8_t witnesses[VALIDATORS_MAX * sizeof(uint64_t)];
    UNCLEARED struct entry_key key;
    struct wire_state_entry row, marker;

    entry_key_numbered(&key, RANGE_CLAIM, record->space, claim_hash64(claim));
    struct entry_key unconfirmed = key;
    unconfirmed.bytes[0] = RANGE_UNCONFIRMED;
    merge_expect(merge, &unconfirmed);
    if (!merge_get(merge, &key, &row)) {
        row = (struct wire_state_entry){.space = record->space,
                                        .carrier = record->author,
                                        .stamp = feed_hlc(merge->now_ms, 0),
                                        .value = claim};
        merge_store(merge, &key, &row);
        merge_put(merge, &unconfirmed, &row);
    }
    /* A confirmed claim needs no further witnesses. */
    if (!merge_get(merge, &unconfirmed, &marker))
        return;
    const uint64_t hash64 = hash64_of(record->author);
    if (merge_is_validator(merge, hash64) && !is_witness(&row, hash64)) {
        /* An unconfirmed claim has at most f witnesses, so the list has room for another. */
        const size_t n = row.seen.size / sizeof(hash64);
        for (size_t i = 0; i < n; i++)
            u64_list_set(witnesses, i, u64_list_get(row.seen, i));
        u64_list_set(witnesses, n, hash64);
        row.seen = span_of(witnesses, row.seen.size + sizeof(hash64));
        merge_put(merge, &key, &row);
    }
    authors_review(merge, &unconfirmed);
}

void authors_forget(struct merge *merge, struct span key, const struct wire_state_entry *row)
{
    UNCLEARED struct entry_key unconfirmed;
    struct wire_state_entry marker;

    if (row->total != 0 || row->count != 0)
        return;
    entry_key_set(&unconfirmed, key);
    unconfirmed.bytes[0] = RANGE_UNCONFIRMED;
    if (merge_get(merge, &unconfirmed, &marker))
        merge_put(merge, &unconfirmed, nullptr);
    else
        count_confirmed(merge, row, -1);
    merge_drop(merge, key, row);
}
