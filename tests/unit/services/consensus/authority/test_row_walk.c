#include "services/consensus/authority/row_walk.h"
#include "services/consensus/authority/undo_log.h"
#include "tests/support/lease_rig.h"

#define HEIGHTS 300u
#define RESOURCES 12u

static struct row_walk walk;

static struct hash facts_of_walk(void)
{
    uint8_t facts[ROW_FACTS_BYTES_MAX], details[ROW_DETAILS_BYTES_MAX];
    struct hashing hashing;
    struct row row;

    hashing_start(&hashing, "test/rows");
    while (row_walk_next(&walk, &row)) {
        struct writer of_facts = writer_of(facts, sizeof(facts));
        struct writer of_details = writer_of(details, sizeof(details));
        row_write(&row, &of_facts, &of_details);
        hashing_add(&hashing, span_of(facts, of_facts.size));
    }
    return hashing_end(&hashing);
}

/* Of the three tables, and of the lease "r1" alone. */
struct view {
    struct hash facts[ROW_TABLES + 1];
    uint64_t n_records;
};

static struct view view_at(struct world *world, uint64_t height)
{
    struct row_search search = {.space = text("kernel")};
    struct view view;

    ck_assert(authority_remembers(world->authority, height, world->height));
    for (uint32_t i = 0; i < ROW_TABLES; i++) {
        search.table = (enum row_table)i;
        row_walk_begin_past(&walk, world->authority, &search, height);
        view.facts[i] = facts_of_walk();
    }
    search = (struct row_search){ROWS_LEASES, text("kernel"), text("r1"), 0};
    row_walk_begin_past_lease(&walk, world->authority, &search, height);
    view.facts[ROW_TABLES] = facts_of_walk();
    if (!authority_past_records(world->authority, search.space, height, &view.n_records))
        view.n_records = ledger_find(execution_ledger(world->execution), search.space)->n_records;
    return view;
}

static void change_something(struct world *world, uint32_t number)
{
    char resource[8], capability[8];
    unsigned int subject = 2 + number / 7 % 5;

    (void)snprintf(resource, sizeof(resource), "r%u", number / 7 % RESOURCES);
    (void)snprintf(capability, sizeof(capability), "c%u", number / 7 % 4);
    union event_payload payload = issue_of(resource, "other", 300);
    world->time_ms += 10;
    if (number % 7 < 2)
        (void)do_issue(world, 0, resource, 300);
    else if (number % 7 == 2)
        (void)world_do_in(world, "payments", 0, EVENT_LeaseIssued, &payload);
    else if (number % 7 == 3)
        (void)do_release(world, 0, resource);
    else if (number % 7 == 4)
        (void)do_renew(world, 0, resource, 400);
    else if (number % 7 == 5)
        (void)do_grant(world, 0, capability, subject, "lease/*");
    else
        (void)do_revoke(world, 0, capability);
}

START_TEST(every_height_reads_as_it_did)
{
    static struct view views[HEIGHTS];
    struct world *world = world_new();
    uint32_t number = 1;

    for (uint32_t height = 0; height < HEIGHTS; height++) {
        views[height] = view_at(world, height);
        number = number * 1103515245u + 12345u;
        change_something(world, number >> 16);
    }
    for (uint32_t height = 0; height < HEIGHTS; height++) {
        const struct view view = view_at(world, height);
        ck_assert_mem_eq(&view, &views[height], sizeof(view));
    }
    ck_assert(!authority_remembers(world->authority, world->height + 1, world->height));
}
END_TEST

START_TEST(a_height_is_whole_or_forgotten)
{
    struct world *world = world_new();
    char resource[16];
    uint32_t n = 0;

    ck_assert_int_eq(do_issue(world, 0, "r1", 1000000), OUTCOME_APPLIED);
    const uint64_t height = world->height;
    const struct view before = view_at(world, height);
    ck_assert_int_eq(do_release(world, 0, "r1"), OUTCOME_APPLIED);
    const struct row_search all = {.table = ROWS_LEASES, .space = text("kernel")};
    while (authority_remembers_rows(world->authority, &all, height, world->height)) {
        const struct view view = view_at(world, height);
        ck_assert_mem_eq(&view, &before, sizeof(view));
        ck_assert_uint_lt(n, UNDO_ENTRIES);
        world_bundle(world, 0);
        for (uint32_t i = 0; i < BUNDLE_EVENTS_MAX; i++) {
            (void)snprintf(resource, sizeof(resource), "brief%u", n++);
            const union event_payload payload = issue_of(resource, "holder", 1);
            world_event(world, EVENT_LeaseIssued, &payload);
        }
        world->time_ms += 10;
        ck_assert_int_eq(world_apply(world)->codes.data[0], OUTCOME_APPLIED);
    }
    ck_assert_uint_gt(n, 40000);
    ck_assert(authority_remembers_rows(world->authority, &all, world->height - 1, world->height));
}
END_TEST

UNIT_MAIN("row_walk", NULL, worlds_end, {
    tcase_add_test(tc, every_height_reads_as_it_did);
    tcase_add_test(tc, a_height_is_whole_or_forgotten);
})
