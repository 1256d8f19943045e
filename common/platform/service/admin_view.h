/*
 * admin_view - what the members of the node's group may ask a service.
 *
 * Only the node's user and root can open <service>.sock. Beside it, <service>.view is open to the
 * group and takes only the messages of this file: the status, the metrics and the proposals. None
 * of them changes the node, or shows a tenant's names or values.
 */
#ifndef APM2_ADMIN_VIEW_H
#define APM2_ADMIN_VIEW_H

#include "common/platform/service/admin.h"

/* Turns the result of admin_path into the path of the view, which has the same length. */
void admin_view_path(char path[ADMIN_PATH_MAX + 1]);

/* `service` is a name such as "apm2-consensus". */
bool admin_view_allows(const char *service, const struct wire_message *message);

#endif
