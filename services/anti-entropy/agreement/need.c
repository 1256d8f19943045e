/* Tests the reasons for an anchor in the order of their urgency. docs/reference/observations.md
 * lists them for operators. */
#include "services/anti-entropy/agreement/need.h"

#include "services/anti-entropy/agreement/choice.h"

/* Unanchored records cause an immediate anchor only above this size. Otherwise a tiny
 * `history_bytes_max` would cause an anchor for every write. */
#define FILLING_BYTES_MIN (256u * KIB)
/* Urgent reasons, such as refused writes, wait after the last anchor for SHORT_GAP_MS plus
 * SHORT_DUTY times the duration of a draft. That leaves the worker most of its time for other
 * work. */
constexpr unsigned SHORT_GAP_MS = 5000;
constexpr unsigned SHORT_DUTY = 8;
/* A pruned anchor is replaced once the base is this old, or sooner if a client asks for a proof. */
constexpr unsigned PRUNED_GAP_MS = 30000;
/* After the set of joint namespaces changes, the anchor waits this long, so that it can include the
 * records that were written before the change. */
constexpr unsigned SWITCH_DELAY_MS = 1000;
/* How often the wait between unsuccessful anchors may double. */
constexpr unsigned DOUBLINGS_MAX = 16;

/* True if at least `gap_ms` have passed since this node adopted its last anchor. */
static bool is_base_older_than(const struct anchor_view *view, uint64_t gap_ms)
{
    return view->now_ms >= view->adopted_ms + gap_ms;
}

static uint64_t short_gap_ms(const struct anchor_view *view)
{
    return SHORT_GAP_MS + SHORT_DUTY * view->draft_ms;
}

/* True if an anchor would help to free storage. A node can delete records only after they are
 * anchored, and the horizon cannot move before the first anchor exists. */
static bool needs_room(const struct anchor_view *view)
{
    uint64_t own_bytes = 0;

    for (uint32_t i = 0; i < view->n_feeds; i++)
        if (view->feeds[i].author == view_own_hash64(view) && view->feeds[i].is_telemetry)
            own_bytes += view->feeds[i].unanchored_bytes;
    /* If this node's unanchored records fill half of the allowed history, anchor at once. */
    if (own_bytes > view->history_bytes_max / 2 && own_bytes > FILLING_BYTES_MIN)
        return true;
    if (!view->is_short_of_room || !is_base_older_than(view, short_gap_ms(view)))
        return false;
    /* A write was refused. An eighth of the allowed history is then worth an anchor, provided that
     * a retention makes the node delete anchored records. */
    return view->base->number == 0 ||
           (view->drops_history && own_bytes > view->history_bytes_max / 8);
}

/* True if the ledger lists other joint namespaces than the base. The merge learns of such a change
 * only from a sealed cut. */
static bool has_joint_set_changed(const struct anchor_view *view)
{
    return view->is_current && view->needs_sealed_cuts &&
           view->now_ms >= view->joint_ms + SWITCH_DELAY_MS &&
           !span_eq(space_set_span(&view->joint.all), space_set_span(&view->base_joint));
}

/* True if proofs cannot use the ledger's newest anchor. An unsealed cut would reveal the names of
 * other namespaces, and a pruned anchor has no record left to show. */
static bool needs_anchor_for_proofs(const struct anchor_view *view)
{
    if (view->needs_sealed_cuts && view->ledger_number > 0 && !view->is_ledger_sealed)
        return true;
    return view->is_ledger_pruned &&
           (is_base_older_than(view, PRUNED_GAP_MS) || is_base_older_than(view, view->interval_ms));
}

/* True if unanchored records may be signed by a key that future validators cannot learn.
 *
 * A disaster recovery installs validators' cards without writing them to the ledger. After such a
 * card is replaced, a validator that joins later has no source for its feed key, and cannot verify
 * the records. It can still fetch their effect as part of an anchored state. This test takes any
 * head from an earlier epoch as possibly signed by such a key. */
static bool has_former_key_records(const struct anchor_view *view)
{
    struct wire_feed_head head;

    for (uint32_t i = 0; view->has_unlisted_key && i < view->n_feeds; i++)
        if (view->feeds[i].has_new_records &&
            feed_head_decode(view->feeds[i].head, &head) == FEED_OK && head.key_epoch < view->epoch)
            return true;
    return false;
}

static bool needs_former_key_anchor(struct anchor_need *need, const struct anchor_view *view)
{
    if (has_former_key_records(view))
        return is_base_older_than(view, short_gap_ms(view) << need->n_missed);
    need->n_missed = 0;
    return false;
}

