/* Builds and parses the keys of the merged state, compares entries, and hashes them for anchors. */
#include "common/pure/observe/entry.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/observe/report.h"

/* An estimate of the database's overhead for one entry: its row and its index entries. */
constexpr unsigned ROW_BYTES = 400;

void entry_key_add(struct entry_key *key, struct span bytes)
{
    MUST(bytes.size <= sizeof(key->bytes) - key->size);
    if (bytes.size > 0)
        memcpy(key->bytes + key->size, bytes.data, bytes.size);
    key->size += bytes.size;
}

int entry_key_cmp(struct span a, struct span b)
{
    return span_cmp(a, b);
}

void entry_key_set(struct entry_key *key, struct span bytes)
{
    key->size = 0;
    entry_key_add(key, bytes);
}

void entry_key_byte(struct entry_key *key, uint8_t byte)
{
    entry_key_add(key, span_of(&byte, 1));
}

void entry_key_start(struct entry_key *key, enum entry_range range)
{
    key->size = 0;
    entry_key_byte(key, (uint8_t)range);
}

void entry_key_number(struct entry_key *key, uint64_t number)
{
    uint8_t bytes[sizeof(number)];

    u64_list_set(bytes, 0, number);
    entry_key_add(key, span_of(bytes, sizeof(bytes)));
}

void entry_key_name(struct entry_key *key, struct span name)
{
    entry_key_add(key, name);
    entry_key_byte(key, 0);
}

void entry_key_object(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry)
{
    entry_key_start(key, range);
    entry_key_name(key, entry->space);
    entry_key_name(key, entry->id);
    if (entry->kind.size > 0)
        entry_key_name(key, entry->kind);
}

void entry_key_value(struct entry_key *key, const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);

    entry_key_object(key, RANGE_VALUE, entry);
    if (rule == FOLD_LWW || rule == FOLD_ONCE || entry->op == REPORT_ADD) {
        entry_key_byte(key, PART_WINNER);
        return;
    }
    const struct hash slot = entry_slot(entry);
    entry_key_byte(key, PART_SLOT);
    entry_key_add(key, hash_span(&slot));
}

void entry_key_source(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry)
{
    entry_key_object(key, range, entry);
    entry_key_add(key, hash_span(&entry->source));
}

void entry_key_file(struct entry_key *key, struct span digest)
{
    entry_key_start(key, RANGE_FILE);
    entry_key_add(key, digest);
}

void entry_key_numbered(struct entry_key *key, enum entry_range range, struct span space,
                        uint64_t number)
{
    entry_key_start(key, range);
    entry_key_name(key, space);
    entry_key_number(key, number);
}

void entry_key_usage(struct entry_key *key, struct span name, struct span actor)
{
    entry_key_start(key, RANGE_USAGE);
    entry_key_name(key, name);
    entry_key_add(key, actor);
}

void entry_key_successor(struct entry_key *key)
{
    while (key->size > 1 && key->bytes[key->size - 1] == UINT8_MAX)
        key->size--;
    key->bytes[key->size - 1]++;
}

size_t entry_key_names(struct span key, struct wire_state_entry *ret_names)
{
    struct span *const names[] = {&ret_names->space, &ret_names->id, &ret_names->kind};
    size_t at = 1;

    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        const uint8_t *end = at < key.size ? memchr(key.data + at, 0, key.size - at) : nullptr;
        if (end == nullptr)
            return 0;
        *names[i] = span_of(key.data + at, (size_t)(end - key.data) - at);
        at += names[i]->size + 1;
    }
    return at;
}

enum entry_part entry_key_part(struct span key)
{
    struct wire_state_entry names;

    return (enum entry_part)key.data[entry_key_names(key, &names)];
}

struct hash entry_slot(const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    const struct span owner[] = {entry->actor, entry->instance};

    /* Last values and increases are stored under PART_WINNER, and have no slot. */
    if (rule == FOLD_LWW || entry->op == REPORT_ADD)
        return (struct hash){{0}};
    /* All decreases share one fixed slot. No node's name is empty, so no total can have it. */
    if (entry->op == REPORT_SUBTRACT)
        return hash_bytes(span_of("", 0));
    if (rule != FOLD_COUNTER)
        return hash_bytes(entry->value);
    /* A running total without a signing key belongs to its carrier. */
    return entry->actor.size == 0 ? hash_bytes(entry->carrier)
                                  : hash_tagged("apm2/instance/1", owner, N_ELEMENTS(owner));
}

int entry_age_cmp(const struct wire_state_entry *a, const struct wire_state_entry *b)
{
    if (entry_place(a) != entry_place(b))
        return u64_cmp(entry_place(a), entry_place(b));
    return a->stamp != b->stamp ? u64_cmp(a->stamp, b->stamp)
                                : memcmp(a->source.b, b->source.b, sizeof(a->source.b));
}

bool entry_beats(const struct wire_state_entry *a, const struct wire_state_entry *b)
{
    const enum fold_rule rule = fold_rule_of(a->kind);

    /* Only counters have totals. A running total never falls, so the higher one wins at any
     * stamp. */
    if (a->total != b->total)
        return a->total > b->total;
    if (rule == FOLD_LWW || rule == FOLD_COUNTER)
        return entry_age_cmp(a, b) > 0;
    /* Sets and first values remain. With equal values, an entry with a file wins. Otherwise anybody
     * could delete the file by putting the value (its name, size and hash) alone. */
    if (a->file.size != b->file.size && span_eq(a->value, b->value) &&
        (rule == FOLD_SET || a->anchor == b->anchor))
        return a->file.size > 0;
    /* An anchored first value is final: the earlier anchor wins, and 0 (none) comes last. */
    if (rule == FOLD_ONCE && a->anchor != b->anchor)
        return b->anchor == 0 || (a->anchor != 0 && a->anchor < b->anchor);
    return entry_age_cmp(a, b) < 0;
}

uint64_t entry_newest_stamp(const struct wire_state_entry *entry)
{
    return entry->seen.size == sizeof(uint64_t) && fold_rule_of(entry->kind) != FOLD_LWW
               ? u64_list_get(entry->seen, 0)
               : entry->stamp;
}

uint64_t entry_charged_bytes(const struct wire_state_entry *entry)
{
    return ROW_BYTES + entry->id.size + entry->value.size + entry->file_size;
}

uint32_t entry_bucket(struct span key)
{
    /* Bit 0 of a hash64 is always set, so it is shifted out. */
    return (uint32_t)(hash64_of(key) >> 1) % ENTRY_BUCKETS;
}

struct hash entry_leaf(struct span key, struct span bytes)
{
    /* The key's length comes first, so that the boundary between key and entry is unambiguous. */
    const uint8_t size[] = {(uint8_t)(key.size >> 8), (uint8_t)key.size};
    const struct span parts[] = {span_of(size, sizeof(size)), key, bytes};

    return hash_tagged("apm2/state-entry/1", parts, N_ELEMENTS(parts));
}

uint64_t u64_list_get(struct span list, size_t index)
{
    return u64_of_bytes(list.data + index * sizeof(uint64_t));
}

void u64_list_set(uint8_t *list, size_t index, uint64_t value)
{
    u64_to_bytes(list + index * sizeof(value), value);
}

uint64_t hash64_of(struct span name)
{
    const struct hash hash = hash_bytes(name);

    return fold_hash64(&hash);
}
