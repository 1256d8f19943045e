/*
 * epochs - how the validators change while the node runs (EPOCH 1 to EPOCH 7).
 *
 * proofs.c keeps why each epoch may begin, and gives it to who is behind. roster.c has the cards of
 * the epoch in force, and moves what the node knows of each validator to its new index. change.c
 * judges config events. next_keys.c goes on with another key. visiting.c looks after peers that are
 * not heard: they may know transport keys only that nobody has any more, and newest.c has what
 * leads them back. joining.c makes a validator of a candidate that has caught up. inviting.c lets
 * strangers with an invitation ask for their place.
 * recovery.c carries out what T0 decides when the quorum is lost.
 *
 * *Guests* are peers that are no validators of this epoch: candidates, and who left with the last
 * one. They stand behind the validators among the cards and on the bus, from the highest index
 * down; the very last place is this node's own as long as it is a guest itself.
 */
#ifndef APM2_EPOCHS_H
#define APM2_EPOCHS_H

#include "common/platform/keys/succession.h"
#include "common/pure/cert/epoch_proof.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/epochs/invitations.h"

struct node;
struct action;
struct observation_client;

/* The place of this node among the cards while it is no validator. */
#define SELF_AS_GUEST (VALIDATORS_MAX - 1u)

/* Config blocks that the core wants judged. It asks again for more. */
#define CONFIGS_WANTED_MAX 8u

struct kept_proof {
    uint64_t epoch;
    struct hash root;
    uint64_t height; /* of its root */
    uint8_t *bytes;  /* an epoch_proof record */
    size_t size;
    bool is_recovery;          /* it may skip epochs */
    struct hash recovered_set; /* who goes on, if it is one */
    uint64_t rules;            /* from then on; 0: as before */
    bool has_self;             /* this node's key is a validator's in this epoch */
    bool is_stored;
};

struct inviter {
    struct invitations invitations;
    struct observation_client *board; /* where all nodes find proposals */
    uint64_t put;                     /* the request under way there; 0: none */
    struct hash putting;              /* the digest of its invitation */
    uint64_t put_ms;                  /* not before */
};

/* With a peer that is not heard. */
struct visit {
    struct client_connection *line; /* NULL: none */
    uint32_t place;                 /* whose, or the last one's */
    uint32_t round;                 /* in each second one, by earlier cards */
    bool is_asked;
    bool awaits_epochs;  /* the answer to that */
    uint32_t n_receipts; /* that are owed for what was told */
    uint64_t next_ms;    /* the next one begins, or this one ends */
};

struct epochs {
    struct kept_proof *proofs; /* by epoch, about 3 KiB each */
    uint32_t n_proofs;
    uint64_t other_recovery;   /* an epoch of which T0 signed another one, too; 0: none */
    uint64_t refused_height;   /* the tip when a proven epoch did not stand on it; 0: never */
    uint64_t refused_ms;       /* when that was */
    struct succession *newest; /* that is proven; this node may have to catch up with it */
    struct visit visit;

    struct members members;           /* of the epoch in force */
    uint64_t entered_ms;              /* 0: it was in force at the start */
    struct card self;                 /* this node's own */
    struct card left[VALIDATORS_MAX]; /* who went with the last epoch, until they know */
    uint32_t n_left;
    uint64_t left_heard;    /* those that are in this epoch themselves, a bit each */
    uint64_t cards_version; /* of the state, as the cards show it */

    struct hash wanted[CONFIGS_WANTED_MAX];
    uint32_t n_wanted;
    struct members built; /* by the config event of the last BUILD */

    /* This node's last request for its place among the validators. */
    uint64_t joined_ms, joined_wall_ms;
    struct caught_up caught_up;

    struct inviter inviter;
};

void epochs_release(struct epochs *epochs);

/* ---- proofs.c ---- */

void epochs_keep(struct epochs *epochs, const struct epoch_proof *proof, bool is_stored);
/* From somebody else, and verified. T0's word is kept only once the core follows it: it may be
 * about another chain than ours. */
void epochs_hear(struct epochs *epochs, const struct epoch_proof *proof);
/* Of the epoch that follows on this one; NULL: not here. */
const struct kept_proof *epochs_after(const struct epochs *epochs, uint64_t epoch);
/* The newest whose root is not above the height; NULL: epoch 1. */
const struct kept_proof *epochs_at(const struct epochs *epochs, uint64_t height);
/* One of the store's, in order. False: it does not follow from those before. */
bool epochs_load(struct node *node, uint64_t epoch, struct span proof);
/* The core's actions begin an epoch. Called before the first note about it, so that the log has the
 * names of its validators. */
void epochs_enter(struct node *node);
/* To one peer or TO_ALL: the one that it can check with the set of this epoch. */
void epochs_send(struct node *node, uint32_t to, uint64_t after);
/* Writes what is not stored yet. */
void epochs_turn(struct node *node);
/* Blocks of an epoch are stored after its proof: without it, nobody could read them. */
bool epochs_may_store(const struct node *node, uint64_t height);
/* The chain goes on from this node's tip by rules that its program does not know: their version. 0:
 * it can follow. */
