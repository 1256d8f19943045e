#include "services/cli/gateway/grant_plan.h"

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

/* False: it does not fit. */
static bool append(char rights[RIGHTS_BYTES_MAX], struct span right)
{
    const size_t size = strlen(rights), room = RIGHTS_BYTES_MAX - size;

    return lists(rights, right) ||
           (size_t)snprintf(rights + size, room, "%s%.*s", size > 0 ? " " : "", (int)right.size,
                            (const char *)right.data) < room;
}

/* ---- the options ---- */

static enum apm_err add_prefix(struct caller_grants *grants, const char *prefix,
                               struct command_error *error)
{
    for (uint32_t i = 0; i < grants->n; i++)
        if (strcmp(grants->list[i].prefix, prefix) == 0)
            return command_fail(error, APM_ERR_USAGE,
                                "--and-prefix: \"%s\" is given twice; put all its rights after one",
                                prefix);
    if (grants->n == CALLER_GRANTS_MAX)
        return command_fail(error, APM_ERR_USAGE, "a caller has at most %u prefixes",
                            CALLER_GRANTS_MAX);
    if (strlen(prefix) > EVENT_RESOURCE_MAX)
        return command_fail(error, APM_ERR_USAGE, "a prefix has at most %u bytes",
                            EVENT_RESOURCE_MAX);
    memcpy(grants->list[grants->n++].prefix, prefix, strlen(prefix) + 1);
    return APM_OK;
}

/* As with other options, a later --prefix replaces an earlier one. */
static enum apm_err read_prefixes(const struct invocation *invocation, struct caller_grants *grants,
                                  struct command_error *error)
{
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        const enum option option = invocation->repeats[i].option;
        if (option != OPTION_prefix && option != OPTION_and_prefix)
            continue;
        if (option == OPTION_prefix ? grants->n > 1 : grants->n == 0)
            return command_fail(error, APM_ERR_USAGE,
                                "give the first prefix with --prefix, and then each further one "
                                "with --and-prefix");
        if (option == OPTION_prefix)
            *grants = (struct caller_grants){.n = 0};
        if (add_prefix(grants, invocation->repeats[i].value, error) != APM_OK)
            return error->err;
    }
    return APM_OK;
}

/* To the prefixes from `first` up to `end`. */
static enum apm_err add_right(struct grant_plan *plan, uint32_t first, uint32_t end,
                              const char *right, struct command_error *error)
{
    if (right[0] == 0 || strchr(right, ' ') != nullptr)
        return command_fail(error, APM_ERR_USAGE,
                            "--right: give one right of the form family/verb, as in lease/issue");
    for (uint32_t i = first; i < end; i++)
        if (!append(plan->grants.list[i].rights, span_of_text(right)) ||
            (end - first > 1 && !append(plan->optional[i], span_of_text(right))))
            return command_fail(error, APM_ERR_USAGE,
                                "--right: the rights of one prefix have at most %u bytes",
                                RIGHTS_BYTES_MAX - 1);
    return APM_OK;
}

static enum apm_err read_rights(const struct invocation *invocation, struct grant_plan *plan,
                                struct command_error *error)
{
    uint32_t first = 0, n_seen = 0;
    bool is_after_right = false;

    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        if (invocation->repeats[i].option == OPTION_prefix) {
            is_after_right = false;
            n_seen = 1;
        } else if (invocation->repeats[i].option == OPTION_and_prefix) {
            first = is_after_right ? n_seen : first;
            is_after_right = false;
            n_seen++;
        } else if (invocation->repeats[i].option == OPTION_right) {
            is_after_right = true;
            if (add_right(plan, first, n_seen > 0 ? n_seen : plan->grants.n,
                          invocation->repeats[i].value, error) != APM_OK)
                return error->err;
        }
    }
    return APM_OK;
}

enum apm_err grant_plan_read(const struct invocation *invocation,
                             const struct grant_defaults *defaults, struct grant_plan *ret_plan,
                             struct command_error *ret_error)
{
    struct grant_plan plan = {.grants.n = 0};

    if (read_prefixes(invocation, &plan.grants, ret_error) != APM_OK ||
        (plan.grants.n == 0 && add_prefix(&plan.grants, defaults->prefix, ret_error) != APM_OK) ||
        read_rights(invocation, &plan, ret_error) != APM_OK)
        return ret_error->err;
    for (uint32_t i = 0; i < plan.grants.n; i++) {
        if (plan.grants.list[i].rights[0] != 0)
            continue;
        (void)snprintf(plan.grants.list[i].rights, RIGHTS_BYTES_MAX, "%s", defaults->rights);
        (void)snprintf(plan.optional[i], RIGHTS_BYTES_MAX, "%s", defaults->rights);
    }
    *ret_plan = plan;
    return APM_OK;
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
        has_kept |= rights_text_covers(right, part) && append(division->kept, part);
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
        (void)append(is_held ? division.kept : division.left_out, right);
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
