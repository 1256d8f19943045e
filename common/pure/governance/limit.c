#include "common/pure/governance/limit.h"

#include <stdio.h>

#include "common/pure/base/advice.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/rules.h"

constexpr unsigned CELLS_HIGHEST_BEFORE_ROOM = 16777216;

#define INFO(name, fallback, highest, what) {#name, fallback, highest, what},
static const struct limit_info infos[LIMITS] = {RAISABLE_LIMITS(INFO)};
#undef INFO

const struct limit_info *limit_info(enum limit limit)
{
    return &infos[limit];
}

uint32_t limit_highest(enum limit limit, uint64_t rules)
{
    return limit == LIMIT_object_cells_max && rules < RULES_ROOM ? CELLS_HIGHEST_BEFORE_ROOM
                                                                 : infos[limit].highest;
}

uint32_t limit_genesis_rules(enum limit limit)
{
    return limit == LIMIT_objects_max || limit == LIMIT_object_cells_max ? RULES_ROOM
                                                                         : RULES_LIMITS;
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
    const uint32_t highest = limit_highest(limit, rules);
    unsigned long long doubled = 2 * value < highest ? 2 * value : highest;
    struct limit_advice next;

    if (value >= highest)
        advice_write(next.text, sizeof(next.text),
                     "apm2 capability list shows who takes up most; %s cannot be raised further",
                     info->name);
    else
        advice_write(next.text, sizeof(next.text), "apm2 governance set-parameter %s=%llu",
                     info->name, doubled);
    return next;
}
