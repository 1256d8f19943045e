/* Heads and records from peers: the cheapest checks first. */
#include "services/anti-entropy/core/exchange_state.h"

/* An author's entries in the state, which holds those of its evidence and governance too. */
constexpr unsigned STATE_SHARES_MAX = 4;

/* ---- heads ---- */

/* A head of our own feed that the database did not have at the start, and that is older than all
 * that we have signed since: we signed it before the database was restored. Its holder takes no
 * more of the feed, and we would never see two roots of one size, as we are ahead. */
static bool is_lost_head(const struct feed *feed, const struct wire_feed_head *head)
{
    return feed->is_own && head->size > feed->loaded_size && head->size < feed->durable.size &&
           head->hlc_max < feed->resumed_hlc;
}

static bool is_other_history(const struct feed *feed, const struct wire_feed_head *head)
{
    return (head->size == feed->durable.size && !hash_eq(&head->root, &feed->durable.root)) ||
           is_lost_head(feed, head);
}

/* Two signed roots of one size: the author forked the feed. Nothing beyond it is requested. */
static void check_fork(struct exchange *exchange, struct feed *feed,
                       const struct wire_feed_head *head, struct span bytes)
{
    if (feed->is_damaged || feed->is_frozen || feed->durable.fork_at != 0 ||
        head->size <= feed->anchored.tree.n || !is_other_history(feed, head) ||
        !exchange_can_act(exchange))
        return;
    feed_mark_fork(&exchange->feeds, feed, head->size);
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_FORK, 0);
    action->feed = feed;
    action->other_head = bytes;
}

/* Heads are announced only when durable, so no peer can have more of our own feed than we do,
 * unless our database was restored from a backup. Then we continue in a new incarnation and fetch
 * the rest. */
static void check_own(struct exchange *exchange, struct feed *feed,
                      const struct wire_feed_head *head)
{
    if (!feed->is_own || head->size <= feed->edge.tree.n || !exchange_can_act(exchange))
        return;
    feed->is_own = false;
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_SEAL, 0);
    action->feed = feed;
    action->others_have = head->size;
}

static const struct exchange_author *find_author(const struct exchange *exchange, struct span name)
{
    for (uint32_t i = 0; i < exchange->config.n; i++)
        if (span_eq(exchange->config.authors[i].name, name))
            return &exchange->config.authors[i];
    return nullptr;
}

static bool is_by(const struct exchange *exchange, const struct exchange_author *author,
                  struct span head)
{
    return author != nullptr && head.size > 0 &&
           feed_head_verify(&exchange->config.chain, &author->key, head) == FEED_OK;
}

static struct span newest_head(const struct feed *feed)
{
    return feed->edge_head_size > 0 ? span_of(feed->edge_head, feed->edge_head_size)
                                    : span_of(feed->head, feed->head_size);
}

/* Records outlive the key that signed them. But that key may be stolen, so it cannot add to a feed
 * that has gone on with the present one. */
static bool is_by_former_key(const struct exchange *exchange, const struct feed *feed,
                             struct span name, struct span head)
{
    const struct feed_keys *ever = exchange->config.ever;
    const struct exchange_author *present = find_author(exchange, name);

    for (uint32_t i = 0; ever != nullptr && i < ever->n; i++) {
        const char *id = ever->list[i].author;
        const struct exchange_author former = {span_of(id, strlen(id)), ever->list[i].key};
        if (span_eq(former.name, name) && is_by(exchange, &former, head))
            return feed == nullptr || !is_by(exchange, present, newest_head(feed));
    }
    return false;
}

static bool is_news(const struct feed *feed, const struct wire_feed_head *head)
{
    return feed == nullptr || head->size > feed->durable.size || is_other_history(feed, head);
}

enum strike_reason believe_head(struct exchange *exchange, struct span bytes,
                                struct wire_feed_head *ret_head, struct feed **ret_feed)
{
    const struct exchange_config *config = &exchange->config;

    *ret_feed = nullptr;
    if (feed_head_decode(bytes, ret_head) != FEED_OK)
        return STRIKE_MALFORMED;
    const struct exchange_author *author = find_author(exchange, ret_head->author);
    if (ret_head->key_epoch > config->epoch)
        return STRIKE_NONE; /* of an epoch that is new here */
    const struct feed_name name = feed_head_name(ret_head);
    struct hash id = feed_id(&name);
    struct feed *feed = feeds_find(&exchange->feeds, &id);
    if (feed == nullptr && !feeds_have_room(&exchange->feeds, ret_head->author))
        return STRIKE_NONE; /* it would be news, and cost a check, however often it came */
    if (feed != nullptr ? feed->closed_at != 0 && ret_head->size >= feed->closed_at
                        : feeds_is_retired(&exchange->feeds, &name))
        return STRIKE_NONE; /* the peer has yet to learn of an anchor */
    if (is_news(feed, ret_head)) {
        if (!is_by(exchange, author, bytes) &&
            !is_by_former_key(exchange, feed, ret_head->author, bytes))
            return author == nullptr || ret_head->key_epoch < config->epoch
                       ? STRIKE_NONE /* this node may have yet to learn of the key */
                       : STRIKE_BAD_SIGNATURE;
        feed = feeds_add(&exchange->feeds, &name);
        check_fork(exchange, feed, ret_head, bytes);
        check_own(exchange, feed, ret_head);
    }
    if (ret_head->size >= feed->durable.size) {
        feed->shown_size = ret_head->size;
        feed->shown_ms = exchange->input->now_ms;
    }
    *ret_feed = feed;
    return STRIKE_NONE;
}

