/*
 * schema_text - what an approver of a type's next version is told.
 */
#ifndef APM2_CLI_SCHEMA_TEXT_H
#define APM2_CLI_SCHEMA_TEXT_H

#include "services/cli/line/say.h"
#include "services/cli/ops/schema/schema_change.h"

void schema_print_approved(const struct invocation *invocation, const struct schema_change *change);

#endif
