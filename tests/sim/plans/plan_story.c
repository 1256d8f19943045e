/* Plans that tell a story, in which little else is wrong: clocks are an hour or a year wrong, or
 * all hosts go back to their snapshots. */
#include "tests/sim/plans/plan.h"
#include "tests/sim/world/world.h"

constexpr unsigned CLOCKS_EVERY = 47;
constexpr unsigned SNAPSHOTS_EVERY = 53;
constexpr unsigned HOUR_S = 3600;
constexpr unsigned YEAR_S = 365u * 24u * HOUR_S;

struct story {
    struct plan *plan;
    struct rng rng;
    uint32_t n_requests;
};

static void add(struct story *story, struct strike strike)
{
    struct plan *plan = story->plan;

    strike.at_ms = plan->end_ms;
    plan->strikes[plan->n_strikes++] = strike;
}

static uint32_t any_host(struct story *story)
{
    return rng_below(&story->rng, story->plan->n_validators);
}

/* Some time passes, in which clients work and the lead moves. */
static void live(struct story *story)
{
    struct rng *rng = &story->rng;

    for (uint32_t n = rng_below(rng, 7); n > 0 && story->n_requests < CHANGE_FIRST; n--) {
        struct strike strike = {.fault = FAULTS_END, .kind = STRIKE_SUBMIT, .who = any_host(story)};
        story->plan->end_ms += rng_between(rng, 1, rng_chance(rng, 100) ? 4000 : 400);
        strike.n = story->n_requests++;
        add(story, strike);
        if (!rng_chance(rng, 200))
            continue;
        strike.fault = FAULT_TRANSFER;
        strike.kind = STRIKE_TRANSFER;
        strike.n = any_host(story);
        add(story, strike);
    }
    story->plan->end_ms += rng_between(rng, 1, 300);
}

static void set(struct story *story, uint64_t hosts, bool is_ahead, uint32_t seconds)
{
    add(story, (struct strike){.fault = FAULT_CLOCKS,
                               .kind = is_ahead ? STRIKE_CLOCKS_AHEAD : STRIKE_CLOCKS_BEHIND,
                               .from = hosts,
                               .n = seconds});
}

static uint32_t any_step_s(struct story *story)
{
    return rng_chance(&story->rng, 500) ? HOUR_S : YEAR_S;
}

static void crash(struct story *story, uint32_t host, uint32_t after)
{
    add(story, (struct strike){.fault = FAULTS_END, .kind = STRIKE_CRASH, .who = host, .n = after});
}

static void cut_power(struct story *story)
{
    add(story, (struct strike){.fault = FAULT_POWER, .kind = STRIKE_POWER});
}

/* Any clocks jump either way while their nodes run. */
static void step_while_running(struct story *story)
{
    for (uint32_t i = 0; i < 3; i++) {
        uint64_t hosts = rng_chance(&story->rng, 500) ? UINT64_MAX : rng_next(&story->rng);
        bool is_ahead = rng_chance(&story->rng, 600);
        set(story, hosts, is_ahead, any_step_s(story));
        live(story);
        if (rng_chance(&story->rng, 700))
            set(story, UINT64_MAX, true, 0);
        live(story);
    }
}

static void start_one_wrong(struct story *story)
{
    uint32_t host = rng_chance(&story->rng, 500) ? story->plan->first_leader : any_host(story);

    for (uint32_t i = 0; i < 3; i++) {
        bool is_ahead = rng_chance(&story->rng, 500);
        set(story, UINT64_C(1) << host, is_ahead, any_step_s(story));
        crash(story, host, 0);
        live(story);
        live(story);
    }
}

/* Block time follows the clocks ahead, they return, and the validators rewind it. Without a second
 * power cut the nodes still distrust the step back when they do. */
