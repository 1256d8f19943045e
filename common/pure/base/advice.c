#include "common/pure/base/advice.h"

#include <stdio.h>

#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"

/* Counts all bytes, and stores those that fit. */
struct output {
    char *text;
    size_t capacity, size;
};

static void put(struct output *output, const void *bytes, size_t size)
{
    const size_t kept = min_u64(output->size, output->capacity - 1);
    const size_t more = min_u64(size, output->capacity - 1 - kept);

    memcpy(output->text + kept, bytes, more);
    output->text[kept + more] = 0;
    output->size += size;
}

/* ---- words ---- */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_plain(char c)
{
    static const char signs[] = "_-./:=,+@";

    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           memchr(signs, c, sizeof(signs) - 1) != nullptr;
}

/* A backslash stands outside the quotes too, because fish gives it a meaning inside. */
static void put_word(struct output *output, struct span word)
{
    bool needs_quotes = word.size == 0 || word.data[0] == '='; /* zsh expands =name */

    for (size_t i = 0; i < word.size; i++)
        needs_quotes |= !is_plain((char)word.data[i]);
    put(output, "'", needs_quotes);
    for (size_t i = 0; i < word.size; i++) {
        const bool is_escaped = word.data[i] == '\'' || word.data[i] == '\\';
        put(output, "'\\", is_escaped ? 2 : 0);
        put(output, word.data + i, 1);
        put(output, "'", is_escaped);
    }
    put(output, "'", needs_quotes);
}

size_t advice_quote(const char *word, char *out, size_t capacity)
{
    struct output output = {out, capacity, 0};

    put_word(&output, span_of_text(word));
    return output.size;
}

/* Sentences put commands between backticks, and people may copy those too. */
static bool can_be_suggested(struct span word)
{
    if (!utf8_is_valid(word) || (word.size > 1 && word.data[0] == '-'))
        return false;
    while (word.size > 0) {
        const uint32_t character = utf8_take(&word);
        if (character == '`' || utf8_is_hidden(character))
            return false;
    }
    return true;
}

/* An apostrophe follows a letter. A quote begins a word, or follows a sign, as in --to='a b'. */
size_t advice_step(const char *text, size_t at)
{
    static const char signs[] = " \n(`=/";
    size_t end = at;

    if (text[at] != '\'' || (at > 0 && memchr(signs, text[at - 1], sizeof(signs) - 1) == nullptr))
        return 1;
    for (;;) {
        for (end++; text[end] != '\''; end++)
            if (text[end] == 0)
                return 0;
        if (text[++end] != '\\')
            return end - at;
        if (text[end + 1] == 0 || text[end + 2] != '\'')
            return 0;
        end += 2;
    }
}

void advice_mend_cut(char *text)
{
    size_t size = 0;

    for (size_t step; text[size] != 0 && (step = advice_step(text, size)) > 0;)
        size += step;
    size_t last = size;
    while (last > 0 && size - last < 3 && ((uint8_t)text[last - 1] & 0xc0) == 0x80)
        last--;
    if (last > 0 && utf8_sequence_size(span_of(text + last - 1, size - last + 1)) == 0)
        size = last - 1;
    text[size] = 0;
}

/* ---- formats ---- */

struct conversion {
    bool is_verbatim, is_long;
    int width;
    size_t precision;
    char letter;
};

/* One attempt to format the text. */
struct draft {
    struct output output;
    va_list args;
    uint64_t left_out; /* a bit for each %s that gets the placeholder for lack of room */
    uint32_t n_words, longest;
    size_t longest_size;
};

static size_t take_number(const char **at)
{
    size_t number = 0;

    for (; is_digit(**at); (*at)++)
        number = 10 * number + (size_t)(**at - '0');
    return number;
}

static_assert(sizeof(long) == sizeof(long long) && sizeof(size_t) == sizeof(long));

/* `*at` follows the percent sign, and is left at the conversion's letter. */
static struct conversion take_conversion(const char **at, struct draft *draft)
{
    struct conversion conversion = {.is_verbatim = **at == '-', .precision = SIZE_MAX};

    *at += conversion.is_verbatim;
    conversion.width = (int)take_number(at);
    if (strncmp(*at, ".*", 2) == 0) {
        conversion.precision = (size_t)va_arg(draft->args, int);
        *at += 2;
    } else if (**at == '.') {
        (*at)++;
        conversion.precision = take_number(at);
    }
    for (; **at == 'l' || **at == 'z'; (*at)++)
        conversion.is_long = true;
    conversion.letter = **at;
    return conversion;
}

static void put_string(struct draft *draft, struct conversion conversion)
{
    const char *text = va_arg(draft->args, const char *);
    const struct span word =
        span_of(text, conversion.precision == SIZE_MAX ? strlen(text)
                                                       : strnlen(text, conversion.precision));
    const size_t size_before = draft->output.size;

    if (conversion.is_verbatim) {
        put(&draft->output, word.data, word.size);
        return;
    }
    MUST(draft->n_words < 64);
    const bool is_shown = (draft->left_out >> draft->n_words & 1) == 0 && can_be_suggested(word);
    put_word(&draft->output, is_shown ? word : span_of_text(ADVICE_PLACEHOLDER));
    if (draft->output.size - size_before >= draft->longest_size) {
        draft->longest = draft->n_words;
        draft->longest_size = draft->output.size - size_before;
    }
    draft->n_words++;
}

static void put_number(struct draft *draft, struct conversion conversion)
{
    char digits[32];

    if (conversion.letter == 'd') {
        (void)snprintf(digits, sizeof(digits), "%0*lld", conversion.width,
                       conversion.is_long ? va_arg(draft->args, long long)
                                          : va_arg(draft->args, int));
    } else {
        MUST(conversion.letter == 'u' || conversion.letter == 'o' || conversion.letter == 'x');
        (void)snprintf(digits, sizeof(digits),
                       conversion.letter == 'u'   ? "%0*llu"
                       : conversion.letter == 'o' ? "%0*llo"
                                                  : "%0*llx",
                       conversion.width,
                       conversion.is_long ? va_arg(draft->args, unsigned long long)
                                          : va_arg(draft->args, unsigned));
    }
    put(&draft->output, digits, strlen(digits));
}

static void put_format(struct draft *draft, const char *format)
{
    put(&draft->output, "", 0);
    for (const char *at = format; *at != 0; at++) {
        if (*at != '%' || *++at == '%') {
            put(&draft->output, at, 1);
            continue;
        }
        const struct conversion conversion = take_conversion(&at, draft);
        (conversion.letter == 's' ? put_string : put_number)(draft, conversion);
    }
}

/* A command that is cut short means something else, so its longest words give way first. */
void advice_vwrite(char *out, size_t capacity, const char *format, va_list args)
{
    for (uint64_t left_out = 0;;) {
        struct draft draft = {.output = {out, capacity, 0}, .left_out = left_out};
        va_copy(draft.args, args);
        put_format(&draft, format);
        va_end(draft.args);
        if (draft.output.size < capacity)
            return;
        if (draft.longest_size <= strlen(ADVICE_PLACEHOLDER))
            break;
        left_out |= UINT64_C(1) << draft.longest;
    }
    advice_mend_cut(out);
}

void advice_write(char *out, size_t capacity, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    advice_vwrite(out, capacity, format, args);
    va_end(args);
}

struct advice advice(const char *format, ...)
{
    struct advice made;
    va_list args;

    va_start(args, format);
    advice_vwrite(made.text, sizeof(made.text), format, args);
    va_end(args);
    return made;
}
