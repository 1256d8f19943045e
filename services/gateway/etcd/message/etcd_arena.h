/*
 * etcd_arena - memory that is released all at once, and the first error of the work that uses it.
 */
#ifndef APM2_ETCD_ARENA_H
#define APM2_ETCD_ARENA_H

#include <stddef.h>

#include "services/gateway/etcd/message/etcd_error.h"

/* Zeroed, it is ready. */
struct etcd_arena {
    struct etcd_error error;
    struct etcd_block *blocks;
    size_t n_bytes;
};

/* It is ready again afterwards. */
void etcd_arena_release(struct etcd_arena *arena);
/* n * size zeroed bytes. */
void *etcd_arena_new(struct etcd_arena *arena, size_t n, size_t size);
void *etcd_arena_copy(struct etcd_arena *arena, const void *bytes, size_t size);
char *etcd_arena_text(struct etcd_arena *arena, const char *text);

static inline bool etcd_arena_is_good(const struct etcd_arena *arena)
{
    return arena->error.kind == ETCD_OK;
}

/* Both do nothing if there is an error already. The macro's value is false. */
void etcd_arena_fail(struct etcd_arena *arena, enum etcd_error_kind kind);
#define ETCD_ARENA_EXPLAIN(arena, ...)                                                             \
    (etcd_arena_is_good(arena) && etcd_error_explain(&(arena)->error, __VA_ARGS__))

#endif