static void jump_and_rewind(struct story *story)
{
    struct rng *rng = &story->rng;

    set(story, UINT64_MAX, true, any_step_s(story));
    if (rng_chance(rng, 700))
        cut_power(story);
    else
        add(story,
            (struct strike){.fault = FAULTS_END, .kind = STRIKE_ACCEPT_CLOCK, .from = UINT64_MAX});
    live(story);
    live(story);
    set(story, UINT64_MAX, true, 0);
    if (rng_chance(rng, 400))
        cut_power(story);
    story->plan->end_ms += 1000; /* the clocks are measured again */
    live(story);
    add(story, (struct strike){.fault = FAULTS_END, .kind = STRIKE_REWIND});
    for (uint32_t n = rng_below(rng, 4); n > 0; n--) {
        uint32_t host = any_host(story);
        crash(story, host, 1 + rng_below(rng, 40));
    }
    story->plan->end_ms += rng_between(rng, 1, 100);
    if (rng_chance(rng, 200))
        cut_power(story);
    live(story);
    live(story);
}

static void draw_clocks(struct plan *plan)
{
    static void (*const stories[])(struct story *) = {step_while_running, start_one_wrong,
                                                      jump_and_rewind, jump_and_rewind};
    struct story story = {.plan = plan, .rng = {.state = plan->seed ^ UINT64_C(0xc10c)}};
    struct rng *rng = &story.rng;

    plan->first_leader = any_host(&story);
    plan->level[FAULT_CLOCKS] = 1;
    plan->level[FAULT_DELAY] = rng_chance(rng, 500) ? (uint32_t)rng_between(rng, 20, 100) : 0;
    plan->level[FAULT_LOSS] = rng_chance(rng, 300) ? (uint32_t)rng_between(rng, 5, 100) : 0;
    plan->level[FAULT_SLOW_EXECUTION] = rng_chance(rng, 500);
    plan->end_ms = 1;
    live(&story);
    stories[rng_below(rng, N_ELEMENTS(stories))](&story);
}

/* Single restarts and power cuts come in between, so that the lost history has leaps too. */
static void live_with_restarts(struct story *story)
{
    for (uint32_t n = 1 + rng_below(&story->rng, 2); n > 0; n--) {
        live(story);
        if (rng_chance(&story->rng, 300))
            cut_power(story);
        for (uint32_t i = rng_below(&story->rng, 3); i > 0; i--)
            crash(story, any_host(story), rng_below(&story->rng, 20));
    }
}

/* In half of the runs, the first leader lies about the leap or its time. */
static void draw_snapshots(struct plan *plan)
{
    struct story story = {.plan = plan, .rng = {.state = plan->seed ^ UINT64_C(0x1ea9)}};
    struct rng *rng = &story.rng;

    plan->first_leader = any_host(&story);
    plan->level[FAULT_SNAPSHOTS] = 1;
    plan->level[FAULT_DELAY] = rng_chance(rng, 500) ? (uint32_t)rng_between(rng, 20, 100) : 0;
    plan->level[FAULT_LOSS] = rng_chance(rng, 300) ? (uint32_t)rng_between(rng, 5, 100) : 0;
    plan->level[FAULT_SKEW] = rng_chance(rng, 300);
    if (plan->n_validators >= 4 && rng_chance(rng, 500)) {
        plan->liar_keys = UINT64_C(1) << plan->first_leader;
        plan->lies[plan->first_leader] =
            1u << LIE_FIELD | (rng_chance(rng, 500) ? 1u << LIE_TIME | 1u << LIE_MUTATE : 0);
    }
    plan->end_ms = 1000;
    live_with_restarts(&story);
    add(&story, (struct strike){.fault = FAULT_TRANSFER,
                                .kind = STRIKE_TRANSFER,
                                .who = any_host(&story),
                                .n = plan->first_leader});
    plan->end_ms += rng_chance(rng, 700) ? 1000 : 1;
    add(&story, (struct strike){.fault = FAULTS_END, .kind = STRIKE_SNAPSHOT_ALL});
    for (uint32_t i = 0; i < 2; i++) {
        plan->end_ms += 2000;
        live_with_restarts(&story);
        add(&story, (struct strike){.fault = FAULT_SNAPSHOTS, .kind = STRIKE_RESTORE_ALL});
        plan->end_ms += 6000;
    }
    live(&story);
}

bool plan_draw_story(struct plan *plan)
{
    if (plan->seed % CLOCKS_EVERY == CLOCKS_EVERY - 1)
        draw_clocks(plan);
    else if (plan->seed % SNAPSHOTS_EVERY == SNAPSHOTS_EVERY - 1)
        draw_snapshots(plan);
    else
        return false;
    return true;
}
