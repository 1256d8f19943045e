#include "common/pure/schema/fault.h"
#include "common/pure/base/utf8.h"

#include <stdarg.h>
#include <stdio.h>

#define ELLIPSIS "..."
constexpr unsigned FIELD_SHOWN_MAX = 64;

/* Names come from strangers and go to terminals. A text may also be cut within a character. */
static void make_printable(char *text)
{
    for (size_t left = strlen(text), size; left > 0; text += size, left -= size) {
        struct span rest = span_of(text, left);
        size = utf8_sequence_size(rest);
        const bool is_shown = size > 0 && !utf8_is_hidden(utf8_take(&rest));
        size += size == 0;
        if (!is_shown)
            memset(text, '?', size);
    }
}

bool schema_fail(struct schema_fault *fault, enum schema_flaw flaw, const char *format, ...)
{
    va_list args;

    if (fault == nullptr)
        return false;
    fault->flaw = flaw;
    fault->where[0] = 0;
    va_start(args, format);
    (void)vsnprintf(fault->why, sizeof(fault->why), format, args);
    va_end(args);
    make_printable(fault->why);
    return false;
}

/* A path that is too long loses its beginning, since its end names the field. */
bool schema_fault_in(struct schema_fault *fault, const char *name)
{
    if (fault == nullptr || strncmp(fault->where, ELLIPSIS, strlen(ELLIPSIS)) == 0)
        return false;

    const size_t room = sizeof(fault->where) - sizeof(ELLIPSIS);
    const size_t rest = strlen(fault->where);
    size_t dot = rest > 0 && fault->where[0] != '[' ? 1 : 0;

    if (strlen(name) + dot + rest > room) {
        name = ELLIPSIS;
        dot = 0;
    }
    const size_t size = strlen(name);
    memmove(fault->where + size + dot, fault->where, rest + 1);
    memmove(fault->where, name, size);
    if (dot > 0)
        fault->where[size] = '.';
    return false;
}

bool schema_fault_in_field(struct schema_fault *fault, struct span name)
{
    char shown[FIELD_SHOWN_MAX + 1] = "\"\"";
    const size_t size = name.size < FIELD_SHOWN_MAX ? name.size : FIELD_SHOWN_MAX;

    if (fault == nullptr)
        return false;
    for (size_t i = 0; i < size; i++) {
        shown[i] = (char)(name.data[i] != 0 ? name.data[i] : '?');
        shown[i + 1] = 0;
    }
    make_printable(shown);
    return schema_fault_in(fault, shown);
}

bool schema_fault_in_item(struct schema_fault *fault, uint32_t index)
{
    char shown[16];

    if (fault == nullptr)
        return false;
    (void)snprintf(shown, sizeof(shown), "[%u]", index);
    return schema_fault_in(fault, shown);
}

struct schema_fault_text schema_fault_text(const struct schema_fault *fault)
{
    struct schema_fault_text result;

    (void)snprintf(result.text, sizeof(result.text), "%s%s%s", fault->where,
                   fault->where[0] != 0 ? ": " : "", fault->why);
    return result;
}
