#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/ops/ledger/ledger_verify.h"

typedef unsigned long long ull;

static json_t *archive_report_json(const struct archive_report *report)
{
    const struct archive_totals *totals = &report->totals;

    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:O}", "files", (json_int_t)totals->n_files,
                     "height", (json_int_t)totals->height, "blocks", (json_int_t)totals->blocks,
                     "bundles", (json_int_t)totals->bundles, "records", (json_int_t)totals->records,
                     "faults", report->faults);
}

static void archive_report_print(const struct archive_report *report)
{
    const struct archive_totals *totals = &report->totals;
    const json_t *fault = nullptr;
    size_t i = 0;

    json_array_foreach(report->faults, i, fault)
    {
        const char *file = json_text(fault, "file");
        (void)printf("BAD: archive, %s%s%s: %s\n", json_text(fault, "kind"),
                     file[0] != 0 ? " in " : "", file, json_text(fault, "message"));
    }
    if (totals->n_faults > 0)
        (void)printf("next: move foreign and overlapping files away, and copy missing or damaged "
                     "ones back from your copy of the archive\n");
    else if (totals->n_files == 0)
        (void)printf("archive: it has no file, and needs none: nothing is pruned\n");
    else
        (void)printf("archive: %llu file%s with the blocks 1 to %llu, %llu bundles, %llu records; "
                     "all history holds from genesis\n",
                     (unsigned long long)totals->n_files, totals->n_files == 1 ? "" : "s",
                     (unsigned long long)totals->height, (unsigned long long)totals->bundles,
                     (unsigned long long)totals->records);
}

static void print_json(const struct verified *verified, const char *source, uint64_t elapsed_ms)
{
    const struct verify_totals *totals = &verified->totals;
    json_t *archive =
        verified->archive.faults != nullptr ? archive_report_json(&verified->archive) : nullptr;
    char *text = archive != nullptr ? json_dumps(archive, 0) : nullptr;

    (void)printf("{\"ok\": %s, \"blocks\": %llu, \"bundles\": %llu, \"records\": %llu, "
                 "\"last_committed_hash\": \"%s\", \"state_root\": \"%s\", "
                 "\"recoveries\": %llu, \"recovered_height\": %llu, \"first_height\": %llu, "
                 "\"seconds\": %.3f, \"read_from\": \"%s\", \"end_checked\": %s, "
                 "\"floor\": %llu, \"height\": %llu%s%s}\n",
                 verified->archive.totals.n_faults == 0 ? "true" : "false", (ull)totals->blocks,
                 (ull)totals->bundles, (ull)totals->records, hash_to_text(&totals->last_block).text,
                 hash_to_text(&totals->state_root).text, (ull)totals->n_recoveries,
                 (ull)totals->recovered_height, (ull)totals->first_height, (double)elapsed_ms / 1e3,
                 source, verified->executed > 0 ? "true" : "false", (ull)verified->floor,
                 (ull)totals->height, text != nullptr ? ", \"archive\": " : "",
                 text != nullptr ? text : "");
    free(text);
    json_decref(archive);
}

static void print_text(const struct verified *verified, const char *source, uint64_t elapsed_ms)
{
    const struct verify_totals *totals = &verified->totals;

    (void)printf("%s: %llu blocks, %llu bundles, %llu records in %.2f s\n"
                 "last block %s\nstate root %s\nread from %s\n",
                 verified->archive.totals.n_faults == 0 ? "ok" : "the database holds",
                 (ull)totals->blocks, (ull)totals->bundles, (ull)totals->records,
                 (double)elapsed_ms / 1e3, hash_to_text(&totals->last_block).text,
                 hash_to_text(&totals->state_root).text, source);
    if (totals->first_height > verified->floor + 1)
        (void)printf("checked now from height %llu on: an earlier run had checked what is below\n",
                     (ull)totals->first_height);
    if (totals->n_recoveries > 0)
        (void)printf("recovered by T0 at height %llu: from there on it vouches for the chain\n",
                     (ull)totals->recovered_height);
    if (verified->archive.faults != nullptr)
        archive_report_print(&verified->archive);
    else if (verified->floor > 0)
        (void)printf("not checked: the blocks up to %llu, which are pruned. --archive DIR checks "
                     "them in an archive\n",
                     (ull)verified->floor);
    if (verified->executed == 0 && totals->height > 0)
        (void)printf("not checked: whether blocks are missing at the end. Only the node's running "
                     "consensus knows that\n");
}

