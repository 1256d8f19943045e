#include "common/platform/ledger/backup/ledger_observations.h"

#include <stdlib.h>

#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/mem.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/rules.h"
#include "common/pure/observe/cut.h"

#define ROWS_BYTES_MAX (4u * MIB)

struct dump {
    struct ledger_writer *writer;
    struct ledger_scan *scan;
    struct ledger_error *error;
    struct wire_feed_manifest manifest; /* zeros: there is none */
    uint8_t frame[FRAME_BYTES_MAX], rows[ROWS_BYTES_MAX];
};

static enum apm_err put(struct dump *dump, enum wire_id id, const void *message)
{
    const struct wire_backup_observations record = {
        span_of(dump->frame, wire_encode(id, message, dump->frame, sizeof(dump->frame)))};

    return ledger_writer_put(dump->writer, WIRE_backup_observations, &record, dump->error);
}

static enum apm_err put_entries(struct dump *dump)
{
    static const struct db_statement page = {
        .sql = "SELECT bucket, key, entry FROM (SELECT *, sum(octet_length(entry)) OVER (ORDER BY "
               "bucket, key) - octet_length(entry) AS before FROM (SELECT * FROM feed_entry_v1 "
               "WHERE (bucket, key) > ($1::bigint, $2::bytea) ORDER BY bucket, key LIMIT 1000) AS "
               "r) AS r WHERE before < 1000000"};
    struct db_query query = DB_QUERY(&page, db_u64(0), db_bytes(span_of("", 0)));
    struct db_rows *last = nullptr;
    enum apm_err err = APM_OK;

    for (uint32_t n = 1; n > 0 && err == APM_OK;) {
        struct writer writer = writer_of(dump->rows, sizeof(dump->rows));
        struct db_rows *rows = nullptr;
        err = ledger_scan_ask(dump->scan, query, &rows, dump->error);
        db_console_free_rows(&last);
        last = rows;
        for (n = 0; err == APM_OK && n < db_rows_n(rows); n++) {
            writer_bin(&writer, db_get_bytes(rows, n, 1));
            writer_bin(&writer, db_get_bytes(rows, n, 2));
            query =
                DB_QUERY(&page, db_u64(db_get_u64(rows, n, 0)), db_bytes(db_get_bytes(rows, n, 1)));
        }
        if (n > 0)
            err = put(dump, WIRE_entries,
                      &(struct wire_entries){0, span_of(writer.out, writer.size)});
    }
    db_console_free_rows(&last);
    return err;
}

/* One chunk for each stored head. */
static enum apm_err put_feed(struct dump *dump, const struct hash *feed, uint64_t after)
{
    static const struct db_statement page = {
        .sql = "SELECT size, head, (SELECT string_agg(record, '' ORDER BY seq) FROM record_v1 "
               "WHERE feed = $1::bytea AND seq > before AND seq <= size) FROM (SELECT *, lag(size, "
               "1, $2::bigint) OVER (ORDER BY size) AS before FROM (SELECT size, head FROM "
               "feed_head_v1 WHERE feed = $1::bytea AND size > $2::bigint ORDER BY size LIMIT 64) "
               "AS h) AS h ORDER BY size"};
    enum apm_err err = APM_OK;

    for (uint32_t n = 1; n > 0 && err == APM_OK;) {
        struct db_rows *rows = nullptr;
        err = ledger_scan_ask(dump->scan, DB_QUERY(&page, db_hash(feed), db_u64(after)), &rows,
                              dump->error);
        for (n = 0; err == APM_OK && n < db_rows_n(rows); n++) {
            err = put(dump, WIRE_chunk,
                      &(struct wire_chunk){.feed = *feed,
                                           .from_seq = after + 1,
                                           .records = db_get_bytes(rows, n, 2),
                                           .head = db_get_bytes(rows, n, 1)});
            after = db_get_u64(rows, n, 0);
        }
        db_console_free_rows(&rows);
    }
    return err;
}

