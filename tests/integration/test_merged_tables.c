/* The layers of the merged observations on a real database, while they change page by page. */
#include "tests/support/feed_store_rig.h"

#include <stdio.h>

#include "services/anti-entropy/store/tables.h"

constexpr unsigned N_KEYS = 1500;
constexpr unsigned PAGE_ROWS_MAX = 512;

static struct tables *tables;
static uint64_t fence;
static char keys[N_KEYS][8];
static const char *expected[N_KEYS]; /* what a read of LIVE has to give */

static void put(enum layer layer, uint32_t first, uint32_t n, const char *text)
{
    static struct table_row rows[N_KEYS];

    for (uint32_t i = first; i < first + n; i++) {
        rows[i] = (struct table_row){
            .key = sample_text(keys[i]), .bytes = sample_text(text), .bucket = i % ENTRY_BUCKETS};
        expected[i] = text;
    }
    tables_put(tables, layer, &rows[first], n);
}

static void put_all(enum layer layer, const char *text)
{
    put(layer, 0, N_KEYS, text);
    tables_commit(tables);
}

static void expect_all(const char *text)
{
    for (uint32_t i = 0; i < N_KEYS; i++)
        expected[i] = text;
}

/* The rows are those of all keys from `first` on. Releases them, and returns their number. */
static uint32_t check_rows(struct table_rows rows, uint32_t first)
{
    const uint32_t n = rows.n;

    ck_assert_msg(n > 0, "no rows: %s", tables_detail(tables));
    for (uint32_t i = 0; i < n; i++) {
        ck_assert(span_is_text(rows.at[i].key, keys[first + i]));
        ck_assert_msg(span_is_text(rows.at[i].bytes, expected[first + i]), "%s is not %s",
                      keys[first + i], expected[first + i]);
    }
    table_rows_release(&rows);
    return n;
}

static void check_reads(void)
{
    struct span all[N_KEYS];

    for (uint32_t i = 0; i < N_KEYS; i++)
        all[i] = sample_text(keys[i]);
    ck_assert_uint_eq(check_rows(tables_get(tables, LAYER_LIVE, all, N_KEYS), 0), N_KEYS);
    for (uint32_t i = 0; i < N_KEYS;)
        i += check_rows(tables_scan(tables, LAYER_LIVE, all[i], sample_text("l")), i);
    for (uint32_t i = 0; i < N_KEYS;) {
        const struct table_prefix rest = {sample_text("k"), all[i]};
        i += check_rows(tables_scan_prefixes(tables, LAYER_LIVE, &rest, 1), i);
    }
}

static void reopen(void)
{
    tables_close(&tables);
    tables = tables_open(conninfo, "test", &fence);
}

static void adopt(void)
{
    struct entry_key after = {.size = 0};

    tables_adopt(tables, 1, sample_text("manifest"));
    while (tables_clear_page(tables, LAYER_LIVE, &after))
        continue;
    for (after.size = 0; tables_adopt_page(tables, &after);)
        continue;
    tables_commit(tables);
}

static void fill_layers(void)
{
    for (uint32_t i = 0; i < N_KEYS; i++)
        (void)snprintf(keys[i], sizeof(keys[i]), "k%04u", i);
    fence = (uint64_t)pg_number(&pg, "feeds",
                                "SELECT epoch FROM fence WHERE service = 'apm2-anti-entropy'");
    reopen();
    put_all(LAYER_DRAFT, "first anchor");
    adopt();
    put_all(LAYER_DRAFT, "second anchor");
    put_all(LAYER_LIVE, "old");
}

static void close_tables(void)
{
    tables_close(&tables);
}

START_TEST(readers_see_the_anchor_and_later_writes_between_all_pages)
{
    struct entry_key after = {.size = 0};
    uint32_t n_pages = 0;

    tables_adopt(tables, 2, sample_text("manifest"));
    expect_all("second anchor");
    do {
        put(LAYER_LIVE, n_pages, 1, "behind the deletions");
        put(LAYER_LIVE, N_KEYS - 1 - n_pages++, 1, "ahead of the deletions");
        check_reads();
    } while (tables_clear_page(tables, LAYER_LIVE, &after));
    ck_assert_uint_gt(n_pages, N_KEYS / PAGE_ROWS_MAX + 1);
    for (after.size = 0; tables_adopt_page(tables, &after);)
        check_reads();
    tables_commit(tables);
    reopen();
    check_reads();
    ck_assert_uint_eq(tables_count_live(tables), 2 * (uint64_t)n_pages);
    /* The next anchor also replaces the rows that were written during this one. */
    adopt();
    expect_all("second anchor");
    check_reads();
}
END_TEST

START_TEST(an_end_between_two_pages_leaves_the_live_layer_whole)
{
    struct entry_key after = {.size = 0};

    tables_hide_live(tables);
    expect_all("first anchor");
    put(LAYER_LIVE, N_KEYS - 1, 1, "new");
    ck_assert(tables_clear_page(tables, LAYER_LIVE, &after));
    tables_commit(tables);
    check_reads();
    reopen();
    expect_all("old");
    check_reads();
}
END_TEST

START_TEST(clearing_the_draft_spares_the_other_layers)
{
    for (struct entry_key after = {.size = 0}; tables_clear_page(tables, LAYER_DRAFT, &after);)
        check_reads();
    adopt();
    expect_all("first anchor");
    check_reads();
}
END_TEST

int main(void)
{
    if (sodium_init() < 0)
        return EXIT_FAILURE;
    Suite *suite = suite_create("merged_tables");
    TCase *tc = patient_case(suite, "merged_tables", fixture, clear);
    tcase_add_checked_fixture(tc, fill_layers, close_tables);
    tcase_add_test(tc, readers_see_the_anchor_and_later_writes_between_all_pages);
    tcase_add_test(tc, an_end_between_two_pages_leaves_the_live_layer_whole);
    tcase_add_test(tc, clearing_the_draft_spares_the_other_layers);
    return pg_run_suite(&pg, suite);
}
