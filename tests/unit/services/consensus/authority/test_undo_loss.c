/* What a full undo store keeps, whom it charges, and which reads its losses refuse. */
#include "tests/support/unit.h"

#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/authority/history/undo_log.h"
#include "tests/support/type_rig.h"

/* So many entries of the largest size fill a ring. It leaves room for two more. */
#define RING_ENTRIES (UNDO_BYTES / UNDO_ENTRY_BYTES_MAX - 2)

static struct world *world;
static struct undo_store *store;

static void set_up(void)
{
    world = world_new();
    (void)world_apply(world);
    store = &world->authority->undo->store;
}

static void add(struct undo_entry entry, const char *name, uint32_t n)
{
    if (entry.size == 0)
        entry.size = UNDO_ENTRY_BYTES_MAX;
    for (uint32_t i = 0; i < n; i++) {
        struct writer writer = writer_of(undo_store_next_bytes(store), entry.size);

        writer_bin(&writer, text(name));
        undo_store_add(store, &entry, nullptr);
    }
}

#define ADD(n, name, ...) add((struct undo_entry){.height = __VA_ARGS__}, name, n)

/* All entries so far leave the ring `recent`. */
static void push_out(uint32_t time_ms)
{
    ADD(RING_ENTRIES, "newest", 99, .time_ms = time_ms);
}

/* Entries that are added after this are lost when they are pushed out. */
static void fill_kept(void)
{
    ADD(RING_ENTRIES, "", 1, .writer = UNDO_EVERYONE);
}

static uint32_t count_of_height(uint64_t height)
{
    const struct undo_entry *entry;
    uint32_t n = 0;

    for (uint32_t i = 0; (entry = undo_entry_above(store, 0, i)) != nullptr; i++)
        n += entry->height == height;
    return n;
}

static bool remembers_in(enum row_table table, const char *space, const char *prefix,
                         uint64_t height)
{
    const struct row_search search = {table, text(space), text(prefix), 0};

    return authority_remembers_rows(world->authority, &search, height, 99);
}

static bool remembers(const char *prefix, uint64_t height)
{
    return remembers_in(ROWS_LEASES, "kernel", prefix, height);
}

START_TEST(a_writer_keeps_as_much_as_it_leaves_free)
{
    ADD(RING_ENTRIES, "a", 2, .writer = 1);
    ADD(RING_ENTRIES, "b", 3, .writer = 2);
    ADD(RING_ENTRIES / 4, "", 4, .writer = UNDO_EVERYONE);
    push_out(0);
    ck_assert_uint_eq(count_of_height(2), RING_ENTRIES / 2);
    ck_assert_uint_eq(count_of_height(3), (RING_ENTRIES / 2 + 1) / 2);
    ck_assert_uint_eq(count_of_height(4), RING_ENTRIES / 4);
    ck_assert_uint_eq(count_of_height(99), RING_ENTRIES);
    ck_assert(remembers("c", 1));
}
END_TEST

START_TEST(small_entries_do_not_overwrite_each_other)
{
    ADD(1, "a", 2, .size = 3);
    ADD(UNDO_ENTRIES, "b", 3, .size = 3, .value_size = MIB); /* it does not own that value */
    ck_assert(count_of_height(2) == 1 && count_of_height(3) == UNDO_ENTRIES);
}
END_TEST

START_TEST(an_entry_is_kept_for_20_seconds)
{
    ADD(1, "a", 2, .time_ms = 0);
    ADD(1, "b", 3, .time_ms = 1);
    ADD(RING_ENTRIES - (_i == 0 ? 0 : 1), "c", 4, .time_ms = _i < 2 ? 19999 : 20000);
    ck_assert_uint_eq(count_of_height(2), _i < 2);
    ADD(1, "d", 5, .time_ms = 20000);
    ck_assert(count_of_height(2) == 0 && count_of_height(3) == 1);
    ck_assert(!remembers("other", 1) && remembers("", 2));
    undo_store_forget_up_to(store, 1);
    ck_assert(!remembers("other", 1));
}
END_TEST

