#include "services/anti-entropy/core/ledger_compare.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

/* Each node has one, and may raise it meanwhile. A liar could name a higher one for ever. */
constexpr unsigned FLOORS_MAX = 4;

const char *compare_fault_text(enum compare_fault fault)
{
#define COMPARE_FAULT_TEXT(name, text) [COMPARE_##name] = text,
    static const char *const texts[] = {COMPARE_FAULTS(COMPARE_FAULT_TEXT)};
#undef COMPARE_FAULT_TEXT

    return texts[fault];
}

void ledger_compare_start(struct ledger_compare *compare, struct span space,
                          const struct validator_set *set, uint64_t own_top)
{
    *compare = (struct ledger_compare){
        .space = space, .set = set, .height = own_top, .own = {.top = own_top}};
}

/* ---- questions ---- */

static bool is_first(const struct ledger_compare *compare)
{
    return compare->high == 0;
}

struct wire_ledger_query ledger_compare_heads(const struct ledger_compare *compare)
{
    struct wire_ledger_query query = {
        .space = compare->space, .high = compare->height, .n_points = 1};

    if (compare->stage == COMPARE_PROOF) {
        query.is_proof_wanted = 1;
    } else if (compare->stage == COMPARE_CLAIM) {
        query.high = compare->claim.height;
    } else if (!is_first(compare) && compare->low < compare->floor) {
        query.high = compare->floor;
    } else if (!is_first(compare)) {
        uint64_t n = compare->high - 1 - compare->low;
        query.low = compare->low;
        query.high = compare->high - 1;
        query.n_points = n < LEDGER_POINTS_MAX ? n : LEDGER_POINTS_MAX;
    }
    return query;
}

struct wire_records_query ledger_compare_records(const struct ledger_compare *compare)
{
    return (struct wire_records_query){
        .space = compare->space,
        .height = compare->high,
        .is_entry_wanted = compare->stage == COMPARE_ENTRY,
        .seq = compare->seq,
    };
}

/* ---- heads ---- */

/* The peer cannot be helped. What this node found out stands. */
static void end_by(struct ledger_compare *compare, enum compare_fault fault)
{
    compare->theirs.fault = fault;
    compare->stage = COMPARE_DONE;
}

/* One block is left, or more questions. */
static void narrow(struct ledger_compare *compare)
{
    compare->is_unplaced = compare->high <= compare->floor || compare->n_floors > FLOORS_MAX;
    if (compare->is_unplaced)
        compare->stage = COMPARE_PROOF;
    else if (compare->high - compare->low <= 1)
        compare->stage = COMPARE_RECORDS;
}

static void take_first(struct ledger_compare *compare, const struct wire_ledger_heads *own,
                       const struct wire_ledger_heads *theirs)
{
    compare->height = theirs->high;
    compare->own.n_records = own->n_records;
    compare->own.chain = hashes_at(own->chains, 0);
    compare->theirs.top = theirs->top;
    compare->theirs.n_records = theirs->n_records;
    compare->theirs.chain = hashes_at(theirs->chains, 0);
    compare->is_equal = hash_eq(&compare->own.chain, &compare->theirs.chain);
    compare->high = compare->height;
    if (compare->is_equal)
        compare->stage = COMPARE_DONE;
    else if (compare->height == 0)
        end_by(compare, COMPARE_MALFORMED); /* nobody has a record there */
    else
        narrow(compare);
}

static void take_points(struct ledger_compare *compare, const struct wire_ledger_heads *own,
                        const struct wire_ledger_heads *theirs)
{
    const struct wire_ledger_query query = ledger_compare_heads(compare);

    for (uint64_t i = 0; i < query.n_points; i++) {
        /* As STORE_GET_LEDGER_POINTS spaces them. */
        uint64_t height = query.low + (query.high - query.low) * (i + 1) / query.n_points;
        const struct hash ours = hashes_at(own->chains, i), other = hashes_at(theirs->chains, i);
        if (!hash_eq(&ours, &other)) {
            compare->high = height;
            compare->own.chain = ours;
            compare->theirs.chain = other;
            break;
        }
        compare->low = height;
        compare->low_chain = ours;
    }
    narrow(compare);
}

