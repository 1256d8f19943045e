/*
 * crowded_key - the costliest known state for a search of one key's capabilities.
 *
 * The key holds as many as it can from one root. Each has the longest prefix and the most rights,
 * and the delegated ones end chains of the greatest depth. Only the newest can be used.
 */
#ifndef APM2_TESTS_CROWDED_KEY_H
#define APM2_TESTS_CROWDED_KEY_H

#include "services/consensus/authority/capability/capability_tree.h"
#include "tests/support/object_rig.h"

#define CROWDED 100u /* the actor */
#define CROWDED_PREFIX_BYTES 240u
#define FIRST_DELEGATE 2u
#define N_DELEGATES (CAPABILITIES_DELEGATED_MAX / CAPABILITIES_OF_DELEGATE_MAX)
#define FIRST_LINK 20u /* the actors within the chains, by depth */

/* Why the others are of no use. */
enum crowding {
    CROWDING_PREFIX, /* its last byte differs */
    CROWDING_RIGHTS, /* each lacks another one of those that begin with zzzzzzzzzz/ */
    CROWDING_SHARES, /* the top of each chain has no room */
    CROWDING_END,
};

/* A name below the usable prefix. Valid for the next 63 calls. */
static inline const char *crowded_name(const char *kind, uint32_t n)
{
    static char names[64][EVENT_RESOURCE_MAX + 1];
    static uint32_t n_calls;
    char *name = names[n_calls++ % N_ELEMENTS(names)];

    memset(name, 'p', CROWDED_PREFIX_BYTES);
    (void)snprintf(name + CROWDED_PREFIX_BYTES, 17, "%.6s%u", kind, n);
    return name;
}

#define CROWDED_STARS 5u
#define CROWDED_STEP_RIGHT "zzzzzzzzzz/a31"

/* With `lacking` above 0, that right and the step's are missing. */
static inline struct event_list crowded_rights(uint32_t lacking)
{
    static char names[2][EVENT_LIST_MAX][16];
    struct event_list list = {.n = EVENT_LIST_MAX,
                              .items = {text("capability/*"), text("key/*"), text("lease/*"),
                                        text("object/*"), text("schema/*")}};

    for (uint32_t i = CROWDED_STARS; i < EVENT_LIST_MAX; i++) {
        bool lacks = lacking > 0 && (i == lacking || i == EVENT_LIST_MAX - 1);
        (void)snprintf(names[lacks][i], sizeof(names[0][0]), "zzzzzzzzzz/%c%02u", 'a' + lacks, i);
        list.items[i] = text(names[lacks][i]);
    }
    return list;
}

static inline struct payload_CapabilityDelegated crowded_leaf(enum crowding crowding, uint32_t n)
{
    uint32_t lacking = CROWDED_STARS + n % (EVENT_LIST_MAX - CROWDED_STARS);

    return (struct payload_CapabilityDelegated){
        .subject = actor_key(CROWDED),
        .rights = crowded_rights(crowding == CROWDING_RIGHTS ? lacking : 0),
        .resource_prefix =
            span_of(crowded_name("-", 0) + (crowding == CROWDING_PREFIX), CROWDED_PREFIX_BYTES)};
}

static inline void crowded_add(struct world *world, unsigned int signer, const char *from,
                               const char *id, struct payload_CapabilityDelegated asked)
{
    asked.from = text(from);
    asked.capability_id = text(id);
    ck_assert_int_eq(world_do(world, signer, EVENT_CapabilityDelegated,
                              &(union event_payload){.CapabilityDelegated = asked}),
                     OUTCOME_APPLIED);
}

static inline void crowded_add_delegate(struct world *world, enum crowding crowding,
                                        uint32_t delegate)
{
    const bool is_full = crowding == CROWDING_SHARES;
    struct payload_CapabilityDelegated link = {
        .subject = actor_key(delegate),
        .leases_max = is_full ? 1 : 1000,
        .actors_max = CAPABILITIES_OF_DELEGATE_MAX * (DELEGATION_DEPTH_MAX - 1) + !is_full};
    char ids[DELEGATION_DEPTH_MAX + 1][40];

    add_rights(&link.rights, "*/*");
    (void)snprintf(ids[1], sizeof(ids[1]), "d%u", delegate);
    crowded_add(world, 0, "root-a", ids[1], link);
    link.leases_max = 1000;
    for (uint32_t chain = 0; chain < CAPABILITIES_OF_DELEGATE_MAX; chain++) {
        for (uint32_t depth = 2; depth <= DELEGATION_DEPTH_MAX; depth++) {
            (void)snprintf(ids[depth], sizeof(ids[0]), "d%u.%u.%u", delegate, chain, depth);
            link.subject = actor_key(FIRST_LINK + depth);
            crowded_add(world, depth == 2 ? delegate : FIRST_LINK + depth - 1, ids[depth - 1],
                        ids[depth],
                        depth < DELEGATION_DEPTH_MAX ? link : crowded_leaf(crowding, chain));
        }
    }
    const struct object_edit filler =
        put_of(ids[1], (OBJECT_CELLS_PER_LEASE - 1) * OBJECT_CELL_BYTES + 1);
    ck_assert_int_eq(do_issue(world, delegate, ids[1], 86400000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_edits(world, delegate, &filler, 1), OUTCOME_APPLIED);
}

/* Its usable capability has the id "usable". */
static inline void crowd_key(struct world *world, enum crowding crowding)
{
    char id[16];

    for (uint32_t i = 0; i < N_DELEGATES; i++)
        crowded_add_delegate(world, crowding, FIRST_DELEGATE + i);
    for (uint32_t i = 1; i < CAPABILITIES_OF_ROOT_MAX; i++) {
        (void)snprintf(id, sizeof(id), "direct%u", i);
        crowded_add(world, 0, "root-a", id,
                    crowded_leaf(crowding == CROWDING_SHARES ? CROWDING_PREFIX : crowding, i));
    }
    crowded_add(world, 0, "root-a", "usable", crowded_leaf(CROWDING_END, 0));
}

#endif
