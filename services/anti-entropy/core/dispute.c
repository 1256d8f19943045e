/*
 * Records that their author signed, but that do not continue what is here. Who is wrong?
 *
 * The peer is asked for its records from the first one on. If they reach heads that the author
 * signed, and had another root where this node stands, then the author signed two histories, and
 * the peer is honest. Without this, one such author could set all honest nodes against one another.
 */
#include "services/anti-entropy/core/exchange_state.h"

void dispute_begin(struct dispute *dispute, struct feed *feed)
{
    dispute->feed = feed;
    dispute->size = feed->edge.tree.n;
    dispute->root = merkle_frontier_root(&feed->edge.tree);
    dispute->is_other = false;
    dispute->is_from_anchor = feed->anchored.tree.n > 0 && feed->anchored.tree.n <= dispute->size;
    if (dispute->is_from_anchor)
        dispute->edge = feed->anchored;
    else
        feed_edge_init(&dispute->edge);
}

/* Follows the chunk's records to its head, and looks at the root where this node stands. */
static enum feed_verdict follow(struct dispute *dispute, const struct wire_feed_head *head,
                                struct span records)
{
    struct wire_feed_record record;
    size_t cursor = 0;
    struct span bytes;

    while (feed_records_next(records, &cursor, &bytes)) {
        enum feed_verdict verdict = feed_edge_take(&dispute->edge, head, bytes, &record);
        if (verdict != FEED_OK)
            return verdict;
        if (dispute->edge.tree.n == dispute->size) {
            struct hash root = merkle_frontier_root(&dispute->edge.tree);
            dispute->is_other = !hash_eq(&root, &dispute->root);
        }
    }
    return cursor == records.size ? feed_edge_reaches(&dispute->edge, head) : FEED_MALFORMED;
}

enum dispute_verdict dispute_take(struct exchange *exchange, struct dispute *dispute,
                                  const struct wire_chunk *chunk)
{
    struct wire_feed_head head;
    struct feed *feed;

    if (!hash_eq(&chunk->feed, &dispute->feed->id) || chunk->from_seq != dispute->edge.tree.n + 1 ||
        believe_head(exchange, chunk->head, &head, &feed) != STRIKE_NONE || feed != dispute->feed ||
        follow(dispute, &head, chunk->records) != FEED_OK)
        /* An honest peer may still have the branch that the anchor did not choose. */
        return dispute->is_from_anchor || dispute->feed->closed_at != 0 ? DISPUTE_UNDECIDED
                                                                        : DISPUTE_LIE;
    if (dispute->edge.tree.n < dispute->size)
        return DISPUTE_OPEN;
    if (!dispute->is_other)
        return DISPUTE_LIE; /* so the records that came first were not the author's */
    if (feed->durable.fork_at == 0 && exchange_can_act(exchange)) {
        feed_mark_fork(&exchange->feeds, feed, dispute->size);
        struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_FORK, 0);
        action->feed = feed;
        action->other_head = chunk->head;
    }
    return DISPUTE_FORK;
}
