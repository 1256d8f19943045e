#include "services/cli/ops/ledger/node_migrate.h"

#include "common/platform/db/conninfo.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/node_conf.h"

constexpr unsigned RETRY_MS = 200;
constexpr unsigned PATIENCE_MS = 5000;
/* A database that is still starting or recovering is waited for. */
static enum apm_err migrate(const struct migrate_request *request,
                            const struct db_console_setup *setup, struct migrate_report *ret_report)
{
    uint64_t deadline_ms = clock_mono_ms() + setup->timeout_ms;
    for (;;) {
        enum apm_err err = db_migrate_by(setup, request->on_applied, nullptr, ret_report);
        if (err != APM_ERR_DB_UNREACHABLE || clock_mono_ms() + RETRY_MS > deadline_ms ||
            conninfo_check(setup->conninfo, nullptr) != APM_OK)
            return err;
        clock_sleep_ms(RETRY_MS);
    }
}

enum apm_err node_migrate(const struct target *target, const struct migrate_request *request,
                          struct migrate_report *ret_report, struct ledger_arrival *ret_arrival,
                          struct command_error *ret_error)
{
    struct db_console_setup setup = {.conninfo = request->conninfo,
                                     .program = "apm2-migrate",
                                     .timeout_ms = target_timeout(target, PATIENCE_MS),
                                     .is_patient = true};
    struct conf *conf = nullptr;

    if (request->conninfo == nullptr) {
        if (node_conf_read(target, &conf, ret_error) != APM_OK)
            return ret_error->err;
        setup.conninfo = conf_str(conf, SETTING_database);
        setup.owned_by = conf_str(conf, SETTING_data_dir);
    }
    const enum apm_err err = migrate(request, &setup, ret_report);
    if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s",
                           ret_report->detail[0] != 0 ? ret_report->detail : apm_err_text(err));
        command_hint(ret_error, "apm2 doctor looks at the database");
    } else if (conf != nullptr) {
        /* The node has to start even if what lies there is of no use. */
        *ret_arrival = ledger_arrival_take(conf, &setup);
    }
    conf_destroy(&conf);
    return err;
}
