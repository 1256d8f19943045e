/* Takes in the observations of a backup (ledger_observations.h). They are checked like a peer's:
 * the state against the ledger's anchor, and records against their signed heads. */
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/anti-entropy/serve/server.h"

#define LOOK_MS 5000u
#define RETRY_MS 200u
/* For the feeds to follow the backup's anchor. */
#define PATIENCE_MS 30000u

static void finish_up_to(struct server *server, uint64_t number)
{
    tables_write(server->keeper.tables,
                 TABLES_SQL("DELETE FROM feed_import WHERE number <= $1::bigint", db_u64(number)));
    tables_commit(server->keeper.tables);
}

/* Messages of the state stay until all are taken, so a restart begins them again. */
static void take_state(struct server *server, const struct table_row *first,
                       const struct wire_manifest_offer *offer)
{
    static const char sql[] = "SELECT '', message, '', number FROM feed_import WHERE number > "
                              "$1::bigint ORDER BY number LIMIT 1";
    struct keeper *keeper = &server->keeper;
    const bool is_needed = offer->number > keeper->base.is.number;
    bool is_good = is_needed && follow_import_manifest(keeper, offer->manifest);
    uint64_t last = first->number;

    for (bool goes_on = true; goes_on;) {
        struct table_rows rows = tables_read(keeper->tables, TABLES_SQL(sql, db_u64(last)));
        struct wire_entries entries;
        goes_on = rows.n > 0 && wire_decode_as(WIRE_entries, rows.at[0].bytes, &entries) == WIRE_OK;
        is_good = is_good && (!goes_on || follow_take_rows(keeper, entries.rows));
        last = goes_on ? rows.at[0].number : last;
        table_rows_release(&rows);
        keeper->host.pause(server);
    }
    if (is_needed && !is_good)
        LOG_WARN("observations_not_imported", F_U64("anchor", offer->number),
                 F_STR("meaning", "the backup's state is not that of the ledger's newest anchor"));
    finish_up_to(server, last);
    server->import_began_ms = clock_mono_ms();
}

static bool are_feeds_ready(const struct keeper *keeper)
{
    for (uint32_t i = 0; i < keeper->n_feeds; i++)
        if (keeper->feeds[i]->is_telemetry &&
            keeper->feeds[i]->size < keeper->feeds[i]->anchored_size)
            return false;
    return true;
}

static void pass_chunks(struct server *server, const struct table_rows *rows)
{
    struct buf out;

    buf_init(&out, 2u * FRAME_BYTES_MAX);
    struct writer writer = writer_of(buf_reserve(&out, out.max), out.max);
    for (uint32_t i = 0; i < rows->n; i++)
        writer_bin(&writer, rows->at[i].bytes);
    server->import_last = rows->at[rows->n - 1].number;
    keeper_emit(&server->keeper,
                (struct note){.kind = NOTE_IMPORT, .bytes = span_of(writer.out, writer.size)});
    buf_release(&out);
}

void import_settle(struct server *server, bool is_taken)
{
    if (is_taken) {
        finish_up_to(server, server->import_last);
        server->import_ms = 0;
    }
    server->import_last = 0;
}

void import_turn(struct server *server)
{
    static const char sql[] =
        "SELECT '', message, '', number FROM (SELECT *, sum(octet_length(message)) OVER (ORDER BY "
        "number) - octet_length(message) AS before FROM (SELECT * FROM feed_import ORDER BY number "
        "LIMIT 256) AS r) AS r WHERE before < $1::bigint";
    struct keeper *keeper = &server->keeper;
    const uint64_t now_ms = clock_mono_ms();
    struct wire_manifest_offer offer;

    if (now_ms < server->import_ms || server->import_last != 0 || keeper->heard_ms == 0)
        return;
    struct table_rows rows = tables_read(keeper->tables, TABLES_SQL(sql, db_u64(MIB)));
    if (keeper->is_importing && rows.n == 0)
        LOG_INFO("observations_imported", F_U64("anchor", keeper->base.is.number));
    if (!keeper->is_importing)
        server->import_began_ms = now_ms;
    keeper->is_importing = rows.n > 0;
    server->import_ms = now_ms + (rows.n > 0 ? RETRY_MS : LOOK_MS);
    const bool has_waited = now_ms > server->import_began_ms + PATIENCE_MS;
    if (rows.n > 0 && wire_decode_as(WIRE_manifest_offer, rows.at[0].bytes, &offer) == WIRE_OK) {
        /* The ledger may get its last blocks only with a recovery, so such a backup is kept. */
        if (offer.number <= keeper->ledger.is.number || offer.number <= keeper->base.is.number)
            take_state(server, &rows.at[0], &offer);
        else
            server->import_ms = now_ms + LOOK_MS / 5;
        keeper->is_importing = offer.number <= keeper->ledger.is.number;
    } else if (rows.n > 0 && (has_waited || are_feeds_ready(keeper))) {
        pass_chunks(server, &rows);
    }
    table_rows_release(&rows);
}
