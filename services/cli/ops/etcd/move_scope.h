/*
 * move_scope - the ranges of keys that a move takes.
 */
#ifndef APM2_MOVE_SCOPE_H
#define APM2_MOVE_SCOPE_H

#include "services/cli/ops/base/target.h"

#define MOVE_PREFIXES_MAX 128u
#define MOVE_PREFIX_BYTES_MAX 512u

/* As `key` and `range_end` in etcd's requests. */
struct move_range {
    const char *prefix; /* empty: all keys */
    size_t size;        /* of `from` and of `end` */
    uint8_t from[MOVE_PREFIX_BYTES_MAX], end[MOVE_PREFIX_BYTES_MAX];
};

/* The ranges are in order, and do not overlap. There is at least one. */
struct move_scope {
    struct move_range ranges[MOVE_PREFIXES_MAX];
    size_t n;
    bool is_whole;
};

/* It borrows the prefixes, which have to be UTF-8. None means all keys. */
[[nodiscard]] enum apm_err move_scope_parse(struct word_list given, struct move_scope *ret_scope,
                                            struct command_error *ret_error);
bool move_scope_has(const struct move_scope *scope, struct span key);

#endif
