/* Changes of the validators: which may be proposed, and which may be voted for (VOTE 7). */
#include "common/platform/os/clock.h"
#include "services/consensus/node.h"

/* A block's time may be so much later than the moment at which its payload was chosen. */
#define BUILD_AHEAD_MS 5000u

static enum outcome judge(const struct node *node, const struct hash *bundle, uint64_t time_ms,
                          struct members *ret_next)
{
    const struct body *body = mempool_body(node->mempool, bundle);

    if (body == NULL)
        return OUTCOME_NOT_ALONE;
    struct bundle_view view = bundle_reopen(body_span(body), bundle);
    return authority_judge_change(replica_authority(node->replica), &view,
                                  node->view.committed.height + 1, time_ms, ret_next);
}

enum outcome change_judge(const struct node *node, const struct hash *bundle,
                          struct members *ret_next)
{
    uint64_t now_ms = clock_wall_ms();
    enum outcome outcome = judge(node, bundle, now_ms, ret_next);

    return outcome == OUTCOME_APPLIED ? judge(node, bundle, now_ms + BUILD_AHEAD_MS, ret_next)
                                      : outcome;
}

bool change_build(struct node *node, const struct action *action)
{
    struct mempool_chain chain = {&action->build.parent, 1};
    struct mempool_pending pending;
    struct input input = {.kind = INPUT_BUILT, .from = VALIDATOR_NONE};

    mempool_look_pending(node->mempool, &chain, &pending);
    if (!action->build.may_configure || !pending.has_config ||
        change_judge(node, &pending.config, &node->epochs.built) != OUTCOME_APPLIED)
        return false;
    node->n_built = 1;
    node->built_ids[0] = pending.config;
    input.built.parent = action->build.parent;
    input.built.payload_root = merkle_root_of_hashes(node->built_ids, 1);
    input.built.next = &node->epochs.built;
    act_input(node, &input);
    return true;
}

/* ---- config blocks ---- */

void change_wanted(struct node *node, const struct hash *block)
{
    struct epochs *epochs = &node->epochs;

    for (uint32_t i = 0; i < epochs->n_wanted; i++)
        if (hash_eq(&epochs->wanted[i], block))
            return;
    if (epochs->n_wanted < CONFIGS_WANTED_MAX)
        epochs->wanted[epochs->n_wanted++] = *block;
}

/* The state is that before the block, or, once it is committed, the one that it made. */
static bool may_judge(const struct node *node)
{
    return replica_height(node->replica) == node->view.committed.height;
}

static void answer(struct node *node, const struct hash *id)
{
    const struct pooled_block *block = block_pool_find(&node->pool, id);
    struct input input = {.kind = INPUT_CONFIG, .from = VALIDATOR_NONE};
    struct members next = {.n = 0};

    input.config.block = *id;
    input.config.next = &next;
    if (hash_eq(id, &node->view.committed.block)) {
        authority_members(replica_authority(node->replica), &next);
        input.config.is_accepted = true;
    } else if (block == NULL || !hash_eq(&block->header.parent, &node->view.committed.block)) {
        return; /* it is gone, or waits for its parent: the core asks again */
    } else {
        struct hash bundle = {{0}};
        if (block->n_bundles == 1)
            memcpy(&bundle, block->ids.data, sizeof(bundle));
        input.config.is_accepted =
            judge(node, &bundle, block->header.time_ms, &next) == OUTCOME_APPLIED;
    }
    act_input(node, &input);
}

void change_turn(struct node *node)
{
    struct epochs *epochs = &node->epochs;

    while (epochs->n_wanted > 0 && may_judge(node)) {
        struct hash block = epochs->wanted[--epochs->n_wanted];
        answer(node, &block);
    }
}

uint64_t change_deadline(const struct node *node)
{
    return node->epochs.n_wanted > 0 && may_judge(node) ? 0 : CLOCK_NEVER;
}
