/*
 * proof_content - what a proof's content reveals beyond its claim.
 */
#ifndef APM2_PROOF_CONTENT_H
#define APM2_PROOF_CONTENT_H

#include <jansson.h>

/* The content of a record's proof is its whole bundle. Returns a new array with the "type" and the
 * "resource" of each event there beside the proven one. The acts of one decision of T0 belong
 * together, and are left out. */
json_t *proof_other_events(const char *text);

#endif
