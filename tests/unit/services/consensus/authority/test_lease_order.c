/*
 * Random waiters, holders, sessions and revocations, judged as a reader of the ledger sees them:
 * one holder at a time, each end before the next grant, and grants in the order of asking.
 */
#include "tests/support/queue_rig.h"

constexpr unsigned N_BLOCKS = 3000;
constexpr unsigned N_ACTORS = 3; /* the delegates 2, 3 and 4 */
constexpr unsigned N_RESOURCES = 2;
constexpr unsigned ASKS_MAX = 8 * N_BLOCKS;
constexpr unsigned GRACE_MS = 100;

static const char *const resources[N_RESOURCES] = {"r0", "r1"};
static const char *const sessions[N_ACTORS] = {"s0", "s1", "s2"};

/* A LeaseAwaited or LeaseIssued. Its number is the name of its holder. */
struct ask {
    struct hash id;
    uint32_t actor, resource;
    bool has_session;
    bool is_replacement; /* its bundle releases the resource first */
    bool is_waiting;
    bool may_be_dropped; /* something has happened that can end its place */
    uint64_t claimed_ms;
};

static struct {
    struct world *world;
    uint64_t random;
    struct ask asks[ASKS_MAX];
    uint32_t n_asks;
    uint32_t first_waiting; /* no ask before it waits */
    struct {
        bool is_held;
        uint32_t holder;
        uint64_t token;
        uint64_t called_ms; /* when an unclaimed grant last lapsed */
        bool is_claimed;
    } leases[N_RESOURCES];
    uint32_t n_capabilities[N_ACTORS];
    uint32_t n_hand_overs, n_dropped, n_lapses;
} run;

static uint32_t draw(uint32_t n)
{
    run.random = run.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(run.random >> 33) % n;
}

/* ---- what clients do ---- */

static void add_ask(enum event_type type, uint32_t actor, uint32_t resource)
{
    static const uint64_t ttls_ms[] = {50, 3000, 60000};
    const struct bundle_view *bundle = &run.world->bundles[run.world->n_bundles - 1];
    struct ask *ask = &run.asks[run.n_asks];
    char holder[16];

    (void)snprintf(holder, sizeof(holder), "%u", run.n_asks++);
    union event_payload wish = issue_of(resources[resource], holder, ttls_ms[draw(3)]);
    *ask = (struct ask){.id = lease_id(&bundle->id, bundle->events.n),
                        .actor = actor,
                        .resource = resource,
                        .has_session = draw(4) == 0,
                        .is_replacement = bundle->events.n > 0};
    if (ask->has_session)
        wish.LeaseIssued.session = grant_of(run.world, sessions[actor]);
    if (type == EVENT_LeaseAwaited)
        (void)add_await(run.world, &wish);
    else
        world_event(run.world, type, &wish);
}

static void add_capability(uint32_t actor, bool is_revoked)
{
    char id[32];

    (void)snprintf(id, sizeof(id), "c%u-%u", actor, run.n_capabilities[actor] += !is_revoked);
    union event_payload payload = {.CapabilityRevoked = {text(id), draw(2)}};
    if (!is_revoked) {
        payload = (union event_payload){
            .CapabilityGranted = {.capability_id = text(id), .subject = actor_key(2 + actor)}};
        add_rights(&payload.CapabilityGranted.rights, "lease/*");
    }
    world_bundle(run.world, 0);
    world_event(run.world, is_revoked ? EVENT_CapabilityRevoked : EVENT_CapabilityGranted,
                &payload);
}

static void add_about_ask(enum event_type type, const struct ask *ask)
{
    world_bundle(run.world, 2 + ask->actor);
    add_about(run.world, type, resources[ask->resource], &ask->id);
}

