/*
 * catch_up - which blocks this node's consensus lacks, and what to offer it.
 *
 * Pure, in steps like exchange.h: one input gives an ordered list of actions.
 *
 * From time to time consensus is asked for its height. While the gap is wide (planner.h), ranges
 * are requested from all peers at once (sources.h), checked (range_check.h) and offered to
 * consensus in order, one at a time; its reply is the credit for the next. If it refuses a range,
 * or a range never comes, the peer gets a strike and another one is asked.
 *
 * The ranges themselves stay with the caller: CATCH_UP_SLOTS places, each needed as long as its
 * slot is READY. Limits: RANGE_ASKED in a range.
 */
#ifndef APM2_ANTI_ENTROPY_CATCH_UP_H
#define APM2_ANTI_ENTROPY_CATCH_UP_H

#include "common/pure/cert/cert.h"
#include "common/pure/fetch/planner.h"

#define CATCH_UP_SLOTS 12u
/* Between two beats. Consensus takes a longer silence for our absence (planner.c). */
#define CATCH_UP_REST_MS 1000u

/* ---- what comes in ---- */

enum catch_up_input_kind {
    CATCH_UP_TICK,    /* nothing but the time: due at catch_up_deadline_ms */
    CATCH_UP_HEARD,   /* any message of peer `from` */
    CATCH_UP_RANGE,   /* blocks from peer `from` */
    CATCH_UP_PRUNED,  /* peer `from` does not have them any more */
    CATCH_UP_UNSENT,  /* a request to `from` did not leave: not connected */
    CATCH_UP_REPLY,   /* of consensus */
    CATCH_UP_UNASKED, /* consensus cannot be asked */
};

struct catch_up_input {
    enum catch_up_input_kind kind;
    uint64_t now_ms; /* monotonic */
    uint32_t from;
    union {
        const struct wire_range *range;
        const struct wire_pruned *pruned;
        uint64_t unsent; /* the request's number */
        struct {
            uint64_t request;
            bool is_busy;    /* it had no time for the range: offer it again */
            bool is_refused; /* it found a lie in it */
            uint64_t committed, tip;
            uint64_t beat_ms; /* the next question, if the chain is at rest; 0: the usual time */
        } reply;
    };
};

/* ---- what goes out ---- */

enum catch_up_action_kind {
    CATCH_UP_DO_REQUEST, /* `request` to `peer` */
    CATCH_UP_DO_KEEP,    /* the range of this input, in place `slot` */
    CATCH_UP_DO_ASK,     /* consensus, with the range in place `slot`; CATCH_UP_SLOTS: with none */
    CATCH_UP_DO_ACCUSE,  /* `peer` got a strike */
    CATCH_UP_DO_SAY,     /* it has begun, or ended: is_active says which */
};

struct catch_up_action {
    enum catch_up_action_kind kind;
    uint32_t peer; /* ASK: whose range it is */
    uint32_t slot;
    union {
        struct wire_range_request request;
        uint64_t question; /* ASK: its number */
        struct {
            enum strike_reason reason;
            const char *what;
        } accuse;
    };
};

/* Overdue requests beyond VALIDATORS_MAX wait for the next step. */
#define CATCH_UP_ACTIONS_MAX (VALIDATORS_MAX + CATCH_UP_SLOTS + 2u)

struct catch_up_actions {
    uint32_t n;
    struct catch_up_action list[CATCH_UP_ACTIONS_MAX];
};

/* ---- state ---- */

enum slot_state { SLOT_FREE, SLOT_WANTED, SLOT_ASKED, SLOT_READY };

/* Blocks from..to. */
struct slot {
    enum slot_state state;
    uint64_t from;
    uint64_t to;
    uint32_t peer; /* READY: whose answer it is */
    uint64_t last; /* READY: the last block that came */
};

struct catch_up_config {
    const struct validator_set *set; /* borrowed */
    struct strikes *strikes;         /* borrowed: those of the exchange */
    uint32_t self;                   /* may stand behind the others: not a validator */
    uint32_t n;
};

struct catch_up {
    struct catch_up_config config;
    bool is_active;
    bool is_asking;    /* consensus has not replied yet */
    uint64_t question; /* its request */
    uint64_t asked_ms;
    uint64_t poll_ms; /* the next question to it */
    uint32_t offered; /* the slot under way there; CATCH_UP_SLOTS: none */
    uint64_t committed;
    uint64_t tip;
    uint64_t planned; /* blocks up to here have a slot */
    struct slot slots[CATCH_UP_SLOTS];
    struct sources sources; /* a peer counts as heard from its first message on */
    bool is_line_slow;      /* this catching up is left to consensus */
    uint64_t received_bytes, answered_ms;
    uint64_t started_ms, started_height, bytes; /* of the run */
    uint64_t n_overdue;                         /* answers that were late, or did not come */
    struct catch_up_last {
        uint64_t blocks, bytes, took_ms;
    } last;
    /* Of one step. */
    uint64_t now_ms;
    struct catch_up_actions *actions;
};

/* On zeros. */
void catch_up_init(struct catch_up *run, const struct catch_up_config *config);

/* So many validators there are now; the others kept their numbers. */
void catch_up_follow(struct catch_up *run, uint32_t n);

void catch_up_step(struct catch_up *run, const struct catch_up_input *input,
                   struct catch_up_actions *ret_actions);

/* When the next TICK is due. */
uint64_t catch_up_deadline_ms(const struct catch_up *run);

#endif
