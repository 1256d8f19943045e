/* The entry points of the merge. A node's own write or a report's item becomes an entry, which
 * `admit` checks against the horizon and the clock. `apply` then checks it against removals, finds
 * its author, and passes it to register.c or sum.c (under rules 4, to merge_rules_4.c). */
#include "common/pure/observe/merge.h"

#include <sodium.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/hlc.h"
#include "common/pure/governance/notice.h"
#include "common/pure/observe/authors.h"
#include "common/pure/observe/claim.h"
#include "common/pure/observe/merge_rows.h"
#include "common/pure/observe/merge_rules_4.h"
#include "common/pure/observe/register.h"
#include "common/pure/observe/removal.h"
#include "common/pure/observe/sum.h"
#include "common/pure/observe/witness.h"

/* ---- attributing an item to its author ---- */

/* True for an amount with a request id (report.h) that has not passed attribute_to_origin yet.
 * Until then, its `count` holds its index in the report plus one. */
static bool is_unattributed_request(const struct wire_state_entry *entry)
{
    return report_op_is_amount(entry->op) && entry->count > 0;
}

/* Running totals and request ids belong to an actor, and have to survive a change of its signing
 * key. Only those entries need the key's origin. */
static bool needs_origin(const struct merge *merge, const struct wire_state_entry *entry)
{
    return merge->uses_rules_5 && entry_claim_hash64(entry) != 0 &&
           (is_unattributed_request(entry) ||
            (entry->op == REPORT_PUT && fold_rule_of(entry->kind) == FOLD_COUNTER));
}

/* Ties the entry to the actor's origin instead of its current signing key. An amount with a request
 * id gets a source made of origin, request id and index, so all its repeats have the same source.
 * Any other entry gets `origin` as its `actor`, which selects the slot of a running total. */
static void attribute_to_origin(struct wire_state_entry *entry, struct span origin)
{
    static const struct key nobody;
    uint8_t request[sizeof(entry->writer)];
    const struct span parts[] = {origin.size > 0 ? origin : span_of(nobody.b, sizeof(nobody.b)),
                                 span_of(request, sizeof(request))};

    if (!is_unattributed_request(entry)) {
        entry->actor = origin;
        return;
    }
    /* A request id is even, and merge_entry_of has set its bit 0. */
    u64_list_set(request, 0, entry->writer - 1);
    entry->source = hash_tagged("apm2/addition/1", parts, N_ELEMENTS(parts));
    entry_number_source(&entry->source, entry->count - 1);
    entry->count = 0;
}

/* ---- one put or amount ---- */

/* Builds the prefix in RANGE_WAITING of all writes by the entry's signing key. */
static void key_of_waiting(struct entry_key *key, const struct wire_state_entry *entry)
{
    entry_key_usage(key, entry->space, entry->actor);
    key->bytes[0] = RANGE_WAITING;
}

/* Applies a put or an amount. `witnessed_origin` is the origin that the report's witnesses have
 * named, or nullptr outside joint namespaces. Returns false if the entry has to wait for its key's
 * origin. */
static bool apply(struct merge *merge, struct wire_state_entry entry,
                  const struct key *witnessed_origin)
{
    UNCLEARED struct entry_key key;

    entry.anchor = merge->anchor;
    if (removal_covers(merge, &entry))
        return true;
    struct span origin = entry.actor;
    if (needs_origin(merge, &entry))
        origin = witnessed_origin != nullptr
                     ? span_of(witnessed_origin->b, sizeof(witnessed_origin->b))
                     : authors_origin(merge, entry.space, entry.actor);
    if (origin.size == 0 && entry.actor.size > 0) {
        key_of_waiting(&key, &entry);
        entry_key_add(&key, hash_span(&entry.source));
        merge_store(merge, &key, &entry);
        return false;
    }
    attribute_to_origin(&entry, origin);
    if (!merge->uses_rules_5)
        merge_rules_4_put(merge, &entry);
    else if (report_op_is_amount(entry.op))
        sum_add(merge, &entry);
    else
        register_put(merge, &entry);
    return true;
}

