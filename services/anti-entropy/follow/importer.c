#include "services/anti-entropy/follow/importer.h"

#include "common/platform/os/log.h"

constexpr unsigned LOOK_MS = 5000;
constexpr unsigned RETRY_MS = 200;
/* For the feeds to follow the backup's anchor. */
constexpr unsigned PATIENCE_MS = 30000;

static void finish_up_to(struct importer *importer, uint64_t number)
{
    tables_import_done(importer->state->tables, number);
    tables_commit(importer->state->tables);
}

/* Messages of the state stay until all are taken, so a restart begins them again. */
static void take_state(struct importer *importer, const struct table_row *first,
                       const struct wire_manifest_offer *offer)
{
    struct merged_state *state = importer->state;
    const bool is_needed = offer->number > state->base.is.number;
    bool is_good = is_needed && follower_import_manifest(importer->follower, offer->manifest);
    uint64_t last = first->number;

    for (bool goes_on = true; goes_on;) {
        struct table_rows rows = tables_import_next(state->tables, last);
        struct wire_entries entries;
        goes_on = rows.n > 0 && wire_decode_as(WIRE_entries, rows.at[0].bytes, &entries) == WIRE_OK;
        is_good = is_good && (!goes_on || follower_take_rows(importer->follower, entries.rows));
        last = goes_on ? rows.at[0].number : last;
        table_rows_release(&rows);
        state->host.pause(state->host.context);
    }
    if (is_needed && !is_good)
        LOG_WARN("observations_not_imported", F_U64("anchor", offer->number),
                 F_STR("meaning", "the backup's state is not that of the ledger's newest anchor"));
    finish_up_to(importer, last);
    importer->began_ms = merged_now_ms(state);
}

static bool are_feeds_ready(const struct merged_state *state)
{
    for (uint32_t i = 0; i < state->n_feeds; i++)
        if (state->feeds[i]->is_telemetry && state->feeds[i]->size < state->feeds[i]->anchored_size)
            return false;
    return true;
}

static void pass_chunks(struct importer *importer, const struct table_rows *rows)
{
    struct buf out;

    buf_init(&out, 2u * FRAME_BYTES_MAX);
    struct writer writer = writer_of(buf_reserve(&out, out.max), out.max);
    for (uint32_t i = 0; i < rows->n; i++)
        writer_bin(&writer, rows->at[i].bytes);
    importer->last = rows->at[rows->n - 1].number;
    merged_emit(importer->state, (struct to_loop){.kind = TO_LOOP_IMPORT,
                                                  .import = span_of(writer.out, writer.size)});
    buf_release(&out);
}

void importer_settle(struct importer *importer, bool is_taken)
{
    if (is_taken) {
        finish_up_to(importer, importer->last);
        importer->due_ms = 0;
    }
    importer->last = 0;
}

void importer_turn(struct importer *importer)
{
    struct merged_state *state = importer->state;
    const uint64_t now_ms = merged_now_ms(state);
    struct wire_manifest_offer offer;

    if (now_ms < importer->due_ms || importer->last != 0 || importer->follower->heard_ms == 0)
        return;
    struct table_rows rows = tables_import_page(state->tables);
    if (importer->follower->is_importing && rows.n == 0)
        LOG_INFO("observations_imported", F_U64("anchor", state->base.is.number));
    if (!importer->follower->is_importing)
        importer->began_ms = now_ms;
    importer->follower->is_importing = rows.n > 0;
    importer->due_ms = now_ms + (rows.n > 0 ? RETRY_MS : LOOK_MS);
    const bool has_waited = now_ms > importer->began_ms + PATIENCE_MS;
    if (rows.n > 0 && wire_decode_as(WIRE_manifest_offer, rows.at[0].bytes, &offer) == WIRE_OK) {
        /* The ledger may get its last blocks only with a recovery, so such a backup is kept. */
        if (offer.number <= importer->follower->ledger.is.number ||
            offer.number <= state->base.is.number)
            take_state(importer, &rows.at[0], &offer);
        else
            importer->due_ms = now_ms + LOOK_MS / 5;
        importer->follower->is_importing = offer.number <= importer->follower->ledger.is.number;
    } else if (rows.n > 0 && (has_waited || are_feeds_ready(state))) {
        pass_chunks(importer, &rows);
    }
    table_rows_release(&rows);
}
