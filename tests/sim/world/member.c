#include "tests/sim/world/member.h"

#include "common/pure/base/must.h"
#include "common/pure/cert/recovery_expiry.h"
#include "common/pure/governance/rules.h"
#include "tests/sim/world/world.h"
#include "tests/support/fake_sig.h"

#include <inttypes.h>

/* No message is under way this long after everybody was stopped. */
constexpr unsigned STILL_MS = 4000;
/* A recovery is valid for longer than any run lasts. */
constexpr unsigned VALID_MS = 86400000;
constexpr unsigned BRING_MS = 200;
constexpr unsigned GONE_MS = 10000000;

static struct host *host_of(struct world *world, uint32_t node)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (world->hosts[i].key == node)
            return &world->hosts[i];
    return nullptr;
}

static const struct sim_epoch *newest_epoch(const struct world *world)
{
    return &world->roster->epochs[world->roster->newest];
}

/* Does the set pin a record that its node has lost? */
static bool is_record_lost(const struct world *world, const struct member *member)
{
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (host->key == member->card.b[0] && host->store.has_lost_file &&
            hash_eq(&host->store.lost_instance, &member->instance))
            return true;
    }
    return false;
}

static bool has_left(const struct world *world, uint32_t node)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (world->hosts[i].key == node && world->hosts[i].is_gone)
            return true;
    return false;
}

/* Members that count in f: liars, twins, those without a record, those switched off. */
static uint32_t count_impaired(const struct world *world, const struct members *members)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < members->n; i++) {
        uint32_t node = members->list[i].card.b[0];
        n += world_is_faulty(world, node) || is_record_lost(world, &members->list[i]) ||
             has_left(world, node);
    }
    return n;
}

bool member_is_changing(const struct world *world)
{
    const struct roster *roster = world->roster;
    uint64_t committed = world->checkers.requests & roster->change_requests;
    uint64_t open = roster->change_requests & ~committed;

    return (uint32_t)__builtin_popcountll(committed) != roster->n_commits ||
           unfit_changes(world, roster->newest, open) != open;
}

static struct identity keygen(struct world *world, uint32_t node)
{
    struct identity identity = {{{0}}, {{0}}};

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[i];
        if (host->key != node)
            continue;
        identity = identity_of(node, ++host->store.generation);
        host->store.has_spare = true;
        host->store.spare = identity;
        if (!host->is_up)
            continue;
        struct input input = {.kind = INPUT_IDENTITY, .from = VALIDATOR_NONE};
        input.identity = identity;
        host_input(world, host, &input);
    }
    return identity;
}

/* ---- one change ---- */

static bool may_change(const struct world *world, const struct change *change)
{
    const struct sim_epoch *epoch = newest_epoch(world);
    struct members next;

    return change_apply(world, change, world->roster->newest, &next) &&
           count_impaired(world, &next) <= faulty_max(next.n) &&
           count_impaired(world, &epoch->members) <= faulty_max(epoch->members.n);
}

static void submit_change(struct world *world, const struct change *change)
{
    struct roster *roster = world->roster;
    uint32_t request = CHANGE_FIRST + roster->n_changes;

    roster->changes[roster->n_changes++] = *change;
    roster->change_requests |= UINT64_C(1) << request;
    schedule_submit(world, request, change->node % world->n_validators);
}

/* It (VALIDATOR_NONE: anybody) goes over to a new record right now: the next change of its
 * waits for that, and losing a file now would lose the old record only. */
static bool is_going_over(const struct world *world, uint32_t node)
{
    const struct members *members = &newest_epoch(world)->members;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct store *store = &world->hosts[i].store;
        bool is_meant = node == VALIDATOR_NONE || world->hosts[i].key == node;
        if (is_meant && store->has_spare &&
            members_pin(members, &store->spare.key, &store->spare.instance) < members->n)
            return true;
    }
    return false;
}

/* The joiner is its own record's; everybody else gets a new one. */
static bool make_member(struct world *world, struct change *change, const struct host *host)
{
    struct core_view view;

    if (change->kind == CHANGE_REMOVE)
        return true;
    if (change->kind != CHANGE_ADD) {
        change->member = member_of(change->node, host->store.generation + 1);
        return true;
    }
    if (!host->is_up)
        return false;
    core_snapshot(host->core, &view);
    change->member = member_of(change->node, host->store.generation);
    struct caught_up *caught_up = &change->caught_up;
    caught_up->height = view.committed.height;
    caught_up->block = view.committed.block;
    caught_up->who = change->member;
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_caught_up(&world->set.chain, caught_up, statement);
    caught_up->signature = fake_sign(&change->member.key, span_of(statement, size));
    return view.is_caught_up && !host->store.has_lost_file;
}

