/* What is left of a capability below narrower terms (docs/execution.md#amendments). */
#include <stdio.h>

#include "common/pure/event/capability_terms.h"
#include "tests/support/unit.h"

struct given {
    const char *rights, *prefix;
    uint64_t expires_at_ms;
};

static struct capability_terms terms_of(struct given given)
{
    struct capability_terms terms = {.prefix = span_of_text(given.prefix),
                                     .expires_at_ms = given.expires_at_ms};

    ck_assert(rights_from_text(span_of_text(given.rights), &terms.rights));
    return terms;
}

static const struct {
    struct given child, limit;
    enum terms_fit fit;
    struct given left; /* with TERMS_NARROWED */
} rows[] = {
    {{"lease/issue", "a/b", 5}, {"lease/*", "a/", 5}, .fit = TERMS_FIT},
    {{"lease/issue", "a/", 0}, {"*/*", "", 0}, .fit = TERMS_FIT},
    {{"a/b", "", 0}, {"a/b", "", 7}, TERMS_NARROWED, {"a/b", "", 7}},
    {{"a/b", "", 8}, {"a/b", "", 7}, TERMS_NARROWED, {"a/b", "", 7}},
    {{"a/b", "x", 3}, {"a/*", "xy", 7}, TERMS_NARROWED, {"a/b", "xy", 3}},
    {{"lease/*", "xy", 0}, {"*/renew", "x", 0}, TERMS_NARROWED, {"lease/renew", "xy", 0}},
    {{"*/* a/b", "", 0}, {"a/b key/*", "", 0}, TERMS_NARROWED, {"a/b key/*", "", 0}},
    {{"a/b c/b c/d", "", 0}, {"*/b", "", 0}, TERMS_NARROWED, {"a/b c/b", "", 0}},
    {{"a/b", "x", 0}, {"a/b", "y", 0}, .fit = TERMS_EMPTY},
    {{"a/b c/d", "", 0}, {"a/d c/b", "", 0}, .fit = TERMS_EMPTY},
};

START_TEST(a_descendant_keeps_what_fits)
{
    const struct capability_terms limit = terms_of(rows[_i].limit);
    const struct capability_terms expected =
        terms_of(rows[_i].fit == TERMS_NARROWED ? rows[_i].left : rows[_i].child);
    struct capability_terms terms = terms_of(rows[_i].child);

    ck_assert_int_eq(capability_terms_cover(&limit, &terms), rows[_i].fit == TERMS_FIT);
    ck_assert_int_eq(capability_terms_narrow(&terms, &limit), rows[_i].fit);
    ck_assert(span_eq(rights_text(&terms.rights), rights_text(&expected.rights)));
    ck_assert_mem_eq(&terms.rights.types, &expected.rights.types, sizeof(struct event_set));
    ck_assert(span_eq(terms.prefix, expected.prefix));
    ck_assert_uint_eq(terms.expires_at_ms, expected.expires_at_ms);
}
END_TEST

static struct rights numbered(uint32_t n, int digits, bool are_families)
{
    struct rights rights = {0};
    char half[ID_BYTES_MAX];

    for (uint32_t i = 0; i < n; i++) {
        (void)snprintf(half, sizeof(half), "%0*u", digits, i);
        ck_assert(rights_add(&rights, span_of_text(are_families ? half : "*"),
                             span_of_text(are_families ? "*" : half)));
    }
    return rights;
}

START_TEST(common_rights_have_the_limits_of_a_grant)
{
    static const struct {
        uint32_t n_families, n_verbs;
        int digits;
        bool fits;
    } sizes[] = {{8, 4, 2, true}, {11, 3, 2, false}, {8, 4, 7, true}, {8, 4, 8, false}};
    const struct rights a = numbered(sizes[_i].n_families, sizes[_i].digits, true);
    const struct rights b = numbered(sizes[_i].n_verbs, sizes[_i].digits, false);
    struct rights common = {0};

    ck_assert_int_eq(rights_intersect(&a, &b, &common), sizes[_i].fits);
    ck_assert_uint_eq(common.size,
                      sizes[_i].fits ? 32 * (2 * (uint32_t)sizes[_i].digits + 2) - 1 : 0);
}
END_TEST

UNIT_MAIN("capability_terms", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_descendant_keeps_what_fits, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, common_rights_have_the_limits_of_a_grant, 0, 4);
})
