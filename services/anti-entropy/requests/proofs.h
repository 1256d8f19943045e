/*
 * proofs - the queries that wait for an anchor: an operator's call for one, and proofs of values.
 */
#ifndef APM2_ANTI_ENTROPY_PROOFS_H
#define APM2_ANTI_ENTROPY_PROOFS_H

#include "services/anti-entropy/requests/reading.h"

enum apm_err lookup_anchor(struct reading *reading);
enum apm_err lookup_proof(struct reading *reading);

#endif
