/*
 * limit - how many leases, capabilities, actors and objects the state may hold, and how T0 raises
 * that.
 *
 * Pure; private to the authority. A limit is a rule: it decides outcomes and the roots' shares.
 * The slots that are reserved for a table are only this process's layout, and decide nothing.
 */
#ifndef APM2_AUTHORITY_LIMIT_H
#define APM2_AUTHORITY_LIMIT_H

#include "services/consensus/authority/state/state.h"

/* With the defaults filled in. False: out of range. */
bool limit_complete(const struct authority_limits *limits, struct authority_limits *ret_limits);

/* As many waiters as leases, and at least 1,024. */
uint32_t limit_places(uint32_t leases);

/* Gives each table the capacity that follows from authority->limits. */
void limit_apply(struct authority *authority);

enum outcome limit_judge(const struct authority *authority, const struct limit_choice *choice);
/* The choice was judged APPLIED. */
void limit_raise(struct authority *authority, const struct limit_choice *choice);

#endif
