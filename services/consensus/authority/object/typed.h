/*
 * typed - what an object of a registered type has besides its value: its state, lapse and votes.
 *
 * Pure; private to the authority. The entries are a column beside the objects, valid where
 * `is_typed` is set. Change the object first (object_change.h), which notes it in the undo log.
 * Then change the entry, and end with typed_commit.
 */
#ifndef APM2_AUTHORITY_TYPED_H
#define APM2_AUTHORITY_TYPED_H

#include "common/pure/object/object_fact.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/type/type.h"

struct typed {
    struct type *type;
    /* `yes` and `no` stand for the approvers of the version with this number. 0: there is none. */
    uint64_t votes_version;
    struct type_version *voted_by; /* may have been dropped, so use typed_voters */
    uint32_t state;                /* an index into the type's `states` */
    /* Before RULES_ENDLESS_VERSIONS, the place of the version under which it entered that state. */
    uint32_t entered_under;
    uint16_t yes, no;
    uint16_t named_votes;      /* the approvers whose parties are kept (object_party.h) */
    struct joint_name member;  /* for which its creator worked (creator.h) */
    uint64_t request_revision; /* when it last entered a state or got a value, other than by vote */
    uint64_t entered_ms;
    uint64_t lapses_ms; /* 0: not by time */
    struct key creator;
    struct key requester; /* took the last step that gave it a state or a value */
    struct actor_ref creator_actor, requester_actor;
};

static_assert(DEFINITION_APPROVERS_MAX <= 16, "a bit for each approver");

static inline struct typed *typed_at(const struct authority *authority, uint32_t slot)
{
    return &authority->types->typed[slot];
}

static inline const struct definition *typed_definition(const struct typed *typed)
{
    return typed->type->newest->definition;
}

/* The version whose approvers the votes stand for. nullptr: there is none, or it was dropped. */
struct type_version *typed_voters(const struct typed *typed);
/* `version` may be nullptr. */
void typed_set_voters(struct typed *typed, struct type_version *version);

/* The key that now acts for the object's creator. */
static inline const struct key *typed_current_creator(const struct authority *authority,
                                                      const struct typed *typed)
{
    return actor_ref_key(authority, typed->creator_actor, &typed->creator);
}

/* As the newest version numbers it. */
uint32_t typed_state(const struct typed *typed);
void typed_set_state(struct typed *typed, uint32_t state);
struct object_typed typed_fact(const struct authority *authority, uint32_t slot);

/* The object enters this state of the newest version, and its lapse by time begins. `ttl_ms`
 * shortens that unless it is 0. */
void typed_enter(const struct authority *authority, struct typed *typed, uint32_t state,
                 uint64_t ttl_ms);

/* The entry has changed. */
void typed_commit(struct authority *authority, uint32_t slot);
/* The object is about to be removed. */
void typed_forget(struct authority *authority, uint32_t slot);

/* Derives the ObjectStepped or ObjectLapsed that tells the object's present state. */
void typed_derive(const struct authority *authority, struct derived *derived, uint32_t slot,
                  enum event_type type, bool keeps_value);

#endif
