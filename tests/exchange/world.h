/*
 * world - nodes that exchange observations, in virtual time: the shipped core, a fake network, fake
 * databases, and liars. Every choice comes from one seed.
 *
 * A liar runs the shipped core, too; what it sends is changed on its way out (liar.c). Signatures
 * and encodings are real.
 */
#ifndef APM2_TESTS_EXCHANGE_WORLD_H
#define APM2_TESTS_EXCHANGE_WORLD_H

#include "services/anti-entropy/core/exchange.h"
#include "tests/exchange/shelf.h"
#include "tests/sim/world/rng.h"

#define NODES_MAX 7u
#define TROUBLE_MS 60000u /* faults end then; lies do not */

/* X(NAME, text) */
#define LIES(X)                                                                                    \
    X(RECORDS, "changes records")                                                                  \
    X(HEADS, "changes heads")                                                                      \
    X(WITHHOLDS, "advertises and withholds")                                                       \
    X(SILENT, "does not answer requests for records")                                              \
    X(DRIPS, "sends a chunk every other second")                                                   \
    X(EQUAL, "says that all is equal")                                                             \
    X(DIFFERENT, "never has the same digest")                                                      \
    X(PAGES, "repeats pages")                                                                      \
    X(UNREADABLE, "says that its database is away")                                                \
    X(FORKS, "signs two histories")

#define LIE_ENUM(name, text) LIE_##name,
enum lie { LIES(LIE_ENUM) LIES_N };
#undef LIE_ENUM

struct node {
    uint32_t index;
    char name[8];
    uint8_t secret[64];
    struct key key;
    uint32_t lies; /* a bit each; 0: honest */
    uint32_t life; /* counts its starts: what is under way for an earlier one is dropped */
    uint64_t store_away_until_ms;
    uint64_t written_ms; /* when the last write under way ends */
    uint32_t n_writing;
    struct exchange *exchange; /* nullptr: down */
    struct shelf shelf;        /* its database */
    bool was_restored;         /* from a backup, at least once */
    struct hosting *hosting;   /* nullptr: a world without anchors */
    uint64_t n_sent, bytes_sent;
};

enum happening {
    EVENT_MESSAGE,
    EVENT_WRITTEN,
    EVENT_READ,
    EVENT_TO_LOOP,
    EVENT_OBSERVE,
    EVENT_FAULT,
    EVENT_START
};

struct event {
    enum happening kind;
    uint64_t at_ms;
    uint64_t order; /* among those of one moment */
    uint32_t node, life, from;
    struct hash feed;
    uint64_t seq;
    struct feed_edge edge;
    uint8_t *bytes; /* a frame, a chunk's records, or a copied struct to_loop */
    size_t size;
    uint8_t head[FEED_HEAD_BYTES_MAX];
    size_t head_size;
};

struct world {
    uint64_t seed;
    struct rng rng;
    uint64_t now_ms;
    uint64_t epoch_ms; /* the wall clock at the start */
    uint32_t n, n_liars;
    struct hash chain;
    struct node nodes[NODES_MAX];
    uint64_t trouble_ms[NODES_MAX][NODES_MAX]; /* something went wrong between them until then */
    uint64_t arrives_ms[NODES_MAX][NODES_MAX]; /* the last message: a connection keeps order */
    uint64_t cut_until_ms[NODES_MAX][NODES_MAX];
    struct event **events; /* a heap, the next first */
    uint32_t n_events, n_events_max;
    uint64_t n_order;
    struct exchange_actions actions;
    bool is_tracing;
    char failure[256]; /* empty: none */
};

void world_init(struct world *world, uint64_t seed, bool is_tracing);
void world_release(struct world *world);
/* Runs until then, or until a check fails. */
void world_run(struct world *world, uint64_t until_ms);

struct event *world_add(struct world *world, enum happening kind, uint64_t at_ms, uint32_t node);
void world_send(struct world *world, struct node *from, uint32_t to, struct span frame,
                uint64_t delay_ms);
void world_note_trouble(struct world *world, uint32_t a, uint32_t b, uint64_t until_ms);
struct span world_text(const char *text);
__attribute__((format(printf, 2, 3))) void world_fail(struct world *world, const char *format, ...);

/* act.c: one input for a node's core, and what follows from it. */
void node_step(struct world *world, struct node *node, struct exchange_input *input);
void node_start(struct world *world, struct node *node);
void node_stop(struct node *node);
/* Records behind the feed's edge, which stands there already, and their head. */
void node_write(struct world *world, struct node *node, const struct feed *feed,
                struct span records, struct span head);
void node_on_event(struct world *world, struct node *node, const struct event *event);

/* observe.c: some new observations of this node; two histories of a liar, before the first start.
 */
void node_observe(struct world *world, struct node *node);
/* False: not now. */
bool node_carry(struct world *world, struct node *node, struct span report);
void node_fork(struct world *world, const struct node *liar);

/* liar.c: the message as this node says it; 0: it says nothing. */
size_t liar_frame(struct world *world, const struct node *node, struct wire_message *message,
                  uint8_t *out, uint64_t *delay_ms);

const char *lie_text(enum lie lie);

/* check.c */
void check_accusation(struct world *world, const struct node *by, uint32_t whom,
                      enum strike_reason reason);
/* For reading. */
void check_print_feeds(const struct world *world);
bool check_is_equal(struct world *world);
bool check_is_fork(const struct world *world, const struct feed *feed);

#endif
