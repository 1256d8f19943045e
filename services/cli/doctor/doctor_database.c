/* The node's database: reachable, durable, and of a schema and rules that this version knows. */
#include "services/cli/doctor/doctor.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/db/migrate.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "services/cli/cluster/programs.h"

static void unreachable(struct doctor *doctor, const char *why)
{
    const char *as_admin = "runuser -u postgres --";
    doctor_report(doctor, FINDING_BAD, "database", "%s", why);
    if (strstr(why, "role \"") != NULL && strstr(why, "does not exist") != NULL)
        doctor_next(doctor, "%s createuser apm2", as_admin);
    else if (strstr(why, "database \"") != NULL && strstr(why, "does not exist") != NULL)
        doctor_next(doctor, "%s createdb --owner apm2 apm2", as_admin);
    else if (strstr(why, "not permitted to log in") != NULL)
        doctor_next(doctor, "%s psql -c 'ALTER ROLE apm2 LOGIN'", as_admin);
    else if (strstr(why, "session is read-only") != NULL)
        doctor_next(doctor, "name the primary server in `database`, or promote this one");
    else if (strstr(why, "authentication failed") != NULL || strstr(why, "pg_hba.conf") != NULL)
        doctor_next(doctor, "compare user and password in `database` with pg_hba.conf");
    else
        doctor_next(doctor, "%s", cluster_remedy(doctor->node, REMEDY_DATABASE).text);
}

/* Each of them is "on", or a power cut costs what was promised. Our sessions switch
 * synchronous_commit on for themselves. */
static void check_durability(struct doctor *doctor, struct db_console *console)
{
    static const char sql[] = "SELECT name FROM pg_settings WHERE setting = 'off' AND name IN "
                              "('fsync', 'full_page_writes')";
    PGresult *off = db_console_run(console, sql);
    struct error_detail why;
    if (PQresultStatus(off) != PGRES_TUPLES_OK) {
        (void)db_console_error(console, off, &why);
        doctor_report(doctor, FINDING_BAD, "database", "its settings were not checked: %s",
                      why.text);
    }
    for (int i = 0; i < PQntuples(off); i++) {
        const char *name = PQgetvalue(off, i, 0);
        doctor_report(doctor, FINDING_BAD, "database",
                      "%s is off: a power cut would lose what this node promised", name);
        doctor_next(doctor, "psql -c 'ALTER SYSTEM SET %s = on' -c 'SELECT pg_reload_conf()'",
                    name);
    }
    PQclear(off);
}

static void check_page_checksums(struct doctor *doctor, struct db_console *console)
{
    PGresult *found = db_console_run(console, "SHOW data_checksums");
    bool is_off = PQntuples(found) == 1 && strcmp(PQgetvalue(found, 0, 0), "off") == 0;
    PQclear(found);
    if (!is_off)
        return;
    doctor_report(doctor, FINDING_WARN, "database",
                  "data_checksums is off: PostgreSQL does not notice damaged pages, and only "
                  "`ledger verify-chain` finds wrong blocks and indexes");
    doctor_next(doctor, "stop PostgreSQL, run its pg_checksums --enable -D DATA_DIRECTORY as its "
                        "user, and start it again");
}

static void check_schema(struct doctor *doctor, struct db_console *console)
{
    PGresult *found = db_console_run(console, "SELECT max(version) FROM schema_migration");
    bool is_there = PQresultStatus(found) == PGRES_TUPLES_OK && PQntuples(found) == 1;
    uint64_t version = is_there ? strtoull(PQgetvalue(found, 0, 0), NULL, 10) : 0;
    uint64_t newest = migrations[n_migrations - 1].version;
    PQclear(found);
    if (version >= newest && version <= DB_SCHEMA_MAX) {
        doctor_report(doctor, FINDING_OK, "database", "answers, schema version %llu",
                      (unsigned long long)version);
        return;
    }
    doctor_report(doctor, FINDING_BAD, "database", "schema version %llu, this program needs %llu",
                  (unsigned long long)version, (unsigned long long)newest);
    doctor_next(doctor, version < newest ? "apm2 db migrate" : "install the newer version of apm2");
}

static void check_server(struct doctor *doctor, struct db_console *console)
{
    PGresult *found = db_console_run(console, "SHOW server_version_num");
    unsigned long version =
        PQntuples(found) == 1 ? strtoul(PQgetvalue(found, 0, 0), NULL, 10) / 10000 : 0;
    PQclear(found);
    if (version >= POSTGRES_VERSION_MIN)
        return;
    doctor_report(doctor, FINDING_BAD, "database", "PostgreSQL %lu is older than %d", version,
                  POSTGRES_VERSION_MIN);
    doctor_next(doctor, "apt install postgresql; pg_upgradecluster");
}

/* A ledger that cannot be read is for `ledger verify-chain` to report. */
static void check_rules(struct doctor *doctor, const struct db_console_setup *setup)
{
    struct ledger_error why = {0};
    enum apm_err err =
        doctor->genesis != NULL ? verify_rules_at(doctor->genesis, setup, &why) : APM_OK;

    if (err == APM_ERR_GENESIS) {
        doctor_report(doctor, FINDING_BAD, "genesis", "%s", why.message);
        doctor_next(doctor, "correct `genesis` or `database` in %s", doctor->node->config);
    } else if (err == APM_ERR_PROGRAM_TOO_OLD) {
        doctor_report(doctor, FINDING_BAD, "rules", "%s", why.message);
        doctor_next(doctor, SAY_INSTALL_NEWER);
    }
}

void doctor_database(struct doctor *doctor)
{
    const struct db_console_setup setup = {
        .conninfo = conf_str(doctor->conf, SETTING_database),
        .program = "apm2-doctor",
        .owned_by = conf_str(doctor->conf, SETTING_data_dir),
        .timeout_ms = DOCTOR_WAIT_MS,
        .needs_primary = true,
    };
    struct db_console *console = NULL;
    struct error_detail why;
    enum apm_err err = db_console_open(&setup, &console, &why);
    if (err == APM_ERR_CONFIG) {
        doctor_report(doctor, FINDING_BAD, "database", "%s", why.text);
        doctor_next(doctor, "correct `database` in %s",
                    conf_origin(doctor->conf, SETTING_database));
        return;
    }
    if (err != APM_OK) {
        unreachable(doctor, why.text);
        return;
    }
    if (!db_console_is_direct(console)) {
        doctor_report(doctor, FINDING_BAD, "database", DB_POOLED_TEXT);
        doctor_next(doctor, "correct `database` in %s", doctor->node->config);
    }
    check_server(doctor, console);
    check_durability(doctor, console);
    check_page_checksums(doctor, console);
    check_schema(doctor, console);
    db_console_close(&console);
    doctor->database = setup;
    check_rules(doctor, &setup);
    doctor_pruning(doctor, &setup);
}
