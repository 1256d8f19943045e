/*
 * reader - what an actor signs to read through a connection to a node's client port.
 *
 * Pure. A fixed-layout statement: tag, chain, the connection's own CURVE key. The client makes
 * that key for one connection, or for one command with ssh-agent, and keeps its secret. So the
 * signature is good for nobody else, the node included.
 */
#ifndef APM2_READER_H
#define APM2_READER_H

#include "common/pure/base/ids.h"

#define READER_TAG "apm2/reader/1"
#define READER_BYTES (sizeof(READER_TAG) + sizeof(struct hash) + sizeof(struct key))

void reader_statement(const struct hash *chain, const struct key *connection,
                      uint8_t ret_bytes[READER_BYTES]);

#endif
