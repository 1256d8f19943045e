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
/* Waits until all honest nodes have all that was stored, and show the model's values. Nobody may be
 * writing. */
void audits_await_agreement(uint64_t until_us);
/* The same, and then until an anchor has all of it. */
void audits_finish(uint64_t until_us);
/* Compares a list of the shared ids with the model's values for that node, or for any honest one if
 * `site` is nullptr. They can differ even in agreement, because a node shows its own unconfirmed
 * reports. Returns a difference, or nullptr. */
const char *audits_compare(const struct site *site, const json_t *values);

#endif
