/*
 * report_build - a program's report as the record that is signed. Needs no lock.
 */
#ifndef APM2_OBSERVE_REPORT_BUILD_H
#define APM2_OBSERVE_REPORT_BUILD_H

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"
#include "common/pure/observe/report.h"
#include "services/libapm2/apm2_observe.h"

struct built_report {
    struct buf items; /* as bins */
    uint32_t n;
    bool removes, writes, has_amounts;
};

/* Appends the item's value in MessagePack, as nodes store and compare it. */
enum apm_err report_encode_value(const struct apm2_observation *item, struct buf *bytes,
                                 struct error_detail *detail);
/* Release `items` also after a failure. */
bool report_build(const struct apm2_report *report, struct built_report *ret_built,
                  struct apm2_error_detail *ret_detail);
/* With a zero signature. `head` has the actor, the stamp and a random writer.
 * Release ret_bytes also after a failure. */
bool report_assemble(const struct apm2_report *report, const struct built_report *built,
                     struct wire_signed_report head, struct buf *ret_bytes,
                     struct apm2_error_detail *ret_detail);

#endif
