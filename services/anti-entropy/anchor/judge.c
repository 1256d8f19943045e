/* Decides whether this node signs another validator's proposal of an anchor. */
#include "services/anti-entropy/anchor/anchorer.h"

#include "common/platform/os/log.h"
#include "services/anti-entropy/merged/draft.h"

#define AHEAD_MAX_MS 60000u
/* Proofs show an anchor's time, so it may be older only by what its records take to merge. */
#define MERGED_BYTES_PER_MS 1000u
#define AGE_MAX_MS 60000u

static bool is_signed(const struct worker_config *config, const struct anchored *listed)
{
    for (uint32_t i = config->feed_keys.n; i-- > 0;) {
        const struct feed_key *known = &config->feed_keys.list[i];
        if (span_eq(log_text(known->author), listed->head.author) &&
            feed_head_verify(&config->chain, &known->key, listed->head_bytes) == FEED_OK)
            return true;
    }
    return false;
}

/* Closing loses records, so every validator has had its turn to propose a whole branch before. */
static bool may_list(const struct anchorer *anchorer, uint32_t proposer,
                     const struct anchored *listed)
{
    const struct merged_state *state = anchorer->state;
    const struct merged_feed *feed = merged_find(state, &listed->id);

    if (feed == NULL || feed->is_retired)
        return false;
    if ((listed->flags & ANCHORED_CLOSED) != 0 &&
        (feed->fork_at == 0 ||
         merged_now_ms(state) < feed->forked_ms + (uint64_t)state->config.n * ROUND_TURN_MS))
        return false;
    if ((listed->flags & ANCHORED_OLDEST) != 0 &&
        (feed->author != mark_at(merged_validators(state), proposer) || !feed->is_telemetry))
        return false;
    if ((listed->flags & ANCHORED_UNMOVED) == 0 &&
        ((feed->flags & ANCHORED_CLOSED) != 0 || listed->head.size <= feed->anchored_size))
        return false;
    return span_eq(listed->head_bytes, span_of(feed->head, feed->head_size)) ||
           is_signed(&state->config, listed);
}

static uint64_t size_after(const struct wire_feed_cut *cut, const struct merged_feed *feed)
{
    struct anchored listed;

    for (size_t cursor = 0; anchored_next(&cut->feeds, &cursor, &listed);)
        if (hash_eq(&listed.id, &feed->id) && (listed.flags & ANCHORED_UNMOVED) == 0)
            return listed.head.size;
    return feed->anchored_size;
}

struct horizon_facts judge_horizon_facts(struct anchorer *anchorer, const struct wire_feed_cut *cut)
{
    struct merged_state *state = anchorer->state;
    struct horizon_facts facts = {&state->base.is, merged_wall_ms(state), state->config.horizon_ms,
                                  UINT64_MAX};

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        const struct merged_feed *feed = state->feeds[i];
        if (feed->author != mark_at(merged_validators(state), state->config.self) ||
            !merged_has_news(feed))
            continue;
        const uint64_t size = size_after(cut, feed);
        if (size >= feed->size)
            continue;
        struct table_rows rows = merged_records(state, &feed->id, size, size + 1);
        struct wire_feed_record first;
        const bool is_read =
            rows.n > 0 && wire_decode_as(WIRE_feed_record, rows.at[0].bytes, &first) == WIRE_OK;
        const uint64_t left_ms = is_read ? feed_hlc_ms(first.hlc) : facts.base->horizon_ms;
        facts.own_left_ms = left_ms < facts.own_left_ms ? left_ms : facts.own_left_ms;
        table_rows_release(&rows);
    }
    return facts;
}

static const char *find_flaw(struct anchorer *anchorer, const struct anchor_copy *anchor)
{
    struct merged_state *state = anchorer->state;

    if (!hash_eq(&anchor->is.follows, &anchorer->follower->ledger.is.manifest) ||
        !hash_eq(&anchor->cut.base, &state->base.id))
        return "it follows another anchor";
    if (!span_eq(anchor->cut.validators, merged_validators(state)))
        return "it names other validators";
    const struct horizon_facts facts = judge_horizon_facts(anchorer, &anchor->cut);
    uint64_t age_max_ms = AGE_MAX_MS + 8 * state->draft_ms;
    for (uint32_t i = 0; i < state->n_feeds; i++)
        age_max_ms += state->feeds[i]->merged_room / MERGED_BYTES_PER_MS;
    if (anchor->is.time_ms > facts.now_ms + AHEAD_MAX_MS ||
        anchor->is.time_ms + age_max_ms < facts.now_ms)
        return "its time is far from this node's clock";
    if (anchor->cut.horizon_ms < horizon_lowest_ms(&facts) ||
        anchor->cut.horizon_ms > horizon_highest_ms(&facts, anchor->is.unanimous != 0))
        return "its horizon does not fit observation_horizon, or records that are left out";
    return NULL;
}

static enum judgement refuse(uint32_t peer, const char *reason)
{
    LOG_INFO("anchor_not_signed", F_U64("proposer", peer), F_STR("reason", reason));
    return JUDGED_BAD;
}

enum judgement judge_proposal(struct anchorer *anchorer, uint32_t peer, uint64_t *ret_author)
{
    struct merged_state *state = anchorer->state;
    const struct anchor_copy *anchor = &anchorer->peers[peer].proposal;
    struct anchored listed;
    bool may_come = false;

    *ret_author = draft_lacks(state, &anchor->cut, &may_come);
    if (may_come && merged_now_ms(state) < anchor->came_ms + MERGED_LACK_MS) {
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_HURRY});
        return JUDGED_EARLY;
    }
    const char *flaw =
        *ret_author != 0 ? "some of its records are not here" : find_flaw(anchorer, anchor);
    if (flaw != NULL)
        return refuse(peer, flaw);
    for (size_t cursor = 0; anchored_next(&anchor->cut.feeds, &cursor, &listed);) {
        *ret_author = mark_of(listed.head.author);
        if (!may_list(anchorer, peer, &listed))
            return refuse(peer, "it closes, retires or extends a feed without cause");
    }
    if (draft_confirms(state, anchor, ret_author))
        return JUDGED_GOOD;
    return refuse(peer, *ret_author != 0 ? "a feed has other records here"
                                         : "its state is not that of its records");
}
