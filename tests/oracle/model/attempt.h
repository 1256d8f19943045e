/*
 * attempt - one execution of a block by the model. Private to this folder.
 *
 * The manual leaves a few things to the validators (docs/execution.md, "What is left open"). Where
 * that is the order of records, the model looks at the product's next record. Otherwise it calls
 * attempt_choose, and model_apply repeats the block with other choices until one attempt agrees.
 */
#ifndef APM2_ORACLE_ATTEMPT_H
#define APM2_ORACLE_ATTEMPT_H

#include "common/pure/base/must.h"
#include "common/pure/ledger/records.h"
#include "tests/oracle/model/model.h"

#define MODEL_ENTRIES_MAX 8192u
#define DAY_MS UINT64_C(86400000)
/* After a rewind, what began in the future counts as begun so long from now. */
#define AFTER_REWIND_MS 30000u

struct attempt {
    struct model *model;
    const struct model_block *block;

    struct outcomes_view outcomes;
    size_t cursor;     /* at the product's next derived record */
    uint32_t n_events; /* that have their records */
    struct choices *choices;
    const char *difference; /* the first one */
    uint32_t n_agreed;      /* records before it */

    uint64_t n_tickets;
    bool has_released; /* an event of this block has asked for release_leases */

    struct model_lease released; /* by the last event; without a resource: none */

    /* The present event. */
    const struct bundle_view *bundle;
    struct key signer;
    bool follows_approval; /* a RootActsApproved has come earlier in the bundle */
    uint32_t space, position;
    uint64_t bundle_seq, seq;
    enum outcome told; /* the product's outcome, for the few decisions that are inputs */
    enum event_type type;
    union event_payload payload;
};

static inline uint32_t attempt_grow(uint32_t *n)
{
    MUST(*n < MODEL_ENTRIES_MAX);
    return (*n)++;
}

#define APPEND(table) (&(table).at[attempt_grow(&(table).n)])
#define REMOVE(table, entry)                                                                       \
    memmove(entry, (entry) + 1, (--(table).n - INDEX(table, entry)) * sizeof(*(entry)))

/* Returns from the calling function if the check gives a rejection. */
#define REQUIRE(check)                                                                             \
    do {                                                                                           \
        const enum outcome checked = (check);                                                      \
        if (checked != OUTCOME_APPLIED)                                                            \
            return checked;                                                                        \
    } while (0)

static inline uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline struct model_need signer_needs(const struct attempt *attempt, const char *right,
                                             struct span name)
{
    return (struct model_need){attempt->signer, attempt->space, span_of_text(right), name};
}

static inline bool model_is_canonical(const struct wire_event *event)
{
    return span_eq(event->canonicalizer, span_of_text("apm2-msgpack")) &&
           event->canonicalizer_version == 1;
}

static inline uint64_t model_next_seq(const struct model *model, uint32_t space)
{
    return model->spaces.at[space].n_records;
}

static inline uint64_t model_revision(const struct model *model, uint64_t seq)
{
    return model->token_offset + seq + 1;
}

/* ---- attempt.c ---- */

/* One of 0 to n - 1. The first attempt gets 0. */
uint32_t attempt_choose(struct attempt *attempt, uint32_t n);
__attribute__((format(printf, 2, 3))) void attempt_differ(struct attempt *attempt,
                                                          const char *format, ...);

struct told_record {
    enum event_type type; /* EVENT_NONE: the product derives nothing more at this point */
    uint32_t space;
    struct span bytes;
    union event_payload payload;
};

struct told_record attempt_peek(const struct attempt *attempt);
/* Adds a derived record, which has to be the product's next one. Returns its number. */
uint64_t attempt_derive(struct attempt *attempt, uint32_t space, enum event_type type,
                        const union event_payload *payload);
