/*
 * dev_ports - are the addresses and ports of a development cluster free?
 */
#ifndef APM2_CLI_DEV_PORTS_H
#define APM2_CLI_DEV_PORTS_H

#include "common/platform/os/lock.h"
#include "services/cli/ops/base/error.h"

#define DEV_GATEWAY_PORT 2379u

/* "127.0.10": three bytes of an IPv4 loopback address. */
bool dev_net_is_valid(const char *net);

struct dev_ports {
    const char *net;
    uint32_t n_nodes;
    uint64_t wait_ms; /* for a port in use to become free: services may still be draining */
};

/* PORT_IN_USE, CONFIG (not an address of this host), with what to type. */
[[nodiscard]] enum apm_err dev_ports_check(const struct dev_ports *ports,
                                           struct command_error *ret_error);

/* The same for the gateway of one node. */
[[nodiscard]] enum apm_err dev_ports_check_gateway(const char *address,
                                                   struct command_error *ret_error);

/* One `apm2 dev up` at a time starts a cluster on a loopback block: the ports are free until its
 * services listen. Waits for the other one; to be released once the services run. TIMED_OUT. */
[[nodiscard]] enum apm_err dev_net_claim(const char *net, uint64_t timeout_ms,
                                         struct lock *ret_lock, struct command_error *ret_error);

#endif
