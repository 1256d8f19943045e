/* The characters and marks that copied text brings along, with the advice for each. */
#include "common/platform/os/text_flaw.h"

#include <string.h>

#define FENCE_ADVICE "remove the Markdown fence, and any text around it"

static struct span after(struct span text, size_t size)
{
    return size < text.size ? span_of(text.data + size, text.size - size) : span_of("", 0);
}

static bool begins(struct span text, const char *start)
{
    return text.size >= strlen(start) && memcmp(text.data, start, strlen(start)) == 0;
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
    const uint8_t *end = text.size > 0 ? memchr(text.data, '\n', text.size) : NULL;

    return end != NULL ? span_of(text.data, (size_t)(end - text.data)) : text;
}

const char *text_flaw_of_space(struct span text)
{
    if (begins(text, "\u00a0") || begins(text, "\u202f") || begins(text, "\u2007"))
        return "replace the no-break spaces by plain ones";
    if (begins_between(text, "\u2000", "\u200a") || begins(text, "\u3000"))
        return "replace the typographic spaces by plain ones";
    if (begins_between(text, "\u200b", "\u200f") || begins_between(text, "\u2028", "\u2029") ||
        begins(text, "\u2060") || begins(text, "\ufeff") || begins(text, "\u00ad"))
        return "remove the invisible character, such as a zero-width space or a byte order mark";
    return NULL;
}

const char *text_flaw_of_quote(struct span text)
{
    return begins_between(text, "\u2018", "\u201f") || begins(text, "\u00ab") ||
                   begins(text, "\u00bb")
               ? "replace the typographic quotes by plain double quotes"
               : NULL;
}

const char *text_flaw_of_markup(struct span text)
{
    for (; text.size > 0; text = after(text, first_line(text).size + 1)) {
        if (begins(text, "```") || begins(text, "~~~"))
            return FENCE_ADVICE;
        if (begins(text, "<<<<<<< "))
            return "resolve the merge conflict that <<<<<<< marks";
    }
    return NULL;
}

static const char *find(struct span text, const char *(*flaw_at)(struct span text))
{
    const char *flaw = NULL;

    for (size_t i = 0; i < text.size && flaw == NULL; i++)
        flaw = text.data[i] >= 0xc0 ? flaw_at(after(text, i)) : NULL;
    return flaw;
}

static const char *flaw_of_yaml_line(struct span line)
{
    if (line.size > 0 && memchr(line.data, '\t', line.size) != NULL)
        return "this line has a tab, and YAML needs spaces";
    while (begins(line, " "))
        line = after(line, 1);
    if (begins(line, "```"))
        return FENCE_ADVICE;
    if (begins(line, "//") || begins(line, "/*"))
        return "a comment in YAML begins with #";
    if (begins(line, "> "))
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
        if (flaws[i] != NULL)
            return flaws[i];
    return NULL;
}
