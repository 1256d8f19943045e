#include "common/pure/ledger/ledger.h"

#include <endian.h>

#include "common/pure/base/hash_many.h"
#include "common/pure/base/must.h"

/* In an encoded record, behind its subject. */
#define INDEX_AT sizeof(struct hash)
#define DERIVED_TAG "apm2/derived/1"

struct be64 {
    uint8_t b[8];
};

static struct be64 be64_of(uint64_t value)
{
    struct be64 bytes;

    u64_to_bytes(bytes.b, value);
    return bytes;
}

static struct span be64_span(const struct be64 *bytes)
{
    return span_of(bytes->b, sizeof(bytes->b));
}

/* A name as it is hashed: its length in one byte, then its bytes, so that it ends
 * where it says. */
struct counted_name {
    uint8_t b[1 + ID_BYTES_MAX];
    size_t size;
};

static struct counted_name counted(struct span space)
{
    struct counted_name name = {{0}, 0};

    MUST(space.size > 0 && space.size <= ID_BYTES_MAX);
    name.b[0] = (uint8_t)space.size;
    memcpy(name.b + 1, space.data, space.size);
    name.size = 1 + space.size;
    return name;
}

static struct span name_of(const struct ledger_head *head)
{
    return span_of(head->space, strlen(head->space));
}

void ledger_init(struct ledger *ledger)
{
    ledger->n = 0;
}

/* What a head can hold as its name. A zero byte would let two names be one. */
static bool is_name(struct span space)
{
    return space.size > 0 && space.size <= ID_BYTES_MAX &&
           memchr(space.data, 0, space.size) == nullptr;
}

/* Bytewise, a prefix first. */
static int name_cmp(const struct ledger_head *head, struct span space)
{
    size_t size = strlen(head->space);
    int order = memcmp(head->space, space.data, size < space.size ? size : space.size);

    return order != 0 ? order : u64_cmp(size, space.size);
}

