/*
 * object_copy - an object as a program gets it, and as JSON.
 */
#ifndef APM2_LIBAPM2_OBJECT_COPY_H
#define APM2_LIBAPM2_OBJECT_COPY_H

#include "common/platform/os/buf.h"
#include "common/pure/object/object_fact.h"
#include "services/libapm2/apm2_objects.h"

/* One allocation with all its texts. Free it with free(). */
struct apm2_object *object_copy(const struct object_fact *fact);

/* Appends the members of its JSON, without braces. */
void object_json_members(const struct apm2_object *object, struct buf *json);

#endif