/* Stores an entry with a future stamp until merge_release_waiting applies it at `due_ms`. */
static void hold(struct merge *merge, const struct wire_state_entry *entry, uint64_t due_ms)
{
    UNCLEARED struct entry_key key;

    entry_key_start(&key, RANGE_HELD);
    entry_key_number(&key, due_ms);
    entry_key_add(&key, hash_span(&entry->source));
    merge_store(merge, &key, entry);
    merge_note_due(merge, due_ms);
}

static bool is_late(const struct merge *merge, const struct wire_state_entry *entry)
{
    return feed_hlc_ms(entry->stamp) <
           (entry_is_report(entry) ? merge->horizon_ms : merge->node_horizon_ms);
}

static void list_as_late(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry known;

    entry_key_value(&key, entry);
    if (merge_get(merge, &key, &known) && hash_eq(&known.source, &entry->source))
        return; /* another copy of it arrived in time */
    merge_list_late(merge, *entry);
    merge->n_late++;
}

/* Puts the entry on the late list, holds it until its time comes, or applies it. Returns false if
 * it has to wait for its origin. An entry with `witnessed_origin` is never held, because an honest
 * validator has checked its stamp. */
static bool admit(struct merge *merge, const struct wire_state_entry *entry,
                  const struct key *witnessed_origin)
{
    const uint64_t ahead_max_ms = entry_is_report(entry) ? REPORT_AHEAD_MAX_MS : HLC_AHEAD_MAX_MS;
    const uint64_t stamp_ms = feed_hlc_ms(entry->stamp);

    if (is_late(merge, entry))
        list_as_late(merge, entry);
    else if (witnessed_origin == nullptr && stamp_ms > merge->now_ms + ahead_max_ms)
        hold(merge, entry, stamp_ms - ahead_max_ms);
    else
        return apply(merge, *entry, witnessed_origin);
    return true;
}

/* Files are reference-counted. This function holds a reference during `admit`, so the file stays
 * afterwards only if the entry was stored and has added a reference of its own. */
static void admit_with_file(struct merge *merge, struct wire_state_entry entry, struct span file,
                            const struct key *witnessed_origin)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    UNCLEARED struct entry_key key;

    (void)crypto_hash_sha256(digest, file.data, file.size);
    entry.file = span_of(digest, sizeof(digest));
    merge_pin_file(merge, entry.file, file, &key);
    (void)admit(merge, &entry, witnessed_origin);
    merge_count(merge, &key, 0, -1);
}

/* Tells the map which keys the entry will need. A last value rarely becomes a runner-up, so that
 * key is not fetched for it. */
static void prefetch(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key, other;

    merge_spend_budget(merge, entry);
    removal_prefetch(merge, entry);
    if (entry->op == REPORT_REMOVE)
        return;
    entry_key_value(&key, entry);
    merge_expect(merge, &key);
    if (merge_size_key(merge, entry_key_span(&key), entry, &other))
        merge_expect(merge, &other);
    if (report_op_is_amount(entry->op)) {
        entry_key_source(&other, RANGE_KEPT, entry);
        merge_expect(merge, &other);
    } else if (merge->uses_rules_5 && fold_rule_of(entry->kind) != FOLD_LWW) {
        register_runner_up_key(&other, entry_key_span(&key), entry);
        merge_expect(merge, &other);
    }
}

/* Returns the number in a counter's value, and 0 for other kinds. */
static uint64_t total_of(struct span kind, struct span value)
{
    struct reader reader = reader_of(value);

    return fold_rule_of(kind) == FOLD_COUNTER ? reader_u64(&reader) : 0;
}

/* ---- nodes' records ---- */

/* True for a forbidden write: in a joint namespace, a write without a signing key may use only ids
 * that begin with node/NAME/, where NAME is its carrier. */
static bool is_outside_node_prefix(const struct merge *merge, const struct wire_state_entry *entry)
{
    return entry->actor.size == 0 && space_set_has(&merge->joint, entry->space) &&
           !joint_id_is_of_node(entry->id, entry->carrier);
}

