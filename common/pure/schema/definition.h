/*
 * definition - a user's type: its states, its steps with their payload schemas, and its approvers.
 *
 * Pure. docs/types.md describes the language. A definition's bytes are its JSON document as one
 * canonical value (value.h); common/platform/schema/ converts. definition_read checks the bytes
 * once and compiles them. What it accepts, and every verdict below, is part of the rules.
 * Rules 3 know the basic language, and rules 4 the extended one, which includes it. Both may
 * have groups of approvers, which execution accepts from rules 5 on, and `veto` and `own_member`,
 * which it accepts from rules 6 on.
 *
 * A compiled definition is one block of definition_size() bytes without pointers, about three
 * times as large as its bytes, which it contains. It may be copied to any address that is a
 * multiple of 8. Its layout is private to this program: store and send only definition_bytes().
 * All spans borrow from the block. `ret_fault` may be nullptr, which saves formatting the texts.
 */
#ifndef APM2_DEFINITION_H
#define APM2_DEFINITION_H

#include "common/pure/schema/fault.h"

#define DEFINITION_BASIC_BYTES_MAX 16384u
#define DEFINITION_BYTES_MAX 49152u
#define DEFINITION_PASSES_MAX 32u
#define DEFINITION_DEPTH_MAX 32u       /* levels of schemas */
#define DEFINITION_EXPANDED_MAX 16384u /* schemas, if all references were written out */
#define DEFINITION_SHARED_MAX 512u     /* members of $defs */
#define DEFINITION_STATES_MAX 16u
#define DEFINITION_STEPS_MAX 32u
#define DEFINITION_APPROVERS_MAX 16u
#define DEFINITION_NAME_MAX 64u       /* bytes in the name of a type, a step or a right */
#define DEFINITION_STATE_NAME_MAX 32u /* and of a state */
#define DEFINITION_LAPSE_MAX_MS 31536000000u

/* States are numbered in the order of their names, so a new version may number them differently.
 * This further number is the state "none": the object does not exist. */
#define DEFINITION_NONE 16u
#define DEFINITION_BIT(state) (UINT32_C(1) << (state))
/* The result of a search that finds nothing. */
#define DEFINITION_UNKNOWN UINT32_MAX

struct definition;

/* Room for the largest compiled definition. Too large for the stack, and need not be cleared. */
#define DEFINITION_SIZE_MAX 524288u
struct definition_room {
    alignas(8) uint8_t bytes[DEFINITION_SIZE_MAX];
    alignas(8) uint8_t scratch[655360];
};

/* The definition, at the start of `room`; nullptr: refused. The work is bounded. */
const struct definition *definition_read(struct span bytes, struct definition_room *room,
                                         struct schema_fault *ret_fault);

/* The same, but it refuses the extended language, and takes about linear time. */
const struct definition *definition_read_basic(struct span bytes, struct definition_room *room,
                                               struct schema_fault *ret_fault);
bool definition_is_extended(const struct definition *definition);
/* The oldest version of the rules that accepts it. */
uint32_t definition_rules(const struct definition *definition);
/* No step creates objects any more. */
bool definition_is_retired(const struct definition *definition);

/* What it takes of a namespace's room: its bytes, and more for automata and unions. */
uint32_t definition_weight(const struct definition *definition);
/* A multiple of 8, and at most DEFINITION_SIZE_OF its weight. */
#define DEFINITION_SIZE_OF(weight) (10u * (weight) + 5632u)
size_t definition_size(const struct definition *definition);
struct span definition_bytes(const struct definition *definition);
/* What events name as their schema. */
struct hash definition_digest(struct span bytes);
/* "shop.order" */
struct span definition_name(const struct definition *definition);

/* An object lapses at the earlier of the two ends that its state has. Lapses form no cycle, and
 * none leads to a state that lapses with a lease. */
struct definition_state {
    struct span name;
    uint64_t lapse_ms;      /* counted from when the object enters the state; 0: never */
    bool lapses_with_lease; /* a step into the state names the lease */
    uint32_t lapse_to;      /* a state, or DEFINITION_NONE: the object is deleted */
};

uint32_t definition_n_states(const struct definition *definition);
/* `state` may be DEFINITION_NONE. */
struct definition_state definition_state(const struct definition *definition, uint32_t state);
/* "none" gives DEFINITION_NONE. */
uint32_t definition_find_state(const struct definition *definition, struct span name);

