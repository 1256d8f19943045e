/*
 * state_loader - chooses the saved state that a start begins with, and loads it into the replica.
 *
 * The candidates are the state files and the base. One counts only if table `committed` has its
 * block and state root at its height, because a file may be ahead of a database that crashed, was
 * restored or was repaired. The base also needs a valid certificate. The newest candidate whose
 * hashes hold is loaded; without one the start begins at genesis. Each refusal is logged with its
 * reason, and a refused file is removed.
 *
 * The store drives it: it asks for the next step, and brings the answer.
 */
#ifndef APM2_STATE_LOADER_H
#define APM2_STATE_LOADER_H

#include "services/consensus/replica/replica_host.h"
#include "services/consensus/states/states.h"

enum state_source { SOURCE_GENESIS, SOURCE_FILE, SOURCE_BASE };

struct state_choice {
    enum state_source source;
    uint64_t height;
    bool is_certified;
    struct span proof;    /* that table `committed` has at this height; the loader's */
    uint64_t newer_rules; /* not 0: the ledger follows these, which this program does not know */
};

struct state_loader;

/* Opens the files. Both arguments are borrowed, and the host's replica is at genesis. */
struct state_loader *state_loader_new(struct states *states, struct replica_host *host);
/* nullptr is fine. */
void state_loader_destroy(struct state_loader **loader);

/* What the database holds, before the first step. The proofs of epochs are loaded by then. */
void state_loader_tip(struct state_loader *loader, uint64_t height);
void state_loader_row(struct state_loader *loader, const struct ledger_state *row, bool is_base);

/* Any step may give the host another replica. After STORE_STEP_REPLAY the book has the
 * states that stay, and state_loader_choice says which was loaded. STORE_STEP_STOP: see
 * `newer_rules`. The step that loads a state blocks until it is done. */
struct store_step state_loader_step(struct state_loader *loader);
/* The answers, as in struct store_loader. */
void state_loader_committed(struct state_loader *loader, const struct ledger_committed *row);
void state_loader_piece(struct state_loader *loader, struct span piece);

const struct state_choice *state_loader_choice(const struct state_loader *loader);

#endif