/* Puts a forbidden write on the late list. Governance notices are exempt: their readers take them
 * from the feeds and not from the state, so they are not lost. */
static void refuse(struct merge *merge, const struct wire_state_entry *entry)
{
    if (!notice_is_kind(entry->kind))
        merge_list_lost(merge, *entry, ENTRY_REFUSED);
}

static struct wire_state_entry entry_of_record(const struct wire_feed_record *record,
                                               const struct hash *id)
{
    const enum fold_rule rule = fold_rule_of(record->kind);
    /* A record states a place if the one that it replaces was stamped by a clock that was ahead. */
    const bool has_place =
        (rule == FOLD_LWW || rule == FOLD_COUNTER) && record->place > record->hlc;

    return (struct wire_state_entry){
        .space = record->space,
        .id = record->key,
        .kind = record->kind,
        .carrier = record->author,
        .stamp = record->hlc,
        .place = has_place ? record->place : record->hlc,
        .carried = record->hlc,
        .total = total_of(record->kind, record->payload),
        .count = 1,
        .source = *id,
        .seen = hash_span(&record->prev),
        .value = record->payload,
    };
}

/* Counts a record whose schema is unknown, or whose value does not fit its kind, in the object's
 * row of PART_UNUSABLE. */
static void count_unusable(struct merge *merge, struct wire_state_entry entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry old;

    entry_key_object(&key, RANGE_VALUE, &entry);
    entry_key_byte(&key, PART_UNUSABLE);
    (void)merge_get(merge, &key, &old);
    entry.count += old.count;
    entry.value = span_of(nullptr, 0);
    merge_store(merge, &key, &entry);
}

bool merge_record(struct merge *merge, const struct wire_feed_record *record, const struct hash *id,
                  bool has_known_schema)
{
    const struct wire_state_entry entry = entry_of_record(record, id);

    if (merge->budget <= 0 || removal_blocks(merge, &entry, nullptr))
        return false;
    merge_spend_budget(merge, &entry);
    if (is_outside_node_prefix(merge, &entry))
        refuse(merge, &entry);
    else if (has_known_schema && fold_takes(record->kind, record->payload))
        (void)admit(merge, &entry, nullptr);
    else
        count_unusable(merge, entry);
    merge_write_charges(merge);
    return true;
}

void merge_prefetch_record(struct merge *merge, const struct wire_feed_record *record,
                           const struct hash *id)
{
    const struct wire_state_entry entry = entry_of_record(record, id);

    prefetch(merge, &entry);
}

/* ---- reports ---- */

struct wire_state_entry merge_entry_of(const struct wire_signed_report *report,
                                       const struct wire_reported *item)
{
    return (struct wire_state_entry){
        .op = item->op,
        .space = report->space,
        .id = item->id,
        .kind = item->kind,
        .actor =
            span_of(report->actor.b, key_is_zero(&report->actor) ? 0 : sizeof(report->actor.b)),
        .instance = report->instance,
        /* Never 0, because 0 marks a node's own write. */
        .writer = report->writer | 1,
        .total = total_of(item->kind, item->value),
        .file_size = item->file.size,
        .value = item->value,
    };
}

/* A copy of a report, and what the merge has derived from its claim. */
struct copy {
    struct report_copy is;
    uint64_t hash64; /* of its claim; 0: it has none, and only its carrier pays */
    const struct key *witnessed_origin; /* see `apply` */
    struct wire_author_claim decoded;   /* `witnessed_origin` points into it */
    uint8_t implied[CLAIM_BYTES_MAX];   /* holds the claim that find_claim makes up, if any */
};

/* Sets the copy's claim and its hash64. A signed report without a claim was accepted under rules 4,
 * so it gets the claim that those rules imply: the signing key is its own origin. */
