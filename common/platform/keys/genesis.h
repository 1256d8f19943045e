/*
 * genesis - the document a cluster begins with, signed by its T0 set.
 *
 * JSON. Chain id = BLAKE2b-256 of its RFC 8785 form without `signatures`; the T0
 * signatures cover a tag, a zero byte and the chain id. It is the root of epoch 1
 * (EPOCH 1): the validators are listed in the order of their card ids, and the epoch's
 * root id and the chain id are the same hash.
 *
 * genesis_read checks everything, cards' and T0 signatures included; whoever holds
 * a struct genesis from it need not check again. genesis_start.h explains the two forms
 * of the document.
 */
#ifndef APM2_GENESIS_H
#define APM2_GENESIS_H

#include "common/platform/keys/card.h"
#include "common/pure/cert/cert.h"
#include "common/pure/event/bundle.h"
#include "common/pure/event/rights.h"
#include "common/pure/governance/limit.h"
#include "common/pure/governance/rules.h"

#define GENESIS_T0_MAX T0_KEYS_MAX
#define GENESIS_ACTORS_MAX 1024u
#define GENESIS_RIGHTS_MAX 16u
#define GENESIS_SCHEMAS_MAX 128u
#define GENESIS_VALIDATORS_MIN 4u
#define GENESIS_BYTES_MAX (4u * MIB)
#define GENESIS_RULES_VERSION RULES_CLOSED_READS /* the default, and the highest */

/* What the chain's outcome depends on. X(name, highest value, default, lowest value): genesis may
 * set lower than limits.h has, never higher. After its expiry a lease keeps others away for another
 * time_ahead_max_ms. */
#define GENESIS_PARAMETERS(X)                                                                      \
    X(event_bytes_max, EVENT_BYTES_MAX, EVENT_BYTES_MAX, 1024)                                     \
    X(bundle_bytes_max, BUNDLE_BYTES_MAX, BUNDLE_BYTES_MAX, 4096)                                  \
    X(bundle_events_max, BUNDLE_EVENTS_MAX, BUNDLE_EVENTS_MAX, 1)                                  \
    X(bundle_expiry_heights_max, BUNDLE_EXPIRY_HEIGHTS_MAX, BUNDLE_EXPIRY_HEIGHTS_MAX, 10)         \
    X(block_bytes_max, BLOCK_BYTES_MAX, BLOCK_BYTES_MAX, 4096)                                     \
    X(block_bundles_max, BLOCK_BUNDLES_MAX, BLOCK_BUNDLES_MAX, 1)                                  \
    X(block_cost_max, BLOCK_COST_MAX, BLOCK_COST_MAX, 1000)                                        \
    X(time_ahead_max_ms, TIME_AHEAD_MAX_MS, 1000, 10)                                              \
    X(time_behind_max_ms, TIME_BEHIND_MAX_MS, TIME_BEHIND_MAX_MS, 10)                              \
    X(actors_max, ACTORS_HIGHEST, ACTORS_DEFAULT, 16)                                              \
    X(capabilities_max, CAPABILITIES_HIGHEST, CAPABILITIES_DEFAULT, 16)                            \
    X(leases_max, LEASES_HIGHEST, LEASES_DEFAULT, 16)                                              \
    X(objects_max, OBJECTS_HIGHEST, OBJECTS_DEFAULT, OBJECTS_DEFAULT)                              \
    X(object_cells_max, OBJECT_CELLS_HIGHEST, OBJECT_CELLS_DEFAULT, OBJECT_CELLS_DEFAULT)          \
    X(reads_open, 1, 1, 0) /* whether keys read other namespaces; only before rules 7 */

#define GENESIS_PARAMETER_FIELD(name, max, fallback, min) uint64_t name;
struct genesis_parameters {
    GENESIS_PARAMETERS(GENESIS_PARAMETER_FIELD)
};
#undef GENESIS_PARAMETER_FIELD

/* Programs that follow the rules before limit_genesis_rules refuse a genesis with a limit above
 * its default. Returns such a limit, or LIMITS. */
enum limit genesis_excess_limit(const struct genesis_parameters *parameters, uint64_t rules);

/* "lease/issue" in JSON; either half may be "*". */
struct genesis_right {
    char family[33];
    char verb[33];
};

