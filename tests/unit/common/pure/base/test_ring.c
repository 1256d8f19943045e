/* Two rings against an array that gives each slot its ring and a rank in it. */
#include "common/pure/base/ring.h"

#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

constexpr unsigned N = 12;
constexpr unsigned NOWHERE = 2;

static struct ring_link links[N];
static uint32_t rings[2] = {SLOT_NONE, SLOT_NONE};
static uint32_t ring_of[N];
static int64_t rank_of[N], last_rank;

/* The model's first slot of the ring above that rank. */
static uint32_t first_above(uint32_t ring, int64_t rank)
{
    uint32_t first = SLOT_NONE;

    for (uint32_t i = 0; i < N; i++)
        if (ring_of[i] == ring && rank_of[i] > rank &&
            (first == SLOT_NONE || rank_of[i] < rank_of[first]))
            first = i;
    return first;
}

static void place(uint32_t slot, uint32_t ring, bool is_first)
{
    last_rank++;
    ring_of[slot] = ring;
    rank_of[slot] = is_first ? -last_rank : last_rank;
}

static void change(struct rng *rng)
{
    const uint32_t to = (uint32_t)rng_below(rng, 2);
    uint32_t slot = (uint32_t)rng_below(rng, N);

    if (ring_of[slot] == NOWHERE) {
        const bool is_first = rng_chance(rng, 500);
        (is_first ? ring_prepend : ring_append)(links, &rings[to], slot);
        place(slot, to, is_first);
    } else if (rng_chance(rng, 500)) {
        ring_remove(links, &rings[ring_of[slot]], slot);
        ring_of[slot] = NOWHERE;
    } else if (rng_chance(rng, 700)) {
        slot = first_above(to, INT64_MIN);
        ck_assert_uint_eq(ring_take(links, &rings[to]), slot);
        if (slot != SLOT_NONE)
            ring_of[slot] = NOWHERE;
    } else {
        ring_append_all(links, &rings[to], rings[1 - to]);
        rings[1 - to] = SLOT_NONE;
        while ((slot = first_above(1 - to, INT64_MIN)) != SLOT_NONE)
            place(slot, to, false);
    }
}

START_TEST(rings_keep_the_order_of_ranks)
{
    struct rng rng = {1};

    for (uint32_t i = 0; i < N; i++)
        ring_of[i] = NOWHERE;
    for (uint32_t step = 0; step < 5000; step++) {
        change(&rng);
        for (uint32_t ring = 0; ring < 2; ring++) {
            ck_assert_uint_eq(rings[ring], first_above(ring, INT64_MIN));
            for (uint32_t at = rings[ring]; at != SLOT_NONE; at = first_above(ring, rank_of[at]))
                ck_assert_uint_eq(ring_next(links, rings[ring], at),
                                  first_above(ring, rank_of[at]));
        }
    }
}
END_TEST

UNIT_MAIN("ring", nullptr, nullptr, { tcase_add_test(tc, rings_keep_the_order_of_ranks); })