static void find_claim(const struct merge *merge, struct copy *copy)
{
    const struct key *key = &copy->is.carried->report.actor;
    size_t cursor = 0;

    if (!merge->uses_rules_5 || key_is_zero(key))
        return;
    if (!blobs_next(&copy->is.carried->claims, &cursor, &copy->is.claim))
        copy->is.claim =
            claim_encode(&(struct wire_author_claim){.key = *key, .origin = *key}, copy->implied);
    copy->hash64 = claim_hash64(copy->is.claim);
}

static struct wire_state_entry entry_of_item(const struct merge *merge, const struct copy *copy,
                                             const struct wire_reported *item, uint32_t index)
{
    const struct wire_signed_report *report = &copy->is.carried->report;
    struct wire_state_entry entry = merge_entry_of(report, item);

    entry.carrier = copy->is.record->author;
    entry.carried = copy->is.record->hlc;
    entry.stamp = report->stamp + index;
    /* For a report, `place` holds the claim's hash64 (see entry_claim_hash64). */
    entry.place = copy->hash64 != 0 ? copy->hash64 : entry.stamp;
    entry.source = copy->is.carried->id;
    entry_number_source(&entry.source, index);
    if (report_op_is_amount(item->op) && report_has_request_id(report))
        entry.count = index + 1; /* see is_unattributed_request */
    if (!merge->uses_rules_5)
        attribute_to_origin(&entry, entry.actor);
    if (item->op == REPORT_PUT && fold_rule_of(item->kind) == FOLD_LWW)
        entry.seen = copy->is.carried->seen;
    return entry;
}

/* Returns false if the item has to be tried again in a later slice. A removal with a future stamp
 * is not held: it takes effect only with f + 1 witnesses, and an honest one checks the stamp. */
static bool merge_item(struct merge *merge, const struct copy *copy,
                       const struct wire_reported *item, struct merge_progress *progress)
{
    struct wire_state_entry entry = entry_of_item(merge, copy, item, progress->index);
    const struct copy_verdict *verdict = &progress->verdict;

    if (merge->budget <= 0 || removal_blocks(merge, &entry, &progress->sweep))
        return false;
    merge_spend_budget(merge, &entry);
    if (verdict->effect == COPY_IS_LATE) {
        entry.file_size = 0;
        list_as_late(merge, &entry);
        return true;
    }
    if (item->op == REPORT_REMOVE && !is_late(merge, &entry)) {
        entry.anchor = merge->anchor;
        return removal_apply(merge, &entry, copy->is.carrier_hash64, verdict->effect,
                             &progress->sweep);
    }
    if (verdict->skips_writes)
        return true;
    /* If a client has signed the report twice, both versions get the same sources (witness.c). */
    if (copy->witnessed_origin != nullptr && report_op_is_amount(item->op)) {
        entry.source = verdict->amounts_id;
        entry_number_source(&entry.source, progress->index);
    }
    if (is_outside_node_prefix(merge, &entry))
        refuse(merge, &entry);
    else if (item->file.size > 0)
        admit_with_file(merge, entry, item->file, copy->witnessed_origin);
    else if (!admit(merge, &entry, copy->witnessed_origin))
        progress->has_waiting = true;
    return true;
}

static bool merge_items(struct merge *merge, const struct copy *copy,
                        struct merge_progress *progress)
{
    const struct wire_signed_report *report = &copy->is.carried->report;
    struct wire_reported item;

    for (size_t next = progress->cursor;
         report_next(report, &next, &item) && merge_item(merge, copy, &item, progress);
         progress->index++)
        progress->cursor = next;
    return progress->index == report->items.n;
}

/* Returns false if the copy needs another slice. witness_take decides the copy's effect in the
 * first slice, and `progress` keeps that verdict for the later ones. */
