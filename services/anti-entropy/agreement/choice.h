/*
 * choice - chooses the cut and the horizon that this node proposes.
 *
 * The cut has all records that are here, except those of authors that have made proposals fail.
 * Each such failure is a setback for the author. A forked feed is first proposed as it is here, and
 * after more setbacks it is closed further and further before its fork.
 */
#ifndef APM2_ANTI_ENTROPY_CHOICE_H
#define APM2_ANTI_ENTROPY_CHOICE_H

#include "services/anti-entropy/agreement/view.h"

/* So often a forked feed is proposed as it is here, in case a quorum has that branch. */
#define SETBACKS_OF_BRANCH 3u
/* After so many, a proposal leaves out all records of the author. */
#define SETBACKS_MAX 12u

struct setbacks {
    struct setback {
        uint64_t author; /* 0: the slot is free */
        uint32_t n;
    } of[VALIDATORS_MAX];
};

uint32_t setbacks_of(const struct setbacks *setbacks, uint64_t author);
/* Does nothing for the author 0. */
void setbacks_add(struct setbacks *setbacks, uint64_t author);
/* An anchor has been made. Setbacks outlast it only while their author's fork does. */
void setbacks_renew(struct setbacks *setbacks, const struct anchor_view *view);

/* Large: to be allocated as zeros. */
struct cut_choice {
    uint32_t n;
    size_t n_bytes;
    struct chosen_feed {
        bool is_chosen;
        uint32_t rank; /* among its author's feeds with news */
        uint64_t flags;
        uint64_t size_max;   /* with ANCHORED_CLOSED: it ends at the last head up to this size */
    } feeds[VIEW_FEEDS_MAX]; /* in the order of the view */
};

void choice_of_cut(const struct anchor_view *view, const struct setbacks *setbacks,
                   struct cut_choice *choice);
/* True if this node has too many feeds, and an anchor brings it closer to retiring some. */
bool choice_may_retire(const struct anchor_view *view);

enum horizon_aim {
    HORIZON_BY_ALL, /* as far as all validators together may move it */
    HORIZON_BY_QUORUM,
    HORIZON_STAYS,
};

struct horizon_choice {
    uint64_t ms;
    bool is_unanimous; /* all validators have to sign it */
};

struct horizon_choice choice_of_horizon(struct horizon_facts facts, enum horizon_aim aim);

#endif
