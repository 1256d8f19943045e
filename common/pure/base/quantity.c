#include "common/pure/base/quantity.h"

#include <stdckdint.h>
#include <stdio.h>

#include "common/pure/base/text.h"

constexpr uint64_t SECOND = 1000;
constexpr uint64_t MINUTE = 60 * SECOND;
constexpr uint64_t HOUR = 60 * MINUTE;
constexpr uint64_t DAY = 24 * HOUR;
constexpr uint64_t WEEK = 7 * DAY;
#define TWO_TO(n) (UINT64_C(1) << (n))

const struct unit duration_units[] = {
    {"d", DAY},         {"h", HOUR},         {"m", MINUTE},   {"s", SECOND},
    {"ms", 1},          {"w", WEEK},         {"week", WEEK},  {"weeks", WEEK},
    {"day", DAY},       {"days", DAY},       {"hr", HOUR},    {"hrs", HOUR},
    {"hour", HOUR},     {"hours", HOUR},     {"min", MINUTE}, {"mins", MINUTE},
    {"minute", MINUTE}, {"minutes", MINUTE}, {"sec", SECOND}, {"secs", SECOND},
    {"second", SECOND}, {"seconds", SECOND}, {"msec", 1},     {"msecs", 1},
    {"millisecond", 1}, {"milliseconds", 1}, {nullptr, 0}};
const struct unit size_units[] = {
    {"GiB", TWO_TO(30)}, {"MiB", TWO_TO(20)}, {"KiB", TWO_TO(10)}, {"B", 1},
    {"TiB", TWO_TO(40)}, {"Ti", TWO_TO(40)},  {"Gi", TWO_TO(30)},  {"Mi", TWO_TO(20)},
    {"Ki", TWO_TO(10)},  {"byte", 1},         {"bytes", 1},        {nullptr, 0}};
const struct unit no_units[] = {{"", 1}, {nullptr, 0}};

enum flaw {
    FLAW_NONE,
    FLAW_FORM,
    FLAW_NEGATIVE,
    FLAW_COMMA,
    FLAW_NO_UNIT,
    FLAW_MONTH,
    FLAW_CALENDAR,
    FLAW_DECIMAL_SIZE,
    FLAW_ORDER,
    FLAW_TOO_FINE,
    FLAW_TOO_LARGE,
};

/* "1.5 h" */
struct addend {
    struct span whole, fraction, unit;
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_letter(char c)
{
    return text_lower(c) >= 'a' && text_lower(c) <= 'z';
}

static struct span take(const char **at, bool (*belongs)(char))
{
    const char *start = *at;

