#include "services/anti-entropy/merged/endorser.h"

#include "common/pure/observe/claim.h"

/* These limit what a liar's claims can make this node write. */
#define CLAIMS_PER_STEP 8u
#define STEP_MS 100u
/* The client's second copy usually arrives within this time. */
#define FIRST_PAUSE_MS 250u
#define PAUSE_MAX_MS 16000u
/* A block with the key's rotation may still be on its way. */
#define UNKNOWN_KEY_MS 3000u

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

    if (state->slicer.merge.has_unconfirmed && merged_own_mark(state) != 0) {
        state->slicer.merge.has_unconfirmed = false;
        endorser->pause_ms = FIRST_PAUSE_MS;
        if (endorser->due_ms == 0 || endorser->due_ms > now_ms + 4 * FIRST_PAUSE_MS)
            endorser->due_ms = now_ms + FIRST_PAUSE_MS;
    }
    if (endorser->due_ms != 0 && now_ms >= endorser->due_ms)
        step(endorser, now_ms);
    return endorser->due_ms != 0 && endorser->due_ms <= now_ms + FIRST_PAUSE_MS;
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

    entry_key_numbered(&key, RANGE_UNCONFIRMED, answer->space, claim_mark(answer->asked));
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
