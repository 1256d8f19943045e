#include "services/consensus/core/steady_clock.h"

#include "common/pure/cert/cert.h"

/* Each peer is measured every two seconds. One that has been silent for this long may have been
 * set since. */
constexpr unsigned REPORT_LIFE_MS = 30000;
/* A validator that has started with a wrong clock takes its peers' time within this time. */
constexpr unsigned SETTLING_MS = 10000;
/* Until every validator that works has executed a rewind, and has been measured again. */
constexpr unsigned REWINDING_MS = 30000;
/* No honest clock is here, and no arithmetic overflows below it. */
constexpr uint64_t REPORT_MAX_MS = UINT64_C(1) << 60;

static int64_t lead_of(uint64_t time_ms, uint64_t boot_ms)
{
    return (int64_t)time_ms - (int64_t)boot_ms;
}

static uint64_t distance_ms(int64_t a_ms, int64_t b_ms)
{
    return (uint64_t)(a_ms > b_ms ? a_ms - b_ms : b_ms - a_ms);
}

static bool agree(int64_t a_ms, int64_t b_ms)
{
    return distance_ms(a_ms, b_ms) <= CLOCK_TOLERANCE_MS;
}

void steady_clock_start(struct steady_clock *clock, struct clock_reading now)
{
    int64_t lead_ms = lead_of(now.wall_ms, now.boot_ms);

    *clock = (struct steady_clock){.n_validators = clock->n_validators,
                                   .wait_max_ms = clock->wait_max_ms,
                                   .block_ms = clock->block_ms,
                                   .started_ms = now.boot_ms,
                                   .read_ms = now.boot_ms,
                                   .wall_lead_ms = lead_ms,
                                   .own_lead_ms = lead_ms,
                                   .used_lead_ms = lead_ms,
                                   .stepped_ms = now.boot_ms};
}

/* ---- the peers ---- */

/* CLOCK 3: these peers may have gone back to the common time since they were measured. */
static void forget_unsettled(struct steady_clock *clock, uint64_t now_ms)
{
    for (uint32_t i = 0; i < clock->n_validators; i++)
        if (now_ms < clock->peers[i].unsettled_until_ms)
            clock->peers[i].is_known = false;
}

void steady_clock_hear(struct steady_clock *clock, uint32_t peer, const struct clock_report *report)
{
    struct peer_clock *theirs = &clock->peers[peer];

    if (report->own_ms > REPORT_MAX_MS || report->wall_ms > REPORT_MAX_MS)
        return;
    const int64_t lead_ms = lead_of(report->own_ms, report->boot_ms);
    if (agree(lead_ms, clock->own_lead_ms)) {
        theirs->unsettled_until_ms = 0;
    } else if (theirs->heard_ms != 0 && !agree(lead_ms, theirs->own_lead_ms)) {
        forget_unsettled(clock, report->boot_ms);
        theirs->unsettled_until_ms = report->boot_ms + SETTLING_MS;
    }
    theirs->is_known = true;
    theirs->heard_ms = report->boot_ms;
    theirs->own_lead_ms = lead_ms;
    theirs->wall_lead_ms = lead_of(report->wall_ms, report->boot_ms);
}

void steady_clock_renumber(struct steady_clock *clock, const uint32_t was[VALIDATORS_MAX])
{
    const struct steady_clock old = *clock;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        clock->peers[i] =
            was[i] == VALIDATORS_MAX ? (struct peer_clock){.is_known = false} : old.peers[was[i]];
}

static void forget_silent(struct steady_clock *clock)
{
    for (uint32_t i = 0; i < clock->n_validators; i++)
        if (clock->read_ms > clock->peers[i].heard_ms + REPORT_LIFE_MS)
            clock->peers[i].is_known = false;
}

/* CLOCK 4: around a rewind, a peer's last report may be from before it accepted its step back. */
static int64_t lead_of_peer(const struct steady_clock *clock, const struct peer_clock *peer)
{
    bool has_gone_back =
        clock->read_ms < clock->rewinding_until_ms && peer->wall_lead_ms < peer->own_lead_ms;

    return has_gone_back ? peer->wall_lead_ms : peer->own_lead_ms;
}

struct leads {
    uint32_t n;
    int64_t sorted[VALIDATORS_MAX + 1]; /* a joiner has a clock, but no place */
};

static void insert(struct leads *leads, int64_t lead_ms)
{
    uint32_t at = leads->n++;

    for (; at > 0 && leads->sorted[at - 1] > lead_ms; at--)
        leads->sorted[at] = leads->sorted[at - 1];
    leads->sorted[at] = lead_ms;
}

static int64_t lower_median(const struct leads *leads)
{
    return leads->sorted[(leads->n - 1) / 2];
}

/* CLOCK 3. This validator, and each one that is not heard, counts with the own time. */
static int64_t overrule(const struct steady_clock *clock)
{
    UNCLEARED struct leads leads;
    bool is_disputed = false;

    for (uint32_t i = 0; i < clock->n_validators; i++)
        is_disputed |= clock->peers[i].is_known &&
                       !agree(lead_of_peer(clock, &clock->peers[i]), clock->own_lead_ms);
    if (!is_disputed)
        return clock->own_lead_ms;
    leads.n = 0;
    for (uint32_t i = 0; i < clock->n_validators; i++)
        insert(&leads, clock->peers[i].is_known ? lead_of_peer(clock, &clock->peers[i])
                                                : clock->own_lead_ms);
    return agree(lower_median(&leads), clock->own_lead_ms) ? clock->own_lead_ms
                                                           : lower_median(&leads);
}

