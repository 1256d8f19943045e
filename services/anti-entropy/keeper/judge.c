/* Decides whether this node signs another validator's proposal of an anchor. */
#include "common/platform/os/log.h"
#include "services/anti-entropy/keeper/keeper.h"

#define AHEAD_MAX_MS 60000u
/* Proofs show an anchor's time, so it may be older only by what its records take to merge. */
#define MERGED_BYTES_PER_MS 1000u
#define AGE_MAX_MS 60000u

static bool is_signed(const struct keeper_config *config, const struct anchored *listed)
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
static bool may_list(const struct keeper *keeper, uint32_t proposer, const struct anchored *listed)
{
    const struct kept_feed *feed = keeper_find(keeper, &listed->id);

    if (feed == NULL || feed->is_retired)
        return false;
    if ((listed->flags & ANCHORED_CLOSED) != 0 &&
        (feed->fork_at == 0 ||
         keeper_now_ms(keeper) < feed->forked_ms + (uint64_t)keeper->config.n * ROUND_TURN_MS))
        return false;
    if ((listed->flags & ANCHORED_OLDEST) != 0 &&
        (feed->author != mark_at(keeper_validators(keeper), proposer) || !feed->is_telemetry))
        return false;
    if ((listed->flags & ANCHORED_UNMOVED) == 0 &&
        ((feed->flags & ANCHORED_CLOSED) != 0 || listed->head.size <= feed->anchored_size))
        return false;
    return span_eq(listed->head_bytes, span_of(feed->head, feed->head_size)) ||
           is_signed(&keeper->config, listed);
}

static uint64_t size_after(const struct wire_feed_cut *cut, const struct kept_feed *feed)
{
    struct anchored listed;

    for (size_t cursor = 0; anchored_next(&cut->feeds, &cursor, &listed);)
        if (hash_eq(&listed.id, &feed->id) && (listed.flags & ANCHORED_UNMOVED) == 0)
            return listed.head.size;
    return feed->anchored_size;
}

struct horizon_facts judge_horizon_facts(struct keeper *keeper, const struct wire_feed_cut *cut)
{
    struct horizon_facts facts = {&keeper->base.is, keeper_wall_ms(keeper),
                                  keeper->config.horizon_ms, UINT64_MAX};

    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        const struct kept_feed *feed = keeper->feeds[i];
        if (feed->author != mark_at(keeper_validators(keeper), keeper->config.self) ||
            !propose_has_news(feed))
            continue;
        const uint64_t size = size_after(cut, feed);
        if (size >= feed->size)
            continue;
        struct table_rows rows = live_records(keeper, &feed->id, size, size + 1);
        struct wire_feed_record first;
        const bool is_read =
            rows.n > 0 && wire_decode_as(WIRE_feed_record, rows.at[0].bytes, &first) == WIRE_OK;
        const uint64_t left_ms = is_read ? feed_hlc_ms(first.hlc) : facts.base->horizon_ms;
        facts.own_left_ms = left_ms < facts.own_left_ms ? left_ms : facts.own_left_ms;
        table_rows_release(&rows);
    }
    return facts;
}

static const char *find_flaw(struct keeper *keeper, const struct anchor_copy *anchor)
{
    if (!hash_eq(&anchor->is.follows, &keeper->ledger.is.manifest) ||
        !hash_eq(&anchor->cut.base, &keeper->base.id))
        return "it follows another anchor";
    if (!span_eq(anchor->cut.validators, keeper_validators(keeper)))
        return "it names other validators";
    const struct horizon_facts facts = judge_horizon_facts(keeper, &anchor->cut);
    uint64_t age_max_ms = AGE_MAX_MS + 8 * keeper->draft_ms;
    for (uint32_t i = 0; i < keeper->n_feeds; i++)
        age_max_ms += keeper->feeds[i]->merged_room / MERGED_BYTES_PER_MS;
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

enum judgement judge_proposal(struct keeper *keeper, uint32_t peer, uint64_t *ret_author)
{
    const struct anchor_copy *anchor = &keeper->peers[peer].proposal;
    struct anchored listed;
    bool may_come = false;

    *ret_author = draft_lacks(keeper, &anchor->cut, &may_come);
    if (may_come && keeper_now_ms(keeper) < anchor->came_ms + KEEPER_LACK_MS) {
        keeper_emit(keeper, (struct note){.kind = NOTE_HURRY});
        return JUDGED_EARLY;
    }
    const char *flaw =
        *ret_author != 0 ? "some of its records are not here" : find_flaw(keeper, anchor);
    if (flaw != NULL)
        return refuse(peer, flaw);
    for (size_t cursor = 0; anchored_next(&anchor->cut.feeds, &cursor, &listed);) {
        *ret_author = mark_of(listed.head.author);
        if (!may_list(keeper, peer, &listed))
            return refuse(peer, "it closes, retires or extends a feed without cause");
    }
    if (draft_confirms(keeper, anchor, ret_author))
        return JUDGED_GOOD;
    return refuse(peer, *ret_author != 0 ? "a feed has other records here"
                                         : "its state is not that of its records");
}
