#include "common/pure/schema/regex.h"

#include <string.h>

#include "common/pure/base/text.h"
#include "common/pure/base/utf8.h"

constexpr unsigned GROUPS_DEPTH_MAX = 32;
constexpr unsigned CHARACTER_MAX = 0x10ffffu;
#define ENDLESS UINT32_MAX
/* In place of a character: a class such as \d. */
#define NOT_ONE UINT32_MAX

struct parser {
    struct span rest;
    struct regex *regex;
    struct bdds *budget;
    uint32_t depth;
    const char *flaw;
};

struct range {
    uint32_t first, last;
};

/* Each list ends with zeros. */
static const struct range digits[] = {{'0', '9'}, {0, 0}};
static const struct range word[] = {{'0', '9'}, {'A', 'Z'}, {'_', '_'}, {'a', 'z'}, {0, 0}};
static const struct range line_ends[] = {{'\n', '\n'}, {'\r', '\r'}, {0x2028, 0x2029}, {0, 0}};
static const struct range blanks[] = {{'\t', '\r'},
                                      {' ', ' '},
                                      {0xa0, 0xa0},
                                      {0x1680, 0x1680},
                                      {0x2000, 0x200a},
                                      {0x2028, 0x2029},
                                      {0x202f, 0x202f},
                                      {0x205f, 0x205f},
                                      {0x3000, 0x3000},
                                      {0xfeff, 0xfeff},
                                      {0, 0}};

static uint16_t refuse(struct parser *parser, const char *flaw)
{
    if (parser->flaw == nullptr)
        parser->flaw = flaw;
    parser->rest.size = 0;
    return 0;
}

static bool is_at(const struct parser *parser, size_t ahead, const char *characters)
{
    return parser->rest.size > ahead && parser->rest.data[ahead] != 0 &&
           memchr(characters, parser->rest.data[ahead], strlen(characters) + 1) != nullptr;
}

static bool accept(struct parser *parser, const char *text)
{
    const size_t size = strlen(text);

    if (parser->rest.size < size || memcmp(parser->rest.data, text, size) != 0)
        return false;
    parser->rest = span_of(parser->rest.data + size, parser->rest.size - size);
    return true;
}

static uint32_t take(struct parser *parser)
{
    if (!bdds_spend(parser->budget, 2))
        return refuse(parser, REGEX_TOO_LARGE);
    return parser->rest.size > 0 ? utf8_take(&parser->rest)
                                 : refuse(parser, "it ends within a class, a name or an escape");
}

/* ---- characters ---- */

uint32_t alphabet_symbol(const struct alphabet *alphabet, uint32_t character)
{
    uint32_t low = 0;

    if (character < ASCII_END)
        return character;
    for (uint32_t high = alphabet->n_cuts; low < high;) {
        const uint32_t middle = (low + high) / 2;
        if (alphabet->cuts[middle] <= character)
            low = middle + 1;
        else
            high = middle;
    }
    return ASCII_END + low;
}

static void cut_at(struct parser *parser, uint32_t character)
{
    struct alphabet *alphabet = &parser->regex->alphabet;

    if (character <= ASCII_END)
        return;
    const uint32_t at = alphabet_symbol(alphabet, character) - ASCII_END;
    if (at > 0 && alphabet->cuts[at - 1] == character)
        return;
    if (alphabet->n_cuts == N_ELEMENTS(alphabet->cuts)) {
        (void)refuse(parser, "it names more than 63 characters or ranges beyond ASCII");
        return;
    }
    for (uint32_t i = alphabet->n_cuts++; i > at; i--)
        alphabet->cuts[i] = alphabet->cuts[i - 1];
    alphabet->cuts[at] = character;
}

static void add_range(struct parser *parser, struct symbols *set, uint32_t first, uint32_t last)
{
    if (first == NOT_ONE)
        return;
    cut_at(parser, first);
    cut_at(parser, last + 1);
    const uint32_t from = alphabet_symbol(&parser->regex->alphabet, first);
    const uint32_t to = alphabet_symbol(&parser->regex->alphabet, last);
    for (uint32_t symbol = from; symbol <= to; symbol++)
        set->bits[symbol / 64] |= UINT64_C(1) << symbol % 64;
    (void)bdds_spend(parser->budget, 2 + (to - from) / 8);
}

static void add_set(struct symbols *set, const struct symbols *other, bool is_negated)
{
    for (size_t i = 0; i < N_ELEMENTS(set->bits); i++)
        set->bits[i] |= is_negated ? ~other->bits[i] : other->bits[i];
}

static uint32_t add_ranges(struct parser *parser, struct symbols *set, const struct range *ranges,
                           bool is_negated)
{
    struct symbols own = {{0}};

    for (; ranges->last != 0; ranges++)
        add_range(parser, &own, ranges->first, ranges->last);
    add_set(set, &own, is_negated);
    return NOT_ONE;
}

