#include "common/pure/health/port_survey.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Further validators are only counted. */
constexpr unsigned NAMED_MAX = 4;
constexpr unsigned NAMES_BYTES_MAX = 48;

__attribute__((format(printf, 2, 3))) static void say(struct port_fault *fault, const char *format,
                                                      ...)
{
    const size_t size = strlen(fault->subject);
    va_list args;

    va_start(args, format);
    (void)vsnprintf(fault->subject + size, sizeof(fault->subject) - size, format, args);
    va_end(args);
}

/* Before the item at place i of n. */
static const char *separator(uint32_t i, uint32_t n)
{
    return i == 0 ? "" : i + 1 == n ? " and " : ", ";
}

static void say_validators(const struct port_survey *survey, struct port_fault *fault)
{
    const uint32_t n = count_bits(fault->validators);
    const size_t size_max = strlen(fault->subject) + NAMES_BYTES_MAX;
    uint32_t n_named = 0;

    for (uint32_t i = 0; i < survey->n; i++) {
        const char *id = survey->validators[i].id;
        if ((fault->validators & bit_u64(i)) == 0)
            continue;
        if (n_named == NAMED_MAX || (n_named > 0 && strlen(fault->subject) + strlen(id) > size_max))
            break;
        say(fault, "%s%s", separator(n_named++, n), id);
    }
    if (n_named < n)
        say(fault, " and %u more", n - n_named);
}

static bool has_one_number(const struct port_survey *survey, const struct port_fault *fault,
                           enum port_kind kind)
{
    for (uint32_t i = 0; i < survey->n; i++)
        if ((fault->validators & bit_u64(i)) != 0 &&
            survey->validators[i].ports[kind].number !=
                survey->validators[fault->first].ports[kind].number)
            return false;
    return true;
}

static void say_ports(const struct port_survey *survey, uint32_t kinds, struct port_fault *fault)
{
    const struct surveyed_validator *first = &survey->validators[fault->first];
    const uint32_t n = count_bits(kinds);
    uint32_t n_said = 0;

    say(fault, "%s", n > 1 ? "each of the ports " : "port ");
    for (enum port_kind kind = 0; kind < PORT_KINDS; kind++) {
        if ((kinds & bit_u64(kind)) == 0)
            continue;
        say(fault, "%s%u%s (%s)", separator(n_said++, n), first->ports[kind].number,
            has_one_number(survey, fault, kind) ? "" : " or the like", port_kind_word(kind));
    }
    say(fault, " of ");
    say_validators(survey, fault);
    if (count_bits(fault->validators) == 1 &&
        strlen(fault->subject) + strlen(" at ") + strlen(first->host) < sizeof(fault->subject))
        say(fault, " at %s", first->host);
}

static void say_name(const struct port_survey *survey, struct port_fault *fault)
{
    const char *host = survey->validators[fault->first].host;

    if (count_bits(fault->validators) > 1)
        say(fault, "the name of each of ");
    else if (strlen(host) < PORT_SUBJECT_BYTES - ID_BYTES_MAX - sizeof("the name  of "))
        say(fault, "the name %s of ", host);
    else
        say(fault, "the name of ");
    say_validators(survey, fault);
}

/* A name is the same for all ports of a validator. */
static uint64_t find_validators(const struct port_survey *survey, enum port_kind kind,
                                enum port_cause cause)
{
    uint64_t set = 0;

    for (uint32_t i = 0; i < survey->n; i++)
        for (enum port_kind each = 0; each < PORT_KINDS; each++)
            if (survey->validators[i].ports[each].cause == cause &&
                (each == kind || port_cause_is_of_name(cause)))
                set |= bit_u64(i);
    return set;
}

static void take(struct port_survey *survey, uint32_t first, enum port_kind kind,
                 struct port_fault *ret_fault)
{
    const struct port_state state = survey->validators[first].ports[kind];
    struct port_fault fault = {.cause = state.cause,
                               .validators = find_validators(survey, kind, state.cause),
                               .first = first,
                               .number = state.number};
    uint32_t kinds = 0;

    for (enum port_kind each = 0; each < PORT_KINDS; each++)
        if (find_validators(survey, each, fault.cause) == fault.validators)
            kinds |= 1u << each;
    if (port_cause_is_of_name(fault.cause))
        say_name(survey, &fault);
    else
        say_ports(survey, kinds, &fault);
    for (uint32_t i = 0; i < survey->n; i++)
        for (enum port_kind each = 0; each < PORT_KINDS; each++)
            if ((kinds & bit_u64(each)) != 0 &&
                survey->validators[i].ports[each].cause == fault.cause)
                survey->validators[i].ports[each].cause = PORT_UNKNOWN;
    *ret_fault = fault;
}

bool port_survey_take(struct port_survey *survey, struct port_fault *ret_fault)
{
    for (uint32_t i = 0; i < survey->n; i++) {
        for (enum port_kind kind = 0; kind < PORT_KINDS; kind++) {
            if (!port_cause_is_fault(survey->validators[i].ports[kind].cause))
                continue;
            take(survey, i, kind, ret_fault);
            return true;
        }
    }
    return false;
}
