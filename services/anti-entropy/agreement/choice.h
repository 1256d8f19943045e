/*
 * choice - chooses the cut and the horizon that this node proposes for the next anchor.
 *
 * The cut normally includes all records that the node has. When a proposal fails because of one
 * author's records, that author is *blamed* (round.c), and the next proposals leave its records
 * out. A forked feed is an exception: the node first proposes its own branch, in case a quorum has
 * the same one. After more failures it proposes to close the feed, each time further before the
 * fork.
 */
#ifndef APM2_ANTI_ENTROPY_CHOICE_H
#define APM2_ANTI_ENTROPY_CHOICE_H

#include "services/anti-entropy/agreement/view.h"

/* Until its author has been blamed this often, a forked feed is proposed with this node's
 * branch. */
#define BLAME_BEFORE_CLOSING 3u
/* Once an author has been blamed this often, even its forked feeds are left out. */
#define BLAME_MAX 12u

/* The number of failed proposals that each author is blamed for. */
struct blame {
    struct blamed_author {
        uint64_t author; /* its hash64; 0: the slot is free */
        uint32_t n;
    } of[VALIDATORS_MAX];
};

uint32_t blame_count(const struct blame *blame, uint64_t author);
/* It does nothing if `author` is 0. */
void blame_add(struct blame *blame, uint64_t author);
/* Call it after each anchor. It clears the counts, except for authors that still have a fork and
 * are below BLAME_MAX. */
void blame_note_anchor(struct blame *blame, const struct anchor_view *view);

/* This struct is large, so allocate it, zeroed. */
struct cut_choice {
    uint32_t n;
    size_t n_bytes;
    struct chosen_feed {
        bool is_chosen;
        uint32_t rank; /* among its author's feeds with new records */
        uint64_t flags;
        uint64_t size_max;   /* with ANCHORED_CLOSED: close at the last head up to this size */
    } feeds[VIEW_FEEDS_MAX]; /* in the order of the view */
};

void choice_of_cut(const struct anchor_view *view, const struct blame *blame,
                   struct cut_choice *choice);
/* True if this node has too many feeds, and an anchor would help it to retire some. */
bool choice_may_retire(const struct anchor_view *view);

enum horizon_aim {
    HORIZON_BY_ALL, /* move it as far as is allowed if all validators sign */
    /* Move it as far as is allowed if a quorum signs. */
    HORIZON_BY_QUORUM,
    HORIZON_STAYS,
};

struct horizon_choice {
    uint64_t ms;
    bool is_unanimous; /* all validators have to sign it */
};

struct horizon_choice choice_of_horizon(struct horizon_facts facts, enum horizon_aim aim);

#endif
