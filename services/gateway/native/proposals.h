/*
 * proposals - the changes of the cluster that wait for T0 keys or validators.
 *
 * Proposals are no part of the replicated state. A node shows them only on its local sockets, so
 * the list is one node's word. A thread reads it and checks its signatures outside the loop. A
 * caller's requests share one such thread, and its result for a second.
 */
#ifndef APM2_NATIVE_PROPOSALS_H
#define APM2_NATIVE_PROPOSALS_H

#include "common/platform/os/blocking_call.h"
#include "services/gateway/native/job.h"

/* Zeroed: nothing was read yet. Times are clock_mono_ms. */
struct proposal_reader {
    struct caller *caller;
    struct blocking_call *call; /* nullptr: no thread runs */
    struct proposal_work *work; /* belongs to the call */
    uint64_t deadline_ms;
    struct timer timer;

    uint64_t read_ms;
    json_t *proposals; /* nullptr: the last attempt has failed */
    struct apm2_error_detail why;
};

void proposal_reader_stop(struct proposal_reader *reader);

#endif
