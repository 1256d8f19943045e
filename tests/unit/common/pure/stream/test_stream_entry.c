/*
 * stream_entry against real execution: a reader that applies the changes in order has the holders
 * of the executed state after every block, under each version of the rules. Once no block is due,
 * none of them has a lease that is over.
 */
#include "common/pure/stream/stream_entry.h"

#include "tests/support/queue_rig.h"
#include "tests/support/validators_world.h"

constexpr unsigned N_BLOCKS = 2000;
constexpr unsigned N_RESOURCES = 8; /* r0 and r1 serve as sessions */
constexpr unsigned N_DELEGATES = 3;
constexpr unsigned ENTRIES_MAX = 256;

static const char *const resources[N_RESOURCES] = {"r0", "r1", "r2", "r3", "r4", "r5", "r6", "r7"};

static struct {
    struct world *world;
    uint64_t random;
    unsigned int delegates[N_DELEGATES], n_keys; /* actors, as their keys rotate */
    uint32_t n_capabilities, n_holders, n_roots;
    struct hash last_place;

    struct seen {
        bool is_held;
        char holder[16];
        uint64_t token;
        struct hash id; /* zero: the stream does not tell it */
    } seen[N_RESOURCES];
    uint32_t n_changes[CHANGE_EXPIRED + 1], n_swaps, n_late_ends, n_heirs, n_rotations;
} run;

static uint32_t draw(uint32_t n)
{
    run.random = run.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(run.random >> 33) % n;
}

/* ---- the reader ---- */

static void apply(const struct wire_stream_change *change, const struct eras *eras)
{
    struct seen *seen = &run.seen[change->resource.data[1] - '0'];
    bool is_grant = change->kind == CHANGE_GRANTED || change->kind == CHANGE_OFFERED;

    ck_assert_msg(seen->is_held != is_grant, "grants and ends of a resource do not alternate");
    ck_assert(is_grant || hash_is_zero(&seen->id) || hash_is_zero(&change->lease_id) ||
              hash_eq(&seen->id, &change->lease_id));
    ck_assert(change->kind != CHANGE_EXPIRED || span_eq(change->holder, text(seen->holder)));
    *seen = (struct seen){.is_held = is_grant,
                          .token = eras_offset_of(eras, change->seq) + change->seq,
                          .id = change->lease_id};
    ck_assert(!is_grant || span_to_text(change->holder, seen->holder, sizeof(seen->holder)));
    run.n_changes[change->kind]++;
    run.n_swaps += change->position != change->seq;
}

static void read_block(const struct world *world, const struct wire_header *header)
{
    static struct stream_entry entries[ENTRIES_MAX];
    static uint8_t item[STREAM_ITEM_BYTES_MAX];
    const struct ledger *ledger = execution_ledger(world->execution);
    const struct ledger_block block = {header->height, world->bundles, world->n_bundles};
    struct stream_segment segment = {.entries = entries};
    struct wire_stream_change change;
    struct records records;
    struct eras eras;

    ck_assert_int_eq(records_begin(&records, ledger, &block, world->executed.outcomes), RECORDS_OK);
    segment.n = stream_entries_read(&records, text("kernel"), entries, ENTRIES_MAX);
    ck_assert_uint_le(segment.n, ENTRIES_MAX);
    segment.first_seq = ledger_find(ledger, text("kernel"))->n_records - segment.n;
    authority_list_eras(world->authority, text("kernel"), &eras);
    for (uint64_t at = segment.first_seq; at < segment.first_seq + segment.n; at++) {
        if (stream_entry_at(&segment, STREAM_CHANGES, at) == nullptr)
            continue;
        size_t size = stream_item_encode(&segment, STREAM_CHANGES, at, item);
        ck_assert_int_eq(wire_decode_as(WIRE_stream_change, span_of(item, size), &change), WIRE_OK);
        ck_assert_uint_eq(change.position, at);
        apply(&change, &eras);
    }
}

/* Returns how many leases are over, and wait for the record of that. */
static uint32_t compare(void)
{
    uint32_t n_over = 0;

    for (uint32_t i = 0; i < N_RESOURCES; i++) {
        const struct seen *seen = &run.seen[i];
        ck_assert_msg(exists(run.world, resources[i]) == seen->is_held, "%s", resources[i]);
        if (!seen->is_held)
            continue;
        const struct lease_view lease = find(run.world, resources[i]);
        ck_assert(span_eq(lease.holder, text(seen->holder)));
        ck_assert_uint_eq(lease.token, seen->token);
        ck_assert(hash_is_zero(&seen->id) || hash_eq(&seen->id, &lease.id));
        n_over += lease.free_at_ms <= run.world->time_ms;
    }
    return n_over;
}

