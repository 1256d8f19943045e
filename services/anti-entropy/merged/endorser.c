#include "services/anti-entropy/merged/endorser.h"

#include "common/pure/observe/claim.h"
#include "common/pure/observe/witness.h"

/* These limit what a liar's claims can make this node write. */
constexpr unsigned CLAIMS_PER_STEP = 8;
constexpr unsigned STEP_MS = 100;
/* The client's second copy usually arrives within this time. */
constexpr unsigned FIRST_PAUSE_MS = 250;
constexpr unsigned PAUSE_MAX_MS = 16000;
/* A block with the key's rotation may still be on its way. */
constexpr unsigned UNKNOWN_KEY_MS = 3000;

/* These limit the work that a liar's reports can cause here and in consensus. */
constexpr unsigned REPORTS_PER_STEP = 64;
constexpr unsigned ROWS_PER_STEP = 256;
#define BYTES_PER_STEP (128u * KIB)
constexpr unsigned REPORT_STEP_MS = 20;
#define BYTES_PER_MS (4u * KIB)
/* A report is tried first when it has waited so long for the client's other copies. */
constexpr unsigned YOUNG_GAP_MS = 1000;
constexpr unsigned OVERDUE_GAP_MS = 4000;
constexpr unsigned OLD_GAP_MS = 60000;
constexpr unsigned YOUNG_PAUSE_MS = YOUNG_GAP_MS / 2;

/* ---- reports ---- */

struct report_batch {
    struct merged_state *state;
    struct endorser_lane *lane;
    uint32_t n_rows, n;
    struct buf reports; /* each as a bin */
};

static uint64_t retry_gap_ms(uint64_t since_ms, uint64_t now_ms)
{
    if (now_ms <= since_ms + PENDING_OVERDUE_MS)
        return YOUNG_GAP_MS;
    return now_ms <= since_ms + WITNESS_MEMORY_MS ? OVERDUE_GAP_MS : OLD_GAP_MS;
}

/* An anchor's time may be ahead of this clock, so the attempts also count before `since_ms`. */
static int64_t count_attempts(uint64_t since_ms, uint64_t gap_ms, uint64_t now_ms)
{
    return (int64_t)(now_ms - since_ms) / (int64_t)gap_ms;
}

static void shorten_pause(struct endorser_lane *lane, uint64_t pause_ms)
{
    if (lane->pause_ms == 0 || pause_ms < lane->pause_ms)
        lane->pause_ms = pause_ms;
}

/* This node asks about its own copies only to learn that it should stop showing them. */
static bool is_to_be_asked(const struct report_batch *batch, const struct wire_state_entry *copy,
                           uint64_t gap_ms)
{
    const struct endorser_lane *lane = batch->lane;
    const uint64_t since_ms = pending_since_ms(copy);
    const int64_t attempt = count_attempts(since_ms, gap_ms, lane->pass_ms);

    if (attempt == 0 || attempt == count_attempts(since_ms, gap_ms, lane->last_pass_ms))
        return false;
    const struct witness_status status =
        witness_status(&batch->state->slicer.merge, copy->stamp, &copy->source);
    if (lane->carrier != merged_own_hash64(batch->state))
        return status.is_wanted;
    return status.is_shown && lane->pass_ms > feed_hlc_ms(copy->stamp) + PENDING_OVERDUE_MS;
}

static bool add_report(void *context, const struct table_row *row,
                       const struct wire_state_entry *copy)
{
    struct report_batch *batch = context;
    const uint64_t gap_ms = retry_gap_ms(pending_since_ms(copy), batch->lane->pass_ms);

    if (batch->n_rows++ == ROWS_PER_STEP || batch->n == REPORTS_PER_STEP ||
        batch->reports.size >= BYTES_PER_STEP) {
        entry_key_set(&batch->lane->next, row->key);
        return false;
    }
    shorten_pause(batch->lane, gap_ms / 2);
    if (!is_to_be_asked(batch, copy, gap_ms))
        return true;
    const struct span report = pending_report(&batch->state->slicer.merge, copy);
    const size_t max = report.size + sizeof(uint64_t);
    struct writer writer = writer_of(buf_reserve(&batch->reports, max), max);
    writer_bin(&writer, report);
    buf_grow(&batch->reports, writer.size);
    batch->n++;
    return true;
}

