/* What a liar's core says and liars keep from the others, or send late. */
#include "tests/sim/faults/liar.h"
#include "tests/sim/world/world.h"

/* A drip is just quicker than a leader's silence would be noticed. */
constexpr unsigned DRIP_MIN_MS = 300;
constexpr unsigned DRIP_MAX_MS = 1900;
/* Votes ahead come at any time while the honest ones do. */
constexpr unsigned AHEAD_SPREAD_MS = 15;

static bool is_own(const struct world *world, const struct host *liar, uint32_t block)
{
    const struct wire_header *header = &world->pool.blocks[block].proposal.header;

    return header->author == index_of(world, header->rank.epoch, liar->key);
}

/* The lie that keeps the message from the host, LIES_END if none does. */
static enum lie withheld_by(const struct world *world, const struct host *liar,
                            const struct message *message, uint32_t to)
{
    bool is_friend = (liar->friends >> to % 64 & 1) != 0;
    enum lie lie = LIES_END;

    switch (message->kind) {
    case MESSAGE_PROPOSAL:
        lie = is_own(world, liar, message->block) ? LIE_MUTE : LIE_NO_BODIES;
        break;
    case MESSAGE_BUNDLES:
    case MESSAGE_RANGE:
        lie = LIE_NO_BODIES;
        break;
    case MESSAGE_COMMIT_VOTE:
    case MESSAGE_CC:
        if (liar_tells(liar->lies, LIE_AHEAD))
            return LIE_AHEAD; /* a true one would only help */
        lie = is_friend ? LIES_END : LIE_WITHHOLD;
        break;
    case MESSAGE_TIMEOUT:
        if (liar_tells(liar->lies, LIE_MUTE))
            return LIE_MUTE; /* who gives up its term would be followed at once */
        lie = is_friend ? LIES_END : LIE_WITHHOLD;
        break;
    case MESSAGE_VOTE:
    case MESSAGE_QC:
    case MESSAGE_ENTRY:
        lie = is_friend ? LIES_END : LIE_WITHHOLD;
        break;
    case MESSAGE_HEARTBEAT:
        /* Nobody waits long for the end of a term that says nothing at all. */
        if (liar->audience == 0)
            lie = LIE_JUMP;
        break;
    case MESSAGE_RANK_QUERY:
    case MESSAGE_RANK_ANSWER:
    case MESSAGE_CHECKPOINT:
    case MESSAGE_TRANSFER:
    case MESSAGE_EPOCH_PROOF:
    case MESSAGE_BUNDLE_REQUEST:
    case MESSAGE_BLOCK_REQUEST:
    case MESSAGE_RANGE_REQUEST:
    case MESSAGES_END:
        break;
    }
    return lie != LIES_END && liar_tells(liar->lies, lie) ? lie : LIES_END;
}

bool liar_passes(struct world *world, const struct message *message, uint32_t to)
{
    const struct host *liar = &world->hosts[message->from];

    /* What it forged has been addressed already. */
    if (world->net.audience != UINT64_MAX)
        return (world->net.audience >> to % 64 & 1) != 0;
    if ((world->liar_keys >> liar->key & 1) == 0)
        return true;
    if (message->kind == MESSAGE_PROPOSAL && is_own(world, liar, message->block) &&
        (liar->audience >> to % 64 & 1) == 0)
        return false;
    enum lie lie = withheld_by(world, liar, message, to);
    if (lie != LIES_END)
        world->stats->lies[lie]++;
    return lie == LIES_END;
}

uint64_t liar_delay_ms(struct world *world, const struct message *message)
{
    struct host *liar = &world->hosts[message->from];

    if (message->kind == MESSAGE_COMMIT_VOTE && liar_tells(liar->lies, LIE_AHEAD))
        return rng_below(&world->rng, AHEAD_SPREAD_MS);
    if (message->kind != MESSAGE_PROPOSAL || (world->liar_keys >> liar->key & 1) == 0 ||
        (liar->lies & (1u << LIE_DRIP | 1u << LIE_CENSOR | 1u << LIE_CRUMBS)) == 0)
        return 0;
    if (liar->n_hurried > 0 && liar_tells(liar->lies, LIE_CENSOR) &&
        !liar_tells(liar->lies, LIE_DRIP))
        return 0;
    world->stats->lies[LIE_DRIP]++;
    return rng_between(&world->rng, DRIP_MIN_MS, DRIP_MAX_MS);
}