void member_change(struct world *world, const struct strike *strike)
{
    static const enum change_kind kinds[] = {
        [STRIKE_ADD - STRIKE_ADD] = CHANGE_ADD,
        [STRIKE_REMOVE - STRIKE_ADD] = CHANGE_REMOVE,
        [STRIKE_REKEY - STRIKE_ADD] = CHANGE_REKEY,
        [STRIKE_REINSTATE - STRIKE_ADD] = CHANGE_REINSTATE,
    };
    struct change change = {.kind = kinds[strike->kind - STRIKE_ADD]};
    const struct host *host = &world->hosts[strike->who];

    change.node = host->key;
    bool is_lost = host->store.has_lost_file;
    if (world->roster->n_changes == CHANGES_MAX || member_is_changing(world) || host->is_gone ||
        is_lost != (change.kind == CHANGE_REINSTATE) || is_going_over(world, change.node) ||
        !make_member(world, &change, host) || !may_change(world, &change))
        return;
    if (change.kind == CHANGE_REKEY || change.kind == CHANGE_REINSTATE)
        (void)keygen(world, change.node);
    world_say(world, strike->who, "is to be changed: kind %d", (int)change.kind);
    submit_change(world, &change);
}

void member_rewind(struct world *world, const struct strike *)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (world->hosts[i].skew_ms != 0)
            return;
    if (!world->clocks.are_steady || world->roster->n_changes > 0)
        return;
    world->clocks.rewound_epoch = world->roster->newest + 1;
    submit_change(world, &(struct change){.kind = CHANGE_REWIND});
}

void member_execute_config(struct world *world, struct host *host, uint32_t block)
{
    const struct pool_block *pooled = &world->pool.blocks[block];
    const struct change *change = change_in(world, pooled->requests);
    struct input input = {.kind = INPUT_CONFIG, .from = VALIDATOR_NONE};

    if ((pooled->requests & ~host->known) != 0)
        return; /* its body is on the way; the core asks again */
    input.config.block = pooled->proposal.id;
    input.config.next = &world->roster->built;
    input.config.is_accepted =
        change != nullptr &&
        change_apply(world, change, pooled->proposal.header.rank.epoch, &world->roster->built);
    host_input(world, host, &input);
}

/* ---- lost records ---- */

static void lose_file(struct world *world, struct host *host, uint64_t downtime_ms)
{
    host->store.has_lost_file = true;
    host->store.lost_instance = host->store.file.instance;
    world_say(world, host->index, "loses its safety file");
    if (host->is_up)
        host_crash(world, host, downtime_ms);
}

void member_lose_file(struct world *world, const struct strike *strike)
{
    struct host *host = &world->hosts[strike->who];
    /* After a disaster, the set that can lose at most f is the one that T0 has named. */
    const struct members *members = world->disaster.epoch > world->roster->newest
                                        ? &world->roster->recovery.next
                                        : &newest_epoch(world)->members;

    if (!host->is_up || world_is_faulty(world, host->key) || host->store.has_lost_file ||
        index_of(world, world->roster->newest, host->key) == VALIDATOR_NONE ||
        member_is_changing(world) || count_impaired(world, members) >= faulty_max(members->n))
        return;
    lose_file(world, host, rng_between(&world->rng, 10, 800));
}

/* Clients' requests that no other correct node has. */
static uint64_t known_here_only(const struct world *world, const struct host *host)
{
    uint64_t elsewhere = 0;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *other = &world->hosts[i];
        if (other != host && other->is_up && !world_is_faulty(world, other->key))
            elsewhere |= other->known;
    }
    return host->known & ~elsewhere;
}

void member_released(struct world *world, struct host *host)
{
    if (world_is_faulty(world, host->key) || host->key >= world->n_validators ||
        index_of(world, epoch_of(host), host->key) != VALIDATOR_NONE ||
        known_here_only(world, host) != 0 || !rng_chance(&world->rng, 500))
        return;
    world_say(world, host->index, "is switched off");
    host->is_gone = true;
    host_crash(world, host, GONE_MS);
}

/* ---- T0 ---- */

/* Is everything that could ever be proven at hand, in the store of one that stays? */
static bool is_all_at_hand(const struct world *world)
{
    const struct checkers *checkers = &world->checkers;
    uint32_t tip = checkers->committed[checkers->height];
    bool is_held = false;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        if (host->is_gone)
            continue;
        if (!host->is_up ||
            world->pool.blocks[host->committed].proposal.header.height > checkers->height)
            return false; /* what liars alone have seen committed may turn up, too */
        is_held |= host->store.tip == tip && !world_is_faulty(world, host->key);
    }
    for (uint32_t i = 0; i < checkers->n_committed; i++)
        if (world->pool.blocks[checkers->with_cc[i].block].proposal.header.height >
            checkers->height)
            return false;
    return is_held;
}

