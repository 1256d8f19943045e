/* The node's database: it commits a write, is durable, and is of a schema and rules that this
 * version knows. */
#include "services/cli/ops/doctor/doctor.h"

#include <stdlib.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/db/db_inspect.h"
#include "common/platform/db/db_removed.h"
#include "common/platform/db/migrate.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/service/storage_report.h"
#include "common/pure/base/one_line.h"
#include "services/cli/ops/cluster/programs.h"

/* The services hold 8. The rest is for pruning, a backup, commands, and one for each service that
 * looks into a fault. */
constexpr int CONNECTIONS_NEEDED = 16;

/* On a new host, the role or the database may not have been made yet. */
static void report_fault(struct doctor *doctor, const struct db_finding *finding)
{
    const char *as_admin = "runuser -u postgres --", *why = finding->detail;
    struct health_reports reports = {.n = 0};

    report_database(&reports, finding);
    doctor_report_faults(doctor, "database", &reports);
    if (strstr(why, "role \"") != nullptr && strstr(why, "does not exist") != nullptr)
        doctor_next(doctor, "%-s createuser apm2", as_admin);
    else if (strstr(why, "database \"") != nullptr && strstr(why, "does not exist") != nullptr)
        doctor_next(doctor, "%-s createdb --owner apm2 apm2", as_admin);
    else if (strstr(why, "not permitted to log in") != nullptr)
        doctor_next(doctor, "%-s psql -c 'ALTER ROLE apm2 LOGIN'", as_admin);
}

/* The limits of a database and of a role do not apply to a superuser. */
static void check_connections(struct doctor *doctor, struct db_console *console)
{
    static const char sql[] =
        "SELECT n, what, cure FROM pg_roles r, pg_database d, LATERAL (VALUES"
        " (current_setting('max_connections')::int"
        " - current_setting('superuser_reserved_connections')::int"
        " - coalesce(current_setting('reserved_connections', true)::int, 0), 'the server',"
        " 'raise max_connections in postgresql.conf, and restart PostgreSQL'),"
        " (CASE WHEN NOT rolsuper THEN datconnlimit END, 'the database',"
        " format('psql -c ''ALTER DATABASE \"%s\" CONNECTION LIMIT -1''', datname)),"
        " (CASE WHEN NOT rolsuper THEN rolconnlimit END, 'the role',"
        " format('psql -c ''ALTER ROLE \"%s\" CONNECTION LIMIT -1''', rolname))) AS l (n, what, "
        "cure)"
        " WHERE rolname = session_user AND datname = current_database() AND n >= 0";
    PGresult *limits = db_console_run(console, sql);

    for (int i = 0; i < PQntuples(limits); i++) {
        if (strtol(PQgetvalue(limits, i, 0), nullptr, 10) >= CONNECTIONS_NEEDED)
            continue;
        doctor_report(doctor, FINDING_WARN, "database",
                      "%s has a limit of %s connections, and a node needs %d: backups, pruning or "
                      "commands may be refused",
                      PQgetvalue(limits, i, 1), PQgetvalue(limits, i, 0), CONNECTIONS_NEEDED);
        doctor_next(doctor, "%-s", PQgetvalue(limits, i, 2));
    }
    PQclear(limits);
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
    uint64_t version = is_there ? strtoull(PQgetvalue(found, 0, 0), nullptr, 10) : 0;
    uint64_t newest = migrations[n_migrations - 1].version;
    PQclear(found);
    const char *emptied = version >= newest ? db_removed_row(console) : nullptr;
    if (emptied != nullptr) {
        doctor_report(doctor, FINDING_BAD, "database", "a row of the table %s was deleted",
                      emptied);
        doctor_next(doctor, "apm2 db migrate");
        return;
    }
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
        PQntuples(found) == 1 ? strtoul(PQgetvalue(found, 0, 0), nullptr, 10) / 10000 : 0;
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
        doctor->genesis != nullptr ? verify_rules_at(doctor->genesis, setup, &why) : APM_OK;

    if (err == APM_ERR_GENESIS) {
        doctor_report(doctor, FINDING_BAD, "genesis", "%s", why.message);
        doctor_next(doctor, "correct `genesis` or `database` in %s", doctor->node->config);
    } else if (err == APM_ERR_PROGRAM_TOO_OLD) {
        doctor_report(doctor, FINDING_BAD, "rules", "%s", why.message);
        doctor_next(doctor, SAY_INSTALL_NEWER);
    }
}

static struct db_finding find_removed(struct db_console *console)
{
    struct db_finding finding = {.cause = DB_CAUSE_INCOMPLETE};
    struct error_detail why = {DB_MIGRATIONS_LOST};

    if (!db_removed_migrations(console) && !db_removed_table(console, &why))
        return (struct db_finding){.cause = DB_CAUSE_NONE};
    one_line(why.text, finding.detail, sizeof(finding.detail));
    return finding;
}

/* Without its tables there is nothing to write to, which check_schema reports. */
static struct db_finding diagnose(struct db_console *console, struct db_sight *sight)
{
    struct db_symptoms symptoms = {.known = DB_CAUSE_NONE};
    struct db_finding finding = {.cause = DB_CAUSE_NONE};

    db_diagnose(&symptoms, sight, &finding);
    if (finding.cause != DB_CAUSE_NONE)
        return finding;
    symptoms = db_inspect_write(console, "apm2-consensus", sight);
    if (strcmp(symptoms.state, "42P01") != 0)
        db_diagnose(&symptoms, sight, &finding);
    return finding.cause != DB_CAUSE_NONE ? finding : find_removed(console);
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
    struct error_detail flaw;
    struct db_sight sight;

    if (conninfo_check(setup.conninfo, &flaw) != APM_OK) {
        doctor_report(doctor, FINDING_BAD, "database", "%s", flaw.text);
        doctor_next(doctor, "correct `database` in %-s",
                    conf_origin(doctor->conf, SETTING_database));
        return;
    }
    struct db_console *console = db_inspect(&setup, conf_str(doctor->conf, SETTING_node), &sight);
    const struct db_finding finding = diagnose(console, &sight);
    if (finding.cause != DB_CAUSE_NONE) {
        report_fault(doctor, &finding);
        db_console_close(&console);
        return;
    }
    if (!db_console_is_direct(console)) {
        doctor_report(doctor, FINDING_BAD, "database", DB_POOLED_TEXT);
        doctor_next(doctor, "correct `database` in %s", doctor->node->config);
    }
    check_server(doctor, console);
    check_durability(doctor, console);
    check_page_checksums(doctor, console);
    check_connections(doctor, console);
    check_schema(doctor, console);
    db_console_close(&console);
    doctor->database = setup;
    check_rules(doctor, &setup);
    doctor_pruning(doctor, &setup);
}