uint64_t epochs_unknown_rules(const struct node *node);
/* Where the validators decided to go on without this node's key; 0: it is one of theirs, or never
 * was. */
uint64_t epochs_removed_height(const struct node *node);
/* The cluster went on from another block than this node has committed: a proven epoch says so, and
 * no quorum works in this node's own. */
bool epochs_is_on_dead_branch(const struct node *node);
/* What the core was not started with. */
void epochs_give_next(struct node *node);

/* ---- roster.c ---- */

/* As they were when this node ran last, until the store is read. False: this node has no card. */
bool roster_start(struct node *node, struct error_detail *ret_detail);
/* The epoch of the proof is in force; NULL: the first. */
void roster_enter(struct node *node, const struct epoch_proof *proof);
/* The cards anew, from what is known now. Returns whether they are others. */
bool roster_rebuild(struct node *node);
/* A block was executed: there may be other candidates now. */
void roster_refresh(struct node *node);
/* Who left is let go once it knows, and is not needed any more (EPOCH 5). */
void roster_guest_heard(struct node *node, uint32_t guest, uint64_t epoch);
void roster_turn(struct node *node);
/* The instance of this node's record, as it is pinned now. */
struct hash roster_instance(const struct node *node);
/* For the bus. Returns how many. */
struct bus_peer;
uint32_t roster_peers(const struct node *node, struct bus_peer peers[VALIDATORS_MAX]);

/* The bus gets the peers anew. */
void roster_reach(struct node *node);

/* ---- next_keys.c ---- */

/* Goes on with the keys that wait beside the node's own (keygen.h), if these members have them: the
 * process ends, and is started again by its supervisor. */
void next_keys_look(const struct node *node, const struct members *members);

/* ---- newest.c ---- */

/* The core has entered the epoch of the proof. */
void newest_enter(struct node *node, const struct epoch_proof *proof);
/* Those of the epoch in force may be cards of the newest, too. */
void newest_take_cards(struct node *node);
/* An epoch whose cards are all known here, or a lower one: what others may leave out. */
uint64_t newest_epoch(const struct node *node);
/* Transport keys and addresses change with the epochs: by which card the peer at this place is
 * reached now. NULL: nobody stands there, or its card is not known. */
const struct card *newest_card(const struct node *node, uint32_t place);
/* Proofs and cards from anybody (succession.h). False: something was forged. */
bool newest_read(struct node *node, const json_t *news);
/* A visitor's own card, in hex: it may have moved. False: it is forged. */
bool newest_hear_card(struct node *node, const json_t *hex);

/* ---- visiting.c; its queries stand in queries.h ---- */

void visiting_turn(struct node *node, uint64_t now_ms);
uint64_t visiting_deadline(const struct node *node);
void visiting_stop(struct node *node);

/* ---- change.c ---- */

/* The core wants a config block judged (VOTE 7). */
void change_wanted(struct node *node, const struct hash *block);
void change_turn(struct node *node);
uint64_t change_deadline(const struct node *node);
/* What execution would say now of a waiting bundle that changes the validators. */
enum outcome change_judge(const struct node *node, const struct hash *bundle,
                          struct members *ret_next);
/* Proposes the change that waits, if one does that may be made now. */
bool change_build(struct node *node, const struct action *action);

/* ---- recovery.c ---- */

/* After each executed block, and when an epoch begins: T0 may have decided who goes on from here.
 */
void recovery_take_up(struct node *node);
/* The last one that this node followed; NULL: there was none. */
const struct kept_proof *recovery_last(const struct epochs *epochs);
/* From JSON, in hex. */
bool recovery_read(const json_t *hex, struct epoch_proof *ret_proof);
/* As others read it; NULL: this node followed none. */
json_t *recovery_json(const struct node *node);
/* Somebody shows a proof that this node does not follow. True: T0 signed it in place of the one
 * that this node did follow, so that two clusters may decide. */
bool recovery_is_other(struct node *node, const struct epoch_proof *proof);
void recovery_compare(struct node *node, const json_t *hex);
/* What this node was shown before its start. */
void recovery_recall(struct node *node);
/* Does it matter still? */
bool recovery_is_disputed(const struct epochs *epochs);
/* Would following it take back a block that this node has committed? */
bool recovery_goes_back(const struct node *node, const struct epoch_proof *proof);
/* Somebody has lately shown such a one, while the validators that this node follows go on. */
bool recovery_has_rival(const struct node *node);

/* ---- joining.c ---- */

/* Has T0 approved this node, which is no validator yet? */
bool joining_is_candidate(const struct node *node);
void joining_turn(struct node *node, uint64_t now_ms);

/* ---- inviting.c; its queries stand in queries.h ---- */

void inviting_start(struct node *node);
void inviting_stop(struct node *node);
/* What was asked of this node becomes a proposal that all nodes know. */
void inviting_turn(struct node *node, uint64_t now_ms);
uint64_t inviting_deadline(const struct node *node);

#endif
