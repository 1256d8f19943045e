/*
 * schema_universal - does a schema accept every JSON value?
 *
 * Generators describe "any JSON" as a union of all types whose arrays and objects refer back to the
 * union. Validators have no recursive schemas, but this one means the same as {}.
 */
#ifndef APM2_SCHEMA_UNIVERSAL_H
#define APM2_SCHEMA_UNIVERSAL_H

#include "common/platform/schema/schema_locate.h"

/* A yes is always true. All calls for one library share a limit of work, and then answer no. */
bool schema_is_universal(struct schema_library *library, struct schema_scope scope);

#endif
