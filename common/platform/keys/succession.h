/*
 * succession - who the validators are by now, learned from somebody who need not be trusted.
 *
 * Each epoch's proof leads from one set to the next (epoch_proof.h), and a set pins the keys that
 * sign its validators' cards. So genesis is enough to find out whatever is wrong, and proofs and
 * cards may come over a connection that authenticates nobody. That is the way back for who knows
 * only transport keys that nobody has any more.
 *
 * On the way they are JSON: {"epoch": N, "proofs": ["<hex>", ...], "cards": ["<hex>", ...]}, the
 * proofs in order.
 *
 * Plain data, about 150 KB: not for the stack.
 */
#ifndef APM2_SUCCESSION_H
#define APM2_SUCCESSION_H

#include "common/platform/keys/membership.h"
#include "common/pure/cert/epoch_proof.h"

/* In one answer: it stays below JSON_BYTES_MAX, cards included. */
#define SUCCESSION_PROOFS_MAX 16u
/* Between two moves of one validator: each costs others a write and new connections. */
#define SUCCESSION_MOVE_PAUSE_MS 2000u

struct succession {
    struct members list;       /* as the newest proof names them */
    struct membership members; /* of the same epoch; a card without an id is not known yet */
    uint64_t n_taken;          /* cards, ever */
    uint64_t next_move_ms[VALIDATORS_MAX]; /* by clock_mono_ms: none is taken before */
};

/* The validator that a card is about. */
struct member member_of_card(const struct card *card);
bool card_is_of_member(const struct card *card, const struct member *member);

void succession_begin(const struct membership *known, struct succession *ret_succession);
/* The set of a later epoch, already proven. Cards that still hold are kept. */
void succession_enter(struct succession *succession, const struct validator_set *set,
                      const struct members *list);
/* WRONG_EPOCH: not the next one. Whatever else is wrong, its sender made up. */
enum cert_verdict succession_advance(struct succession *succession,
                                     const struct epoch_proof *proof);

enum card_verdict {
    CARD_TAKEN,
    CARD_KNOWN,  /* or no move of the known one, or one too soon, or of nobody in this epoch */
    CARD_FORGED, /* it names a validator's key, which did not sign it */
};
enum card_verdict succession_take_card(struct succession *succession, const struct card *card);
/* For a card whose keys the ledger confirms: it also replaces one with other keys. */
enum card_verdict succession_take_approved_card(struct succession *succession,
                                                const struct card *card);

/* Every card is known. */
bool succession_is_complete(const struct succession *succession);

/* ---- as JSON ---- */

/* Of validators from `first` on, `n` at most. */
json_t *succession_cards_json(const struct succession *succession, uint32_t first, uint32_t n);

/* Called with each proof that held, in order. */
typedef void (*succession_proof_fn)(void *context, const struct epoch_proof *proof);
/* Takes what is new. False: something was forged or malformed, and what came after it is left. */
bool succession_read(struct succession *succession, const json_t *json,
                     succession_proof_fn on_proof, void *context);

#endif
