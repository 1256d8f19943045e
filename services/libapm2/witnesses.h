/*
 * witnesses - the seats of a panel while they are asked one question.
 *
 * Sends the question to each seat that is called, repeats it after a failure, and keeps each seat's
 * newest statement. All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_WITNESSES_H
#define APM2_LIBAPM2_WITNESSES_H

#include "services/libapm2/finding.h"
#include "services/libapm2/request.h"

struct witness {
    struct request *question; /* under way */
    struct request *said;
    uint64_t ask_ms; /* CLOCK_NEVER: it is not to be asked */
    uint32_t n_failures;
    bool is_examined; /* its testimony is that of `said` */
};

/* Sets of seats are one bit each. */
struct witnesses {
    struct task *owner;
    struct read_context context;
    const char *verb, *args;
    const char *digest_args; /* for all but the senders; NULL: `args` */
    uint64_t senders;

    struct panel_shape shape;
    struct witness *all;
    struct testimony *testimonies;
    uint64_t called;      /* at least once */
    uint64_t reached;     /* a question has left for it */
    uint64_t failing;     /* its last question was lost, or put off */
    uint64_t not_current; /* it was put off for this reason */
    uint64_t ignorant;
    struct apm2_error_detail put_off; /* the last reason; empty: there was none */
};

/* For the present seats of the owner's engine. The fields before `shape` are the caller's. */
void witnesses_seat(struct witnesses *witnesses);
void witnesses_release(struct witnesses *witnesses);

/* Those that have no question under way are asked by the next witnesses_send. */
void witnesses_call(struct witnesses *witnesses, uint64_t seats, uint64_t now_ms);
void witnesses_send(struct witnesses *witnesses, uint64_t now_ms);
void witnesses_collect(struct witnesses *witnesses, uint64_t now_ms);
/* Drops all statements and questions. */
void witnesses_forget(struct witnesses *witnesses);

uint64_t witnesses_told(const struct witnesses *witnesses);
/* Have these answered with the very same JSON? */
bool witnesses_say_alike(const struct witnesses *witnesses, uint64_t seats);
/* Nobody is absent or overdue in it. Borrows until the next change. */
struct tally witnesses_examine(struct witnesses *witnesses);
/* The seats agree on a fact, or say alike. */
struct finding witnesses_finding(const struct witnesses *witnesses, uint64_t seats,
                                 uint32_t n_needed);

#endif
