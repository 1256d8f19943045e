/*
 * honest - tests/whole links the lies of false_*.c into all its nodes, and turns them off for most.
 */
#ifndef APM2_E2E_HONEST_H
#define APM2_E2E_HONEST_H

#include <stdlib.h>

#define HONEST_VARIABLE "HONEST_NODE"

static inline bool is_honest(void)
{
    return getenv(HONEST_VARIABLE) != nullptr;
}

#endif
