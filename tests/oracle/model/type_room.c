/* The room for versions of types, and which old ones are dropped (docs/execution.md). */
#include "tests/oracle/model/reserved.h"

constexpr unsigned TYPES_MAX = 256;
#define TYPES_BYTES_MAX (1024u * KIB)
constexpr unsigned KEPT_MAX = 512;
#define KEPT_BYTES_MAX (2064u * KIB)

static uint64_t size_of(const struct model_version *version)
{
    return definition_weight(version->definition);
}

static bool is_of_root(const struct model *model, const struct model_version *version)
{
    return model->capabilities.at[version->branch].depth == 0;
}

static bool share_tenant(const struct model *model, const struct model_version *a,
                         const struct model_version *b)
{
    if (model->rules >= 6 && (a->member.size > 0 || b->member.size > 0))
        return span_eq(a->member, b->member);
    return a->branch == b->branch || (is_of_root(model, a) && is_of_root(model, b));
}

/* `before` may be nullptr. */
static bool is_free_retirement(const struct model *model, const struct model_version *before,
                               const struct model_version *next)
{
    return model->rules >= 5 && before != nullptr && !definition_is_retired(before->definition) &&
           definition_is_retired(next->definition) && size_of(next) <= size_of(before) + 64;
}

static bool counts(const struct model *model, const struct model_version *version)
{
    if (model->rules >= 6)
        return model_is_in_force(model, version);
    return version->number == 1 ||
           !is_free_retirement(
               model, model_version(model, version->space, version->prefix, version->number - 1),
               version);
}

/* `n` and `n_own` include the new version, which takes `n_new`. */
static bool fits(struct model_parts parts, uint64_t n, uint64_t n_own, uint64_t n_new, uint64_t max)
{
    return n_new <= parts.own ? n <= max : n + n_own + parts.of_others <= max;
}

bool model_has_room_for_version(const struct model *model, const struct model_version *type,
                                const struct model_version *next)
{
    const bool replaces = model->rules >= 6 && type != nullptr;
    uint64_t n = 1, size = size_of(next), n_own = 1, own_size = size_of(next);

    if (is_free_retirement(model, type, next) ||
        (replaces && !definition_is_retired(type->definition) && size_of(next) <= size_of(type)))
        return true;
    EACH (version, model->versions) {
        if (version->space != next->space || (replaces && version == type) ||
            !counts(model, version))
            continue;
        n++;
        size += size_of(version);
        n_own += share_tenant(model, version, next);
        own_size += share_tenant(model, version, next) ? size_of(version) : 0;
    }
    if (is_of_root(model, next))
        return (replaces || n <= TYPES_MAX) && size <= TYPES_BYTES_MAX;
    return (replaces || fits(model_type_parts(model, next, type, false), n, n_own, 1, TYPES_MAX)) &&
           fits(model_type_parts(model, next, type, true), size, own_size, size_of(next),
                TYPES_BYTES_MAX);
}

/* ---- dropping ---- */

static bool has_votes(const struct model *model, const struct model_version *version)
{
    EACH (object, model->objects)
        if (object->space == version->space && span_eq(object->type_prefix, version->prefix) &&
            object->fact.typed.votes_version == version->number)
            return true;
    return false;
}

static bool is_newest_of_several(const struct model *model, const struct model_version *version)
{
    uint32_t n = 0;

    EACH (other, model->versions)
        n += other->space == version->space && span_eq(other->prefix, version->prefix);
    return n > 1 && version == model_version(model, version->space, version->prefix, 0);
}

struct candidate {
    struct model_version *version;
    uint64_t history; /* of its tenant */
    bool has_votes;
};

static bool goes_before(const struct candidate *a, const struct candidate *b)
{
    const bool spares_a = a->has_votes && a->history <= 1024 * KIB;
    const bool spares_b = b->has_votes && b->history <= 1024 * KIB;

    if (spares_a != spares_b)
        return spares_b;
    if (a->history != b->history)
        return a->history > b->history;
    return !a->has_votes && b->has_votes;
}

static struct model_version *choose(const struct model *model, uint32_t space)
{
    static struct model_version *old[MODEL_ENTRIES_MAX];
    struct candidate best = {nullptr, 0, false};
    uint32_t n = 0;

    EACH (version, model->versions)
        if (version->space == space && !model_is_in_force(model, version))
            old[n++] = version;
    for (uint32_t i = 0; i < n; i++) {
        struct candidate next = {old[i], 0, has_votes(model, old[i])};
        for (uint32_t k = 0; k < n; k++)
            if (share_tenant(model, old[i], old[k]))
                next.history += larger(size_of(old[k]), 4 * KIB);
        if (!is_newest_of_several(model, old[i]) &&
            (best.version == nullptr || goes_before(&next, &best)))
            best = next;
    }
    MUST(best.version != nullptr);
    return best.version;
}

static bool keeps_too_much(const struct model *model, uint32_t space)
{
    uint64_t n = 0, size = 0;

    EACH (version, model->versions) {
        n += version->space == space;
        size += version->space == space ? size_of(version) : 0;
    }
    return n > KEPT_MAX || size > KEPT_BYTES_MAX;
}

void model_drop_versions(struct model *model, uint32_t space)
{
    while (model->rules >= 6 && keeps_too_much(model, space)) {
        struct model_version *version = choose(model, space);
        REMOVE(model->versions, version);
    }
}

bool model_has_dropped_versions(const struct model *model, const struct model_version *type)
{
    for (uint32_t number = 1; number < type->number; number++)
        if (model_version(model, type->space, type->prefix, number) == nullptr)
            return true;
    return false;
}
