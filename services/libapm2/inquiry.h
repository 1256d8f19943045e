/*
 * inquiry - one question, asked until f + 1 validators agree on the fact of its answer.
 *
 * It begins with f + 1 validators, those that agreed last time. If one of them fails, is slow or
 * differs, all are asked, and asked again. A validator that keeps contradicting the others is named
 * before the inquiry ends. An inquiry has no deadline; its owner is run when it has ended. All
 * functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_INQUIRY_H
#define APM2_LIBAPM2_INQUIRY_H

#include "services/libapm2/engine.h"
#include "services/libapm2/finding.h"

struct inquiry;

/* The texts are copied. */
struct inquiry_plan {
    const char *verb;
    const char *args;        /* NULL: none */
    const char *digest_args; /* not NULL: the answer is a page; a witness gets these */
    enum page_form form;
    enum row_table table;
    bool may_fall_short;     /* else it only ends with APM2_READ_CONFIRMED */
    bool may_end_unanswered; /* else it waits until some validator answers */
    bool asks_all;           /* from the start, and waits a moment for the last: to find a liar */
};

struct inquiry *inquiry_start(struct task *owner, const struct inquiry_plan *plan);
/* NULL is fine. */
void inquiry_free(struct inquiry **inquiry);

/* The owner's time is over. The inquiry ends now if the plan allows that; validators to which
 * nothing could be sent so far count as out of reach. */
void inquiry_hurry(struct inquiry *inquiry);

enum apm2_read_end inquiry_end(const struct inquiry *inquiry);
/* Of APM2_READ_CONFIRMED; of APM2_READ_TOO_FEW it is one node's word. The caller may take its text.
 */
struct finding *inquiry_finding(struct inquiry *inquiry);
/* Why nothing is confirmed. */
void inquiry_explain(const struct inquiry *inquiry, struct apm2_error_detail *ret_detail);

#endif
