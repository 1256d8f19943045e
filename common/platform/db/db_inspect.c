#include "common/platform/db/db_inspect.h"

#include "common/platform/db/db_waits.h"
#include "common/pure/base/one_line.h"

static PGresult *ask(struct db_console *console, const char *sql, const char *value)
{
    const struct db_console_call call = {.sql = sql, .n = 1, .values = &value};

    return db_console_call(console, &call);
}

static void look_at_server(struct db_console *console, struct db_sight *sight)
{
    PGresult *found = db_console_run(
        console, "SELECT pg_is_in_recovery(), current_setting('transaction_read_only')::bool");

    sight->is_standby = PQntuples(found) == 1 && PQgetvalue(found, 0, 0)[0] == 't';
    sight->is_read_only = PQntuples(found) == 1 && PQgetvalue(found, 0, 1)[0] == 't';
    PQclear(found);
}

struct db_console *db_inspect(const struct db_console_setup *setup, const char *node,
                              struct db_sight *ret_sight)
{
    struct db_console_setup any = *setup;
    struct db_console *console = nullptr;
    struct error_detail why;

    *ret_sight = (struct db_sight){.is_connected = false};
    any.needs_primary = false;
    any.refusal = &ret_sight->refusal;
    if (db_console_open(&any, &console, &why) != APM_OK) {
        one_line(why.text, ret_sight->message, sizeof(ret_sight->message));
        return nullptr;
    }
    ret_sight->is_connected = true;
    look_at_server(console, ret_sight);
    PGresult *found = ask(console, db_waits_of_node_sql, node);
    for (int i = 0; i < PQntuples(found) && ret_sight->n_waits < DB_WAITS_MAX; i++)
        ret_sight->waits[ret_sight->n_waits++] = db_wait_of(found, i);
    PQclear(found);
    return console;
}

struct db_symptoms db_inspect_write(struct db_console *console, const char *service,
                                    struct db_sight *sight)
{
    PGresult *result =
        ask(console, "SELECT epoch FROM fence WHERE service = $1 FOR SHARE", service);
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const struct db_wait *wait = db_console_last_wait(console);
    struct db_symptoms symptoms = {.known = DB_CAUSE_NONE};
    struct error_detail why;

    if (PQresultStatus(result) != PGRES_TUPLES_OK) {
        symptoms.has_timed_out = db_console_error(console, result, &why) == APM_ERR_TIMED_OUT;
        one_line(why.text, symptoms.detail, sizeof(symptoms.detail));
        if (!symptoms.has_timed_out) /* libpq's own errors mean that the connection broke */
            one_line(state != nullptr ? state : "08006", symptoms.state, sizeof(symptoms.state));
        else if (sight->n_waits < DB_WAITS_MAX)
            sight->waits[sight->n_waits++] = *wait;
    }
    PQclear(result);
    return symptoms;
}