/* Otherwise this node's records lead to another anchor anyway. */
static bool are_own_records_anchored(const struct merged_state *state)
{
    const uint64_t own_hash64 = merged_own_hash64(state);

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        const struct merged_feed *feed = state->feeds[i];
        if (feed->author == own_hash64 && feed->is_telemetry && !feed->is_retired &&
            feed->size > feed->anchored_size)
            return false;
    }
    return true;
}

static void step_lane(struct endorser *endorser, struct endorser_lane *lane, uint64_t now_ms)
{
    struct merged_state *state = endorser->state;
    struct report_batch batch = {.state = state, .lane = lane};
    struct entry_key from = lane->next, end;

    pending_prefix(&end, lane->carrier);
    if (from.size == 0) {
        from = end;
        lane->last_pass_ms = lane->pass_ms;
        lane->pass_ms = merged_wall_ms(state);
        lane->pause_ms = 0;
    }
    entry_key_successor(&end);
    lane->next.size = 0;
    buf_init(&batch.reports, FRAME_BYTES_MAX);
    cache_scan(&state->live, entry_key_span(&from), entry_key_span(&end), add_report, &batch);
    cache_trim(&state->live);
    const bool are_own = lane->carrier == merged_own_hash64(state);
    if (batch.n > 0 && are_own && are_own_records_anchored(state))
        endorser->needs_anchor = true;
    else if (batch.n > 0)
        merged_send(
            state, MERGED_TO_CONSENSUS, WIRE_report_query,
            &(struct wire_report_query){are_own, blobs_stored(buf_span(&batch.reports), batch.n)});
    if (lane->next.size == 0)
        lane->due_ms = lane->pause_ms != 0 ? now_ms + lane->pause_ms : 0;
    endorser->lanes_rest_until_ms =
        merged_now_ms(state) + REPORT_STEP_MS + batch.reports.size / BYTES_PER_MS;
    buf_release(&batch.reports);
}

static void wake_lane(struct endorser *endorser, uint64_t carrier, uint64_t now_ms)
{
    struct endorser_lane *lane = endorser->lanes;

    while (lane->carrier != 0 && lane->carrier != carrier)
        if (++lane == endorser->lanes + N_ELEMENTS(endorser->lanes))
            return;
    lane->carrier = carrier;
    shorten_pause(lane, YOUNG_PAUSE_MS); /* a pass under way may miss the new copy */
    if (lane->due_ms == 0 || lane->due_ms > now_ms + YOUNG_GAP_MS)
        lane->due_ms = now_ms + YOUNG_GAP_MS;
}

/* Returns true if a step is due soon. */
static bool turn_to_reports(struct endorser *endorser, uint64_t now_ms)
{
    struct merged_state *state = endorser->state;
    struct merge *merge = &state->slicer.merge;
    bool is_due_soon = false;

    if (merge->ever_joint.size == 0 || merged_own_hash64(state) == 0)
        return false;
    for (uint32_t i = 0; merge->has_pending && i < state->n_feeds; i++)
        wake_lane(endorser, state->feeds[i]->author, now_ms);
    merge->has_pending = false;
    for (size_t n = 0; n < N_ELEMENTS(endorser->lanes); n++) {
        struct endorser_lane *lane =
            &endorser->lanes[endorser->next_lane++ % N_ELEMENTS(endorser->lanes)];
        if (lane->due_ms != 0 && now_ms >= lane->due_ms &&
            now_ms >= endorser->lanes_rest_until_ms) {
            step_lane(endorser, lane, now_ms);
            return true;
        }
        is_due_soon |= lane->due_ms != 0 && lane->due_ms < now_ms + YOUNG_GAP_MS;
    }
    return is_due_soon;
}

