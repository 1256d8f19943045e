/*
 * proposals - the changes of the cluster that wait for T0 keys or validators.
 *
 * Proposals are no part of the replicated state. A node shows them only on its local sockets, and
 * only the `apm2` command can judge them, so the gateway runs `apm2 governance list`. That is one
 * node's word. A caller's requests share one process, and its result for a second.
 */
#ifndef APM2_NATIVE_PROPOSALS_H
#define APM2_NATIVE_PROPOSALS_H

#include <sys/types.h>

#include "services/gateway/native/job.h"

/* Zeroed: nothing was read yet. Times are clock_mono_ms. */
struct proposal_reader {
    struct caller *caller;
    pid_t process; /* 0: none runs */
    int output_fd;
    struct buf output;
    uint64_t deadline_ms;
    struct timer timer;

    uint64_t read_ms;
    json_t *proposals; /* NULL: the last attempt has failed */
    struct apm2_error_detail why;
};

void proposal_reader_stop(struct proposal_reader *reader);

#endif
