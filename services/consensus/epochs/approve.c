/* The operators of this node approve a change of the validators with its key. */
#include "services/consensus/epochs/epochs.h"

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/approval.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/query/query.h"

static void answer(void *context, uint64_t ticket, const struct sig *signature)
{
    const struct epochs *epochs = context;
    char key[2 * sizeof(struct key) + 1], sig[2 * sizeof(struct sig) + 1];
    struct buf body;

    hex_encode(epochs->roster->key.b, sizeof(struct key), key);
    hex_encode(signature->b, sizeof(struct sig), sig);
    buf_init(&body, 1u * KIB);
    enum apm_err err = admin_body(json_pack("{s:s, s:s}", "key", key, "signature", sig), &body);
    admin_answer(epochs->env->admin, ticket, err, buf_span(&body));
    buf_release(&body);
}

static void refuse(const struct epochs *epochs, uint64_t ticket, enum apm_err err,
                   const char *message, const char *hint)
{
    struct buf body;

    buf_init(&body, 1u * KIB);
    admin_error_body(&body, message, hint);
    admin_answer(epochs->env->admin, ticket, err, buf_span(&body));
    buf_release(&body);
}

void approve_begin(struct epochs *epochs, uint64_t ticket, struct query_args *args)
{
    struct statement statement = {
        .size = APPROVAL_STATEMENT_BYTES, .done = answer, .context = epochs, .ticket = ticket};
    struct hash content;

    if (!query_hash(args, "content", &content)) {
        refuse(epochs, ticket, APM_ERR_BAD_INPUT, "content: 64 hex digits expected", "");
        return;
    }
    /* The start may still need the signer, to repair the safety file. */
    if (epochs->driver->phase == NODE_LOADING) {
        refuse(epochs, ticket, APM_ERR_NOT_CURRENT, "this node is still loading its blocks",
               "try again shortly");
        return;
    }
    if (query_u64(args, "rules", 0) > rules_known) {
        refuse(epochs, ticket, APM_ERR_REJECTED,
               "the program of this node does not know these rules",
               "install a newer one and restart the node first");
        return;
    }
    approval_statement(&epochs->roster->genesis->chain, &content, statement.bytes);
    LOG_INFO("approval_asked", F_HASH("content", &content));
    if (!statements_ask(epochs->statements, &statement))
        refuse(epochs, ticket, APM_ERR_BUSY, "the signer has no time now", "try again");
}
