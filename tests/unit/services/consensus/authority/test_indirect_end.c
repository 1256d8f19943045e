/* indirect_end: lists of earlier heights while blocks remove a large number of leases. Each such
 * list has to equal the one that was taken when its height was the newest, or has to be refused. */
#include "services/consensus/authority/history/indirect_end.h"

#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/authority/history/heir_changes.h"
#include "services/consensus/authority/lookup/lease.h"
#include "tests/support/authority_blocks.h"
#include "tests/support/lease_rig.h"
#include "tests/support/validators_world.h"

constexpr unsigned LONG_MS = 900000;
#define MANY (5u * BLOCK_EXPIRIES_MAX)
constexpr unsigned EVENTS_OF_BUNDLE = 100;

/* The first two own the roots. */
enum { OWNER_A, OWNER_B, WORKER, LEAD, NEIGHBOUR, SPARE };

/* ---- lists ---- */

struct list {
    const char *prefix;
    uint64_t height, time_ms;
    uint32_t n_held;
    uint64_t checksum; /* of their tokens */
};

static struct row_walk walk;
static uint32_t first_slot; /* where lists begin */

static void add_rows(struct list *list)
{
    struct row row;

    while (row_walk_next(&walk, &row)) {
        row_judge_time(&row, list->time_ms);
        if (row_is_over(&row))
            continue;
        list->n_held++;
        list->checksum = list->checksum * 1000003 + row.values[ROW_LEASE_TOKEN].number;
    }
}

/* This reads the present state, and none of what is kept for earlier heights. */
static struct list list_now(const struct world *world, const char *prefix)
{
    const struct row_search search = {ROWS_LEASES, text("kernel"), text(prefix), first_slot};
    struct list list = {.prefix = prefix, .height = world->height, .time_ms = world->time_ms};

    row_walk_begin(&walk, world->authority, &search, UINT32_MAX);
    add_rows(&list);
    return list;
}

/* Reads the list again, and fails the test if it differs. False: it was refused. */
static bool is_repeated(const struct world *world, const struct list *list)
{
    struct row_search search = {ROWS_LEASES, text("kernel"), text(list->prefix), first_slot};
    struct list again = {.time_ms = list->time_ms};

    if (!authority_remembers_rows(world->authority, &search, list->height, world->height))
        return false;
    do {
        row_walk_begin_past(&walk, world->authority, &search, list->height);
        add_rows(&again);
        if (walk.has_failed)
            return false;
        search.first_slot = row_walk_cursor(&walk);
    } while (search.first_slot != 0);
    ck_assert_msg(again.n_held == list->n_held && again.checksum == list->checksum,
                  "the list of block %u had %u leases, and has %u after block %u",
                  (unsigned)list->height, list->n_held, again.n_held, (unsigned)world->height);
    return true;
}

/* Until all ended leases are removed. Only `early` may be refused; its second attempt may not. */
static void check_to_the_end(struct world *world, const struct list *early,
                             const struct list *unaffected)
{
    const struct list restarted = list_now(world, early->prefix);
    const struct lease_cleanup *cleanup = &world->authority->cleanup;

    for (bool is_last = false; !is_last; (void)world_apply(world)) {
        is_last = cleanup->n_left == 0 && cleanup->first_orphan == SLOT_NONE;
        (void)is_repeated(world, early);
        ck_assert(is_repeated(world, &restarted));
        ck_assert(is_repeated(world, unaffected));
    }
}

/* ---- events ---- */

static struct world *world_for(uint32_t leases_max)
{
    first_slot = 0;
    n_validators = 4;
    struct world *world = world_with((struct authority_limits){.leases = leases_max});
    (void)world_apply(world);
    return world;
}

static void apply_all(struct world *world)
{
    const struct executed *executed = world_apply(world);

    ck_assert_uint_eq(executed->n_rejected, 0);
}

