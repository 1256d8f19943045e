#include "common/pure/observe/merge.h"

#include <sodium.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/hlc.h"
#include "common/pure/cert/cert.h"

#define WITNESS_BYTES 16u
#define WITNESSES_MAX (2u * VALIDATORS_MAX)

/* Zeroes the entry if there is none. */
static bool get(const struct merge *merge, const struct entry_key *key,
                struct wire_state_entry *ret_entry)
{
    *ret_entry = (struct wire_state_entry){.op = 0};
    return merge->map.get(merge->map.context, entry_key_span(key), ret_entry);
}

static void put(const struct merge *merge, const struct entry_key *key,
                const struct wire_state_entry *entry)
{
    merge->map.put(merge->map.context, entry_key_span(key), entry);
}

static void walk(const struct merge *merge, const struct entry_key *prefix, entry_visit *visit,
                 void *visitor)
{
    struct entry_key end = *prefix;

    entry_key_successor(&end);
    merge->map.walk(merge->map.context, entry_key_span(prefix), entry_key_span(&end), visit,
                    visitor);
}

/* ---- what follows each entry: accounts and files ---- */

static void count_in(const struct merge *merge, const struct entry_key *key, int64_t bytes,
                     int64_t n)
{
    struct wire_state_entry counts;

    if (bytes == 0 && n == 0)
        return;
    (void)get(merge, key, &counts);
    counts.total += (uint64_t)bytes;
    counts.count += (uint64_t)n;
    put(merge, key, counts.total == 0 && counts.count == 0 ? NULL : &counts);
}

static void key_of_file(struct entry_key *key, struct span digest)
{
    entry_key_start(key, RANGE_FILE);
    entry_key_add(key, digest);
}

/* An actor pays only for what it can remove. */
static void charge(const struct merge *merge, uint8_t range, const struct wire_state_entry *entry,
                   int64_t sign)
{
    const int64_t bytes = sign * (int64_t)entry_room(entry), n = range == RANGE_LATE ? sign : 0;
    UNCLEARED struct entry_key key;

    entry_key_usage(&key, entry->carrier, span_of(NULL, 0));
    count_in(merge, &key, bytes, n);
    entry_key_usage(&key, entry->space, entry->actor);
    if (entry->actor.size > 0)
        count_in(merge, &key, range == RANGE_VALUE ? bytes : 0, n);
    key_of_file(&key, entry->file);
    if (entry->file.size > 0)
        count_in(merge, &key, 0, sign);
}

static bool costs_the_same(const struct wire_state_entry *a, const struct wire_state_entry *b)
{
    return entry_room(a) == entry_room(b) && span_eq(a->carrier, b->carrier) &&
           span_eq(a->actor, b->actor) && span_eq(a->file, b->file);
}

/* An entry that moves is stored at its new key first, so that its file stays. */
static void store(const struct merge *merge, const struct entry_key *key,
                  const struct wire_state_entry *entry)
{
    struct wire_state_entry old;
    const bool had = get(merge, key, &old);

    put(merge, key, entry);
    if (had && entry != NULL && costs_the_same(&old, entry))
        return;
    if (entry != NULL)
        charge(merge, key->bytes[0], entry, 1);
    if (had)
        charge(merge, key->bytes[0], &old, -1);
}

static void drop(const struct merge *merge, struct span key, const struct wire_state_entry *entry)
{
    charge(merge, key.data[0], entry, -1);
    merge->map.put(merge->map.context, key, NULL);
}

static void key_of_source(struct entry_key *key, enum entry_range range,
                          const struct wire_state_entry *entry)
{
    entry_key_object(key, range, entry);
    entry_key_add(key, hash_span(&entry->source));
}

/* ---- values ---- */

/* A removal between the two stamps would take the winner and leave the loser. */
static void keep_runner_up(const struct merge *merge, struct entry_key key,
                           struct wire_state_entry loser)
{
    struct wire_state_entry old;

    entry_key_byte(&key, 1);
    loser.count = 0;
    if (!get(merge, &key, &old) || old.stamp < loser.stamp)
        store(merge, &key, &loser);
}

