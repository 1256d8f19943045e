/* How a seed becomes a plan. */
#include "common/pure/base/must.h"
#include "tests/sim/plans/plan.h"
#include "tests/sim/world/world.h"

static_assert(FAULTS_END < 64, "a bit each");

struct draw {
    struct plan *plan;
    struct rng rng;
    uint32_t n_hosts;
    uint64_t faults_on;
    bool is_lasting; /* pauses between strikes, and so what they do, are many times longer */
    uint64_t at_ms;
    /* Every other strike ends what the last one began. */
    bool is_losing, is_split, is_slow, is_disk_slow;
    uint64_t starved, absent;
    uint64_t store_keys; /* at most f databases are set back */
};

/* ---- what strikes when ---- */

/* In the order of time, and of drawing among equals; none after the end. */
static void add(struct draw *draw, struct strike strike)
{
    struct plan *plan = draw->plan;
    uint32_t i = plan->n_strikes;

    if (i == PLAN_STRIKES_MAX || draw->at_ms >= plan->end_ms)
        return;
    strike.at_ms = draw->at_ms;
    for (; i > 0 && plan->strikes[i - 1].at_ms > strike.at_ms; i--)
        plan->strikes[i] = plan->strikes[i - 1];
    plan->strikes[i] = strike;
    plan->n_strikes++;
}

static uint32_t any_host(struct draw *draw)
{
    return rng_below(&draw->rng, draw->n_hosts);
}

static uint64_t any_set(struct draw *draw)
{
    return rng_next(&draw->rng) & ((UINT64_C(1) << (draw->n_hosts & 63)) - 1);
}

static uint64_t often_all(struct draw *draw)
{
    return rng_chance(&draw->rng, 500) ? UINT64_MAX : any_set(draw);
}

static void lose_a_kind(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_KIND_LOSS, .kind = STRIKE_PASS_ALL};

    draw->is_losing = !draw->is_losing;
    if (draw->is_losing) {
        strike.kind = STRIKE_DROP;
        strike.message = (enum message_kind)rng_below(&draw->rng, MESSAGES_END);
        strike.from = often_all(draw);
        strike.to = often_all(draw);
    }
    add(draw, strike);
}

/* Blocks are certified, but what would commit them is lost: commit votes, and the blocks above. */
static void lose_commits(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_KIND_LOSS, .kind = STRIKE_PASS_ALL};

    draw->is_losing = !draw->is_losing;
    if (!draw->is_losing) {
        add(draw, strike);
        return;
    }
    strike.kind = STRIKE_DROP;
    strike.from = strike.to = UINT64_MAX;
    strike.message = MESSAGE_COMMIT_VOTE;
    add(draw, strike);
    strike.fault = FAULTS_END;
    strike.message = MESSAGE_PROPOSAL;
    strike.seq = 2;
    add(draw, strike);
}

static void lose_some(struct draw *draw)
{
    if (draw->is_lasting && rng_chance(&draw->rng, 500))
        lose_commits(draw);
    else
        lose_a_kind(draw);
}

static void partition(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_PARTITION, .kind = STRIKE_MEND};

    draw->is_split = !draw->is_split;
    if (draw->is_split) {
        strike.kind = STRIKE_SPLIT;
        strike.from = any_set(draw);
    }
    add(draw, strike);
}

/* One link, or all links from one side to the other. */
static void cut_one_way(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_ONE_WAY, .kind = STRIKE_CUT};

    strike.from = UINT64_C(1) << any_host(draw);
    strike.to = UINT64_C(1) << any_host(draw);
    if (rng_chance(&draw->rng, 200)) {
        strike.from = any_set(draw);
        strike.to = ~strike.from;
    } else if (rng_chance(&draw->rng, 500)) {
        strike.kind = STRIKE_JOIN;
    }
    add(draw, strike);
}

