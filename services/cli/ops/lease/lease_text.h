/*
 * lease_text - a lease in words: until when, and who holds it.
 */
#ifndef APM2_CLI_LEASE_TEXT_H
#define APM2_CLI_LEASE_TEXT_H

#include "services/libapm2/apm2.h"

#define LEASE_TIME_BYTES 80u

/* "2026-11-24T07:04:07Z (in 59 s)", by this machine's clock. */
void lease_time_text(uint64_t time_ms, char ret_text[LEASE_TIME_BYTES]);

#endif
