/*
 * read_reply - sends a page or a position to its reader.
 */
#ifndef APM2_READ_REPLY_H
#define APM2_READ_REPLY_H

#include "common/pure/read/typed_read.h"
#include "services/consensus/clients/clients.h"

/* The reply gets the number of the client's request. */
void read_reply_send(struct clients *clients, const struct client_ref *client,
                     const struct typed_reply *reply);

#endif