/* Cut and whole again, many times, faster than any timer. */
static void flap(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_FLAP};
    uint64_t start_ms = draw->at_ms;

    strike.from = any_set(draw);
    for (uint64_t left = rng_between(&draw->rng, 3, 10); left > 0; left--) {
        strike.kind = STRIKE_SPLIT;
        add(draw, strike);
        strike.fault = FAULTS_END; /* counted once */
        draw->at_ms += rng_between(&draw->rng, 5, 60);
        strike.kind = STRIKE_MEND;
        add(draw, strike);
        draw->at_ms += rng_between(&draw->rng, 5, 60);
    }
    draw->at_ms = start_ms;
}

static void slow_links(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_SLOW_LINK, .kind = STRIKE_SLOW};

    strike.from = strike.to = UINT64_MAX;
    draw->is_slow = !draw->is_slow;
    if (draw->is_slow) {
        strike.from = any_set(draw);
        strike.to = often_all(draw);
        strike.n = (uint32_t)rng_between(&draw->rng, 50, 900);
        if (draw->is_lasting && rng_chance(&draw->rng, 500)) {
            strike.from = strike.to = UINT64_MAX;
            strike.n = (uint32_t)rng_between(&draw->rng, 100, 1600);
        }
    }
    add(draw, strike);
}

static void slow_disks(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_SLOW_DISK, .kind = STRIKE_SLOW_DISK};

    strike.from = UINT64_MAX;
    draw->is_disk_slow = !draw->is_disk_slow;
    if (draw->is_disk_slow) {
        strike.from = often_all(draw);
        strike.n = (uint32_t)rng_between(&draw->rng, 50, 2000);
    }
    add(draw, strike);
}

static void switch_off_or_on(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_ABSENCE, .who = any_host(draw)};

    draw->absent ^= UINT64_C(1) << strike.who % 64;
    strike.kind = (draw->absent >> strike.who % 64 & 1) != 0 ? STRIKE_SWITCH_OFF : STRIKE_SWITCH_ON;
    add(draw, strike);
}

static void crash(struct draw *draw)
{
    struct strike strike = {.fault = FAULTS_END, .kind = STRIKE_CRASH};

    strike.who = any_host(draw);
    strike.n = 1 + rng_below(&draw->rng, 12);
    add(draw, strike);
}

static void power_cut(struct draw *draw)
{
    add(draw, (struct strike){.fault = FAULT_POWER, .kind = STRIKE_POWER});
}

static void stand_still(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_PAUSE, .kind = STRIKE_PAUSE};

    strike.who = any_host(draw);
    strike.n = (uint32_t)rng_between(&draw->rng, 20, 2500);
    add(draw, strike);
}

static void step_clock(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_STEP, .who = any_host(draw)};

    strike.kind = rng_chance(&draw->rng, 500) ? STRIKE_AHEAD : STRIKE_BEHIND;
    strike.n = (uint32_t)rng_between(&draw->rng, 0, SKEW_MAX_MS);
    add(draw, strike);
}

static void fill_up(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_FULL, .who = any_host(draw)};

    strike.kind = rng_chance(&draw->rng, 500) ? STRIKE_FILL_FILE : STRIKE_FILL_STORE;
    add(draw, strike);
    uint64_t start_ms = draw->at_ms;
    draw->at_ms += rng_between(&draw->rng, 50, 1500);
    strike.kind = STRIKE_MAKE_ROOM;
    strike.fault = FAULTS_END;
    add(draw, strike);
    draw->at_ms = start_ms;
}

static void fail_sync(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_SYNC, .kind = STRIKE_FAIL_SYNC};

    strike.who = any_host(draw);
    add(draw, strike);
}

/* One of the set is backed up now, and set back a while later. */
static void restore(struct draw *draw, enum fault fault, enum strike_kind kind, uint64_t keys)
{
    struct strike strike = {.fault = FAULTS_END, .kind = STRIKE_BACKUP};
    uint32_t skip = rng_below(&draw->rng, (uint32_t)__builtin_popcountll(keys));
    uint64_t start_ms = draw->at_ms;

    for (; skip > 0; skip--)
        keys &= keys - 1;
    strike.who = (uint32_t)__builtin_ctzll(keys);
    if (rng_chance(&draw->rng, 500))
        add(draw, strike);
    draw->at_ms += rng_between(&draw->rng, 20, 1500);
    strike.fault = fault;
    strike.kind = kind;
    add(draw, strike);
    draw->at_ms = start_ms;
}

