/*
 * epochs - how the validators change while the node runs (EPOCH 1 to EPOCH 7).
 *
 * proofs.c keeps the proof of each epoch, and gives it to peers that are behind. epoch_roster.c
 * puts the cards of the epoch in force into the roster. next_keys.c goes on with another key.
 * visiting.c contacts peers that are not heard, because they may know only old transport keys, and
 * newest.c keeps the proofs and cards that lead them back. joining.c makes a validator of a
 * candidate that has caught up. recovery.c carries out what T0 decides when the quorum or history
 * is lost, with kept_cards.c, outcasts.c, pause.c and standing.c. followers.c tells clients of new
 * cards.
 */
#ifndef APM2_EPOCHS_H
#define APM2_EPOCHS_H

#include "common/platform/keys/succession.h"
#include "common/platform/os/hash_table.h"
#include "common/platform/service/service.h"
#include "common/pure/base/list.h"
#include "common/pure/cert/epoch_proof.h"
#include "common/pure/event/outcome.h"
#include "common/pure/read/query_table.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/peers/outbox.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/query/query.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/signer/statements.h"
#include "services/consensus/store/store.h"

struct kept_proof {
    uint64_t epoch;
    struct hash root;
    uint64_t height; /* of its root */
    uint8_t *bytes;  /* an epoch_proof record */
    size_t size;
    bool is_recovery;          /* it may skip epochs */
    struct hash recovered_set; /* who goes on, if it is one */
    uint64_t expires_at_ms;    /* likewise: until when it may get its first block */
    uint64_t rules;            /* from then on; 0: as before */
    bool has_self;             /* this node's key is a validator's in this epoch */
    bool is_stored;
};

/* With a peer that is not heard. */
struct visit {
    struct client_connection *line; /* nullptr: none */
    uint32_t place;                 /* whose, or the last one's */
    uint32_t round;                 /* in each second one, by earlier cards */
    bool is_with_outcast;           /* then `place` says nothing */
    uint32_t outcast;               /* for outcasts_next */
    uint64_t outcast_ms;            /* the next one is looked for */
    bool is_asked;
    bool awaits_epochs;  /* the answer to that */
    uint32_t n_receipts; /* that are owed for what was told */
    uint64_t next_ms;    /* the next one begins, or this one ends */
};

/* The latest recovery that this node refused, because its own chain has gone past it. */
struct refused_recovery {
    uint64_t epoch; /* 0: there was none */
    uint64_t height;
    bool omits_self; /* this node is a validator of its own chain, but not of the recovery */
    bool omits_all;  /* so are all its peers */
};

/* Clients that get each new card at once. */
struct followers {
    struct hash_table by_connection;
    struct list by_age;              /* of their last question */
    struct sig told[VALIDATORS_MAX]; /* the signatures of the cards that need no telling */
    uint64_t n_taken;                /* the newest succession's at that time, plus one */
};

struct epochs {
    /* Borrowed. */
    const struct service_env *env;
    struct roster *roster;
    struct driver *driver;
    struct replica *replica;
    struct store *store;
    struct statements *statements;
    struct peers *peers;
    struct outbox *outbox;
    struct clients *clients;

    struct kept_proof *proofs; /* by epoch, about 3 KiB each */
    uint32_t n_proofs;
    uint64_t other_recovery;   /* an epoch of which T0 signed another one, too; 0: none */
    uint64_t superseded_ms;    /* somebody last showed an earlier one, not of this chain */
    uint64_t refused_height;   /* the tip when a proven epoch did not stand on it; 0: never */
    uint64_t refused_ms;       /* when that was */
    struct succession *newest; /* that is proven; this node may have to catch up with it */
    struct visit visit;
    struct refused_recovery refused;
    uint64_t outcasts_worked_ms; /* one of them last said that they have a quorum; 0: never */
    bool is_restored;            /* the pause is that of `apm2 node restore` */

    struct members members;           /* of the epoch in force */
    struct card left[VALIDATORS_MAX]; /* who went with the last epoch, until they know */
    uint32_t n_left;
    uint64_t left_heard;    /* those that are in this epoch themselves, a bit each */
    uint64_t cards_version; /* of the state, as the cards show it */
    uint64_t tell_again_ms; /* the file for the other services could not be written; 0: it was */

    struct card *kept_cards; /* oldest first */
    uint32_t n_kept_cards;

    struct hash record_instance; /* of the safety file at the start; zero: there was none */
    bool awaits_pin; /* the node observes only because the ledger names another instance */

