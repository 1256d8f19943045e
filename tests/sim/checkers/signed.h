/*
 * signed - checks what a key signs against all that it has signed (I1, I3). Both simulators use it.
 */
#ifndef APM2_SIM_SIGNED_H
#define APM2_SIM_SIGNED_H

#include "services/consensus/core/safety.h"
#include "tests/sim/world/map.h"

enum signed_fault { SIGNED_LAWFULLY, SIGNED_TWICE, SIGNED_AFTER_TIMEOUT };

/* {0, 0} for a statement that belongs to no term. */
struct term signed_term(const struct intent *intent);

/* `timed_out` is the newest term of which this signer has timed out, and is kept up to date. */
enum signed_fault signed_note(struct map *signatures, uint64_t signer, struct term *timed_out,
                              const struct intent *intent);

#endif
