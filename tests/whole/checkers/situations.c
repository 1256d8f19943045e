/* Counts the moments inside the product that scripts have to reach, and that no log line or answer
 * shows. Each function looks at the arguments of a real one, and changes nothing. */
#include "common/pure/fetch/block_fetch.h"
#include "services/anti-entropy/merged/draft.h"
#include "services/anti-entropy/merged/endorser.h"
#include "services/anti-entropy/merged/live.h"
#include "services/consensus/authority/history/indirect_end.h"
#include "services/consensus/authority/history/rows.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/reads/reads.h"
#include "services/consensus/states/states.h"
#include "services/libapm2/lease/release.h"
#include "services/libapm2/watch/stream.h"
#include "services/libapm2/watch/subscription.h"
#include "tests/e2e/false_answers.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"

/* ---- consensus ---- */

WRAP(bool, clients_turn_away, struct clients *clients, const struct submission *submission)
{
    const enum outcome code = clients_admit(clients, submission->bundle).code;

    if (submission->client->currency != CURRENCY_CONFIRMED) {
        situation("a laggard gets a bundle of an unknown type", code == OUTCOME_UNKNOWN_TYPE);
        situation("a laggard gets a bundle whose expiry is too far ahead",
                  code == OUTCOME_EXPIRED && !clients_has_expired(clients, submission->bundle));
    }
    return real_clients_turn_away(clients, submission);
}

WRAP(bool, read_rounds_turn, struct read_rounds *rounds, const struct read_position *position,
     uint64_t now_ms)
{
    const uint64_t last_number = rounds->last_number;
    const bool must_send = real_read_rounds_turn(rounds, position, now_ms);

    situation("a read round begins before its node may vouch",
              rounds->last_number != last_number && !position->may_vouch);
    return must_send;
}

WRAP(struct past_row, rows_read, const struct authority *authority, enum row_table table,
     struct span bytes, uint64_t height)
{
    const struct past_row then = real_rows_read(authority, table, bytes, height);

    if (table == ROWS_LEASES && then.row.values[ROW_LEASE_EXPIRES_MS].number > 0) {
        const struct past_row later = real_rows_read(authority, table, bytes, NOT_ENDED - 1);
        situation("a list has a lease whose session or capability has ended since",
                  later.row.values[ROW_LEASE_EXPIRES_MS].number == 0);
    }
    return then;
}

WRAP(uint64_t, steady_clock_agreed, const struct steady_clock *clock, uint64_t boot_ms)
{
    situation("a read needs the time before its node knows the validators",
              clock->n_validators == 0);
    return real_steady_clock_agreed(clock, boot_ms);
}

WRAP(uint64_t, driver_certain_ms, const struct driver *driver)
{
    situation("a node whose clock is an hour ahead looks for blocks to prune",
              this_host()->wall_error_us >= 3600 * (int64_t)SECOND);
    return real_driver_certain_ms(driver);
}

WRAP(enum apm_err, base_copy_begin, struct states *states, uint64_t height)
{
    const uint64_t copied = states->copy.file.manifest.height;

    situation("pruning needs a base while the copy of a later one waits for its block",
              states->copy.step != BASE_IDLE && states->copy.step != BASE_SWEEP_AFTER &&
                  height != states->book.base_height && copied > height &&
                  copied > states->log->recorded_height);
    return real_base_copy_begin(states, height);
}

WRAP(bool, false_body, enum lie lie, struct typed_reply *reply)
{
    const bool is_false = real_false_body(lie, reply);

    situation("a liar has to send a large item of a watch",
              is_false && reply->kind == REPLY_STREAM);
    return is_false;
}

/* ---- anti-entropy ---- */

WRAP(struct range_slot *, block_fetch_take, struct block_fetch *fetch, uint32_t from,
     const struct wire_range *range)
{
    struct range_slot *taken = real_block_fetch_take(fetch, from, range);
    const bool counts = taken != nullptr && this_job->process->is_anti_entropy;

    for (const struct range_slot *slot = fetch->slots; counts && slot < taken; slot++)
        situation("a range arrives while an earlier one is awaited",
                  slot->state == RANGE_REQUESTED || slot->state == RANGE_WANTED);
    return taken;
}

WRAP(bool, draft_confirms, struct merged_state *state, const struct anchor_copy *anchor,
     uint64_t *ret_author)
{
    const bool is_confirmed = real_draft_confirms(state, anchor, ret_author);

    situation("an honest node refuses an anchor for its root",
              !is_confirmed && !site_of(this_host())->has_lied &&
                  hash_eq(&state->drafted.id, &anchor->is.manifest));
    return is_confirmed;
}

WRAP(void, live_rebuild, struct merged_state *state)
{
    situation("a new validator has merged the others' feeds under the old validators",
              site_of(this_host()) >= run.sites + run.genesis->n_validators && state->n_feeds > 1);
    real_live_rebuild(state);
}

WRAP(bool, endorser_turn, struct endorser *endorser)
{
    const bool is_honest = !site_of(this_host())->has_lied;

    situation("an honest node has a claim to endorse",
              is_honest && endorser->state->slicer.merge.has_unconfirmed);
    const bool is_busy = real_endorser_turn(endorser);
    situation("a node needs an anchor to drop its refused report",
              is_honest && endorser->needs_anchor && run.phase != PHASE_TROUBLE);
    return is_busy;
}

/* ---- libapm2 ---- */

WRAP(void, release_report_close, struct release_report *report)
{
    const bool was_open = report->release != nullptr;

    real_release_report_close(report);
    situation("the outcome of a release arrives with its deadline",
              was_open && report->receipt.fate == APM2_FATE_FINAL);
}

WRAP(bool, subscription_judge, struct subscription *subscription, const struct eras *eras)
{
    const struct stream_cursor *cursor = &subscription->cursor;

    situation("a watch learns of a leap before its start",
              subscription->has_begun &&
                  (subscription->plan.kind != STREAM_OBJECTS || subscription->plan.skips_pruned) &&
                  eras_judge(eras, cursor->offset, cursor->next) == ERA_CUT);
    const uint64_t newest_offset = eras->list[eras->n - 1].offset;
    situation("a watch from now has waited for its stream to hear of a leap",
              subscription->awaits_start && newest_offset > subscription->newest_offset);
    situation("a watch from a revision moves to a stream that has not heard of its leap",
              subscription->has_begun && subscription->plan.start == START_AT_TOKEN &&
                  cursor->next == subscription->first && cursor->offset > newest_offset);
    return real_subscription_judge(subscription, eras);
}

WRAP(bool, subscription_assumes_era, const struct subscription *subscription)
{
    const bool assumes_era = real_subscription_assumes_era(subscription);

    situation("a program asks for the cursor of a watch whose era is not known", assumes_era);
    return assumes_era;
}

WRAP(void, stream_explain, const struct stream *stream, uint64_t next,
     struct apm2_error_detail *ret_detail)
{
    real_stream_explain(stream, next, ret_detail);
    situation("a watch times out behind one of pruned records",
              strstr(ret_detail->text, "behind another watch") != nullptr);
}