static void add_event(struct world *world, unsigned int actor, enum event_type type,
                      const union event_payload *payload)
{
    const struct key key = actor_key(actor);

    if (world->n_events % EVENTS_OF_BUNDLE == 0 ||
        !key_eq(&world->bundles[world->n_bundles - 1].body.actor, &key))
        (void)world_bundle(world, actor);
    world_event(world, type, payload);
}

struct grant {
    unsigned int actor, subject;
    const char *id;
    const char *from, *prefix; /* nullptr: the actor's root; any resource */
    uint32_t leases_max;
    uint64_t ttl_ms;
};

static void add_grant(struct world *world, struct grant grant)
{
    const char *root = grant.actor == OWNER_A ? "root-a" : "root-b";
    union event_payload payload = {
        .CapabilityDelegated = {.from = text(grant.from != nullptr ? grant.from : root),
                                .capability_id = text(grant.id),
                                .subject = actor_key(grant.subject),
                                .resource_prefix =
                                    text(grant.prefix != nullptr ? grant.prefix : ""),
                                .leases_max = grant.leases_max,
                                .ttl_ms = grant.ttl_ms}};

    add_rights(&payload.CapabilityDelegated.rights, "*/*");
    add_event(world, grant.actor, EVENT_CapabilityDelegated, &payload);
}

#define GRANT(world, ...) add_grant((world), (struct grant){.actor = __VA_ARGS__})

static void add_revocation(struct world *world, unsigned int actor, const char *id, bool releases)
{
    const union event_payload payload = {
        .CapabilityRevoked = {.capability_id = text(id), .release_leases = releases}};

    add_event(world, actor, EVENT_CapabilityRevoked, &payload);
}

static void add_rotation(struct world *world, unsigned int actor, unsigned int from,
                         unsigned int to)
{
    const union event_payload payload = {
        .KeyRotated = {.old_key = actor_key(from), .new_key = actor_key(to), .possession = {{1}}}};

    add_event(world, actor, EVENT_KeyRotated, &payload);
}

struct resource {
    char name[24];
};

static struct resource numbered(const char *prefix, uint32_t number)
{
    struct resource resource;

    (void)snprintf(resource.name, sizeof(resource.name), "%s%u", prefix, number);
    return resource;
}

/* `session` is a resource, or nullptr. */
static void add_issue(struct world *world, unsigned int actor, const char *resource,
                      const char *session)
{
    union event_payload payload = issue_of(resource, "holder", LONG_MS);

    if (session != nullptr)
        payload.LeaseIssued.session = grant_of(world, session);
    add_event(world, actor, EVENT_LeaseIssued, &payload);
}

static void add_issues(struct world *world, unsigned int actor, const char *prefix, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++)
        add_issue(world, actor, numbered(prefix, i).name, nullptr);
}

static void add_release(struct world *world, unsigned int actor, const char *resource)
{
    const union event_payload payload = {
        .LeaseReleased = {.resource = text(resource), .lease_id = grant_of(world, resource)}};

    add_event(world, actor, EVENT_LeaseReleased, &payload);
}

static void release_by_t0(struct world *world)
{
    const union event_payload payload = {
        .NamespaceRootReplaced = {.name = text("kernel"),
                                  .capability_id = text("root-a"),
                                  .owner = actor_key(OWNER_A),
                                  .number =
                                      authority_root_changes(world->authority, text("kernel")) + 1,
                                  .keep_delegations = 1,
                                  .release_leases = 1,
                                  .expires_at_ms = world->time_ms + SOON_MS,
                                  .approvals = approved_by_t0(2)}};

    ck_assert_int_eq(change(world, EVENT_NamespaceRootReplaced, &payload), OUTCOME_APPLIED);
}

/* ---- heirs ---- */

/* Blocks remove the neighbour's leases first, so the worker's stay for a while. */
static struct world *world_with_worker(void)
{
    struct world *world = world_for(0);

