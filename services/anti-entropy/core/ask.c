/* What this node requests, of whom, and what follows from answers and silence. */
#include "services/anti-entropy/core/exchange_state.h"

#include "common/pure/base/must.h"

constexpr unsigned ANSWER_MS = 2000;
/* A request for records must be served completely within this time, apart from the time in which
 * its peer is delivering. */
constexpr unsigned FETCH_MS = 5000;
#define ADVERTISED "records that it had advertised"

/* ---- one exchange ---- */

static void release_feeds(struct exchange *exchange, uint32_t peer)
{
    for (uint32_t i = 0; i < exchange->feeds.n; i++) {
        struct feed *feed = exchange->feeds.by_id[i];
        if (feed->is_asked && feed->asked_of == peer)
            feed->is_asked = false;
    }
}

static void stop(struct exchange *exchange, uint32_t peer)
{
    struct pull *pull = &exchange->pulls[peer];

    release_feeds(exchange, peer);
    pull->state = PULL_IDLE;
    pull->is_waiting = false;
    pull->is_useful = pull->is_late = false;
    pull->n_theirs = 0;
    pull->dispute.feed = nullptr;
}

static void give_up(struct exchange *exchange, uint32_t peer, enum strike_reason reason,
                    const char *what)
{
    exchange_accuse(exchange, peer, reason, what);
    stop(exchange, peer);
    exchange_hurry(exchange);
}

/* The peer has done no wrong, but another one may be of more use. */
static void turn_away(struct exchange *exchange, uint32_t peer)
{
    strikes_rest(&exchange->strikes, peer, exchange->input->now_ms);
    stop(exchange, peer);
    exchange_hurry(exchange);
}

static bool is_out(const struct exchange *exchange, uint32_t peer)
{
    return strikes_is_out(&exchange->strikes, peer, exchange->input->now_ms);
}

static void ask(struct exchange *exchange, uint32_t peer, const struct hash *after)
{
    struct pull *pull = &exchange->pulls[peer];
    const struct feeds_page page = {.after = *after};
    uint32_t n = feeds_collect(&exchange->feeds, &page, exchange->positions);
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_SEND, peer);

    pull->state = PULL_ASKED;
    pull->request = ++exchange->last_request;
    pull->deadline_ms = exchange->input->now_ms + ANSWER_MS;
    pull->after = *after;
    pull->digest = feed_digest(exchange->positions, n);
    action->message.id = WIRE_digest;
    action->message.digest = (struct wire_digest){
        .request = pull->request,
        .after = *after,
        .digest = pull->digest,
    };
}

/* The next peer that may be asked. They take turns, so that each is asked once in a round. */
void ask_somebody(struct exchange *exchange)
{
    static const struct hash from_the_first = {{0}};

    for (; exchange->n_untried > 0; exchange->n_untried--) {
        uint32_t peer = exchange->next_peer;
        exchange->next_peer = (exchange->next_peer + 1) % exchange->config.n;
        if (peer == exchange->config.self || exchange->pulls[peer].state != PULL_IDLE ||
            is_out(exchange, peer))
            continue;
        exchange->n_untried--;
        ask(exchange, peer, &from_the_first);
        return;
    }
}

void ask_unsent(struct exchange *exchange, uint32_t peer)
{
    bool was_question = exchange->pulls[peer].state == PULL_ASKED;

    stop(exchange, peer);
    if (was_question)
        ask_somebody(exchange);
    else
        exchange_hurry(exchange);
}

/* ---- wanting ---- */

/* Collects runs that the peer has and this node lacks, and that are not requested from another
 * peer. Marks them as requested. */
static uint32_t choose_runs(struct exchange *exchange, uint32_t peer, struct wire_feed_run *runs)
{
    struct pull *pull = &exchange->pulls[peer];
    struct feed_position *mine = exchange->positions;
    struct feed_position theirs[FRONTIER_HEADS_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < pull->n_theirs; i++) {
        struct feed *feed = feeds_find(&exchange->feeds, &pull->theirs[i].feed);
        if (feed == nullptr || feed->is_own || (feed->is_asked && feed->asked_of != peer) ||
            (pull->theirs[i].size > feed->edge.tree.n && believe_is_share_full(exchange, feed)))
            continue;
        if (feed->is_frozen)
            continue;
        mine[n] = feed->durable;
        mine[n].size = feed->edge.tree.n; /* records on their way need not come twice */
        theirs[n++] = pull->theirs[i];
    }
    uint32_t n_runs =
        feed_want((struct feed_list){mine, n}, (struct feed_list){theirs, n}, runs, WANT_RUNS_MAX);
    for (uint32_t i = 0; i < n_runs; i++) {
        struct feed *feed = feeds_find(&exchange->feeds, &runs[i].feed);
        feed->is_asked = true;
        feed->asked_of = peer;
    }
    return n_runs;
}