static int report_finding(const struct invocation *invocation, const char *source,
                          const struct verify_finding *finding)
{
    char record[ID_BYTES_MAX + 64] = ""; /* a proof, or a block that is missing, has none */
    if (finding->space[0] != 0)
        (void)snprintf(record, sizeof(record), ", namespace %s, first bad sequence %llu",
                       finding->space, (unsigned long long)finding->seq);
    if (say_is_json(invocation))
        (void)printf("{\"ok\": false, \"table\": \"%s\", \"namespace\": \"%s\", \"seq\": %llu, "
                     "\"height\": %llu, \"message\": \"%s\", \"read_from\": \"%s\"}\n",
                     finding->table, finding->space, (unsigned long long)finding->seq,
                     (unsigned long long)finding->height, finding->text, source);
    else
        (void)printf("BAD: table %s, height %llu%s: %s\nread from %s\n", finding->table,
                     (unsigned long long)finding->height, record, finding->text, source);
    if (!say_is_json(invocation) && invocation->option[OPTION_from_db] == nullptr)
        (void)printf("next: %s\n", say_next(invocation, "apm2 ledger repair").text);
    return apm_err_exit(APM_ERR_CORRUPT);
}

/* A backup. */
static int check_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct ledger_import_report found = {0};

    if (ledger_verify_backup(&invocation->target, path, &found, &error) != APM_OK)
        return say_error(invocation, &error);
    char when[LEASE_TIME_BYTES];
    lease_time_text(found.source.time_ms, when);
    if (say_is_json(invocation))
        (void)printf("{\"ok\": true, \"height\": %llu, \"time_ms\": %llu, \"node\": \"%s\", "
                     "\"floor\": %llu}\n",
                     (unsigned long long)found.height, (unsigned long long)found.source.time_ms,
                     found.source.card.id, (ull)found.source.floor);
    else if (found.source.floor > 0)
        (void)printf(
            "ok: a backup of %s, a saved state and the blocks up to %llu, without the pruned "
            "ones up to %llu, made at %s\n",
            found.source.card.id, (ull)found.height, (ull)found.source.floor, when);
    else
        (void)printf("ok: a backup of %s, blocks 1 to %llu, made at %s\n", found.source.card.id,
                     (unsigned long long)found.height, when);
    return 0;
}

int cmd_ledger_verify_chain(const struct invocation *invocation)
{
    if (invocation->n_args == 1 && has_option(invocation, OPTION_archive))
        return say_usage(invocation, "name a backup or --archive, not both: an archive is checked "
                                     "together with the node's database");
    if (invocation->n_args == 1)
        return check_file(invocation, invocation->args[0]);
    struct command_error error = {0};
    const struct verify_request request = {.from_db = invocation->option[OPTION_from_db],
                                           .archive = invocation->option[OPTION_archive],
                                           .is_only_new = has_option(invocation, OPTION_new)};
    struct verified verified;
    /* A connection string may hold a password. */
    const char *source = request.from_db != nullptr ? "--from-db" : verified.node;
    const uint64_t began_ms = clock_mono_ms();
    enum apm_err err = ledger_verify(&invocation->target, &request, &verified, &error);
    int code = verified.archive.totals.n_faults > 0 ? apm_err_exit(APM_ERR_CORRUPT) : 0;

    const uint64_t elapsed_ms = clock_mono_ms() - began_ms;
    if (err == APM_ERR_CORRUPT && verified.finding.table != nullptr)
        code = report_finding(invocation, source, &verified.finding);
    else if (err != APM_OK)
        code = say_error(invocation, &error);
    else if (say_is_json(invocation))
        print_json(&verified, source, elapsed_ms);
    else
        print_text(&verified, source, elapsed_ms);
    json_decref(verified.archive.faults);
    return code;
}
