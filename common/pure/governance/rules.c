#include "common/pure/governance/rules.h"

/* By itself, so that a test can link a program that knows one more. */
const uint64_t rules_known = RULES_CLOSED_READS;
