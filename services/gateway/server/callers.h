/*
 * callers - the callers in force, as the folder gateway_callers has them now.
 *
 * inotify tells of a change before the next request is read. The folder is also read once a second,
 * for changes that inotify does not see, such as a new target of a link.
 */
#ifndef APM2_GATEWAY_CALLERS_H
#define APM2_GATEWAY_CALLERS_H

#include "services/gateway/server/server_state.h"

/* CONFIG: the folder cannot be read. */
[[nodiscard]] enum apm_err callers_start(struct server *server, const char *dir,
                                         struct error_detail *ret_detail);
void callers_stop(struct server *server);

#endif