static uint32_t read_hex(struct parser *parser, uint32_t n_min, uint32_t n_max)
{
    uint32_t number = 0, n = 0;

    for (; n < n_max && is_at(parser, 0, "0123456789abcdefABCDEF"); n++) {
        const uint32_t c = take(parser);
        number = number * 16 + (c & 15) + (c > '9' ? 9 : 0);
    }
    return n >= n_min && number <= CHARACTER_MAX
               ? number
               : refuse(parser, "write a code as \\xHH, \\uHHHH or \\u{H}");
}

static uint32_t read_unicode(struct parser *parser)
{
    if (accept(parser, "{")) {
        const uint32_t character = read_hex(parser, 1, 6);
        return accept(parser, "}") ? character : refuse(parser, "a \\u{ is not closed");
    }
    const uint32_t unit = read_hex(parser, 4, 4);
    if (unit >> 10 == 0xd800 >> 10 && is_at(parser, 2, "dD") && is_at(parser, 3, "cdefCDEF") &&
        accept(parser, "\\u"))
        return 0x10000 + ((unit & 0x3ff) << 10 | (read_hex(parser, 4, 4) & 0x3ff));
    return unit;
}

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* After a backslash. Returns the character, or adds a class to the set and returns NOT_ONE. */
static uint32_t read_escape(struct parser *parser, struct symbols *set)
{
    static const char controls[] = "tnvfr";

    if (!is_at(parser, 0, DIGITS LETTERS))
        return take(parser);
    const char c = (char)take(parser), lower = text_lower(c);
    const char *control = memchr(controls, c, strlen(controls) + 1);
    if (lower == 'd' || lower == 'w')
        return add_ranges(parser, set, lower == 'd' ? digits : word, c != lower);
    if (lower == 's')
        return add_ranges(parser, set, blanks, c != lower);
    if (control != nullptr)
        return '\t' + (uint32_t)(control - controls);
    if (c == 'x' || c == 'u')
        return c == 'x' ? read_hex(parser, 2, 2) : read_unicode(parser);
    if (c == 'c' && is_at(parser, 0, LETTERS))
        return take(parser) % 32;
    if (c == '0' && !is_at(parser, 0, DIGITS))
        return 0;
    if (c <= '9' || c == 'k')
        return refuse(parser, "a back-reference cannot be checked in one pass");
    return refuse(
        parser,
        lower == 'p'
            ? "\\p changes with each version of Unicode; list the ranges in a class"
            : "\\b, \\A, \\Z and other escaped letters are not supported; use ^, $ or a class");
}

static uint32_t read_member(struct parser *parser, struct symbols *set)
{
    if (is_at(parser, 2, LETTERS) && accept(parser, "[:"))
        return refuse(parser, "JSON Schema has no classes such as [:alpha:]; write a-zA-Z");
    return accept(parser, "\\") ? read_escape(parser, set) : take(parser);
}

static void read_class(struct parser *parser, struct symbols *set)
{
    const bool is_negated = accept(parser, "^");
    struct symbols own = {{0}};

    while (parser->flaw == nullptr && !accept(parser, "]")) {
        const uint32_t first = read_member(parser, &own);
        const bool has_dash = !is_at(parser, 1, "]") && accept(parser, "-");
        const uint32_t last = has_dash ? read_member(parser, &own) : first;
        if (has_dash && (first == NOT_ONE || last == NOT_ONE)) {
            add_range(parser, &own, first, first);
            add_range(parser, &own, '-', '-');
            add_range(parser, &own, last, last);
        } else if (last < first) {
            (void)refuse(parser, "a range must lead from one character to a later one");
        } else {
            add_range(parser, &own, first, last);
        }
    }
    add_set(set, &own, is_negated);
}

/* ---- terms: after a refusal, term 0 takes all writes ---- */

static uint16_t add_term(struct parser *parser, enum term_kind kind, uint16_t position)
{
    struct regex *regex = parser->regex;

    if (regex->n_terms == REGEX_TERMS_MAX || !bdds_spend(parser->budget, 4))
        return refuse(parser, REGEX_TOO_LARGE);
    regex->terms[regex->n_terms] = (struct regex_term){.kind = kind, .position = position};
    return regex->n_terms++;
}

static struct regex_term *append(struct parser *parser, uint16_t parent, uint16_t child)
{
    struct regex_term *terms = parser->regex->terms;

    terms[child].previous = terms[parent].last_child;
    terms[parent].last_child = child;
    return &terms[child];
}

static uint16_t read_choice(struct parser *parser, enum term_kind kind);

static uint16_t read_group(struct parser *parser)
{
    enum term_kind kind = TERM_CHOICE;

    if (accept(parser, "?<=") || accept(parser, "?<!"))
        return refuse(parser, "look-behind is not supported");
    if (accept(parser, "?="))
        kind = TERM_AHEAD;
    else if (accept(parser, "?!"))
        kind = TERM_NOT_AHEAD;
    else if (accept(parser, "?<") || accept(parser, "?P<"))
        while (parser->flaw == nullptr && !accept(parser, ">"))
            (void)take(parser);
    else if (!accept(parser, "?:") && accept(parser, "?"))
        return refuse(parser, "JSON Schema has no flags such as (?i); write classes such as [aA]");
    if (++parser->depth > GROUPS_DEPTH_MAX)
        return refuse(parser, "its groups are nested more than 32 deep");
    const uint16_t group = read_choice(parser, kind);
    parser->depth--;
    return accept(parser, ")") ? group : refuse(parser, "a group is not closed");
}