    /* This node's last request for its place among the validators. */
    uint64_t joined_ms, joined_wall_ms;
    struct caught_up caught_up;

    struct followers followers;
};

void epochs_release(struct epochs *epochs);

/* ---- proofs.c ---- */

void epochs_keep(struct epochs *epochs, const struct epoch_proof *proof, bool is_stored);
/* From somebody else, and verified. T0's word is kept only once the core follows it: it may be
 * about another chain than ours. */
void epochs_hear(struct epochs *epochs, const struct epoch_proof *proof);
bool epochs_proof_has_key(const struct epoch_proof *proof, const struct key *key);
/* Of the epoch that follows on this one; nullptr: not here. */
const struct kept_proof *epochs_after(const struct epochs *epochs, uint64_t epoch);
/* The newest whose root is not above the height; nullptr: epoch 1. */
const struct kept_proof *epochs_at(const struct epochs *epochs, uint64_t height);
/* One of the store's, in order. False: it does not follow from those before. */
bool epochs_load(struct epochs *epochs, uint64_t epoch, struct span proof);
/* The core has entered the epoch of the proof. */
void epochs_enter(struct epochs *epochs, const struct epoch_proof *proof);
/* To one peer or TO_ALL: the one that it can check with the set of this epoch. */
void epochs_send(struct epochs *epochs, uint32_t to, uint64_t after);
/* Writes what is not stored yet. */
void epochs_turn(struct epochs *epochs);
bool epochs_are_stored(const struct epochs *epochs);
/* Blocks of an epoch are stored after its proof: without it, nobody could read them. */
bool epochs_may_store(const struct epochs *epochs, uint64_t height);
/* The chain goes on from this node's tip by rules that its program does not know: their version. 0:
 * it can follow. */
uint64_t epochs_unknown_rules(const struct epochs *epochs);
/* Where the validators decided to go on without this node's key; 0: it is one of theirs, or never
 * was. */
uint64_t epochs_removed_height(const struct epochs *epochs);
/* The cluster went on from another block than this node has committed: a proven epoch says so, and
 * no quorum works in this node's own. */
bool epochs_is_on_dead_branch(const struct epochs *epochs);
/* What the core was not started with. */
void epochs_give_next(struct epochs *epochs);

/* ---- epoch_roster.c ---- */

void epoch_roster_start(struct epochs *epochs);
/* The epoch of the proof is in force; nullptr: the first. */
void epoch_roster_enter(struct epochs *epochs, const struct epoch_proof *proof);
/* The cards anew, from what is known now. Returns whether they are others. */
bool epoch_roster_rebuild(struct epochs *epochs);
/* A block was executed: there may be other candidates now. Returns whether the cards changed. */
bool epoch_roster_refresh(struct epochs *epochs);
/* A validator that left is disconnected once it knows, and is not needed any more (EPOCH 5). */
void epoch_roster_guest_heard(struct epochs *epochs, uint32_t guest, uint64_t epoch);
void epoch_roster_turn(struct epochs *epochs);
/* The instance of this node's record, as it is pinned now. */
struct hash epoch_roster_instance(const struct epochs *epochs);
/* For the bus. Returns how many. */
struct bus_peer;
uint32_t epoch_roster_peers(const struct epochs *epochs, struct bus_peer peers[VALIDATORS_MAX]);

/* The bus gets the peers anew. */
void epoch_roster_reach(struct epochs *epochs);

/* ---- next_keys.c ---- */

/* Goes on with the keys that wait beside the node's own (keygen.h), if these members have them: the
 * process ends, and is started again by its supervisor. */
void next_keys_look(const struct epochs *epochs, const struct members *members);
/* Likewise once the ledger names the safety record for which the node observes. */
void next_keys_turn(struct epochs *epochs);

/* ---- newest.c ---- */

/* The core has entered the epoch of the proof. */
void newest_enter(struct epochs *epochs, const struct epoch_proof *proof);
/* Those of the epoch in force may be cards of the newest, too. */
void newest_take_cards(struct epochs *epochs);
/* An epoch whose cards are all known here, or a lower one: what others may leave out. */
uint64_t newest_epoch(const struct epochs *epochs);
/* Transport keys and addresses change with the epochs: by which card the peer at this place is
 * reached now. nullptr: nobody stands there, or its card is not known. */
const struct card *newest_card(const struct epochs *epochs, uint32_t place);
/* Proofs and cards from anybody (succession.h). False: something was forged. */
bool newest_read(struct epochs *epochs, const json_t *news);
/* A visitor's own card, in hex: it may have moved. False: it is forged. */
bool newest_hear_card(struct epochs *epochs, const json_t *hex);