    GRANT(world, OWNER_A, NEIGHBOUR, "neighbour");
    GRANT(world, OWNER_A, LEAD, "team");
    GRANT(world, LEAD, WORKER, "payer", "team", "w/");
    add_issues(world, NEIGHBOUR, "n/", MANY);
    add_issues(world, WORKER, "w/", 1);
    apply_all(world);
    return world;
}

static void release_worker(struct world *world)
{
    add_revocation(world, OWNER_A, "neighbour", true);
    add_revocation(world, OWNER_A, "team", true);
    apply_all(world);
}

enum loss { BY_REVOCATION, BY_EXPIRY, BY_ROTATION, BY_QUOTA, BY_T0, LOSSES };

START_TEST(a_lease_that_loses_its_heir_is_not_omitted)
{
    struct world *world = world_with_worker();

    GRANT(world, OWNER_B, WORKER, "heir", .leases_max = 1, .ttl_ms = 1000);
    release_worker(world);
    const struct list early = list_now(world, "w/"), neighbours = list_now(world, "n/");
    ck_assert_uint_eq(early.n_held, 1);

    if (_i == BY_REVOCATION)
        add_revocation(world, OWNER_B, "heir", false);
    else if (_i == BY_EXPIRY)
        world->time_ms += 1000;
    else if (_i == BY_ROTATION)
        add_rotation(world, OWNER_B, WORKER, SPARE);
    else if (_i == BY_QUOTA)
        add_issue(world, WORKER, "other", nullptr);
    else
        release_by_t0(world);
    apply_all(world);
    ck_assert_uint_eq(list_now(world, "w/").n_held, 0);
    check_to_the_end(world, &early, &neighbours);
}
END_TEST

/* The member counts for another capability, so only its session is released. */
START_TEST(a_lease_that_gains_an_heir_is_not_revived)
{
    struct world *world = world_with_worker();
    const char *prefix = _i == 0 ? "w/" : "member";

    GRANT(world, OWNER_B, WORKER, "heir", .leases_max = 3);
    add_issue(world, WORKER, "member", "w/0");
    add_issues(world, WORKER, "other", 2);
    apply_all(world);
    const struct list before = list_now(world, "");
    release_worker(world);
    const struct list early = list_now(world, prefix);
    ck_assert_uint_eq(early.n_held, 0);

    add_release(world, WORKER, "other0");
    apply_all(world);
    ck_assert_uint_eq(list_now(world, prefix).n_held, 1);
    check_to_the_end(world, &early, &before);

    add_release(world, WORKER, "member");
    add_release(world, WORKER, "w/0");
    apply_all(world);
    ck_assert_uint_eq(world->authority->past_session_table.n, 0);
}
END_TEST

/* The other capability is no heir for as long as it descends from the releaser. */
START_TEST(a_releaser_that_is_replaced_revives_no_lease)
{
    struct world *world = world_with_worker();

    GRANT(world, LEAD, WORKER, "heir", .from = "team");
    add_revocation(world, OWNER_A, "neighbour", true);
    add_revocation(world, LEAD, "payer", true);
    apply_all(world);
    const struct list early = list_now(world, "w/"), neighbours = list_now(world, "n/");
    add_rotation(world, OWNER_A, LEAD, SPARE);
    apply_all(world);
    ck_assert_uint_eq(list_now(world, "w/").n_held, early.n_held + 1);
    check_to_the_end(world, &early, &neighbours);
}
END_TEST

/* A child leaves with its own release, so the later release of its parent does not concern it. */
START_TEST(a_second_revocation_changes_no_list)
{
    struct world *world = world_with_worker();

    add_revocation(world, OWNER_A, "neighbour", true);
    add_revocation(world, LEAD, "payer", true);
    add_issue(world, LEAD, "of-the-lead", nullptr);
    apply_all(world);
    const struct list early = list_now(world, "");
    ck_assert_uint_eq(early.n_held, 1);
    GRANT(world, OWNER_B, WORKER, "too-young");
    add_revocation(world, OWNER_A, "team", true);
    apply_all(world);
    check_to_the_end(world, &early, &early);
}
END_TEST