static void restore_store(struct draw *draw)
{
    restore(draw, FAULT_RESTORE_STORE, STRIKE_RESTORE_STORE, draw->store_keys);
}

static void restore_file(struct draw *draw)
{
    restore(draw, FAULT_RESTORE_FILE, STRIKE_RESTORE_FILE, draw->plan->file_keys);
}

static void restore_machine(struct draw *draw)
{
    restore(draw, FAULT_RESTORE_MACHINE, STRIKE_RESTORE_MACHINE, draw->plan->machine_keys);
}

static void clone(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_CLONE, .kind = STRIKE_CLONE};

    strike.who =
        draw->plan->n_validators + rng_below(&draw->rng, draw->n_hosts - draw->plan->n_validators);
    add(draw, strike);
}

static void transfer(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_TRANSFER, .kind = STRIKE_TRANSFER};

    strike.who = any_host(draw);
    strike.n = rng_below(&draw->rng, draw->plan->n_validators + 1);
    if (strike.n == draw->plan->n_validators)
        strike.n = VALIDATOR_NONE;
    add(draw, strike);
}

static void starve(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_VICTIM, .who = any_host(draw)};

    draw->starved ^= UINT64_C(1) << strike.who % 64;
    strike.kind = (draw->starved >> strike.who % 64 & 1) != 0 ? STRIKE_STARVE : STRIKE_FEED;
    add(draw, strike);
}

static void lie(struct draw *draw)
{
    add(draw, (struct strike){.fault = FAULT_LIAR, .kind = STRIKE_LIE});
}

/* The last hosts. */
static uint32_t any_joiner(struct draw *draw)
{
    return draw->n_hosts - 1 - rng_below(&draw->rng, draw->plan->n_joiners);
}

static void change_members(struct draw *draw)
{
    static const enum strike_kind kinds[] = {STRIKE_ADD, STRIKE_ADD, STRIKE_REMOVE, STRIKE_REKEY};
    struct strike strike = {.fault = FAULT_MEMBERS};

    strike.kind = kinds[rng_below(&draw->rng, N_ELEMENTS(kinds))];
    strike.who = strike.kind == STRIKE_ADD ? any_joiner(draw) : any_host(draw);
    add(draw, strike);
}

/* Lost, and reinstated a while later. */
static void lose_file(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_LOST_FILE, .kind = STRIKE_LOSE};
    uint64_t start_ms = draw->at_ms;

    strike.who = any_host(draw);
    add(draw, strike);
    strike.fault = FAULTS_END;
    strike.kind = STRIKE_REINSTATE;
    for (int i = 0; i < 3; i++) {
        draw->at_ms += rng_between(&draw->rng, 100, 900);
        if (draw->at_ms < draw->plan->end_ms)
            add(draw, strike);
    }
    draw->at_ms = start_ms;
}

/* Half of the time everybody's record is lost; or T0's word is an old one; or all machines are. */
static void recover(struct draw *draw)
{
    struct strike strike = {.fault = FAULT_RECOVERY, .kind = STRIKE_RECOVER};

    strike.from = often_all(draw);
    strike.who = any_host(draw);
    if (rng_chance(&draw->rng, 300))
        strike.kind = STRIKE_RECOVER_BELOW;
    if (strike.kind == STRIKE_RECOVER && draw->plan->liar_keys == 0 &&
        rng_chance(&draw->rng, 600)) {
        strike.kind = STRIKE_DISASTER;
        strike.n = rng_below(&draw->rng, DISASTER_CUT_MAX + 1);
    }
    add(draw, strike);
}

