/* Reads and writes rows for all parts of the merge. It collects the changes of usage, and counts
 * the references to files. */
#include "common/pure/observe/merge_rows.h"

#include "common/pure/cert/cert.h"
#include "common/pure/observe/claim.h"

/* The budget that a file costs, because it is a row of its own that has to be read separately. */
constexpr int FILE_WORK = 16;
/* merge_list_lost omits values that are longer than this. */
constexpr unsigned LOST_VALUE_BYTES_MAX = 256;

bool merge_get(const struct merge *merge, const struct entry_key *key,
               struct wire_state_entry *ret_entry)
{
    *ret_entry = (struct wire_state_entry){.op = 0};
    return merge->map.get(merge->map.context, entry_key_span(key), ret_entry);
}

void merge_put(const struct merge *merge, const struct entry_key *key,
               const struct wire_state_entry *entry)
{
    merge->map.put(merge->map.context, entry_key_span(key), entry);
}

void merge_expect(const struct merge *merge, const struct entry_key *key)
{
    merge->map.expect(merge->map.context, entry_key_span(key));
}

void merge_count(const struct merge *merge, const struct entry_key *key, int64_t total,
                 int64_t count)
{
    struct wire_state_entry row;

    if (total == 0 && count == 0)
        return;
    (void)merge_get(merge, key, &row);
    row.total += (uint64_t)total;
    row.count += (uint64_t)count;
    merge_put(merge, key, row.total == 0 && row.count == 0 ? nullptr : &row);
}

/* ---- usage ---- */

void merge_charge_claim(const struct merge *merge, const struct wire_state_entry *claim_row,
                        bool is_confirmed, int64_t sign)
{
    const int64_t quota_bytes = sign * (int64_t)claim_row->total;
    UNCLEARED struct entry_key key;
    struct wire_author_claim claim;

    if (!claim_decode(claim_row->value, &claim))
        return; /* only after a storage error */
    if (!is_confirmed || claim_n_accounts(&claim) == 0) {
        entry_key_usage(&key, claim_row->space, span_of(claim.key.b, sizeof(claim.key.b)));
        merge_count(merge, &key, quota_bytes, 0);
        return;
    }
    for (size_t i = 0; i < claim_n_accounts(&claim); i++) {
        entry_key_numbered(&key, RANGE_ACCOUNT, claim_row->space, u64_list_get(claim.accounts, i));
        merge_count(merge, &key, quota_bytes, sign * (int64_t)claim_row->count);
    }
}

/* Adds the charge to its claim's row, and then to whoever pays for that claim. */
static void write_claim_charge(const struct merge *merge, const struct unwritten_charge *charge)
{
    struct wire_state_entry row, marker;
    UNCLEARED struct entry_key key;

    entry_key_numbered(&key, RANGE_CLAIM, span_of(charge->space, charge->space_size),
                       charge->claim);
    (void)merge_get(merge, &key, &row);
    row.total += (uint64_t)charge->quota_bytes;
    row.count += (uint64_t)charge->other_bytes;
    merge_put(merge, &key, &row);
    /* Pass on only the change. The claim is confirmed if it has no row in RANGE_UNCONFIRMED. */
    key.bytes[0] = RANGE_UNCONFIRMED;
    row.total = (uint64_t)charge->quota_bytes;
    row.count = (uint64_t)charge->other_bytes;
    merge_charge_claim(merge, &row, !merge_get(merge, &key, &marker), 1);
}

void merge_write_charges(struct merge *merge)
{
    UNCLEARED struct entry_key key;

    while (merge->n_charges > 0) {
        const struct unwritten_charge *charge = &merge->charges[--merge->n_charges];
        entry_key_usage(&key, span_of(charge->carrier, charge->carrier_size), span_of(nullptr, 0));
        merge_count(merge, &key, charge->quota_bytes + charge->other_bytes, charge->n_late);
        entry_key_usage(&key, span_of(charge->space, charge->space_size),
                        span_of(charge->actor, charge->actor_size));
        /* The bytes of an entry with a claim are charged through the claim instead. */
        if (charge->actor_size > 0)
            merge_count(merge, &key, charge->claim == 0 ? charge->quota_bytes : 0, charge->n_late);
        if (charge->claim != 0 && (charge->quota_bytes != 0 || charge->other_bytes != 0))
            write_claim_charge(merge, charge);
    }
}

static size_t copy_bytes(uint8_t *out, struct span bytes)
{
    if (bytes.size > 0)
        memcpy(out, bytes.data, bytes.size);
    return bytes.size;
}

/* Returns the unwritten charge for the entry's payer, and adds one if there is none. */
static struct unwritten_charge *find_charge(struct merge *merge,
                                            const struct wire_state_entry *entry)
{
    struct wire_sum_state payer = {.actor = entry->actor, .carrier = entry->carrier};

    /* Only a sum can lack a carrier (sum.h). Its `seen` names the author of its newest amount, who
     * pays for it. */
    if (entry->carrier.size == 0)
        (void)wire_decode_as(WIRE_sum_state, entry->seen, &payer);
    for (uint32_t i = 0; i < merge->n_charges; i++) {
        struct unwritten_charge *charge = &merge->charges[i];
        if (charge->claim == entry_claim_hash64(entry) &&
            span_eq(span_of(charge->carrier, charge->carrier_size), payer.carrier) &&
            span_eq(span_of(charge->actor, charge->actor_size), payer.actor) &&
            span_eq(span_of(charge->space, charge->space_size), entry->space))
            return charge;
    }
    if (merge->n_charges == N_ELEMENTS(merge->charges))
        merge_write_charges(merge);
    struct unwritten_charge *charge = &merge->charges[merge->n_charges++];
    *charge = (struct unwritten_charge){.claim = entry_claim_hash64(entry)};
    charge->space_size = copy_bytes(charge->space, entry->space);
    charge->carrier_size = copy_bytes(charge->carrier, payer.carrier);
    charge->actor_size = copy_bytes(charge->actor, payer.actor);
    return charge;
}

