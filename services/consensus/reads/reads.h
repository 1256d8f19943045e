/*
 * reads - questions about leases, capabilities, keys and records, answered when the answer is
 * current.
 *
 * A question waits until read_rounds.h says that everything committed before it came is executed
 * here. With `"stale": true` in its arguments it waits for its turn only, and the answer says how
 * old it may be. A node that is cut off or behind answers NOT_CURRENT; the client asks another one.
 *
 * Limits: FAIR_LINE_MAX questions wait in each line, and a turn spends about READS_TURN_MS on it,
 * so that readers cannot hold up consensus. Delegates take turns, each with all actors below it.
 * Questions about one name have their own line: a lease's holder must not wait behind lists.
 */
#ifndef APM2_READS_H
#define APM2_READS_H

#include "common/platform/os/buf.h"
#include "common/platform/service/service.h"
#include "common/pure/base/fair_line.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/clients/waiters.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/query/query.h"
#include "services/consensus/reads/waiting/parked.h"
#include "services/consensus/reads/forms/read_request.h"
#include "services/consensus/reads/waiting/read_rounds.h"
#include "services/consensus/reads/asker/reader_proofs.h"
#include "services/consensus/reads/asker/wide_reads.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/signer/statements.h"
#include "services/consensus/store/store.h"
#include "common/pure/read/query_table.h"

/* Who asked: over the local socket by a ticket, over the client port by a route. */
struct asker {
    uint64_t ticket; /* 0: `client` */
    struct client_ref client;
    struct key actor; /* the client's; zero: this node's operators */
};

/* It has come over the local socket. */
static inline bool asker_is_operator(const struct asker *asker)
{
    return asker->ticket != 0 || asker->client.kind == CLIENT_ADMIN;
}

struct reads {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    const struct driver *driver;
    const struct replica *replica;
    const struct mempool *mempool;
    struct store *store;
    const struct commit_log *log;
    struct peers *peers;
    struct clients *clients;
    struct statements *statements;

    struct read_rounds rounds;
    struct fair_line by_name;
    struct fair_line lists;
    struct fair_line from_store; /* these also wait for the rows of what was executed */
    struct fair_line to_sign;    /* these also wait for the signer */
    uint32_t n_signing;          /* claims that it has */
    uint64_t final_height;       /* was known to be final at `final_ms` */
    uint64_t final_ms;
    uint32_t n_lookups;     /* the store is looking for these */
    uint64_t rest_until_ms; /* until then others have their turn */
    uint64_t by_name_rest_until_ms;
    uint64_t waited_ms;      /* of the read that is being answered */
    struct read_scope scope; /* its asker's, in its namespace; otherwise it allows nothing */
    struct reader_proofs proofs;
    struct wide_reads *wide;
    uint64_t wide_save_ms; /* they are not saved before this time */
    struct parked *parked; /* of lease_await, which stands in no line */
    void *page_room; /* kept for pages.c, because allocating megabytes for each page is slow */
};

void reads_start(struct reads *reads);
/* Now the validators of another epoch are asked (READ 4). */
void reads_enter_epoch(struct reads *reads);
void reads_stop(struct reads *reads);

void reads_ask(struct reads *reads, const struct asker *asker, enum query_id subject,
               struct query_args *args);
/* Calls the handler of a MEMORY query at once, with an operator's right to read. */
enum apm_err reads_answer_operator(struct reads *reads,
                                   enum apm_err (*handler)(const struct reads *,
                                                           struct query_args *, struct buf *),
                                   struct query_args *args, struct buf *ret_body);
/* The same as reads_ask for the query `page`, in either form. */
void reads_ask_page(struct reads *reads, const struct asker *asker, struct read_request *request);
/* Counts an actor's request for a page of a list or stream in the metrics. */
void reads_count_page(const struct reads *reads, const struct read_request *request);
/* The answer to one of them, or a refusal in words. */
void reads_answer(struct reads *reads, const struct asker *asker, enum apm_err err,
                  struct span body);
void reads_refuse(struct reads *reads, const struct asker *asker, enum apm_err err,
                  const char *message, const char *hint);

/* The time by which a reader's rights are judged, because the block that ends a capability may come
 * late. A peer's slow clock cannot hold it back. */
uint64_t reads_now_ms(const struct reads *reads);
/* The time by which an answer judges leases (READ 6): when the read arrived, by the validators'
 * clocks. The state may lack renewals that were committed since. */
uint64_t reads_state_ms(const struct reads *reads);

/* For read_right_allows. The node's operators read everything. */
struct read_scope reads_scope(const struct reads *reads, const struct asker *asker,
                              struct span space);

/* A long answer was made since then. While somebody writes, all long answers together take a
 * quarter of this node's time at most, and so do those by name: else readers could make all writers
 * wait. */
void reads_worked(struct reads *reads, uint64_t since_ms);

void reads_turn(struct reads *reads, uint64_t now_ms);
uint64_t reads_deadline(const struct reads *reads);

/* A validator answered the round's question; its certificate has been observed. */
void reads_heard(struct reads *reads, uint32_t from, uint64_t round);
/* What this node says about the chain's height counts towards a quorum (READ 2). */
bool reads_may_vouch(const struct reads *reads);

/* How old an answer may be that is given without asking others. */
uint64_t reads_age_ms(const struct reads *reads);

/* A question of an actor on another host. `connection` is the connection's CURVE
 * key. */
void reads_ask_as_actor(struct reads *reads, const struct client_ref *client,
                        const struct key *connection, struct read_request *request);
/* Refuses a read that the scope does not allow. */
void reads_refuse_scope(struct reads *reads, const struct asker *asker,
                        const struct read_scope *scope);
/* The same for a handler of a query, which returns the error. */
enum apm_err reads_explain_scope(const struct reads *reads, struct buf *ret_body);
/* False: the asker may not read the item, and has been refused. */
bool reads_permit(struct reads *reads, const struct asker *asker, struct span space,
                  const struct read_item *item);
/* Refuses with DENIED, and logs that. `is_proven` says that the asker's signature was checked. */
void reads_deny(struct reads *reads, const struct asker *asker, bool is_proven, const char *why,
                const char *hint);
/* Its first step. False: the asker is no actor, or has not proven it, and has been refused. */
bool reads_admit_actor(struct reads *reads, const struct asker *asker, const struct key *connection,
                       const struct sig *proof);
/* Would this node refuse the read or the stream for lack of a right, by what it has executed? */
bool reads_may_lack_right(const struct reads *reads, struct read_request *request);
/* Gives the connection of a proven actor one of the node's places, unless it has one. False: all
 * are taken. Other askers need no place, because they are refused or get cheap answers. */
bool reads_admit_connection(struct reads *reads, const struct client_ref *client,
                            const struct key *connection, struct read_request *request);

/* Tells waiters what has become of their places. It follows each executed block. */
void lease_await_on_block(struct reads *reads);

#endif
