/*
 * ssh_agent_wire - the messages with which an ssh-agent signs and lists its keys.
 *
 * A request includes its length. A reply is given without its length, and may hold any bytes.
 * Nothing here does I/O or allocates.
 */
#ifndef APM2_SSH_AGENT_WIRE_H
#define APM2_SSH_AGENT_WIRE_H

#include "common/pure/base/ids.h"

#define SSH_AGENT_LIST_REQUEST span_of("\0\0\0\x01\x0b", 5)

/* A request to sign is this much longer than its statement. */
#define SSH_AGENT_SIGN_OVERHEAD 68u
void ssh_agent_write_sign(const struct key *key, struct span statement, uint8_t *out);

/* False unless the reply is exactly one Ed25519 signature, which is not verified here. */
bool ssh_agent_read_signature(struct span reply, struct sig *ret_sig);

enum ssh_agent_listing {
    SSH_AGENT_NO_LIST, /* the reply is something else */
    SSH_AGENT_EMPTY,
    SSH_AGENT_LACKS_KEY,
    SSH_AGENT_HAS_KEY,
};
enum ssh_agent_listing ssh_agent_read_list(struct span reply, const struct key *key);

#endif
