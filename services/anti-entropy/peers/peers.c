#include "services/anti-entropy/peers/peers.h"

#include "common/platform/net/bus_inflow.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

const struct inflow *data_peers_inflow(struct data_peers *peers)
{
    bus_inflow_look(peers->bus, &peers->inflow, peers->roster->members.members.n, clock_mono_ms(),
                    INFLOW_FRESH_MS);
    return &peers->inflow;
}

bool data_peers_has_room(const struct data_peers *peers, uint32_t to)
{
    return bus_bulk_room(peers->bus, to) >= FRAME_BYTES_MAX;
}

struct span data_peers_encode(struct data_peers *peers, enum wire_id id, const void *message)
{
    size_t size = wire_encode(id, message, peers->frame, FRAME_BYTES_MAX);

    MUST(size > 0);
    return span_of(peers->frame, size);
}

/* The size does not decide, because a short last chunk must not overtake those before it. */
static bool is_urgent(enum wire_id id)
{
    return id == WIRE_digest || id == WIRE_frontier || id == WIRE_want || id == WIRE_line_test ||
           id == WIRE_range_request || id == WIRE_entries_request || id == WIRE_manifest_offer ||
           id == WIRE_anchor_vote;
}

bool data_peers_send_frame(struct data_peers *peers, uint32_t to, enum wire_id id,
                           struct span frame)
{
    if (is_urgent(id))
        return bus_send(peers->bus, to, frame);
    data_peers_announce(peers, to, frame.size);
    return bus_send_bulk(peers->bus, bit_u64(to), frame) != 0;
}

bool data_peers_send(struct data_peers *peers, uint32_t to, enum wire_id id, const void *message)
{
    return data_peers_send_frame(peers, to, id, data_peers_encode(peers, id, message));
}

void data_peers_count_in(struct data_peers *peers, uint64_t bytes)
{
    peers->counts.bytes_in += bytes;
    metric_add(peers->env->metrics, METRIC_sync_events_total, LABEL_pull, 1);
    metric_add(peers->env->metrics, METRIC_sync_bytes_total, LABEL_pull, bytes);
}

void data_peers_count_out(struct data_peers *peers, uint64_t bytes)
{
    peers->counts.bytes_out += bytes;
    metric_add(peers->env->metrics, METRIC_sync_events_total, LABEL_push, 1);
    metric_add(peers->env->metrics, METRIC_sync_bytes_total, LABEL_push, bytes);
}

void data_peers_strike(struct data_peers *peers, uint32_t peer, enum strike_reason reason,
                       const char *what)
{
    strikes_add(peers->strikes, peer, reason, clock_mono_ms());
    data_peers_report_strike(peers, peer, reason, what);
}

void data_peers_report_strike(struct data_peers *peers, uint32_t peer, enum strike_reason reason,
                              const char *what)
{
    metric_add_at(peers->env->metrics, METRIC_strikes_total, peer, 1);
    LOG_WARN("peer_struck", F_STR("peer", feed_roster_name_of(peers->roster, peer)),
             F_STR("reason", strike_text(reason)), F_STR("what", what),
             F_U64("strikes", peers->strikes->peers[peer].total));
}
