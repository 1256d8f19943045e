/*
 * report_build - a program's report as the record that is signed. Needs no lock.
 */
#ifndef APM2_OBSERVE_REPORT_BUILD_H
#define APM2_OBSERVE_REPORT_BUILD_H

#include "common/platform/os/buf.h"
#include "common/pure/observe/report.h"
#include "services/libapm2/apm2_observe.h"

struct built_report {
    struct buf items; /* as bins */
    uint32_t n;
    bool removes;
};

/* Release `items` also after a failure. */
bool report_build(const struct apm2_report *report, struct built_report *ret_built,
                  struct apm2_error_detail *ret_detail);
/* With a zero signature. `head` has the actor, the stamp, a random writer and the default
 * namespace. Release ret_bytes also after a failure. */
bool report_assemble(const struct apm2_report *report, const struct built_report *built,
                     struct wire_signed_report head, struct buf *ret_bytes,
                     struct apm2_error_detail *ret_detail);

#endif