START_TEST(other_tenants_do_not_restart_a_list_of_released_leases)
{
    struct world *world = world_with_worker();

    GRANT(world, OWNER_B, NEIGHBOUR, "heir");
    release_worker(world);
    const struct list all = list_now(world, "");
    ck_assert_uint_eq(all.n_held, MANY);
    for (uint32_t i = 0; i < 6; i++) {
        GRANT(world, OWNER_B, SPARE + 2 * i, numbered("c", i).name, .leases_max = 1);
        add_issue(world, SPARE + 2 * i, numbered("x/", i).name, nullptr);
        add_rotation(world, OWNER_B, SPARE + 2 * i, SPARE + 2 * i + 1);
        add_revocation(world, OWNER_B, numbered("c", i).name, true);
        apply_all(world);
        ck_assert(is_repeated(world, &all));
    }
}
END_TEST

/* ---- T0 and sessions ---- */

START_TEST(a_second_release_by_t0_revives_no_lease)
{
    struct world *world = world_with_worker();
    const struct list before = list_now(world, "");

    release_by_t0(world);
    ck_assert_int_eq(do_issue(world, WORKER, "w/new", LONG_MS), OUTCOME_APPLIED);
    const struct list between = list_now(world, "");
    ck_assert_uint_eq(between.n_held, 1);
    release_by_t0(world);
    check_to_the_end(world, &before, &between);
}
END_TEST

START_TEST(a_rewind_of_block_time_omits_no_lease)
{
    struct world *world = world_for(0);
    const uint64_t true_ms = world->time_ms;

    world->time_ms += 10 * (uint64_t)LONG_MS;
    ck_assert_int_eq(do_issue(world, OWNER_A, "r", LONG_MS), OUTCOME_APPLIED);
    const struct list early = list_now(world, "");
    const union event_payload payload = {
        .ParameterChanged = {.assignment = text(PARAMETER_REWIND),
                             .number = 1,
                             .expires_at_ms = world->time_ms + SOON_MS,
                             .approvals = approved_by_validators(3)}};
    ck_assert_int_eq(change(world, EVENT_ParameterChanged, &payload), OUTCOME_APPLIED);
    world->time_ms = true_ms;
    apply_all(world);
    const struct list after = list_now(world, "");
    check_to_the_end(world, &early, &after);
}
END_TEST

START_TEST(thousands_of_ended_sessions_omit_no_lease)
{
    const uint32_t n = 5 * MANY;
    struct world *world = world_for(4 * n);

    for (uint32_t i = 0; i < 2 * n; i++) {
        const struct resource session = numbered("s/", i % n);
        if (i < n)
            add_issue(world, OWNER_A, session.name, nullptr);
        else
            add_issue(world, OWNER_A, numbered("m/", i).name, session.name);
        if (world->n_events == MANY)
            apply_all(world);
    }
    const struct list early = list_now(world, "m/");
    ck_assert_uint_eq(early.n_held, n);
    for (uint32_t i = 0; i < n; i++) {
        add_release(world, OWNER_A, numbered("s/", i).name);
        if (world->n_events == MANY)
            apply_all(world);
    }
    while (world->authority->lease_table.n > BLOCK_EXPIRIES_MAX)
        apply_all(world);
    check_to_the_end(world, &early, &early);
    ck_assert_uint_eq(world->authority->past_session_table.n, 0);
}
END_TEST

/* ---- random histories ---- */

constexpr unsigned TENANTS = 4;
constexpr unsigned CAPABILITIES = 14;
constexpr unsigned RESOURCES = 48;
constexpr unsigned LISTS = 8;

struct tenants {
    unsigned int keys[TENANTS];
    unsigned int next_key;
};

