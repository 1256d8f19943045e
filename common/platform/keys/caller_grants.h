/*
 * caller_grants - the prefixes of a gateway's caller, and which names they allow.
 *
 * No I/O. Each prefix has a capability of its own, and all of them belong to the caller's key. The
 * validators enforce the rights of each. The gateway enforces the prefixes for reads as well.
 */
#ifndef APM2_CALLER_GRANTS_H
#define APM2_CALLER_GRANTS_H

#include <jansson.h>

#include "common/pure/event/rights.h"

#define CALLER_GRANTS_MAX 8u

/* The prefix of a voter's own capability, below its parent's. Nothing is stored there. */
#define CALLER_VOTER_PREFIX ".voter/"

/* Does a capability's id look like those that `gateway add` chooses? */
bool caller_id_is_drawn(const char *id);

struct caller_grant {
    char prefix[EVENT_RESOURCE_MAX + 1]; /* empty: all names */
    /* A capability that is granted without a prefix gets its parent's. Otherwise this is empty. */
    char inherited_prefix[EVENT_RESOURCE_MAX + 1];
    char rights[RIGHTS_BYTES_MAX]; /* with blanks between them, and without the one for logins */
    char capability[ID_BYTES_MAX + 1];
};

/* There is at least one. An etcd key that names no prefix lies below the first one's. */
struct caller_grants {
    struct caller_grant list[CALLER_GRANTS_MAX];
    uint32_t n;
    /* The prefixes of a voter's policies, as a borrowed array, or nullptr. They count like those of
     * the list wherever names are judged, and the list may then be empty. */
    const json_t *policies;
};

/* Of the list and the policies together. */
size_t caller_grants_count(const struct caller_grants *grants);
const char *caller_grants_prefix_at(const struct caller_grants *grants, size_t i);

/* Is it that of a voter who was given no prefix? */
bool caller_grant_is_voters_place(const struct caller_grant *grant);

/* The prefix of the grant's capability, below which its rights apply. */
const char *caller_grant_prefix(const struct caller_grant *grant);

/* Does the name begin with one of the prefixes? For "", this asks whether all names do. */
bool caller_grants_cover(const struct caller_grants *grants, const char *name);
/* Does the caller have at least one name that begins with `prefix`? */
bool caller_grants_touch(const struct caller_grants *grants, const char *prefix);

enum prefix_fit {
    PREFIX_FITS,
    PREFIX_FOREIGN, /* the caller has none of its names */
    PREFIX_SPANS,   /* the caller's names below it lie below several separate prefixes */
};

/* Finds the one prefix of exactly those names that begin with `asked` and that the caller has. The
 * result borrows from one of the arguments. */
enum prefix_fit caller_grants_narrow(const struct caller_grants *grants, const char *asked,
                                     const char **ret_prefix);

/* A session is a lease, so its name lies below the first prefix that allows leases. */
const char *caller_grants_session_prefix(const struct caller_grants *grants);

/* A new array of {"prefix", "rights", "capability"}, with the capabilities' prefixes. */
json_t *caller_grants_json(const struct caller_grants *grants);

/* For messages: "a/", "b/" or "c/", with the quotes. */
struct prefix_words {
    char text[CALLER_GRANTS_MAX * (EVENT_RESOURCE_MAX + sizeof(" or \"\""))];
};
struct prefix_words caller_grants_words(const struct caller_grants *grants);

#endif
