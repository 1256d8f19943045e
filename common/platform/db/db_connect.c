/*
 * A service's attempt to connect. The loop sees a connection only once it is complete. Every
 * attempt looks the host's name up again.
 */
#include "common/platform/db/db_conn.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "common/platform/db/db_open.h"
#include "common/platform/os/mem.h"

/* For what DB_OPEN_HOST_S does not bound. */
constexpr unsigned CONNECT_TIMEOUT_MS = 30000;
/* Linux grants twice that, or twice net.core.wmem_max if that is less. */
constexpr int SEND_BUFFER_BYTES = 1024 * 1024;

void db_connect_start(struct db *db)
{
    char *name = mem_printf("%s/%s", db->setup.service, db->setup.node);
    const struct db_target target = {
        .conninfo = db->setup.conninfo, .name = name, .host_timeout_s = DB_OPEN_HOST_S};

    db->started_ms = db->now_ms;
    db->connecting = db_open_start(&target);
    free(name);
    if (db->connecting == nullptr)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, DB_OPEN_NO_THREAD);
}

uint64_t db_connect_deadline_ms(const struct db *db)
{
    return db->started_ms + CONNECT_TIMEOUT_MS;
}

/* After each partial send, libpq moves all the rest to the front of its buffer. So the socket
 * should take a whole batch. TCP's buffer grows by itself. */
static void widen_socket(int fd)
{
    const int size = SEND_BUFFER_BYTES;
    int domain = AF_UNSPEC;
    socklen_t domain_size = sizeof(domain);

    if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &domain_size) == 0 && domain == AF_UNIX)
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
}

bool db_connect_step(struct db *db)
{
    char detail[DB_DETAIL_MAX];

    if (!db_open_is_done(db->connecting)) {
        if (db->now_ms >= db_connect_deadline_ms(db))
            db_give_up(db, APM_ERR_DB_UNREACHABLE, "no answer to the connection attempt");
        return false;
    }
    enum apm_err err = db_open_take(db->connecting, &db->conn, detail);
    db_open_end(&db->connecting);
    if (err != APM_OK) {
        db_give_up(db, err, detail);
        return false;
    }
    if (PQsetnonblocking(db->conn, 1) != 0 || PQenterPipelineMode(db->conn) != 1) {
        db_give_up(db, APM_ERR_DB_FAILED, PQerrorMessage(db->conn));
        return false;
    }
    widen_socket(PQsocket(db->conn));
    PQsetNoticeReceiver(db->conn, db_on_notice, db);
    return true;
}