START_TEST(a_lost_entry_of_everyone_refuses_all_earlier_reads)
{
    fill_kept();
    ADD(1, "a", 5, .writer = UNDO_EVERYONE);
    push_out(0);
    ck_assert(!remembers("other", 4) && remembers("", 5));
}
END_TEST

START_TEST(a_loss_has_the_common_prefix_of_its_names_above_a_height)
{
    static char longest[EVENT_RESOURCE_MAX + 20];
    const char *names[] = {"b", "ab", "abcd", "abc", "abcde", longest, longest};
    const size_t shared[] = {0, 2, 3, 3, 4, EVENT_RESOURCE_MAX, EVENT_RESOURCE_MAX};
    struct span prefix;

    (void)snprintf(longest, sizeof(longest), "abcd%0*d", (int)EVENT_RESOURCE_MAX, 0);
    fill_kept();
    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        ADD(1, names[i], i + 2, .writer = 1);
    push_out(0);
    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        ck_assert(undo_loss_prefix(store->losses, i + 1, &prefix));
        ck_assert(span_eq(prefix, span_of(longest, shared[i])));
    }
    ck_assert(!undo_loss_prefix(store->losses, N_ELEMENTS(names) + 1, &prefix));
    ck_assert(!remembers("a", 2) && !remembers("abz", 2) && remembers("abz", 3));
}
END_TEST

START_TEST(writers_tables_and_namespaces_have_their_own_losses)
{
    fill_kept();
    ADD(1, "a", 2, .writer = 1, .table = ROWS_LEASES);
    ADD(1, "b", 2, .writer = 2, .table = ROWS_LEASES);
    ADD(1, "c", 2, .writer = 1, .table = ROWS_CAPABILITIES);
    ADD(1, "d", 2, .writer = 1, .table = ROWS_LEASES, .space = 1);
    push_out(0);
    for (char name[] = "a"; *name <= 'e'; name[0]++) {
        ck_assert_int_eq(remembers(name, 1), *name > 'b');
        ck_assert_int_eq(remembers_in(ROWS_CAPABILITIES, "kernel", name, 1), *name != 'c');
        ck_assert_int_eq(remembers_in(ROWS_LEASES, "payments", name, 1), *name != 'd');
    }
}
END_TEST

START_TEST(one_loss_too_many_gives_up_the_oldest)
{
    fill_kept();
    for (uint16_t i = 1; i <= UNDO_LOSSES; i++)
        ADD(1, "a", 10u + i, .writer = i);
    ADD(1, "a", 60, .writer = 1);
    ADD(1, "a", 61, .writer = 100);
    push_out(0);
    ck_assert(!remembers("other", 11) && remembers("other", 12));
}
END_TEST

START_TEST(a_range_of_objects_is_refused_if_it_meets_the_lost_prefix)
{
    static const struct {
        const char *space, *from, *to;
        bool is_remembered;
    } rows[] = {{"kernel", "", "", false},       {"kernel", "m", "n", false},
                {"kernel", "mm1", "mm2", false}, {"kernel", "m", "mm", true},
                {"kernel", "mn", "", true},      {"payments", "", "", true}};

    store = &world->authority->objects.undo->store;
    fill_kept();
    ADD(1, "mm", 2, .writer = 1);
    push_out(0);
    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        const struct object_search search = {
            text(rows[i].space), {text(rows[i].from), text(rows[i].to)}, .height = 1};

        ck_assert_int_eq(authority_remembers_objects(world->authority, &search, 99),
                         rows[i].is_remembered);
    }
}
END_TEST

/* ---- the entries that blocks add ---- */

