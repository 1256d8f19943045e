/*
 * lab - a namespace for the random events of tests/oracle/draw, among keys that only sign.
 */
#ifndef APM2_WHOLE_LAB_H
#define APM2_WHOLE_LAB_H

#include "common/pure/base/ids.h"
#include "services/libapm2/apm2.h"

#define LAB_NAME "lab"
#define LAB_OWNERS 2u

struct key lab_owner(uint32_t i);
/* A few events that fit the newest state. NULL: none was drawn. Free it with free(). */
struct apm2_bundle *lab_draw_bundle(uint64_t expiry_height);

#endif
