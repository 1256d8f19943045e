/*
 * agreed_answer - the one answer that is made of those of the validators that agree on a fact.
 *
 * A detail has the value that f + 1 of them state, or else the one that vouched.h chooses. What is
 * no number, and is stated by fewer, is left out.
 */
#ifndef APM2_LIBAPM2_AGREED_ANSWER_H
#define APM2_LIBAPM2_AGREED_ANSWER_H

#include "services/libapm2/apm2.h"
#include "services/libapm2/confirm/read_rules.h"

struct agreed_answer {
    struct apm2_error_detail refusal; /* its error is empty: there is none */
    char *text;                       /* JSON: the answer, or {"message", "hint"} */
    struct wire_page page;            /* of a question for one; borrows from `page_bytes` */
    uint8_t *page_bytes;
    struct wire_position_reply position; /* of a question for one */
};

struct agreeing {
    struct statement statements[VALIDATORS_MAX];
    const struct answer_digest *digests[VALIDATORS_MAX];
    uint32_t n, n_needed;
};

struct agreed_answer agreed_answer_of(const struct read_context *context,
                                      const struct agreeing *agreeing);
void agreed_answer_release(struct agreed_answer *agreed);

#endif
