#include "common/pure/fold/fold.h"

#include "common/pure/base/hash.h"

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

/* ---- names and places ---- */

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

uint64_t fold_hash64(const struct hash *hash)
{
    return u64_of_bytes(hash->b) >> 1 | 1;
}

/* With the object, so that nobody can hang a record into the tree of another one. */
uint64_t fold_name_of(const struct hash *object, const struct hash *id)
{
    const struct span parts[] = {span_of(object->b, sizeof(object->b)),
                                 span_of(id->b, sizeof(id->b))};
    const struct hash name = hash_tagged("apm2/claim/1", parts, N_ELEMENTS(parts));

    return fold_hash64(&name);
}
