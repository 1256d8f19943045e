/*
 * rules - up to which version this program knows the rules of blocks (EPOCH 8).
 *
 * Pure. Whoever changes what a block may hold, or what executing it does, raises it, and keeps to
 * the old rules in epochs of an older version.
 */
#ifndef APM2_RULES_H
#define APM2_RULES_H

#include <stdint.h>

/* Each version after the first is named for what it brings. */
#define RULES_PROMPT_CLEANUP 2u /* new leases free ended ones (authority/apply/lease_end.c) */
#define RULES_QUEUES 3u         /* waiters get a lease in order (authority/apply/lease_wait.h) */

/* From these rules on a recovery expires, may add new keys, and raises all tokens (EPOCH 7). */
#define RULES_RECOVERY 3u

/* From these rules on T0 can raise the limits of the state (limit.h). */
#define RULES_LIMITS 3u

/* From these rules on a proposal has to be fresh, and block time can go back (CLOCK 5, CLOCK 6). */
#define RULES_TIME 3u

/* From these rules on every validator knows that others may have pruned their ledgers. */
#define RULES_PRUNING 3u

/* From these rules on the state holds objects, and their events have a surcharge (cost.h). */
#define RULES_OBJECTS 3u

/* From these rules on, types can be registered, and their steps are executed
 * (authority/type/type.h). */
#define RULES_TYPES 3u

/* From these rules on an expected range needs the right for all its names
 * (authority/apply/object_write.c), and searches of capabilities have a surcharge (cost.c). */
#define RULES_TENANTS 4u

/* From these rules on types can be extended and retired, keys have names, and a yes can be lost or
 * taken back (authority/apply/type_register.h, key_name.h, seat.h, step_vote.h). */
#define RULES_TEAMS 4u

/* From these rules on objects may be large, validators evaluate transactions, and the objects of a
 * lease end at one revision (authority/apply/object_write.h). */
#define RULES_TRANSACTIONS 4u
/* From these rules on a lease may have grace (authority/lease/lease_grace.h). */
#define RULES_GRACE 4u
/* From these rules on T0 can raise all revisions
 * (authority/state/token.h). */
#define RULES_RAISED_REVISIONS 4u

/* From these rules on feeds carry reports of clients, and the ledger anchors them. */
#define RULES_REPORTS 4u

/* From these rules on observations merge alike in any order (observe/merge.h), and the cuts of
 * anchors are sealed. */
#define RULES_LAWFUL_MERGE 5u
/* From these rules on an actor's first key is kept through its own rotations
 * (authority/lookup/actor.h). */
#define RULES_ORIGINS 5u

/* From these rules on a namespace can be joint (authority/lookup/member.h, root_acts.h). */
#define RULES_JOINT 5u
/* From these rules on a policy may ask groups of approvers, and a vote follows its approver's own
 * rotations (authority/type/seat.h). */
#define RULES_APPROVER_GROUPS 5u
#define RULES_LASTING_SEATS 5u
/* From these rules on the ledger names the party of each lease, and every node can tell it in a
 * stream (stream/stream_party.h). */
#define RULES_PARTIES 5u
/* From these rules on a capability can be a login (authority/lookup/login.h). */
#define RULES_LOGINS 5u

/* From these rules on one assignment sets the room (room.h), genesis may set the limits of objects,
 * and an event can use all the room that its own deletes free (authority/apply/object_write.c). */
#define RULES_ROOM 5u
/* From these rules on T0 can raise all revisions to a number of its choice
 * (authority/state/token.h). */
#define RULES_CHOSEN_REVISIONS 5u
/* From these rules on a `oneOf` without a required tag can be widened (schema/union_cover.c), and a
 * retirement takes none of a namespace's room for types (type.h in authority/). */
#define RULES_UNTAGGED_UNIONS 5u
#define RULES_FREE_RETIREMENT 5u

/* From these rules on a capability can be amended (authority/apply/capability_amend.h). */
#define RULES_AMENDMENTS 6u
/* From these rules on T0's acts follow the rotations of the keys that they name
 * (authority/apply/member_grant.h). */
#define RULES_LASTING_PLANS 6u
/* From these rules on a typed object in a joint namespace belongs to a member, and T0 can delete
 * objects (authority/object/creator.h). */
#define RULES_MEMBER_OBJECTS 6u
/* From these rules on old versions of types and the names of former keys give way to new ones
 * (authority/type/type_room.h, apply/key_name.h). */
#define RULES_ENDLESS_VERSIONS 6u
/* From these rules on T0 can void a proposal, and a proposal can be bound to the T0 keys
 * (authority/governance/voids.h). */
#define RULES_VOIDING 6u
/* From these rules on requests, votes and steps keep the party that acted. */
#define RULES_PARTIES_OF_ACTS 6u
/* From these rules on a policy can rule out vetoes, and the votes of the requester's member. */
#define RULES_NO_VETO 6u
/* From these rules on a namespace can limit reads to the prefixes of the reader's capabilities. */
#define RULES_PREFIX_READS 6u
/* From these rules on a member's quota covers all that it stores, and is kept free for it. */
#define RULES_PROMISED_QUOTAS 6u
/* From these rules on a capability can limit the ttl of its leases. */
#define RULES_TTL_LIMITS 6u
/* From these rules on a member cannot use a shared name against the member that holds it. */
#define RULES_SHARED_NAMES 6u
/* From these rules on a login can have several prefixes, and can be extended. */
#define RULES_WIDER_LOGINS 6u

/* From these rules on a key reads only below its prefixes, in every namespace. */
#define RULES_CLOSED_READS 7u
/* From these rules on no policy has a veto, whatever its definition says. */
#define RULES_VETOES_ENDED 7u
/* From these rules on a request id lasts for an hour after its bundle (authority/base/nonce.h). */
#define RULES_LASTING_REQUESTS 7u
/* From these rules on the keys of etcd's locks hold and await leases (authority/apply/lock_key.h).
 */
#define RULES_LOCK_KEYS 7u
/* From these rules on a session that has lost a lease cannot be renewed
 * (authority/lease/lease_session.h). */
#define RULES_LOST_SESSIONS 7u
/* From these rules on tokens leap when a quorum has started anew (authority/state/token.h). */
#define RULES_TOKEN_LEAPS 7u
/* From these rules on a new version of a type can add or widen a pattern of `patternProperties`
 * (schema/node_cover.c). */
#define RULES_NAME_PATTERNS 7u
/* From these rules on nodes refuse a record's number that is also the token of another record
 * (reads/prove/lookup.c). Execution does not depend on it. */
#define RULES_CLEAR_NUMBERS 7u
/* Programs that know these rules know line_test and bundle_held. Execution does not depend on it.
 */
#define RULES_LINES_KNOWN 7u

extern const uint64_t rules_known;

/* Validators execute all rules, but the command, the gateway and the library are written for these
 * and later ones. What they cannot do under earlier rules fails with the text below. */
#define RULES_OLDEST_SERVED 6u
#define RULES_MOVE_TEXT                                                                            \
    "the cluster's rules are too old for this; upgrade all nodes, and then run `apm2 governance "  \
    "set-parameter rules_version=7`"

#endif