/* CLOCK 2: half of the validators include an honest one. One alone may just have started. */
static bool is_witnessed(const struct steady_clock *clock)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < clock->n_validators; i++)
        n += clock->peers[i].is_known &&
             agree(lead_of_peer(clock, &clock->peers[i]), clock->wall_lead_ms);
    return n >= 2 && n >= clock->n_validators / 2;
}

/* ---- the own time ---- */

/* CLOCK 2. Following a wrong step stops leases from ending for as long as the step is large, so a
 * longer wait would cost more than it saves. Without a step, this is the time after a start. */
static uint64_t trusted_from_ms(const struct steady_clock *clock)
{
    uint64_t step_ms = distance_ms(clock->wall_lead_ms, clock->own_lead_ms);
    bool is_small = step_ms > CLOCK_TOLERANCE_MS && step_ms < clock->wait_max_ms;

    return clock->stepped_ms + (is_small ? step_ms : clock->wait_max_ms);
}

/* CLOCK 2: hosts that boot together may have the same wrong time until NTP sets them. */
static bool corrects_start(const struct steady_clock *clock)
{
    int64_t block_lead_ms = lead_of(clock->block_ms, clock->read_ms);
    bool was_ahead = clock->own_lead_ms > clock->wall_lead_ms + CLOCK_TOLERANCE_MS;
    bool was_behind = clock->own_lead_ms + TIME_AHEAD_MAX_MS < block_lead_ms;

    return clock->read_ms < clock->started_ms + clock->wait_max_ms &&
           clock->wall_lead_ms >= block_lead_ms && (was_ahead || was_behind);
}

uint64_t steady_clock_read(struct steady_clock *clock, struct clock_reading now)
{
    int64_t wall_lead_ms = lead_of(now.wall_ms, now.boot_ms);

    clock->read_ms = now.boot_ms;
    forget_silent(clock);
    if (!agree(wall_lead_ms, clock->wall_lead_ms)) { /* CLOCK 1 */
        clock->stepped_ms = now.boot_ms;
        clock->is_confirmed = false;
    }
    clock->wall_lead_ms = wall_lead_ms;
    if (!clock->is_confirmed)
        clock->is_confirmed =
            is_witnessed(clock) || corrects_start(clock) || now.boot_ms >= trusted_from_ms(clock);
    if (!clock->is_confirmed)
        clock->own_lead_ms = overrule(clock);
    if (clock->is_confirmed || agree(wall_lead_ms, clock->own_lead_ms))
        clock->own_lead_ms = wall_lead_ms;
    clock->used_lead_ms = overrule(clock);
    return steady_clock_now(clock, now.boot_ms);
}

void steady_clock_accept(struct steady_clock *clock)
{
    clock->is_confirmed = true;
}

void steady_clock_rewind(struct steady_clock *clock)
{
    clock->rewinding_until_ms = clock->read_ms + REWINDING_MS;
    if (steady_clock_step_ms(clock) < 0)
        steady_clock_accept(clock);
}

uint64_t steady_clock_wait_ms(const struct steady_clock *clock)
{
    uint64_t from_ms = trusted_from_ms(clock);

    return steady_clock_step_ms(clock) != 0 && from_ms > clock->read_ms ? from_ms - clock->read_ms
                                                                        : 0;
}

/* ---- times ---- */

uint64_t steady_clock_now(const struct steady_clock *clock, uint64_t boot_ms)
{
    return boot_ms + (uint64_t)clock->used_lead_ms;
}

uint64_t steady_clock_own(const struct steady_clock *clock, uint64_t boot_ms)
{
    return boot_ms + (uint64_t)clock->own_lead_ms;
}

static struct leads known_leads(const struct steady_clock *clock)
{
    struct leads leads = {1, {clock->used_lead_ms}};

    for (uint32_t i = 0; i < clock->n_validators; i++)
        if (clock->peers[i].is_known)
            insert(&leads, lead_of_peer(clock, &clock->peers[i]));
    return leads;
}

uint64_t steady_clock_agreed(const struct steady_clock *clock, uint64_t boot_ms)
{
    const struct leads leads = known_leads(clock);
    uint32_t n_liars = clock->n_validators > 0 ? faulty_max(clock->n_validators) : 0;

    return boot_ms +
           (uint64_t)(leads.n > 2 * n_liars ? leads.sorted[n_liars] : lower_median(&leads));
}

uint64_t steady_clock_confirmed(const struct steady_clock *clock, uint64_t boot_ms)
{
    const struct leads leads = known_leads(clock);

    if (clock->n_validators == 0 || leads.n < quorum_size(clock->n_validators))
        return 0;
    return boot_ms + (uint64_t)leads.sorted[leads.n - quorum_size(clock->n_validators)];
}

uint64_t steady_clock_walls(const struct steady_clock *clock, uint64_t boot_ms)
{
    struct leads leads = {1, {clock->wall_lead_ms}};

    for (uint32_t i = 0; i < clock->n_validators; i++)
        if (clock->peers[i].is_known)
            insert(&leads, clock->peers[i].wall_lead_ms);
    return boot_ms + (uint64_t)leads.sorted[leads.n / 2];
}
