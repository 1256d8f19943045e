#include "services/cli/ops/doctor/doctor.h"

#include <stdio.h>

#include "common/platform/json/json_show.h"

__attribute__((format(printf, 1, 0))) static json_t *format_text(const char *format, va_list args)
{
    char text[1024];
    (void)vsnprintf(text, sizeof(text), format, args);
    return json_of_bytes(text);
}

void doctor_report(struct doctor *doctor, enum finding_level level, const char *subject,
                   const char *format, ...)
{
    static const char *const levels[] = {"ok", "warn", "bad"};
    va_list args;
    va_start(args, format);
    json_t *text = format_text(format, args);
    va_end(args);
    (void)json_array_append_new(
        doctor->findings,
        json_pack("{s:s, s:s, s:o}", "level", levels[level], "subject", subject, "text", text));
    if (level > doctor->worst)
        doctor->worst = level;
}

void doctor_next(struct doctor *doctor, const char *format, ...)
{
    json_t *last = json_array_get(doctor->findings, json_array_size(doctor->findings) - 1);
    struct advice next;
    va_list args;
    va_start(args, format);
    advice_vwrite(next.text, sizeof(next.text), format, args);
    va_end(args);
    (void)json_object_set_new(last, "next", json_of_bytes(next.text));
}
