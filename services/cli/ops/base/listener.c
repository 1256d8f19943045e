#include "services/cli/ops/base/listener.h"

#include <stdarg.h>
#include <stdio.h>

constexpr unsigned TEXT_BYTES = 4096;

static struct listener current;

void listener_set(const struct listener *listener)
{
    current = *listener;
}

const struct listener *listener_get(void)
{
    return &current;
}

__attribute__((format(printf, 2, 0))) static void tell(enum telling kind, const char *format,
                                                       va_list args)
{
    char text[TEXT_BYTES];

    (void)vsnprintf(text, sizeof(text), format, args);
    if (current.hear != nullptr)
        current.hear(kind, text);
}

void tell_note(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tell(TELLING_NOTE, format, args);
    va_end(args);
}

void tell_warning(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tell(TELLING_WARNING, format, args);
    va_end(args);
}

void tell_progress(const char *format, ...)
{
    char line[PROGRESS_LINE_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line, sizeof(line), format, args);
    va_end(args);
    if (current.progress != nullptr)
        current.progress(line);
}

void tell_progress_end(void)
{
    if (current.progress != nullptr)
        current.progress(nullptr);
}

bool tell_is_watched(void)
{
    return current.is_watching;
}

enum apm_err tell_and_confirm(const char *what, struct command_error *ret_error)
{
    return current.consent != nullptr
               ? current.consent(what, ret_error)
               : command_fail(ret_error, APM_ERR_USAGE, "%s, and nobody can confirm that", what);
}
