/*
 * native_caller - what the native API keeps for each caller.
 */
#ifndef APM2_NATIVE_CALLER_H
#define APM2_NATIVE_CALLER_H

#include "services/gateway/native/native.h"
#include "services/gateway/native/proposals.h"

struct native_caller {
    struct proposal_reader proposals;
    uint64_t present_bytes; /* of the lists with which its watches begin, until they are sent */
    char *openapi;          /* nullptr: not asked for yet. Printing it takes milliseconds. */
};

static inline struct native_caller *native_caller_of(const struct job *job)
{
    return caller_state(job->caller, &native_api);
}

#endif
