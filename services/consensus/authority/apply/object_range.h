/*
 * object_range - the compares of a transaction, and the ranges that it expects or deletes.
 *
 * Pure; private to the authority. No walk goes further than the edit's count, which is paid for.
 */
#ifndef APM2_OBJECT_RANGE_H
#define APM2_OBJECT_RANGE_H

#include "common/pure/object/object_edit.h"
#include "services/consensus/authority/state/state.h"

/* For an OBJECT_COMPARE or an OBJECT_EXPECT_RANGE: APPLIED if it holds, REVISION_MISMATCH if not,
 * or OBJECT_RANGE_EXCEEDED. */
enum outcome object_range_test(const struct act *act, const struct object_edit *edit);

/* Whether the signer may delete the range: APPLIED, OBJECT_RANGE_EXCEEDED, OBJECT_TYPED or
 * LEASE_NOT_HOLDER. */
enum outcome object_range_check_delete(const struct act *act, const struct object_edit *edit);

/* The ranges to be deleted, in the order of their starts. They may overlap. */
struct object_ranges {
    uint32_t n;
    struct name_range list[OBJECT_WRITES_MAX];
};

void object_ranges_add(struct object_ranges *ranges, const struct object_edit *edit);
bool object_ranges_have(const struct object_ranges *ranges, struct span name);
/* Calls object_set_counted once for each object in the ranges. */
void object_ranges_set_counted(const struct act *act, const struct object_ranges *ranges,
                               bool is_counted);
/* How many ObjectsRemoved records object_ranges_delete would derive now. */
uint32_t object_ranges_count_records(const struct act *act, const struct object_ranges *ranges);
void object_ranges_delete(const struct act *act, const struct object_ranges *ranges);

#endif
