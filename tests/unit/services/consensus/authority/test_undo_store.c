/* A busy writer does not take away the past of other names. */
#include "tests/support/unit.h"

#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/authority/history/undo_log.h"
#include "tests/support/type_rig.h"

constexpr unsigned QUIET = 0;
constexpr unsigned BUSY = 1;
constexpr unsigned QUIET_BYTES = 3000;

static struct world *world;
static struct object_search past;

static void put(unsigned int actor, const char *name, struct span value)
{
    struct object_edit edit = put_of(name, 0);

    edit.value = value;
    ck_assert_int_eq(do_edits(world, actor, &edit, 1), OUTCOME_APPLIED);
}

static void mark_past(void)
{
    past = (struct object_search){.space = text("kernel"), .height = world->height};
    past.n_records = ledger_find(execution_ledger(world->execution), past.space)->n_records;
}

/* The quiet writer changes its object and its lease once after the height `past`. */
static void set_up(void)
{
    world = world_new();
    while (world->height < WORLD_TWIN_HEIGHT_MAX)
        (void)world_apply(world);
    put(QUIET, "quiet/1", value_of(0, QUIET_BYTES));
    ck_assert_int_eq(do_issue(world, QUIET, "quiet/1", 1000000), OUTCOME_APPLIED);
    mark_past();
    put(QUIET, "quiet/1", value_of(1, QUIET_BYTES));
    ck_assert_int_eq(do_release(world, QUIET, "quiet/1"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, QUIET, "quiet/2", 1000000), OUTCOME_APPLIED);
}

static bool remembers(const char *from, const char *to)
{
    past.range = (struct name_range){text(from), text(to)};
    return authority_remembers_objects(world->authority, &past, world->height);
}

static void assert_only_value(const char *from, const char *to, struct span value)
{
    static struct object_walk walk;
    struct object_fact fact;

    ck_assert(remembers(from, to));
    object_walk_begin(&walk, world->authority, &past);
    ck_assert(walk.count == 1 && object_walk_next(&walk, &fact) && span_eq(fact.value, value));
}

static void flood_with_values(const char *prefix)
{
    char name[16];

    for (uint32_t block = 0; block < 20; block++) {
        (void)world_bundle(world, BUSY);
        for (uint32_t i = 0; i < 50; i++) {
            (void)snprintf(name, sizeof(name), "%s%u", prefix, i);
            add_edits(world, &(struct object_edits){1, {put_of(name, SMALL_VALUE_MAX)}}, 0);
        }
        ck_assert_uint_eq(world_apply(world)->n_applied, 50);
    }
}

START_TEST(large_values_cost_only_their_own_past)
{
    flood_with_values("busy/");
    assert_only_value("quiet/", "quiet0", value_of(0, QUIET_BYTES));
    ck_assert(remembers("a", "busy/") && remembers("busy0", ""));
    ck_assert(!remembers("busy/7", "busy/8") && !remembers("b", "c") && !remembers("", ""));

    /* What the writer lost before a height does not widen what it loses after it. */
    mark_past();
    flood_with_values("zeal/");
    ck_assert(remembers("a", "z") && !remembers("z", ""));

    world->time_ms += UNDO_KEEP_MS;
    flood_with_values("busy/");
    ck_assert(!remembers("quiet/", "quiet0"));
    const struct objects *objects = &world->authority->objects;
    ck_assert_uint_le(objects->cells.table.n_touched, objects->n_cells + UNDO_CELLS);
}
END_TEST

START_TEST(steps_do_not_copy_a_value_that_stays)
{
    static char data[30000];

    (void)snprintf(data, sizeof(data), "{'a':'%029000d'}", 7);
    ck_assert_int_eq(
        do_register(world, BUSY, "t/",
                    "{'type':'t.t','states':{'s':{}},'steps':{'t.New':{'to':'s','payload':{'type':'"
                    "object'}},'t.Beat':{'from':'s'},'t.End':{'from':'s','to':'none'}}}"),
        OUTCOME_APPLIED);
    ck_assert_int_eq(STEP(world, BUSY, "t.New", "t/1", .data = data), OUTCOME_APPLIED);
    mark_past();
    for (uint32_t i = 0; i < 2000; i++)
        ck_assert_int_eq(STEP(world, BUSY, "t.Beat", "t/1"), OUTCOME_APPLIED);
    ck_assert_int_eq(STEP(world, BUSY, "t.End", "t/1"), OUTCOME_APPLIED);
    put(BUSY, "other",
        value_of(0, SMALL_VALUE_MAX)); /* it would take the cells if they were free */
    assert_only_value("t/", "t0", canonical(data));
}
END_TEST

START_TEST(brief_leases_cost_only_their_own_past)
{
    static struct row_walk walk;
    struct row_search search = {ROWS_LEASES, text("kernel"), text("quiet/"), 0};
    struct row row;
    char name[24];

    for (uint32_t n = 0; n < UNDO_ENTRIES; world->time_ms += 10) {
        (void)world_bundle(world, BUSY);
        for (uint32_t i = 0; i < BUNDLE_EVENTS_MAX; i++) {
            (void)snprintf(name, sizeof(name), "busy/%u", n++);
            const union event_payload payload = issue_of(name, "holder", 1);
            world_event(world, EVENT_LeaseIssued, &payload);
        }
        ck_assert_uint_eq(world_apply(world)->n_applied, BUNDLE_EVENTS_MAX);
    }
    ck_assert(authority_remembers_rows(world->authority, &search, past.height, world->height));
    row_walk_begin_past(&walk, world->authority, &search, past.height);
    ck_assert(row_walk_next(&walk, &row) && span_eq(row.values[0].bytes, text("quiet/1")));
    ck_assert(!row_walk_next(&walk, &row));
    search.prefix = text("");
    ck_assert(!authority_remembers_rows(world->authority, &search, past.height, world->height));
    search.space = text("payments");
    ck_assert(authority_remembers_rows(world->authority, &search, past.height, world->height));
}
END_TEST

UNIT_MAIN("undo_store", set_up, worlds_end, {
    tcase_add_test(tc, large_values_cost_only_their_own_past);
    tcase_add_test(tc, steps_do_not_copy_a_value_that_stays);
    tcase_add_test(tc, brief_leases_cost_only_their_own_past);
})