#define DERIVE(attempt, space, name, ...)                                                          \
    attempt_derive(attempt, space, EVENT_##name, &(union event_payload){.name = {__VA_ARGS__}})
/* The product must derive nothing more at this point. */
void attempt_expect_no_record(struct attempt *attempt);

/* ---- block.c ---- */

void model_execute(struct attempt *attempt);
bool model_has_signed(const struct model *model, const struct key *key);

/* ---- governance.c ---- */

enum outcome model_change_parameter(struct attempt *attempt);
enum outcome model_create_namespace(struct attempt *attempt);
enum outcome model_replace_root(struct attempt *attempt);
enum outcome model_follow_validators(struct attempt *attempt);
enum outcome model_approve_acts(struct attempt *attempt);

/* Whose approvals suffice. The model takes the product's word for those of the validators. */
enum approvers { BY_T0 = 1, BY_VALIDATORS = 2 };
enum outcome model_check_approval(struct attempt *attempt, unsigned int approvers);

/* ---- voids.c ---- */

bool model_is_bound_to_former_t0(const struct model *model, uint64_t expires_ms);
enum outcome model_void(struct attempt *attempt);

/* ---- members.c ---- */

/* Checks a grant in a joint namespace, and gives a child of the root its member. */
enum outcome model_check_members(const struct attempt *attempt, struct model_capability *child);
enum outcome model_assign_member(struct attempt *attempt);
enum outcome model_choose_reads(struct attempt *attempt);
/* May a capability with the rights `whole` have a child with the rights `part`? */
bool model_may_pass_on(const struct model *model, struct span whole, struct span part);
bool model_member_may_revoke(const struct attempt *attempt, const struct model_capability *child);
/* The key that gets a capability if the event names this one. */
struct key model_named_key(const struct attempt *attempt, const struct key *key);
/* Gives their members to the objects of the namespaces that are due for it. */
void model_give_objects_to_members(struct model *model);
/* May the signer take a step with this right that is reserved for the object's creator? */
bool model_acts_for_creator(const struct attempt *attempt, const struct model_object *object,
                            struct span right);
bool model_may_step_on(const struct attempt *attempt, const struct model_object *object);
void model_note_type_owner(const struct attempt *attempt, struct model_version *version);
bool model_may_govern(const struct attempt *attempt, const struct model_version *type);

/* ---- interference.c: before and after each event ---- */

void model_note_possessions(const struct attempt *attempt);
void model_expect_no_interference(struct attempt *attempt, enum outcome outcome);

/* ---- keys.c ---- */

/* Seats, names and requests go to the newest keys. */
void model_follow_rotations(struct model *model);
bool model_speaks_for(const struct model *model, const struct key *signer, const struct key *key);
/* The same for a holder's name that is a key in hex. */
bool model_is_holder(const struct model *model, const struct key *signer, struct span holder);
bool model_is_rotated(const struct model *model, const struct key *key);
void model_add_actor(struct model *model, const struct key *key);
void model_forget_actors(struct model *model);
enum outcome model_rotate(struct attempt *attempt);
enum outcome model_name_key(struct attempt *attempt);

/* ---- rights.c ---- */

/* Sorted, and each once. Empty: one of them is malformed. */
struct span model_rights_text(const struct event_list *rights);
bool model_rights_cover(struct span whole, struct span part);
/* Empty: they have none in common, or more than a grant can list. */
struct span model_common_rights(struct span a, struct span b);
/* Is the right there by its name, and not only by a star? */
bool model_rights_name(struct span rights, const char *right);
bool model_allows(const struct model_capability *capability, struct model_need need);
/* Is `capability` the ancestor, or below it? */
bool model_descends(const struct model *model, uint32_t capability, uint32_t ancestor);
/* The capability at or above this one whose leases were released. */
const struct model_capability *model_released_above(const struct model *model, uint32_t capability);
/* Does the key hold this capability or one above it, live and with power over its leases? */
bool model_is_valid_key_name(struct span name);
/* nullptr: the key has no login that is remembered. */
const struct model_capability *model_login(const struct model *model, uint32_t space,
                                           const struct key *key);
bool model_is_above(const struct model *model, const struct key *key, uint32_t capability);

typedef bool model_test(const struct model *model, uint32_t capability, const void *context);
/* Which capability is charged, of those that allow the need and pass the test, if there is one. */
uint32_t model_charge(const struct model *model, struct model_need need, model_test *test,
                      const void *context);

/* ---- room.c ---- */

struct model_demand {
    enum limit limit; /* LIMIT_actors_max stands for LIMIT_capabilities_max too */
    uint64_t n, n_free;
};

uint64_t model_cells(const struct object_fact *object);
uint64_t model_count_charged(const struct model *model, enum limit limit, uint32_t capability);
uint64_t model_count_free(const struct model *model, enum limit limit);
/* Live capabilities, where the roots of one owner count as one. */
uint64_t model_count_live(const struct model *model);
uint64_t model_count_actors(const struct model *model);
bool model_fits_share(const struct model *model, uint32_t capability, struct model_demand demand);
/* Are so many free for the root? */
bool model_is_free_for_root(const struct model *model, uint32_t root, struct model_demand demand);
/* The same as model_fits_share for it and all above it. The context is the demand. */
model_test model_fits_shares;
model_test model_has_room_for_lease;
bool model_has_room_for_waiter(const struct model *model, uint32_t payer, uint32_t n_before);
bool model_key_has_room(const struct model *model, const struct key *key, uint32_t parent);

/* ---- capabilities.c ---- */

enum outcome model_add_capability(struct attempt *attempt, struct model_capability capability);
void model_revoke_tree(struct model *model, uint32_t capability);
void model_expire_capabilities(struct attempt *attempt);
enum outcome model_grant(struct attempt *attempt);
enum outcome model_delegate(struct attempt *attempt);
enum outcome model_enrol(struct attempt *attempt);
enum outcome model_revoke(struct attempt *attempt);
/* The capability may be nullptr. */
enum outcome model_check_live(const struct model_capability *capability);

/* ---- amendments.c ---- */

enum outcome model_amend(struct attempt *attempt);
enum outcome model_extend_login(struct attempt *attempt);
/* May the key renew or release this session, although its name lies outside the key's prefix? */
bool model_keeps_session(const struct model *model, struct model_need need);

/* ---- lease_ttl.c. The key has the right, and a session's id may be zero. ---- */

/* A limit of 0 means none. */
uint64_t model_longest_ttl_ms(uint64_t limit_ms);
enum outcome model_check_ttl(const struct model *model, struct model_need need, uint64_t ttl_ms,
                             const struct hash *session_id);
/* The session keeps the key's limit if its lease has got a longer ttl. */
void model_limit_session(struct model *model, struct model_need need, uint64_t ttl_ms,
                         const struct hash *session_id);
/* The promise about a lease that the key has just got or extended. */
void model_expect_ttl_within_grant(struct attempt *attempt, struct model_need need,
                                   const struct model_lease *lease);

/* ---- lease_ends.c ---- */

struct model_lease *model_lease_by_id(const struct model *model, const struct hash *id);
uint32_t model_heir(const struct model *model, const struct model_lease *lease,
                    const struct key *ender, uint32_t n_capabilities);
/* It has ended with its session or capability, although no record says so yet. */
bool model_is_lost(const struct model *model, const struct model_lease *lease);
bool model_is_unsettled(const struct model *model, const struct model_lease *lease);
void model_remove_lease(struct attempt *attempt, struct model_lease *lease,
                        enum model_change_kind kind, uint64_t seq);
void model_expire_lease(struct attempt *attempt, struct model_lease *lease);
void model_settle_some_leases(struct attempt *attempt);
void model_settle_leases(struct attempt *attempt);
void model_note_outage(struct model *model, uint64_t time_ms);
void model_expire_leases(struct attempt *attempt);
void model_rewind_leases(struct model *model);

/* ---- leases.c ---- */

struct hash model_lease_id(const struct attempt *attempt);
bool model_is_session(const struct model *model, const struct key *key, const struct hash *id);
bool model_may_release(const struct attempt *attempt, const struct model_lease *lease);
/* Gives the lease to a waiter, or to the signer of a LeaseIssued that is described as one. */
enum outcome model_give_lease(struct attempt *attempt, const struct model_waiter *waiter,
                              bool is_provisional);
void model_clear_resource(struct attempt *attempt);
enum outcome model_issue(struct attempt *attempt);
enum outcome model_renew(struct attempt *attempt);
enum outcome model_release(struct attempt *attempt);
enum outcome model_claim_or_abandon_grant(struct attempt *attempt);

/* ---- queues.c ---- */

struct model_queue *model_queue(const struct model *model, uint32_t space, struct span resource);
/* Checks a waiter of the signer, which comes after `n_before` others, and finds its payer. */
enum outcome model_check_waiter(struct attempt *attempt, struct model_waiter *waiter,
                                uint32_t n_before);
uint32_t model_payer_of_waiter(const struct model *model, const struct model_waiter *waiter);
/* A key's waiter stands before all others but those of older keys. */
void model_add_waiter(struct attempt *attempt, const struct model_waiter *waiter);
void model_remove_waiter(struct attempt *attempt, struct model_waiter *waiter);
/* Does somebody wait for the resource with a key, or without one? */
bool model_is_awaited(const struct model *model, uint32_t space, struct span resource, bool by_key);
enum outcome model_await(struct attempt *attempt);
enum outcome model_claim_or_abandon(struct attempt *attempt);
void model_serve_queues(struct attempt *attempt);
void model_rewind_waiters(struct model *model);

/* ---- lock_keys.c ---- */

/* The session with this id, which may be zero, has lost a lease. */
void model_note_loss(struct model *model, const struct hash *session_id);
/* For a lease that has been removed. */
void model_delete_key(struct attempt *attempt, const struct model_lease *lease);
/* The last release can no longer become a recall. */
void model_forget_release(struct attempt *attempt);
void model_give_to_key(struct model *model, struct model_lease *lease, struct span key);
bool model_is_awaited_stand_in(const struct model *model, const struct model_object *object);
/* Before the record of the present event, which has edits. */
void model_clear_locks(struct attempt *attempt);
bool model_may_put_key(const struct attempt *attempt, const struct object_edit *put);
/* Before and after the writes of that event. `puts` are the objects as they will be. */
enum outcome model_check_keys(struct attempt *attempt, const struct object_fact *puts, uint32_t n);
void model_enter_keys(struct attempt *attempt);
/* Ends the places and leases whose keys are gone. */
void model_follow_keys(struct attempt *attempt);
void model_adopt_keys(struct attempt *attempt);

/* ---- objects.c ---- */

/* The object as the present event leaves it if it changes nothing but the revision. */
struct model_object model_next_object(const struct attempt *attempt, struct span name);
enum outcome model_bind_object(const struct attempt *attempt, struct span resource,
                               const struct hash *id, struct object_fact *object);
/* Charges the signer's capability that has this right. */
enum outcome model_store(struct attempt *attempt, struct model_object object, struct span right);
void model_insert_object(struct model *model, const struct model_object *object);
void model_note_object(struct model *model, enum model_change_kind kind,
                       const struct model_object *object, uint64_t seq);
void model_expire_object(struct attempt *attempt, struct model_object *object, uint64_t revision);
void model_end_leased_objects(struct attempt *attempt);
void model_lapse_objects(struct attempt *attempt);
void model_rewind_objects(struct model *model);

/* ---- parties.c ---- */

/* These three derive a SignerNamed if one is due. */
void model_name_step(struct attempt *attempt);
void model_name_login(struct attempt *attempt, const struct model_lease *lease);
void model_name_t0(struct attempt *attempt);
void model_note_author(const struct attempt *attempt, struct model_object *object);
void model_note_voter(const struct attempt *attempt, struct model_object *object,
                      uint32_t approver);
void model_note_signing(struct attempt *attempt);

/* ---- transactions.c ---- */

enum outcome model_transact(struct attempt *attempt);

/* ---- types.c ---- */

struct model_version *model_version_named(const struct model *model,
                                          const struct model_version *type,
                                          const struct hash *digest);
bool model_is_in_force(const struct model *model, const struct model_version *version);
enum outcome model_register(struct attempt *attempt);
enum outcome model_consent(struct attempt *attempt);

/* ---- type_room.c ---- */

/* `type` is the version in force, or nullptr. */
bool model_has_room_for_version(const struct model *model, const struct model_version *type,
                                const struct model_version *next);
void model_drop_versions(struct model *model, uint32_t space);
bool model_has_dropped_versions(const struct model *model, const struct model_version *type);

/* ---- seats.c ---- */

uint32_t model_approver(const struct model_version *version, const struct key *key);
/* The approvers whose seats the key holds, a bit each, and the one with which it votes. */
uint64_t model_seats_of(const struct model_version *version, const struct key *key);
uint32_t model_voter(const struct model *model, const struct model_version *version,
                     const struct key *key);
bool model_share_group(const struct definition *definition, uint32_t i, uint32_t j);
uint32_t model_count_groups(const struct definition *definition, uint64_t approvers);
/* The approvers for which the signer speaks, a bit each. */
uint64_t model_own_votes(const struct attempt *attempt, const struct model_version *version);
enum outcome model_check_approver(const struct attempt *attempt, const struct model_version *type);
/* Finds what the vote rests on, unless that is known. */
void model_find_seat(struct attempt *attempt, struct model_version *version, uint32_t i);
void model_offer_seats(struct attempt *attempt, uint32_t capability);

#endif
