/*
 * nodes - checks of what nodes sign, report and store.
 */
#ifndef APM2_WHOLE_NODES_H
#define APM2_WHOLE_NODES_H

#include "common/platform/os/log.h"
#include "common/pure/wire/wire.h"

/* A node sends this to its monitor. */
void check_report(const struct wire_report *report);

/* A node logs `peer_struck` with these fields. */
void check_strike(const struct log_field *fields);

/* Runs every few seconds, and at the end. */
void check_databases(void);

/* A client is told that this record is pruned. */
void check_pruned(uint32_t space, uint64_t seq);

#endif
