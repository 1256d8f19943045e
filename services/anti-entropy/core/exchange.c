/* One step: the input's handler, and what all handlers use. */
#include "services/anti-entropy/core/exchange_state.h"

#include "common/pure/base/must.h"

constexpr unsigned HURRY_MS = 50;
#define NEVER UINT64_MAX
/* At the end of the list stay places for what a step must do. */
#define ACTIONS_ABOUT_FEEDS_MAX (EXCHANGE_ACTIONS_MAX - 3u * VALIDATORS_MAX)

void exchange_init(struct exchange *exchange, const struct exchange_config *config)
{
    exchange->config = *config;
    exchange->period_ms = EXCHANGE_PERIOD_MIN_MS;
    exchange->announce_ms = NEVER;
    exchange->random = config->seed | 1;
}

void exchange_follow(struct exchange *exchange, const struct exchange_config *config)
{
    for (uint32_t i = config->n; i < exchange->config.n; i++) {
        exchange->pulls[i] = (struct pull){.state = PULL_IDLE};
        exchange->servings[i].is_active = false; /* a read for it may be under way */
        exchange->strikes.peers[i] = (struct strike_card){.n = 0};
    }
    exchange->config = *config;
    exchange->next_peer %= config->n;
}

/* ---- actions ---- */

struct exchange_action *exchange_do(struct exchange *exchange, enum exchange_action_kind kind,
                                    uint32_t peer)
{
    struct exchange_actions *actions = exchange->actions;

    MUST(actions->n < EXCHANGE_ACTIONS_MAX);
    struct exchange_action *action = &actions->list[actions->n++];
    *action = (struct exchange_action){.kind = kind, .peer = peer};
    return action;
}

bool exchange_can_act(const struct exchange *exchange)
{
    return exchange->actions->n < ACTIONS_ABOUT_FEEDS_MAX;
}

void exchange_accuse(struct exchange *exchange, uint32_t peer, enum strike_reason reason,
                     const char *what)
{
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_ACCUSE, peer);

    action->accuse.reason = reason;
    action->accuse.what = what;
    strikes_add(&exchange->strikes, peer, reason, exchange->input->now_ms);
}

/* ---- time ---- */

static uint64_t jitter(struct exchange *exchange, uint64_t ms)
{
    exchange->random ^= exchange->random << 13;
    exchange->random ^= exchange->random >> 7;
    exchange->random ^= exchange->random << 17;
    return ms - ms / 4 + exchange->random % (ms / 2 + 1);
}

void exchange_hurry(struct exchange *exchange)
{
    uint64_t soon_ms = exchange->input->now_ms + HURRY_MS;

    exchange->period_ms = EXCHANGE_PERIOD_MIN_MS;
    exchange->n_quiet = 0;
    if (exchange->due_ms > soon_ms)
        exchange->due_ms = soon_ms;
}

void exchange_calm(struct exchange *exchange)
{
    uint64_t longer_ms = exchange->period_ms * 2;

    if (++exchange->n_quiet < exchange->config.n - 1)
        return;
    exchange->n_quiet = 0;
    exchange->period_ms = longer_ms < EXCHANGE_PERIOD_MAX_MS ? longer_ms : EXCHANGE_PERIOD_MAX_MS;
}

/* ---- this node's own feeds ---- */

void exchange_note_met(struct exchange *exchange, uint32_t peer)
{
    exchange->met |= UINT64_C(1) << peer;
}

bool exchange_may_write(const struct exchange *exchange)
{
    return exchange->has_met_all;
}

/* Somebody may have more of them. A node that is started again and again while another one is away
 * must not use up all places. */
static void leave_own_feeds(struct exchange *exchange)
{
    struct feeds *feeds = &exchange->feeds;
    const struct span self = exchange->config.authors[exchange->config.self].name;

    if (feeds_of(feeds, self) >= FEEDS_RENEWED_MAX)
        return;
    for (uint32_t i = 0; i < feeds->n; i++)
        feeds->by_id[i]->is_own = false;
}

static void meet(struct exchange *exchange)
{
    const struct exchange_config *config = &exchange->config;
    uint32_t n_others = config->n - (config->self < config->n);

    if (exchange->began_ms == 0)
        exchange->began_ms = exchange->input->now_ms;
    if (exchange->has_met_all)
        return;
    exchange->has_met_all = (uint32_t)__builtin_popcountll(exchange->met) >= n_others;
    if (exchange->has_met_all || exchange->input->now_ms < exchange->began_ms + EXCHANGE_MEET_MS)
        return;
    leave_own_feeds(exchange);
    exchange->has_met_all = true;
}

