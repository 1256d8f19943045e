#include "common/pure/governance/limit.h"

#include <stdio.h>

#include "common/pure/governance/parameter.h"
#include "common/pure/governance/rules.h"

#define INFO(name, fallback, highest, what) {#name, fallback, highest, what},
static const struct limit_info infos[LIMITS] = {RAISABLE_LIMITS(INFO)};
#undef INFO

const struct limit_info *limit_info(enum limit limit)
{
    return &infos[limit];
}

enum limit limit_named(struct span assignment)
{
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        size_t size = strlen(infos[limit].name);
        if (assignment.size > size && memcmp(assignment.data, infos[limit].name, size) == 0 &&
            assignment.data[size] == '=')
            return limit;
    }
    return LIMITS;
}

bool limit_parse(struct span assignment, struct limit_choice *ret_choice)
{
    enum limit limit = limit_named(assignment);
    if (limit == LIMITS)
        return false;

    size_t before = strlen(infos[limit].name) + 1;
    uint64_t value;
    if (!parameter_number(span_of(assignment.data + before, assignment.size - before), &value))
        return false;
    *ret_choice = (struct limit_choice){limit, value};
    return true;
}

struct limit_advice limit_advise(enum limit limit, uint64_t value, uint64_t rules)
{
    const struct limit_info *info = &infos[limit];
    unsigned long long doubled = 2 * value < info->highest ? 2 * value : info->highest;
    struct limit_advice advice;

    if (value >= info->highest)
        (void)snprintf(advice.text, sizeof(advice.text),
                       "apm2 capability list shows who takes up most; %s cannot be raised further",
                       info->name);
    else if (rules < RULES_LIMITS)
        (void)snprintf(advice.text, sizeof(advice.text),
                       "apm2 governance set-parameter rules_version=%u; then "
                       "apm2 governance set-parameter %s=%llu",
                       RULES_LIMITS, info->name, doubled);
    else
        (void)snprintf(advice.text, sizeof(advice.text), "apm2 governance set-parameter %s=%llu",
                       info->name, doubled);
    return advice;
}