/* NOLINTNEXTLINE(misc-no-recursion): a defect competes once more, with equal values only */
static void compete(const struct merge *merge, const struct entry_key *key,
                    const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    struct wire_state_entry old;

    if (!get(merge, key, &old)) {
        store(merge, key, entry);
        return;
    }
    if (hash_eq(&old.source, &entry->source))
        return;
    const bool wins = entry_beats(entry, &old), differs = !span_eq(old.value, entry->value);
    struct wire_state_entry winner = wins ? *entry : old, loser = wins ? old : *entry;
    winner.count += loser.count;
    loser.count = 0;
    if (differs && rule != FOLD_COUNTER && merge->displaced != NULL)
        merge->displaced(merge->context, &winner, &loser);
    if (differs && rule == FOLD_ONCE) {
        const struct hash slot = entry_slot(&loser);
        struct entry_key defect = *key;
        defect.bytes[defect.size - 1] = PART_SLOT;
        entry_key_add(&defect, hash_span(&slot));
        compete(merge, &defect, &loser);
    } else if (loser.stamp > winner.stamp) {
        keep_runner_up(merge, *key, loser);
    }
    if (wins || entry->count > 0)
        store(merge, key, &winner);
}

/* The sum has the author and the stamp of the newest addition. */
static void add_to_sum(const struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry old, sum = *entry;

    entry_key_value(&key, entry);
    const bool had = get(merge, &key, &old);
    sum.total = old.total;
    if (had && entry_beats(&old, &sum))
        sum = old;
    sum.total = entry_sum(old.total, entry->total);
    sum.anchor = merge->anchor;
    store(merge, &key, &sum);
}

static void add(const struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry counted;

    key_of_source(&key, RANGE_ADDITION, entry);
    const bool is_counted = get(merge, &key, &counted);
    if (!is_counted) {
        store(merge, &key, entry);
        add_to_sum(merge, entry);
    } else if (entry->stamp > counted.stamp) { /* a repetition under one request id */
        counted.stamp = counted.place = entry->stamp;
        store(merge, &key, &counted);
    }
}

/* ---- removals ---- */

/* The tombstones that can cover an entry are prefixes of one key. Returns their number. */
static size_t find_tombstones(const struct wire_state_entry *entry, struct entry_key *ret_key,
                              size_t ret_sizes[3])
{
    entry_key_value(ret_key, entry);
    ret_key->bytes[0] = RANGE_TOMBSTONE;
    ret_sizes[0] = 1 + entry->space.size + 1 + entry->id.size + 1;
    ret_sizes[1] = ret_sizes[0] + entry->kind.size + 1;
    ret_sizes[2] = ret_key->size;
    if (entry->kind.size == 0)
        return 1;
    return fold_rule_of(entry->kind) == FOLD_SET && entry->value.size > 0 ? 3 : 2;
}

static bool is_removed(const struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry tombstone;
    size_t sizes[3];

    for (size_t i = find_tombstones(entry, &key, sizes); i-- > 0;) {
        key.size = sizes[i];
        if (get(merge, &key, &tombstone) && entry->stamp <= tombstone.total)
            return true;
    }
    return false;
}

static bool is_validator(const struct merge *merge, uint64_t mark)
{
    for (size_t k = 0; k < N_ELEMENTS(merge->validators); k++)
        for (size_t i = 0; i < merge->validators[k].size / sizeof(mark); i++)
            if (mark_at(merge->validators[k], i) == mark)
                return true;
    return false;
}

/* A tombstone's value lists each carrier's mark and the highest stamp that it has carried. */
static struct span add_witness(struct span old, uint64_t mark, uint64_t stamp, uint8_t *out)
{
    size_t n = 1;

    for (size_t i = 0; i < old.size / WITNESS_BYTES && n < WITNESSES_MAX; i++) {
        if (mark_at(old, 2 * i) != mark)
            memcpy(out + n++ * WITNESS_BYTES, old.data + i * WITNESS_BYTES, WITNESS_BYTES);
        else if (mark_at(old, 2 * i + 1) > stamp)
            stamp = mark_at(old, 2 * i + 1);
    }
    mark_put(out, 0, mark);
    mark_put(out, 1, stamp);
    return span_of(out, n * WITNESS_BYTES);
}

