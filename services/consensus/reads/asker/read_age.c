/* How old an answer may be that a node gives without asking the others. */
#include "services/consensus/reads/reads.h"

#include "common/platform/os/clock.h"

static bool is_behind(const struct reads *reads)
{
    for (uint32_t i = 0; i < reads->roster->members->n; i++)
        if (reads->driver->view.peers[i].committed_height >
            reads->driver->view.executed_height + CHAIN_WINDOW)
            return true;
    return false;
}

/* How many other validators were heard from at this moment or later. */
static uint32_t count_heard_since(const struct reads *reads, uint64_t since_ms)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < reads->roster->members->n; i++)
        n += i != reads->roster->self && reads->driver->view.peers[i].seen_ms >= since_ms;
    return n;
}

/* Since a quorum, this node included, was last heard from. */
static uint64_t silence_ms(const struct reads *reads)
{
    uint32_t needed = quorum_size(reads->roster->members->n) - 1;
    uint64_t last_ms = 0;

    for (uint32_t i = 0; i < reads->roster->members->n; i++) {
        uint64_t seen_ms = reads->driver->view.peers[i].seen_ms;
        if (i != reads->roster->self && seen_ms > last_ms &&
            count_heard_since(reads, seen_ms) >= needed)
            last_ms = seen_ms;
    }
    return clock_mono_ms() - last_ms;
}

/* A block that is dated in the future is at least as old as its commit here. */
static uint64_t tip_age_ms(const struct reads *reads)
{
    uint64_t now_ms = driver_now_ms(reads->driver), tip_ms = reads->driver->view.committed.time_ms;

    return now_ms > tip_ms ? now_ms - tip_ms : clock_mono_ms() - reads->driver->committed_ms;
}

uint64_t reads_age_ms(const struct reads *reads)
{
    uint64_t age_ms = silence_ms(reads);

    /* Blocks that are final and not executed, as when the database hangs. */
    if (reads->driver->view.executed_height < reads->final_height)
        age_ms = max_u64(age_ms, clock_mono_ms() - reads->final_ms);
    if (is_behind(reads))
        age_ms = max_u64(age_ms, tip_age_ms(reads));
    return age_ms;
}
