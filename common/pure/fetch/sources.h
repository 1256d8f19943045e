/*
 * sources - which peer a node that catches up asks next, and how long it waits for the answer.
 *
 * Pure. Peers take turns, so that none sets the pace. The time of a request does not run while its
 * peer is delivering (inflow.h). After the *patience* without that, the request is late: the same
 * thing may be requested from another peer, and the late peer gets no new request until it has
 * answered or its request is lost. It is not lost while the peer is still sending, so a late answer
 * can be used.
 *
 * The patience follows the time that answers take to begin. A slow answer raises it only if no
 * later request was answered first, so a distant node does not take its peers for faulty, and a
 * slow peer does not pass for distance. Times are monotonic milliseconds; peers are places among
 * the validators.
 */
#ifndef APM2_SOURCES_H
#define APM2_SOURCES_H

#include "common/pure/fetch/inflow.h"
#include "common/pure/fetch/strikes.h"

#define SOURCE_NONE VALIDATORS_MAX
#define SOURCE_REQUESTS_MAX 3u
/* An excused request is lost after this long. */
#define SOURCE_EXCUSED_MS 1000u
/* A peer that had nothing to give is left alone for this long. */
#define SOURCE_PAUSE_MS 1000u
/* A peer is asked again for what it has pruned after this long: it may have imported a backup. */
#define SOURCE_FLOOR_MS 10000u

struct sources_limits {
    uint32_t per_peer; /* open requests; at most SOURCE_REQUESTS_MAX */
    uint32_t in_all;
    uint32_t at_least; /* not 0: only so many in all, and more only while answers are quick */
    uint64_t patience_min_ms, patience_max_ms;
    uint64_t lost_ms; /* a request is lost after this long, or when it is late if that is later */
    bool asks_silent; /* peers that are not heard take their turns, too */
};

struct sources_config {
    struct sources_limits limits;
    struct strikes *strikes; /* borrowed */
    uint32_t self;           /* may be above the others: not a validator */
    uint32_t n;
};

/* For the heights, or the pieces, from..to. */
struct source_request {
    uint64_t request; /* its number; 0: none */
    uint64_t from, to;
    uint64_t asked_ms;
    bool is_outline; /* the caller's */
    bool is_late;
    bool is_excused;                     /* if it does not come, the peer is not to blame */
    uint64_t arrived_bytes;              /* from the peer, until it was asked */
    uint64_t late_from_ms, lost_from_ms; /* when its two times began to run */
};

struct sources {
    struct sources_config config;
    uint64_t heard; /* a bit for each peer that can reach us */
    uint64_t left;  /* and for each that was outpaced lately */
    uint32_t next;  /* whose turn it is */
    uint64_t n_asked;
    uint32_t window; /* how many requests may be awaited now */
    uint64_t patience_ms;
    uint64_t overtaken_ms; /* a request of this time has been answered */
    struct source {
        struct source_request open[SOURCE_REQUESTS_MAX];
        uint64_t arrived_bytes;
        uint64_t pause_ms; /* not asked until then */
        uint64_t floor;    /* it says that it has no block up to here */
        uint64_t floor_ms; /* when it said so */
    } peers[VALIDATORS_MAX];
};

/* On zeros, or again when the peers have changed places: what is known of the link stays. */
void sources_init(struct sources *sources, const struct sources_config *config);
/* There are `n` validators now; the others kept their places. */
void sources_follow(struct sources *sources, uint32_t n);
/* Open requests to a peer that was not heard before are excused: it may have sent the answers while
 * it could not reach us. */
void sources_hear(struct sources *sources, uint64_t heard);
/* Holds the times of the requests whose answers may be arriving. Call it before sources_due. */
void sources_watch(struct sources *sources, const struct inflow *inflow);
void sources_pause(struct sources *sources, uint32_t peer, uint64_t now_ms);
/* Pruning is no misbehaviour: the peer is only not asked for these heights. */
void sources_note_floor(struct sources *sources, uint32_t peer, uint64_t floor, uint64_t now_ms);
/* The peers that have pruned this height, a bit each. */
uint64_t sources_pruned(const struct sources *sources, uint64_t height);

/* The next peer in turn that may be asked for `from` and what follows. A peer that was
 * outpaced is chosen only if no other can be, and so is one that is not heard, unless the limits
 * say otherwise. SOURCE_NONE: nobody now. */
uint32_t sources_choose(struct sources *sources, uint64_t from, uint64_t now_ms);
/* Returns the request's number. The peer is one that was just chosen, or has just answered. */
uint64_t sources_ask(struct sources *sources, uint32_t peer, const struct source_request *asked);
uint32_t sources_n_open(const struct sources *sources);
/* Of the open requests, those that are not late. */
uint32_t sources_n_awaited(const struct sources *sources);

/* False: there is no such request, or it is lost. */
bool sources_answered(struct sources *sources, uint32_t peer, uint64_t request, uint64_t now_ms,
                      struct source_request *ret_request);
/* The same for a request that did not leave, or was declined: it says nothing about the link. */
bool sources_take_back(struct sources *sources, uint32_t peer, uint64_t request,
                       struct source_request *ret_request);
/* Forgets all open requests, or those that are not late. */
void sources_drop(struct sources *sources);
void sources_drop_awaited(struct sources *sources);

enum source_due { SOURCE_NOT_DUE, SOURCE_LATE, SOURCE_LOST };

/* A request that has become late, or is lost and was removed. Each is reported once. */
enum source_due sources_due(struct sources *sources, uint64_t now_ms, uint32_t *ret_peer,
                            struct source_request *ret_request);
/* UINT64_MAX: no request is open. */
uint64_t sources_deadline_ms(const struct sources *sources);

#endif