/* Classes that strike again and again, and the pause between two strikes. */
static const struct {
    enum fault fault;
    uint32_t pause_min_ms, pause_max_ms;
    void (*draw)(struct draw *draw);
} recurring[] = {
    {FAULT_KIND_LOSS, 100, 1200, lose_some},
    {FAULT_PARTITION, 100, 1500, partition},
    {FAULT_ONE_WAY, 50, 900, cut_one_way},
    {FAULT_FLAP, 300, 2500, flap},
    {FAULT_SLOW_LINK, 100, 1500, slow_links},
    {FAULT_SLOW_DISK, 100, 1500, slow_disks},
    {FAULT_ABSENCE, 200, 2500, switch_off_or_on},
    {FAULT_CRASH, 50, 1200, crash},
    {FAULT_POWER, 400, 2500, power_cut},
    {FAULT_FULL, 200, 2000, fill_up},
    {FAULT_SYNC, 100, 1500, fail_sync},
    {FAULT_RESTORE_STORE, 100, 1500, restore_store},
    {FAULT_RESTORE_FILE, 100, 1500, restore_file},
    {FAULT_RESTORE_MACHINE, 100, 1500, restore_machine},
    {FAULT_CLONE, 100, 2500, clone},
    {FAULT_STEP, 100, 1500, step_clock},
    {FAULT_PAUSE, 100, 2000, stand_still},
    {FAULT_TRANSFER, 100, 900, transfer},
    {FAULT_VICTIM, 100, 1200, starve},
    {FAULT_LIAR, 20, 200, lie},
    {FAULT_MEMBERS, 100, 900, change_members},
    {FAULT_LOST_FILE, 200, 1500, lose_file},
    {FAULT_RECOVERY, 500, 2500, recover},
};

static void draw_strikes(struct draw *draw)
{
    for (size_t i = 0; i < N_ELEMENTS(recurring); i++) {
        if ((draw->faults_on >> recurring[i].fault & 1) == 0)
            continue;
        uint64_t longer = draw->is_lasting ? rng_between(&draw->rng, 10, 100) : 1;
        draw->at_ms = 1;
        for (;;) {
            draw->at_ms += longer * rng_between(&draw->rng, recurring[i].pause_min_ms,
                                                recurring[i].pause_max_ms);
            if (draw->at_ms >= draw->plan->end_ms)
                break;
            recurring[i].draw(draw);
        }
    }
}

static void draw_requests(struct draw *draw, uint32_t n_requests)
{
    struct strike strike = {.fault = FAULTS_END, .kind = STRIKE_SUBMIT};
    uint32_t first_ms = 1;
    uint32_t last_ms = (uint32_t)draw->plan->end_ms - 1;

    /* In some runs all at once: more than a block takes, so that one follows the other. */
    if (rng_chance(&draw->rng, 300)) {
        first_ms = (uint32_t)rng_between(&draw->rng, 1, last_ms);
        last_ms = first_ms + 50 < last_ms ? first_ms + 50 : last_ms;
    }
    for (strike.n = 0; strike.n < n_requests; strike.n++) {
        strike.who = rng_below(&draw->rng, draw->plan->n_validators);
        draw->at_ms = rng_between(&draw->rng, first_ms, last_ms);
        add(draw, strike);
    }
}

/* ---- who is faulty, and what is wrong all the time ---- */

/* What is wrong from the beginning to the end. */
static void draw_levels(struct draw *draw)
{
    static const struct {
        enum fault fault;
        uint32_t min, max;
    } lasting[] = {
        {FAULT_LOSS, 5, 300},       {FAULT_DUPLICATE, 5, 300},    {FAULT_DELAY, 20, 400},
        {FAULT_REORDER, 1, 1},      {FAULT_SKEW, 1, 1},           {FAULT_SLOW_STORE, 1, 1},
        {FAULT_TORN, 1, 1},         {FAULT_STALE, 1, 1},          {FAULT_DRIFT, 100, 20000},
        {FAULT_CRASH, 1, 1},        {FAULT_SLOW_EXECUTION, 1, 1}, {FAULT_SPLIT_WRITE, 1, 1},
        {FAULT_ENDLESS_LIES, 1, 1}, {FAULT_SLOW_BLOCK, 1, 1},
    };

    for (size_t i = 0; i < N_ELEMENTS(lasting); i++)
        if ((draw->faults_on >> lasting[i].fault & 1) != 0)
            draw->plan->level[lasting[i].fault] =
                (uint32_t)rng_between(&draw->rng, lasting[i].min, lasting[i].max);
}

