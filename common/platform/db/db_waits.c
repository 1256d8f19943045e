#include "common/platform/db/db_waits.h"

#include <stdlib.h>
#include <string.h>

#include "common/pure/base/one_line.h"

/* Among the blockers, those that wait for a lock themselves come last. The number 0 stands for a
 * prepared transaction, which has no session. */
#define WAITS_SQL                                                                                  \
    "SELECT a.pid::text,"                                                                          \
    " (extract(epoch FROM clock_timestamp() - a.state_change) * 1000)::bigint::text,"              \
    " (a.wait_event_type = 'Client' OR a.wait_event IS NULL AND a.state LIKE 'idle%')::text,"      \
    " a.wait_event_type, a.wait_event,"                                                            \
    " (SELECT string_agg(CASE WHEN pid = 0 THEN '0 (a prepared transaction)'"                      \
    " ELSE format('%s (%s, user %s%s)', pid, coalesce(nullif(b.application_name, ''), 'no name')," \
    " b.usename, ', since ' || date_trunc('second', now() - b.xact_start)) END, ' and '"           \
    " ORDER BY cardinality(pg_blocking_pids(pid)) > 0, pid)"                                       \
    " FROM unnest(pg_blocking_pids(a.pid)) AS pid LEFT JOIN pg_stat_activity b USING (pid))"       \
    " FROM pg_stat_activity a WHERE a.pid <> pg_backend_pid() AND "

const char db_waits_of_session_sql[] =
    WAITS_SQL "a.pid = $1 AND a.usename = session_user"
              " AND a.application_name = current_setting('application_name')";

const char db_waits_of_node_sql[] =
    WAITS_SQL "a.datname = current_database() AND a.application_name LIKE 'apm2-%'"
              " AND split_part(a.application_name, '/', 2) = $1::text"
              " AND (a.state = 'active' OR a.wait_event_type <> 'Client')"
              " ORDER BY a.state_change LIMIT 16";

struct db_wait db_wait_of(const PGresult *result, int row)
{
    struct db_wait wait = {
        .pid = strtoull(PQgetvalue(result, row, 0), nullptr, 10),
        .awaits_client = strcmp(PQgetvalue(result, row, 2), "true") == 0,
        .blocker_pid = strtoull(PQgetvalue(result, row, 5), nullptr, 10),
    };
    const long long waited_ms = strtoll(PQgetvalue(result, row, 1), nullptr, 10);

    wait.waited_ms = waited_ms > 0 ? (uint64_t)waited_ms : 0;
    one_line(PQgetvalue(result, row, 3), wait.type, sizeof(wait.type));
    one_line(PQgetvalue(result, row, 4), wait.event, sizeof(wait.event));
    one_line(PQgetvalue(result, row, 5), wait.blockers, sizeof(wait.blockers));
    return wait;
}
