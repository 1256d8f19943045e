/* Blocking libpq, for the command line only. */
#include "common/platform/db/migrate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/db/db_removed.h"
#include "common/platform/db/db_schema.h"
#include "common/pure/base/hash.h"

/* "apm2 migr": two migrations of one database never run at once. */
#define MIGRATE_LOCK "SELECT pg_advisory_xact_lock(7021791843231033202)"

struct migrator {
    struct db_console *console;
    struct migrate_report *report;
};

static enum apm_err fail(struct migrator *m, enum apm_err err, const char *what, const char *why)
{
    int size = snprintf(m->report->detail, sizeof(m->report->detail), "%s: %s", what, why);
    size_t last = size < 0 ? 0 : strlen(m->report->detail);
    while (last > 0 && m->report->detail[last - 1] == '\n')
        m->report->detail[--last] = '\0';
    return err;
}

/* What the console says of a statement that failed. */
static enum apm_err refuse(struct migrator *m, const char *what, const PGresult *result)
{
    struct error_detail why;
    enum apm_err err = db_console_error(m->console, result, &why);
    return fail(m, err, what, why.text);
}

/* Runs any number of statements of one text; the last one's tag must be `tag`
 * unless that is NULL. */
static enum apm_err run(struct migrator *m, const char *what, const char *sql, const char *tag)
{
    PGresult *result = db_console_run(m->console, sql);
    ExecStatusType status = PQresultStatus(result);
    enum apm_err err = APM_OK;
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK)
        err = refuse(m, what, result);
    else if (tag != nullptr && strcmp(PQcmdStatus(result), tag) != 0)
        err = fail(m, APM_ERR_DB_FAILED, what, "the server did not commit");
    PQclear(result);
    return err;
}

/* New tables go into the first schema of the search path. If ours are in a later one, as when the
 * user got a schema of its own afterwards, a second, empty set would hide them. Tables that we may
 * not read are another node's. */
static const char session_sql[] =
    "SET client_min_messages = warning;"
    " SELECT set_config('search_path', " DB_SCHEMA_OID "::regnamespace::text, false)"
    " WHERE has_table_privilege(to_regclass('schema_migration'), 'SELECT')";

static enum apm_err open_database(struct migrator *m, const struct db_console_setup *setup)
{
    struct db_console_setup primary = *setup;
    struct error_detail why;

    primary.needs_primary = true;
    enum apm_err err = db_console_open(&primary, &m->console, &why);
    if (err != APM_OK)
        return fail(m, err, "cannot connect", why.text);
    return run(m, "cannot prepare the session", session_sql, nullptr);
}

/* Since PostgreSQL 15, only the database's owner may create tables in `public`. */
static void advise_own_schema(struct migrator *m)
{
    char *detail = m->report->detail;
    size_t size = strlen(detail);

    if (db_console_is_true(m->console,
                           "SELECT to_regclass('schema_migration') IS NULL"
                           " AND has_schema_privilege(current_schema(), 'CREATE') IS NOT TRUE"))
        (void)snprintf(detail + size, sizeof(m->report->detail) - size,
                       "; let the user own the database, or give it a schema: "
                       "CREATE SCHEMA AUTHORIZATION name_of_user");
}

static enum apm_err ensure_table(struct migrator *m)
{
    enum apm_err err = run(m, "cannot create schema_migration",
                           "BEGIN;" MIGRATE_LOCK ";"
                           "CREATE TABLE IF NOT EXISTS schema_migration ("
                           " version bigint PRIMARY KEY, name text NOT NULL, digest bytea NOT NULL,"
                           " applied_at timestamptz NOT NULL);"
                           "COMMIT",
                           "COMMIT");
    if (err != APM_OK) {
        PQclear(db_console_run(m->console, "ROLLBACK"));
        advise_own_schema(m);
    }
    return err;
}

/* ---- one migration, inside its transaction ---- */

/* NOT_FOUND: not applied yet. */
static enum apm_err compare(struct migrator *m, const struct migration *migration,
                            const struct hash *digest)
{
    char version[32];
    (void)snprintf(version, sizeof(version), "%" PRIu64, migration->version);
    const char *const params[] = {version};
    const struct db_console_call call = {
        .sql = "SELECT digest FROM schema_migration WHERE version = $1::bigint",
        .n = 1,
        .values = params,
    };
    PGresult *result = db_console_call(m->console, &call);
    enum apm_err err = APM_OK;
    if (PQresultStatus(result) != PGRES_TUPLES_OK) {
        err = refuse(m, migration->name, result);
    } else if (PQntuples(result) == 0) {
        err = APM_ERR_NOT_FOUND;
    } else {
        struct span stored = span_of(PQgetvalue(result, 0, 0), (size_t)PQgetlength(result, 0, 0));
        if (!span_eq(stored, span_of(digest->b, sizeof(digest->b))))
            err = fail(m, APM_ERR_SCHEMA_VERSION, migration->name,
                       "this database was migrated with another text of this migration; "
                       "use the program it was migrated with");
    }
    PQclear(result);
    return err;
}

