/*
 * login_upkeep - extends a login while its command runs, and warns when it is about to end.
 */
#ifndef APM2_CLI_LOGIN_UPKEEP_H
#define APM2_CLI_LOGIN_UPKEEP_H

#include "services/cli/ops/login/login_exchange.h"

/* Blocks until just before the login's last end, so it runs in a process of its own. */
void login_upkeep(struct login_wish *wish, const struct login_folder *folder, const json_t *login);

/* Is that Unix time earlier than the end that was planned? */
bool login_is_cut_short(const struct login_wish *wish, uint64_t end_ms);
/* Why a login that wraps a command ends then, as a clause. */
const char *login_end_cause(const struct login_wish *wish, const json_t *login, uint64_t end_ms);

#endif
