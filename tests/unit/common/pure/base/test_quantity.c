/* quantity: forms with one meaning are read exactly, and the others are refused with the cause. */
#include "common/pure/base/quantity.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

static const struct good {
    const struct unit *units;
    const char *text;
    uint64_t value;
} goods[] = {
    {duration_units, "250ms", 250},
    {duration_units, "2h15m", 8100000},
    {duration_units, "1d 2h 3m 4s 5ms", 93784005},
    {duration_units, "2.5s", 2500},
    {duration_units, ".25 Minutes", 15000},
    {duration_units, "1.001s", 1001}, /* a double would make it 1000 */
    {duration_units, " 3\xc2\xa0sec\r", 3000},
    {duration_units, "2W", 1209600000},
    {duration_units, "18446744073709551615ms", UINT64_MAX},
    {size_units, "8 KiB", 8192},
    {size_units, "2.5gib", 2684354560},
    {size_units, "0.1KiB", 102},
    {size_units, "1Ti", UINT64_C(1) << 40},
    {no_units, "7", 7},
    {no_units, " 7.0\n", 7},
};

START_TEST(unambiguous_forms_are_read)
{
    const struct good *good = &goods[_i];
    uint64_t value = 0;

    ck_assert_msg(quantity_read(good->text, good->units, &value), "%s", good->text);
    ck_assert_uint_eq(value, good->value);
    ck_assert_ptr_null(quantity_flaw(good->text, good->units));
}
END_TEST

static const struct bad {
    const struct unit *units;
    const char *text;
    const char *flaw; /* "": none is named */
} bads[] = {
    {duration_units, "45", "no unit"},
    {duration_units, "2h15", "no unit"},
    {duration_units, "3M", "months"},
    {duration_units, "2,5s", "comma"},
    {duration_units, "-2s", "negative"},
    {duration_units, "5s2m", "larger units"},
    {duration_units, "5s5sec", "only once"},
    {duration_units, "0.5ms", "milliseconds"},
    {duration_units, "18446744073709551616ms", "too large"},
    {duration_units, "1s18446744073709551615ms", "too large"},
    {duration_units, "", ""},
    {duration_units, "s", ""},
    {duration_units, "1.s", ""},
    {duration_units, "1 000s", ""},
    {duration_units, "1e3s", ""},
    {duration_units, "2 months", "in days"},
    {duration_units, "6mo", "in days"},
    {duration_units, "1 Year", "in days"},
    {size_units, "1y", ""},
    {size_units, "8", "no unit"},
    {size_units, "8kB", "1024"},
    {size_units, "8 G", "1024"},
    {size_units, "16777216TiB", "too large"},
    {no_units, "7.5", ""},
    {no_units, "7.000", ""},
    {no_units, "7 8", ""},
    {no_units, "7s", ""},
};

START_TEST(other_forms_are_refused)
{
    const struct bad *bad = &bads[_i];
    const char *flaw = quantity_flaw(bad->text, bad->units);
    uint64_t value = 99;

    ck_assert_msg(!quantity_read(bad->text, bad->units, &value), "%s", bad->text);
    ck_assert_uint_eq(value, 99);
    ck_assert_msg(bad->flaw[0] == 0 ? flaw == nullptr
                                    : flaw != nullptr && strstr(flaw, bad->flaw) != nullptr,
                  "%s: %s", bad->text, flaw != nullptr ? flaw : "no flaw");
}
END_TEST

UNIT_MAIN("quantity", nullptr, nullptr, {
    tcase_add_loop_test(tc, unambiguous_forms_are_read, 0, N_ELEMENTS(goods));
    tcase_add_loop_test(tc, other_forms_are_refused, 0, N_ELEMENTS(bads));
})