static uint64_t any_of(struct rng *rng, uint32_t n)
{
    return UINT64_C(1) << rng_below(rng, n);
}

/* Ways to be one of the f: what it is, how many lots it has, and where it is noted. */
static void make_faulty(struct draw *draw, uint64_t key)
{
    static const struct {
        enum fault fault;
        uint32_t lots;
    } ways[] = {{FAULT_LIAR, 3},
                {FAULT_TWIN, 2},
                {FAULT_CLONE, 1},
                {FAULT_RESTORE_MACHINE, 1},
                {FAULT_RESTORE_FILE, 1}};
    struct plan *plan = draw->plan;
    uint64_t *const keys[] = {&plan->liar_keys, &plan->twin_keys, &plan->clone_keys,
                              &plan->machine_keys, &plan->file_keys};
    uint32_t n_lots = 0;

    for (size_t i = 0; i < N_ELEMENTS(ways); i++)
        n_lots += (draw->faults_on >> ways[i].fault & 1) != 0 ? ways[i].lots : 0;
    uint32_t lot = n_lots == 0 ? 0 : rng_below(&draw->rng, n_lots);
    for (size_t i = 0; i < N_ELEMENTS(ways) && n_lots > 0; i++) {
        uint32_t lots = (draw->faults_on >> ways[i].fault & 1) != 0 ? ways[i].lots : 0;
        if (lot < lots) {
            *keys[i] |= key;
            return;
        }
        lot -= lots;
    }
}

static void draw_faulty(struct draw *draw)
{
    struct plan *plan = draw->plan;
    uint32_t n = plan->n_validators;
    uint64_t used = 0;

    for (uint32_t i = 0; i < faulty_max(n); i++) {
        uint64_t key = any_of(&draw->rng, n);
        if ((used & key) == 0)
            make_faulty(draw, key);
        used |= key;
        draw->store_keys |= any_of(&draw->rng, n);
        /* Each has a second copy: there is no room for more than two. */
        if (__builtin_popcountll(plan->twin_keys | plan->clone_keys) == 2)
            draw->faults_on &= ~(fault_bit(FAULT_TWIN) | fault_bit(FAULT_CLONE));
    }
    /* Database and file of one backup together are a machine set back, which is another fault. */
    draw->store_keys &= ~plan->file_keys;
    for (uint64_t left = plan->liar_keys; left != 0; left &= left - 1)
        plan->lies[__builtin_ctzll(left)] = liar_draw(&draw->rng);
    plan->twin_keys |= plan->clone_keys;
    draw->n_hosts = plan_n_hosts(plan);
}

/* Classes that strike nobody. */
static void rule_out(struct draw *draw)
{
    const struct plan *plan = draw->plan;
    const struct {
        enum fault fault;
        uint64_t keys;
    } needs[] = {{FAULT_LIAR, plan->liar_keys},         {FAULT_TWIN, plan->twin_keys},
                 {FAULT_CLONE, plan->clone_keys},       {FAULT_RESTORE_MACHINE, plan->machine_keys},
                 {FAULT_RESTORE_FILE, plan->file_keys}, {FAULT_RESTORE_STORE, draw->store_keys}};

    for (size_t i = 0; i < N_ELEMENTS(needs); i++)
        if (needs[i].keys == 0)
            draw->faults_on &= ~(fault_bit(needs[i].fault));
        else if (needs[i].fault != FAULT_RESTORE_STORE)
            draw->faults_on |= fault_bit(needs[i].fault);
    if (plan->liar_keys != 0 && draw->is_lasting && rng_chance(&draw->rng, 500))
        draw->faults_on |= fault_bit(FAULT_ENDLESS_LIES);
    else if (plan->liar_keys == 0 || !rng_chance(&draw->rng, 100))
        draw->faults_on &= ~fault_bit(FAULT_ENDLESS_LIES);
    /* A database that makes up for what the file lost must not be set back as well. */
    if ((draw->faults_on >> FAULT_STALE & 1) != 0)
        draw->faults_on &= ~(fault_bit(FAULT_RESTORE_STORE));
}

