/*
 * audits - compares the observations of each honest node with the model, during a run and at its
 * end.
 *
 * An anchored state is read from the node's database. A live state is listed over the node's local
 * socket whenever its feeds stand still, and has to be the model's for exactly the stored records.
 */
#ifndef APM2_WHOLE_AUDITS_H
#define APM2_WHOLE_AUDITS_H

#include "tests/whole/checkers/values.h"

void audits_start(void);
/* Waits until all honest nodes have all that was stored, and show the model's values. Returns the
 * view of one of them. Nobody may be writing. */
struct state_view audits_await_agreement(uint64_t until_us);
/* The same, and then until an anchor has all of it. */
void audits_finish(uint64_t until_us);

#endif
