/*
 * ledger_serve - answers questions about the ledger: those of peers, and those of this node's own
 * comparison, which take the same way.
 */
#ifndef APM2_ANTI_ENTROPY_LEDGER_SERVE_H
#define APM2_ANTI_ENTROPY_LEDGER_SERVE_H

#include "services/anti-entropy/peers/peers.h"
#include "services/anti-entropy/store/store.h"

/* Questions about the ledger that one peer may have under way. */
#define SERVE_LEDGER_MAX 2u

struct ledger_server {
    /* Borrowed. */
    const struct feed_roster *roster;
    struct data_peers *peers;
    struct feed_store *store;

    /* Gets the answers to this node's own questions. */
    struct ledger_asker {
        void *context;
        void (*answered)(void *context, enum wire_id id, const void *message);
        void (*failed)(void *context, enum apm_err err);
    } own;
    uint32_t n_questions[VALIDATORS_MAX]; /* under way */
};

void ledger_serve_on_ledger_query(struct ledger_server *server, uint32_t from,
                                  const struct wire_ledger_query *message);
void ledger_serve_on_records_query(struct ledger_server *server, uint32_t from,
                                   const struct wire_records_query *message);

#endif
