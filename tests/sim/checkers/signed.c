#include "tests/sim/checkers/signed.h"
#include "tests/support/fake_sig.h"

/* What a statement is about, and what it says of it. */
struct said {
    uint64_t about;
    uint32_t what;
    struct term term; /* {0, 0}: belongs to none */
    bool is_timeout;
};

static uint32_t word_of(const struct hash *hash)
{
    return (uint32_t)fake_digest(7, span_of(hash->b, sizeof(hash->b)));
}

static uint64_t about_rank(struct rank rank)
{
    return fake_mix(fake_mix(fake_mix(11, rank.epoch), rank.term), rank.seq);
}

static struct said said_by(const struct intent *intent)
{
    switch (intent->kind) {
    case INTENT_PROPOSAL:
        return (struct said){about_rank(intent->proposal.rank), word_of(&intent->proposal.block),
                             rank_term(intent->proposal.rank), false};
    case INTENT_VOTE:
        return (struct said){about_rank(intent->vote.rank), word_of(&intent->vote.block),
                             rank_term(intent->vote.rank), false};
    case INTENT_COMMIT_VOTE:
        return (struct said){about_rank(intent->commit_vote.rank),
                             word_of(&intent->commit_vote.block),
                             rank_term(intent->commit_vote.rank), false};
    case INTENT_TIMEOUT: {
        struct term term = {intent->timeout.epoch, intent->timeout.term};
        return (struct said){about_rank((struct rank){term.epoch, term.term, 0}),
                             (uint32_t)about_rank(intent->timeout.high), term, true};
    }
    case INTENT_CHECKPOINT:
        return (struct said){fake_mix(13, intent->checkpoint.height),
                             word_of(&intent->checkpoint.state_root),
                             {0, 0},
                             false};
    }
    return (struct said){0, 0, {0, 0}, false};
}

struct term signed_term(const struct intent *intent)
{
    return said_by(intent).term;
}

enum signed_fault signed_note(struct map *signatures, uint64_t signer, struct term *timed_out,
                              const struct intent *intent)
{
    const struct said said = said_by(intent);
    const uint64_t key = fake_mix(fake_mix(said.about, signer), (uint64_t)intent->kind);
    bool is_new;

    if (map_put(signatures, key, said.what, &is_new) != said.what)
        return SIGNED_TWICE;
    if (said.term.term == 0)
        return SIGNED_LAWFULLY;
    if (said.is_timeout && term_cmp(said.term, *timed_out) > 0)
        *timed_out = said.term;
    return !said.is_timeout && is_new && term_cmp(said.term, *timed_out) <= 0 ? SIGNED_AFTER_TIMEOUT
                                                                              : SIGNED_LAWFULLY;
}
