/*
 * observations - the newest anchor of the observations, and who may report.
 *
 * Pure. Execution checks only who has signed an anchor, and that it follows the last one. Each
 * signer has computed the anchored state itself (services/anti-entropy/anchor).
 */
#ifndef APM2_AUTHORITY_OBSERVATIONS_H
#define APM2_AUTHORITY_OBSERVATIONS_H

#include "common/pure/observe/report.h"
#include "common/pure/observe/claim.h"
#include "common/pure/observe/space_set.h"
#include "services/consensus/authority/authority.h"
#include "services/consensus/authority/base/codec.h"

/* A capability's leases_max allows this many bytes of observations for each lease. */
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

struct joint_spaces observations_joint_spaces(const struct authority *authority);

/* The key whose capabilities decide about a report from another validator's feed. That is the
 * successor of a key which its owner has replaced just after signing, and otherwise the key itself.
 */
struct key observations_entitled_key(const struct authority *authority,
                                     const struct wire_signed_report *report, uint64_t time_ms);

struct report_permit {
    bool is_allowed;
    struct wire_reported denied; /* otherwise the first item without a right */
    uint64_t quota;              /* in bytes; 0 if no capability sets one */
};
struct report_permit observations_permit(const struct authority *authority,
                                         const struct wire_signed_report *report, uint64_t time_ms);

/* Under the rules 5: one way to pay for a report. The accounts are the capabilities that allow its
 * items, and their ancestors, as far as they have a quota or are a root's child. A root is an
 * account only for its own reports. */
struct report_payer {
    struct key origin;
    uint32_t n;
    uint32_t slots[CLAIM_ACCOUNTS_MAX]; /* by ascending number */
};

#define REPORT_PAYERS_MAX 8u
#define REPORT_PAYER_BYTES_MAX (2u * KIB)

/* For an allowed report. The first payer uses the oldest capabilities, and each further one the
 * next newer ones, so a gift displaces nothing. Returns their number, which is 0 if the report
 * needs more than CLAIM_ACCOUNTS_MAX accounts. */
uint32_t observations_payers(const struct authority *authority,
                             const struct wire_signed_report *report, uint64_t time_ms,
                             struct report_payer ret_payers[REPORT_PAYERS_MAX]);
/* A report_payer record. */
struct span observations_payer_encode(const struct authority *authority, const struct key *key,
                                      const struct report_payer *payer,
                                      uint8_t out[REPORT_PAYER_BYTES_MAX]);
/* Makes another validator's claim one that this ledger supports. It keeps its accounts only if all
 * of them stand above the actor. Returns false if the key is not remembered. */
bool observations_correct_claim(const struct authority *authority, struct span space,
                                struct wire_author_claim *claim);

#endif
