/*
 * ledger_copy - whether a peer has certain blocks intact, for `apm2 ledger repair`: it removes
 * nothing that no other node has.
 *
 * One range of blocks is fetched over this node's own authenticated connection, checked byte by
 * byte and dropped. One question at a time is answered, within LEDGER_COPY_ANSWER_MS.
 */
#ifndef APM2_ANTI_ENTROPY_LEDGER_COPY_H
#define APM2_ANTI_ENTROPY_LEDGER_COPY_H

#include "common/pure/wire/wire.h"
#include "services/anti-entropy/peers/peers.h"

#define LEDGER_COPY_ANSWER_MS 4000u

struct ledger_copy {
    bool is_active;  /* the peer has not answered */
    bool has_ticket; /* the operator's command waits */
    bool is_told;    /* it has been given the result */
    uint64_t ticket;
    uint32_t peer;
    uint64_t from;
    struct hash last;       /* the block before it; zero: not known */
    uint64_t arrived_bytes; /* from the peer, until it was asked */

    uint64_t height; /* the last one that is intact there */
    struct hash reached;
    const char *fault;
    bool is_pruned; /* the peer's floor is not below `from` */
    uint64_t n_asked;
    uint64_t deadline_ms;
};

struct copy_checker {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct data_peers *peers;

    struct ledger_copy copy;
};

/* The query "copy" of the local socket: {"peer", "from", "last"}. Answers with the last height that
 * is intact there, its block, and a fault if the peer gave nothing more. With `is_arriving`, the
 * same question is to be repeated. */
void ledger_copy_begin(struct copy_checker *checker, uint64_t ticket, struct span args);
/* False: the range answers somebody else's request. */
bool ledger_copy_take(struct copy_checker *checker, uint32_t from, const struct wire_range *range);
bool ledger_copy_take_floor(struct copy_checker *checker, uint32_t from,
                            const struct wire_pruned *pruned);
void ledger_copy_turn(struct copy_checker *checker, uint64_t now_ms);
uint64_t ledger_copy_deadline_ms(const struct copy_checker *checker);

#endif