static enum apm_err note(struct migrator *m, const struct migration *migration,
                         const struct hash *digest)
{
    char version[32];
    (void)snprintf(version, sizeof(version), "%" PRIu64, migration->version);
    const char *const params[] = {version, migration->name, (const char *)digest->b};
    const int lengths[] = {0, 0, sizeof(digest->b)};
    const int formats[] = {0, 0, 1};
    const struct db_console_call call = {
        .sql = "INSERT INTO schema_migration VALUES ($1::bigint, $2::text, $3::bytea, now())",
        .n = 3,
        .values = params,
        .lengths = lengths,
        .formats = formats,
    };
    PGresult *result = db_console_call(m->console, &call);
    enum apm_err err = APM_OK;
    if (PQresultStatus(result) != PGRES_COMMAND_OK)
        err = refuse(m, migration->name, result);
    PQclear(result);
    return err;
}

static enum apm_err apply_locked(struct migrator *m, const struct migration *migration,
                                 bool *ret_is_new)
{
    struct hash digest = hash_bytes(span_of(migration->text, strlen(migration->text)));
    enum apm_err err = compare(m, migration, &digest);
    if (err != APM_ERR_NOT_FOUND)
        return err;
    err = run(m, migration->name, migration->text, nullptr);
    if (err == APM_OK)
        err = note(m, migration, &digest);
    if (err == APM_OK)
        *ret_is_new = true;
    return err;
}

static enum apm_err apply(struct migrator *m, const struct migration *migration, bool *ret_is_new)
{
    enum apm_err err = run(m, migration->name, "BEGIN;" MIGRATE_LOCK, nullptr);
    bool is_new = false;
    if (err == APM_OK)
        err = apply_locked(m, migration, &is_new);
    if (err == APM_OK)
        err = run(m, migration->name, "COMMIT", "COMMIT");
    if (err == APM_OK)
        *ret_is_new = is_new;
    else
        PQclear(db_console_run(m->console, "ROLLBACK"));
    return err;
}

/* ---- the database's version, roles ---- */

static enum apm_err check_version(struct migrator *m)
{
    PGresult *result =
        db_console_run(m->console, "SELECT coalesce(max(version), 0) FROM schema_migration");
    enum apm_err err = APM_OK;
    if (PQresultStatus(result) != PGRES_TUPLES_OK)
        err = refuse(m, "cannot read schema_migration", result);
    else
        m->report->version = strtoull(PQgetvalue(result, 0, 0), nullptr, 10);
    PQclear(result);
    /* One that only added is borne, or nobody could go back to an earlier version. */
    if (err == APM_OK && m->report->version > DB_SCHEMA_MAX)
        err = fail(m, APM_ERR_SCHEMA_VERSION, "the database is newer than this program",
                   "upgrade the program");
    return err;
}

/* Roles belong to the whole server, not to one database. Only a user with the right to do so
 * creates them, and roles that a site manages under these names are kept. */
static enum apm_err grant(struct migrator *m)
{
#define ROLE(name)                                                                                 \
    {name, "SELECT NOT EXISTS (SELECT 1 FROM pg_roles WHERE rolname = '" name "')",                \
     "CREATE ROLE " name " NOLOGIN"}
    static const struct {
        const char *name;
        const char *is_missing;
        const char *create;
    } roles[] = {ROLE("apm2_consensus"), ROLE("apm2_byzantine_monitor"), ROLE("apm2_anti_entropy"),
                 ROLE("apm2_schema_registry"), ROLE("apm2_read")};
#undef ROLE
    char *missing = m->report->missing_roles;
    size_t n_missing = 0;

    bool may_create =
        db_console_is_true(m->console, "SELECT rolsuper OR rolcreaterole FROM pg_roles"
                                       " WHERE rolname = current_user");
    enum apm_err err = run(m, "cannot set up roles", "BEGIN;" MIGRATE_LOCK, nullptr);
    for (size_t i = 0; i < N_ELEMENTS(roles) && err == APM_OK; i++) {
        if (!db_console_is_true(m->console, roles[i].is_missing))
            continue;
        const size_t size = strlen(missing);
        if (may_create)
            err = run(m, "cannot create a role", roles[i].create, nullptr);
        else
            (void)snprintf(missing + size, sizeof(m->report->missing_roles) - size, "%s%s",
                           n_missing++ > 0 ? ", " : "", roles[i].name);
    }
    if (n_missing == N_ELEMENTS(roles)) /* the site does not use them */
        missing[0] = 0;
    if (err == APM_OK && n_missing == 0)
        err = run(m, "cannot grant", migrate_grants, nullptr);
    if (err == APM_OK)
        return run(m, "cannot set up roles", "COMMIT", "COMMIT");
    PQclear(db_console_run(m->console, "ROLLBACK"));
    return err;
}

