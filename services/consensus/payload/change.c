/* Changes of the validators: which may be proposed, and which may be voted for (VOTE 7). */
#include "services/consensus/payload/payload.h"

#include "common/platform/os/clock.h"

/* A block's time may be so much later than the moment at which its payload was chosen. */
constexpr unsigned BUILD_AHEAD_MS = 5000;

/* EPOCH 9: a validator of 0.5.0 asks for the place that it already has. */
static bool announces_rules(const struct payloads *payloads, const struct bundle_view *bundle,
                            enum outcome outcome)
{
    const struct genesis *genesis = payloads->roster->genesis;

    return outcome == OUTCOME_CANDIDATE_NOT_FOUND && genesis->is_compatible_form &&
           payloads->driver->view.term.epoch == 1 &&
           genesis_index_of(genesis, &bundle->body.actor) < genesis->n_validators;
}

static enum outcome judge(const struct payloads *payloads, const struct hash *bundle,
                          uint64_t time_ms, struct members *ret_next)
{
    const struct body *body = mempool_body(payloads->mempool, bundle);

    if (body == nullptr)
        return OUTCOME_NOT_ALONE;
    struct bundle_view view = bundle_reopen(body_span(body), bundle);
    const struct authority *authority = replica_authority(payloads->replica);
    const enum outcome outcome = authority_judge_change(
        authority, &view, payloads->driver->view.committed.height + 1, time_ms, ret_next);
    if (!announces_rules(payloads, &view, outcome))
        return outcome;
    authority_members(authority, ret_next);
    return OUTCOME_APPLIED;
}

enum outcome change_judge(const struct payloads *payloads, const struct hash *bundle,
                          struct members *ret_next)
{
    uint64_t now_ms = driver_next_block_ms(payloads->driver);
    enum outcome outcome = judge(payloads, bundle, now_ms, ret_next);

    return outcome == OUTCOME_APPLIED ? judge(payloads, bundle, now_ms + BUILD_AHEAD_MS, ret_next)
                                      : outcome;
}

bool change_build(struct payloads *payloads, const struct action *action)
{
    struct mempool_chain chain = {&action->build.parent, 1};
    struct mempool_pending pending;
    struct input input = {.kind = INPUT_BUILT, .from = VALIDATOR_NONE};

    mempool_look_pending(payloads->mempool, &chain, &pending);
    if (!action->build.may_configure || !pending.has_config ||
        change_judge(payloads, &pending.config, &payloads->next_members) != OUTCOME_APPLIED)
        return false;
    payloads->n_built = 1;
    payloads->built_ids[0] = pending.config;
    input.built.parent = action->build.parent;
    input.built.payload_root = merkle_root_of_hashes(payloads->built_ids, 1);
    input.built.next = &payloads->next_members;
    driver_input(payloads->driver, &input);
    return true;
}

/* ---- config blocks ---- */

void change_wanted(struct payloads *payloads, const struct hash *block)
{
    for (uint32_t i = 0; i < payloads->n_configs; i++)
        if (hash_eq(&payloads->configs[i], block))
            return;
    if (payloads->n_configs < CONFIGS_WANTED_MAX)
        payloads->configs[payloads->n_configs++] = *block;
}

/* The state is that before the block, or, once it is committed, the one that it made. */
static bool may_judge(const struct payloads *payloads)
{
    return replica_height(payloads->replica) == payloads->driver->view.committed.height;
}

static void answer(struct payloads *payloads, const struct hash *id)
{
    const struct pooled_block *block = block_pool_find(payloads->pool, id);
    struct input input = {.kind = INPUT_CONFIG, .from = VALIDATOR_NONE};
    struct members next = {.n = 0};

    input.config.block = *id;
    input.config.next = &next;
    if (hash_eq(id, &payloads->driver->view.committed.block)) {
        authority_members(replica_authority(payloads->replica), &next);
        input.config.is_accepted = true;
    } else if (block == nullptr ||
               !hash_eq(&block->header.parent, &payloads->driver->view.committed.block)) {
        return; /* it is gone, or waits for its parent: the core asks again */
    } else {
        struct hash bundle = {{0}};
        if (block->n_bundles == 1)
            memcpy(&bundle, block->ids.data, sizeof(bundle));
        input.config.is_accepted =
            judge(payloads, &bundle, block->header.time_ms, &next) == OUTCOME_APPLIED;
    }
    driver_input(payloads->driver, &input);
}

void change_turn(struct payloads *payloads)
{
    while (payloads->n_configs > 0 && may_judge(payloads)) {
        struct hash block = payloads->configs[--payloads->n_configs];
        answer(payloads, &block);
    }
}

uint64_t change_deadline(const struct payloads *payloads)
{
    return payloads->n_configs > 0 && may_judge(payloads) ? 0 : CLOCK_NEVER;
}
