/*
 * observation_proof - shows an outsider that entries were in the anchored state of the
 * observations.
 *
 * The file has the proof of the anchor's record, and for each entry a Merkle path within its bucket
 * and one from the bucket to the anchor's `state`.
 */
#ifndef APM2_PROOF_OBSERVATION_PROOF_H
#define APM2_PROOF_OBSERVATION_PROOF_H

#include "common/platform/proof/proof.h"

#define OBSERVATION_PROOF_FORMAT "apm2-observation-proof/1"

/* The file's text, from that of the record's proof. Free it with free(). */
char *observation_proof_text(const char *anchor, json_t *entries);
/* Takes the report about the member "anchor" of the file, and returns that about the whole. */
json_t *observation_proof_report(const json_t *file, json_t *of_anchor);

#endif
