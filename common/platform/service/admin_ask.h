/*
 * admin_ask - an exchange with a service that may restart meanwhile. The other ways to ask are in
 * admin.h.
 */
#ifndef APM2_ADMIN_ASK_H
#define APM2_ADMIN_ASK_H

#include "common/platform/service/admin.h"

/* Like admin_exchange, but the frame goes to one process only. CLOSED: the connection ended without
 * a reply, and the service may or may not have acted on the frame. */
[[nodiscard]] enum apm_err admin_exchange_once(const struct admin_exchange *exchange,
                                               struct buf *ret_frame);

#endif
