#include "services/consensus/authority/type/type.h"

#include "common/pure/base/must.h"

#define POOL_STEP_BYTES ((size_t)1 * MIB)
#define POOL_BYTES_MIN ((size_t)16 * MIB)
#define POOL_BYTES_MAX                                                                             \
    ((size_t)NAMESPACES_MAX * TYPE_KEPT_VERSIONS_MAX *                                             \
     (DEFINITION_SIZE_OF(TYPE_KEPT_BYTES_MAX / TYPE_KEPT_VERSIONS_MAX) +                           \
      sizeof(struct type_version) + sizeof(struct type)))

_Static_assert(DEFINITION_BASIC_BYTES_MAX == EVENT_DEFINITION_MAX &&
                   DEFINITION_BYTES_MAX == EVENT_EXTENDED_DEFINITION_MAX,
               "an event holds any definition");

size_t type_pool_size(const struct authority_limits *limits)
{
    size_t size = POOL_BYTES_MAX * limits->leases_reserved / LEASES_HIGHEST;

    return size > POOL_BYTES_MIN ? size : POOL_BYTES_MIN;
}

/* NULL: the pool is exhausted. */
static void *pool_take(struct type_pool *pool, size_t size)
{
    size_t at = (pool->n_used + 7) / 8 * 8, end = at + size;

    if (end > pool->n_reserved) {
        if (pool->host != NULL)
            pool->host->exhaust();
        return NULL;
    }
    if (end > pool->n_usable && pool->host != NULL) {
        size_t from = pool->n_usable;
        pool->n_usable =
            pool->n_reserved - end > POOL_STEP_BYTES ? end + POOL_STEP_BYTES : pool->n_reserved;
        pool->host->extend(pool->bytes + from, pool->n_usable - from);
    }
    pool->n_used = end;
    return pool->bytes + at;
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
                                                                             : NULL;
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

    while (version != NULL && !hash_eq(&version->digest, digest))
        version = version->older;
    return version;
}

/* The versions of a prefix are numbered on after a retirement, so that a number names one of them.
 */
static struct type *revive_or_make(struct types *types, const struct type_plan *plan)
{
    const struct type_shelf *shelf = &types->shelves[plan->space];

    for (uint32_t i = 0; i < shelf->n_versions; i++)
        if (span_eq(type_prefix(shelf->versions[i]->type), plan->prefix))
            return shelf->versions[i]->type;
    struct type *type = pool_take(&types->pool, sizeof(*type));
    if (type == NULL)
        return NULL;
    *type = (struct type){.space = plan->space, .prefix_size = (uint32_t)plan->prefix.size};
    memcpy(type->prefix, plan->prefix.data, plan->prefix.size);
    return type;
}

static struct type *find_or_make(struct authority *authority, const struct type_plan *plan)
{
    struct type_shelf *shelf = &authority->types->shelves[plan->space];
    struct type *type = type_find(authority, plan->space, plan->prefix);

    if (type != NULL || (type = revive_or_make(authority->types, plan)) == NULL)
        return type;
    uint32_t place = count_up_to(shelf, plan->prefix);
    for (uint32_t i = shelf->n_types++; i > place; i--)
        shelf->types[i] = shelf->types[i - 1];
    shelf->types[place] = type;
    return type;
}

static void forget_next_version(struct type *type)
{
    type->proposal = (struct type_proposal){.seq = 0};
    memset(type->consents, 0, sizeof(type->consents));
}

struct type_version *type_add(struct authority *authority, const struct type_plan *plan)
{
    struct type_shelf *shelf = &authority->types->shelves[plan->space];
    const struct span bytes = definition_bytes(plan->definition);
    size_t size = definition_size(plan->definition);
    const uint32_t weight = definition_weight(plan->definition);
    void *copy = pool_take(&authority->types->pool, size);
    struct type_version *version = pool_take(&authority->types->pool, sizeof(*version));
    struct type *type = copy != NULL && version != NULL ? find_or_make(authority, plan) : NULL;

    MUST(shelf->n_versions < TYPE_KEPT_VERSIONS_MAX &&
         weight <= TYPE_KEPT_BYTES_MAX - shelf->n_bytes);
    if (type == NULL)
        return NULL;
    memcpy(copy, plan->definition, size);
    const struct type_version *older = type->newest;
    uint32_t number = older != NULL ? older->number + 1 : 1;
    const bool continues = older != NULL && !older->is_last && !plan->is_breaking;
    *version = (struct type_version){
        .digest = definition_digest(bytes),
        .type = type,
        .older = older,
        .definition = copy,
        .number = number,
        .place = shelf->n_versions,
        .compatible_since = continues ? older->compatible_since : number,
        .policy_since = continues && definition_has_same_policy(older->definition, copy)
                            ? older->policy_since
                            : number,
        .origin = plan->origin,
    };
    version->n_seats = definition_approvers(copy).n_keys;
    memcpy(version->holders, definition_approvers(copy).keys,
           version->n_seats * sizeof(struct key));
    type->newest = version;
    forget_next_version(type);
    shelf->versions[shelf->n_versions++] = version;
    shelf->n_bytes += weight;
    return version;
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
