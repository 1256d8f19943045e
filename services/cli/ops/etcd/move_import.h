/*
 * move_import - moves an etcd's data into a caller. etcd itself is only read.
 */
#ifndef APM2_CLI_MOVE_IMPORT_H
#define APM2_CLI_MOVE_IMPORT_H

#include "services/cli/ops/etcd/import_room.h"
#include "services/cli/ops/etcd/move.h"
#include "services/cli/ops/governance/decision.h"

/* The caller sets the move's request and margin, and the terms. */
struct import {
    struct move move;
    const struct decide_terms *terms; /* to propose higher revisions with; nullptr: it does not */
    struct import_room room;
    bool needs_raise;
};

/* What stands in its way is in the move's obstacles, and is no error. Close the move in any case.
 */
[[nodiscard]] enum apm_err move_import(struct import *import, struct command_error *ret_error);

struct import_raise {
    char text[48];
};
/* The assignment that lifts our revisions above etcd's, also after `n_ahead` more writes there. */
struct import_raise import_raise_for(const struct import *import, uint64_t n_ahead);

#endif
