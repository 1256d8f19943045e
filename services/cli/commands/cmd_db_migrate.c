#include <stdio.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/db/db.h"
#include "common/platform/db/migrate.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ledger/ledger_arrival.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned RETRY_MS = 200;

static void on_applied(void *context, const struct migration *migration)
{
    const struct invocation *invocation = context;
    if (!say_is_json(invocation))
        (void)printf("applied %s\n", migration->name);
}

/* A database that is still starting or recovering is waited for. */
static enum apm_err migrate(const struct invocation *invocation,
                            const struct db_console_setup *setup, struct migrate_report *ret_report)
{
    uint64_t deadline_ms = clock_mono_ms() + setup->timeout_ms;
    for (;;) {
        void *context = (void *)(uintptr_t)invocation;
        enum apm_err err = db_migrate_by(setup, on_applied, context, ret_report);
        if (err != APM_ERR_DB_UNREACHABLE || clock_mono_ms() + RETRY_MS > deadline_ms ||
            conninfo_check(setup->conninfo, nullptr) != APM_OK)
            return err;
        clock_sleep_ms(RETRY_MS);
    }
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
    struct conf *conf = nullptr;
    struct migrate_report done = {0};
    struct ledger_arrival arrival = {0};
    struct db_console_setup setup = {
        .conninfo = invocation->option[OPTION_db], .program = "apm2-migrate", .is_patient = true};

    setup.timeout_ms = target_timeout(&invocation->target, 5000);
    enum apm_err err = APM_OK;
    if (err == APM_OK && setup.conninfo == nullptr) {
        err = node_conf_read(&invocation->target, &conf, &error);
        setup.conninfo = err == APM_OK ? conf_str(conf, SETTING_database) : nullptr;
        setup.owned_by = err == APM_OK ? conf_str(conf, SETTING_data_dir) : nullptr;
    }
    if (err == APM_OK) {
        err = migrate(invocation, &setup, &done);
        if (err != APM_OK) {
            (void)command_fail(&error, err, "%s", done.detail[0] ? done.detail : apm_err_text(err));
            command_hint(&error, "apm2 doctor looks at the database");
        }
    }
    /* The node has to start even if what lies there is of no use. */
    if (err == APM_OK && conf != nullptr)
        arrival = ledger_arrival_take(conf, &setup);
    conf_destroy(&conf);
    return err == APM_OK ? report(invocation, &done, &arrival) : say_error(invocation, &error);
}
