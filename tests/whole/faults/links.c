#include <inttypes.h>

#include "tests/whole/etcd/gateways.h"
#include "tests/whole/faults/links.h"
#include "tests/whole/net/net.h"
#include "tests/whole/run/run.h"

/* A line that stays narrow has to carry the usual workloads. */
constexpr uint32_t PASSING_KBIT_MIN = 125;
constexpr uint32_t LASTING_KBIT_MIN = 1000;
constexpr uint32_t KBIT_MAX = 16000;

struct link_strike {
    const struct line *line;
    const struct host *host;
    const struct host *other; /* nullptr: all other hosts */
    uint64_t until_us;
};

static bool is_hit(const struct link_strike *strike, uint32_t other)
{
    return strike->other != nullptr ? other == strike->other->index : other != strike->host->index;
}

/* Without a duration it lasts to the end of the run. */
static void narrow(const struct link_strike *strike, struct net_line *one, struct net_line *another)
{
    const bool is_lasting = strike->line->for_ms == 0;
    const uint64_t queue_us = draw_scale(20, 500) * MS;
    const uint64_t drawn = draw_scale(is_lasting ? LASTING_KBIT_MIN : PASSING_KBIT_MIN, KBIT_MAX);
    const uint64_t kbit = strike->line->kbit_per_s > 0 ? strike->line->kbit_per_s : drawn;
    const struct bandwidth bandwidth = {kbit * 1000 / 8, queue_us};

    trace("%" PRIu64 " kbit/s, with a queue of %" PRIu64 " ms%s", kbit, queue_us / MS,
          is_lasting ? ", for good" : "");
    line_narrow(one, bandwidth, is_lasting ? NEVER : strike->until_us);
    line_narrow(another, bandwidth, is_lasting ? NEVER : strike->until_us);
}

static void narrow_line(const struct link_strike *strike)
{
    struct net_line *lines = net_lines[strike->host->index];

    narrow(strike, &lines[OUTWARD], &lines[INWARD]);
}

static void narrow_uplink(const struct link_strike *strike)
{
    struct net_line *line = &net_lines[strike->host->index][OUTWARD];

    narrow(strike, line, line);
}

static void narrow_path(const struct link_strike *strike)
{
    const uint32_t a = strike->host->index, b = strike->other->index;

    narrow(strike, &net_paths[a][b].line, &net_paths[b][a].line);
}

static void cut_one_way(const struct link_strike *strike)
{
    net_paths[strike->host->index][strike->other->index].cut_until_us = strike->until_us;
}

static void cut_link(const struct link_strike *strike)
{
    cut_one_way(strike);
    net_paths[strike->other->index][strike->host->index].cut_until_us = strike->until_us;
}

/* The host can dial, but it cannot be dialled. */
static void close_firewall(const struct link_strike *strike)
{
    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        if (is_hit(strike, i))
            net_paths[i][strike->host->index].blocks_dialer_until_us = strike->until_us;
}

static void lose_long_packets(const struct link_strike *strike)
{
    const uint32_t here = strike->host->index;

    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        if (is_hit(strike, i))
            net_paths[here][i].loses_long_until_us = net_paths[i][here].loses_long_until_us =
                strike->until_us;
}

static void forget_connections(const struct link_strike *strike)
{
    net_forget(strike->host, strike->other);
}

static const struct link_fault {
    const char *name;
    enum { ONE_HOST, TWO_HOSTS, ONE_OR_TWO } hosts;
    uint32_t rarity; /* among the seeds with faults of links */
    bool may_last;
    void (*strike)(const struct link_strike *strike);
} faults[] = {
    {"narrow line", ONE_HOST, 2, true, narrow_line},
    {"narrow uplink", ONE_HOST, 4, true, narrow_uplink},
    {"narrow path", TWO_HOSTS, 4, true, narrow_path},
    {"cut link", TWO_HOSTS, 4, false, cut_link},
    {"link cut one way", TWO_HOSTS, 4, false, cut_one_way},
    {"firewall", ONE_OR_TWO, 4, false, close_firewall},
    {"lost long packets", ONE_OR_TWO, 4, false, lose_long_packets},
    {"forgotten connections", ONE_OR_TWO, 4, false, forget_connections},
};

bool links_strike(const struct line *line)
{
    const struct link_fault *fault = faults;

    while (fault < faults + N_ELEMENTS(faults) && strcmp(fault->name, line->name) != 0)
        fault++;
    if (fault == faults + N_ELEMENTS(faults))
        return false;
    const struct link_strike strike = {line, host_named(line->host), host_named(line->other),
                                       run_fault_end_us(line)};
    const bool has_other = line->other[0] != 0;

    run_require(strike.host != nullptr && strike.host != strike.other &&
                    has_other == (strike.other != nullptr) &&
                    fault->hosts != (has_other ? ONE_HOST : TWO_HOSTS),
                line, "other hosts");
    chance_use("fault %s", script_stream_of(run.script, line).text);
    trace("FAULT %s: %s%s%s, until %.3f", fault->name, line->host, has_other ? " to " : "",
          line->other, (double)strike.until_us / 1e6);
    trace_count("fault", fault->name);
    fault->strike(&strike);
    return true;
}

/* ---- the faults of a seed ---- */

static const char *draw_host(void)
{
    if (!one_in(4))
        return site_draw()->host->name;
    if (run.has_gateways)
        return DRAW_FROM(gateways).host->name;
    return run.users[draw(0, run.n_users - 1)].host->name;
}

static void add_fault(const struct link_fault *fault, uint64_t at_ms, uint64_t for_ms)
{
    struct line line = line_of(LINE_FAULT, fault->name, draw_host(), at_ms);

    line.for_ms = for_ms;
    if (fault->hosts == TWO_HOSTS || (fault->hosts == ONE_OR_TWO && one_in(2)))
        do
            memcpy(line.other, site_draw()->host->name, sizeof(line.other));
        while (strcmp(line.other, line.host) == 0);
    script_add(run.script, line);
}

void links_draw(void)
{
    const uint32_t until_ms = (uint32_t)run.script->until_ms;
    struct rng of_run = chance_named("faults of links");
    const bool has_any = one_in_with(&of_run, 2);

    for (const struct link_fault *fault = faults; fault < faults + N_ELEMENTS(faults); fault++) {
        if (!run_draws(fault->name, has_any ? fault->rarity : 0) || run.keeps_quorum)
            continue;
        chance_use("faults of links: %s", fault->name);
        for (uint32_t n = draw(1, 3); n > 0; n--) {
            const uint32_t at_ms = draw(0, until_ms - 1), for_ms = draw_scale(2000, 60000);
            if (fault->may_last && one_in(3))
                add_fault(fault, 0, 0);
            else
                add_fault(fault, at_ms, for_ms);
        }
    }
}
