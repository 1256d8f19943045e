/*
 * metric_changes - a dump that leaves out what its reader has already.
 *
 * Most families are the same from one second to the next, and printing and parsing them is the
 * largest periodic work of an idle node. The registry remembers only its last dump. A reader that
 * has missed that one gets everything, so a lost answer or a restart leaves no stale value.
 */
#ifndef APM2_METRIC_CHANGES_H
#define APM2_METRIC_CHANGES_H

#include "common/platform/metric/metric.h"

/* As metrics_dump, with a "serial" for the dump. If `since` is the serial of the last one, this
 * dump says "partial": true, and has no names and only the families that have changed.
 * metrics_load then keeps the rest. For one thread only. */
void metrics_dump_changes(struct metrics *metrics, uint64_t since, struct buf *ret_json);

/* Of the dump that was loaded last; 0: it had none. */
uint64_t metrics_loaded_serial(const struct metrics *mirror);

#endif