/* ---- what clients do ---- */

/* Of the newest bundle's signer. Zero: it has none. */
static struct hash find_own_session(void)
{
    const struct key *signer = &run.world->bundles[run.world->n_bundles - 1].body.actor;
    struct lease_view lease;

    for (uint32_t i = 0; i < 2; i++)
        if (authority_find_lease(run.world->authority, text("kernel"), text(resources[i]),
                                 &lease) &&
            key_eq(&lease.issuer, signer))
            return lease.id;
    return (struct hash){{0}};
}

static void add_request(uint32_t resource, bool waits)
{
    static const uint64_t ttls_ms[] = {1, 40, 700, 20000};
    char holder[16];

    (void)snprintf(holder, sizeof(holder), "h%u", run.n_holders++);
    union event_payload wish = issue_of(resources[resource], holder, ttls_ms[draw(4)]);
    if (resource >= 2 && draw(3) != 0)
        wish.LeaseIssued.session = find_own_session();
    if (waits)
        run.last_place = add_await(run.world, &wish);
    else
        world_event(run.world, EVENT_LeaseIssued, &wish);
}

static void add_lease_event(void)
{
    static const struct hash unnamed;
    uint32_t resource = draw(N_RESOURCES), what = draw(20);
    const struct hash grant = grant_of(run.world, resources[resource]);
    const union event_payload renewal = {
        .LeaseRenewed = {text(resources[resource]), grant, 1 + draw(500)}};

    if (what < 12)
        add_request(resource, what >= 10);
    else if (what < 16)
        add_about(run.world, EVENT_LeaseReleased, resources[resource],
                  what == 15 ? &unnamed : &grant);
    else if (what < 18)
        world_event(run.world, EVENT_LeaseRenewed, &renewal);
    else
        add_about(run.world, what == 18 ? EVENT_LeaseClaimed : EVENT_LeaseAbandoned,
                  resources[resource], draw(4) == 0 ? &run.last_place : &grant);
}

/* A delegate often has some from both roots, so that a lease may find an heir. They expire, too. */
static void add_capability_event(bool revokes)
{
    uint32_t number = revokes ? run.n_capabilities - draw(12) : ++run.n_capabilities;
    char id[16];

    (void)snprintf(id, sizeof(id), "c%u", number);
    union event_payload payload = {.CapabilityRevoked = {text(id), draw(4) != 0}};
    if (!revokes) {
        payload = (union event_payload){
            .CapabilityGranted = {.capability_id = text(id),
                                  .subject = actor_key(run.delegates[draw(N_DELEGATES)]),
                                  .ttl_ms = 1 + draw(5000)}};
        add_rights(&payload.CapabilityGranted.rights, "lease/*");
    }
    world_bundle(run.world, number % 2);
    world_event(run.world, revokes ? EVENT_CapabilityRevoked : EVENT_CapabilityGranted, &payload);
}

/* The leases of the session are over at once, and their records come later. */
static void add_takeover(void)
{
    uint32_t session = draw(2);
    const struct hash grant = grant_of(run.world, resources[session]);

    world_bundle(run.world, run.delegates[draw(N_DELEGATES)]);
    add_about(run.world, EVENT_LeaseReleased, resources[session], &grant);
    for (uint32_t resource = 2; resource < N_RESOURCES; resource++)
        add_request(resource, false);
}

static void add_bundle(void)
{
    uint32_t what = draw(20);

    if (what == 19) {
        add_takeover();
        return;
    }
    if (what < 5) {
        add_capability_event(what < 2);
        return;
    }
    world_bundle_in(run.world, what == 5 ? 0 : run.delegates[draw(N_DELEGATES)],
                    what == 5 && draw(2) == 0 ? "payments" : "kernel");
    for (uint32_t n = 1 + draw(3); n > 0; n--)
        add_lease_event();
}

