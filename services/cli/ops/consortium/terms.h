/*
 * terms - what a grant allows: its prefix, rights and limits. The file's grants and the namespace's
 * capabilities both use this struct, so that a plan can compare them.
 */
#ifndef APM2_CLI_TERMS_H
#define APM2_CLI_TERMS_H

#include <string.h>

#include "common/platform/os/log.h"
#include "common/pure/event/rights.h"
#include "common/pure/schema/policy_capability.h"

/* The rights of a member that may ask for approvals. It can pass them on to its workers. */
#define TERMS_REQUESTER_RIGHTS "adjudication/request capability/*"

struct terms {
    const char *prefix; /* "": all names */
    const char *rights; /* such as "key/rotate lease/issue", sorted as by rights_text */
    uint64_t leases_max, actors_max; /* 0: no quota */
    uint64_t lease_ttl_max_ms;       /* 0: no limit */
};

static inline bool text_eq(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static inline bool terms_eq(const struct terms *a, const struct terms *b)
{
    return text_eq(a->prefix, b->prefix) && text_eq(a->rights, b->rights) &&
           a->leases_max == b->leases_max && a->actors_max == b->actors_max &&
           a->lease_ttl_max_ms == b->lease_ttl_max_ms;
}

static inline bool terms_allow(const struct terms *terms, const char *right)
{
    return rights_text_covers(log_text(terms->rights), log_text(right));
}

/* Returns the rights as a list for an event; the items point into `terms`. The terms must come from
 * a consortium's file, whose parser ensures that the rights fit into the list. */
static inline struct event_list terms_list_rights(const struct terms *terms)
{
    struct event_list list = {.n = 0};
    struct right right;

    for (size_t cursor = 0; rights_next(log_text(terms->rights), &cursor, &right);)
        list.items[list.n++] = span_of(right.family.data, right.family.size + 1 + right.verb.size);
    return list;
}

/* True if these are the terms of a seat, which allow only voting in a policy. A seat goes to the
 * approver's key, not to the member's. */
static inline bool terms_are_seat(const struct terms *terms)
{
    return text_eq(terms->rights, POLICY_APPROVER_RIGHT);
}

static inline bool prefix_covers(const char *prefix, const char *name)
{
    return strncmp(prefix, name, strlen(prefix)) == 0;
}

static inline bool prefixes_overlap(const char *a, const char *b)
{
    return prefix_covers(a, b) || prefix_covers(b, a);
}

#endif
