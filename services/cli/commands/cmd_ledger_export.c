#include <stdio.h>
#include <string.h>

#include "common/platform/ledger/backup/ledger_export.h"
#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/ops/ledger/backup_export.h"

static int report(const struct invocation *invocation, const struct ledger_export_totals *totals,
                  uint64_t elapsed_ms)
{
    unsigned long long height = totals->height, bytes = totals->bytes, time_ms = totals->time_ms;
    unsigned long long floor = totals->floor;
    double seconds = (double)elapsed_ms / 1e3;
    if (say_is_json(invocation))
        (void)printf("{\"height\": %llu, \"time_ms\": %llu, \"bytes\": %llu, \"seconds\": %.3f, "
                     "\"floor\": %llu, \"is_current\": %s}\n",
                     height, time_ms, bytes, seconds, floor, totals->is_current ? "true" : "false");
    else if (floor > 0)
        (void)printf("a saved state and the blocks up to %llu, without the pruned ones up to %llu; "
                     "%llu bytes, in %.2f s\n",
                     height, floor, bytes, seconds);
    else
        (void)printf("blocks 1 to %llu, %llu bytes, in %.2f s\n", height, bytes, seconds);
    if (!totals->is_current && !say_is_json(invocation)) {
        char when[LEASE_TIME_BYTES];
        lease_time_text(totals->time_ms, when);
        (void)printf("stale: it is dated %s, like its last block\n", when);
    }
    return 0;
}

static void tell_fate(const struct ledger_export_totals *totals)
{
    const unsigned long long first = totals->old_floor + 1;
    const unsigned long long last =
        totals->old_height < totals->floor ? totals->old_height : totals->floor;

    if (totals->fate == BACKUP_KEPT_CUT)
        (void)fprintf(
            stderr, "the earlier backup has blocks that a recovery has cut, so it is kept as %s\n",
            totals->kept_as);
    else if (totals->kept_as[0] != 0)
        (void)fprintf(stderr,
                      "the earlier backup has the blocks %llu to %llu, which this one lacks, so it "
                      "is kept as %s\n",
                      first, last, totals->kept_as);
}

int cmd_ledger_export(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct ledger_export_totals totals = {0};
    uint64_t began_ms = clock_mono_ms();

    if (strcmp(invocation->args[0], "-") == 0) {
        (void)command_fail(&error, APM_ERR_USAGE,
                           "a backup is written to a file, not to standard output");
        command_hint(&error, "apm2 ledger export ledger.db");
        return say_error(invocation, &error);
    }
    if (backup_export(&invocation->target, invocation->args[0], has_option(invocation, OPTION_yes),
                      &totals, &error) != APM_OK)
        return say_error(invocation, &error);
    tell_fate(&totals);
    return report(invocation, &totals, clock_mono_ms() - began_ms);
}