    while (belongs(**at))
        (*at)++;
    return span_of(start, (size_t)(*at - start));
}

static enum flaw read_addend(const char **at, struct addend *addend)
{
    if (**at == '-' && is_digit((*at)[1]))
        return FLAW_NEGATIVE;
    *addend = (struct addend){.whole = take(at, is_digit)};
    if (**at == '.' && is_digit((*at)[1])) {
        (*at)++;
        addend->fraction = take(at, is_digit);
    }
    if (addend->whole.size + addend->fraction.size == 0)
        return FLAW_FORM;
    if (**at == ',')
        return FLAW_COMMA;
    *at = text_skip_blanks(*at);
    addend->unit = take(at, is_letter);
    *at = text_skip_blanks(*at);
    return addend->unit.size > 0 || **at == 0 ? FLAW_NONE : FLAW_FORM;
}

static bool is_named(struct span typed, const char *name)
{
    size_t i = 0;

    while (i < typed.size && text_lower((char)typed.data[i]) == text_lower(name[i]))
        i++;
    return i == typed.size && name[i] == 0;
}

static bool is_decimal_size(struct span typed)
{
    static const char *const names[] = {"k", "kb", "m", "mb", "g", "gb", "t", "tb"};

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        if (is_named(typed, names[i]))
            return true;
    return false;
}

static bool is_calendar_unit(struct span typed)
{
    static const char *const names[] = {"mo", "mon", "month", "months", "y", "yr", "year", "years"};

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        if (is_named(typed, names[i]))
            return true;
    return false;
}

static enum flaw find_unit(struct span typed, const struct unit *units, uint64_t *ret_factor)
{
    if (units == duration_units && span_eq(typed, span_of("M", 1)))
        return FLAW_MONTH;
    for (const struct unit *unit = units; unit->name != nullptr; unit++) {
        if (is_named(typed, unit->name)) {
            *ret_factor = unit->factor;
            return FLAW_NONE;
        }
    }
    if (typed.size == 0)
        return FLAW_NO_UNIT;
    if (units == duration_units && is_calendar_unit(typed))
        return FLAW_CALENDAR;
    return units == size_units && is_decimal_size(typed) ? FLAW_DECIMAL_SIZE : FLAW_FORM;
}

/* Long multiplication from the last digit, so that no floating point rounds the result. False: the
 * result was rounded down. */
static bool scale_fraction(struct span digits, uint64_t factor, uint64_t *ret_part)
{
    uint64_t part = 0;
    bool is_exact = true;

    for (size_t i = digits.size; i > 0; i--) {
        part += (uint64_t)(digits.data[i - 1] - '0') * factor;
        is_exact = is_exact && part % 10 == 0;
        part /= 10;
    }
    *ret_part = part;
    return is_exact;
}

static enum flaw add_to_sum(const struct addend *addend, const struct unit *units, uint64_t factor,
                            uint64_t *sum)
{
    uint64_t number = 0, part = 0;
    bool is_exact = scale_fraction(addend->fraction, factor, &part);

    /* In many countries the plain number 1.000 is a thousand. */
    if (units == no_units && (!is_exact || addend->fraction.size >= 3))
        return FLAW_FORM;
    if (units == duration_units && !is_exact)
        return FLAW_TOO_FINE;
    for (size_t i = 0; i < addend->whole.size; i++) {
        if (ckd_mul(&number, number, 10) || ckd_add(&number, number, addend->whole.data[i] - '0'))
            return FLAW_TOO_LARGE;
    }
    bool is_too_large = ckd_mul(&number, number, factor) || ckd_add(&number, number, part) ||
                        ckd_add(sum, *sum, number);
    return is_too_large ? FLAW_TOO_LARGE : FLAW_NONE;
}

static enum flaw read_sum(const char *text, const struct unit *units, uint64_t *ret_value)
{
    const char *at = text_skip_blanks(text);
    uint64_t sum = 0, factor = 0, last_factor = UINT64_MAX;

    do {
        struct addend addend;
        enum flaw flaw = read_addend(&at, &addend);
        if (flaw == FLAW_NONE)
            flaw = find_unit(addend.unit, units, &factor);
        if (flaw == FLAW_NONE)
            flaw = factor < last_factor ? add_to_sum(&addend, units, factor, &sum) : FLAW_ORDER;
        if (flaw != FLAW_NONE)
            return flaw;
        last_factor = factor;
    } while (*at != 0);
    *ret_value = sum;
    return FLAW_NONE;
}

bool quantity_read(const char *text, const struct unit *units, uint64_t *ret_value)
{
    return read_sum(text, units, ret_value) == FLAW_NONE;
}

const char *quantity_flaw(const char *text, const struct unit *units)
{
    static const char *const texts[] = {
        [FLAW_NEGATIVE] = "it is negative",
        [FLAW_COMMA] = "a comma could separate thousands or decimals",
        [FLAW_NO_UNIT] = "a number has no unit",
        [FLAW_MONTH] = "M could mean minutes or months",
        [FLAW_CALENDAR] = "months and years vary in length, so write it in days",
        [FLAW_DECIMAL_SIZE] = "its unit could mean a power of 1000 or of 1024",
        [FLAW_ORDER] = "larger units must come first, and each only once",
        [FLAW_TOO_FINE] = "it is not a whole number of milliseconds",
        [FLAW_TOO_LARGE] = "it is too large",
    };
    uint64_t ignored;

    return texts[read_sum(text, units, &ignored)];
}

struct duration_text duration_roughly(uint64_t ms)
{
    static const struct unit units[] = {{"days", DAY}, {"h", HOUR}, {"min", MINUTE}, {"s", SECOND}};
    const struct unit *unit = units;
    struct duration_text rough;

    while (unit->factor > SECOND && ms / unit->factor < 2)
        unit++;
    uint64_t n = ms / unit->factor + (ms % unit->factor >= unit->factor / 2);
    (void)snprintf(rough.text, sizeof(rough.text), "%llu %s", (unsigned long long)n, unit->name);
    return rough;
}

struct duration_text duration_exactly(uint64_t ms)
{
    const struct unit *unit = duration_units;
    struct duration_text out;

    while (ms % unit->factor != 0)
        unit++;
    (void)snprintf(out.text, sizeof(out.text), "%llu%s", (unsigned long long)(ms / unit->factor),
                   unit->name);
    return out;
}
