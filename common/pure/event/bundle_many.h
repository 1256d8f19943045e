/*
 * bundle_many - bundle_check_events for several bundles at once.
 *
 * Pure. The verdicts are the same. The events of short bundles are hashed side by side
 * (hash_many.h), which takes about 130 KiB of stack.
 */
#ifndef APM2_BUNDLE_MANY_H
#define APM2_BUNDLE_MANY_H

#include "common/pure/event/bundle.h"

/* The bundles have been skimmed. */
void bundle_check_events_many(struct bundle_view *const *bundles, uint32_t n,
                              enum bundle_verdict *ret_verdicts);

#endif
