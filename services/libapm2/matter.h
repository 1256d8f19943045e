/*
 * matter - something that a panel was asked, until enough of its nodes agree about it.
 *
 * One thread at a time. Times are clock_mono_ms.
 */
#ifndef APM2_LIBAPM2_MATTER_H
#define APM2_LIBAPM2_MATTER_H

#include "common/platform/os/clock.h"
#include "services/libapm2/agenda.h"
#include "services/libapm2/apm2_internal.h"
#include "services/libapm2/list.h"
#include "services/libapm2/number_map.h"
#include "services/libapm2/opinion.h"
#include "services/libapm2/panel.h"

struct matter {
    struct number_entry request;
    struct list_link link;
    struct alarm alarm;
    uint64_t age_rank;          /* a newer matter has a higher one */
    struct apm2_bundle *bundle; /* NULL: a question, which one node's answer settles */
    uint64_t signed_ms;         /* as in struct panel_request */
    enum refusal_rule refusal_rule;
    uint64_t refusers;     /* one bit for each seat */
    struct hash *refusals; /* by seat */
    bool is_shown_early;   /* as in struct panel_request */
    uint64_t shown;        /* the seats that got it early, and have not answered */
    bool is_spread;        /* others are asked, too */
    uint64_t
        spread_ms; /* when they are if the first does not tell more; CLOCK_NEVER: not for that */
    uint64_t round_ms; /* CLOCK_NEVER: nobody has told anything */
    uint32_t n_rounds;
    uint32_t n_seats;
    struct opinion *opinions; /* by seat */
    uint64_t *ask_ms;         /* by seat: when to ask. CLOCK_NEVER: it is asked, or not needed */
    uint32_t *n_owed;         /* by seat: answers to a question */
};

/* Zeroed: there are none. */
struct matters {
    struct list all;
    struct number_map by_request;
    struct agenda agenda;
    uint64_t last_rank;
};

/* NULL: there is none. */
struct matter *matter_find(const struct matters *matters, uint64_t request);
struct matter *matter_add(struct matters *matters, uint32_t n_seats, uint64_t request);
/* NULL is fine. */
void matter_end(struct matters *matters, struct matter *matter);
void matters_end_all(struct matters *matters);

/* The other seats below `n_asked` are shown a bundle once it has an outcome, so that it costs them
 * no more than a look at its id. Earlier, they might take it for new, and pass it on once more. */
void matter_spread(struct matter *matter, uint32_t n_asked);
/* The exception for a crowd, which saves it a round trip. A short delay lets the first node pass
 * the bundle on before that. */
void matter_show_early(struct matter *matter, uint32_t n_asked);
/* Such a seat's reply settles nothing before the matter is spread, so that the first node is not
 * behind what its client knows. After a refusal, the seat is asked again at the usual time. */
void matter_hear_early(struct matter *matter, uint32_t seat, const struct apm2_reply *reply);

/* After one of its times has changed. */
void matter_schedule(struct matters *matters, struct matter *matter);
/* One whose time has come; schedule it again. NULL: there is none. */
struct matter *matter_take_due(struct matters *matters, uint64_t now_ms);

#endif
