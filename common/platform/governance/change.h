/*
 * change - the kinds of change that a proposal can make.
 *
 * Each event type that needs approval has one row in the table in change.c.
 */
#ifndef APM2_CHANGE_H
#define APM2_CHANGE_H

#include "common/platform/governance/proposal.h"

#define CHANGE_TEXT_BYTES 512u

struct board;

/* What the change does to a validator. */
enum validator_change {
    CHANGE_VALIDATOR_UNTOUCHED,
    CHANGE_VALIDATOR_ADDED, /* the candidate joins after catching up */
    CHANGE_VALIDATOR_REMOVED,
    CHANGE_VALIDATOR_REPLACED, /* the validator stays, with a new card */
};

struct change_kind {
    void (*describe)(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES]);
    bool (*is_over)(const struct board *board, const struct proposal *proposal);
    enum validator_change validator;
    /* Offsets in union event_payload. */
    size_t card_at;     /* the new card, if the validator is added or replaced */
    size_t replaces_at; /* the old card's instance, if the validator is removed or replaced */
    const char *verb;   /* precedes the new card in the description */
};

const struct change_kind *change_kind_of(const struct proposal *proposal);

/* Returns the record of the card that the change brings, or nullptr. */
const struct span *change_card(const struct proposal *proposal);

/* "add validator n5 at 10.0.0.5, key ..." */
void change_text(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES]);
/* A root's key in hex, or "t0" for a joint root. */
void change_owner_text(const struct key *owner, char out[2 * sizeof(struct key) + 1]);
/* "2 of 3 T0 keys, or 1 of 3 validators" */
void support_text(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES]);

#endif
