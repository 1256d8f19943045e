/*
 * feeds - every feed that this node knows, and how much of it is here.
 *
 * A table in order of ids, filled from the store at the start. A feed moves in two steps: its
 * `edge` when a batch is handed to the store, its `durable` position when the store has
 * written it. Peers are told durable positions only. Pure. A feed stays where it is
 * until an anchor retires it. Limits: FEEDS_MAX, FEEDS_PER_AUTHOR_MAX of one author.
 */
#ifndef APM2_ANTI_ENTROPY_FEEDS_H
#define APM2_ANTI_ENTROPY_FEEDS_H

#include "common/pure/feed/feed.h"
#include "common/pure/feed/feed_share.h"

#define FEEDS_MAX 4096u
#define FEEDS_PER_AUTHOR_MAX 256u
/* With more than these an author begins no new feed in the place of another: the other half is for
 * namespaces. */
#define FEEDS_RENEWED_MAX (FEEDS_PER_AUTHOR_MAX / 2)
/* A wrong clock hides observations, so that reason counts for longer. */
#define FEEDS_RECLOCKED_MAX (FEEDS_PER_AUTHOR_MAX - 32u)

struct batch;

struct feed {
    struct hash id;
    char space[ID_BYTES_MAX + 1];
    char author[ID_BYTES_MAX + 1];
    uint64_t incarnation;
    bool is_own;          /* this node writes it: no other, and only the newest of its space */
    bool is_beyond_share; /* no more of it is fetched */
    bool is_damaged;      /* its stored edge is not its head's: no record can be judged by it */
    bool is_asked;        /* a peer has been asked for records of it */
    uint32_t asked_of;    /* which */
    struct batch *moving; /* of an own one: on its way to the store; the caller's */
    struct feed_edge edge;
    uint64_t bytes;               /* that its records up to the edge take up (feed_room) */
    struct feed_position durable; /* root and size as stored */
    uint64_t durable_hlc;
    uint64_t shown_size;  /* of the last head of a peer that covered all that was here */
    uint64_t shown_ms;    /* when that came */
    uint64_t loaded_size; /* at the start */
    uint64_t peer_sizes[VALIDATORS_MAX]; /* how much of it each peer has said that it stores */
    uint64_t resumed_hlc; /* of an own one: in the first head signed since then; 0: none yet */
    uint8_t head[FEED_HEAD_BYTES_MAX];
    size_t head_size;
    uint8_t edge_head[FEED_HEAD_BYTES_MAX]; /* of the last chunk, which need not be durable yet */
    size_t edge_head_size;
    struct feed_edge anchored; /* empty unless the records here are known to continue it */
    struct feed_edge floor;    /* records up to here are not served */
    uint64_t closed_at;        /* its last size plus one; 0: it is open */
    uint64_t mend_until;       /* up to here, rows are stored already, and some are damaged */
    bool is_oldest;            /* earlier feeds of its author and namespace are retired */
    bool is_frozen;            /* nothing is fetched, because it is about to be set back */
};

struct feeds {
    struct feed *by_id[FEEDS_MAX]; /* ascending; into `slots` */
    uint32_t n;
    struct feed slots[FEEDS_MAX]; /* a free one has no author */
    /* Durable positions in the same order, brought up to date by feeds_positions. */
    struct feed_position positions[FEEDS_MAX];
    bool are_positions_stale;
    /* What validators use of their telemetry shares beside the history in these feeds. */
    struct author_load {
        char author[ID_BYTES_MAX + 1];
        uint64_t retired_bytes; /* history of retired feeds */
        uint64_t state_bytes;   /* entries of the merged state */
    } loads[VALIDATORS_MAX];
};

/* A feed as stored. */
struct stored_feed {
    struct feed_name name;
    struct feed_edge edge;
    struct span head;
    uint64_t fork_at;
    uint64_t bytes;
    struct feed_edge floor;
    bool is_closed;
};

/* At the start, in any order. `self` is this node's name. nullptr: more than the limits allow. */
struct feed *feeds_load(struct feeds *feeds, const struct stored_feed *stored, struct span self);

struct feed *feeds_find(const struct feeds *feeds, const struct hash *id);
/* For one more feed of this author. */
bool feeds_have_room(const struct feeds *feeds, struct span author);
/* The feed of that name: known, or new and empty. nullptr: too many, or no room. */
struct feed *feeds_add(struct feeds *feeds, const struct feed_name *name);
/* The same beyond its author's limit, for one that is stored or anchored. */
struct feed *feeds_insert(struct feeds *feeds, const struct feed_name *name);
/* This node's own feed of a namespace; nullptr: none yet. */
struct feed *feeds_own(const struct feeds *feeds, struct span space);
struct feed_name feed_name_of(const struct feed *feed);

/* How many this author has. */
uint32_t feeds_of(const struct feeds *feeds, struct span author);
/* That of a new feed: the given one, or above those that its author has in the namespace. */
uint64_t feeds_next_incarnation(const struct feeds *feeds, const struct feed_name *name);

/* What an author's feeds take up of one of its shares. */
uint64_t feeds_share_used(const struct feeds *feeds, struct span author, enum feed_share share);

struct author_load feeds_load_of(const struct feeds *feeds, struct span author);

/* What records take up of their author's share: their bytes, and the rows and index entries around
 * them and around their head, which are the larger part if records are small. */
uint64_t feed_room(uint64_t n_bytes, uint32_t n_records);

/* Durable positions of a namespace (empty: of all) after an id. Returns how many; ret_positions
 * has room for FEEDS_MAX. */
struct feeds_page {
    struct span space;
    struct hash after;
};
uint32_t feeds_collect(const struct feeds *feeds, const struct feeds_page *page,
                       struct feed_position *ret_positions);

/* What is durable here. Feeds without a record are left out. */
const struct feed_position *feeds_positions(struct feeds *feeds, uint32_t *ret_n);

/* The store has it: `edge` is durable, under this head. */
void feed_settle(struct feeds *feeds, struct feed *feed, const struct feed_edge *edge,
                 struct span head);
/* What was stored of it is lost here, and is fetched again. If it is this node's own, the next
 * observation begins another one. */
void feed_forget(struct feeds *feeds, struct feed *feed);
/* The same from this edge on, which `head` covers. */
void feed_set_back(struct feeds *feeds, struct feed *feed, const struct feed_edge *edge,
                   struct span head);
bool feeds_is_retired(const struct feeds *feeds, const struct feed_name *name);
void feeds_remove(struct feeds *feeds, struct feed *feed);
/* Its author signed two roots of this size. Nothing beyond it is requested any more, so if it is
 * this node's own, the next observation begins another one. */
void feed_mark_fork(struct feeds *feeds, struct feed *feed, uint64_t size);

#endif
