/* Back-pressure on clients. Large bundles fill memory, and small ones wait behind them, so large
 * ones are put off first. */
#include "services/consensus/clients/clients.h"

/* Hashing a larger bundle takes longer than answering it. */
#define SMALL_BUNDLE_BYTES (32u * KIB)
/* Committed, and not in the database yet. */
#define UNWRITTEN_BYTES_MAX BLOCK_BYTES_MAX

const char *overload_reason(const struct clients *clients, const struct client_ref *client,
                            size_t size)
{
    if (clients->driver->phase != NODE_RUNNING)
        return "not ready";
    if (size <= SMALL_BUNDLE_BYTES)
        return nullptr;
    if (client->kind == CLIENT_REMOTE && client_listener_has_backlog(clients->listener))
        return "too many large bundles are arriving";
    if (commit_log_unwritten_bytes(clients->log) > UNWRITTEN_BYTES_MAX)
        return "the node is still writing large blocks";
    return nullptr;
}