static uint64_t witnessed_stamp(const struct merge *merge, struct span witnesses)
{
    const size_t a = merge->validators[0].size, b = merge->validators[1].size;
    const uint32_t f = faulty_max((uint32_t)((a < b ? a : b) / sizeof(uint64_t)));
    uint64_t highest = 0;

    for (size_t i = 0; i < witnesses.size / WITNESS_BYTES; i++) {
        const uint64_t stamp = mark_at(witnesses, 2 * i + 1);
        uint32_t n = 0;
        for (size_t k = 0; k < witnesses.size / WITNESS_BYTES; k++)
            n += mark_at(witnesses, 2 * k + 1) >= stamp;
        if (n > f && stamp > highest)
            highest = stamp;
    }
    return highest;
}

struct sweep {
    const struct merge *merge;
    uint64_t up_to;
};

/* A defect or a runner-up may have lost only to what is removed now, so it competes again. A walk
 * may not change other keys of its range, so the entry waits in another one. */
static void set_aside_if_loser(const struct merge *merge, struct span key,
                               const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key own;
    struct wire_state_entry names;

    entry_key_value(&own, entry);
    if (span_eq(key, entry_key_span(&own)) ||
        key.data[entry_key_names(key, &names)] == PART_UNUSABLE)
        return;
    entry_key_start(&own, RANGE_SURVIVOR);
    entry_key_add(&own, hash_span(&entry->source));
    store(merge, &own, entry);
    drop(merge, key, entry);
}

static void compete_again(void *context, struct span key, const struct wire_state_entry *entry)
{
    struct merge merge = *((const struct sweep *)context)->merge;
    UNCLEARED struct entry_key own;

    merge.displaced = NULL; /* its conflicts are known already */
    entry_key_value(&own, entry);
    compete(&merge, &own, entry);
    drop(&merge, key, entry);
}

/* Sums go too, and are made again from the additions that stay. Those that have expired are older
 * than any removal that still counts. */
static void sweep_entry(void *context, struct span key, const struct wire_state_entry *entry)
{
    const struct sweep *sweep = context;

    if (entry->stamp <= sweep->up_to || (key.data[0] == RANGE_VALUE && entry->op == REPORT_ADD))
        drop(sweep->merge, key, entry);
    else if (key.data[0] == RANGE_ADDITION)
        add_to_sum(sweep->merge, entry);
    else
        set_aside_if_loser(sweep->merge, key, entry);
}

static void remove_up_to(const struct merge *merge, const struct wire_state_entry *entry)
{
    uint8_t witnesses[WITNESSES_MAX * WITNESS_BYTES];
    struct wire_state_entry old, tombstone = *entry;
    UNCLEARED struct entry_key key;
    size_t sizes[3];

    if (!is_validator(merge, mark_of(entry->carrier)))
        return;
    const size_t n = find_tombstones(entry, &key, sizes);
    key.size = sizes[n - 1];
    (void)get(merge, &key, &old);
    tombstone.value = add_witness(old.value, mark_of(entry->carrier), entry->stamp, witnesses);
    tombstone.stamp = old.stamp > entry->stamp ? old.stamp : entry->stamp;
    struct sweep sweep = {merge, witnessed_stamp(merge, tombstone.value)};
    const bool is_new = sweep.up_to > old.total && feed_hlc_ms(sweep.up_to) >= merge->horizon_ms;
    tombstone.total = is_new ? sweep.up_to : old.total;
    store(merge, &key, &tombstone);
    if (!is_new)
        return;
    key.bytes[0] = RANGE_VALUE;
    walk(merge, &key, sweep_entry, &sweep);
    key.bytes[0] = RANGE_ADDITION;
    if (n < 3)
        walk(merge, &key, sweep_entry, &sweep);
    entry_key_start(&key, RANGE_SURVIVOR);
    walk(merge, &key, compete_again, &sweep);
}

