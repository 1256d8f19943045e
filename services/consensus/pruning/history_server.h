/*
 * history_server - answers peers that fetch blocks below their floors
 * (common/pure/fetch/history.h).
 *
 * Each peer has one request waiting, which a later one replaces. One read of the store is under way
 * at a time, and it is paid from the peer's budget (serve_budget.h).
 */
#ifndef APM2_HISTORY_SERVER_H
#define APM2_HISTORY_SERVER_H

#include "common/platform/os/buf.h"
#include "services/consensus/peers/serve.h"

struct history_server {
    struct server *server; /* borrowed: the store, the peers and their budgets */

    uint64_t waiting; /* a bit for each peer */
    struct wire_history_request requests[VALIDATORS_MAX];

    /* The answer that is being made. */
    bool is_reading;
    uint32_t to;
    struct wire_history_request request;
    uint64_t first, next; /* heights */
    struct buf bytes;
};

void history_server_request(struct history_server *history, uint32_t from,
                            const struct wire_history_request *request);
void history_server_turn(struct history_server *history, uint64_t now_ms);
uint64_t history_server_deadline(const struct history_server *history);
/* After the store has ended. All zero is fine too. */
void history_server_stop(struct history_server *history);

#endif
