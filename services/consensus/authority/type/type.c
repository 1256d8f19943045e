#include "services/consensus/authority/type/type.h"

#include "common/pure/base/must.h"

#define DEFINITIONS_BYTES_MIN ((size_t)16 * MIB)
#define ENTRIES_BYTES_MIN ((size_t)4 * MIB)

static_assert(DEFINITION_BASIC_BYTES_MAX == EVENT_DEFINITION_MAX &&
                  DEFINITION_BYTES_MAX == EVENT_EXTENDED_DEFINITION_MAX,
              "an event holds any definition");

static struct pool_region region_of(const struct authority_limits *limits, size_t min, size_t max)
{
    return (struct pool_region){.n_reserved =
                                    max_u64(min, max * limits->leases_reserved / LEASES_HIGHEST)};
}

struct type_pool type_pool_of(const struct authority_limits *limits)
{
    const size_t n = (size_t)NAMESPACES_MAX * (TYPE_KEPT_VERSIONS_MAX + 1);
    const size_t each = DEFINITION_SIZE_OF(TYPE_KEPT_BYTES_MAX / TYPE_KEPT_VERSIONS_MAX);

    return (struct type_pool){
        .entries = region_of(limits, ENTRIES_BYTES_MIN,
                             n * (sizeof(struct type_version) + sizeof(struct type))),
        .definitions = region_of(limits, DEFINITIONS_BYTES_MIN, type_pool_need(n, each)),
    };
}

/* How many prefixes come before the name, or are equal to it. */
static uint32_t count_up_to(const struct type_shelf *shelf, struct span name)
{
    uint32_t low = 0, high = shelf->n_types;

    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (span_cmp(type_prefix(shelf->types[middle]), name) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Prefixes do not overlap, so none stands between a name and its own prefix. */
struct type *type_find(const struct authority *authority, uint32_t space, struct span name)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    uint32_t n = count_up_to(shelf, name);

    return n > 0 && span_begins_with(name, type_prefix(shelf->types[n - 1])) ? shelf->types[n - 1]
                                                                             : nullptr;
}

struct type *type_find_overlap(const struct authority *authority, uint32_t space,
                               struct span prefix)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    uint32_t n = count_up_to(shelf, prefix);

    if (n < shelf->n_types && span_begins_with(type_prefix(shelf->types[n]), prefix))
        return shelf->types[n];
    return type_find(authority, space, prefix);
}

const struct type_version *type_find_version(const struct type *type, const struct hash *digest)
{
    const struct type_version *version = type->newest;

    while (version != nullptr && !hash_eq(&version->digest, digest))
        version = version->older;
    return version;
}

/* The versions of a prefix are numbered on after a retirement, so that a number names one of them.
 */
static struct type *find_or_make(struct types *types, const struct type_plan *plan)
{
    const struct type_shelf *shelf = &types->shelves[plan->space];

    for (uint32_t i = 0; i < shelf->n_versions; i++)
        if (span_eq(type_prefix(shelf->versions[i]->type), plan->prefix))
            return shelf->versions[i]->type;
    struct type *type = type_pool_take(&types->pool, &types->pool.free_types, sizeof(*type));
    if (type == nullptr)
        return nullptr;
    *type = (struct type){.space = plan->space, .prefix_size = (uint32_t)plan->prefix.size};
    memcpy(type->prefix, plan->prefix.data, plan->prefix.size);
    return type;
}

void type_shelve(struct authority *authority, struct type *type)
{
    struct type_shelf *shelf = &authority->types->shelves[type->space];
    const uint32_t place = count_up_to(shelf, type_prefix(type));

    for (uint32_t i = shelf->n_types++; i > place; i--)
        shelf->types[i] = shelf->types[i - 1];
    shelf->types[place] = type;
}

static void forget_next_version(struct type *type)
{
    type->proposal = (struct type_proposal){.seq = 0};
    memset(type->consents, 0, sizeof(type->consents));
}