/* Three quarters of the runs keep one set. The others keep their disks, but for what crashes do
 * to them and for safety files that are lost: those are what reinstatement is for. */
static bool draw_sets(struct draw *draw)
{
    const uint64_t sets =
        fault_bit(FAULT_MEMBERS) | fault_bit(FAULT_LOST_FILE) | fault_bit(FAULT_RECOVERY);
    const uint64_t disks = fault_bit(FAULT_RESTORE_STORE) | fault_bit(FAULT_RESTORE_FILE) |
                           fault_bit(FAULT_RESTORE_MACHINE) | fault_bit(FAULT_CLONE);

    if (!rng_chance(&draw->rng, 250))
        draw->faults_on &= ~sets;
    if ((draw->faults_on & sets) == 0)
        return false;
    draw->faults_on &= ~disks;
    if ((draw->faults_on >> FAULT_MEMBERS & 1) != 0)
        draw->plan->n_joiners = 1 + rng_below(&draw->rng, JOINERS_MAX);
    return true;
}

/* Faults come many times more slowly, and what they began lasts as much longer. Few classes at a
 * time: each alone has to be borne for minutes. */
static uint32_t draw_lasting(struct draw *draw)
{
    struct rng *rng = &draw->rng;

    draw->is_lasting = true;
    draw->faults_on &= rng_next(rng);
    draw->plan->end_ms = rng_between(rng, 60000, 150000);
    return (uint32_t)rng_between(rng, 15, 35);
}

void plan_draw(struct plan *plan, uint64_t seed, uint32_t n_validators)
{
    struct draw draw = {.plan = plan, .rng = {.state = seed ^ UINT64_C(0x5eed)}};
    struct rng *rng = &draw.rng;

    plan_init(plan);
    plan->seed = seed;
    plan->n_validators = n_validators != 0 ? n_validators : 4 + rng_below(rng, 4);
    if (!plan_is_lasting(seed) && plan_draw_story(plan))
        return;
    draw.faults_on = rng_next(rng) & (fault_bit(FAULT_SNAPSHOTS) - 1);
    /* Half of the runs have few classes, which then come to more. */
    if (rng_chance(rng, 500))
        draw.faults_on &= rng_next(rng);
    bool has_sets = draw_sets(&draw);
    if (seed % 31 == 30) { /* a disaster needs a run without faulty validators */
        has_sets = true;
        draw.faults_on |= fault_bit(FAULT_RECOVERY);
        draw.n_hosts = plan_n_hosts(plan);
    } else {
        draw_faulty(&draw);
    }
    plan->first_leader = rng_below(rng, plan->n_validators);
    uint32_t n_requests = rng_chance(rng, 60) ? (uint32_t)rng_between(rng, 20, 60)
                                              : (uint32_t)rng_between(rng, 1, 10);
    /* A liar can do most where it leads and where little else happens. */
    if (plan->liar_keys != 0 && rng_chance(rng, 500)) {
        plan->first_leader = (uint32_t)__builtin_ctzll(plan->liar_keys);
        n_requests = (uint32_t)rng_between(rng, 10, 40);
        draw.faults_on &= rng_next(rng) & rng_next(rng);
        draw.faults_on |= fault_bit(FAULT_LIAR);
    }
    if (has_sets && n_requests > CHANGE_FIRST)
        n_requests = CHANGE_FIRST; /* those above are changes */
    plan->end_ms = rng_between(rng, 300, 3500);
    if (plan_is_lasting(seed))
        n_requests = draw_lasting(&draw);
    rule_out(&draw);
    draw_levels(&draw);
    draw_strikes(&draw);
    draw_requests(&draw, n_requests);
}
