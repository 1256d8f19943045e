/* The window of blocks above the committed one. */
#include "services/consensus/core/core_state.h"

struct block *chain_find(struct core *core, const struct hash *id)
{
    for (uint32_t i = 0; i < CHAIN_WINDOW; i++)
        if (core->blocks[i].is_used && hash_eq(&core->blocks[i].id, id))
            return &core->blocks[i];
    return nullptr;
}

static void chain_forget(struct core *core, struct block *block)
{
    emit(core, ACTION_FORGET)->forget = block->id;
    block->is_used = false;
}

/* Is `id` the high QC's block, the last voted one, or an ancestor of either? */
static bool is_on_spine(struct core *core, const struct block *block)
{
    const struct hash *ends[] = {&core->record.high_qc.block, &core->record.last_vote_id,
                                 &core->record.last_proposal_id};

    for (size_t e = 0; e < N_ELEMENTS(ends); e++) {
        const struct block *at = chain_find(core, ends[e]);
        for (uint32_t steps = 0; at != nullptr && steps < CHAIN_WINDOW; steps++) {
            if (at == block)
                return true;
            at = chain_find(core, &at->header.parent);
        }
    }
    return false;
}

/* Makes room for one more by dropping the lowest block that no certificate or vote of ours
 * needs. */
static struct block *chain_make_room(struct core *core)
{
    struct block *lowest = nullptr;

    for (uint32_t i = 0; i < CHAIN_WINDOW; i++) {
        struct block *block = &core->blocks[i];
        if (!block->is_used)
            return block;
        bool is_lower = lowest == nullptr || rank_cmp(block->header.rank, lowest->header.rank) < 0;
        if (is_lower && !is_on_spine(core, block))
            lowest = block;
    }
    if (lowest != nullptr)
        chain_forget(core, lowest);
    return lowest;
}

struct block *chain_add(struct core *core, const struct proposal *proposal)
{
    struct block *block = chain_make_room(core);
    if (block == nullptr)
        return nullptr;

    *block = (struct block){
        .is_used = true,
        .header = proposal->header,
        .id = proposal->id,
        .justify = proposal->justify.rank,
        .is_empty = proposal->is_payload_empty,
    };
    for (uint32_t i = 0; i < WANTED_MAX; i++)
        if (hash_eq(&core->wanted[i].block, &proposal->id))
            core->wanted[i] = (struct wanted){.asked_ms = 0};
    return block;
}

bool chain_parent(struct core *core, const struct hash *id, struct tip *ret_parent)
{
    if (hash_eq(id, &core->committed.block)) {
        *ret_parent = core->committed;
        return true;
    }
    const struct block *block = chain_find(core, id);
    if (block == nullptr)
        return false;
    *ret_parent = (struct tip){
        .rank = block->header.rank,
        .block = block->id,
        .height = block->header.height,
        .time_ms = block->header.time_ms,
        .author = block->header.author,
        .handoff = header_handoff(&block->header),
        .next_set = block->header.next_set,
    };
    return true;
}

bool chain_is_whole(struct core *core, const struct hash *id, bool with_bodies,
                    struct hash *ret_missing)
{
    struct hash at = *id;

    for (uint32_t steps = 0; steps <= CHAIN_WINDOW; steps++) {
        if (hash_eq(&at, &core->committed.block))
            return !with_bodies || core->executed_height >= core->unready_height;
        const struct block *block = chain_find(core, &at);
        if (block == nullptr || (with_bodies && block->payload != PAYLOAD_READY)) {
            *ret_missing = block == nullptr ? at : (struct hash){{0}};
            return false;
        }
        at = block->header.parent;
    }
    *ret_missing = (struct hash){{0}};
    return false;
}

/* RESEND 2: at first `from` is asked, or a signer other than the leader, which has not sent it
 * unasked. Later any signer is, and everybody where none is known. */
void chain_want(struct core *core, const struct hash *id, struct rank rank, uint64_t signers,
                uint32_t from)
{
    struct wanted *slot = nullptr;

    for (uint32_t i = 0; i < WANTED_MAX; i++) {
        struct wanted *wanted = &core->wanted[i];
        if (hash_eq(&wanted->block, id)) {
            slot = wanted;
            break;
        }
        if (slot == nullptr || wanted->asked_ms < slot->asked_ms)
            slot = wanted; /* free slots were never asked: 0 */
    }
    bool is_known = hash_eq(&slot->block, id);
    if (is_known && core->now_ms < slot->asked_ms + core->config.heartbeat_ms / 2)
        return;

    *slot =
        (struct wanted){.block = *id, .rank = rank, .signers = signers, .asked_ms = core->now_ms};
    struct action *action = emit(core, ACTION_NEED_BLOCK);
    action->need.block = *id;
    action->need.rank = rank;
    action->need.signers = is_known ? signers : signers & ~(UINT64_C(1) << core->leader);
    action->need.from = is_known ? VALIDATOR_NONE : from;
}

bool chain_is_wanted(const struct core *core, const struct hash *id)
{
    for (uint32_t i = 0; i < WANTED_MAX; i++)
        if (hash_eq(&core->wanted[i].block, id))
            return !hash_is_zero(id);
    return false;
}

bool chain_has_passed(const struct core *core, const struct wire_header *header)
{
    return header->height <= core->committed.height ||
           rank_cmp(header->rank, core->committed.rank) <= 0;
}

void chain_trim(struct core *core)
{
    /* A block that the chain has passed and that is still here was abandoned. So was every
     * descendant of such a block. It cannot be reached any more, and is dropped when it is passed
     * itself or its place is needed. */
    for (uint32_t i = 0; i < CHAIN_WINDOW; i++) {
        struct block *block = &core->blocks[i];
        if (block->is_used && chain_has_passed(core, &block->header))
            chain_forget(core, block);
    }
}
