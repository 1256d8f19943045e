/* What keys sign, and what is said about their owners. */
#include "tests/sim/checkers/signed.h"
#include "tests/sim/world/world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

const char *check_name(enum check check)
{
    static const char *const names[] = {
        [CHECK_AGREEMENT] = "one block at a height",
        [CHECK_ONE_SIGNATURE] = "I1 one signature per rank",
        [CHECK_ONE_QC] = "I2 one QC per rank",
        [CHECK_TIMED_OUT] = "I3 no vote in a term timed out",
        [CHECK_TC_CITES] = "I4 a TC cites what is committed",
        [CHECK_EXTENDS] = "I5 the certified extend the committed",
        [CHECK_HANDOFF_LAST] = "I6 a handoff ends its term",
        [CHECK_ONE_AUTHOR] = "I7 one author per term and chain",
        [CHECK_STATE] = "I8 equal state at equal height",
        [CHECK_TERM_RISES] = "I9 terms rise",
        [CHECK_PROGRESS] = "I10 progress after healing",
        [CHECK_FINALITY] = "a good network needs no empty blocks",
        [CHECK_SERVED] = "no request waits for long",
        [CHECK_ACCUSED] = "I11 no honest node is accused",
        [CHECK_ACCUSES] = "who hears an equivocation accuses",
        [CHECK_LINKED] = "commits are linked",
        [CHECK_PROOF] = "certificates verify",
        [CHECK_ONCE] = "requests are ordered once, and valid",
        [CHECK_NOTHING_LOST] = "nothing acknowledged is lost",
        [CHECK_SIGNER] = "the signer agrees with the core",
        [CHECK_NO_OBSERVER] = "crashes make no observer",
        [CHECK_ADMITTED] = "who starts hears a quorum first",
        [CHECK_BODY_STORED] = "what is voted for is stored",
        [CHECK_IDLE] = "an idle chain stands still",
        [CHECK_LAWFUL] = "certified blocks obey VOTE 3",
        [CHECK_BOUNDED] = "what waits and is sent is bounded",
        [CHECK_COST] = "what is sent follows from what is submitted",
        [CHECK_TIME] = "block times rise with the clock",
        [CHECK_EPOCH_PROOF] = "epoch proofs verify",
        [CHECK_ONE_SET] = "one set per epoch",
        [CHECK_PINNED] = "who signs is pinned in its epoch",
        [CHECK_CONFIG] = "config blocks make the set they name",
        [CHECK_ONE_HOLDER] = "a resource has one holder at a time",
        [CHECK_PROMISE] = "no lease ends early by the true time",
        [CHECK_TOKENS] = "fencing tokens only grow",
        [CHECK_QUEUE] = "waiters get a lease in order",
        [CHECK_OUTCOME] = "lease events get the right outcome",
        [CHECK_SAME_RESULT] = "all hosts get the same results",
    };
    return names[check];
}

void checkers_reset(struct world *world)
{
    struct checkers *checkers = &world->checkers;

    checkers->has_failed = false;
    checkers->committed[0] = 0;
    checkers->height = checkers->acknowledged = checkers->requests = 0;
    map_clear(&checkers->signatures);
    map_clear(&checkers->qcs);
    map_clear(&checkers->heard);
    for (uint32_t i = 0; i < world->n_hosts; i++) {
        checkers->sending[i].window = 0;
        memset(checkers->newest[0][i], 0, sizeof(checkers->newest[0][i]));
        memset(checkers->newest[1][i], 0, sizeof(checkers->newest[1][i]));
        memset(checkers->votes[0][i], 0, sizeof(checkers->votes[0][i]));
        memset(checkers->votes[1][i], 0, sizeof(checkers->votes[1][i]));
    }
    checkers->leases = checkers->past_leases[0] = (struct checked_leases){.block = 0};
    checkers->cut_token = checkers->cut_revision = 0;
    checkers->must_accuse = false;
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        checkers->timed_out[i] = (struct term){0, 0};
    checkers->n_committed = checkers->n_certified = checkers->n_tcs = 0;
}

