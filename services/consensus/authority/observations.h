/*
 * observations - the newest anchor of the observations, and who may report.
 *
 * Pure. Execution checks only who has signed an anchor, and that it follows the last one. Each
 * signer has computed the anchored state itself (services/anti-entropy/anchor).
 */
#ifndef APM2_AUTHORITY_OBSERVATIONS_H
#define APM2_AUTHORITY_OBSERVATIONS_H

#include "common/pure/observe/report.h"
#include "services/consensus/authority/authority.h"
#include "services/consensus/authority/codec.h"

/* A capability's leases_max allows each key below it this many bytes of observations. */
#define OBSERVATION_BYTES_PER_LEASE (2u * MIB)

struct act;

struct newest_anchor {
    uint64_t number; /* 0: there is none */
    uint64_t seq;    /* of its record in kernel */
    struct hash manifest;
    uint32_t size;
    uint8_t payload[EVENT_CUT_MAX + 256]; /* without the signatures */
};

const struct newest_anchor *observations_newest(const struct authority *authority);
/* True if enough validators, and no other keys, are among the signatures. */
bool observations_are_signed(const struct authority *authority,
                             const struct payload_ObservationsAnchored *anchor);
enum outcome observations_anchor(const struct act *act);
void observations_codec(struct codec *codec, struct authority *authority);

struct report_permit {
    bool is_allowed;
    struct wire_reported denied; /* otherwise the first item without a right */
    uint64_t quota;              /* in bytes; 0 if no capability sets one */
};
struct report_permit observations_permit(const struct authority *authority,
                                         const struct wire_signed_report *report, uint64_t time_ms);

#endif
