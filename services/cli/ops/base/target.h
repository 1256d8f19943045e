/*
 * target - whom an operation is addressed to, and on what terms.
 *
 * The parser fills one from the options that many commands share. An operation that has to ask
 * another node, or with another key, changes a copy. All zero is valid: it means the default
 * cluster, any of its nodes and the operator's key. The texts are borrowed.
 */
#ifndef APM2_CLI_TARGET_H
#define APM2_CLI_TARGET_H

#include "common/pure/base/limits.h"
#include "services/cli/ops/base/error.h"
#include "services/cli/ops/base/listener.h"

struct target {
    const char *cluster; /* a context's name or a path, as cluster.h describes */
    const char *dev_dir; /* a development cluster's directory, for the operations on those */
    const char *node;    /* the only node to ask */
    const char *config;  /* the settings file of a node on this host */
    const char *key;     /* who signs and reads, as key_source.h describes */
    const char *space;   /* the namespace; nullptr means the kernel's */

    /* Whose word a read accepts. Usually that is f + 1 validators' or this host's own node's. */
    bool trusts_node;        /* any one node's */
    bool is_stale;           /* any one node's, even if it cannot tell that it is current */
    bool needs_confirmation; /* only that of f + 1 validators */

    /* Without a timeout, each operation has its own, which grows with the round trip. */
    bool has_timeout;
    uint64_t timeout_ms;

    /* These concern writes. */
    const char *request_id;  /* a repeat under the same id changes nothing */
    uint64_t expiry_heights; /* 0: the cluster's usual, and what expires is signed again */
    uint64_t window;         /* bundles under way at once; 0: the usual number */

    bool asks_as_actor; /* even a node on this host is asked with the key, over its client port */
    bool is_quiet;      /* a look-up on the side, which does not report nodes that fail to answer */
};

/* Several names or paths in a request, borrowed. */
struct word_list {
    const char *const *list;
    uint32_t n;
};

static inline uint64_t target_timeout(const struct target *target, uint64_t usual_ms)
{
    return target->has_timeout ? target->timeout_ms : usual_ms;
}

static inline void target_set_timeout(struct target *target, uint64_t timeout_ms)
{
    target->has_timeout = true;
    target->timeout_ms = timeout_ms;
}

#endif