void check_fail(struct world *world, enum check what, const char *format, ...)
{
    struct checkers *checkers = &world->checkers;

    if (checkers->has_failed)
        return;
    checkers->has_failed = true;
    checkers->what = what;
    va_list args;
    va_start(args, format);
    (void)vsnprintf(checkers->why, sizeof(checkers->why), format, args);
    va_end(args);
    world_trace(world, 0, checkers->why, (uint64_t)what);
}

/* DURABILITY 1: a certified block is on the disks of the honest among its voters. */
static void check_stored(struct world *world, const struct host *host, const struct wire_vote *vote)
{
    uint32_t block = pool_find_block(&world->pool, &vote->block);

    world->stats->checks[CHECK_BODY_STORED]++;
    if (block == NO_BLOCK || !block_set_has(&host->store.blocks, block) ||
        (world->pool.blocks[block].requests & ~host->store.bodies) != 0)
        check_fail(world, CHECK_BODY_STORED, "r%u votes for a block it has not stored",
                   host->index);
}

void check_signed(struct world *world, const struct host *host, const struct intent *intent)
{
    struct checkers *checkers = &world->checkers;
    struct term *timed_out = &checkers->timed_out[host->key];
    const struct term term = signed_term(intent);
    uint64_t signer = host->key;

    transcript_signed(world, host->index, intent);
    if (world_is_faulty(world, host->key))
        return;
    if (world->disaster.epoch != 0 && !host->is_gone)
        signer |= world->disaster.epoch << 32; /* a new key, at heights that came before */
    const enum signed_fault fault = signed_note(&checkers->signatures, signer, timed_out, intent);
    world->stats->checks[CHECK_ONE_SIGNATURE]++;
    if (fault == SIGNED_TWICE)
        check_fail(world, CHECK_ONE_SIGNATURE,
                   "r%u signed two statements of kind %d for term %" PRIu64, host->index,
                   (int)intent->kind, term.term);
    check_pinned(world, host,
                 intent->kind == INTENT_CHECKPOINT ? host->store.signer.epoch : term.epoch);
    if (intent->kind == INTENT_VOTE)
        check_stored(world, host, &intent->vote);
    world->stats->checks[CHECK_TIMED_OUT] += term.term != 0;
    if (fault == SIGNED_AFTER_TIMEOUT)
        check_fail(world, CHECK_TIMED_OUT,
                   "r%u signed kind %d in term %" PRIu64 " after timing out of %" PRIu64,
                   host->index, (int)intent->kind, term.term, timed_out->term);
}

void check_booted(struct world *world, const struct host *host)
{
    world->checkers.term[host->index] = (struct term){0, 0};
}

void check_admitted(struct world *world, const struct host *host)
{
    const struct validator_set *set = core_set(host->core);
    uint32_t n = 1;

    world->stats->checks[CHECK_ADMITTED]++;
    for (uint32_t i = 0; i < set->n; i++) {
        uint32_t node = node_at(world, set->epoch, i);
        n += node != host->key && (host->answered >> node % 64 & 1) != 0;
    }
    if (index_of(world, set->epoch, host->key) != VALIDATOR_NONE &&
        3 * (set->n - n) >= set->n) /* more than f are missing */
        check_fail(world, CHECK_ADMITTED,
                   "r%u may sign although only %u of %u have said what it signed before",
                   host->index, n - 1, set->n);
}

void check_term(struct world *world, const struct host *host, struct term term)
{
    struct term *last = &world->checkers.term[host->index];

    world->stats->checks[CHECK_TERM_RISES]++;
    if (term_cmp(term, *last) <= 0)
        check_fail(world, CHECK_TERM_RISES, "r%u entered term %" PRIu64 " after %" PRIu64,
                   host->index, term.term, last->term);
    *last = term;
}
