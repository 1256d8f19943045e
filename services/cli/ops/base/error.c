#include "services/cli/ops/base/target.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum apm_err command_fail(struct command_error *error, enum apm_err err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(error->message, sizeof(error->message), format, args);
    va_end(args);
    error->err = err;
    error->refusal = REFUSAL_OTHER;
    error->is_denied_read = false;
    error->hint[0] = 0;
    return err;
}

void command_hint(struct command_error *error, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(error->hint, sizeof(error->hint), format, args);
    va_end(args);
    error->is_denied_read = false;
}

struct next_command say_quoted(const char *word)
{
    struct next_command quoted;
    char *out = quoted.text;
    const char *end = out + sizeof(quoted.text) - sizeof("'\\''") - 1;

    if (strpbrk(word, " '\"\\$&;|<>()*?[]{}#!~`%") == nullptr) {
        (void)snprintf(out, sizeof(quoted.text), "%s", word);
        return quoted;
    }
    *out++ = '\'';
    for (; *word != 0 && out < end; word++)
        if (*word == '\'')
            out = stpcpy(out, "'\\''");
        else
            *out++ = *word;
    *out++ = '\'';
    *out = 0;
    return quoted;
}

struct namespace_flag namespace_flag(const struct target *target)
{
    const char *space = target->space;
    struct namespace_flag flag = {""};

    if (space != nullptr)
        (void)snprintf(flag.text, sizeof(flag.text), " --namespace %.64s", space);
    return flag;
}
