/*
 * acts_text - the acts of a joint root as their signers read them.
 *
 * Every word comes from the encoded events, and nothing is cut. Text that could hide or reorder
 * other text is escaped.
 */
#ifndef APM2_CLI_ACTS_TEXT_H
#define APM2_CLI_ACTS_TEXT_H

#include "common/platform/governance/acts.h"

/* A plan has compared its acts with the namespace. Of others, nothing can be assumed. */
enum acts_origin { ACTS_PLANNED_HERE, ACTS_RECEIVED };

/* A new array of {"type", "payload", "text"}. A text's first line says what the act is about. */
json_t *acts_describe(const struct acts *acts, enum acts_origin origin);
/* Keys are followed by the names that the acts give them, or else by `known_names`, which are by
 * key in hex. For a signer that is nullptr, because the signature would not cover them.
 * `name_members` has the members that chose them, and may be nullptr too. */
void acts_print(const struct acts *acts, enum acts_origin origin, const json_t *known_names,
                const json_t *name_members);

#endif
