#include "common/pure/event/rights.h"

#include "tests/support/unit.h"

static struct span text(const char *string)
{
    return span_of(string, strlen(string));
}

static struct rights rights_of(const char *a, const char *b)
{
    const struct event_list list = {.n = 2, .items = {text(a), text(b)}};
    struct rights rights;

    ck_assert(rights_parse(&list, &rights));
    return rights;
}

START_TEST(rights_are_sorted_names)
{
    static const char *const names[] = {"work/open", "lease/*", "cargo/load", "work/open", "a/b"};
    struct event_list list = {.n = N_ELEMENTS(names)};
    struct rights rights;

    for (uint32_t i = 0; i < list.n; i++)
        list.items[i] = text(names[i]);
    ck_assert(rights_parse(&list, &rights));
    ck_assert(span_eq(rights_text(&rights), text("a/b cargo/load lease/* work/open")));
    ck_assert(rights_allow(&rights, EVENT_LeaseRenewed));
    ck_assert(!rights_allow(&rights, EVENT_LeaseExpired)); /* nobody submits those */
    ck_assert(!rights_allow(&rights, EVENT_KeyRotated));

    static const char *const bad[] = {"lease", "/issue", "lease/", "Lease/issue", "lease/iss*", ""};
    for (uint32_t i = 0; i < N_ELEMENTS(bad); i++) {
        list.items[2] = text(bad[i]);
        ck_assert_msg(!rights_parse(&list, &rights), "%s", bad[i]);
    }
}
END_TEST

START_TEST(a_star_covers_what_is_still_to_come)
{
    struct rights all = RIGHTS_ALL, cargo = rights_of("cargo/*", "lease/issue");
    struct rights part = rights_of("cargo/load", "lease/issue");
    struct rights each = rights_of("cargo/load", "cargo/unload");
    struct rights loads = rights_of("*/load", "lease/issue");

    ck_assert(rights_cover(&all, &cargo) && !rights_cover(&cargo, &all));
    ck_assert(rights_cover(&cargo, &part) && rights_cover(&loads, &part));
    ck_assert(!rights_cover(&part, &cargo) && !rights_cover(&each, &cargo));
    ck_assert(!rights_cover(&loads, &cargo));
}
END_TEST

START_TEST(rights_have_a_bounded_length)
{
    struct rights rights = {0};
    uint32_t n = 0;
    char verb[16];

    do {
        (void)snprintf(verb, sizeof(verb), "v%u", 1000 + n++ * 7 % 1000);
    } while (rights_add(&rights, text("family"), text(verb)));
    ck_assert_uint_ge(n, 40);
    ck_assert_uint_le(rights.size, RIGHTS_BYTES_MAX);
    ck_assert(rights_add(&rights, text("family"), text("v1000"))); /* it is there already */
}
END_TEST

UNIT_MAIN("rights", nullptr, nullptr, {
    tcase_add_test(tc, rights_are_sorted_names);
    tcase_add_test(tc, a_star_covers_what_is_still_to_come);
    tcase_add_test(tc, rights_have_a_bounded_length);
})