/* The place of the name, or where it would be inserted. */
static uint32_t place_of(const struct ledger *ledger, struct span space)
{
    uint32_t low = 0;
    uint32_t high = ledger->n;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (name_cmp(&ledger->heads[middle], space) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_at(const struct ledger *ledger, uint32_t place, struct span space)
{
    return place < ledger->n && name_cmp(&ledger->heads[place], space) == 0;
}

const struct ledger_head *ledger_find(const struct ledger *ledger, struct span space)
{
    if (!is_name(space))
        return nullptr;
    uint32_t place = place_of(ledger, space);
    return is_at(ledger, place, space) ? &ledger->heads[place] : nullptr;
}

bool ledger_has_room_for(const struct ledger *ledger, struct span space)
{
    return is_name(space) && ledger->n < NAMESPACES_MAX;
}

struct ledger_head *ledger_head_of(struct ledger *ledger, struct span space)
{
    if (!is_name(space))
        return nullptr;

    uint32_t place = place_of(ledger, space);
    struct ledger_head *head = &ledger->heads[place];
    if (is_at(ledger, place, space))
        return head;
    if (ledger->n == NAMESPACES_MAX)
        return nullptr;

    memmove(head + 1, head, (ledger->n - place) * sizeof(*head));
    ledger->n++;
    *head = (struct ledger_head){0};
    memcpy(head->space, space.data, space.size);
    merkle_frontier_init(&head->tree);
    return head;
}

static void put_number(uint64_t value, unsigned int size, uint8_t *out)
{
    const uint64_t bytes = htobe64(value << (64 - 8 * size));

    memcpy(out, &bytes, size);
}

void ledger_record_encode(const struct ledger_record *record,
                          uint8_t ret_bytes[LEDGER_RECORD_BYTES])
{
    memcpy(ret_bytes, record->subject.b, sizeof(record->subject.b));
    put_number(record->index, 4, ret_bytes + INDEX_AT);
    put_number(record->position, 2, ret_bytes + INDEX_AT + 4);
    ret_bytes[LEDGER_RECORD_BYTES - 1] = record->code;
}

static uint32_t index_of(const uint8_t *record)
{
    uint32_t index;

    memcpy(&index, record + INDEX_AT, sizeof(index));
    return be32toh(index);
}

struct ledger_record ledger_record_decode(const uint8_t bytes[LEDGER_RECORD_BYTES])
{
    struct ledger_record record = {
        .index = index_of(bytes),
        .position = (uint64_t)bytes[INDEX_AT + 4] << 8 | bytes[INDEX_AT + 5],
        .code = bytes[LEDGER_RECORD_BYTES - 1],
    };

    memcpy(record.subject.b, bytes, sizeof(record.subject.b));
    return record;
}

/* A leaf's records are neighbours in their block. */
size_t ledger_leaf_size(struct span records)
{
    size_t n = 1;

    while (n < LEDGER_LEAF_RECORDS && (n + 1) * LEDGER_RECORD_BYTES <= records.size &&
           index_of(records.data + n * LEDGER_RECORD_BYTES) == index_of(records.data) + n)
        n++;
    return n * LEDGER_RECORD_BYTES;
}

struct hash ledger_leaf(struct span space, uint64_t first_seq, uint64_t height, struct span records)
{
    static const char tag[] = "apm2/records/1";
    const struct counted_name name = counted(space);
    const struct be64 seq = be64_of(first_seq);
    const struct be64 at = be64_of(height);
    const struct span parts[] = {span_of(tag, sizeof(tag)), span_of(name.b, name.size),
                                 be64_span(&seq), be64_span(&at), records};

    /* The empty tag leaves its zero byte: this is the leaf of the RFC's tree as it is. */
    return hash_tagged("", parts, N_ELEMENTS(parts));
}

struct hash ledger_chain_next(const struct hash *chain, const struct hash *leaf)
{
    const struct span parts[] = {hash_span(chain), hash_span(leaf)};

    return hash_tagged("apm2/chain/1", parts, N_ELEMENTS(parts));
}

void ledger_append(struct ledger_head *head, uint64_t height, struct span records)
{
    MUST(records.size % LEDGER_RECORD_BYTES == 0);

    while (records.size > 0) {
        size_t size = ledger_leaf_size(records);
        const struct hash leaf =
            ledger_leaf(name_of(head), head->n_records, height, span_of(records.data, size));
        head->chain = ledger_chain_next(&head->chain, &leaf);
        merkle_frontier_append(&head->tree, &leaf);
        head->n_records += size / LEDGER_RECORD_BYTES;
        records = span_of(records.data + size, records.size - size);
    }
}

struct hash ledger_derived_subject(struct span event)
{
    return hash_tagged(DERIVED_TAG, &event, 1);
}

void ledger_derived_subjects(const struct span *events, size_t n, struct hash *ret_subjects)
{
    hash_many(span_of(DERIVED_TAG, sizeof(DERIVED_TAG)), events, n, ret_subjects);
}

struct hash ledger_position_hash(const struct ledger_position *position)
{
    const struct counted_name name = counted(position->space);
    const struct be64 n_records = be64_of(position->n_records);
    const struct span parts[] = {span_of(name.b, name.size), be64_span(&n_records),
                                 hash_span(&position->chain), hash_span(&position->tree_root)};

    return hash_tagged("apm2/head/1", parts, N_ELEMENTS(parts));
}

static struct hash head_hash(const struct ledger_head *head)
{
    const struct ledger_position position = {name_of(head), head->n_records, head->chain,
                                             merkle_frontier_root(&head->tree)};

    return ledger_position_hash(&position);
}

struct hash ledger_root(const struct ledger *ledger)
{
    struct merkle_frontier frontier;

    merkle_frontier_init(&frontier);
    for (uint32_t i = 0; i < ledger->n; i++) {
        struct hash head = head_hash(&ledger->heads[i]);
        struct hash leaf = merkle_leaf(hash_span(&head));
        merkle_frontier_append(&frontier, &leaf);
    }
    return merkle_frontier_root(&frontier);
}

struct hash state_root_of(const struct hash *authority_root, const struct hash *ledgers_root)
{
    const struct span parts[] = {hash_span(authority_root), hash_span(ledgers_root)};

    return hash_tagged("apm2/state/1", parts, N_ELEMENTS(parts));
}
