/*
 * keeper_link - the event loop's end of the keeper's thread (serve/server.h).
 */
#ifndef APM2_ANTI_ENTROPY_KEEPER_LINK_H
#define APM2_ANTI_ENTROPY_KEEPER_LINK_H

#include "common/platform/service/sibling.h"
#include "services/anti-entropy/serve/server.h"
#include "services/anti-entropy/batch.h"

struct anti_entropy;

struct keeper_link {
    struct server *server;
    int fd; /* of the server */
    struct sibling_client *consensus;
    struct keeper_config config; /* as last told */
    uint64_t config_ms;
    struct server_status status;
    char *status_json; /* NULL: none yet */
};

WARN_UNUSED enum apm_err keeper_link_start(struct anti_entropy *entropy);
void keeper_link_stop(struct anti_entropy *entropy);
/* Once the store is loaded. */
void keeper_link_turn(struct anti_entropy *entropy, uint64_t now_ms);
/* After the feed's durable position has changed. */
void keeper_link_feed(struct anti_entropy *entropy, const struct feed *feed);

/* Has the store make a change that is no run of records. */
void keeper_link_amend(struct anti_entropy *entropy, enum batch_kind kind, struct feed *feed);

#endif
