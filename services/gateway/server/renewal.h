/*
 * renewal - takes up a renewed certificate without a signal, and says when it is out of date.
 *
 * It polls the two files, because certbot and Kubernetes replace a link somewhere on their paths,
 * which inotify on the files would miss.
 */
#ifndef APM2_GATEWAY_RENEWAL_H
#define APM2_GATEWAY_RENEWAL_H

#include "services/gateway/server/server_state.h"

/* Replaces server->tls with the files that the settings name, and watches them from then on.
 * CONFIG: the old certificate stays. */
[[nodiscard]] enum apm_err renewal_load(struct server *server, struct error_detail *ret_detail);

/* Adds the check "certificate", if the gateway has one. A certificate that is out of date fails it
 * only if no listener works without TLS, because the callers of such a listener are still served.
 */
void renewal_report(const struct server *server, struct health *health);

#endif
