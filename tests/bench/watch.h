/*
 * watch - what watch.c needs of a system: our cluster (watch_ours.c), or etcd (watch_etcd.c).
 *
 * Resources and keys are named by numbers. `where` are the program's arguments after the system's
 * name. Any failure ends the process.
 */
#ifndef APM2_BENCH_WATCH_H
#define APM2_BENCH_WATCH_H

#include <stdint.h>

#define WATCH_PROCESSES 10u
#define WATCHES_EACH 100u
#define WATCH_RESOURCES (WATCH_PROCESSES * WATCHES_EACH)
#define WATCH_NAME "bench/watched/%u"

struct watched_system {
    /* Watches WATCHES_EACH resources for ever: `first`, and each `step` further. Calls watch_count
     * for each watch that has begun, and for each write that one sees. */
    void (*watch)(char **where, uint32_t first, uint32_t step);

    void *(*connect)(char **where);
    /* Returns when the write is done. */
    void (*write)(void *connection, uint32_t resource);
    /* Writes to all resources in turn, as fast as it goes. Returns writes a second. */
    double (*flood)(void *connection, uint64_t duration_us);
};

extern const struct watched_system watch_ours, watch_etcd;

void watch_count(uint64_t n);

#endif