/* ---- chunks ---- */

bool believe_is_share_full(struct exchange *exchange, struct feed *feed)
{
    struct feed_name name = feed_name_of(feed);
    enum feed_share share = feed_share_of(name.space);
    const uint64_t max = feed_share_bytes(share, exchange->input->share_max);
    /* An honest author adds no value beyond its share, but still has to carry removals. */
    bool is_beyond =
        feed->edge.tree.n >= feed->mend_until &&
        (feeds_share_used(&exchange->feeds, name.author, share) >= max ||
         (share == SHARE_TELEMETRY &&
          feeds_load_of(&exchange->feeds, name.author).state_bytes / STATE_SHARES_MAX >= max));

    if (is_beyond && !feed->is_beyond_share && exchange_can_act(exchange)) {
        exchange_do(exchange, EXCHANGE_DO_REFUSE, 0)->feed = feed;
        feed->is_beyond_share = true;
    }
    if (!is_beyond)
        feed->is_beyond_share = false;
    return is_beyond;
}

/* What of a wrong chunk can be the author's doing: its records may be signed, but follow others
 * than those that are here. */
static struct chunk_finding find_fault(const struct feed *feed, enum feed_verdict verdict)
{
    bool is_of_history = verdict == FEED_WRONG_ROOT || verdict == FEED_CLOCK;

    return (struct chunk_finding){
        .reason = verdict == FEED_MALFORMED ? STRIKE_MALFORMED : STRIKE_BAD_RECORDS,
        .what = feed_verdict_text(verdict),
        .is_disputed = is_of_history && feed->edge.tree.n > 0,
    };
}

/* Under older rules, a peer of a released version would blame this node for passing them on. */
static bool is_of_later_rules(const struct exchange *exchange, struct span records)
{
    struct wire_feed_record record;
    struct span bytes;

    for (size_t cursor = 0;
         !exchange->config.has_reports && feed_records_next(records, &cursor, &bytes);)
        if (wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK &&
            feed_needs_reports(record.kind, record.key))
            return true;
    return !exchange->config.has_reports && records.size > 2u * CHUNK_BYTES_MAX;
}

struct chunk_finding believe_chunk(struct exchange *exchange, struct feed *feed,
                                   const struct wire_chunk *chunk)
{
    struct chunk_finding finding = {.what = "head of a chunk"};
    uint64_t first_seq = feed->edge.tree.n + 1;
    struct wire_feed_head head;
    struct feed *of_head;
    uint32_t n;

    finding.reason = believe_head(exchange, chunk->head, &head, &of_head);
    if (finding.reason == STRIKE_NONE && of_head == nullptr)
        return (struct chunk_finding){.is_unjudged = true};
    if (finding.reason == STRIKE_NONE && of_head != feed)
        finding.reason = STRIKE_MALFORMED;
    if (finding.reason != STRIKE_NONE)
        return finding;
    struct feed_edge edge = feed->edge;
    enum feed_verdict verdict = feed_edge_take_chunk(&edge, &head, chunk->records, &n);
    if (verdict != FEED_OK)
        return find_fault(feed, verdict);
    if (is_of_later_rules(exchange, chunk->records))
        return (struct chunk_finding){.is_unjudged = true};
    feed->edge = edge;
    memcpy(feed->edge_head, chunk->head.data, chunk->head.size);
    feed->edge_head_size = chunk->head.size;
    if (edge.tree.n > feed->mend_until)
        feed->bytes += feed_room(chunk->records.size, n);
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_WRITE, 0);
    action->feed = feed;
    action->write.first_seq = first_seq;
    action->write.n = n;
    action->write.records = chunk->records;
    action->write.head = chunk->head;
    return finding;
}

void believe_import(struct exchange *exchange, const struct wire_chunk *chunk)
{
    struct wire_chunk rest = *chunk;
    struct wire_feed_head head;
    struct feed *feed;
    struct span known;
    size_t cursor = 0;

    if (believe_head(exchange, chunk->head, &head, &feed) != STRIKE_NONE || feed == nullptr ||
        feed->is_own || feed->is_asked || feed->is_damaged || head.size <= feed->edge.tree.n)
        return;
    while (rest.from_seq <= feed->edge.tree.n && feed_records_next(chunk->records, &cursor, &known))
        rest.from_seq++;
    rest.records = span_of(chunk->records.data + cursor, chunk->records.size - cursor);
    (void)believe_chunk(exchange, feed, &rest);
}