static bool merge_copy(struct merge *merge, struct copy *copy, struct merge_progress *progress)
{
    const struct carried *carried = copy->is.carried;
    struct copy_verdict *verdict = &progress->verdict;

    if (!witness_applies(merge, carried))
        *verdict = (struct copy_verdict){.effect = COPY_COUNTS};
    else if (!progress->is_unfinished)
        *verdict = witness_take(merge, &copy->is);
    if (verdict->effect == COPY_IS_SKIPPED)
        return true;
    if (verdict->effect == COPY_IS_LATE)
        copy->hash64 = 0;
    else if (verdict->effect != COPY_COUNTS && claim_decode(copy->is.claim, &copy->decoded))
        copy->witnessed_origin = &copy->decoded.origin;
    const bool has_work = !verdict->skips_writes || carried->summary.removes;
    if (has_work && !merge_items(merge, copy, progress))
        return false;
    if (copy->witnessed_origin != nullptr)
        witness_finish(merge, carried, verdict->effect);
    return true;
}

bool merge_report(struct merge *merge, const struct wire_feed_record *record,
                  const struct carried *carried, struct merge_progress *progress)
{
    struct copy copy = {.is = {record, carried, .carrier_hash64 = hash64_of(record->author)}};
    struct span claim;

    if (!merge->uses_rules_5 && carried_needs_rules_5(carried))
        return true;
    find_claim(merge, &copy);
    if (copy.hash64 != 0)
        authors_witness(merge, record, copy.is.claim);
    /* A record without a report can endorse several claims. */
    for (size_t cursor = 0; copy.hash64 == 0 && blobs_next(&carried->claims, &cursor, &claim);) {
        authors_witness(merge, record, claim);
        merge->budget--;
    }
    progress->is_unfinished = !merge_copy(merge, &copy, progress);
    merge_write_charges(merge);
    return !progress->is_unfinished;
}

/* Prefetching trusts the carrier's claim, because a wrong guess only costs time. */
void merge_prefetch_report(struct merge *merge, const struct wire_feed_record *record,
                           const struct carried *carried, const struct merge_progress *progress)
{
    struct copy copy = {.is = {.record = record, .carried = carried}};
    struct wire_author_claim claim = {.origin = carried->report.actor};
    size_t cursor = progress->cursor;
    struct wire_reported item;

    find_claim(merge, &copy);
    (void)claim_decode(copy.is.claim, &claim);
    if (progress->index == 0 && witness_applies(merge, carried)) {
        copy.is.carrier_hash64 = hash64_of(record->author);
        witness_prefetch(merge, &copy.is);
    }
    for (uint32_t i = progress->index;
         merge->budget > 0 && report_next(&carried->report, &cursor, &item); i++) {
        struct wire_state_entry entry = entry_of_item(merge, &copy, &item, i);
        entry.anchor = merge->anchor;
        const bool may_repeat = is_unattributed_request(&entry);
        attribute_to_origin(&entry, span_of(claim.origin.b, entry.actor.size));
        prefetch(merge, &entry);
        if (may_repeat) {
            UNCLEARED struct entry_key key;
            sum_repeat_key(&key, &entry);
            merge_expect(merge, &key);
        }
    }
}

/* ---- entries that have waited ---- */

/* Handles one waiting row. If the row must go on waiting, so must the later held rows, or the other
 * rows of the same signing key; `key` is then advanced past them. Returns false if an unfinished
 * removal blocks the row. */
static bool release_row(struct merge *merge, struct entry_key *key)
{
    struct wire_state_entry entry;

    if (!merge_get(merge, key, &entry))
        return true; /* only after a storage error */
    merge_spend_budget(merge, &entry);
    if (key->bytes[0] == RANGE_PENDING) {
        pending_review(merge, key, entry);
        return true;
    }
    if (key->bytes[0] == RANGE_UNCONFIRMED) {
        authors_review(merge, key);
        return true;
    }
    /* Meaningful only in RANGE_HELD, whose keys begin with the due time. */
    const uint64_t due_ms = u64_list_get(span_of(key->bytes + 1, sizeof(uint64_t)), 0);
    if (key->bytes[0] == RANGE_HELD && due_ms > merge->now_ms) {
        merge_note_due(merge, due_ms);
        entry_key_start(key, RANGE_WAITING);
        return true;
    }
    if (key->bytes[0] == RANGE_WAITING &&
        authors_origin(merge, entry.space, entry.actor).size == 0) {
        key_of_waiting(key, &entry);
        entry_key_successor(key);
        return true;
    }
    if (removal_blocks(merge, &entry, nullptr))
        return false;
    (void)apply(merge, entry, nullptr);
    merge_drop(merge, entry_key_span(key), &entry);
    return true;
}