/* ---- visiting.c ---- */

/* Answered to anybody. */
enum apm_err query_epochs(struct epochs *epochs, struct query_args *args, struct buf *ret_body);
enum apm_err query_learn(struct epochs *epochs, struct query_args *args, struct buf *ret_body);
void visiting_turn(struct epochs *epochs, uint64_t now_ms);
uint64_t visiting_deadline(const struct epochs *epochs);
void visiting_stop(struct epochs *epochs);

/* ---- recovery.c ---- */

/* After each executed block, and when an epoch begins: T0 may have decided who goes on from here.
 */
void recovery_take_up(struct epochs *epochs);
/* The last one that this node followed; nullptr: there was none. */
const struct kept_proof *recovery_last(const struct epochs *epochs);
/* The last recovery has a committed block, so it is valid for ever. */
bool recovery_has_begun(const struct epochs *epochs);
/* It has none, and this node votes for none any more. */
bool recovery_has_expired(const struct epochs *epochs);
/* From JSON, in hex. */
bool recovery_read(const json_t *hex, struct epoch_proof *ret_proof);
/* As others read it; nullptr: none has begun. */
json_t *recovery_json(const struct epochs *epochs);
/* Somebody shows a proof that this node does not follow. True: T0 signed it in place of the one
 * that this node did follow, so that two clusters may decide. */
bool recovery_is_other(struct epochs *epochs, const struct epoch_proof *proof);
void recovery_compare(struct epochs *epochs, const json_t *hex);
/* What this node was shown before its start. */
void recovery_recall(struct epochs *epochs);
/* The epoch of this node's last recovery, if somebody follows another one; else 0. */
uint64_t recovery_disputed_epoch(const struct epochs *epochs);
/* Would following it take back a block that this node has committed? */
bool recovery_goes_back(const struct epochs *epochs, const struct epoch_proof *proof);
/* The core has refused such a recovery. */
void recovery_was_refused(struct epochs *epochs);
/* Somebody has lately shown such a one, while the validators that this node follows go on. */
bool recovery_has_rival(const struct epochs *epochs);
/* Of a verified proof: if it is such a recovery, remembers whom it leaves out. */
void recovery_note_omitted(struct epochs *epochs, const struct epoch_proof *proof);
/* The cluster goes on without this node, whose ledger may be the only copy of what was cut. */
bool recovery_has_left_out(const struct epochs *epochs);

/* ---- kept_cards.c ---- */

void kept_cards_load(struct epochs *epochs);
/* A verified card of a validator that a recovery names. Durable when it returns. */
void kept_cards_put(struct epochs *epochs, const struct card *card);
/* nullptr: none is kept. */
const struct card *kept_cards_find(const struct epochs *epochs, const struct member *member);

/* ---- outcasts.c ---- */

/* One after the other, and round again. nullptr: nobody is looked for. */
const struct card *outcasts_next(const struct epochs *epochs, uint32_t *cursor);
/* One of them has lately said that they go on as a cluster of their own. */
bool outcasts_have_quorum(const struct epochs *epochs);

/* ---- pause.c, standing.c ---- */

/* Follows the pause file. */
void pause_read(struct epochs *epochs);
void pause_end(struct epochs *epochs);
enum apm_err query_pause(struct epochs *epochs, struct query_args *args, struct buf *ret_body);
enum apm_err query_standing(const struct epochs *epochs, struct query_args *args,
                            struct buf *ret_body);

/* ---- followers.c ---- */

/* After the query `epochs` has been answered. Only an admitted connection is remembered. */
void followers_note(struct epochs *epochs, const struct client_ref *asker, struct query_args *args);
void followers_turn(struct epochs *epochs, uint64_t now_ms);
void followers_release(struct followers *followers);

/* ---- joining.c ---- */

/* Has T0 approved this node, which is no validator yet? */
bool joining_is_candidate(const struct epochs *epochs);
void joining_turn(struct epochs *epochs, uint64_t now_ms);

/* ---- recover.c, approve.c: what operators bring ---- */

/* T0 says who goes on, and from where. */
enum apm_err query_recover(struct epochs *epochs, struct query_args *args, struct buf *ret_body);
/* The node's key signs that its operators want a change of the validators. Answers the ticket. */
void approve_begin(struct epochs *epochs, uint64_t ticket, struct query_args *args);

#endif
