#include "common/pure/health/reasons.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/pure/base/advice.h"
#include "common/pure/base/must.h"
#include "common/pure/base/one_line.h"

struct detail_text detail_printf(const char *format, ...)
{
    struct detail_text detail;
    va_list args;

    va_start(args, format);
    (void)vsnprintf(detail.text, sizeof(detail.text), format, args);
    va_end(args);
    return detail;
}

struct detail_text detail_number(uint64_t number)
{
    return detail_printf("%" PRIu64, number);
}

/* ---- a row's placeholders ---- */

#define FILLED_BYTES (2 * REASON_BYTES)

/* The values of the placeholders, none of them nullptr. */
struct values {
    const char *node, *validator, *service, *detail, *extra;
};

/* `at` is the opening brace of a placeholder. */
static const char *value_at(const char *at, const struct values *values)
{
    const struct {
        const char *name, *value;
    } known[] = {{"{node}", values->node},
                 {"{validator}", values->validator},
                 {"{service}", values->service},
                 {"{detail}", values->detail},
                 {"{extra}", values->extra}};

    for (size_t i = 0; i < N_ELEMENTS(known); i++)
        if (strncmp(at, known[i].name, strlen(known[i].name)) == 0)
            return known[i].value;
    MUST_NOT_REACH("a placeholder that health.def describes");
    return "";
}

static const char *skip_to(const char *at, char end)
{
    while (*at != 0 && *at != end)
        at++;
    MUST(*at == end);
    return at;
}

/* Only a sentence has choices: in a command, their signs belong to the shell. A value is not
 * searched again, so a peer's words cannot act as placeholders. In a command, it is quoted. */
static void fill_in(const char *pattern, bool has_choices, const struct values *values,
                    char text[FILLED_BYTES])
{
    size_t size = 0;
    bool is_left_out = false;
    struct advice word;

    for (const char *at = pattern; *at != 0; at++) {
        const char *part = at;
        size_t part_size = 1;
        if (*at == '{') {
            word = advice(has_choices ? "%-s" : "%s", value_at(at, values));
            part = word.text;
            part_size = strlen(part);
            at = skip_to(at, '}');
        } else if (has_choices && (*at == '[' || *at == '<')) {
            is_left_out = *at == '[' ? values->detail[0] == 0 : strcmp(values->detail, "1") != 0;
            continue;
        } else if (has_choices && (*at == '|' || *at == ']' || *at == '>')) {
            is_left_out = *at == '|' && !is_left_out;
            continue;
        }
        for (size_t i = 0; !is_left_out && i < part_size && size + 1 < FILLED_BYTES; i++)
            text[size++] = part[i];
    }
    text[size] = 0;
}

static struct command_text next_command(const struct reason_row *row, enum host_kind host,
                                        const struct values *values)
{
    struct command_text command;
    char text[FILLED_BYTES];

    fill_in(row->next.text, false, values, text);
    switch (row->next.kind) {
    case NEXT_ASK:
        return remedy_ask_here(host, text, values->node);
    case NEXT_ASK_THERE:
        return remedy_ask(host, text, values->validator);
    case NEXT_REMEDY:
        return remedy_for(host, row->next.remedy, values->validator);
    case NEXT_SERVICE_LOG:
        return remedy_log_of(host, values->service, values->validator);
    case NEXT_TYPE:
        break;
    }
    advice_write(command.text, sizeof(command.text), "%-s", text);
    return command;
}

static bool names_service(const struct reason_row *row)
{
    for (const char *at = row->sentence; *at != 0; at++)
        if (strncmp(at, "{service}", strlen("{service}")) == 0)
            return true;
    return false;
}

/* ---- the verdict's list ---- */

static const char *or_else(const char *text, const char *fallback)
{
    return text != nullptr && text[0] != 0 ? text : fallback;
}

static void insert(struct verdict *verdict, const struct reason *reason)
{
    uint32_t at = verdict->n;

    for (uint32_t i = 0; i < verdict->n; i++)
        if (strcmp(verdict->reasons[i].text, reason->text) == 0)
            return;
    while (at > 0 && verdict->reasons[at - 1].level < reason->level)
        at--;
    if (at == REASONS_MAX)
        return;
    if (verdict->n == REASONS_MAX)
        verdict->n--;
    memmove(&verdict->reasons[at + 1], &verdict->reasons[at],
            (verdict->n - at) * sizeof(verdict->reasons[0]));
    verdict->reasons[at] = *reason;
    verdict->n++;
    verdict->level = reason->level > verdict->level ? reason->level : verdict->level;
}

/* As many as fit. */
static void name_others(const struct facts *facts, uint64_t validators, struct reason *reason)
{
    for (; validators != 0; validators &= validators - 1) {
        const char *id = facts->validators[__builtin_ctzll(validators)].id;
        const size_t size = strlen(reason->others), room = sizeof(reason->others) - size;
        if (strcmp(id, reason->validator) != 0 && strlen(id) + 1 < room)
            (void)snprintf(reason->others + size, room, "%s ", id);
    }
}

void reason_add(struct verdict *verdict, const struct facts *facts, const struct finding *finding)
{
    const struct reason_row *row = reason_row_of(finding->id);
    const char *node = or_else(facts->validators[facts->self].id, "");
    const struct values values = {.node = node,
                                  .validator = or_else(finding->validator, node),
                                  .service = or_else(finding->service, "consensus"),
                                  .detail = or_else(finding->detail, ""),
                                  .extra = or_else(finding->extra, "")};
    struct reason reason = {.level = finding->is_critical ? LEVEL_CRITICAL : row->level};
    char text[FILLED_BYTES];

    (void)snprintf(reason.id, sizeof(reason.id), "%s", row->id);
    (void)snprintf(reason.validator, sizeof(reason.validator), "%s", values.validator);
    name_others(facts, finding->validators, &reason);
    if (names_service(row))
        (void)snprintf(reason.service, sizeof(reason.service), "%s", values.service);
    (void)snprintf(reason.runbook, sizeof(reason.runbook), "%s", row->runbook);
    fill_in(row->sentence, true, &values, text);
    one_line(text, reason.text, sizeof(reason.text));
    memcpy(reason.command, next_command(row, facts->host, &values).text, sizeof(reason.command));
    insert(verdict, &reason);
}