void member_sign_recovery(struct world *world, struct epoch_proof *proof)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    struct recovery *recovery = &proof->recovery;

    recovery->set = members_digest(&proof->next);
    recovery_set_reason(recovery, WALL_START_MS + world->now_ms + VALID_MS, span_of("lost", 4));
    size_t size = statement_recovery(&world->set.chain, recovery, statement);
    uint32_t absent = rng_below(&world->rng, world->set.t0.n);
    for (uint32_t i = 0; i < world->set.t0.n; i++) {
        struct key key = t0_key(i);
        if (i == absent)
            continue;
        recovery->signers |= UINT64_C(1) << i;
        recovery->sigs[i] = fake_sign(&key, span_of(statement, size));
    }
}

void member_begin_proof(const struct world *world, struct epoch_proof *proof, uint32_t block)
{
    const struct pool_block *root = &world->pool.blocks[block];

    memset(proof, 0, sizeof(*proof));
    proof->kind = EPOCH_PROOF_RECOVERY;
    proof->next = newest_epoch(world)->members;
    proof->next.newcomer = 0;
    proof->next.rules = RULES_RECOVERY;
    proof->recovery.height = root->proposal.header.height;
    proof->recovery.block = root->proposal.id;
    proof->recovery.state_root = root->state;
}

/* Those named, and as many more of the honest as it takes that no quorum is left. */
static uint64_t choose_victims(const struct world *world, uint64_t named)
{
    const struct members *members = &newest_epoch(world)->members;
    uint32_t wanted = faulty_max(members->n) + 1;
    uint64_t victims = 0;

    for (int pass = 0; pass < 2; pass++)
        for (uint32_t i = 0; i < members->n; i++) {
            uint32_t node = members->list[i].card.b[0];
            bool is_wanted = (named >> node & 1) != 0 ||
                             (pass == 1 && (uint32_t)__builtin_popcountll(victims) < wanted);
            if (is_wanted && !world_is_faulty(world, node) && !has_left(world, node))
                victims |= UINT64_C(1) << node;
        }
    return victims;
}

static void stop_all(struct world *world, uint64_t victims)
{
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[i];
        if (!host->is_up)
            continue;
        if ((victims >> host->key & 1) != 0 && !host->store.has_lost_file)
            lose_file(world, host, STILL_MS);
        else
            host_crash(world, host, STILL_MS);
    }
}

void member_recover(struct world *world, const struct strike *strike)
{
    struct roster *roster = world->roster;
    struct epoch_proof *proof = &roster->recovery;

    if (roster->n_recoveries > 0 || member_is_changing(world) || !is_all_at_hand(world) ||
        is_going_over(world, VALIDATOR_NONE))
        return;
    uint64_t victims = choose_victims(world, strike->from);
    stop_all(world, victims);
    member_begin_proof(world, proof, world->checkers.committed[world->checkers.height]);
    /* Above whatever epoch a config block may have opened unseen. */
    proof->recovery.epoch = roster->newest + 2 + rng_below(&world->rng, 2);
    for (uint32_t i = 0; i < proof->next.n; i++) {
        uint32_t node = proof->next.list[i].card.b[0];
        struct host *host = host_of(world, node);
        if (is_record_lost(world, &proof->next.list[i])) {
            (void)keygen(world, node);
            proof->next.list[i] = member_of(node, host->store.generation);
        }
    }
    member_sign_recovery(world, proof);
    roster->n_recoveries++;
    world_say(world, 0, "T0 recovers at height %" PRIu64 " in epoch %" PRIu64,
              proof->recovery.height, proof->recovery.epoch);
    world_schedule(world, STILL_MS + BRING_MS, (struct event){.kind = EVENT_RECOVER});
}

static void give_proof(struct world *world, struct host *host, const struct epoch_proof *proof)
{
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE};

    input.epoch_proof = proof;
    if (epoch_proof_verify(core_set(host->core), proof) == CERT_OK)
        host_input(world, host, &input);
}

void member_bring_recovery(struct world *world)
{
    const struct epoch_proof *proof = &world->roster->recovery;
    uint32_t first = rng_below(&world->rng, world->n_hosts);
    bool is_missing = false;

    for (uint32_t i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[(first + i) % world->n_hosts];
        if (host->is_gone || (host->is_up && epoch_of(host) >= proof->recovery.epoch))
            continue;
        if (host->is_up && !is_missing)
            give_proof(world, host, proof);
        is_missing = true;
    }
    if (is_missing)
        world_schedule(world, BRING_MS, (struct event){.kind = EVENT_RECOVER});
}

void member_recover_below(struct world *world, const struct strike *strike)
{
    struct host *host = &world->hosts[strike->who];
    const struct pool *pool = &world->pool;
    struct epoch_proof *proof = &world->stale_recovery;

    if (!host->is_up || world_is_faulty(world, host->key))
        return;
    uint64_t height = pool->blocks[host->committed].proposal.header.height;
    if (height < 2)
        return;
    uint32_t below = ancestor_at(pool, host->committed, height - 1);
    member_begin_proof(world, proof, below);
    proof->recovery.epoch = EPOCHS_MAX - 1;
    member_sign_recovery(world, proof);
    give_proof(world, host, proof);
}