/* While a type has objects, each version keeps all states of the one before. */
static void renumber_states(struct type *type, const struct definition *next)
{
    const struct definition *present = type->n_objects > 0 ? type->newest->definition : nullptr;
    uint32_t n = 0, listed = 0;

    for (; present != nullptr && n < definition_n_states(present); n++) {
        const uint32_t state =
            definition_find_state(next, definition_state(present, type->states[n]).name);
        MUST(state < DEFINITION_STATES_MAX);
        type->states[n] = (uint8_t)state;
        listed |= DEFINITION_BIT(state);
    }
    for (uint32_t state = 0; state < definition_n_states(next); state++)
        if ((listed & DEFINITION_BIT(state)) == 0)
            type->states[n++] = (uint8_t)state;
}

static void number_version(struct type_version *version, bool is_breaking)
{
    const struct type_version *older = version->older;
    const bool continues = older != nullptr && !older->is_last && !is_breaking;

    version->number = older != nullptr ? older->number + 1 : 1;
    version->compatible_since = continues ? older->compatible_since : version->number;
    version->policy_since =
        continues && definition_has_same_policy(older->definition, version->definition)
            ? older->policy_since
            : version->number;
}

struct type_version *type_append(struct authority *authority, const struct type_plan *plan)
{
    struct type_shelf *shelf = &authority->types->shelves[plan->space];
    struct type_pool *pool = &authority->types->pool;
    struct type_version *version = type_pool_take(pool, &pool->free_versions, sizeof(*version));
    struct type *type = version != nullptr ? find_or_make(authority->types, plan) : nullptr;

    MUST(shelf->n_versions <= TYPE_KEPT_VERSIONS_MAX);
    if (type == nullptr)
        return nullptr;
    *version = (struct type_version){
        .digest = definition_digest(definition_bytes(plan->definition)),
        .type = type,
        .older = type->newest,
        .place = shelf->n_versions,
        .n_seats = definition_approvers(plan->definition).n_keys,
        .origin = plan->origin,
    };
    if (!type_pool_store(pool, plan->definition, &version->definition))
        return nullptr;
    number_version(version, plan->is_breaking);
    memcpy(version->holders, definition_approvers(version->definition).keys,
           version->n_seats * sizeof(struct key));
    renumber_states(type, version->definition);
    type->newest = version;
    type->n_versions++;
    forget_next_version(type);
    shelf->versions[shelf->n_versions++] = version;
    shelf->n_bytes += definition_weight(version->definition);
    return version;
}

struct type_version *type_add(struct authority *authority, const struct type_plan *plan)
{
    struct type_version *version = type_append(authority, plan);

    if (version != nullptr && (version->older == nullptr || version->older->is_last))
        type_shelve(authority, version->type);
    return version;
}

void type_drop(struct authority *authority, struct type_version *version)
{
    struct type *type = version->type;
    struct type_shelf *shelf = &authority->types->shelves[type->space];
    struct type_pool *pool = &authority->types->pool;

    MUST(type_may_drop(version));
    shelf->n_versions--;
    for (uint32_t place = version->place; place < shelf->n_versions; place++) {
        struct type_version *later = shelf->versions[place] = shelf->versions[place + 1];
        later->place = place;
        if (later->older == version)
            later->older = version->older;
    }
    shelf->n_bytes -= definition_weight(version->definition);
    type_pool_discard(pool, version->definition);
    version->number = 0;
    type_pool_give(&pool->free_versions, version);
    if (--type->n_versions == 0)
        type_pool_give(&pool->free_types, type);
}

void type_release(struct authority *authority, struct type *type)
{
    struct type_shelf *shelf = &authority->types->shelves[type->space];

    if (type->n_objects > 0 || !definition_is_retired(type->newest->definition))
        return;
    for (uint32_t i = count_up_to(shelf, type_prefix(type)); i < shelf->n_types; i++)
        shelf->types[i - 1] = shelf->types[i];
    shelf->n_types--;
    type->newest->is_last = true;
    forget_next_version(type); /* as a node does that starts from a saved state */
}