static void rotate(void)
{
    unsigned int *delegate = &run.delegates[draw(N_DELEGATES)];
    const union event_payload payload = {
        .KeyRotated = {.new_key = actor_key(run.n_keys), .possession = {{1}}}};

    if (world_do(run.world, *delegate, EVENT_KeyRotated, &payload) != OUTCOME_APPLIED)
        return;
    *delegate = run.n_keys++;
    run.n_rotations++;
}

static void replace_root(void)
{
    const union event_payload payload = {
        .NamespaceRootReplaced = {.name = text("kernel"),
                                  .capability_id = text("root-a"),
                                  .owner = actor_key(0),
                                  .number = ++run.n_roots,
                                  .keep_delegations = draw(2),
                                  .release_leases = draw(4) != 0,
                                  .expires_at_ms = run.world->time_ms + SOON_MS,
                                  .approvals = approved_by_t0(2)}};

    ck_assert_int_eq(change(run.world, EVENT_NamespaceRootReplaced, &payload), OUTCOME_APPLIED);
}

static void recover(void)
{
    struct members next;

    authority_members(run.world->authority, &next);
    next.rules = RULES_RECOVERY;
    execution_recover(run.world->execution, &next);
    (void)world_apply(run.world);
}

/* ---- blocks ---- */

static void apply_bundles(void)
{
    char payers[N_RESOURCES][ID_BYTES_MAX + 1] = {""};
    struct seen before[N_RESOURCES];

    memcpy(before, run.seen, sizeof(before));
    for (uint32_t i = 0; i < N_RESOURCES; i++)
        if (run.seen[i].is_held)
            (void)span_to_text(find(run.world, resources[i]).capability, payers[i], ID_BYTES_MAX);
    for (uint32_t n = draw(6); n > 0; n--)
        add_bundle();
    (void)world_apply(run.world);
    for (uint32_t i = 0; i < N_RESOURCES; i++)
        run.n_heirs += before[i].is_held && run.seen[i].is_held &&
                       before[i].token == run.seen[i].token &&
                       !span_eq(find(run.world, resources[i]).capability, text(payers[i]));
}

/* As on an idle cluster that is watched. */
static void apply_due_blocks(void)
{
    for (uint32_t n = 0; authority_work_due_ms(run.world->authority) == run.world->time_ms + 1;
         n++) {
        ck_assert_uint_lt(n, 10);
        run.world->time_ms++;
        (void)world_apply(run.world);
    }
    ck_assert_uint_eq(compare(), 0);
}

static void play_block(void)
{
    uint32_t what = draw(200);

    run.world->time_ms += 1 + draw(draw(10) == 0 ? 3000 : 60);
    if (what < 3)
        rotate();
    else if (what < 6 && run.world->rules >= RULES_QUEUES)
        replace_root();
    else if (what == 6 && run.world->rules >= RULES_RECOVERY)
        recover();
    else
        apply_bundles();
    run.n_late_ends += compare();
    if (draw(3) == 0)
        apply_due_blocks();
}

START_TEST(the_changes_give_the_executed_holders)
{
    const uint64_t rules = 1 + (uint64_t)_i % 3;

    memset(&run, 0, sizeof(run));
    n_validators = 4;
    run.world = world_of((struct authority_limits){.leases = 32}, 20);
    run.world->rules = rules;
    run.random = (uint64_t)_i;
    for (run.n_keys = 2; run.n_keys < 2 + N_DELEGATES; run.n_keys++)
        run.delegates[run.n_keys - 2] = run.n_keys;
    world_watcher.block = read_block;
    for (uint32_t i = 0; i < N_BLOCKS; i++)
        play_block();

    ck_assert_uint_gt(run.n_changes[CHANGE_RELEASED], 100);
    ck_assert_uint_gt(run.n_changes[CHANGE_EXPIRED], 300);
    ck_assert_uint_gt(run.n_heirs, 3);
    ck_assert_uint_gt(run.n_rotations, 3);
    if (rules >= RULES_QUEUES) {
        ck_assert_uint_gt(run.n_changes[CHANGE_OFFERED], 100);
        ck_assert_uint_eq(run.n_swaps, 0);
    } else {
        ck_assert_uint_gt(run.n_swaps, 3);
        ck_assert_uint_gt(run.n_late_ends, 10);
    }
}
END_TEST

UNIT_MAIN("stream_entry", nullptr, worlds_end,
          { tcase_add_loop_test(tc, the_changes_give_the_executed_holders, 0, 6); })
