/*
 * member_list - confirms with one list that the many leases of a session lease are still in force.
 *
 * Somebody may release such a lease alone, and no renewal tells that. Each lease therefore asks for
 * itself from time to time, unless a list has shown it lately. It is a part of its owner's task.
 */
#ifndef APM2_LIBAPM2_MEMBER_LIST_H
#define APM2_LIBAPM2_MEMBER_LIST_H

#include "services/libapm2/lease/lease_event.h"

/* A lease of a session lease is confirmed this often in the session's ttl. */
#define MEMBER_LOOKS_IN_TTL 4u

/* Zeroed: it has no members. */
struct member_list {
    uint64_t n_members;
    struct lease_name common; /* its resource is a prefix of all members' */
    struct listing *listing;
    uint64_t began_ms, next_ms; /* of the last attempt, and of the next */
    uint64_t listed_ms;         /* when the last complete list was asked for; 0: there is none */
    uint64_t *tokens;           /* of all leases in that list, sorted */
    size_t n_tokens;
};

void member_list_add(struct member_list *list, const struct lease_name *name);
void member_list_remove(struct member_list *list);
void member_list_release(struct member_list *list);

/* There are enough members for a list to be cheaper than their own questions. */
bool member_list_is_used(const struct member_list *list);
/* In each step of the owner. True: there is a new list. */
bool member_list_step(struct member_list *list, struct task *owner, uint64_t ttl_ms);
/* The lease was in force at `listed_ms` or later. */
bool member_list_shows(const struct member_list *list, uint64_t token);

#endif
