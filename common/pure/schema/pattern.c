#include "common/pure/schema/pattern.h"

#include "common/pure/schema/value.h"

#define SYNTAX "^$\\.*+?()[]{}|"
constexpr int NOT_ONE = -1; /* in place of a character: \d or \w */

struct parser {
    const uint8_t *at, *end;
    const char *flaw;
};

static void refuse(struct parser *parser, const char *flaw)
{
    if (parser->flaw == nullptr)
        parser->flaw = flaw;
    parser->at = parser->end;
}

/* 0 at the end. */
static int peek(const struct parser *parser, size_t ahead)
{
    return (size_t)(parser->end - parser->at) > ahead ? parser->at[ahead] : 0;
}

static int take(struct parser *parser)
{
    return parser->at < parser->end ? *parser->at++ : 0;
}

static bool accept(struct parser *parser, int c)
{
    if (peek(parser, 0) != c)
        return false;
    parser->at++;
    return true;
}

static bool is_syntax(int c)
{
    return memchr(SYNTAX, c, sizeof(SYNTAX) - 1) != nullptr;
}

static void add_range(struct atom *atom, int first, int last)
{
    for (int c = first; c >= 0 && c <= last; c++)
        atom->ascii[c / 64] |= UINT64_C(1) << c % 64;
}

/* After a backslash. Returns the character, or adds a class to the atom and returns NOT_ONE. */
static int read_escape(struct parser *parser, bool is_in_class, struct atom *atom)
{
    const int c = take(parser);

    if (is_syntax(c) || c == '/' || (c == '-' && is_in_class))
        return c;
    if (c != 'd' && c != 'w')
        refuse(parser, "only \\d, \\w and escaped punctuation such as \\. may follow a backslash");
    add_range(atom, '0', '9');
    if (c == 'w') {
        add_range(atom, 'a', 'z');
        add_range(atom, 'A', 'Z');
        add_range(atom, '_', '_');
    }
    return NOT_ONE;
}

static int read_member(struct parser *parser, struct atom *atom)
{
    const int c = take(parser);

    if (c == 0 || c == '[')
        refuse(parser, "a class is not closed, or contains a [ without a backslash");
    return c == '\\' ? read_escape(parser, true, atom) : c;
}

static void read_class(struct parser *parser, struct atom *atom)
{
    const bool is_negated = accept(parser, '^');

    if (peek(parser, 0) == ']')
        refuse(parser, "a class is empty");
    while (parser->flaw == nullptr && !accept(parser, ']')) {
        const int first = read_member(parser, atom);
        int last = first;
        if (peek(parser, 1) != ']' && accept(parser, '-')) {
            last = read_member(parser, atom);
            if (first == NOT_ONE || last < first)
                refuse(parser, "a range must lead from one character to a later one");
        }
        add_range(atom, first, last);
    }
    if (is_negated)
        *atom = (struct atom){.ascii = {~atom->ascii[0], ~atom->ascii[1]}, .has_others = true};
}

static bool is_digit(int c)
{
    return c >= '0' && c <= '9';
}

static const char bad_count[] = "a count must be {n}, {n,} or {n,m}, with n <= m <= 32768";

static uint16_t read_number(struct parser *parser)
{
    uint32_t number = 0;

    if (!is_digit(peek(parser, 0)))
        refuse(parser, bad_count);
    while (is_digit(peek(parser, 0))) {
        number = number * 10 + (uint32_t)(take(parser) - '0');
        if (number > VALUE_BYTES_MAX)
            refuse(parser, bad_count);
    }
    return (uint16_t)number;
}

static struct count_range read_count(struct parser *parser)
{
    if (accept(parser, '?'))
        return (struct count_range){0, 1};
    if (accept(parser, '*'))
        return (struct count_range){0, COUNT_ENDLESS};
    if (accept(parser, '+'))
        return (struct count_range){1, COUNT_ENDLESS};
    if (!accept(parser, '{'))
        return (struct count_range){1, 1};

    struct count_range count;
    count.min = count.max = read_number(parser);
    if (accept(parser, ','))
        count.max = peek(parser, 0) == '}' ? COUNT_ENDLESS : read_number(parser);
    if (!accept(parser, '}') || count.min > count.max)
        refuse(parser, bad_count);
    return count;
}