/* ---- proofs ---- */

static void take_proof(struct ledger_compare *compare, struct compare_side *side, struct span proof,
                       struct ledger_vouched *vouched)
{
    if (proof.size == 0)
        return; /* no block cites a state yet */
    switch (ledger_proof_verify(compare->set, compare->space, proof, vouched)) {
    case LEDGER_PROOF_OK:
        side->is_proven = vouched->height >= compare->high;
        break;
    case LEDGER_PROOF_OTHER_EPOCH:
        break; /* cannot be judged here */
    case LEDGER_PROOF_MALFORMED:
    case LEDGER_PROOF_BAD_CERTIFICATE:
    case LEDGER_PROOF_NOT_CITED:
        if (side->fault == COMPARE_NONE)
            side->fault = COMPARE_UNPROVEN;
        break;
    }
}

static void take_proofs(struct ledger_compare *compare, const struct wire_ledger_heads *own,
                        const struct wire_ledger_heads *theirs)
{
    struct ledger_vouched ours = {.height = 0};

    take_proof(compare, &compare->own, own->proof, &ours);
    take_proof(compare, &compare->theirs, theirs->proof, &compare->claim);
    compare->stage = compare->theirs.is_proven && compare->claim.height <= compare->height
                         ? COMPARE_CLAIM
                         : COMPARE_DONE;
}

/* The peer has proven a ledger: is it the one that it shows, or even this node's? */
static void take_claim(struct ledger_compare *compare, const struct wire_ledger_heads *own,
                       const struct wire_ledger_heads *theirs)
{
    const struct hash ours = hashes_at(own->chains, 0), shown = hashes_at(theirs->chains, 0);
    const struct hash *proven = &compare->claim.chain;

    if (!hash_eq(&shown, proven) || hash_eq(&ours, proven))
        compare->theirs.fault = COMPARE_CONTRADICTS;
    else
        compare->is_forked = compare->own.is_proven;
    compare->stage = COMPARE_DONE;
}

void ledger_compare_take_heads(struct ledger_compare *compare, const struct wire_ledger_heads *own,
                               const struct wire_ledger_heads *theirs)
{
    const struct wire_ledger_query query = ledger_compare_heads(compare);
    size_t size = query.n_points * sizeof(struct hash);
    bool fits = theirs->chains.size == size && theirs->high <= query.high &&
                (theirs->high == query.high || is_first(compare)) && theirs->high <= theirs->top;

    MUST(own->chains.size == size);
    if (!hash_eq(&own->chain, &theirs->chain))
        end_by(compare, COMPARE_OTHER_CLUSTER);
    else if (!fits)
        end_by(compare, COMPARE_MALFORMED);
    else if (compare->stage == COMPARE_PROOF)
        take_proofs(compare, own, theirs);
    else if (compare->stage == COMPARE_CLAIM)
        take_claim(compare, own, theirs);
    else if (is_first(compare))
        take_first(compare, own, theirs);
    else
        take_points(compare, own, theirs);
}

void ledger_compare_take_floor(struct ledger_compare *compare, uint64_t floor)
{
    compare->n_floors++;
    if (floor > compare->floor)
        compare->floor = floor;
    if (compare->stage == COMPARE_HEADS && !is_first(compare)) {
        narrow(compare);
        return;
    }
    compare->is_disjoint = compare->stage == COMPARE_HEADS;
    compare->is_unplaced = compare->is_unplaced || compare->stage == COMPARE_RECORDS;
    compare->stage = compare->stage == COMPARE_RECORDS || compare->stage == COMPARE_ENTRY
                         ? COMPARE_PROOF
                         : COMPARE_DONE;
}

