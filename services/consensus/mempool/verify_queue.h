/*
 * verify_queue - bundles that wait for a signature check, served in turn.
 *
 * Every origin has a queue of its own, and the queues take turns, so that a flood delays
 * mainly its sender. Validators, known clients and strangers take turns in the same way: a
 * stranger with many keys delays only other strangers. A turn is one bundle, but the validators'
 * is two for each of them: a node that took in more than it checks for the others would make all
 * queues grow, and every block wait in them.
 *
 * A validator passes on a flood with everything else, so some jobs go first within their origin's
 * queue (enum verify_rank). An origin that lies about them gains nothing over the others.
 *
 * A data structure without threads: verify_pool locks it. A job keeps its slot from put to
 * free, also while a thread works on it and until its result is drained.
 */
#ifndef APM2_VERIFY_QUEUE_H
#define APM2_VERIFY_QUEUE_H

#include "common/pure/base/ring.h"
#include "common/pure/event/bundle.h"
#include "services/consensus/mempool/body.h"
#include "services/consensus/mempool/mempool_share.h"

enum verify_class {
    VERIFY_VALIDATOR,
    VERIFY_CLIENT,   /* a bundle from this connection was accepted before */
    VERIFY_STRANGER, /* nothing is known in its favour yet */
    VERIFY_CLASSES,
};

enum verify_rank {
    VERIFY_LISTED,   /* by a block: before all else of its origin */
    VERIFY_EARLY,    /* its signer's only one, or offered by another: every second turn at least */
    VERIFY_ORDINARY, /* passes no older one, so a signer's bundles keep their order */
    VERIFY_RANKS,
};

struct verify_job {
    struct hash id; /* the bundle's: BLAKE2b-256 of its body */
    struct body *body;
    struct key origin; /* who sent it */
    struct key actor;  /* who signed it, as it says */
    enum verify_class from;
    bool is_listed; /* by a block */
    uint64_t tag;   /* the caller's, handed back as it is */
    /* Set by the check. */
    enum bundle_verdict verdict;
    struct bundle_view bundle; /* borrows from body */
};

struct verify_slot {
    struct verify_job job;
    uint32_t line;
    uint32_t signer;       /* slot in `signers` */
    enum verify_rank rank; /* VERIFY_RANKS: it does not wait */
    uint64_t number;       /* in the order of arrival */
};

struct verify_line {
    uint32_t ranks[VERIFY_RANKS]; /* rings of jobs */
    bool was_early;               /* its last job */
};

struct verify_queue {
    uint32_t jobs_max;
    struct verify_slot *slots;
    /* By slot: in its line, or among the free. Between take and free, they are the caller's. */
    struct ring_link *links;
    uint32_t n_touched; /* slots beyond were never used */
    uint32_t free;
    struct mempool_shares origins;    /* what each has between put and free */
    struct mempool_shares signers;    /* likewise, of each origin's signers */
    struct verify_line *lines;        /* by the origin's slot in `origins` */
    struct ring_link *line_links;     /* likewise */
    uint32_t classes[VERIFY_CLASSES]; /* rings of lines */
    uint32_t n_lines[VERIFY_CLASSES];
    uint32_t turn;   /* the class that is served ... */
    uint32_t n_left; /* ... for so many more jobs */
    uint32_t n_waiting;
    uint64_t n_put;
};

void verify_queue_init(struct verify_queue *queue, uint32_t jobs_max, const struct slot_seed *seed);
/* Drops the bodies of jobs that were not freed. */
void verify_queue_release(struct verify_queue *queue);

/* The job waits in its origin's line. There must be room: fewer than jobs_max jobs. */
uint32_t verify_queue_put(struct verify_queue *queue, const struct verify_job *job);
/* With which it would wait. */
enum verify_rank verify_queue_rank(const struct verify_queue *queue, const struct verify_job *job);
/* Left alone: one that has this rank or a better one, or does not wait any more. */
void verify_queue_hurry(struct verify_queue *queue, uint32_t slot, enum verify_rank rank);
/* The next whose turn it is. Some job must wait. */
uint32_t verify_queue_take(struct verify_queue *queue);
void verify_queue_free(struct verify_queue *queue, uint32_t slot);

#endif
