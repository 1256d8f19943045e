/*
 * proof_fetch - gets a proof from the validators, and verifies its text before it is handed out.
 *
 * Normally f + 1 validators agree on the claim. The evidence is then a quorum's certificate if one
 * of them has a small one of the present epoch, and otherwise their signatures. If fewer than f + 1
 * have a record, a certificate of any size and epoch from one of them will do, since it does not
 * rest on that node's word. All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_PROOF_FETCH_H
#define APM2_LIBAPM2_PROOF_FETCH_H

#include "services/libapm2/confirm/proof_witness.h"

struct proof_fetch;

struct proof_fetch *proof_fetch_new(const struct proof_question *question, bool wants_content,
                                    uint64_t timeout_ms);
/* nullptr is fine. */
void proof_fetch_free(struct proof_fetch **fetch);

enum proof_fetch_state { PROOF_FETCH_OPEN, PROOF_FETCH_DONE, PROOF_FETCH_REFUSED };

/* For each step of the question's owner. DONE: *ret_text is the file, to be freed with free(). */
enum proof_fetch_state proof_fetch_step(struct proof_fetch *fetch, uint64_t now_ms,
                                        char **ret_text);

/* Why it was refused, or is still open. */
void proof_fetch_explain(const struct proof_fetch *fetch, struct apm2_error_detail *ret_detail);

#endif
