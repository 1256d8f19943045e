#include "tests/sim/faults/strike.h"

#include "common/pure/base/must.h"
#include "tests/sim/world/member.h"
#include "tests/sim/world/world.h"

/* ---- the network ---- */

static void add_rule(struct world *world, const struct strike *strike)
{
    struct net *net = &world->net;

    if (net->n_rules == NET_RULES_MAX)
        return;
    net->rules[net->n_rules++] = (struct net_rule){
        .is_hold = strike->kind == STRIKE_HOLD,
        .kind = strike->message,
        .from = strike->from,
        .to = strike->to,
        .term = strike->term,
        .seq = strike->seq,
    };
}

static void end_rules(struct world *world, const struct strike *strike)
{
    struct net *net = &world->net;
    uint32_t n = 0;

    for (uint32_t i = 0; strike->kind == STRIKE_PASS && i < net->n_rules; i++)
        if (net->rules[i].kind != strike->message)
            net->rules[n++] = net->rules[i];
    net->n_rules = n;
    net_release(world);
}

static bool is_in(uint64_t set, uint32_t host)
{
    return (set >> host % 64 & 1) != 0;
}

static void split(struct world *world, const struct strike *strike)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        for (uint32_t j = 0; j < world->n_hosts; j++)
            world->net.is_cut[i][j] = is_in(strike->from, i) != is_in(strike->from, j);
}

static void cut_or_join(struct world *world, const struct strike *strike)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        for (uint32_t j = 0; j < world->n_hosts; j++)
            if (is_in(strike->from, i) && is_in(strike->to, j))
                world->net.is_cut[i][j] = strike->kind == STRIKE_CUT;
}

static void slow_down(struct world *world, const struct strike *strike)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        for (uint32_t j = 0; j < world->n_hosts; j++)
            if (is_in(strike->from, i) && is_in(strike->to, j))
                world->net.slow_ms[i][j] = strike->n;
}

static void mend(struct world *world, const struct strike *)
{
    net_mend(world);
}

/* ---- nodes ---- */

static struct host *next_up(struct world *world, uint32_t first)
{
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[(first + i) % world->n_hosts];
        if (host->is_up)
            return host;
    }
    return nullptr;
}

static void crash(struct world *world, const struct strike *strike)
{
    struct host *host = next_up(world, strike->who);

    if (host == nullptr)
        return;
    if (strike->n == 0)
        host_crash(world, host, 50);
    else
        host->doom = strike->n;
}

static void switch_off(struct world *world, const struct strike *strike)
{
    struct host *host = &world->hosts[strike->who];

    if (host->is_up)
        host_switch_off(world, host);
}

static void switch_on(struct world *world, const struct strike *strike)
{
    host_switch_on(world, &world->hosts[strike->who]);
}

static void cut_power(struct world *world, const struct strike *)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (world->hosts[i].is_up || world->hosts[i].store.is_repairing)
            host_crash(world, &world->hosts[i], rng_between(&world->rng, 5, 400));
}

static void pause_node(struct world *world, const struct strike *strike)
{
    world->hosts[strike->who].paused_until_ms = world->now_ms + strike->n;
}

static void set_clock(struct world *world, const struct strike *strike)
{
    int64_t by_ms = (int64_t)strike->n;

    world->hosts[strike->who].skew_ms = strike->kind == STRIKE_AHEAD ? by_ms : -by_ms;
}

/* ---- disks ---- */

static void change_room(struct world *world, const struct strike *strike)
{
    struct store *store = &world->hosts[strike->who].store;

    store->is_file_full = strike->kind == STRIKE_FILL_FILE;
    store->is_store_full = strike->kind == STRIKE_FILL_STORE;
}

static void fail_sync(struct world *world, const struct strike *strike)
{
    world->hosts[strike->who].store.fails_sync = true;
}

static void back_up(struct world *world, const struct strike *strike)
{
    store_backup(&world->hosts[strike->who]);
}

static void slow_disks(struct world *world, const struct strike *strike)
{
    for (uint32_t i = 0; i < world->n_hosts; i++)
        if (is_in(strike->from, i))
            world->hosts[i].store.sync_ms = strike->n;
}

/* Only who may have lost its memory that way is set back: the others are promised more. */
static bool may_restore(const struct world *world, const struct strike *strike)
{
    uint32_t key = world->hosts[strike->who].key;

    if (strike->kind == STRIKE_RESTORE_MACHINE)
        return world_is_faulty(world, key);
    return strike->kind == STRIKE_RESTORE_STORE || world_may_observe(world, key);
}

