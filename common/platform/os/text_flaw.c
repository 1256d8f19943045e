/* The characters and marks that copied text brings along, with the advice for each. */
#include "common/platform/os/text_flaw.h"

#include <string.h>

#define FENCE_ADVICE "remove the Markdown fence, and any text around it"

static struct span after(struct span text, size_t size)
{
    return size < text.size ? span_of(text.data + size, text.size - size) : span_of("", 0);
}

/* Is the first character in this range? Both ends have the same length in UTF-8. */
static bool begins_between(struct span text, const char *first, const char *last)
{
    const size_t size = strlen(first);

    return text.size >= size && memcmp(text.data, first, size) >= 0 &&
           memcmp(text.data, last, size) <= 0;
}

static struct span first_line(struct span text)
{
    const uint8_t *end = text.size > 0 ? memchr(text.data, '\n', text.size) : nullptr;

    return end != nullptr ? span_of(text.data, (size_t)(end - text.data)) : text;
}

const char *text_flaw_of_space(struct span text)
{
    if (span_begins_with_text(text, "\u00a0") || span_begins_with_text(text, "\u202f") ||
        span_begins_with_text(text, "\u2007"))
        return "replace the no-break spaces by plain ones";
    if (begins_between(text, "\u2000", "\u200a") || span_begins_with_text(text, "\u3000"))
        return "replace the typographic spaces by plain ones";
    if (begins_between(text, "\u200b", "\u200f") || begins_between(text, "\u2028", "\u2029") ||
        span_begins_with_text(text, "\u2060") || span_begins_with_text(text, "\ufeff") ||
        span_begins_with_text(text, "\u00ad"))
        return "remove the invisible character, such as a zero-width space or a byte order mark";
    return nullptr;
}

const char *text_flaw_of_quote(struct span text)
{
    return begins_between(text, "\u2018", "\u201f") || span_begins_with_text(text, "\u00ab") ||
                   span_begins_with_text(text, "\u00bb")
               ? "replace the typographic quotes by plain double quotes"
               : nullptr;
}

const char *text_flaw_of_markup(struct span text)
{
    for (; text.size > 0; text = after(text, first_line(text).size + 1)) {
        if (span_begins_with_text(text, "```") || span_begins_with_text(text, "~~~"))
            return FENCE_ADVICE;
        if (span_begins_with_text(text, "<<<<<<< "))
            return "resolve the merge conflict that <<<<<<< marks";
    }
    return nullptr;
}

static const char *find(struct span text, const char *(*flaw_at)(struct span text))
{
    const char *flaw = nullptr;

    for (size_t i = 0; i < text.size && flaw == nullptr; i++)
        flaw = text.data[i] >= 0xc0 ? flaw_at(after(text, i)) : nullptr;
    return flaw;
}

static const char *flaw_of_yaml_line(struct span line)
{
    if (line.size > 0 && memchr(line.data, '\t', line.size) != nullptr)
        return "this line has a tab, and YAML needs spaces";
    while (span_begins_with_text(line, " "))
        line = after(line, 1);
    if (span_begins_with_text(line, "```"))
        return FENCE_ADVICE;
    if (span_begins_with_text(line, "//") || span_begins_with_text(line, "/*"))
        return "a comment in YAML begins with #";
    if (span_begins_with_text(line, "> "))
        return "remove a mail's \"> \" quoting";
    return find(line, text_flaw_of_space);
}

const char *text_flaw_of_yaml(struct span text, size_t line)
{
    struct span rest = text;

    for (; line > 0 && rest.size > 0; line--)
        rest = after(rest, first_line(rest).size + 1);
    const char *const flaws[] = {text_flaw_of_markup(text), flaw_of_yaml_line(first_line(rest)),
                                 find(text, text_flaw_of_space), find(text, text_flaw_of_quote)};
    for (size_t i = 0; i < N_ELEMENTS(flaws); i++)
        if (flaws[i] != nullptr)
            return flaws[i];
    return nullptr;
}