static void add_bundle(void)
{
    uint32_t actor = draw(N_ACTORS), resource = draw(N_RESOURCES), what = draw(100);
    const struct ask *holder = &run.asks[run.leases[resource].holder];
    const struct ask *recent = &run.asks[run.n_asks - 1 - draw(run.n_asks < 8 ? run.n_asks : 8)];
    const union event_payload session = issue_of(sessions[actor], "session", 20000);

    if (what < 35) {
        world_bundle(run.world, 2 + actor);
        add_ask(what < 25 ? EVENT_LeaseAwaited : EVENT_LeaseIssued, actor, resource);
    } else if (what < 60) {
        add_about_ask(EVENT_LeaseReleased, holder);
        if (what < 38)
            add_ask(EVENT_LeaseIssued, holder->actor, holder->resource);
    } else if (what < 88) {
        add_about_ask(what < 82 ? EVENT_LeaseClaimed : EVENT_LeaseAbandoned,
                      what % 2 == 0 ? holder : recent);
    } else if (what < 98) {
        world_bundle(run.world, 2 + actor);
        world_event(run.world, EVENT_LeaseIssued, &session);
    } else {
        add_capability(actor, true);
        add_capability(actor, false);
    }
}

/* ---- what a reader of the ledger makes of it ---- */

static uint32_t number_in(struct span text)
{
    uint32_t number = 0;

    for (size_t i = 0; i < text.size; i++)
        number = text.data[i] >= '0' && text.data[i] <= '9' ? 10 * number + text.data[i] - '0' : 0;
    return number;
}

static struct ask *find_waiting(const struct hash *id)
{
    for (uint32_t i = run.first_waiting; i < run.n_asks; i++) {
        if (run.asks[i].is_waiting && hash_eq(&run.asks[i].id, id))
            return &run.asks[i];
    }
    return nullptr;
}

static bool may_be_gone(const struct ask *ask)
{
    uint64_t now_ms = run.world->time_ms;
    bool was_called = run.leases[ask->resource].called_ms >= ask->claimed_ms;

    return ask->may_be_dropped || now_ms >= ask->claimed_ms + PLACE_MS ||
           (was_called && now_ms >= ask->claimed_ms + PROVISIONAL_MS);
}

static void read_grant(const struct lease_record *record, uint32_t resource, bool follows_release)
{
    uint32_t number = number_in(record->payload.LeaseIssued.holder);

    ck_assert_msg(!run.leases[resource].is_held, "a grant before the end of the last lease");
    ck_assert(record->is_derived == run.asks[number].is_waiting);
    for (uint32_t i = run.first_waiting; i < number && !follows_release; i++) {
        struct ask *ask = &run.asks[i];
        if (!ask->is_waiting || ask->resource != resource)
            continue;
        ck_assert_msg(record->is_derived && may_be_gone(ask), "%u overtakes %u", number, i);
        ask->is_waiting = false;
    }
    run.asks[number].is_waiting = false;
    run.leases[resource].is_held = true;
    run.leases[resource].holder = number;
    run.leases[resource].token = record->number;
    run.leases[resource].is_claimed = !record->is_derived;
    run.n_hand_overs += record->is_derived;
}

static void read_end(uint32_t resource, const struct hash *id, bool has_expired)
{
    ck_assert(run.leases[resource].is_held);
    ck_assert(hash_eq(id, &run.asks[run.leases[resource].holder].id));
    run.leases[resource].is_held = false;
    if (has_expired && !run.leases[resource].is_claimed) {
        run.leases[resource].called_ms = run.world->time_ms;
        run.n_lapses++;
    }
}

static void read_session_end(uint32_t actor)
{
    for (uint32_t i = run.first_waiting; i < run.n_asks; i++)
        run.asks[i].may_be_dropped |= run.asks[i].actor == actor && run.asks[i].has_session;
}

