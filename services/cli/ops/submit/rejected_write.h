/*
 * rejected_write - reports why the cluster has rejected a write, whichever command made it.
 *
 * The words and the advice are those of common/pure/event/rejection.h. Where a limit or the version
 * of the rules is the cause, a node is asked for the numbers.
 */
#ifndef APM2_CLI_REJECTED_WRITE_H
#define APM2_CLI_REJECTED_WRITE_H

#include "common/pure/event/event.h"
#include "services/cli/ops/submit/submitter.h"

struct rejected_write {
    struct rejection rejection;
    const char *text;     /* the library's sentence; nullptr: the outcome's own */
    enum event_type type; /* EVENT_NONE for a step */
    const char *space;    /* nullptr: the kernel's */
    /* With these two, a node can be asked. */
    const struct target *target;
    const uint8_t *actor; /* the signer's public key */
};

/* Fills the error, and returns its err. */
enum apm_err rejected_write_report(const struct rejected_write *write,
                                   struct command_error *ret_error);

/* Why its first event was not applied, as a part of a sentence. */
const char *batch_cause(const struct batch *batch);

#endif
