/* Frames from the other nodes: decoded, then refused or passed to their handlers. */
#include "services/anti-entropy/anti_entropy.h"

constexpr unsigned BUS_BUDGET = 64;

/* Each message of DATA_MESSAGES needs a handler here, or the dispatch does not compile. */
#define HANDLER(name)                                                                              \
    static void on_##name(struct anti_entropy *entropy, const struct bus_message *frame,           \
                          const struct wire_##name *message)
#define FOR_PART(name, prefix, part)                                                               \
    HANDLER(name)                                                                                  \
    {                                                                                              \
        prefix##_on_##name(&entropy->part, frame->from, message);                                  \
    }
#define FOR_WORKER(name)                                                                           \
    HANDLER(name)                                                                                  \
    {                                                                                              \
        (void)message;                                                                             \
        worker_link_pass(&entropy->link, frame->from, frame->body);                                \
    }

FOR_PART(digest, replicator, replicator)
FOR_PART(frontier, replicator, replicator)
FOR_PART(want, replicator, replicator)
FOR_PART(chunk, replicator, replicator)
FOR_PART(line_test, data_peers, peers)
FOR_PART(line_filler, data_peers, peers)
FOR_PART(range_request, range, ranges)
FOR_PART(ledger_query, ledger_serve, server)
FOR_PART(records_query, ledger_serve, server)
FOR_PART(ledger_heads, ledger_diff, diff)
FOR_PART(block_records, ledger_diff, diff)
FOR_PART(registry_query, registry_relay, relay)
FOR_PART(registry_answer, registry_relay, relay)
FOR_WORKER(anchor_call)
FOR_WORKER(anchor_proposal)
FOR_WORKER(anchor_vote)
FOR_WORKER(manifest_request)
FOR_WORKER(manifest_offer)
FOR_WORKER(entries_request)
FOR_WORKER(entries)

HANDLER(range)
{
    if (!ledger_copy_take(&entropy->copy, frame->from, message))
        block_fetcher_on_range(&entropy->fetcher, frame->from, message);
}

HANDLER(pruned)
{
    if (!ledger_diff_take_floor(&entropy->diff, frame->from, message) &&
        !ledger_copy_take_floor(&entropy->copy, frame->from, message))
        block_fetcher_on_pruned(&entropy->fetcher, frame->from, message);
}

#define DISPATCH(wire, name)                                                                       \
    case WIRE_##name:                                                                              \
        on_##name(entropy, frame, &message->name);                                                 \
        return true;

static bool dispatch(struct anti_entropy *entropy, const struct bus_message *frame,
                     const struct wire_message *message)
{
    switch ((unsigned)message->id) {
        DATA_MESSAGES(DISPATCH)
        DISPATCH(0, range_request)
        DISPATCH(0, range)
        DISPATCH(0, pruned)
        DISPATCH(0, line_test)
        DISPATCH(0, line_filler)
    }
    return false; /* a message of another service, or a record */
}

static void take(struct anti_entropy *entropy, const struct bus_message *frame)
{
    struct wire_message message;
    enum wire_verdict verdict = wire_decode(frame->body, &message);

    if (verdict != WIRE_OK)
        data_peers_strike(&entropy->peers, frame->from, STRIKE_MALFORMED,
                          wire_verdict_text(verdict));
    else if (!dispatch(entropy, frame, &message))
        data_peers_strike(&entropy->peers, frame->from, STRIKE_MALFORMED, wire_name(message.id));
}

bool peer_on_bus(void *arg, short)
{
    struct anti_entropy *entropy = arg;
    struct bus_message frame;

    for (uint32_t i = 0; i < BUS_BUDGET; i++) {
        switch (bus_receive(entropy->peers.bus, &frame)) {
        case BUS_NOTHING:
            return false;
        case BUS_REFUSED:
            break;
        case BUS_MESSAGE:
            take(entropy, &frame);
            block_fetcher_heard(&entropy->fetcher, frame.from);
            bus_message_release(&frame);
            break;
        }
    }
    return true;
}