/* Only the last slots are free, and lists read only those. The search for released leases takes
 * several blocks to reach them. */
static struct world *world_nearly_full(uint32_t n_free)
{
    const uint32_t n_blocks = 9, capacity = n_blocks * WORLD_EVENTS_MAX;
    struct world *world = world_for(capacity);

    first_slot = capacity - n_free;
    for (uint32_t i = 0; i < first_slot; i++) {
        const uint32_t root = i / WORLD_EVENTS_MAX % 3;
        const struct resource resource = numbered("filler", i);
        const union event_payload payload = issue_of(resource.name, "holder", LONG_MS);
        if (world->n_events % EVENTS_OF_BUNDLE == 0)
            (void)world_bundle_in(world, root % 2, root == 2 ? "payments" : "kernel");
        world_event(world, EVENT_LeaseIssued, &payload);
        if (world->n_events == WORLD_EVENTS_MAX || i + 1 == first_slot)
            apply_all(world);
    }
    return world;
}

static void add_random_grant(struct world *world, struct tenants *tenants)
{
    const uint32_t id = roll(world, CAPABILITIES), parent = roll(world, CAPABILITIES);
    const struct resource from = numbered("c", parent);
    const bool is_direct = roll(world, 3) == 0;
    const unsigned int actor = is_direct ? roll(world, 2) : tenants->keys[parent % TENANTS];
    const uint32_t leases_max = roll(world, 2) == 0 ? 0 : 1 + roll(world, 5);
    const uint64_t ttl_ms = roll(world, 6) == 0 ? 100 : 0;

    GRANT(world, actor, tenants->keys[id % TENANTS], numbered("c", id).name,
          is_direct ? nullptr : from.name, .leases_max = leases_max, .ttl_ms = ttl_ms);
}

static void add_random_event(struct world *world, struct tenants *tenants)
{
    const uint32_t kind = roll(world, 40), number = roll(world, RESOURCES);
    unsigned int *key = &tenants->keys[number % TENANTS];
    const unsigned int superior =
        roll(world, 3) == 0 ? tenants->keys[roll(world, TENANTS)] : roll(world, 2);
    const struct resource resource = numbered("r", number);

    if (kind < 10) {
        add_random_grant(world, tenants);
    } else if (kind < 20) {
        add_issue(world, *key, resource.name, nullptr);
    } else if (kind < 27) {
        add_issue(world, *key, resource.name, numbered("r", number % (2 * TENANTS)).name);
    } else if (kind < 32) {
        add_release(world, *key, resource.name);
    } else if (kind < 39) {
        add_revocation(world, superior, numbered("c", number % CAPABILITIES).name, kind < 38);
    } else if (tenants->next_key < 250) {
        add_rotation(world, roll(world, 2) == 0 ? *key : superior, *key, tenants->next_key);
        *key = tenants->next_key++;
    }
}

/* With little free room, shares without a quota become full and get room again all the time. */
START_TEST(random_histories_change_no_list)
{
    const uint32_t n_blocks = 1000;
    struct world *world = world_nearly_full(_i % 2 == 0 ? 14 : 200);
    struct tenants tenants = {{2, 3, 4, 5}, 6};
    struct list lists[LISTS];
    uint32_t n_refused = 0;

    world->random = (uint64_t)_i + 1;
    for (uint32_t block = 0; block < n_blocks; block++) {
        lists[block % LISTS] = list_now(world, "");
        ck_assert(is_repeated(world, &lists[block % LISTS]));
        world->time_ms += 10;
        if (block + 40 > n_blocks && block % 5 == 0) {
            ck_assert_msg(n_refused > 0, "no heir has changed in this history");
            release_by_t0(world);
        } else {
            for (uint32_t n = roll(world, 20); n > 0; n--)
                add_random_event(world, &tenants);
            (void)world_apply(world);
        }
        for (uint32_t i = 0; i < LISTS && i <= block; i++)
            n_refused += !is_repeated(world, &lists[i]);
    }
    ck_assert_uint_lt(n_refused, n_blocks * LISTS / 2);
}
END_TEST