static void restore(struct world *world, const struct strike *strike)
{
    struct host *host = &world->hosts[strike->who];

    if (!may_restore(world, strike) || !host->is_up)
        return;
    host_crash(world, host, rng_between(&world->rng, 20, 300));
    store_restore(host, strike->kind != STRIKE_RESTORE_STORE, strike->kind != STRIKE_RESTORE_FILE);
}

static void clone(struct world *world, const struct strike *strike)
{
    struct host *copy = &world->hosts[strike->who];

    if (strike->who < world->n_validators || copy->boot > 0 || copy->is_up)
        return;
    store_clone(copy, &world->hosts[copy->key]);
    copy->boot++;
    host_restart(world, copy, false);
}

/* ---- clients, operators and liars ---- */

static void submit(struct world *world, const struct strike *strike)
{
    schedule_submit(world, strike->n, strike->who);
}

static void transfer(struct world *world, const struct strike *strike)
{
    struct input input = {.kind = INPUT_OPERATOR_TRANSFER, .from = VALIDATOR_NONE};
    struct host *host = next_up(world, strike->who);

    if (host == nullptr)
        return;
    input.transfer_to = strike->n < world->n_validators ? strike->n : VALIDATOR_NONE;
    host_input(world, host, &input);
}

static void starve_or_feed(struct world *world, const struct strike *strike)
{
    world->hosts[strike->who].is_starved = strike->kind == STRIKE_STARVE;
}

static void lie(struct world *world, const struct strike *)
{
    liar_strike(world);
}

void strike_do(struct world *world, const struct strike *strike)
{
    static void (*const deeds[])(struct world *, const struct strike *) = {
        [STRIKE_SUBMIT] = submit,
        [STRIKE_TRANSFER] = transfer,
        [STRIKE_CRASH] = crash,
        [STRIKE_POWER] = cut_power,
        [STRIKE_PAUSE] = pause_node,
        [STRIKE_AHEAD] = set_clock,
        [STRIKE_BEHIND] = set_clock,
        [STRIKE_FILL_FILE] = change_room,
        [STRIKE_FILL_STORE] = change_room,
        [STRIKE_MAKE_ROOM] = change_room,
        [STRIKE_FAIL_SYNC] = fail_sync,
        [STRIKE_BACKUP] = back_up,
        [STRIKE_RESTORE_STORE] = restore,
        [STRIKE_RESTORE_FILE] = restore,
        [STRIKE_RESTORE_MACHINE] = restore,
        [STRIKE_CLONE] = clone,
        [STRIKE_DROP] = add_rule,
        [STRIKE_HOLD] = add_rule,
        [STRIKE_PASS] = end_rules,
        [STRIKE_PASS_ALL] = end_rules,
        [STRIKE_SPLIT] = split,
        [STRIKE_CUT] = cut_or_join,
        [STRIKE_JOIN] = cut_or_join,
        [STRIKE_SLOW] = slow_down,
        [STRIKE_MEND] = mend,
        [STRIKE_STARVE] = starve_or_feed,
        [STRIKE_FEED] = starve_or_feed,
        [STRIKE_SLOW_DISK] = slow_disks,
        [STRIKE_SWITCH_OFF] = switch_off,
        [STRIKE_SWITCH_ON] = switch_on,
        [STRIKE_LIE] = lie,
        [STRIKE_ADD] = member_change,
        [STRIKE_REMOVE] = member_change,
        [STRIKE_REKEY] = member_change,
        [STRIKE_REINSTATE] = member_change,
        [STRIKE_LOSE] = member_lose_file,
        [STRIKE_RECOVER] = member_recover,
        [STRIKE_DISASTER] = disaster_strike,
        [STRIKE_RECOVER_BELOW] = member_recover_below,
        [STRIKE_CLOCKS_AHEAD] = clocks_set,
        [STRIKE_CLOCKS_BEHIND] = clocks_set,
        [STRIKE_ACCEPT_CLOCK] = clocks_accept,
        [STRIKE_REWIND] = member_rewind,
        [STRIKE_SNAPSHOT_ALL] = snapshots_take,
        [STRIKE_RESTORE_ALL] = snapshots_restore,
    };

    MUST(strike->kind < STRIKES_END && strike->who < world->n_hosts);
    if (strike->fault != FAULTS_END)
        world->stats->faults[strike->fault]++;
    deeds[strike->kind](world, strike);
}
