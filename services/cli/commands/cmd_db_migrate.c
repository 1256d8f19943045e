#include <stdio.h>

#include "common/platform/db/db.h"
#include "common/platform/db/migrate.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/ledger/ledger_arrival.h"
#include "services/cli/ops/ledger/node_migrate.h"

static void print_applied(void *, const struct migration *migration)
{
    (void)printf("applied %s\n", migration->name);
}

static int report(const struct invocation *invocation, const struct migrate_report *report,
                  const struct ledger_arrival *arrival)
{
    if (report->missing_roles[0] != 0)
        (void)fprintf(stderr,
                      "warning: APM2's roles were granted nothing, because some are missing: %s\n"
                      "have PostgreSQL's administrator run CREATE ROLE NAME for each, and repeat "
                      "this command\n",
                      report->missing_roles);
    if (report->dropped.text[0] != 0)
        (void)fprintf(stderr, "warning: %s, and no migration brings it back\n" DB_NEW_DATABASE "\n",
                      report->dropped.text);
    if (arrival->is_there)
        (void)fprintf(stderr, "%s\n", arrival->text);
    if (say_is_json(invocation))
        (void)printf("{\"applied\": %u, \"version\": %llu}\n", report->n_applied,
                     (unsigned long long)report->version);
    else
        (void)printf("schema version %llu, %u applied now\n", (unsigned long long)report->version,
                     report->n_applied);
    return arrival->is_waiting ? apm_err_exit(APM_ERR_FENCED) : 0;
}

int cmd_db_migrate(const struct invocation *invocation)
{
    struct command_error error = {0};
    const struct migrate_request request = {invocation->option[OPTION_db],
                                            say_is_json(invocation) ? nullptr : print_applied};
    struct migrate_report done = {0};
    struct ledger_arrival arrival = {0};

    if (node_migrate(&invocation->target, &request, &done, &arrival, &error) != APM_OK)
        return say_error(invocation, &error);
    return report(invocation, &done, &arrival);
}