struct definition_step {
    struct span name;  /* the event's type */
    struct span right; /* "family/verb" without a star; empty with `needs_approval` */
    uint32_t from;     /* a DEFINITION_BIT for each state; that of DEFINITION_NONE: it creates */
    /* By the state that it starts from: the bits of the states that it may lead to. Among several,
     * the event chooses. That of DEFINITION_NONE deletes, or after DEFINITION_NONE stores nothing.
     */
    uint32_t to[DEFINITION_STATES_MAX + 1];
    uint32_t only_target; /* the one state that it always leads to, or DEFINITION_UNKNOWN */
    /* The file gives no target: to[state] is the state itself, and its lapse keeps running. Any
     * other step enters its target anew, even from the same state. */
    bool stays;
    bool is_creator_only; /* does not apply when the step creates the object */
    bool stores_payload;  /* as the object's value. Always set if the step can create. */
    /* Each event is a vote. The k-th yes leads to `only_target`, and too many noes to `denied`.
     * Either may be DEFINITION_NONE, and neither lapses with a lease. The step keeps the value. It
     * starts only from states that lapse by time, that have no other such step, and that no lapse
     * leads to. Only approval leads to the target, unless that is DEFINITION_NONE. No step stays
     * in any of these states with a new value. */
    bool needs_approval;
    uint32_t denied;
};

/* Steps are numbered in the order of their names. */
uint32_t definition_n_steps(const struct definition *definition);
struct definition_step definition_step(const struct definition *definition, uint32_t step);
uint32_t definition_find_step(const struct definition *definition, struct span name);

struct definition_approvers {
    uint32_t need;          /* k; 0: no step needs approval */
    uint32_t n_keys;        /* n */
    const struct key *keys; /* distinct; by the names of their groups, then in the file's order */
    uint32_t n_groups;      /* 0: there are none, and `need` counts keys */
    bool bars_veto;         /* "veto": false */
    bool bars_own_member;   /* "own_member": false */
};

struct definition_approvers definition_approvers(const struct definition *definition);
uint32_t definition_find_approver(const struct definition *definition, const struct key *key);
/* The name of the approver's group. It is empty without groups. */
struct span definition_approver_group(const struct definition *definition, uint32_t approver);
/* These two use a bit for each approver. Without groups, each approver is a group of its own. */
uint32_t definition_group_bits(const struct definition *definition, uint32_t approver);
uint32_t definition_count_groups(const struct definition *definition, uint32_t approvers);
/* Do both have the same keys, in the same order and groups, the same k and the same bars? */
bool definition_has_same_policy(const struct definition *a, const struct definition *b);
bool definition_takes_votes(const struct definition *definition, uint32_t state);
/* An approved state awaits its use if a step leaves it that cannot be taken during a vote. For such
 * a state, returns the state in which it is voted on. Otherwise DEFINITION_UNKNOWN. */
uint32_t definition_reopened(const struct definition *definition, uint32_t state);

/* How often the check may read the same part of a payload: 1 in the basic language. */
uint32_t definition_passes(const struct definition *definition, uint32_t step);

/* Is the payload a canonical map that the step's schema accepts? */
bool definition_check_payload(const struct definition *definition, uint32_t step,
                              struct span payload, struct schema_fault *ret_fault);

/* Does `newer` accept all that `older` does? It then has the same name and all states and steps, by
 * name. A step keeps its right, its targets, its approval and what it stores, and a state keeps the
 * kind and target of its lapse. Durations and approvers may change. The work is bounded. */
bool definition_is_compatible(const struct definition *older, const struct definition *newer,
                              struct schema_fault *ret_fault);
/* The verdicts of older rules. Rules 6 refuse more changes of `patternProperties`, and rules 4 also
 * more changes of a `oneOf`. A yes under older rules is a yes under newer ones. */
bool definition_is_compatible_in_rules_6(const struct definition *older,
                                         const struct definition *newer,
                                         struct schema_fault *ret_fault);
bool definition_is_compatible_in_rules_4(const struct definition *older,
                                         const struct definition *newer,
                                         struct schema_fault *ret_fault);

/* The part of that on which existing objects depend: the type's name, its states and their lapses.
 */
bool definition_keeps_states(const struct definition *older, const struct definition *newer,
                             struct schema_fault *ret_fault);
/* The first break in the name, in each state and in each step. Returns how many there are. */
#define DEFINITION_BREAKS_MAX (1 + DEFINITION_STATES_MAX + DEFINITION_STEPS_MAX)
uint32_t definition_list_breaks(const struct definition *older, const struct definition *newer,
                                struct schema_fault ret_faults[DEFINITION_BREAKS_MAX]);

#endif
