/*
 * proofs - the queries that wait for an anchor: an operator's call for one, and proofs of values.
 */
#ifndef APM2_ANTI_ENTROPY_PROOFS_H
#define APM2_ANTI_ENTROPY_PROOFS_H

#include "services/anti-entropy/requests/reading.h"

enum apm_err lookup_anchor(struct reading *reading);
/* Answers {"anchor", "seq", "entries"} for an id. "slot" selects one member of a set. The
 * answer may have "next", and the first page has the set's or counter's "size" if it is
 * anchored. With "anchor" the client has pages already, and no new anchor is called for. */
enum apm_err lookup_proof(struct reading *reading);

#endif