/* Charges the entry, or refunds it if `sign` is -1. Quotas count only what a removal would free:
 * values, and kept rows with a claim, which exist only under rules 5. */
static void charge_entry(struct merge *merge, uint8_t range, const struct wire_state_entry *entry,
                         int64_t sign)
{
    struct unwritten_charge *charge = find_charge(merge, entry);
    const int64_t bytes = sign * (int64_t)entry_charged_bytes(entry);

    if (range == RANGE_VALUE || (range == RANGE_KEPT && charge->claim != 0))
        charge->quota_bytes += bytes;
    else
        charge->other_bytes += bytes;
    if (range == RANGE_LATE)
        charge->n_late += sign;
}

/* ---- entries ---- */

static void refer_to_file(const struct merge *merge, struct span digest, int64_t change)
{
    UNCLEARED struct entry_key key;

    if (digest.size == 0)
        return;
    entry_key_file(&key, digest);
    merge_count(merge, &key, 0, change);
}

/* Only proofs need the sizes, to show that a set or counter is complete. The live state therefore
 * does not keep them. */
bool merge_size_key(const struct merge *merge, struct span key,
                    const struct wire_state_entry *entry, struct entry_key *ret_key)
{
    if (!merge->uses_rules_5 || merge->anchor == 0 || key.data[0] != RANGE_VALUE)
        return false;
    const enum fold_rule rule = fold_rule_of(entry->kind);
    if ((rule != FOLD_SET && rule != FOLD_COUNTER) || entry_key_part(key) == PART_UNUSABLE)
        return false;
    entry_key_object(ret_key, RANGE_SIZE, entry);
    return true;
}

void merge_replace(struct merge *merge, const struct entry_key *key,
                   const struct wire_state_entry *entry, const struct wire_state_entry *old)
{
    const struct span old_file = old != nullptr ? old->file : span_of(nullptr, 0);
    UNCLEARED struct entry_key size_key;

    merge_put(merge, key, entry);
    charge_entry(merge, key->bytes[0], entry, 1);
    if (old != nullptr)
        charge_entry(merge, key->bytes[0], old, -1);
    else if (merge_size_key(merge, entry_key_span(key), entry, &size_key))
        merge_count(merge, &size_key, 0, 1);
    if (span_eq(entry->file, old_file))
        return;
    refer_to_file(merge, entry->file, 1);
    refer_to_file(merge, old_file, -1);
    if (old != nullptr)
        merge_spend_budget(merge, old);
}

void merge_store(struct merge *merge, const struct entry_key *key,
                 const struct wire_state_entry *entry)
{
    UNCLEARED struct wire_state_entry old;

    merge_replace(merge, key, entry, merge_get(merge, key, &old) ? &old : nullptr);
}

void merge_drop(struct merge *merge, struct span key, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key size_key;

    charge_entry(merge, key.data[0], entry, -1);
    refer_to_file(merge, entry->file, -1);
    if (merge_size_key(merge, key, entry, &size_key))
        merge_count(merge, &size_key, 0, -1);
    merge->map.put(merge->map.context, key, nullptr);
}

void merge_list_late(struct merge *merge, struct wire_state_entry entry)
{
    UNCLEARED struct entry_key key;

    /* In the late list, `carried` is the time of listing, from which the entry's expiry is
     * counted. */
    entry.carried = feed_hlc(merge->now_ms, 0);
    entry_key_source(&key, RANGE_LATE, &entry);
    merge_store(merge, &key, &entry);
}

void merge_list_lost(struct merge *merge, struct wire_state_entry entry, const char *reason)
{
    entry.seen = span_of(reason, strlen(reason));
    entry.file.size = entry.file_size = 0;
    if (entry.value.size > LOST_VALUE_BYTES_MAX)
        entry.value.size = 0;
    merge_list_late(merge, entry);
}

void merge_pin_file(const struct merge *merge, struct span digest, struct span file,
                    struct entry_key *ret_key)
{
    struct wire_state_entry kept;

    entry_key_file(ret_key, digest);
    (void)merge_get(merge, ret_key, &kept);
    kept.value = file;
    kept.count++;
    merge_put(merge, ret_key, &kept);
}

/* ---- budget, time and validators ---- */

void merge_spend_budget(struct merge *merge, const struct wire_state_entry *entry)
{
    merge->budget -= 1 + (int64_t)((entry->value.size + entry->file_size) / KIB);
    if (entry->file_size > 0)
        merge->budget -= FILE_WORK;
}

void merge_note_due(struct merge *merge, uint64_t due_ms)
{
    if (due_ms < merge->due_ms)
        merge->due_ms = due_ms;
}

bool merge_is_validator(const struct merge *merge, uint64_t hash64)
{
    for (size_t k = 0; k < N_ELEMENTS(merge->validators); k++)
        for (size_t i = 0; i < merge->validators[k].size / sizeof(hash64); i++)
            if (u64_list_get(merge->validators[k], i) == hash64)
                return true;
    return false;
}

uint32_t merge_witnesses_needed(const struct merge *merge)
{
    const size_t a = merge->validators[0].size, b = merge->validators[1].size;

    return faulty_max((uint32_t)((a < b ? a : b) / sizeof(uint64_t))) + 1;
}
