/*
 * align - compares the stored feeds with the anchored ones, and tells the exchange which of them to
 * keep, to fetch again or to retire.
 */
#ifndef APM2_ANTI_ENTROPY_ALIGN_H
#define APM2_ANTI_ENTROPY_ALIGN_H

#include "services/anti-entropy/merged/merged.h"

/* Does nothing until `align_ms`. */
void align_feeds(struct merged_state *state);

#endif