/* ---- claims about keys ---- */

static bool ask(void *context, const struct table_row *row, const struct wire_state_entry *entry)
{
    struct endorser *endorser = context;

    if (endorser->n_asked++ == CLAIMS_PER_STEP) {
        entry_key_set(&endorser->next, row->key);
        return false;
    }
    merged_send(endorser->state, MERGED_TO_CONSENSUS, WIRE_claim_query,
                &(struct wire_claim_query){entry->space, entry->value});
    return true;
}

static void step(struct endorser *endorser, uint64_t now_ms)
{
    static const uint8_t range[] = {RANGE_UNCONFIRMED, RANGE_UNCONFIRMED + 1};
    const struct entry_key from = endorser->next;

    endorser->next.size = endorser->n_asked = 0;
    cache_scan(&endorser->state->live, from.size > 0 ? entry_key_span(&from) : span_of(range, 1),
               span_of(range + 1, 1), ask, endorser);
    if (endorser->next.size > 0) {
        endorser->due_ms = now_ms + STEP_MS;
        return;
    }
    if (endorser->pause_ms < PAUSE_MAX_MS)
        endorser->pause_ms *= 4;
    endorser->due_ms = endorser->n_asked > 0 || from.size > 0 ? now_ms + endorser->pause_ms : 0;
}

bool endorser_turn(struct endorser *endorser)
{
    struct merged_state *state = endorser->state;
    const uint64_t now_ms = merged_now_ms(state);

    if (state->slicer.merge.has_unconfirmed && merged_own_hash64(state) != 0) {
        state->slicer.merge.has_unconfirmed = false;
        endorser->pause_ms = FIRST_PAUSE_MS;
        if (endorser->due_ms == 0 || endorser->due_ms > now_ms + 4 * FIRST_PAUSE_MS)
            endorser->due_ms = now_ms + FIRST_PAUSE_MS;
    }
    if (endorser->due_ms != 0 && now_ms >= endorser->due_ms)
        step(endorser, now_ms);
    return turn_to_reports(endorser, now_ms) ||
           (endorser->due_ms != 0 && endorser->due_ms <= now_ms + FIRST_PAUSE_MS);
}

static bool note_found(void *is_found, const struct table_row *row,
                       const struct wire_state_entry *entry)
{
    (void)row, (void)entry;
    *(bool *)is_found = true;
    return false;
}

static bool has_waiting_items(struct merged_state *state, struct span space, const struct key *key)
{
    struct entry_key from;
    bool is_found = false;

    entry_key_usage(&from, space, span_of(key->b, sizeof(key->b)));
    from.bytes[0] = RANGE_WAITING;
    struct entry_key to = from;
    entry_key_successor(&to);
    cache_scan(&state->live, entry_key_span(&from), entry_key_span(&to), note_found, &is_found);
    return is_found;
}

/* A claim that differs from the asked one confirms no account, so it only serves waiting items. */
void endorser_take(struct endorser *endorser, const struct wire_claim_answer *answer)
{
    struct merged_state *state = endorser->state;
    struct wire_state_entry unconfirmed;
    struct wire_author_claim claim;
    struct entry_key key;

    entry_key_numbered(&key, RANGE_UNCONFIRMED, answer->space, claim_hash64(answer->asked));
    if (!claim_decode(answer->claim, &claim) ||
        !cache_get(&state->live, entry_key_span(&key), &unconfirmed))
        return;
    if (answer->is_known == 0 &&
        merged_wall_ms(state) < feed_hlc_ms(unconfirmed.stamp) + UNKNOWN_KEY_MS)
        return;
    if ((answer->is_known != 0 && span_eq(answer->claim, answer->asked)) ||
        has_waiting_items(state, answer->space, &claim.key))
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_ENDORSE,
                                            .endorse = {answer->space, answer->claim}});
}
