#include "services/cli/line/grant_options.h"

#include <stdio.h>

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
        if (!grant_rights_append(plan->grants.list[i].rights, span_of_text(right)) ||
            (end - first > 1 && !grant_rights_append(plan->optional[i], span_of_text(right))))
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