/* Evidence and governance are read from their history, so all of it is kept. */
static uint64_t size_left_out(const struct dump *dump, const struct db_rows *feeds, uint32_t row)
{
    const struct span space = db_get_bytes(feeds, row, 1);
    struct anchored anchored;

    for (size_t cursor = 0; feed_share_of(space) == SHARE_TELEMETRY &&
                            anchored_next(&dump->manifest.feeds, &cursor, &anchored);) {
        if (!span_eq(anchored.head.space, space) ||
            !span_eq(anchored.head.author, db_get_bytes(feeds, row, 2)))
            continue;
        if (anchored.head.incarnation == db_get_u64(feeds, row, 3))
            return anchored.edge.tree.n;
        if ((anchored.flags & ANCHORED_OLDEST) != 0 &&
            anchored.head.incarnation > db_get_u64(feeds, row, 3))
            return INT64_MAX;
    }
    return 0;
}

static bool has_reports(const struct genesis *genesis, struct ledger_scan *scan)
{
    struct validator_set set = genesis->set;
    struct ledger_error ignored = {0};
    struct epoch_step step;

    while (set.rules < RULES_REPORTS &&
           verify_epoch(scan, nullptr, &set, &step, &ignored) == APM_OK)
        continue;
    return set.rules >= RULES_REPORTS;
}

enum apm_err ledger_observations_dump(struct ledger_writer *writer, const struct genesis *genesis,
                                      struct ledger_scan *scan, struct ledger_error *ret_error)
{
    static const struct db_statement get_manifest = {.sql = "SELECT bytes FROM feed_manifest_v1"};
    static const struct db_statement get_feeds = {
        .sql = "SELECT feed, namespace, author, incarnation FROM feed_v1 ORDER BY feed"};
    struct db_rows *manifests = nullptr, *feeds = nullptr;

    if (!has_reports(genesis, scan))
        return APM_OK;
    struct dump *dump = mem_new(1, sizeof(*dump));
    dump->writer = writer;
    dump->scan = scan;
    dump->error = ret_error;
    enum apm_err err =
        ledger_scan_ask(scan, (struct db_query){.statement = &get_manifest}, &manifests, ret_error);
    if (err == APM_OK && db_rows_n(manifests) > 0 &&
        manifest_decode(db_get_bytes(manifests, 0, 0), &dump->manifest)) {
        err = put(
            dump, WIRE_manifest_offer,
            &(struct wire_manifest_offer){dump->manifest.number, db_get_bytes(manifests, 0, 0)});
        err = err == APM_OK ? put_entries(dump) : err;
    }
    if (err == APM_OK)
        err = ledger_scan_ask(scan, (struct db_query){.statement = &get_feeds}, &feeds, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < db_rows_n(feeds); i++) {
        const struct hash feed = db_get_hash(feeds, i, 0);
        err = put_feed(dump, &feed, size_left_out(dump, feeds, i));
    }
    db_console_free_rows(&manifests);
    db_console_free_rows(&feeds);
    free(dump);
    return err;
}

struct staging {
    const struct db_console_setup *setup;
    struct db_console *console;
    uint64_t n;
    enum apm_err err;
    struct error_detail detail;
};

static void stage(void *context, struct span message)
{
    static const struct db_statement insert = {
        .sql = "INSERT INTO feed_import VALUES ($1::bigint, $2::bytea)"};
    struct staging *self = context;

    if (self->n++ == 0)
        self->err = db_console_open(self->setup, &self->console, &self->detail);
    if (self->n == 1 && self->err == APM_OK)
        self->err = db_console_do(self->console, "BEGIN; DELETE FROM feed_import", &self->detail);
    if (self->err == APM_OK && message.size > 0)
        self->err =
            db_console_query(self->console, &DB_QUERY(&insert, db_u64(self->n), db_bytes(message)),
                             nullptr, &self->detail);
}

enum apm_err ledger_observations_import(const struct ledger_import *plan,
                                        struct ledger_error *ret_error)
{
    struct staging self = {.setup = plan->database};
    struct wire_message *record = mem_new(1, sizeof(*record));
    struct ledger_reader *reader = nullptr;
    enum apm_err err = ledger_reader_open(plan->path, &plan->genesis->chain, &reader, ret_error);

    ledger_reader_on_observations(reader, stage, &self);
    while (err == APM_OK)
        err = ledger_reader_next(reader, record, ret_error);
    if (err == APM_ERR_NOT_FOUND && self.n > 0 && self.err == APM_OK)
        self.err = db_console_commit(self.console, &self.detail);
    ledger_reader_close(&reader);
    db_console_close(&self.console);
    free(record);
    if (self.err != APM_OK)
        return ledger_fail(ret_error, self.err, "its observations: %s", self.detail.text);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}
