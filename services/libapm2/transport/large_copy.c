/* Tracks the one copy of a large bundle that is in transit, so that panel.c does not send a second
 * one too early. */
#include "services/libapm2/transport/large_copy.h"

#include "services/libapm2/base/peer_set.h"

/* Each extension of the wait gives the nodes this time, plus the link's allowance, to reply. */
constexpr unsigned ANSWER_MS = 2000;
/* Once the copy has arrived, all peers are asked by id at this interval. */
constexpr unsigned ROUND_MS = 500;

static void extend_wait(struct large_copy *copy)
{
    const struct round_trip trip = link_round_trip(copy->link);

    copy->until_ms = io_now_ms() + ANSWER_MS + round_trip_allowance_ms(&trip);
    copy->acceptors = 0;
}

void large_copy_sent(struct large_copy *copy, const struct link *link, uint64_t size)
{
    if (size < LARGE_COPY_BYTES_MIN)
        return;
    *copy = (struct large_copy){
        .link = link, .end_bytes = client_traffic(link->client)->upload.to, .sent_ms = io_now_ms()};
    extend_wait(copy);
}

/* The wait is extended when the copy's receiver first accepts it, and whenever f + 1 peers have
 * accepted the bundle anew. A refusal or an expiry from the receiver ends the wait. After the
 * receiver's outcome, the wait lasts at most as long again as the bundle has taken so far. */
void large_copy_hear(struct large_copy *copy, const struct link *from,
                     const struct apm2_reply *reply, uint32_t n_needed)
{
    if (copy->link == nullptr)
        return;
    if (reply->kind == APM2_ACCEPTED) {
        copy->acceptors |= peer_bit(from->peer);
        if (peer_set_count(copy->acceptors) >= n_needed ||
            (from == copy->link && !copy->has_arrived))
            extend_wait(copy);
    } else if (from == copy->link && reply->kind == APM2_OUTCOME && reply->height != 0) {
        copy->until_ms = min_u64(copy->until_ms, 2 * io_now_ms() - copy->sent_ms);
    } else if (from == copy->link) {
        copy->link = nullptr;
    }
    copy->has_arrived |= from == copy->link;
}

bool large_copy_is_awaited(struct large_copy *copy)
{
    const struct link *link = copy->link;

    /* Waiting is pointless if the connection has broken since the copy was sent, or if the copy is
     * still being uploaded to a node that is much slower than another. */
    if (link == nullptr || !link_is_up(link) || link->changed_ms > copy->sent_ms ||
        (link->is_outpaced && link->up.is_moving && !copy->has_arrived))
        return false;
    if (!copy->has_arrived && link->up.is_delivering &&
        client_traffic(link->client)->upload.at < copy->end_bytes)
        extend_wait(copy);
    return io_now_ms() < copy->until_ms;
}

/* During the upload each other node is asked only once, because a node that was asked sends the
 * outcome as soon as it has one. */
bool large_copy_asks(struct large_copy *copy, const struct link *link)
{
    if (copy->has_arrived && io_now_ms() >= copy->round_ms) {
        copy->round_ms = io_now_ms() + ROUND_MS;
        copy->asked = 0;
    }
    if (!link_is_up(link) || peer_set_has(copy->asked, link->peer) ||
        (link == copy->link && !copy->has_arrived))
        return false;
    copy->asked |= peer_bit(link->peer);
    return true;
}
