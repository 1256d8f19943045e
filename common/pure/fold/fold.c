#include "common/pure/fold/fold.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/merkle/merkle.h"

/* ---- rules ---- */

static const struct {
    const char *resolution;
    const char *prefix;
    size_t size;
} rules[] = {
#define FOLD_RULE_ROW(name, resolution, prefix)                                                    \
    [FOLD_##name] = {resolution, prefix, sizeof(prefix) - 1},
    FOLD_RULES(FOLD_RULE_ROW)
#undef FOLD_RULE_ROW
};

static const struct {
    const char *kind;
    size_t size;
    enum fold_rule rule;
} kinds[] = {
#define FOLD_KIND_ROW(kind, rule) {#kind, sizeof(#kind) - 1, FOLD_##rule},
    OBSERVATION_KINDS(FOLD_KIND_ROW)
#undef FOLD_KIND_ROW
};

enum fold_rule fold_rule_of(struct span kind)
{
    for (size_t i = 0; i < N_ELEMENTS(kinds); i++)
        if (span_eq(kind, span_of(kinds[i].kind, kinds[i].size)))
            return kinds[i].rule;
    for (size_t i = 0; i < N_ELEMENTS(rules); i++) {
        size_t size = rules[i].size;
        if (kind.size > size && kind.data[0] == (uint8_t)rules[i].prefix[0] &&
            memcmp(kind.data, rules[i].prefix, size) == 0)
            return (enum fold_rule)i;
    }
    return FOLD_LWW;
}

const char *fold_rule_name(enum fold_rule rule)
{
    return rules[rule].resolution;
}

/* ---- versions ---- */

struct hash fold_object_of(const struct wire_feed_record *record)
{
    /* Names have no zero byte (feed_text_is_valid), so no two objects are hashed alike. */
    static const uint8_t zero = 0;
    const struct span parts[] = {record->space, span_of(&zero, 1), record->kind, span_of(&zero, 1),
                                 record->key};

    return hash_tagged("apm2/object/1", parts, N_ELEMENTS(parts));
}

/* The highest place cannot be passed. Among those that have it, the clock decides as ever. */
uint64_t fold_place_after(uint64_t replaced, uint64_t hlc)
{
    if (replaced < hlc)
        return 0;
    return replaced < INT64_MAX ? replaced + 1 : INT64_MAX;
}

static uint64_t place_of(const struct wire_feed_record *record)
{
    return record->place > record->hlc ? record->place : record->hlc;
}

static bool read_total(struct span payload, uint64_t *ret_total)
{
    struct reader reader = reader_of(payload);

    *ret_total = reader_u64(&reader);
    return reader_is_done(&reader) && *ret_total <= INT64_MAX;
}

bool fold_takes(struct span kind, struct span payload)
{
    uint64_t total;

    return fold_rule_of(kind) != FOLD_COUNTER || read_total(payload, &total);
}

bool fold_version_of(const struct wire_feed_record *record, struct span bytes,
                     struct fold_version *ret_version)
{
    struct fold_version version = {
        .rule = fold_rule_of(record->kind),
        .object = fold_object_of(record),
        .place = place_of(record),
        .hlc = record->hlc,
        .id = merkle_leaf(bytes),
    };

    switch (version.rule) {
    case FOLD_LWW:
        break;
    case FOLD_SET:
    case FOLD_ONCE:
        version.place = record->hlc; /* the first one stays: nothing is replaced */
        version.slot = hash_bytes(record->payload);
        break;
    case FOLD_COUNTER:
        version.slot = hash_bytes(record->author);
        if (!read_total(record->payload, &version.total))
            return false;
        break;
    case FOLD_RULES_N:
        MUST_NOT_REACH("a rule");
    }
    *ret_version = version;
    return true;
}

/* With the object, so that nobody can hang a record into the tree of another one. */
static struct hash name_in(const struct hash *object, const struct hash *id)
{
    const struct span parts[] = {span_of(object->b, sizeof(object->b)),
                                 span_of(id->b, sizeof(id->b))};

    return hash_tagged("apm2/claim/1", parts, N_ELEMENTS(parts));
}

struct hash fold_name_of(const struct fold_version *claim)
{
    return name_in(&claim->object, &claim->id);
}

bool fold_claim_of(const struct wire_feed_record *record, struct span bytes,
                   struct fold_version *ret_claim)
{
    enum fold_rule rule = fold_rule_of(record->kind);
    bool is_first = rule == FOLD_ONCE || hash_is_zero(&record->prev);

    if (record->key.size == 0 || (rule != FOLD_LWW && rule != FOLD_ONCE))
        return false;
    const struct hash object = fold_object_of(record);
    *ret_claim = (struct fold_version){
        .rule = rule,
        .object = object,
        .slot = hash_bytes(record->payload),
        .place = rule == FOLD_LWW ? place_of(record) : record->hlc,
        .hlc = record->hlc,
        .id = merkle_leaf(bytes),
        .replaces = is_first ? object : name_in(&object, &record->prev),
    };
    return true;
}

uint64_t fold_mark(const struct hash *hash)
{
    uint64_t mark = 0;

    for (uint32_t i = 0; i < sizeof(mark); i++)
        mark = mark << 8 | hash->b[i];
    return mark >> 1 | 1;
}

int fold_age_cmp(const struct fold_version *a, const struct fold_version *b)
{
    int by_place = u64_cmp(a->place, b->place);
    int by_clock = u64_cmp(a->hlc, b->hlc);

    if (by_place != 0)
        return by_place;
    return by_clock != 0 ? by_clock : memcmp(a->id.b, b->id.b, sizeof(a->id.b));
}

static int slot_cmp(const struct fold_version *a, const struct fold_version *b)
{
    int by_object = memcmp(a->object.b, b->object.b, sizeof(a->object.b));

    if (by_object != 0)
        return by_object;
    int by_replaced = memcmp(a->replaces.b, b->replaces.b, sizeof(a->replaces.b));
    return by_replaced != 0 ? by_replaced : memcmp(a->slot.b, b->slot.b, sizeof(a->slot.b));
}

/* Slot by slot, and in each the survivor first: the last where a value is replaced, the first where
 * the same is said again. A counter only grows, so its highest total comes before all. */
static int order(const struct fold_version *a, const struct fold_version *b)
{
    int by_slot = slot_cmp(a, b);
    bool is_replaced = a->rule == FOLD_LWW || a->rule == FOLD_COUNTER;

    if (by_slot != 0)
        return by_slot;
    if (a->total != b->total)
        return u64_cmp(b->total, a->total);
    return is_replaced ? fold_age_cmp(b, a) : fold_age_cmp(a, b);
}

/* ---- sorting, without memory of its own and without a worst case ---- */

static void swap(struct fold_version *a, struct fold_version *b)
{
    const struct fold_version kept = *a;

    *a = *b;
    *b = kept;
}

static void sift_down(struct fold_version *heap, size_t root, size_t n)
{
    for (size_t child = 2 * root + 1; child < n; child = 2 * root + 1) {
        if (child + 1 < n && order(&heap[child], &heap[child + 1]) < 0)
            child++;
        if (order(&heap[root], &heap[child]) >= 0)
            return;
        swap(&heap[root], &heap[child]);
        root = child;
    }
}

void fold_sort(struct fold_version *versions, uint32_t n)
{
    for (size_t root = n / 2; root-- > 0;)
        sift_down(versions, root, n);
    for (size_t end = n; end-- > 1;) {
        swap(&versions[0], &versions[end]);
        sift_down(versions, 0, end);
    }
}

uint32_t fold_settle(struct fold_version *versions, uint32_t n)
{
    uint32_t n_kept = 0;

    fold_sort(versions, n);
    for (uint32_t i = 0; i < n; i++)
        if (n_kept == 0 || slot_cmp(&versions[n_kept - 1], &versions[i]) != 0)
            swap(&versions[n_kept++], &versions[i]);
    return n_kept;
}

/* ---- what they add up to ---- */

struct hash fold_digest(const struct fold_version *settled, uint32_t n)
{
    struct merkle_frontier tree;

    merkle_frontier_init(&tree);
    for (uint32_t i = 0; i < n; i++) {
        const struct span parts[] = {span_of(settled[i].object.b, sizeof(struct hash)),
                                     span_of(settled[i].id.b, sizeof(struct hash))};
        const struct hash leaf = hash_tagged("apm2/version/1", parts, N_ELEMENTS(parts));
        merkle_frontier_append(&tree, &leaf);
    }
    return merkle_frontier_root(&tree);
}

struct fold_value fold_value_of(const struct fold_version *settled, uint32_t n)
{
    struct fold_value value = {.n = 0};

    MUST(n > 0);
    for (; value.n < n && hash_eq(&settled[value.n].object, &settled[0].object); value.n++) {
        uint64_t room = INT64_MAX - value.total;
        value.total += settled[value.n].total < room ? settled[value.n].total : room;
        if (fold_age_cmp(&settled[value.n], &settled[value.winner]) < 0)
            value.winner = value.n;
    }
    value.n_defects = settled[0].rule == FOLD_ONCE ? value.n - 1 : 0;
    return value;
}

/* ---- conflicts ---- */

static bool is_replaced(const struct fold_version *claim, const struct fold_version *sorted,
                        uint32_t n)
{
    const struct hash name = fold_name_of(claim);
    uint32_t low = 0, high = n;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (memcmp(sorted[middle].replaces.b, name.b, sizeof(name.b)) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low < n && hash_eq(&sorted[low].replaces, &name);
}

/* As fold_settle and fold_value_of choose it. */
static uint32_t winner_of(const struct fold_version *claims, uint32_t n)
{
    uint32_t winner = n;

    for (uint32_t i = 0; i < n; i++) {
        if (claims[i].is_held)
            continue;
        bool is_last_wanted = claims[i].rule == FOLD_LWW;
        if (winner == n || (fold_age_cmp(&claims[i], &claims[winner]) > 0) == is_last_wanted)
            winner = i;
    }
    return winner;
}

struct fold_conflict fold_conflict_of(struct fold_version *sorted, uint32_t n)
{
    struct fold_conflict conflict = {.n = 0};

    MUST(n > 0);
    while (conflict.n < n && hash_eq(&sorted[conflict.n].object, &sorted[0].object))
        conflict.n++;
    conflict.winner = winner_of(sorted, conflict.n);
    for (uint32_t i = 0; i < conflict.n; i++) {
        bool is_sibling = i > 0 && hash_eq(&sorted[i - 1].replaces, &sorted[i].replaces);
        bool is_twin = is_sibling && hash_eq(&sorted[i - 1].slot, &sorted[i].slot);
        bool is_end = !is_replaced(&sorted[i], sorted, conflict.n);
        conflict.n_conflicts += is_sibling && !(is_twin && is_end);
        sorted[i].is_lost = is_end && !is_twin && !sorted[i].is_held && i != conflict.winner;
    }
    /* Without a branch, an end was replaced by a record that has not arrived yet. */
    for (uint32_t i = 0; conflict.n_conflicts == 0 && i < conflict.n; i++)
        sorted[i].is_lost = false;
    return conflict;
}