/* ---- the height of a change ---- */

/* An earlier height would give wrong lists, and a later one would restart lists without need. */
static void expect_heir(struct world *world, bool has_heir, uint64_t n_blocks_ago)
{
    struct authority *state = (struct authority *)(uintptr_t)world->authority;

    apply_all(world);
    /* In a larger table, the search for released leases would not have come so far. */
    state->cleanup.next_slot = 0;
    state->cleanup.n_left = state->lease_table.capacity;
    const struct heir_answer answer =
        heir_changes_ask(state, &state->leases[lease_find(state, KERNEL_SPACE, text("w/0"))]);
    ck_assert_int_eq(answer.has_heir, has_heir);
    ck_assert_uint_eq(answer.since_height, world->height - n_blocks_ago);
}

/* The heir's team fills its quota, or else a neighbour leaves it only as much room as it holds. */
START_TEST(an_heir_changes_in_the_block_in_which_its_share_becomes_full_or_gets_room)
{
    const unsigned int filler = _i == 0 ? LEAD : OWNER_A;
    struct world *world = world_nearly_full(12);

    GRANT(world, OWNER_A, WORKER, "payer");
    GRANT(world, OWNER_B, LEAD, "team", .leases_max = _i == 0 ? 7 : 0);
    GRANT(world, LEAD, WORKER, "heir", .from = "team");
    GRANT(world, OWNER_B, SPARE, "idle");
    add_issues(world, WORKER, "w/", 1);
    add_issues(world, LEAD, "l/", 4);
    apply_all(world);
    add_revocation(world, OWNER_A, "payer", true);
    expect_heir(world, true, 0);
    add_issues(world, filler, "f/", 2);
    expect_heir(world, true, 1);
    add_issue(world, filler, "last", nullptr);
    expect_heir(world, false, 0);
    GRANT(world, OWNER_B, WORKER, "too-young", .leases_max = 1);
    expect_heir(world, false, 1);
    expect_heir(world, false, 2);
    add_release(world, filler, "last");
    expect_heir(world, true, 0);
    add_revocation(world, OWNER_B, "too-young", false);
    expect_heir(world, true, 1);
}
END_TEST

START_TEST(a_release_by_t0_after_the_removal_of_the_last_one_restarts_no_list)
{
    struct world *world = world_for(0);

    add_issues(world, OWNER_A, "a/", 1);
    apply_all(world);
    const struct list before = list_now(world, "");
    for (unsigned int i = 0; i < 2; i++) {
        release_by_t0(world);
        apply_all(world);
    }
    ck_assert(is_repeated(world, &before));
}
END_TEST

UNIT_MAIN("indirect_end", nullptr, worlds_end, {
    tcase_add_loop_test(tc, a_lease_that_loses_its_heir_is_not_omitted, 0, LOSSES);
    tcase_add_loop_test(tc, a_lease_that_gains_an_heir_is_not_revived, 0, 2);
    tcase_add_test(tc, a_releaser_that_is_replaced_revives_no_lease);
    tcase_add_test(tc, a_second_revocation_changes_no_list);
    tcase_add_test(tc, other_tenants_do_not_restart_a_list_of_released_leases);
    tcase_add_test(tc, a_second_release_by_t0_revives_no_lease);
    tcase_add_test(tc, a_rewind_of_block_time_omits_no_lease);
    tcase_add_test(tc, thousands_of_ended_sessions_omit_no_lease);
    tcase_add_loop_test(tc, random_histories_change_no_list, 0, 2);
    tcase_add_loop_test(
        tc, an_heir_changes_in_the_block_in_which_its_share_becomes_full_or_gets_room, 0, 2);
    tcase_add_test(tc, a_release_by_t0_after_the_removal_of_the_last_one_restarts_no_list);
})
