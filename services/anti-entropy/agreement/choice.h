/*
 * choice - chooses the cut and the horizon that this node proposes for the next anchor.
 *
 * The cut normally includes all records that the node has. When a proposal fails because of one
 * author's records, round.c *blames* that author, and this node's further proposals for that anchor
 * leave the author's records out.
 *
 * A forked feed is an exception, because an anchor has to settle the fork. The node first proposes
 * its own branch, in case a quorum has the same one. After more failures it proposes to close the
 * feed, and each attempt closes it at an earlier record.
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
/* Counts one more failed proposal against the author. Does nothing if `author` is 0. */
void blame_add(struct blame *blame, uint64_t author);
/* Call this after each anchor. It clears the counts, except those below BLAME_MAX whose author
 * still has a fork that no anchor has settled. */
void blame_note_anchor(struct blame *blame, const struct anchor_view *view);

/* This struct is large, so allocate it, zeroed. */
struct cut_choice {
    uint32_t n;     /* the number of chosen feeds */
    size_t n_bytes; /* what they and the lists of joint namespaces take in the cut */
    struct chosen_feed {
        bool is_chosen;
        uint32_t rank;       /* feeds with a lower rank get room in the cut first */
        uint64_t flags;      /* enum anchored_flag */
        uint64_t size_max;   /* with ANCHORED_CLOSED: close at the last head up to this size */
    } feeds[VIEW_FEEDS_MAX]; /* in the order of the view */
};

void choice_of_cut(const struct anchor_view *view, const struct blame *blame,
                   struct cut_choice *choice);
/* True if this node has too many feeds, and an anchor would help it to retire some. */
bool choice_may_retire(const struct anchor_view *view);

/* How far a proposal tries to move the horizon. */
enum horizon_aim {
    HORIZON_BY_ALL,    /* as far as is allowed if all validators sign */
    HORIZON_BY_QUORUM, /* as far as is allowed if a quorum signs */
    HORIZON_STAYS,     /* not forward at all */
};

struct horizon_choice {
    uint64_t ms;
    bool is_unanimous; /* this horizon requires the signatures of all validators */
};

/* HORIZON_BY_ALL requires all signatures only if they allow a later horizon than a quorum's. */
struct horizon_choice choice_of_horizon(struct horizon_facts facts, enum horizon_aim aim);

#endif
