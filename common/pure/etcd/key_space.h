/*
 * key_space - below which of a caller's prefixes an etcd key lies.
 *
 * Pure. A key lies below the caller's first prefix, which the key leaves out. A caller with several
 * prefixes can also write a name in full: a key that begins with one of them lies below that one.
 * No range reaches beyond one prefix, and the keys of its answer have the form of its own key.
 */
#ifndef APM2_ETCD_KEY_SPACE_H
#define APM2_ETCD_KEY_SPACE_H

#include "common/pure/etcd/etcd_name.h"

#define KEY_SPACE_PREFIXES_MAX 8u

/* It borrows its texts. */
struct key_space {
    const char *first;
    const char *lease_prefix; /* see etcd_name_of_lease */
    bool has_full_names;
    /* All its names begin with exactly one of these, which are sorted. */
    const char *prefixes[KEY_SPACE_PREFIXES_MAX];
    uint32_t n_prefixes;
};

/* `n` is at least 1 (MUST). */
struct key_space key_space_of(const char *const prefixes[], uint32_t n, const char *lease_prefix);

/* How keys stand for the names below one prefix. */
struct key_form {
    const char *prefix;
    bool has_prefix; /* the keys begin with it */
    const char *lease_prefix;
};

struct key_form key_space_form_of_key(const struct key_space *space, struct span key);
/* For a key that no request has spelled. The name is one of the caller's (MUST). */
struct key_form key_space_form_of_name(const struct key_space *space, const char *name);

/* Whether the range, given as for etcd_range_of, lies within one prefix. A single key does. */
bool key_space_holds(const struct key_space *space, struct span key, struct span end);
/* As etcd_range_of. A range that the space does not hold is empty. */
struct etcd_range key_space_range(const struct key_space *space, struct span key, struct span end,
                                  struct etcd_name room[2]);
/* The key is nothing but a prefix, and stands for no name. So does a prefix that a key leaves out,
 * because no key is empty. */
bool key_space_is_bare_prefix(const struct key_space *space, struct span key);
/* False: the name would be too long. */
bool key_space_name(const struct key_space *space, struct span key, struct etcd_name *ret_name);

#endif
