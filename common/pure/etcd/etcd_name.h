/*
 * etcd_name - the names of objects and leases that stand for etcd's keys and lease IDs.
 *
 * Pure. A key is any bytes, and a name is printable ASCII. Bytes up to '!' become '!' and two hex
 * digits, and bytes from '~' on become '~' and two hex digits. Names then sort as their keys do.
 * `prefix` is always the caller's, and stands before every name.
 */
#ifndef APM2_GATEWAY_ETCD_NAME_H
#define APM2_GATEWAY_ETCD_NAME_H

#include "common/pure/base/ids.h"
#include "schemas/events.def"

#define ETCD_NAME_MAX OBJECT_NAME_MAX
/* A bound that sorts behind all names. */
#define ETCD_NAMES_END "\x7f"

/* A valid name that is no key's. */
#define ETCD_NO_NAME "~"
/* After the prefix: the object that holds the compacted revision. It sorts before all keys. */
#define ETCD_COMPACTED_NAME "!!compacted"
/* Its value is a revision in decimal digits. */
#define ETCD_COMPACTED_BYTES_MAX 20u

struct etcd_name {
    char text[ETCD_NAME_MAX + 1];
};

/* False: the name would be too long. */
bool etcd_name_of_key(const char *prefix, struct span key, struct etcd_name *ret_name);
/* The name begins with the prefix (MUST). Text that is no escape sequence stands for itself, so
 * objects that were written through another interface have a key, too. Returns its size. */
size_t etcd_name_to_key(const char *prefix, const char *name, uint8_t ret_key[ETCD_NAME_MAX]);

enum etcd_range_kind {
    ETCD_RANGE_EMPTY, /* no name can lie in it */
    ETCD_RANGE_ONE,   /* only `from` */
    ETCD_RANGE_MANY,  /* from `from` up to, and without, `to` */
};

struct etcd_range {
    enum etcd_range_kind kind;
    const char *from, *to;
};

/* As etcd reads `key` and `range_end`: an empty end selects the key alone, and a single 0 byte all
 * keys from it on. Bounds of any length select exactly the right names. The range borrows from
 * `room`. */
struct etcd_range etcd_range_of(const char *prefix, struct span key, struct span end,
                                struct etcd_name room[2]);
/* All names that begin with the prefix. */
struct etcd_range etcd_range_below(const char *prefix, struct etcd_name room[2]);
bool etcd_range_has(const struct etcd_range *range, const char *name);
bool etcd_range_eq(const struct etcd_range *a, const struct etcd_range *b);
/* A text with which all names of an ETCD_RANGE_MANY begin. */
struct etcd_name etcd_range_stem(const struct etcd_range *range);

/* "PREFIX#etcd/", with which the resources of all leases begin. False, also below: the prefix
 * leaves no room. */
bool etcd_name_of_leases(const char *prefix, struct etcd_name *ret_name);
bool etcd_name_of_lease(const char *prefix, int64_t id, struct etcd_name *ret_name);
/* 0: the resource is nullptr, or not that of an etcd lease below the prefix. */
int64_t etcd_name_to_lease(const char *prefix, const char *resource);

/* ---- for validators, which know no caller's prefix ---- */

bool etcd_name_is_of_lease(struct span resource);
bool etcd_name_is_of_compaction(struct span name);

/* After a lock's name: the key that stands first among its keys while a lease holds it. */
#define ETCD_STAND_IN_SUFFIX "/#lease"
bool etcd_name_is_of_stand_in(struct span name);

/* A key NAME/ID on the lease ID, in hex or decimal, belongs to the lock or election NAME. */
struct etcd_lock_name {
    bool is_key;
    struct span resource; /* NAME; empty: the key is no lock's, or no lease can have that name */
    char holder[sizeof("etcd:-9223372036854775808")]; /* "etcd:ID" */
};

/* `lease` is the resource of the key's lease. The result borrows from `name`. */
struct etcd_lock_name etcd_name_of_lock(struct span name, struct span lease);

#endif
