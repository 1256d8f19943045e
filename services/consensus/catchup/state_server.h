/*
 * state_server - offers this node's newest certified state to peers, and serves its pieces.
 *
 * The file that a peer reads stays open for it, so the state does not move away when newer ones
 * replace it. Pieces are paid from the same budget as blocks (serve_budget.h), and requests wait
 * until it allows them. One piece is read in a turn of the loop, and checked before it is sent.
 *
 * Files can be lost, and a cluster without a quorum saves no new state. The base is therefore
 * served from the database if it has no file.
 */
#ifndef APM2_STATE_SERVER_H
#define APM2_STATE_SERVER_H

#include "services/consensus/peers/serve.h"
#include "services/consensus/states/states.h"

/* A file is closed when it has not been read for this long, and at the latest after this long. */
#define STATE_HOLD_IDLE_MS 60000u
#define STATE_HOLD_MAX_MS 3600000u
/* An honest peer has no more open: its pieces, and the debts. */
#define PIECES_WAITING_MAX 4u

struct state_server {
    /* Borrowed. */
    const struct driver *driver;
    struct peers *peers;
    struct server *server;
    const struct epochs *epochs;
    struct states *states;

    uint32_t next; /* whose turn it is */
    struct state_hold {
        struct state_file file; /* closed: none is held */
        uint64_t opened_ms, used_ms;
        uint32_t n_waiting;
        struct wire_piece_request waiting[PIECES_WAITING_MAX]; /* oldest first */
    } holds[VALIDATORS_MAX];

    struct base_read {
        bool is_open; /* all other requests wait for the database's answer */
        uint32_t to;
        struct wire_piece_request request;
    } base_read;
};

void state_server_offer(struct state_server *server, uint32_t to, uint64_t after_epoch);
void state_server_request(struct state_server *server, uint32_t to,
                          const struct wire_piece_request *request);
void state_server_turn(struct state_server *server, uint64_t now_ms);
uint64_t state_server_deadline(const struct state_server *server);
/* All zero is fine too. */
void state_server_stop(struct state_server *server);

#endif