/* The ranges are visited in the order PENDING, UNCONFIRMED, HELD, WAITING. */
static enum entry_range range_after(uint8_t range)
{
    if (range == RANGE_PENDING)
        return RANGE_UNCONFIRMED;
    return range == RANGE_UNCONFIRMED ? RANGE_HELD : RANGE_WAITING;
}

bool merge_release_waiting(struct merge *merge, struct entry_key *at)
{
    if (at->size == 0)
        entry_key_start(at, merge->ever_joint.size > 0 ? RANGE_PENDING : RANGE_UNCONFIRMED);
    while (at->size > 0 && merge->budget > 0) {
        struct entry_key key = *at;
        const uint64_t stamp = at->bytes[0] == RANGE_PENDING ? PENDING_UNLISTED_STAMP : UINT64_MAX;
        const enum entry_search result =
            merge->map.search(merge->map.context, span_of(at->bytes, 1), stamp, &key);
        if (result == SEARCH_UNFINISHED || (result == SEARCH_FOUND && !release_row(merge, &key)))
            break;
        if (result == SEARCH_FOUND)
            *at = key;
        else if (at->bytes[0] == RANGE_WAITING)
            at->size = 0;
        else
            entry_key_start(at, range_after(at->bytes[0]));
    }
    merge_write_charges(merge);
    return at->size == 0;
}

/* ---- for the caller ---- */

void merge_request_key(struct entry_key *key, struct wire_state_entry amount, uint32_t index)
{
    amount.count = index + 1;
    attribute_to_origin(&amount, amount.actor);
    entry_key_source(key, RANGE_KEPT, &amount);
}

bool merge_has_carried_removal(struct entry_map map, const struct wire_state_entry *entry,
                               uint64_t hash64)
{
    return removal_was_carried_by(&(struct merge){.map = map}, entry, hash64);
}

uint64_t merge_due_stamp(bool uses_rules_5, struct span key, const struct wire_state_entry *entry)
{
    /* This hides listed copies from a search with PENDING_UNLISTED_STAMP. */
    if (key.data[0] == RANGE_PENDING && pending_is_listed(entry))
        return UINT64_MAX;
    if (key.data[0] != RANGE_VALUE)
        return entry->stamp;
    if (!uses_rules_5)
        return merge_rules_4_is_always_due(key, entry) ? 0 : entry->stamp;
    return report_op_is_amount(entry->op) ? sum_due_stamp(entry) : entry->stamp;
}

/* The ranges in `searched_whole` are searched by their first byte, and RANGE_PENDING also by
 * carrier. Values and kept rows are searched by a removal's possible targets: the id, the object,
 * and the object with part and slot. */
size_t merge_prefixes(struct span key, size_t ret_sizes[3])
{
    static const uint8_t searched_whole[] = {RANGE_UNCONFIRMED, RANGE_HELD, RANGE_SURVIVOR,
                                             RANGE_WAITING};
    struct wire_state_entry names = {.op = 0};

    ret_sizes[0] = 1;
    if (key.data[0] == RANGE_PENDING) {
        ret_sizes[1] = 1 + sizeof(uint64_t);
        return 2;
    }
    if (key.data[0] != RANGE_VALUE && key.data[0] != RANGE_KEPT)
        return memchr(searched_whole, key.data[0], sizeof(searched_whole)) != nullptr;
    ret_sizes[1] = entry_key_names(key, &names);
    ret_sizes[0] = 1 + names.space.size + 1 + names.id.size + 1;
    ret_sizes[2] = ret_sizes[1] + 1 + sizeof(struct hash);
    return ret_sizes[2] <= key.size ? 3 : 2;
}
