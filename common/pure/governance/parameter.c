#include "common/pure/governance/parameter.h"

constexpr unsigned DIGITS_MAX =
    14; /* of PARAMETER_REVISIONS_MAX, the highest value that may be given */

bool parameter_number(struct span text, uint64_t *ret_number)
{
    uint64_t number = 0;

    if (text.size == 0 || text.size > DIGITS_MAX || (text.size > 1 && text.data[0] == '0'))
        return false;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < '0' || text.data[i] > '9')
            return false;
        number = 10 * number + (uint64_t)(text.data[i] - '0');
    }
    *ret_number = number;
    return true;
}

struct place {
    const char *name;
    uint64_t lowest, highest;
    uint64_t *value;
};

bool parameter_assign(struct changeable_parameters *parameters, struct span assignment)
{
#define PLACE(name, lowest, highest) {#name "=", lowest, highest, &parameters->name},
    const struct place places[] = {CHANGEABLE_PARAMETERS(PLACE) RULES_PARAMETER(PLACE)};
#undef PLACE
    uint64_t number;

    for (size_t i = 0; i < N_ELEMENTS(places); i++) {
        size_t size = strlen(places[i].name);
        if (assignment.size < size || memcmp(assignment.data, places[i].name, size) != 0)
            continue;
        if (!parameter_number(span_of(assignment.data + size, assignment.size - size), &number) ||
            number < places[i].lowest || number > places[i].highest)
            return false;
        *places[i].value = number;
        return true;
    }
    return false;
}

/* Is the assignment `setting`, a namespace's name and `value`, in this order? */
static bool is_of_space(struct span assignment, const char *setting, const char *value,
                        struct span *ret_space)
{
    const size_t before = strlen(setting), after = strlen(value);

    if (assignment.size <= before + after || memcmp(assignment.data, setting, before) != 0 ||
        memcmp(assignment.data + assignment.size - after, value, after) != 0)
        return false;
    *ret_space = span_of(assignment.data + before, assignment.size - before - after);
    return true;
}

bool parameter_clock(struct span assignment, struct clock_choice *ret_choice)
{
    ret_choice->is_wall = is_of_space(assignment, "clock.", "=wall", &ret_choice->space);
    return ret_choice->is_wall || is_of_space(assignment, "clock.", "=hlc", &ret_choice->space);
}

bool parameter_reads(struct span assignment, struct reads_choice *ret_choice)
{
    ret_choice->is_by_prefix =
        is_of_space(assignment, "reads.", "=" READS_BY_PREFIX, &ret_choice->space);
    return ret_choice->is_by_prefix ||
           is_of_space(assignment, "reads.", "=" READS_OF_ALL, &ret_choice->space);
}

bool parameter_opens_reads(struct span assignment)
{
    struct changeable_parameters parameters = {.reads_open = 0};
    struct reads_choice choice;

    if (parameter_reads(assignment, &choice))
        return !choice.is_by_prefix;
    return parameter_assign(&parameters, assignment) && parameters.reads_open != 0;
}

bool parameter_is_rewind(struct span assignment)
{
    return span_eq(assignment, span_of(PARAMETER_REWIND, sizeof(PARAMETER_REWIND) - 1));
}

bool parameter_raises_revisions(struct span assignment)
{
    return span_eq(assignment,
                   span_of(PARAMETER_RAISE_REVISIONS, sizeof(PARAMETER_RAISE_REVISIONS) - 1));
}

uint64_t parameter_revisions(struct span assignment)
{
    const size_t before = sizeof(PARAMETER_REVISIONS_PREFIX) - 1;
    uint64_t number = 0;

    if (assignment.size > before &&
        memcmp(assignment.data, PARAMETER_REVISIONS_PREFIX, before) == 0)
        (void)parameter_number(span_of(assignment.data + before, assignment.size - before),
                               &number);
    return number;
}

uint64_t parameter_rules(struct span assignment)
{
    struct changeable_parameters parameters = {.rules_version = 0};

    return parameter_assign(&parameters, assignment) ? parameters.rules_version : 0;
}