static void want(struct exchange *exchange, uint32_t peer, const struct wire_feed_run *runs,
                 uint32_t n)
{
    struct pull *pull = &exchange->pulls[peer];
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_SEND, peer);

    for (uint32_t i = 0; i < n; i++) {
        uint8_t *bytes = pull->run_bytes[i];
        size_t size = wire_encode(WIRE_feed_run, &runs[i], bytes, sizeof(pull->run_bytes[i]));
        MUST(size > 0);
        pull->runs[i] = span_of(bytes, size);
    }
    pull->state = PULL_FETCHING;
    pull->request = ++exchange->last_request;
    pull->deadline_ms = exchange->input->now_ms + FETCH_MS;
    pull->received = 0;
    pull->asked_ms = exchange->input->now_ms;
    pull->is_waiting = pull->is_late = false;
    action->message.id = WIRE_want;
    action->message.want = (struct wire_want){
        .request = pull->request,
        .credit = EXCHANGE_CREDIT,
        .runs = {.n = n, .items = pull->runs},
    };
}

/* The end of an exchange. What it brought may have been all: the next digest will say. */
static void finish(struct exchange *exchange, uint32_t peer)
{
    bool was_useful = exchange->pulls[peer].is_useful;

    stop(exchange, peer);
    if (was_useful)
        exchange_hurry(exchange);
    else
        exchange_calm(exchange);
}

/* Requests what is still missing of the peer's frontier, and then its next page. */
static void fetch(struct exchange *exchange, uint32_t peer)
{
    struct pull *pull = &exchange->pulls[peer];
    struct wire_feed_run runs[WANT_RUNS_MAX];

    pull->state = PULL_FETCHING;
    if (!exchange->input->has_room) {
        pull->is_waiting = true;
        pull->deadline_ms = exchange->input->now_ms + ANSWER_MS;
        return;
    }
    release_feeds(exchange, peer);
    uint32_t n = choose_runs(exchange, peer, runs);
    if (n > 0)
        want(exchange, peer, runs, n);
    else if (!hash_is_zero(&pull->next))
        ask(exchange, peer, &pull->next);
    else
        finish(exchange, peer);
}

void ask_go_on(struct exchange *exchange)
{
    for (uint32_t i = 0; i < exchange->config.n; i++)
        if (exchange->pulls[i].is_waiting)
            fetch(exchange, i);
}

/* ---- frontier ---- */

/* A head that is further than we are becomes the peer's position. */
static enum strike_reason note_head(struct exchange *exchange, struct pull *pull, struct span bytes)
{
    struct wire_feed_head head;
    struct feed *feed;
    enum strike_reason reason = believe_head(exchange, bytes, &head, &feed);

    if (reason != STRIKE_NONE || feed == nullptr || feed->is_damaged)
        return reason;
    feed->peer_sizes[pull - exchange->pulls] = head.size;
    const struct feed_position position = {.feed = feed->id, .size = head.size, .root = head.root};
    if (pull->n_theirs > 0 &&
        feed_id_cmp(&pull->theirs[pull->n_theirs - 1].feed, &position.feed) >= 0)
        return STRIKE_MALFORMED; /* in order of ids, each once */
    pull->theirs[pull->n_theirs++] = position;
    return STRIKE_NONE;
}

static bool note_heads(struct exchange *exchange, uint32_t from, const struct blobs *heads)
{
    size_t cursor = 0;
    struct span bytes;

    exchange->pulls[from].n_theirs = 0;
    while (blobs_next(heads, &cursor, &bytes)) {
        enum strike_reason reason = note_head(exchange, &exchange->pulls[from], bytes);
        if (reason != STRIKE_NONE) {
            give_up(exchange, from, reason, "head of a feed");
            return false;
        }
    }
    return true;
}

