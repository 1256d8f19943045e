#include "services/cli/ops/base/error.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/pure/governance/rules.h"

enum apm_err command_fail(struct command_error *error, enum apm_err err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (vsnprintf(error->message, sizeof(error->message), format, args) >=
        (int)sizeof(error->message))
        advice_mend_cut(error->message);
    va_end(args);
    error->err = err;
    error->refusal = REFUSAL_OTHER;
    error->outcome = OUTCOME_APPLIED;
    error->is_denied_read = false;
    error->hint[0] = 0;
    return err;
}

void command_hint(struct command_error *error, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    advice_vwrite(error->hint, sizeof(error->hint), format, args);
    va_end(args);
    error->is_denied_read = false;
}

enum apm_err command_reject(struct command_error *error, uint8_t outcome, const char *format, ...)
{
    char text[sizeof(error->message)];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    (void)command_fail(error, outcome_err(outcome), "%s: %s", outcome_name(outcome), text);
    error->outcome = outcome;
    command_advise(error, ABOUT_ANYTHING, nullptr);
    return error->err;
}

void command_advise(struct command_error *error, enum rejection_topic topic, const char *name)
{
    const struct advice usual = rejection_advice((struct rejection){.code = error->outcome});
    const struct advice best = rejection_advice((struct rejection){error->outcome, topic, name});

    if (error->outcome != OUTCOME_APPLIED &&
        (error->hint[0] == 0 || strcmp(best.text, usual.text) != 0))
        command_hint(error, "%-s", best.text);
}

enum apm_err require_rules(uint64_t rules, uint64_t needed, struct command_error *ret_error)
{
    return rules >= needed ? APM_OK : command_fail(ret_error, APM_ERR_REJECTED, RULES_MOVE_TEXT);
}

enum apm_err require_served_rules(uint64_t rules, struct command_error *ret_error)
{
    return require_rules(rules, RULES_OLDEST_SERVED, ret_error);
}
