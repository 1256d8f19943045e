/*
 * ledger_copy - whether a peer has certain blocks intact, for `apm2 ledger repair`: it removes
 * nothing that no other node has.
 *
 * One range of blocks is fetched over this node's own authenticated connection, checked byte by
 * byte and dropped. One question at a time. LEDGER_COPY_ANSWER_MS bounds it.
 */
#ifndef APM2_ANTI_ENTROPY_LEDGER_COPY_H
#define APM2_ANTI_ENTROPY_LEDGER_COPY_H

#include "common/pure/wire/wire.h"
#include "services/anti-entropy/peers/peers.h"

#define LEDGER_COPY_ANSWER_MS 4000u

struct ledger_copy {
    bool is_active;
    uint64_t ticket; /* of the operator's question */
    uint32_t peer;
    uint64_t from;
    struct hash last; /* the block before it; zero: not known */
    bool is_pruned;   /* the peer's floor is not below `from` */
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
 * is intact there, its block, and a fault if the peer gave nothing more. */
void ledger_copy_begin(struct copy_checker *checker, uint64_t ticket, struct span args);
/* False: the range answers somebody else's request. */
bool ledger_copy_take(struct copy_checker *checker, uint32_t from, const struct wire_range *range);
bool ledger_copy_take_floor(struct copy_checker *checker, uint32_t from,
                            const struct wire_pruned *pruned);
void ledger_copy_turn(struct copy_checker *checker, uint64_t now_ms);
uint64_t ledger_copy_deadline_ms(const struct copy_checker *checker);

#endif