static bool is_at_count(const struct parser *parser)
{
    return is_at(parser, 0, "*+?") || (is_at(parser, 0, "{") && is_at(parser, 1, DIGITS ","));
}

static uint16_t read_atom(struct parser *parser)
{
    struct regex *regex = parser->regex;
    struct symbols set = {{0}};

    if (accept(parser, "("))
        return read_group(parser);
    if (is_at(parser, 0, "^$"))
        return add_term(parser, TERM_POSITION, take(parser) == '^' ? POSITION_START : POSITION_END);
    if (is_at_count(parser))
        return refuse(parser, "a count has nothing to repeat; put a backslash before it");
    if (accept(parser, "[")) {
        read_class(parser, &set);
    } else if (accept(parser, ".")) {
        (void)add_ranges(parser, &set, line_ends, true);
    } else {
        const uint32_t character = read_member(parser, &set);
        add_range(parser, &set, character, character);
    }
    if (regex->n_positions == REGEX_POSITIONS_MAX)
        return refuse(parser, REGEX_TOO_LARGE);
    regex->positions[regex->n_positions] = set;
    return add_term(parser, TERM_POSITION, regex->n_positions++);
}

static const char bad_count[] = "a count must be {n}, {n,} or {n,m}, with n <= m";

static uint32_t read_number(struct parser *parser)
{
    uint32_t number = 0;

    if (!is_at(parser, 0, DIGITS))
        return refuse(parser, bad_count);
    while (is_at(parser, 0, DIGITS) && number <= REGEX_TERMS_MAX)
        number = number * 10 + (take(parser) & 15);
    return number <= REGEX_TERMS_MAX ? number : refuse(parser, REGEX_TOO_LARGE);
}

static struct range read_count(struct parser *parser)
{
    const uint32_t sign = take(parser);
    struct range count = {sign == '+', sign == '?' ? 1 : ENDLESS};

    if (sign == '{') {
        count.first = count.last = read_number(parser);
        if (accept(parser, ","))
            count.last = is_at(parser, 0, "}") ? ENDLESS : read_number(parser);
        if (!accept(parser, "}") || count.first > count.last)
            (void)refuse(parser, bad_count);
    }
    (void)accept(parser, "?"); /* a lazy count matches the same texts */
    return count;
}

/* Each copy of a counted atom is read from the text again. */
static uint16_t read_counted(struct parser *parser)
{
    const struct span start = parser->rest;
    const uint16_t atom = read_atom(parser);

    if (!is_at_count(parser))
        return atom;
    const struct range count = read_count(parser);
    const uint32_t n = count.last != ENDLESS ? count.last : count.first + (count.first == 0);
    const uint16_t copies = add_term(parser, TERM_SEQUENCE, 0);
    const struct span rest = parser->rest;
    for (uint32_t i = 0; i < n && parser->flaw == nullptr; i++) {
        parser->rest = start;
        struct regex_term *copy = append(parser, copies, i == 0 ? atom : read_atom(parser));
        copy->is_optional = i >= count.first;
        copy->repeats = count.last == ENDLESS && i == n - 1;
    }
    if (parser->flaw == nullptr)
        parser->rest = rest;
    return copies;
}

static uint16_t read_choice(struct parser *parser, enum term_kind kind)
{
    const uint16_t choice = add_term(parser, kind, 0);

    do {
        const uint16_t sequence = add_term(parser, TERM_SEQUENCE, 0);
        while (parser->rest.size > 0 && !is_at(parser, 0, "|)"))
            (void)append(parser, sequence, read_counted(parser));
        (void)append(parser, choice, sequence);
    } while (accept(parser, "|"));
    return choice;
}

const char *regex_read(struct span text, struct bdds *budget, struct regex *ret_regex)
{
    struct parser parser = {.regex = ret_regex, .budget = budget};
    uint32_t n_cuts;

    if (text.size > REGEX_BYTES_MAX)
        return "it may have at most 2,048 bytes";
    ret_regex->alphabet = (struct alphabet){.n_cuts = 0};
    ret_regex->terms[0] = (struct regex_term){.kind = TERM_SEQUENCE};
    /* New cuts renumber the symbols, so the text is then read once more. */
    do {
        n_cuts = ret_regex->alphabet.n_cuts;
        ret_regex->n_terms = 1;
        ret_regex->n_positions = POSITION_END + 1;
        parser.rest = text;
        ret_regex->root = read_choice(&parser, TERM_CHOICE);
        if (parser.rest.size > 0)
            (void)refuse(&parser, "a ) closes no group; put a backslash before it");
    } while (parser.flaw == nullptr && n_cuts != ret_regex->alphabet.n_cuts);
    return parser.flaw;
}
