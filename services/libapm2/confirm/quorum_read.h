/*
 * quorum_read - one question, asked until f + 1 validators agree on the fact of its answer.
 *
 * It begins with f + 1 validators, which peer_table_best chooses. If one of them fails, is slow or
 * differs, all are asked, and asked again. A validator that keeps contradicting the others is named
 * before the quorum read ends. A quorum read has no deadline; its owner is run when it has ended.
 * All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_QUORUM_READ_H
#define APM2_LIBAPM2_QUORUM_READ_H

#include "services/libapm2/engine/engine.h"
#include "services/libapm2/confirm/agreed_answer.h"
#include "services/libapm2/engine/request.h"

struct quorum_read;

/* The texts are copied, except for those of `page`, which are borrowed until the read ends. */
struct quorum_read_plan {
    const char *verb;
    const char *args; /* nullptr: none */
    enum answer_form form;
    const struct wire_page_request *page; /* replaces `args`, unless the form is ANSWER_IN_JSON */
    enum row_table table;
    bool may_give_up;        /* else it only ends with APM2_READ_CONFIRMED */
    bool may_end_unanswered; /* else it waits until some validator answers */
    bool asks_all;           /* from the start, and waits a moment for the last: to find a liar */
};

struct quorum_read *quorum_read_start(struct task *owner, const struct quorum_read_plan *plan);
/* A request that a quorum read answers. Consumes `args`, which holds only valid text. */
struct request *quorum_request(struct task *owner, const char *verb, json_t *args);
/* The same for a small answer on which a lease depends. */
struct request *quorum_request_urgently(struct task *owner, const char *verb, json_t *args);
/* nullptr is fine. */
void quorum_read_free(struct quorum_read **quorum);

/* The owner's time is over. The quorum read ends now if the plan allows that; validators to which
 * nothing could be sent so far count as out of reach. */
void quorum_read_hurry(struct quorum_read *quorum);

enum apm2_read_end quorum_read_end(const struct quorum_read *quorum);
/* Of APM2_READ_CONFIRMED. The caller may take its text. */
struct agreed_answer *quorum_read_answer(struct quorum_read *quorum);
/* Why nothing is confirmed. */
void quorum_read_explain(const struct quorum_read *quorum, struct apm2_error_detail *ret_detail);

#endif
