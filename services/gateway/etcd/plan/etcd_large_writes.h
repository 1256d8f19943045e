/*
 * etcd_large_writes - which of a caller's large writes may be under way. The others wait in order.
 *
 * A renewal shares its connection with these writes, and waits for the blocks before it. So only
 * little may be under way while the caller uses leases. Otherwise one write is sent while the one
 * before it is being committed. This file does no I/O and reads no clock.
 */
#ifndef APM2_ETCD_LARGE_WRITES_H
#define APM2_ETCD_LARGE_WRITES_H

#include "common/pure/base/ids.h"
#include "common/pure/base/list.h"

/* Both are all zero at first. */
struct etcd_large_writes {
    size_t n_bytes; /* under way */
    struct list waiting;
    uint64_t has_leases_until_ms;
};

struct etcd_large_write {
    struct list_link link;
    size_t size;
    bool has_turn;
};

/* True: it has its turn, now or from an earlier call. Otherwise it waits. */
bool etcd_large_writes_enter(struct etcd_large_writes *writes, struct etcd_large_write *write,
                             size_t size, uint64_t now_ms);
/* Ends its turn or its wait, if it has either. */
void etcd_large_writes_leave(struct etcd_large_writes *writes, struct etcd_large_write *write);
/* Gives the first waiting write its turn. nullptr: none waits, or there is no room. */
struct etcd_large_write *etcd_large_writes_next(struct etcd_large_writes *writes, uint64_t now_ms);
void etcd_large_writes_note_lease(struct etcd_large_writes *writes, uint64_t now_ms);

#endif
