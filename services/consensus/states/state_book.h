/*
 * state_book - the states that this node has saved, and what the other validators say of theirs.
 *
 * It makes the decisions: which signatures count, when a state is certified, whose state differs,
 * and which files stay. No I/O and no clock. It owns a copy of each manifest.
 *
 * Each validator repeats a *report* with its signatures of its newest states, and the book keeps
 * the last report of each. So it does not matter whether a report or the own state comes first, and
 * a report that is lost is replaced by the next.
 */
#ifndef APM2_STATE_BOOK_H
#define APM2_STATE_BOOK_H

#include "common/pure/state/state_certificate.h"

struct saved_state {
    struct state_manifest manifest; /* its bytes are the book's */
    bool has_file;
    /* The newest complete one, perhaps of an earlier epoch. No signers: there is none. */
    struct state_certificate certificate;
    bool is_recorded;                   /* the database has been given that certificate */
    struct state_certificate collected; /* the verified signatures of this epoch */
    bool is_outvoted;                   /* a quorum has another state at this height */
};

struct state_report {
    uint64_t interval; /* the sender's setting; 0: it has not reported in this epoch */
    uint32_t n;
    struct wire_state_vote votes[STATE_VOTES_MAX];
    uint32_t refuted;      /* votes with a wrong signature, a bit each */
    uint64_t differing_at; /* the newest height that both saved, if the ids differ there; else 0 */
};

/* All zero: empty. */
struct state_book {
    uint32_t n;
    struct saved_state states[STATE_VOTES_MAX]; /* oldest first */
    uint64_t base_height; /* of the state that the database holds; 0: there is none */
    struct state_report reports[VALIDATORS_MAX];
};

void state_book_release(struct state_book *book);

/* ---- own states. A pointer to one is valid until the next is added ---- */

/* Replaces another state at its height. If the book is full, the oldest goes that has no file and
 * is not the base. */
struct saved_state *state_book_add(struct state_book *book, const struct state_manifest *manifest);
/* nullptr: there is none. */
struct saved_state *state_book_at(struct state_book *book, uint64_t height);

static inline bool saved_state_is_certified(const struct saved_state *state)
{
    return state->certificate.signers != 0;
}

/* The newest that has a file; nullptr: none. */
const struct saved_state *state_book_newest(const struct state_book *book);
/* Likewise among those that were certified in `epoch` or later; 0: in any. */
const struct saved_state *state_book_certified(const struct state_book *book, uint64_t epoch);
/* nullptr: the book has no base. */
const struct saved_state *state_book_base(const struct state_book *book);
/* What a peer can fetch from this node: the newest state that was certified in `epoch` and has a
 * file or is the base. nullptr: none. */
const struct saved_state *state_book_offer(const struct state_book *book, uint64_t epoch);

/* A state whose file is not needed any more; nullptr: none. The newest two files stay, and the
 * newest certified one. So does the certified one before it, unless that would make four. */
struct saved_state *state_book_spare(struct state_book *book);

/* ---- signatures ---- */

/* Forgets all reports and collected signatures. Complete certificates stay until new ones are. */
void state_book_enter_epoch(struct state_book *book);
/* Replaces the validator's report. False: it is malformed, and nothing has changed. */
bool state_book_hear(struct state_book *book, uint32_t from,
                     const struct wire_state_report *report);
/* nullptr: the report has no state at this height. */
const struct wire_state_vote *state_report_at(const struct state_report *report, uint64_t height);
void state_book_sign(struct saved_state *state, uint32_t self, const struct sig *signature);

/* What state_book_count found. Sets of validators are one bit each. */
struct state_count {
    uint32_t n_checks; /* of signatures */
    uint64_t forgers;
    uint32_t certified; /* the places in `states` that have a new certificate, a bit each */
};

/* Compares own states with the reports, verifies the signatures that are new, and completes
 * certificates. Call it after each change. */
struct state_count state_book_count(struct state_book *book, const struct validator_set *set);

/* The validators whose state differs from ours, a bit each, and the highest such height. */
uint64_t state_book_differing(const struct state_book *book, uint64_t *ret_height);

#endif
