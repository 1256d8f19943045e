/* Measures the transfers on all links of a panel, and runs the bandwidth tests. The peer table
 * calls line_look in each maintenance. */
#include "services/libapm2/transport/line.h"

#include "common/pure/governance/rules.h"
#include "services/libapm2/base/peer_set.h"

/* A transfer counts as moving for this long after its last progress. That covers the time until the
 * receiver has the frame, or until the next frame begins. */
constexpr unsigned LINGER_MS = 500;
/* line_delay_ms ignores a shorter transfer, because that fits into any timeout. */
constexpr unsigned NOTABLE_MS = 1000;
constexpr unsigned DELAY_KEPT_MIN_MS = 10000;
constexpr unsigned DELAY_MAX_MS = 300000;

uint64_t line_delay_ms(const struct client_line *line)
{
    const uint64_t took_ms = min_u64(line->busy_until_ms - line->busy_from_ms, DELAY_MAX_MS);

    return took_ms >= NOTABLE_MS &&
                   io_now_ms() < line->busy_until_ms + max_u64(took_ms, DELAY_KEPT_MIN_MS)
               ? took_ms
               : 0;
}

/* Extends the period in which links are delivering. After a pause of over NOTABLE_MS a new period
 * begins. It is backdated by the delay that still applies, so that this delay is not lost. */
static void note_busy(struct client_line *line, uint64_t now_ms)
{
    if (now_ms > line->busy_until_ms + NOTABLE_MS)
        line->busy_from_ms = now_ms - line_delay_ms(line);
    line->busy_until_ms = now_ms;
}

/* ---- the line test ---- */

static bool can_be_tested(const struct link *link)
{
    return link_is_up(link) && !link_is_transferring(link) && !link_is_mute(link) &&
           !link->is_over_limit;
}

/* Starts a line test with an idle peer, if inflow.h wants one. The request number is random, so
 * that a lying node cannot answer in advance. */
static void begin_test(struct client_line *line, struct line_direction *direction,
                       struct link *const *by_peer, uint32_t n)
{
    uint64_t able = 0;
    uint32_t peer = 0;

    for (uint32_t i = 0; i < n; i++)
        able |= can_be_tested(by_peer[i]) ? peer_bit(i) : 0;
    const uint64_t n_bytes = inflow_begin_test(&direction->inflow, able, &peer);
    if (n_bytes == 0)
        return;
    if (by_peer[peer]->cluster->newest->members.set.rules < RULES_LINES_KNOWN) {
        /* The node would not answer, so report that the largest test has ended at once. */
        inflow_end_test(&direction->inflow, INFLOW_TEST_BYTES_MAX, 0, io_now_ms());
        return;
    }
    io_random(&direction->test, sizeof(direction->test));
    direction->test |= 1; /* 0 would mean that no test is running */
    direction->test_bytes = n_bytes;
    client_test_line(by_peer[peer]->client, direction->test, direction == &line->up ? n_bytes : 0,
                     direction == &line->up ? 0 : n_bytes);
}

/* Ends the running test if the node's answer has arrived. `is_upload` is the test's direction. */
static void end_test(struct line_direction *direction, const struct link *link, bool is_upload,
                     uint64_t rtt_ms)
{
    if (link->client == nullptr || client_traffic(link->client)->filler.request != direction->test)
        return;
    const struct client_filler *filler = &client_traffic(link->client)->filler;
    direction->test = 0;
    inflow_end_test(&direction->inflow, is_upload ? direction->test_bytes : filler->size, rtt_ms,
                    filler->heard_ms);
}

/* ---- measuring ---- */

/* Returns the state of one peer's transfer in one direction. The peer's bytes have arrived without
 * a pause from `began_ms` to `seen_ms`. It is delivering only if it is not in the set `outpaced`,
 * and was not outpaced at any time during this transfer. */
static struct link_direction judge(const struct inflow *inflow, uint32_t peer, uint64_t outpaced)
{
    const struct inflow_peer *flow = &inflow->peers[peer];
    const bool is_moving = flow->seen_ms != 0 && inflow->looked_ms < flow->seen_ms + LINGER_MS;

    return (struct link_direction){.is_moving = is_moving,
                                   .is_delivering = is_moving && !peer_set_has(outpaced, peer) &&
                                                    flow->outpaced_ms < flow->began_ms,
                                   .moving_ms = is_moving ? flow->seen_ms - flow->began_ms : 0};
}

static void measure(struct client_line *line, struct link *const *by_peer, uint32_t n,
                    uint64_t now_ms)
{
    struct inflow_sample down[VALIDATORS_MAX] = {}, up[VALIDATORS_MAX] = {};

    for (uint32_t i = 0; i < n; i++) {
        if (link_is_up(by_peer[i]))
            traffic_measure(client_traffic(by_peer[i]->client), client_socket(by_peer[i]->client),
                            &down[i], &up[i]);
        by_peer[i]->moved_bytes = down[i].arrived_bytes + up[i].arrived_bytes;
    }
    inflow_look(&line->down.inflow, down, n, now_ms);
    inflow_look(&line->up.inflow, up, n, now_ms);
    const uint64_t outpaced = inflow_left(&line->down.inflow) | inflow_left(&line->up.inflow);
    for (uint32_t i = 0; i < n; i++) {
        struct link *link = by_peer[i];
        link->is_outpaced = peer_set_has(outpaced, i);
        link->down = judge(&line->down.inflow, i, outpaced);
        link->up = judge(&line->up.inflow, i, outpaced);
        if (link_is_delivering(link))
            note_busy(line, now_ms);
    }
}

uint64_t line_look(struct client_line *line, struct link *const *by_peer, uint32_t n,
                   uint64_t distance_ms)
{
    struct line_direction *const directions[] = {&line->down, &line->up};
    const uint64_t now_ms = io_now_ms();

    if (now_ms >= line->down.inflow.looked_ms + INFLOW_FRESH_MS)
        measure(line, by_peer, n, now_ms);
    for (size_t i = 0; i < N_ELEMENTS(directions); i++) {
        if (directions[i]->test != 0)
            end_test(directions[i], by_peer[directions[i]->inflow.test.peer],
                     directions[i] == &line->up, distance_ms);
        if (directions[i]->inflow.test.is_due)
            begin_test(line, directions[i], by_peer, n);
    }
    return min_u64(inflow_deadline_ms(&line->down.inflow), inflow_deadline_ms(&line->up.inflow));
}
