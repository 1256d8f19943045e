/*
 * ledger_diff - compares this node's ledger with a peer's, for an operator (`apm2 ledger diff`).
 *
 * Carries out what ledger_compare asks: each question goes over this node's own authenticated
 * connection to the peer, then to this node's database, both answered by ledger_serve.c. Nothing is
 * written anywhere. One comparison at a time; who does not answer in LEDGER_DIFF_ANSWER_MS ends it.
 */
#ifndef APM2_ANTI_ENTROPY_LEDGER_DIFF_H
#define APM2_ANTI_ENTROPY_LEDGER_DIFF_H

#include <jansson.h>

#include "common/pure/base/err.h"
#include "services/anti-entropy/blocks/ledger_serve.h"
#include "services/anti-entropy/core/ledger_compare.h"

#define LEDGER_DIFF_ANSWER_MS 2500u

struct ledger_diff {
    bool is_active;
    uint64_t ticket; /* of the operator's question */
    uint32_t peer;
    char space[ID_BYTES_MAX + 1];
    struct ledger_compare compare;
    bool is_started; /* this node's own height is known */
    uint32_t asked;  /* who is to answer now: the peer, or this node */
    uint64_t request;
    uint64_t deadline_ms;
    uint8_t *theirs; /* the peer's answer, until this node's own is there */
    size_t theirs_size;
    json_t *own_record, *their_record; /* content of the first that differs */
    uint64_t n_exchanges, n_bytes;     /* with the peer, both ways */
    uint64_t started_ms;
};

struct ledger_differ {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct data_peers *peers;
    struct feed_store *store;
    struct ledger_server *server;

    struct ledger_diff diff;
};

/* The query "diff" of the local socket: {"peer", "namespace"}. */
void ledger_diff_begin(struct ledger_differ *differ, uint64_t ticket, struct span args);
/* False: it answers somebody else's request. */
bool ledger_diff_take_floor(struct ledger_differ *differ, uint32_t from,
                            const struct wire_pruned *pruned);
/* How the server hands over this node's own answers. */
struct ledger_asker ledger_diff_asker(struct ledger_differ *differ);
void ledger_diff_turn(struct ledger_differ *differ, uint64_t now_ms);
uint64_t ledger_diff_deadline_ms(const struct ledger_differ *differ);

void ledger_diff_on_ledger_heads(struct ledger_differ *differ, uint32_t from,
                                 const struct wire_ledger_heads *message);
void ledger_diff_on_block_records(struct ledger_differ *differ, uint32_t from,
                                  const struct wire_block_records *message);

#endif
