/* Takes the place of common/pure/governance/rules.c in programs that the tests run beside the
 * real ones. Version 7 says the same as version 6. */
#include "common/pure/governance/rules.h"

const uint64_t rules_known = 7;