bool merge_has_carried_removal(struct entry_map map, const struct wire_state_entry *entry,
                               uint64_t mark)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry tombstone;
    size_t sizes[3];

    for (size_t i = find_tombstones(entry, &key, sizes); i-- > 0;) {
        if (!map.get(map.context, span_of(key.bytes, sizes[i]), &tombstone))
            continue;
        for (size_t k = 0; k < tombstone.value.size / WITNESS_BYTES; k++)
            if (mark_at(tombstone.value, 2 * k) == mark &&
                mark_at(tombstone.value, 2 * k + 1) >= entry->stamp)
                return true;
    }
    return false;
}

/* ---- the way in ---- */

static void apply(const struct merge *merge, struct wire_state_entry entry)
{
    UNCLEARED struct entry_key key;

    entry.anchor = merge->anchor;
    if (entry.op == REPORT_REMOVE) {
        remove_up_to(merge, &entry);
        return;
    }
    if (is_removed(merge, &entry))
        return;
    entry_key_value(&key, &entry);
    if (entry.op == REPORT_ADD)
        add(merge, &entry);
    else
        compete(merge, &key, &entry);
}

static void key_of_held(struct entry_key *key, uint64_t due_ms)
{
    uint8_t due[sizeof(due_ms)];

    mark_put(due, 0, due_ms);
    entry_key_start(key, RANGE_HELD);
    entry_key_add(key, span_of(due, sizeof(due)));
}

static void hold(struct merge *merge, const struct wire_state_entry *entry, uint64_t due_ms)
{
    UNCLEARED struct entry_key key;

    key_of_held(&key, due_ms);
    entry_key_add(&key, hash_span(&entry->source));
    store(merge, &key, entry);
    if (due_ms < merge->due_ms)
        merge->due_ms = due_ms;
}

static void list_as_late(struct merge *merge, struct wire_state_entry entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry known;

    entry_key_value(&key, &entry);
    if (get(merge, &key, &known) && hash_eq(&known.source, &entry.source))
        return; /* another copy came in time */
    entry.carried = feed_hlc(merge->now_ms, 0);
    key_of_source(&key, RANGE_LATE, &entry);
    store(merge, &key, &entry);
    merge->n_late++;
}

static void plan(const struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    size_t sizes[3];

    for (size_t i = find_tombstones(entry, &key, sizes); i-- > 0;)
        merge->map.expect(merge->map.context, span_of(key.bytes, sizes[i]));
    key.bytes[0] = RANGE_VALUE;
    merge->map.expect(merge->map.context, entry_key_span(&key));
    key_of_source(&key, RANGE_ADDITION, entry);
    if (entry->op == REPORT_ADD)
        merge->map.expect(merge->map.context, entry_key_span(&key));
}

/* A removal is never held: an honest witness has checked its stamp. */
static void enter(struct merge *merge, const struct wire_state_entry *entry, uint64_t horizon_ms,
                  uint64_t ahead_max_ms)
{
    const uint64_t stamp_ms = feed_hlc_ms(entry->stamp);

    if (merge->is_planning)
        plan(merge, entry);
    else if (stamp_ms < horizon_ms)
        list_as_late(merge, *entry);
    else if (stamp_ms > merge->now_ms + ahead_max_ms && entry->op != REPORT_REMOVE)
        hold(merge, entry, stamp_ms - ahead_max_ms);
    else
        apply(merge, *entry);
}

static uint64_t total_of(struct span kind, struct span value)
{
    struct reader reader = reader_of(value);

    return fold_rule_of(kind) == FOLD_COUNTER ? reader_u64(&reader) : 0;
}

static void count_unusable(const struct merge *merge, struct wire_state_entry entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry old;

    entry_key_object(&key, RANGE_VALUE, &entry);
    entry_key_byte(&key, PART_UNUSABLE);
    (void)get(merge, &key, &old);
    entry.count += old.count;
    entry.value = span_of(NULL, 0);
    store(merge, &key, &entry);
}

