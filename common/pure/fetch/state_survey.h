/*
 * state_survey - which certified state a node takes, from what its peers offer.
 *
 * Pure. An offer is the proofs that lead from this node's epoch to the peer's, a manifest and its
 * certificate. Each peer's proofs are followed by themselves, so that a recovery which T0 signed
 * but nobody used misleads only the survey of the peer that shows it. The choice is the highest
 * state of the newest epoch. Nothing counts that a quorum of that epoch has not signed.
 *
 * Peers are asked again and again, because the epoch or their states may change. Times are
 * monotonic milliseconds. About 1 MB: not for the stack.
 */
#ifndef APM2_STATE_SURVEY_H
#define APM2_STATE_SURVEY_H

#include "common/pure/cert/epoch_proof.h"
#include "common/pure/fetch/sources.h"
#include "common/pure/state/state_certificate.h"

/* Between two queries to one peer. */
#define SURVEY_PERIOD_MS 2000u
/* How long the choice waits for the other peers once more than f have answered, and until then. */
#define SURVEY_REST_MS 500u
#define SURVEY_FEW_MS 5000u

struct survey_config {
    const struct validator_set *set; /* of this node's epoch; copied */
    uint64_t proven_epoch;           /* the newest that the node knows to have begun */
    uint64_t rules_known;
    /* Called with each proof that leads a peer's epoch on, in order. */
    void (*on_proof)(void *context, uint32_t peer, struct span proof);
    void *context;
};

/* Where the node stands now. */
struct survey_view {
    uint64_t now_ms;
    uint64_t able; /* a bit for each peer that is heard, and knows the messages */
    uint64_t committed;
    struct hash block;    /* the committed one */
    uint64_t from_height; /* of the lowest state that is of use */
};

struct survey_choice {
    uint64_t epoch; /* of its certificate; 0: there is no choice */
    uint32_t peer;  /* whose proofs lead there */
    uint32_t n_validators;
    struct state_manifest manifest;
    size_t certificate_size;
    uint8_t manifest_bytes[STATE_MANIFEST_BYTES_MAX];
    uint8_t certificate[STATE_CERTIFICATE_BYTES_MAX];
};

struct state_survey {
    struct survey_config config;
    uint32_t n_faulty;
    uint64_t started_ms;
    uint64_t answered; /* the peers that have told all their epochs since then, a bit each */
    bool is_closed;    /* the choice stays */
    struct hash shunned;
    uint64_t highest;       /* of all valid offers */
    uint64_t unknown_rules; /* a proven epoch follows this version, which the program lacks */
    struct survey_choice choice;
    struct surveyed_peer {
        struct validator_set set; /* as far as its proofs lead */
        uint64_t query_ms;        /* when it is asked next */
        bool is_asked;
    } peers[VALIDATORS_MAX];
    struct epoch_proof proof; /* scratch */
};

/* On zeros. */
void state_survey_init(struct state_survey *survey, const struct survey_config *config,
                       uint64_t now_ms);
/* Drops the choice, and asks all peers again. The state `shunned` is then chosen only if no other
 * is offered; nullptr: none. */
void state_survey_again(struct state_survey *survey, const struct hash *shunned, uint64_t now_ms);

/* A peer that is to be asked now for the epochs after `ret_epoch`; SOURCE_NONE: none. */
uint32_t state_survey_next(struct state_survey *survey, const struct survey_view *view,
                           uint64_t *ret_epoch);
/* Returns what the peer did wrong, if anything. */
enum strike_reason state_survey_take(struct state_survey *survey, const struct survey_view *view,
                                     uint32_t from, const struct wire_state_offer *offer);

/* There is a choice, its epoch is the newest, and the node has not passed it. */
bool state_survey_holds(const struct state_survey *survey, const struct survey_view *view);
/* True: the choice holds, enough peers have answered, and no later offer replaces it. */
bool state_survey_close(struct state_survey *survey, const struct survey_view *view);

#endif