/* A root capability: who may do what in a namespace without a grant. */
struct genesis_actor {
    char capability[ID_BYTES_MAX + 1]; /* its id: distinct within the document */
    struct key key;
    char space[ID_BYTES_MAX + 1]; /* namespace */
    struct genesis_right rights[GENESIS_RIGHTS_MAX];
    uint32_t n_rights;
    struct rights allowed; /* derived: what `rights` add up to */
};

struct genesis_schema {
    char type[ID_BYTES_MAX + 1];
    struct hash digest;
};

struct genesis {
    char name[ID_BYTES_MAX + 1];
    uint64_t rules_version;
    uint64_t created_ms;
    struct genesis_parameters parameters;
    bool is_compatible_form; /* of the document; the other fields have the values in force */
    struct key t0[GENESIS_T0_MAX];
    uint32_t n_t0;
    uint32_t t0_threshold;
    struct card cards[VALIDATORS_MAX]; /* by id; a card's place is its validator index */
    uint32_t n_validators;
    struct genesis_actor actors[GENESIS_ACTORS_MAX];
    uint32_t n_actors;
    struct genesis_schema schemas[GENESIS_SCHEMAS_MAX];
    uint32_t n_schemas;
    /* Derived. */
    char too_new[ID_BYTES_MAX + 24]; /* a "NAME=N" that this program cannot execute, or empty */
    struct hash chain;
    struct validator_set set; /* epoch 1; check = sig_check_ed25519 */
    /* By type, the schema digest that its events carry: the one in `schemas`, or for a type of
     * later rules the one that those rules bring. Zero: none. */
    struct hash digests[EVENT_NONE];
};

/* What it allows of a bundle. */
struct bundle_limits genesis_bundle_limits(const struct genesis *genesis);

/* Zeroed but for parameters, rules_version. Nearly 2 MiB: on the heap. */
struct genesis *genesis_new(void);
struct genesis *genesis_clone(const struct genesis *genesis);
void genesis_destroy(struct genesis **genesis);

/* The document of a filled-in struct (all but the derived fields; cards in any
 * order), without signatures. GENESIS with the reason. ret_json: a new reference. */
[[nodiscard]] enum apm_err genesis_create(const struct genesis *plan, json_t **ret_json,
                                          struct error_detail *ret_detail);

/* Adds one T0 signature; a second by the same key changes nothing. DENIED: not a
 * key of the T0 set. */
[[nodiscard]] enum apm_err genesis_sign(json_t *json, const struct sign_pair *pair,
                                        struct error_detail *ret_detail);

/* Did this key sign the document as it is now? */
bool genesis_is_signed_by(const json_t *json, const struct key *key);

/* How many good T0 signatures it still lacks; UINT32_MAX: no T0 set to be read. */
uint32_t genesis_signatures_missing(const json_t *json);

/* Kernel's root is T0's. Such a file needs the signatures of all its T0 keys. */
bool genesis_is_joint(const struct genesis *genesis);
/* How many of those it lacks; 0 for a file that is not joint. */
uint32_t genesis_founders_missing(const json_t *json, const struct genesis *genesis);
[[nodiscard]] enum apm_err genesis_check_founders(const json_t *json, const struct genesis *genesis,
                                                  struct error_detail *ret_detail);

[[nodiscard]] enum apm_err genesis_chain(const json_t *json, struct hash *ret_chain);

[[nodiscard]] enum apm_err genesis_from_json(const json_t *json, struct genesis **ret_genesis,
                                             struct error_detail *ret_detail);

[[nodiscard]] enum apm_err genesis_read(const char *path, struct genesis **ret_genesis,
                                        struct error_detail *ret_detail);
/* The same for a program that executes and replays no blocks. It also accepts rules and parameters
 * that are newer than this program. */
[[nodiscard]] enum apm_err genesis_read_as_client(const char *path, struct genesis **ret_genesis,
                                                  struct error_detail *ret_detail);
/* A document that may still lack T0 signatures: everything else is checked. ret_json: a new
 * reference. */
[[nodiscard]] enum apm_err genesis_read_unsigned(const char *path, json_t **ret_json,
                                                 struct genesis **ret_genesis,
                                                 struct error_detail *ret_detail);
/* A new file, mode 0644: BUSY if there is one. */
[[nodiscard]] enum apm_err genesis_write(const char *path, const json_t *json,
                                         struct error_detail *ret_detail);

/* The index of the validator with this signing key; n_validators if there is none. */
uint32_t genesis_index_of(const struct genesis *genesis, const struct key *key);

#endif
