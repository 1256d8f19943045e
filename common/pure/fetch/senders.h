/*
 * senders - the peers from which large frames are arriving (inflow.h).
 */
#ifndef APM2_SENDERS_H
#define APM2_SENDERS_H

#include <stdint.h>

/* No answer is waited for longer, because a liar could fill the line with other frames. An honest
 * peer needs less at 125 kbit/s. */
#define SENDER_MAX_MS 180000u

/* A bit for each peer. */
struct senders {
    uint64_t all;
    uint64_t delivering; /* no other peer has lately been much faster than these */
};

#endif
