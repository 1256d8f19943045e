#include "services/consensus/authority/type/type_room.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/member_part.h"

#define DROPPED_TAG "apm2/type-dropped/1"
/* A smaller version still takes one of the shelf's places, which is worth so many bytes. */
#define PLACE_BYTES (4u * KIB)

static bool is_same_tenant(const struct type_origin *a, const struct type_origin *b)
{
    return joint_name_eq(&a->member, &b->member) &&
           (joint_name_is_set(&a->member) || a->branch == b->branch);
}

/* ---- is there room? ---- */

/* `older` may be nullptr. */
static bool is_free_retirement(const struct authority *authority, const struct type_version *older,
                               const struct definition *next)
{
    return authority_next_rules(authority) >= RULES_FREE_RETIREMENT && older != nullptr &&
           definition_is_retired(next) && !definition_is_retired(older->definition) &&
           definition_weight(next) <= definition_weight(older->definition) + TYPE_RETIREMENT_BYTES;
}

static bool are_endless(const struct authority *authority)
{
    return authority_next_rules(authority) >= RULES_ENDLESS_VERSIONS;
}

static bool takes_room(const struct authority *authority, const struct type_version *version)
{
    return are_endless(authority)
               ? type_is_in_force(version)
               : !is_free_retirement(authority, version->older, version->definition);
}

/* A tenant has to leave as much room free as it uses, so for itself its versions count twice. */
static uint32_t factor_of(const struct authority *authority, const struct type_origin *asking,
                          const struct type_origin *origin)
{
    const bool is_own =
        are_endless(authority) ? is_same_tenant(asking, origin) : asking->branch == origin->branch;

    return is_own && asking->branch != TYPE_OF_OWNER ? 2 : 1;
}

/* `except` may be nullptr. */
static struct type_load load_for(const struct authority *authority, uint32_t space,
                                 const struct type_origin *asking,
                                 const struct type_version *except)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    struct type_load load = {0, 0};

    for (uint32_t i = 0; i < shelf->n_versions; i++) {
        const struct type_version *version = shelf->versions[i];
        if (version == except || !takes_room(authority, version))
            continue;
        const uint32_t factor = factor_of(authority, asking, &version->origin);
        load.n_versions += factor;
        load.n_bytes += factor * definition_weight(version->definition);
    }
    return load;
}

/* A retired version may already have more than its room, so what follows it is always checked. */
static bool fits_in_place_of(const struct type_version *present, const struct definition *next)
{
    return !definition_is_retired(present->definition) &&
           definition_weight(next) <= definition_weight(present->definition);
}

/* In versions, or with `counts_bytes` in bytes. `except` may be nullptr. */
static struct member_room room_of_member(const struct authority *authority,
                                         const struct type_plan *plan,
                                         const struct type_version *except, bool counts_bytes)
{
    const struct type_shelf *shelf = &authority->types->shelves[plan->space];
    UNCLEARED struct member_parts parts;

    if (plan->origin.branch == TYPE_OF_OWNER)
        return (struct member_room){0, 0};
    member_parts_divide(authority, plan->space, counts_bytes ? TYPE_BYTES_MAX : TYPE_VERSIONS_MAX,
                        &parts);
    for (uint32_t i = 0; i < shelf->n_versions; i++) {
        const struct type_version *version = shelf->versions[i];
        if (version != except && type_is_in_force(version))
            member_parts_use(&parts, &version->origin.member,
                             counts_bytes ? definition_weight(version->definition) : 1);
    }
    return member_parts_left(&parts, &plan->origin.member);
}

/* Within its part, a member needs only what any tenant's versions leave free. */
static bool fits(const struct authority *authority, const struct type_plan *plan,
                 const struct type_version *replaced, bool counts_bytes)
{
    static const struct type_origin owner = {.branch = TYPE_OF_OWNER};
    const struct member_room room = room_of_member(authority, plan, replaced, counts_bytes);
    const uint32_t n = counts_bytes ? definition_weight(plan->definition) : 1;
    const bool is_promised = n <= room.n_own;
    const struct type_origin *asking = is_promised ? &owner : &plan->origin;
    const struct type_load load = load_for(authority, plan->space, asking, replaced);
    const uint32_t n_more =
        factor_of(authority, asking, asking) * n + (is_promised ? 0 : room.n_of_others);

    return counts_bytes ? load.n_bytes + n_more <= TYPE_BYTES_MAX
                        : load.n_versions + n_more <= TYPE_VERSIONS_MAX;
}

