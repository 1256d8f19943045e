/*
 * verify_floor - where a verification begins, and what stands in for the pruned blocks below: the
 * floor's own rows, and the base.
 *
 * The checks return APM_OK, CORRUPT with a finding, or an error of the database.
 */
#ifndef APM2_VERIFY_FLOOR_H
#define APM2_VERIFY_FLOOR_H

#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/ledger/verify/verify_keep.h"

/* Where a walk stands that begins at an anchor, or at genesis. CORRUPT has no finding here: the
 * step names a proof of an earlier epoch that does not hold. */
[[nodiscard]] enum apm_err verify_origin(const struct verify_plan *plan,
                                         const struct anchor *anchor,
                                         struct walk_position *ret_position,
                                         struct epoch_step *ret_step,
                                         struct ledger_error *ret_error);

/* Reads the floor, and compares it with the rows of `committed` and `segment` that stay. */
[[nodiscard]] enum apm_err verify_floor(struct ledger_scan *scan, struct anchor *ret_floor,
                                        struct verify_finding *ret_finding,
                                        struct ledger_error *ret_error);

/* The certificate, the place in the chain and every piece. A pruned ledger must have a base. */
[[nodiscard]] enum apm_err verify_base(const struct genesis *genesis, struct ledger_scan *scan,
                                       uint64_t floor, struct verify_finding *ret_finding,
                                       struct ledger_error *ret_error);

bool verify_finding_is_of(const struct verify_finding *finding, const char *table);

/* How far the ledger with this finding is intact and proven; 0 if its floor or base is damaged. */
[[nodiscard]] enum apm_err verify_intact_height(struct ledger_scan *scan,
                                                const struct verify_finding *finding,
                                                uint64_t *ret_height,
                                                struct ledger_error *ret_error);

#endif