static struct atom read_atom(struct parser *parser)
{
    struct atom atom = {0};
    int c = take(parser);

    if (c == '(' || c == ')' || c == '|')
        refuse(parser, "groups and alternatives are not supported; enum lists alternatives");
    else if (c == '.')
        refuse(parser, "a dot is not supported; write \\. for a dot, or a class such as [^/]");
    else if (c == '[')
        read_class(parser, &atom);
    else if (c != '\\' && is_syntax(c))
        refuse(parser, "a special character is out of place; put a backslash before it");
    else {
        c = c == '\\' ? read_escape(parser, false, &atom) : c;
        add_range(&atom, c, c);
    }
    atom.count = read_count(parser);
    return atom;
}

static bool overlap(const struct atom *a, const struct atom *b)
{
    return (a->ascii[0] & b->ascii[0]) != 0 || (a->ascii[1] & b->ascii[1]) != 0 ||
           (a->has_others && b->has_others);
}

/* Could an atom have to give characters back to a later one? */
static bool is_ambiguous(const struct atom *atoms, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        for (uint32_t j = i + 1; j < n && atoms[i].count.min < atoms[i].count.max; j++) {
            if (overlap(&atoms[i], &atoms[j]))
                return true;
            if (atoms[j].count.min > 0)
                break;
        }
    }
    return false;
}

const char *pattern_read(struct span text, struct atom ret_atoms[PATTERN_ATOMS_MAX],
                         uint32_t *ret_n)
{
    uint32_t n = 0;

    if (text.size > PATTERN_BYTES_MAX)
        return "it may have at most 128 characters";
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] < ' ' || text.data[i] > '~')
            return "it may contain only printable ASCII";
    if (text.size < 2 || text.data[0] != '^' || text.data[text.size - 1] != '$')
        return "it must begin with ^ and end with $";

    struct parser parser = {text.data + 1, text.data + text.size - 1, nullptr};
    while (parser.at < parser.end) {
        if (n == PATTERN_ATOMS_MAX)
            return "it may have at most 32 characters or classes in a row";
        ret_atoms[n++] = read_atom(&parser);
    }
    if (parser.flaw != nullptr)
        return parser.flaw;
    if (is_ambiguous(ret_atoms, n))
        return "a part that repeats may not share a character with the part that follows it";
    *ret_n = n;
    return nullptr;
}

bool pattern_matches(struct pattern pattern, struct span text)
{
    size_t at = 0;

    for (uint32_t i = 0; i < pattern.n; i++) {
        const struct atom *atom = &pattern.atoms[i];
        uint32_t count = 0;
        for (; count < atom->count.max && at < text.size && atom_has(atom, text.data[at]); count++)
            do
                at++;
            while (at < text.size && (text.data[at] & 0xc0) == 0x80);
        if (count < atom->count.min)
            return false;
    }
    return at == text.size;
}

static uint16_t capped(uint32_t count)
{
    return count < COUNT_ENDLESS ? (uint16_t)count : COUNT_ENDLESS;
}

struct count_range pattern_lengths(struct pattern pattern)
{
    uint32_t min = 0, max = 0;

    for (uint32_t i = 0; i < pattern.n; i++) {
        min += pattern.atoms[i].count.min;
        max += pattern.atoms[i].count.max;
    }
    return (struct count_range){capped(min), capped(max)};
}

static bool has_all(const struct atom *whole, const struct atom *part)
{
    return (part->ascii[0] & ~whole->ascii[0]) == 0 && (part->ascii[1] & ~whole->ascii[1]) == 0 &&
           (whole->has_others || !part->has_others);
}

bool pattern_covers(struct pattern whole, struct pattern part)
{
    const bool is_one_class = whole.n == 1;

    if (!is_one_class && whole.n < part.n)
        return false;
    for (uint32_t i = 0; i < part.n; i++) {
        const struct atom *mine = &whole.atoms[is_one_class ? 0 : i], *other = &part.atoms[i];
        if (!has_all(mine, other))
            return false;
        if (!is_one_class &&
            (mine->count.min > other->count.min || mine->count.max < other->count.max))
            return false;
    }
    for (uint32_t i = part.n; !is_one_class && i < whole.n; i++)
        if (whole.atoms[i].count.min > 0)
            return false;
    return true;
}