static void read_record(const struct lease_record *record, const struct lease_record *before)
{
    const union event_payload *payload = &record->payload;
    if (strcmp(event_info(record->type)->family, "lease") != 0)
        return;
    struct span name = payload->LeaseIssued.resource; /* the first field of them all */
    uint32_t resource = number_in(name);

    if (name.data[0] == 's') {
        if (record->type == EVENT_LeaseExpired)
            read_session_end(resource);
    } else if (record->type == EVENT_LeaseAwaited) {
        struct ask *ask = &run.asks[number_in(payload->LeaseAwaited.holder)];
        ask->is_waiting = true;
        ask->claimed_ms = run.world->time_ms;
    } else if (record->type == EVENT_LeaseIssued) {
        const struct ask *ask = &run.asks[number_in(payload->LeaseIssued.holder)];
        bool is_replacement = before != nullptr && before->type == EVENT_LeaseReleased &&
                              !record->is_derived && ask->is_replacement;
        read_grant(record, resource, is_replacement);
    } else if (record->type == EVENT_LeaseExpired) {
        read_end(resource, &payload->LeaseExpired.lease_id, true);
    } else if (record->type == EVENT_LeaseReleased) {
        read_end(resource, &payload->LeaseReleased.lease_id, false);
    } else if (record->type != EVENT_LeaseConflict) {
        struct ask *ask = find_waiting(&payload->LeaseClaimed.lease_id);
        if (ask == nullptr) {
            run.leases[resource].is_claimed = true;
            return;
        }
        ask->claimed_ms = run.world->time_ms;
        ask->is_waiting = record->type == EVENT_LeaseClaimed;
    }
}

/* The state agrees with the reader, and no resource is free while somebody waits for it. */
static void compare(uint32_t resource)
{
    const char *name = resources[resource];
    struct place_view place;
    uint32_t n = 0;

    for (uint32_t i = run.first_waiting; i < run.n_asks; i++) {
        struct ask *ask = &run.asks[i];
        if (!ask->is_waiting || ask->resource != resource)
            continue;
        ask->is_waiting = find_place(run.world, name, &ask->id, &place);
        ck_assert_msg(ask->is_waiting || may_be_gone(ask), "%u has lost its place", i);
        n += ask->is_waiting;
        run.n_dropped += !ask->is_waiting;
    }
    ck_assert_uint_eq(n_waiting(run.world, name), n);
    ck_assert(exists(run.world, name) == run.leases[resource].is_held);
    ck_assert(run.leases[resource].is_held || n == 0);
    if (run.leases[resource].is_held)
        ck_assert_uint_eq(find(run.world, name).token, run.leases[resource].token);
}

static void apply_and_judge(void)
{
    static struct lease_record records[64];
    uint32_t n = apply_and_list(run.world, records, N_ELEMENTS(records));

    for (uint32_t i = 0; i < n; i++)
        read_record(&records[i], i > 0 ? &records[i - 1] : nullptr);
    for (uint32_t i = 0; i < N_RESOURCES; i++)
        compare(i);
    while (run.first_waiting < run.n_asks && !run.asks[run.first_waiting].is_waiting)
        run.first_waiting++;
}

START_TEST(the_ledger_shows_one_holder_and_the_order_of_asking)
{
    static const uint32_t pauses_ms[] = {10, 10, 500, 500, 5000, 12000};

    memset(&run, 0, sizeof(run));
    run.world = world_of((struct authority_limits){.leases = 64}, GRACE_MS);
    run.random = (uint64_t)_i;
    for (uint32_t actor = 0; actor < N_ACTORS; actor++)
        add_capability(actor, false);
    world_bundle(run.world, 2);
    add_ask(EVENT_LeaseAwaited, 0, 0);
    for (uint32_t block = 0; block < N_BLOCKS; block++) {
        apply_and_judge();
        run.world->time_ms += draw(500) == 0 ? PLACE_MS : 1 + draw(pauses_ms[draw(6)]);
        for (uint32_t n = draw(6); n > 0; n--)
            add_bundle();
    }
    ck_assert_uint_gt(run.n_hand_overs, 500);
    ck_assert_uint_gt(run.n_lapses, 50);
    ck_assert_uint_gt(run.n_dropped, 20);
}
END_TEST

UNIT_MAIN("lease_order", nullptr, worlds_end,
          { tcase_add_loop_test(tc, the_ledger_shows_one_holder_and_the_order_of_asking, 1, 7); })
