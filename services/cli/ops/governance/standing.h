/*
 * standing - what one node says about its part in a recovery
 * (services/consensus/epochs/standing.c).
 */
#ifndef APM2_CLI_STANDING_H
#define APM2_CLI_STANDING_H

#include "common/platform/keys/card.h"
#include "services/cli/ops/cluster/cluster.h"

struct standing {
    const struct cluster_node *node; /* nullptr: it runs on another host */
    struct hash chain;
    struct card card; /* its own, signature checked */
    bool can_sign;    /* in an epoch that names this card */
    bool has_moved;   /* its settings name another address or other ports than its card */
    uint64_t height;
    struct hash block;
    uint64_t highest_epoch, recovered_epoch, rules_known;
};

/* False: it does not answer, or still reads its blocks. */
bool standing_here(const struct cluster_node *node, struct standing *ret_standing);
/* Of the node with this card's key: on this host, or else at the card's address. */
bool standing_of(const struct cluster *cluster, const struct card *card,
                 struct standing *ret_standing);

/* The card of the same keys with a new safety record, which waits beside the files of a node of
 * this host. With `may_make` it is made if there is none; otherwise NOT_FOUND. */
[[nodiscard]] enum apm_err standing_next_card(const struct target *target,
                                              const struct standing *standing, bool may_make,
                                              struct card *ret_card,
                                              struct command_error *ret_error);

#endif
