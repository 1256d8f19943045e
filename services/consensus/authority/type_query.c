#include "services/consensus/authority/type_query.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/type.h"

static struct version_view view_of(const struct type_version *version)
{
    return (struct version_view){
        .prefix = type_prefix(version->type),
        .name = definition_name(version->definition),
        .bytes = definition_bytes(version->definition),
        .digest = version->digest,
        .number = version->number,
        .is_newest = version == version->type->newest,
        .registrant = version->origin.registrant,
        .time_ms = version->origin.time_ms,
        .height = version->origin.height,
        .seq = version->origin.seq,
    };
}

uint32_t authority_count_versions(const struct authority *authority, struct span space)
{
    uint32_t at = authority_space(authority, space);

    return at == SLOT_NONE ? 0 : authority->types->shelves[at].n_versions;
}

struct version_view authority_version_at(const struct authority *authority, struct span space,
                                         uint32_t place)
{
    MUST(place < authority_count_versions(authority, space));
    return view_of(authority->types->shelves[authority_space(authority, space)].versions[place]);
}

static const struct type_version *choose(const struct authority *authority, uint32_t space,
                                         const struct version_choice *choice)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];

    if (choice->name.size > 0) {
        const struct type *type = type_find(authority, space, choice->name);
        if (type == NULL)
            return NULL;
        return hash_is_zero(&choice->digest) ? type->newest
                                             : type_find_version(type, &choice->digest);
    }
    for (uint32_t i = 0; i < shelf->n_versions; i++)
        if (hash_eq(&shelf->versions[i]->digest, &choice->digest))
            return shelf->versions[i];
    return NULL;
}

bool authority_find_version(const struct authority *authority, const struct version_choice *choice,
                            struct version_view *ret_version)
{
    uint32_t space = authority_space(authority, choice->space);
    const struct type_version *version =
        space == SLOT_NONE ? NULL : choose(authority, space, choice);

    if (version != NULL)
        *ret_version = view_of(version);
    return version != NULL;
}