void merge_record(struct merge *merge, const struct wire_feed_record *record, const struct hash *id,
                  bool has_known_schema)
{
    const enum fold_rule rule = fold_rule_of(record->kind);
    const bool has_place =
        (rule == FOLD_LWW || rule == FOLD_COUNTER) && record->place > record->hlc;
    const struct wire_state_entry entry = {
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

    if (has_known_schema && fold_takes(record->kind, record->payload))
        enter(merge, &entry, merge->node_horizon_ms, HLC_AHEAD_MAX_MS);
    else if (!merge->is_planning)
        count_unusable(merge, entry);
}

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
        .writer = report->writer | 1,
        .total = total_of(item->kind, item->value),
        .file_size = item->file.size,
        .value = item->value,
    };
}

/* The file is held for as long as the entry looks for its place. */
static void enter_with_file(struct merge *merge, struct wire_state_entry entry, struct span file)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    UNCLEARED struct entry_key key;
    struct wire_state_entry kept;

    (void)crypto_hash_sha256(digest, file.data, file.size);
    entry.file = span_of(digest, sizeof(digest));
    key_of_file(&key, entry.file);
    (void)get(merge, &key, &kept);
    kept.value = file;
    kept.count++;
    put(merge, &key, &kept);
    enter(merge, &entry, merge->horizon_ms, REPORT_AHEAD_MAX_MS);
    count_in(merge, &key, 0, -1);
}

static struct hash name_of_request(const struct wire_signed_report *report)
{
    uint8_t request[sizeof(report->writer)];
    const struct span parts[] = {span_of(report->actor.b, sizeof(report->actor.b)),
                                 span_of(request, sizeof(request))};

    mark_put(request, 0, report->writer);
    return hash_tagged("apm2/addition/1", parts, N_ELEMENTS(parts));
}

bool merge_report(struct merge *merge, const struct wire_feed_record *record,
                  const struct carried *carried)
{
    struct wire_reported item;
    size_t cursor = 0;
    bool removes = false;

    for (uint32_t i = 0; report_next(&carried->report, &cursor, &item); i++) {
        struct wire_state_entry entry = merge_entry_of(&carried->report, &item);
        entry.carrier = record->author;
        entry.carried = record->hlc;
        entry.stamp = entry.place = carried->report.stamp + i;
        entry.source = item.op == REPORT_ADD && carried->report.writer % 2 == 0
                           ? name_of_request(&carried->report)
                           : carried->id;
        entry.source.b[0] ^= (uint8_t)(i >> 8);
        entry.source.b[1] ^= (uint8_t)i;
        if (item.op == REPORT_PUT && fold_rule_of(item.kind) == FOLD_LWW)
            entry.seen = carried->seen;
        if (item.file.size > 0 && !merge->is_planning)
            enter_with_file(merge, entry, item.file);
        else
            enter(merge, &entry, merge->horizon_ms, REPORT_AHEAD_MAX_MS);
        removes |= item.op == REPORT_REMOVE;
    }
    return removes;
}

/* ---- time ---- */

static void release_entry(void *context, struct span key, const struct wire_state_entry *entry)
{
    apply(context, *entry);
    drop(context, key, entry);
}

void merge_release(struct merge *merge)
{
    struct entry_key from, to;

    key_of_held(&from, 0);
    key_of_held(&to, merge->now_ms + 1);
    merge->map.walk(merge->map.context, entry_key_span(&from), entry_key_span(&to), release_entry,
                    merge);
}

static void expire_entry(void *context, struct span key, const struct wire_state_entry *entry)
{
    const struct sweep *sweep = context;

    if (key.data[0] == RANGE_LATE
            ? feed_hlc_ms(entry->carried) + MERGE_LATE_KEPT_MS < sweep->merge->now_ms
            : entry->stamp < sweep->up_to)
        drop(sweep->merge, key, entry);
}

void merge_expire(struct merge *merge, uint64_t horizon_ms)
{
    static const enum entry_range ranges[] = {RANGE_ADDITION, RANGE_LATE, RANGE_TOMBSTONE};
    struct sweep sweep = {merge, feed_hlc(horizon_ms, 0)};
    struct entry_key prefix;

    for (size_t i = 0; horizon_ms > merge->horizon_ms && i < N_ELEMENTS(ranges); i++) {
        entry_key_start(&prefix, ranges[i]);
        walk(merge, &prefix, expire_entry, &sweep);
    }
}
