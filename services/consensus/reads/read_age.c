/* How old an answer may be that a node gives without asking the others. */
#include "services/consensus/status/queries.h"

#include "common/platform/os/clock.h"

static bool is_behind(const struct node *node)
{
    for (uint32_t i = 0; i < node->members->n; i++)
        if (node->view.peers[i].committed_height > node->view.executed_height + CHAIN_WINDOW)
            return true;
    return false;
}

/* How many other validators were heard from at this moment or later. */
static uint32_t count_heard_since(const struct node *node, uint64_t since_ms)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < node->members->n; i++)
        n += i != node->self && node->view.peers[i].seen_ms >= since_ms;
    return n;
}

/* Since a quorum, this node included, was last heard from. */
static uint64_t silence_ms(const struct node *node)
{
    uint32_t needed = quorum_size(node->members->n) - 1;
    uint64_t last_ms = 0;

    for (uint32_t i = 0; i < node->members->n; i++) {
        uint64_t seen_ms = node->view.peers[i].seen_ms;
        if (i != node->self && seen_ms > last_ms && count_heard_since(node, seen_ms) >= needed)
            last_ms = seen_ms;
    }
    return clock_mono_ms() - last_ms;
}

static uint64_t longer(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

uint64_t reads_age_ms(const struct node *node)
{
    uint64_t age_ms = silence_ms(node), wall_ms = clock_wall_ms();

    /* Blocks that are final and not executed, as when the database hangs. */
    if (node->view.executed_height < node->reads.final_height)
        age_ms = longer(age_ms, clock_mono_ms() - node->reads.final_ms);
    if (is_behind(node) && wall_ms > node->view.committed.time_ms)
        age_ms = longer(age_ms, wall_ms - node->view.committed.time_ms);
    return age_ms;
}