/* The peer has what this node had when it asked. If that has changed, the next answer tells. */
static void note_equal_sizes(struct exchange *exchange, uint32_t from)
{
    const struct pull *pull = &exchange->pulls[from];
    const struct feeds_page page = {.after = pull->after};
    const uint32_t n = feeds_collect(&exchange->feeds, &page, exchange->positions);
    const struct hash digest = feed_digest(exchange->positions, n);

    for (uint32_t i = 0; i < n && hash_eq(&digest, &pull->digest); i++)
        feeds_find(&exchange->feeds, &exchange->positions[i].feed)->peer_sizes[from] =
            exchange->positions[i].size;
}

static void on_equal(struct exchange *exchange, uint32_t from)
{
    note_equal_sizes(exchange, from);
    strikes_forgive(&exchange->strikes, from);
    exchange_note_met(exchange, from);
    stop(exchange, from);
    exchange->converged_ms = exchange->input->now_ms;
    exchange_calm(exchange);
}

/* Heads that have just moved there. */
static void on_announced(struct exchange *exchange, uint32_t from, const struct blobs *heads)
{
    struct pull *pull = &exchange->pulls[from];

    if (is_out(exchange, from))
        return;
    if (pull->state != PULL_IDLE) {
        exchange_hurry(exchange);
        return;
    }
    pull->next = (struct hash){{0}};
    if (note_heads(exchange, from, heads) && pull->n_theirs > 0)
        fetch(exchange, from);
}

void ask_on_frontier(struct exchange *exchange, const struct wire_frontier *frontier)
{
    uint32_t from = exchange->input->from;
    struct pull *pull = &exchange->pulls[from];

    if (frontier->request == 0) {
        on_announced(exchange, from, &frontier->heads);
        return;
    }
    if (pull->state != PULL_ASKED || frontier->request != pull->request)
        return;
    if (frontier->is_equal != 0) {
        on_equal(exchange, from);
        return;
    }
    if (!note_heads(exchange, from, &frontier->heads))
        return;
    pull->next = frontier->next;
    if (hash_is_zero(&pull->next))
        exchange_note_met(exchange, from);
    if (!hash_is_zero(&pull->next) && feed_id_cmp(&pull->next, &pull->after) <= 0)
        give_up(exchange, from, STRIKE_MALFORMED, "frontier pages that repeat");
    else
        fetch(exchange, from);
}

/* ---- chunks ---- */

static void want_from_the_first(struct exchange *exchange, uint32_t from)
{
    const struct dispute *dispute = &exchange->pulls[from].dispute;
    const struct wire_feed_run run = {dispute->feed->id, dispute->edge.tree.n + 1, dispute->size};

    want(exchange, from, &run, 1);
}

/* False, here and in take(): the exchange has taken another course. */
static bool take_disputed(struct exchange *exchange, uint32_t from, const struct wire_chunk *chunk)
{
    struct pull *pull = &exchange->pulls[from];

    pull->received += chunk->records.size;
    switch (dispute_take(exchange, &pull->dispute, chunk)) {
    case DISPUTE_OPEN:
        return true;
    case DISPUTE_FORK:
        pull->dispute.feed = nullptr;
        fetch(exchange, from);
        return false;
    case DISPUTE_UNDECIDED:
        turn_away(exchange, from);
        return false;
    case DISPUTE_LIE:
        break;
    }
    give_up(exchange, from, STRIKE_BAD_RECORDS, "records that their author did not sign");
    return false;
}

static bool is_wanted(const struct exchange *exchange, const struct feed *feed,
                      const struct wire_chunk *chunk)
{
    uint32_t from = exchange->input->from;

    return feed != nullptr && feed->is_asked && feed->asked_of == from &&
           chunk->from_seq == feed->edge.tree.n + 1 &&
           exchange->pulls[from].received <= EXCHANGE_CREDIT + CHUNK_ROOM_BYTES;
}

/* A late peer's chunk is of use if it continues a feed that no other peer has been asked for. */
static bool claim_late(struct exchange *exchange, struct feed *feed, const struct wire_chunk *chunk)
{
    if (feed == nullptr || feed->is_asked || feed->is_own || feed->is_frozen || feed->is_damaged ||
        chunk->from_seq != feed->edge.tree.n + 1 || believe_is_share_full(exchange, feed))
        return false;
    feed->is_asked = true;
    feed->asked_of = exchange->input->from;
    return true;
}

