#include "services/consensus/reads/waiting/read_rounds.h"

#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"

void read_rounds_init(struct read_rounds *rounds, uint32_t n_validators, uint32_t self)
{
    MUST(self < VALIDATORS_MAX && n_validators <= VALIDATORS_MAX);
    *rounds =
        (struct read_rounds){.n_validators = n_validators, .self = self, .quickest_ms = UINT64_MAX};
}

/* Never the round under way: a validator may have answered it before the read began, and have
 * learnt of a newer commit since. */
uint64_t read_rounds_join(struct read_rounds *rounds)
{
    rounds->wanted = rounds->last_number + 1;
    rounds->n_joined++;
    return rounds->wanted;
}

static bool is_asking(const struct read_rounds *rounds)
{
    return rounds->asking.number != 0;
}

/* A round costs as much as several reads. Validators that answer more slowly than they can are
 * short of CPU, and then many readers are served sooner by fewer rounds. */
static uint64_t next_round_ms(const struct read_rounds *rounds)
{
    const uint64_t longest_ms =
        min_u64(max_u64(rounds->n_served, ROUND_PACE_BUSY_MS), ROUND_PACE_MAX_MS);
    const uint64_t pause_ms = rounds->n_served >= ROUND_CROWD ? rounds->delays_ms : 0;

    return rounds->asking.began_ms + max_u64(min_u64(pause_ms, longest_ms), ROUND_PACE_MS);
}

static void note_duration(struct read_rounds *rounds, uint64_t now_ms)
{
    const uint64_t took_ms = now_ms - rounds->asking.began_ms;

    rounds->is_timed = false;
    rounds->quickest_ms = min_u64(rounds->quickest_ms, took_ms);
    rounds->delays_ms =
        rounds->delays_ms * 7 / 8 + min_u64(took_ms - rounds->quickest_ms, ROUND_PACE_BUSY_MS);
}

static bool may_begin(const struct read_rounds *rounds, uint64_t now_ms)
{
    return !is_asking(rounds) && rounds->wanted > rounds->last_number &&
           rounds->n_settled < SETTLED_ROUNDS_MAX && now_ms >= next_round_ms(rounds);
}

static void begin(struct read_rounds *rounds, const struct read_position *position, uint64_t now_ms)
{
    rounds->n_served = rounds->n_joined;
    rounds->n_joined = 0;
    rounds->is_timed = true;
    rounds->asking = (struct read_round){
        .number = ++rounds->last_number,
        .epoch = position->epoch,
        .began_ms = now_ms,
        .sent_ms = now_ms,
    };
}

/* READ 4: what a quorum of an earlier epoch says proves nothing about this one. */
static void drop_old_epochs(struct read_rounds *rounds, uint64_t epoch)
{
    bool is_old = (is_asking(rounds) && rounds->asking.epoch != epoch) ||
                  (rounds->n_settled > 0 && rounds->settled[0].epoch != epoch);

    if (!is_old)
        return;
    rounds->asking.number = 0;
    rounds->n_settled = 0;
    rounds->wanted = rounds->last_number + 1;
}

/* READ 3. The certificate's rank may be higher than the rank in its block's header, if the block
 * was certified again; so the block itself counts, too. */
static bool is_done(struct read_round *round, const struct read_position *position)
{
    if (!round->is_committed && (rank_cmp(position->committed, round->high) >= 0 ||
                                 hash_eq(&position->committed_block, &round->high_block))) {
        round->is_committed = true;
        round->height = position->committed_height;
    }
    return round->is_committed && position->executed_height >= round->height;
}

static void finish_settled(struct read_rounds *rounds, const struct read_position *position)
{
    uint32_t n = 0;

    while (n < rounds->n_settled && is_done(&rounds->settled[n], position))
        rounds->done = rounds->settled[n++].number;
    rounds->n_settled -= n;
    memmove(rounds->settled, rounds->settled + n, rounds->n_settled * sizeof(rounds->settled[0]));
    /* Those that are not done yet learn at which height they will be. */
    for (uint32_t i = 0; i < rounds->n_settled; i++)
        (void)is_done(&rounds->settled[i], position);
}

static void settle(struct read_rounds *rounds, const struct read_position *position)
{
    struct read_round *round = &rounds->asking;

    if ((uint32_t)__builtin_popcountll(round->answered) < quorum_size(rounds->n_validators))
        return;
    round->high = position->high;
    round->high_block = position->high_block;
    MUST(rounds->n_settled < SETTLED_ROUNDS_MAX);
    rounds->settled[rounds->n_settled++] = *round;
    round->number = 0;
}

bool read_rounds_turn(struct read_rounds *rounds, const struct read_position *position,
                      uint64_t now_ms)
{
    bool must_send = false;

    if (rounds->height != position->committed_height) {
        rounds->height = position->committed_height;
        rounds->height_ms = now_ms;
    }
    if (rounds->is_timed && !is_asking(rounds))
        note_duration(rounds, now_ms);
    drop_old_epochs(rounds, position->epoch);
    if (may_begin(rounds, now_ms)) {
        begin(rounds, position, now_ms);
        must_send = true;
    } else if (is_asking(rounds) && now_ms >= rounds->asking.sent_ms + ROUND_RESEND_MS) {
        rounds->asking.sent_ms = now_ms;
        must_send = true;
    }
    /* Not only at the beginning: a node that has just started may vouch a little later. */
    if (is_asking(rounds) && position->may_vouch) {
        rounds->asking.answered |= UINT64_C(1) << rounds->self;
        settle(rounds, position);
    }
    finish_settled(rounds, position);
    return must_send && is_asking(rounds);
}

void read_rounds_answer(struct read_rounds *rounds, uint32_t from, uint64_t number,
                        const struct read_position *position)
{
    if (!is_asking(rounds) || number != rounds->asking.number || from >= rounds->n_validators ||
        position->epoch != rounds->asking.epoch)
        return;
    rounds->asking.answered |= UINT64_C(1) << from;
    settle(rounds, position);
    finish_settled(rounds, position);
}

uint64_t read_rounds_deadline_ms(const struct read_rounds *rounds)
{
    if (is_asking(rounds))
        return rounds->asking.sent_ms + ROUND_RESEND_MS;
    if (rounds->wanted > rounds->last_number && rounds->n_settled < SETTLED_ROUNDS_MAX)
        return next_round_ms(rounds);
    return UINT64_MAX;
}

uint64_t read_rounds_gather_until_ms(const struct read_rounds *rounds, uint64_t now_ms)
{
    const uint64_t round_ms = next_round_ms(rounds);

    if (rounds->n_served <= ROUND_PACE_BUSY_MS || now_ms < rounds->height_ms + ROUND_WRITERS_MS)
        return 0;
    return round_ms > now_ms + ROUND_PACE_MS ? round_ms : 0;
}

bool read_rounds_lacks_quorum(const struct read_rounds *rounds, uint64_t number)
{
    uint64_t settled = rounds->n_settled > 0 ? rounds->settled[rounds->n_settled - 1].number : 0;

    return rounds->done < number && settled < number;
}
