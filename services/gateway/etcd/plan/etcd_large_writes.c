#include "services/gateway/etcd/plan/etcd_large_writes.h"

#include "common/pure/base/limits.h"

/* No further write starts while so much is under way. */
#define UNDER_WAY_BYTES_MAX (2u * MIB)
#define BESIDE_LEASES_BYTES_MAX (256u * KIB)
/* A lease that is renewed less often does not depend on a fraction of a second. */
constexpr unsigned LEASES_MS = 60000;

static bool has_room(const struct etcd_large_writes *writes, uint64_t now_ms)
{
    return writes->n_bytes <
           (now_ms < writes->has_leases_until_ms ? BESIDE_LEASES_BYTES_MAX : UNDER_WAY_BYTES_MAX);
}

static void begin_turn(struct etcd_large_writes *writes, struct etcd_large_write *write)
{
    list_remove(&write->link);
    write->has_turn = true;
    writes->n_bytes += write->size;
}

bool etcd_large_writes_enter(struct etcd_large_writes *writes, struct etcd_large_write *write,
                             size_t size, uint64_t now_ms)
{
    const bool had_turn = write->has_turn;

    etcd_large_writes_leave(writes, write);
    write->size = size;
    if (had_turn || (writes->waiting.first == nullptr && has_room(writes, now_ms)))
        begin_turn(writes, write);
    else
        list_append(&writes->waiting, &write->link);
    return write->has_turn;
}

void etcd_large_writes_leave(struct etcd_large_writes *writes, struct etcd_large_write *write)
{
    list_remove(&write->link);
    if (write->has_turn)
        writes->n_bytes -= write->size;
    write->has_turn = false;
}

struct etcd_large_write *etcd_large_writes_next(struct etcd_large_writes *writes, uint64_t now_ms)
{
    if (writes->waiting.first == nullptr || !has_room(writes, now_ms))
        return nullptr;
    struct etcd_large_write *write = OWNER_OF(writes->waiting.first, struct etcd_large_write, link);
    begin_turn(writes, write);
    return write;
}

void etcd_large_writes_note_lease(struct etcd_large_writes *writes, uint64_t now_ms)
{
    writes->has_leases_until_ms = now_ms + LEASES_MS;
}