static bool take(struct exchange *exchange, uint32_t from, const struct wire_chunk *chunk)
{
    struct pull *pull = &exchange->pulls[from];
    struct feed *feed = feeds_find(&exchange->feeds, &chunk->feed);
    struct chunk_finding finding = {.reason = STRIKE_MALFORMED,
                                    .what = "chunk that was not requested"};

    pull->received += chunk->records.size;
    if (pull->is_late && !claim_late(exchange, feed, chunk))
        return true;
    if (is_wanted(exchange, feed, chunk))
        finding = believe_chunk(exchange, feed, chunk);
    if (finding.reason == STRIKE_NONE && !finding.is_unjudged) {
        pull->is_useful = true;
        feed->is_asked = !pull->is_late;
        return true;
    }
    if (finding.is_unjudged ||
        (finding.is_disputed && feed->edge.tree.n == feed->anchored.tree.n)) {
        turn_away(exchange, from);
    } else if (finding.is_disputed) {
        dispute_begin(&pull->dispute, feed);
        want_from_the_first(exchange, from);
    } else {
        give_up(exchange, from, finding.reason, finding.what);
    }
    return false;
}

static void on_last(struct exchange *exchange, uint32_t from, bool is_unreadable)
{
    struct pull *pull = &exchange->pulls[from];

    if (is_unreadable) {
        turn_away(exchange, from);
    } else if (pull->received == 0) {
        give_up(exchange, from, STRIKE_WITHHELD, ADVERTISED);
    } else if (pull->is_late) {
        finish(exchange, from);
    } else if (pull->dispute.feed != nullptr) {
        want_from_the_first(exchange, from);
    } else {
        strikes_forgive(&exchange->strikes, from);
        fetch(exchange, from);
    }
}

void ask_on_chunk(struct exchange *exchange, const struct wire_chunk *chunk)
{
    uint32_t from = exchange->input->from;
    struct pull *pull = &exchange->pulls[from];

    if (pull->state != PULL_FETCHING || pull->is_waiting || chunk->request != pull->request)
        return; /* of a request that was given up */
    bool is_disputed = pull->dispute.feed != nullptr;
    if (chunk->records.size > 0 && !(is_disputed ? take_disputed : take)(exchange, from, chunk))
        return;
    if (chunk->is_last != CHUNK_GOES_ON)
        on_last(exchange, from, chunk->is_last == CHUNK_UNREADABLE);
}

/* ---- silence ---- */

/* The time of a request for records stands still while they may be arriving. */
static void follow_sender(struct exchange *exchange, uint32_t peer)
{
    const struct senders *senders = &exchange->input->senders;
    const uint64_t now_ms = exchange->input->now_ms;
    struct pull *pull = &exchange->pulls[peer];
    const bool is_delivering = (senders->delivering & bit_u64(peer)) != 0;

    if (pull->state != PULL_FETCHING || pull->is_waiting || (senders->all & bit_u64(peer)) == 0 ||
        now_ms > pull->asked_ms + SENDER_MAX_MS ||
        (!is_delivering && pull->dispute.feed != nullptr))
        return;
    pull->deadline_ms =
        min_u64(pull->deadline_ms + now_ms - exchange->ticked_ms, now_ms + FETCH_MS);
    if (is_delivering || pull->is_late)
        return;
    pull->is_late = true;
    release_feeds(exchange, peer);
    exchange_hurry(exchange);
}

static void check_deadline(struct exchange *exchange, uint32_t peer)
{
    const struct pull *pull = &exchange->pulls[peer];

    follow_sender(exchange, peer);
    if (pull->state == PULL_IDLE || exchange->input->now_ms < pull->deadline_ms)
        return;
    if (pull->is_waiting)
        fetch(exchange, peer);
    else if (pull->state == PULL_ASKED)
        stop(exchange, peer); /* perhaps disconnected: no misbehaviour */
    else
        give_up(exchange, peer, pull->received == 0 ? STRIKE_WITHHELD : STRIKE_SLOW, ADVERTISED);
}

void ask_check_deadlines(struct exchange *exchange)
{
    for (uint32_t i = 0; i < exchange->config.n; i++)
        check_deadline(exchange, i);
    exchange->ticked_ms = exchange->input->now_ms;
}