/* A role that may only read and write rows cannot migrate, but need not if nothing is new. */
static bool is_up_to_date(struct migrator *m)
{
    struct migrate_report before = *m->report;
    if (check_version(m) == APM_OK && m->report->version >= migrations[n_migrations - 1].version) {
        m->report->detail[0] = 0;
        return true;
    }
    *m->report = before;
    return false;
}

/* The schemas' table holds nothing that the registry could not write again. So if somebody dropped
 * it, it is made anew. Other tables hold what nobody else has. An older version makes it anew
 * without the later columns. */
static enum apm_err renew_schemas(struct migrator *m)
{
    enum apm_err err = APM_OK;

    if (db_console_is_true(m->console,
                           "SELECT to_regclass('schema_text') IS NULL AND EXISTS"
                           " (SELECT 1 FROM schema_migration WHERE name = '0005_schemas')"))
        err = run(m, "cannot make the schemas' table anew",
                  "BEGIN;" MIGRATE_LOCK ";"
                  "DELETE FROM schema_migration WHERE name = '0005_schemas';"
                  "DELETE FROM fence WHERE service = 'apm2-schema-registry';"
                  "COMMIT",
                  "COMMIT");
    if (err == APM_OK &&
        db_console_is_true(
            m->console,
            "SELECT EXISTS (SELECT 1 FROM schema_migration WHERE name = '0013_definitions')"
            " AND NOT EXISTS (SELECT 1 FROM pg_attribute WHERE attname = 'definition'"
            " AND attrelid = to_regclass('schema_text'))"))
        err = run(m, "cannot make the schemas' table anew",
                  "DELETE FROM schema_migration WHERE name = '0013_definitions'", nullptr);
    return err;
}

/* Otherwise autovacuum does it within a minute, while the node commits. It goes by the count of
 * changes, which this session has to hand in first. A server that refuses loses nothing. */
static void analyse_catalogues(struct migrator *m)
{
    PQclear(db_console_run(m->console, "SELECT pg_stat_force_next_flush()"));
    PQclear(db_console_run(m->console, "SET client_min_messages = error"));
    PQclear(db_console_run(m->console, "ANALYZE pg_attribute, pg_class, pg_depend"));
}

static enum apm_err migrate_all(struct migrator *m, migrate_progress *progress, void *context)
{
    enum apm_err renewed = renew_schemas(m);
    if (renewed != APM_OK)
        return renewed;
    for (uint32_t i = 0; i < n_migrations; i++) {
        bool is_new = false;
        enum apm_err err = apply(m, &migrations[i], &is_new);
        if (err != APM_OK)
            return err;
        if (!is_new)
            continue;
        m->report->n_applied++;
        if (progress != nullptr)
            progress(context, &migrations[i]);
    }
    return APM_OK;
}

/* A dropped table is no failure, because the services that do not need it have to start. */
static enum apm_err mend(struct migrator *m)
{
    struct error_detail why;
    const enum apm_err err = db_removed_put_back(m->console, &why);

    if (err != APM_OK)
        return fail(m, err, "cannot put deleted rows back; repeat this as the tables' owner",
                    why.text);
    (void)db_removed_table(m->console, &m->report->dropped);
    return APM_OK;
}

enum apm_err db_migrate(const char *conninfo, migrate_progress *progress, void *context,
                        struct migrate_report *ret_report)
{
    const struct db_console_setup setup = {
        .conninfo = conninfo, .program = "apm2-migrate", .timeout_ms = 5000, .is_patient = true};
    return db_migrate_by(&setup, progress, context, ret_report);
}

enum apm_err db_migrate_by(const struct db_console_setup *setup, migrate_progress *progress,
                           void *context, struct migrate_report *ret_report)
{
    *ret_report = (struct migrate_report){.n_applied = 0};
    struct migrator m = {.report = ret_report};
    enum apm_err err = open_database(&m, setup);
    if (err == APM_OK && db_removed_migrations(m.console))
        err = fail(&m, APM_ERR_DB_FAILED, DB_MIGRATIONS_LOST, DB_NEW_DATABASE);
    if (err == APM_OK)
        err = ensure_table(&m);
    bool may_not = err == APM_ERR_DENIED && is_up_to_date(&m);
    if (may_not)
        err = APM_OK;
    if (err == APM_OK)
        err = check_version(&m);
    if (err == APM_OK && !may_not)
        err = migrate_all(&m, progress, context);
    if (err == APM_OK)
        err = mend(&m);
    if (err == APM_OK && !may_not && ret_report->dropped.text[0] == 0)
        err = grant(&m);
    if (err == APM_OK && ret_report->n_applied > 0)
        analyse_catalogues(&m);
    if (err == APM_OK)
        err = check_version(&m);
    db_console_close(&m.console);
    return err;
}
