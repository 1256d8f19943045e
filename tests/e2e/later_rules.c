/* Takes the place of common/pure/governance/rules.c in programs that the tests run beside the
 * real ones. Version 8 says the same as version 7. */
#include "common/pure/governance/rules.h"

const uint64_t rules_known = 8;