/* Returns the writer of the newest block's only entry for a table, which has this name. */
static uint32_t writer_of_entry(uint32_t table, const char *name)
{
    const struct undo_entry *entry;
    uint32_t writer = 0, n = 0;

    for (uint32_t i = 0; (entry = undo_entry_above(store, world->height - 1, i)) != nullptr; i++) {
        if (entry->table != table)
            continue;
        struct reader reader = reader_of(undo_bytes(store, entry));
        ck_assert(*name == 0 ? entry->size == 0 : span_eq(reader_bin(&reader, 99), text(name)));
        writer = entry->writer;
        n++;
    }
    ck_assert_uint_eq(n, 1);
    return writer;
}

START_TEST(a_new_row_has_its_name_and_counts_for_its_delegate)
{
    ck_assert_uint_eq(store->recent.end, 0); /* genesis and an empty block replace nothing */
    EXPECT(do_grant(world, 0, "team", 2, "*/*"), APPLIED);
    const uint32_t team = writer_of_entry(ROWS_CAPABILITIES, "team");
    const uint32_t of_actors = writer_of_entry(ROWS_ACTORS, "");

    EXPECT(do_grant(world, 2, "member", 3, "*/*"), APPLIED);
    ck_assert_uint_eq(writer_of_entry(ROWS_CAPABILITIES, "member"), team);
    ck_assert_uint_eq(writer_of_entry(ROWS_ACTORS, ""), of_actors);
    EXPECT(do_issue(world, 3, "lock", 1000), APPLIED);
    ck_assert_uint_eq(writer_of_entry(ROWS_LEASES, "lock"), team);
    ck_assert_uint_eq(writer_of_entry(UNDO_RECORDS, ""), UNDO_EVERYONE);
    EXPECT(do_issue(world, 0, "other", 1000), APPLIED);
    ck_assert_uint_ne(writer_of_entry(ROWS_LEASES, "other"), team);
    EXPECT(do_release(world, 3, "lock"), APPLIED);
    ck_assert_uint_eq(writer_of_entry(ROWS_LEASES, "lock"), team);
    ck_assert_uint_eq(count_of_height(world->height), 2); /* its payers have not changed */
}
END_TEST

START_TEST(a_value_of_one_cell_is_copied_once_a_block_and_its_cell_is_reused)
{
    store = &world->authority->objects.undo->store;
    for (uint32_t i = 0; i < 4; i++) {
        EXPECT(EDIT(world, 0, put_of("a", OBJECT_CELL_BYTES)), APPLIED);
        (void)world_bundle(world, 0);
        for (uint32_t n = 0; n < 3; n++)
            add_edits(world, &(struct object_edits){1, {put_of("a", 1)}}, 0);
        ck_assert_uint_eq(count_of_height(world_apply(world)->height), 1);
        EXPECT(EDIT(world, 0, delete_of("a")), APPLIED);
    }
    ck_assert_uint_eq(world->authority->objects.cells.table.n_touched, 1);
}
END_TEST

UNIT_MAIN("undo_loss", set_up, worlds_end, {
    tcase_add_test(tc, a_writer_keeps_as_much_as_it_leaves_free);
    tcase_add_test(tc, small_entries_do_not_overwrite_each_other);
    tcase_add_loop_test(tc, an_entry_is_kept_for_20_seconds, 0, 3);
    tcase_add_test(tc, a_lost_entry_of_everyone_refuses_all_earlier_reads);
    tcase_add_test(tc, a_loss_has_the_common_prefix_of_its_names_above_a_height);
    tcase_add_test(tc, writers_tables_and_namespaces_have_their_own_losses);
    tcase_add_test(tc, one_loss_too_many_gives_up_the_oldest);
    tcase_add_test(tc, a_range_of_objects_is_refused_if_it_meets_the_lost_prefix);
    tcase_add_test(tc, a_new_row_has_its_name_and_counts_for_its_delegate);
    tcase_add_test(tc, a_value_of_one_cell_is_copied_once_a_block_and_its_cell_is_reused);
})
