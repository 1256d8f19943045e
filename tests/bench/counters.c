/*
 * counters - a library for LD_PRELOAD that counts the messages and SQL statements of unchanged
 * programs, so that a release is counted in the same way as the present tree.
 *
 * All processes add to the file that BENCH_COUNTERS names, and meter.py reads it. A process that
 * may not open the file, such as PostgreSQL under its own user, counts nothing.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <libpq-fe.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zmq.h>

#define EXPORTED __attribute__((visibility("default")))

/* Declares `next`, the function of that name which this library hides. */
#define FIND_NEXT(name)                                                                            \
    static typeof(name) *_Atomic next;                                                             \
    if (next == nullptr)                                                                           \
    next = (typeof(name) *)dlsym(RTLD_NEXT, #name)

struct counters {
    _Atomic uint64_t messages, bytes, statements; /* in the order of COUNTERS in meter.py */
};

static struct counters unshared;
static struct counters *counters = &unshared;

__attribute__((constructor)) static void map_counters(void)
{
    const char *path = getenv("BENCH_COUNTERS");
    const int fd = path != nullptr ? open(path, O_RDWR | O_CLOEXEC) : -1;

    if (fd < 0)
        return;
    void *mapped = mmap(nullptr, sizeof(*counters), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapped != MAP_FAILED)
        counters = mapped;
    (void)close(fd);
}

/* Our messages have one frame. A frame before it names the receiver, and is not sent. */
static int count_frame(int n_sent, int flags)
{
    if (n_sent >= 0 && (flags & ZMQ_SNDMORE) == 0) {
        counters->messages++;
        counters->bytes += (uint64_t)n_sent;
    }
    return n_sent;
}

EXPORTED int zmq_send(void *s, const void *buf, size_t len, int flags)
{
    FIND_NEXT(zmq_send);
    return count_frame(next(s, buf, len, flags), flags);
}

EXPORTED int zmq_msg_send(zmq_msg_t *msg, void *s, int flags)
{
    FIND_NEXT(zmq_msg_send);
    return count_frame(next(msg, s, flags), flags);
}

EXPORTED int PQsendQuery(PGconn *conn, const char *query)
{
    FIND_NEXT(PQsendQuery);
    counters->statements++;
    return next(conn, query);
}

/* NOLINTNEXTLINE(readability-function-size): the parameters are those of libpq */
EXPORTED int PQsendQueryParams(PGconn *conn, const char *command, int n, const Oid *types,
                               const char *const *values, const int *lengths, const int *formats,
                               int result)
{
    FIND_NEXT(PQsendQueryParams);
    counters->statements++;
    return next(conn, command, n, types, values, lengths, formats, result);
}

/* NOLINTNEXTLINE(readability-function-size): the parameters are those of libpq */
EXPORTED int PQsendQueryPrepared(PGconn *conn, const char *name, int n, const char *const *values,
                                 const int *lengths, const int *formats, int result)
{
    FIND_NEXT(PQsendQueryPrepared);
    counters->statements++;
    return next(conn, name, n, values, lengths, formats, result);
}
