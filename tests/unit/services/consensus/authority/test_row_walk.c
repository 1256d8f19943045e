#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/authority/history/undo_log.h"
#include "tests/support/authority_history.h"
#include "tests/support/lease_rig.h"

constexpr unsigned HEIGHTS = 300;
constexpr unsigned RESOURCES = 12;

static struct row_walk walk;

static struct hash facts_of_walk(uint64_t time_ms)
{
    uint8_t facts[ROW_FACTS_BYTES_MAX], details[ROW_DETAILS_BYTES_MAX];
    struct hashing hashing;
    struct row row;

    hashing_start(&hashing, "test/rows");
    while (row_walk_next(&walk, &row)) {
        struct writer of_facts = writer_of(facts, sizeof(facts));
        struct writer of_details = writer_of(details, sizeof(details));
        row_judge_time(&row, time_ms);
        if (!row_is_over(&row))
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
        view.facts[i] = facts_of_walk(0);
    }
    search = (struct row_search){ROWS_LEASES, text("kernel"), text("r1"), 0};
    row_walk_begin_past_lease(&walk, world->authority, &search, height);
    view.facts[ROW_TABLES] = facts_of_walk(0);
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

/* The facts of the rows that a list shows at this time. */
static struct hash shown_at(struct world *world, enum row_table table, uint64_t height,
                            uint64_t time_ms)
{
    const struct row_search search = {.table = table, .space = text("kernel")};

    row_walk_begin_past(&walk, world->authority, &search, height);
    return facts_of_walk(time_ms);
}

/* Sessions, delegations, released leases and replaced roots end rows without touching them. */
START_TEST(a_later_block_changes_no_list)
{
    enum { LAG = 8 };
    const enum row_table table = (enum row_table)_i;
    struct world *world = world_of_validators(4);
    struct history history = {0};
    struct {
        uint64_t height, time_ms;
        struct hash shown;
    } lists[LAG];

    for (uint32_t step = 0; step < 2000; step++) {
        lists[step % LAG].height = world->height;
        lists[step % LAG].time_ms = world->time_ms;
        lists[step % LAG].shown = shown_at(world, table, world->height, world->time_ms);
        history_step(world, &history, step);
        for (uint32_t i = 0; i < LAG && i <= step; i++) {
            const struct hash shown = shown_at(world, table, lists[i].height, lists[i].time_ms);
            ck_assert_msg(hash_eq(&shown, &lists[i].shown), "block %u changes the list of block %u",
                          (unsigned)world->height, (unsigned)lists[i].height);
        }
    }
}
END_TEST

static uint32_t count_leases(struct world *world, uint64_t height, uint64_t time_ms)
{
    const struct row_search search = {.table = ROWS_LEASES, .space = text("kernel")};
    struct row row;
    uint32_t n = 0;

    row_walk_begin_past(&walk, world->authority, &search, height);
    while (row_walk_next(&walk, &row)) {
        row_judge_time(&row, time_ms);
        n += !row_is_over(&row);
    }
    return n;
}

enum ending { BY_RELEASE, BY_EXPIRY, BY_REVOCATION, ENDINGS };

START_TEST(leases_that_several_blocks_remove_end_at_one_height)
{
    const uint32_t n_members = 5 * BLOCK_EXPIRIES_MAX;
    struct world *world = world_new();
    const union event_payload revocation = {
        .CapabilityRevoked = {.capability_id = text("tenant"), .release_leases = 1}};
    char resource[16];

    ck_assert_int_eq(do_grant(world, 0, "tenant", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 2, "session", 1000), OUTCOME_APPLIED);
    for (uint32_t i = 0; i < n_members; i++) {
        (void)snprintf(resource, sizeof(resource), "m%u", i);
        union event_payload payload = issue_of(resource, "holder", 1000000);
        payload.LeaseIssued.session = grant_of(world, "session");
        if (i % 100 == 0)
            world_bundle(world, 2);
        world_event(world, EVENT_LeaseIssued, &payload);
        if (i % 1000 == 999)
            (void)world_apply(world);
    }
    const uint64_t height = world->height, time_ms = world->time_ms;
    const uint64_t free_ms = find(world, "session").free_at_ms;

    if (_i == BY_RELEASE) {
        ck_assert_int_eq(do_release(world, 2, "session"), OUTCOME_APPLIED);
    } else if (_i == BY_REVOCATION) {
        ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityRevoked, &revocation), OUTCOME_APPLIED);
    } else {
        world->time_ms = free_ms;
        (void)world_apply(world);
    }
    ck_assert_uint_gt(world->authority->lease_table.n, BLOCK_EXPIRIES_MAX);
    for (uint32_t i = 0; i < 8; i++) {
        ck_assert_uint_eq(count_leases(world, height, time_ms), n_members + 1);
        ck_assert_uint_eq(count_leases(world, height, free_ms), 0);
        ck_assert_uint_eq(count_leases(world, height + 1, time_ms), 0);
        (void)world_apply(world);
    }
    ck_assert_uint_eq(world->authority->lease_table.n, 0);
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

UNIT_MAIN("row_walk", nullptr, worlds_end, {
    tcase_add_test(tc, every_height_reads_as_it_did);
    tcase_add_loop_test(tc, a_later_block_changes_no_list, 0, ROW_TABLES);
    tcase_add_loop_test(tc, leases_that_several_blocks_remove_end_at_one_height, 0, ENDINGS);
    tcase_add_test(tc, a_height_is_whole_or_forgotten);
})
