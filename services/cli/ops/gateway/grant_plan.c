#include "services/cli/ops/gateway/grant_plan.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"

/* Takes the next word of a text of rights. False after the last one. */
static bool next_right(const char **rest, struct span *ret_right)
{
    *rest += strspn(*rest, " ");
    *ret_right = span_of(*rest, strcspn(*rest, " "));
    *rest += ret_right->size;
    return ret_right->size > 0;
}

static bool lists(const char *rights, struct span right)
{
    for (struct span one; next_right(&rights, &one);)
        if (span_eq(one, right))
            return true;
    return false;
}

bool grant_rights_append(char rights[RIGHTS_BYTES_MAX], struct span right)
{
    const size_t size = strlen(rights), room = RIGHTS_BYTES_MAX - size;

    return lists(rights, right) ||
           (size_t)snprintf(rights + size, room, "%s%.*s", size > 0 ? " " : "", (int)right.size,
                            (const char *)right.data) < room;
}

/* ---- what the grantor can give ---- */

struct division {
    char kept[RIGHTS_BYTES_MAX], left_out[RIGHTS_BYTES_MAX];
    uint32_t worth; /* two for each right that is kept whole, and one for each that is in part */
};

/* Of a right with a star, it keeps those that are held. False: none is. */
static bool keep_parts(const char *held, struct span right, struct division *division)
{
    bool has_kept = false;

    for (struct span part; next_right(&held, &part);)
        has_kept |= rights_text_covers(right, part) && grant_rights_append(division->kept, part);
    return has_kept;
}

/* Of the rights of one prefix, for a grant below `parent`. Nothing is kept if it cannot be one. */
static struct division divide(const struct grant_plan *plan, uint32_t index, const json_t *parent)
{
    const struct caller_grant *grant = &plan->grants.list[index];
    const char *held = json_text(parent, "rights"), *rest = grant->rights;
    struct division division = {.worth = 0};

    if (grant->prefix[0] != 0 &&
        !span_begins_with(span_of_text(grant->prefix),
                          span_of_text(json_text(parent, "resource_prefix"))))
        return division;
    for (struct span right; next_right(&rest, &right);) {
        const bool is_held =
            rights_text_covers(span_of_text(held), right) || lists(RIGHT_TO_READ, right);
        if (!is_held && !lists(plan->optional[index], right))
            return (struct division){.worth = 0};
        if (!is_held && keep_parts(held, right, &division)) {
            division.worth++;
            continue;
        }
        (void)grant_rights_append(is_held ? division.kept : division.left_out, right);
        division.worth += 2 * is_held;
    }
    return division;
}

static bool is_granted_somewhere(const struct caller_grants *grants, struct span right)
{
    for (uint32_t i = 0; i < grants->n; i++) {
        const char *rest = grants->list[i].rights;
        for (struct span one; next_right(&rest, &one);)
            if (span_eq(one, right) || rights_text_covers(right, one))
                return true;
    }
    return false;
}

void grant_plan_narrow(struct grant_plan *plan, const json_t *held)
{
    struct grant_plan narrowed = *plan;

    for (uint32_t i = 0; i < plan->grants.n; i++) {
        struct division best = {.worth = 0};
        for (size_t k = 0; k < json_array_size(held); k++) {
            const struct division one = divide(plan, i, json_array_get(held, k));
            if (one.worth > best.worth)
                best = one;
        }
        if (best.worth == 0)
            return;
        memcpy(narrowed.grants.list[i].rights, best.kept, RIGHTS_BYTES_MAX);
        memcpy(narrowed.left_out[i], best.left_out, RIGHTS_BYTES_MAX);
    }
    for (uint32_t i = 0; i < plan->grants.n; i++) {
        const char *rest = narrowed.left_out[i];
        for (struct span right; next_right(&rest, &right);)
            if (!is_granted_somewhere(&narrowed.grants, right))
                return;
    }
    *plan = narrowed;
}