bool type_room_allows(const struct authority *authority, const struct type_plan *plan,
                      const struct type_version *present)
{
    const struct type_version *replaced = are_endless(authority) ? present : nullptr;

    if (is_free_retirement(authority, present, plan->definition) ||
        (replaced != nullptr && fits_in_place_of(replaced, plan->definition)))
        return true;
    return (replaced != nullptr || fits(authority, plan, replaced, false)) &&
           fits(authority, plan, replaced, true);
}

struct type_load type_room_highest_load(const struct authority *authority, uint32_t space)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    struct type_load highest = {0, 0};
    const struct type_origin *last = nullptr;

    for (uint32_t i = 0; i < shelf->n_versions; i++) {
        const struct type_origin *origin = &shelf->versions[i]->origin;
        if (!takes_room(authority, shelf->versions[i]) ||
            (last != nullptr && last->branch == origin->branch))
            continue;
        const struct type_load load = load_for(authority, space, origin, nullptr);
        highest.n_versions = (uint32_t)max_u64(highest.n_versions, load.n_versions);
        highest.n_bytes = (uint32_t)max_u64(highest.n_bytes, load.n_bytes);
        last = origin;
    }
    return highest;
}

/* ---- which version gives way? ---- */

/* The versions that are not in force, and how much of the shelf each tenant fills with them. */
struct history {
    uint32_t n, n_tenants;
    struct former {
        struct type_version *version;
        uint32_t tenant;
    } versions[TYPE_KEPT_VERSIONS_MAX + 1]; /* oldest first */
    struct tenant {
        const struct type_origin *origin; /* valid until the first drop */
        uint32_t n_bytes;
    } tenants[TYPE_KEPT_VERSIONS_MAX + 1];
};

static uint32_t bytes_of(const struct type_version *version)
{
    return (uint32_t)max_u64(definition_weight(version->definition), PLACE_BYTES);
}

static void list_history(const struct type_shelf *shelf, struct history *ret_history)
{
    ret_history->n = ret_history->n_tenants = 0;
    for (uint32_t i = 0; i < shelf->n_versions; i++) {
        struct type_version *version = shelf->versions[i];
        uint32_t tenant = 0;
        if (type_is_in_force(version))
            continue;
        while (tenant < ret_history->n_tenants &&
               !is_same_tenant(ret_history->tenants[tenant].origin, &version->origin))
            tenant++;
        if (tenant == ret_history->n_tenants)
            ret_history->tenants[ret_history->n_tenants++] = (struct tenant){&version->origin, 0};
        ret_history->tenants[tenant].n_bytes += bytes_of(version);
        ret_history->versions[ret_history->n++] = (struct former){version, tenant};
    }
}

/* The highest rank is dropped first. Versions with votes go last, but only for a tenant that keeps
 * to half of the shelf: otherwise it could push out the history of all others by voting. */
static uint64_t rank_of(const struct history *history, const struct former *former)
{
    const uint64_t n_bytes = history->tenants[former->tenant].n_bytes;
    const bool has_votes = former->version->n_voted > 0;
    const bool is_spared = has_votes && n_bytes <= TYPE_BYTES_MAX;

    return (uint64_t)!is_spared << 33 | n_bytes << 1 | (uint64_t)!has_votes;
}

/* Takes it out of the history. nullptr: there is none. */
static struct type_version *choose(struct history *history)
{
    struct former *best = nullptr;

    for (struct former *former = history->versions; former < history->versions + history->n;
         former++)
        if (former->version != nullptr && type_may_drop(former->version) &&
            (best == nullptr || rank_of(history, former) > rank_of(history, best)))
            best = former;
    if (best == nullptr)
        return nullptr;
    struct type_version *version = best->version;
    history->tenants[best->tenant].n_bytes -= bytes_of(version);
    best->version = nullptr;
    return version;
}

static void put_drop(struct authority *authority, const struct type_version *version)
{
    const struct hash key =
        entry_key(DROPPED_TAG, name_span(&authority->spaces[version->type->space]),
                  type_prefix(version->type));
    uint8_t bytes[16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_u64(&writer, version->number);
    authority_put(authority, &key, &writer);
}

static bool is_overfull(const struct type_shelf *shelf)
{
    return shelf->n_versions > TYPE_KEPT_VERSIONS_MAX || shelf->n_bytes > TYPE_KEPT_BYTES_MAX;
}

void type_room_restore(struct authority *authority, uint32_t space)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    UNCLEARED struct history history;
    struct type_version *version;

    if (!is_overfull(shelf))
        return;
    list_history(shelf, &history);
    while (is_overfull(shelf) && (version = choose(&history)) != nullptr) {
        put_drop(authority, version);
        type_drop(authority, version);
    }
}
