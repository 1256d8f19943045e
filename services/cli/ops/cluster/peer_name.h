/*
 * peer_name - which validator is meant by a name or an address, as people type it.
 */
#ifndef APM2_CLI_PEER_NAME_H
#define APM2_CLI_PEER_NAME_H

#include "common/platform/keys/card.h"
#include "services/cli/ops/cluster/cluster.h"

struct peer_address {
    char host[CARD_ADDRESS_MAX + 1];
    uint64_t port; /* 0: none was given */
};

/* HOST, HOST:PORT or [IPV6]:PORT. */
bool peer_address_parse(const char *text, struct peer_address *ret_address);

/* Whom --peer names. If --node does not say who compares itself with it, the first other node of
 * the cluster does, and --node names it from now on: borrowed from the cluster, which is opened
 * here. */
[[nodiscard]] enum apm_err peer_name_choose(struct target *target, const char *peer,
                                            struct cluster *ret_cluster,
                                            char ret_peer[ID_BYTES_MAX + 1],
                                            struct command_error *ret_error);

#endif
