/*
 * arrival - how much has come over a connection, including the frame that is still arriving.
 */
#ifndef APM2_ARRIVAL_H
#define APM2_ARRIVAL_H

#include <stdint.h>

struct arrival {
    uint64_t received_bytes; /* since it was connected */
    uint64_t lacking_bytes;  /* of the frame that is arriving */
};

#endif
