#include "services/cli/ops/host/host_database.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/db/db_console.h"
#include "common/platform/db/migrate.h"
#include "services/cli/ops/cluster/process.h"
#include "services/cli/ops/cluster/store_create.h"

#define PSQL "/usr/bin/psql"
constexpr unsigned TIMEOUT_MS = 10000;
constexpr unsigned WORD_BYTES = 1100;

/* The parts of a connection string that psql gets. Its arguments are visible to every user. */
struct place {
    char host[WORD_BYTES], port[WORD_BYTES], user[WORD_BYTES], name[WORD_BYTES];
};

/* False unless it names a user and a database behind a socket of this host. */
static bool read_local_place(const char *conninfo, struct place *ret_place)
{
    (void)conninfo_get(conninfo, "port", ret_place->port, WORD_BYTES);
    return conninfo_get(conninfo, "host", ret_place->host, WORD_BYTES) &&
           conninfo_get(conninfo, "user", ret_place->user, WORD_BYTES) &&
           conninfo_get(conninfo, "dbname", ret_place->name, WORD_BYTES) &&
           ret_place->host[0] == '/';
}

/* As PostgreSQL's own user, who may do that on its socket. */
static enum apm_err create(const struct place *place, struct command_error *error)
{
    static const char primary[] = "dbname=postgres target_session_attrs=read-write";
    char user[WORD_BYTES + 8], name[WORD_BYTES + 8], output[512];
    const char *const argv[] = {PSQL,        "-X", "-q",    "-v",   "ON_ERROR_STOP=1", "-v",
                                user,        "-v", name,    "-h",   place->host,       "-p",
                                place->port, "-d", primary, nullptr};
    const struct process psql = {.argv = argv, .user = "postgres", .input = store_create_sql};

    (void)snprintf(user, sizeof(user), "user=%s", place->user);
    (void)snprintf(name, sizeof(name), "name=%s", place->name);
    if (access(PSQL, X_OK) != 0) {
        (void)command_fail(error, APM_ERR_CONFIG, "there is no PostgreSQL on this host");
        command_hint(error, "apt install postgresql; or name another server's database with --db");
        return error->err;
    }
    if (process_run(&psql, output, sizeof(output)))
        return APM_OK;
    (void)command_fail(error, APM_ERR_DB_FAILED, "PostgreSQL made no database: %s", output);
    command_hint(error, "systemctl status postgresql");
    return error->err;
}

enum apm_err host_database_make(const struct conf *conf, struct command_error *ret_error)
{
    const struct db_console_setup setup = {.conninfo = conf_str(conf, SETTING_database),
                                           .program = "apm2-migrate",
                                           .owned_by = conf_str(conf, SETTING_data_dir),
                                           .timeout_ms = TIMEOUT_MS,
                                           .is_patient = true};
    struct migrate_report done = {.n_applied = 0};
    struct place place;
    enum apm_err err = APM_OK;

    if (geteuid() == 0 && read_local_place(setup.conninfo, &place))
        err = create(&place, ret_error);
    if (err != APM_OK)
        return err;
    err = db_migrate_by(&setup, nullptr, nullptr, &done);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(ret_error, err, "%s", done.detail[0] != 0 ? done.detail : apm_err_text(err));
    command_hint(ret_error, "make the database that the settings name, or name another with --db");
    return err;
}
