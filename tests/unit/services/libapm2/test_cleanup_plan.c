/* cleanup_plan: what a clean-up removes when the pages of three nodes differ, with f = 1. */
#include "services/libapm2/observe/cleanup_plan.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "tests/support/unit.h"

constexpr int OLD_MS = 99;
constexpr int YOUNG_MS = 100;
/* Cursors in the namespace k: before j/b, and within and after the set:s of j/a. */
#define AT_B "766b006a2f6200"
#define IN_SET "766b006a2f61007365743a730002"
#define AFTER_SET "766b006a2f61007365743a7301"

static struct cleanup_plan plan;
static json_t *pages;

static void setup(void)
{
    pages = json_array();
    plan = (struct cleanup_plan){.space = log_text("k"),
                                 .prefix = log_text("j/"),
                                 .before_ms = YOUNG_MS,
                                 .values = json_array()};
}

static void teardown(void)
{
    json_decref(pages);
    json_decref(plan.values);
}

static void page(const char *next)
{
    json_array_append_new(pages, json_pack("{s:[], s:s*}", "values", "next", next));
}

static json_t *row(const char *id, const char *kind, int updated_ms)
{
    json_t *value = json_pack("{s:s, s:s, s:i, s:i}", "id", id, "kind", kind, "time_ms", 1,
                              "updated_ms", updated_ms);

    json_array_append_new(
        json_object_get(json_array_get(pages, json_array_size(pages) - 1), "values"), value);
    return value;
}

static void part(const char *next, int updated_ms)
{
    page(next);
    json_object_set_new(row("j/a", "set:s", updated_ms), "partial", json_boolean(next != nullptr));
}

static void expect(size_t n_removed, const char *cursor)
{
    struct entry_key key;

    ck_assert(cleanup_plan_take(&plan, pages, 2) && cleanup_cursor_read(cursor, &key));
    ck_assert_uint_eq(json_array_size(plan.values), n_removed);
    ck_assert(span_eq(entry_key_span(&plan.cursor), entry_key_span(&key)));
    json_array_clear(pages);
}

START_TEST(two_nodes_must_call_it_old_and_none_young)
{
    for (int i = 0; i < 3; i++) {
        page(nullptr);
        row("j/updated", "N", i == 2 ? YOUNG_MS : OLD_MS);
        row(i == 0 ? "j/alone" : "j/old", "N", OLD_MS);
        row(i == 0 ? "j/alone" : "j/old", "N", OLD_MS);
    }
    expect(1, "");
    ck_assert_str_eq(json_text(json_array_get(plan.values, 0), "id"), "j/old");
    ck_assert_uint_eq(plan.n_listed, 3);
}

START_TEST(nothing_outside_the_selection_is_removed)
{
    plan.before_ms = UINT64_MAX;
    plan.kind = log_text("N");
    page(nullptr);
    page(nullptr);
    row("other", "N", OLD_MS);
    row("j/a", "M", OLD_MS);
    row("j/a", "", OLD_MS);
    row("j/a", "N", YOUNG_MS);
    expect(1, "");
}

START_TEST(one_node_can_neither_end_nor_hold_up_the_list)
{
    plan.before_ms = UINT64_MAX;
    page(nullptr);
    row("j/b", "N", OLD_MS);
    ck_assert(!cleanup_plan_take(&plan, pages, 2));
    page("no cursor");
    ck_assert(!cleanup_plan_take(&plan, pages, 2));
    page(AT_B);
    row("j/a", "N", OLD_MS);
    expect(1, AT_B);
}

START_TEST(all_parts_of_a_set_must_be_old)
{
    part(IN_SET "10", OLD_MS);
    part(IN_SET "20", OLD_MS);
    expect(0, IN_SET "10");
    part(nullptr, OLD_MS);
    part(nullptr, _i == 0 ? YOUNG_MS : OLD_MS);
    expect((size_t)_i, "");
    ck_assert_uint_eq(plan.n_listed, 1);
}

START_TEST(the_old_end_of_a_young_set_does_not_count)
{
    part(IN_SET, YOUNG_MS);
    part(IN_SET, YOUNG_MS);
    expect(0, AFTER_SET);
    ck_assert(cleanup_cursor_read(IN_SET, &plan.cursor));
    part(nullptr, OLD_MS);
    part(nullptr, OLD_MS);
    expect(0, "");
}

START_TEST(a_value_that_is_newer_than_the_listing_is_counted)
{
    plan.before_ms = UINT64_MAX;
    plan.listed_ms = OLD_MS;
    for (int i = 0; i < 2; i++) {
        page(nullptr);
        row("j/a", "N", OLD_MS);
        row("j/b", "N", i == 0 ? OLD_MS : YOUNG_MS);
        row("j/c", "N", i == 0 ? OLD_MS + 1 : YOUNG_MS);
    }
    expect(3, "");
    ck_assert_uint_eq(plan.n_newer, 1);
    ck_assert_uint_eq(plan.newest_ms, OLD_MS + 1);
}

START_TEST(what_exceeds_a_report_is_left_for_the_next_page)
{
    char id[16];

    plan.before_ms = UINT64_MAX;
    page(nullptr);
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(id, sizeof(id), "j/a%d", i);
        row(id, "N", OLD_MS);
    }
    page(nullptr);
    row("j/b", "N", OLD_MS);
    expect(1000, AT_B "4e00");
}

UNIT_MAIN("cleanup_plan", setup, teardown, {
    tcase_add_test(tc, two_nodes_must_call_it_old_and_none_young);
    tcase_add_test(tc, nothing_outside_the_selection_is_removed);
    tcase_add_test(tc, one_node_can_neither_end_nor_hold_up_the_list);
    tcase_add_loop_test(tc, all_parts_of_a_set_must_be_old, 0, 2);
    tcase_add_test(tc, the_old_end_of_a_young_set_does_not_count);
    tcase_add_test(tc, a_value_that_is_newer_than_the_listing_is_counted);
    tcase_add_test(tc, what_exceeds_a_report_is_left_for_the_next_page);
})