/* ---- records ---- */

/* Do the records lead from the chain that both have to the one that this node shows? */
static void check_records(const struct ledger_compare *compare, struct compare_side *side,
                          const struct wire_block_records *shown)
{
    struct ledger_head head = {.n_records = shown->first_seq, .chain = compare->low_chain};
    bool is_whole = shown->records.size % LEDGER_RECORD_BYTES == 0;

    memcpy(head.space, compare->space.data, compare->space.size);
    if (is_whole)
        ledger_append(&head, compare->high, shown->records);
    if (shown->is_unreadable != 0)
        side->fault = COMPARE_UNREADABLE;
    else if (!is_whole || !hash_eq(&head.chain, &side->chain))
        side->fault = COMPARE_BROKEN_CHAIN;
}

static void note_record(struct compare_side *side, struct span records, uint64_t i)
{
    side->has_record = i < records.size / LEDGER_RECORD_BYTES;
    if (side->has_record)
        memcpy(side->record, records.data + i * LEDGER_RECORD_BYTES, sizeof(side->record));
}

static void take_all(struct ledger_compare *compare, const struct wire_block_records *own,
                     const struct wire_block_records *theirs)
{
    uint64_t n_own = own->records.size / LEDGER_RECORD_BYTES;
    uint64_t n_theirs = theirs->records.size / LEDGER_RECORD_BYTES;
    uint64_t i = 0;

    check_records(compare, &compare->own, own);
    check_records(compare, &compare->theirs, theirs);
    while (i < n_own && i < n_theirs &&
           memcmp(own->records.data + i * LEDGER_RECORD_BYTES,
                  theirs->records.data + i * LEDGER_RECORD_BYTES, LEDGER_RECORD_BYTES) == 0)
        i++;
    compare->seq = own->first_seq + i;
    note_record(&compare->own, own->records, i);
    note_record(&compare->theirs, theirs->records, i);
    compare->stage =
        compare->own.has_record || compare->theirs.has_record ? COMPARE_ENTRY : COMPARE_PROOF;
}

bool ledger_entry_event(const struct wire_ledger_entry *entry, struct span *ret_event)
{
    struct wire_bundle bundle;
    size_t cursor = 0;
    uint64_t n = 0;

    if (entry->bundle.size == 0) {
        *ret_event = entry->derived;
        return true;
    }
    if (wire_decode_as(WIRE_bundle, entry->bundle, &bundle) != WIRE_OK)
        return false;
    while (blobs_next(&bundle.events, &cursor, ret_event))
        if (n++ == entry->position)
            return true;
    return false;
}

static void check_entry(struct compare_side *side, struct span bytes)
{
    struct wire_ledger_entry entry;
    struct span event;

    if (!side->has_record)
        return;
    if (wire_decode_as(WIRE_ledger_entry, bytes, &entry) == WIRE_OK &&
        ledger_entry_event(&entry, &event)) {
        const struct ledger_record record = {
            .subject =
                entry.bundle.size == 0 ? ledger_derived_subject(event) : hash_bytes(entry.bundle),
            .index = entry.index,
            .position = entry.position,
            .code = (uint8_t)entry.code,
        };
        uint8_t encoded[LEDGER_RECORD_BYTES];
        ledger_record_encode(&record, encoded);
        side->is_shown = memcmp(encoded, side->record, sizeof(encoded)) == 0;
    }
    if (!side->is_shown && side->fault == COMPARE_NONE)
        side->fault = COMPARE_NO_RECORD;
}

void ledger_compare_take_records(struct ledger_compare *compare,
                                 const struct wire_block_records *own,
                                 const struct wire_block_records *theirs)
{
    if (compare->stage == COMPARE_RECORDS) {
        take_all(compare, own, theirs);
        return;
    }
    check_entry(&compare->own, own->entry);
    check_entry(&compare->theirs, theirs->entry);
    compare->stage = COMPARE_PROOF;
}
