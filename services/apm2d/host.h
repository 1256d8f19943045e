/*
 * host - the node installed on this host: its own settings say who it is, and where.
 */
#ifndef APM2_HOST_H
#define APM2_HOST_H

/* Watches the services of the node that this file configures, or only `service` unless that is
 * nullptr. Returns the exit code. */
int host_run(const char *config, const char *service);

/* Lets services in other containers listen at this address. Returns only after a failure. */
int host_lend_sockets(const char *path);

#endif