/* Returns the lowest horizon at which something would expire. `view->expiry_ms` covers only
 * anchored rows. When storage is short, the rows from unanchored records matter too. Those are
 * assumed to expire once the horizon reaches the time when the first such record was seen. */
static uint64_t first_expiry_ms(const struct anchor_need *need, const struct anchor_view *view)
{
    if (!view->is_short_of_room || need->new_records_ms == 0)
        return view->expiry_ms;
    /* Convert that monotonic time to the wall clock, which horizons use. */
    const uint64_t records_wall_ms = view->wall_ms - (view->now_ms - need->new_records_ms);
    return records_wall_ms < view->expiry_ms ? records_wall_ms : view->expiry_ms;
}

/* True if a proposal with this aim, omitting no records, would move the horizon forward to at least
 * `expiry_ms`. */
static bool reaches_expiry(const struct anchor_view *view, uint64_t expiry_ms, enum horizon_aim aim)
{
    const uint64_t horizon_ms = choice_of_horizon(view_horizon_facts(view, UINT64_MAX), aim).ms;

    return horizon_ms > view->base->horizon_ms && horizon_ms >= expiry_ms;
}

/* True if the wait since the last anchor is over. The wait doubles with each anchor that has failed
 * to reach the same horizon. When storage is short, it starts at short_gap_ms, and never exceeds
 * anchor_interval. */
static bool may_try_expiry(const struct anchor_view *view, uint32_t n_attempts)
{
    if (!view->is_short_of_room)
        return is_base_older_than(view, view->interval_ms << n_attempts);
    return is_base_older_than(view, short_gap_ms(view) << n_attempts) ||
           is_base_older_than(view, view->interval_ms);
}

static enum anchor_reason need_of_expiry(struct anchor_need *need, const struct anchor_view *view)
{
    const uint64_t expiry_ms = first_expiry_ms(need, view);
    const uint32_t n_attempts = expiry_ms == need->target_horizon_ms ? need->n_attempts : 0;

    if (!may_try_expiry(view, n_attempts) || !reaches_expiry(view, expiry_ms, HORIZON_BY_ALL))
        return ANCHOR_NOT_NEEDED;
    if (!view->do_all_answer && !reaches_expiry(view, expiry_ms, HORIZON_BY_QUORUM))
        return ANCHOR_IF_ALL_ANSWER;
    need->target_horizon_ms = expiry_ms;
    need->n_attempts = n_attempts;
    need->is_for_expiry = true;
    return ANCHOR_FOR_EXPIRY;
}

enum anchor_reason need_of_anchor(struct anchor_need *need, const struct anchor_view *view)
{
    bool has_new_records = false, has_fork = false;

    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const struct feed_view *feed = &view->feeds[i];
        has_new_records |= feed->has_new_records;
        has_fork |= feed->has_new_records && feed->fork_at > feed->anchored_size;
    }
    if (!has_new_records)
        need->new_records_ms = 0;
    else if (need->new_records_ms == 0)
        need->new_records_ms = view->now_ms;
    if (view->now_ms < need->wanted_until_ms)
        return ANCHOR_FOR_REQUEST;
    if (has_fork)
        return ANCHOR_FOR_FORK;
    if (has_joint_set_changed(view))
        return ANCHOR_FOR_SWITCH;
    if (has_new_records && view->has_dispute && is_base_older_than(view, short_gap_ms(view)))
        return ANCHOR_FOR_DISPUTE;
    if (needs_former_key_anchor(need, view))
        return ANCHOR_FOR_FORMER_KEY;
    if (needs_room(view))
        return ANCHOR_FOR_ROOM;
    if (choice_may_retire(view))
        return ANCHOR_FOR_RETIREMENT;
    if (needs_anchor_for_proofs(view))
        return ANCHOR_FOR_PROOFS;
    if (has_new_records && view->now_ms >= need->new_records_ms + view->interval_ms)
        return ANCHOR_FOR_NEW_RECORDS;
    return need_of_expiry(need, view);
}

void need_note_anchor(struct anchor_need *need)
{
    if (need->is_for_expiry && need->n_attempts < DOUBLINGS_MAX)
        need->n_attempts++;
    if (need->n_missed < DOUBLINGS_MAX)
        need->n_missed++;
    need->is_for_expiry = false;
    need->new_records_ms = need->wanted_until_ms = 0;
}