/* ---- damaged feeds ---- */

bool exchange_may_forget(const struct exchange *exchange, const struct feed *feed,
                         uint64_t since_ms)
{
    /* Digests may never be equal: a damaged feed does not grow here, or another one is forked. Of a
     * forked feed, a peer's head may be that of the other history. */
    bool is_shown = feed->shown_ms > since_ms && feed->shown_size >= feed->durable.size &&
                    (feed->durable.fork_at == 0 || feed->is_damaged);
    bool is_elsewhere = exchange->converged_ms > since_ms || is_shown;

    return is_elsewhere && feed->moving == nullptr && !feed->is_asked &&
           feed->edge.tree.n == feed->durable.size;
}

void exchange_refetch(struct exchange *exchange, struct feed *feed, const struct feed_edge *edge,
                      struct span head)
{
    if (feed->durable.size > feed->mend_until)
        feed->mend_until = feed->durable.size;
    feed_set_back(&exchange->feeds, feed, edge, head);
    exchange->period_ms = EXCHANGE_PERIOD_MIN_MS;
    exchange->n_quiet = 0;
    exchange->due_ms = 0;
}

void exchange_forget(struct exchange *exchange, struct feed *feed)
{
    struct feed_edge none;

    feed_edge_init(&none);
    exchange_refetch(exchange, feed, &none, span_of(nullptr, 0));
}

/* ---- the step ---- */

static void on_tick(struct exchange *exchange)
{
    uint64_t now_ms = exchange->input->now_ms;

    meet(exchange);

    if (now_ms >= exchange->announce_ms) {
        exchange->announce_ms = NEVER;
        answer_unasked(exchange);
    }
    ask_check_deadlines(exchange);
    if (now_ms < exchange->due_ms || !exchange->input->is_store_up)
        return;
    exchange->due_ms =
        now_ms + (exchange->has_met_all ? jitter(exchange, exchange->period_ms) : HURRY_MS);
    exchange->n_untried = exchange->config.n;
    ask_somebody(exchange);
}

uint64_t exchange_deadline_ms(const struct exchange *exchange, bool is_store_up)
{
    uint64_t first = exchange->announce_ms;

    if (is_store_up && exchange->due_ms < first)
        first = exchange->due_ms;
    for (uint32_t i = 0; i < exchange->config.n; i++)
        if (exchange->pulls[i].state != PULL_IDLE && exchange->pulls[i].deadline_ms < first)
            first = exchange->pulls[i].deadline_ms;
    return first;
}

static void on_written(struct exchange *exchange)
{
    struct feed *feed = exchange->input->written.feed;

    feed_settle(&exchange->feeds, feed, exchange->input->written.edge,
                exchange->input->written.head);
    if (feed->is_own && exchange->announce_ms == NEVER)
        exchange->announce_ms = exchange->input->now_ms;
    ask_go_on(exchange);
}

void exchange_step(struct exchange *exchange, const struct exchange_input *input,
                   struct exchange_actions *ret_actions)
{
    exchange->input = input;
    exchange->actions = ret_actions;
    ret_actions->n = 0;
    switch (input->kind) {
    case EXCHANGE_TICK:
        on_tick(exchange);
        break;
    case EXCHANGE_DIGEST:
        answer_digest(exchange, input->digest);
        break;
    case EXCHANGE_FRONTIER:
        ask_on_frontier(exchange, input->frontier);
        break;
    case EXCHANGE_WANT:
        answer_want(exchange, input->want);
        break;
    case EXCHANGE_CHUNK:
        ask_on_chunk(exchange, input->chunk);
        break;
    case EXCHANGE_UNSENT:
        ask_unsent(exchange, input->from);
        break;
    case EXCHANGE_WRITTEN:
        on_written(exchange);
        break;
    case EXCHANGE_READ:
        answer_take_read(exchange);
        break;
    case EXCHANGE_IMPORT:
        believe_import(exchange, input->chunk);
        break;
    case EXCHANGE_HURRY:
        exchange_hurry(exchange);
        break;
    }
    exchange->input = nullptr;
    exchange->actions = nullptr;
}
