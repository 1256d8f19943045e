#include "common/pure/schema/automaton.h"

#include "common/pure/base/utf8.h"

constexpr unsigned PAIRS_MAX = 4096;
/* A state of a pattern of atoms is its atom and how often that has matched. */
constexpr unsigned ATOM_SHIFT = 16;
#define DEAD UINT32_MAX

static const uint16_t *row_of(const struct automaton *automaton, uint32_t state)
{
    return &automaton->cells[(size_t)state * (automaton->n_classes + 1)];
}

static uint32_t next_state(const struct automaton *automaton, uint32_t state, uint32_t character)
{
    return row_of(automaton,
                  state)[automaton->classes[alphabet_symbol(&automaton->alphabet, character)]];
}

bool automaton_matches(const struct automaton *automaton, struct span text)
{
    uint32_t state = 0;

    while (text.size > 0)
        state = next_state(automaton, state, utf8_take(&text));
    return row_of(automaton, state)[automaton->n_classes] != 0;
}

/* ---- comparing two patterns ---- */

static uint32_t advance(const struct matcher *matcher, uint32_t state, uint32_t character)
{
    if (matcher->automaton != nullptr)
        return next_state(matcher->automaton, state, character);
    for (uint32_t i = state >> ATOM_SHIFT, n = (uint16_t)state; i < matcher->pattern.n;
         i++, n = 0) {
        const struct atom *atom = &matcher->pattern.atoms[i];
        if (n < atom->count.max && atom_has(atom, character))
            return i << ATOM_SHIFT |
                   (n + (n < atom->count.min || atom->count.max != COUNT_ENDLESS));
        if (n < atom->count.min)
            break;
    }
    return DEAD;
}

static bool may_end(const struct matcher *matcher, uint32_t state)
{
    if (matcher->automaton != nullptr)
        return row_of(matcher->automaton, state)[matcher->automaton->n_classes] != 0;
    for (uint32_t i = state >> ATOM_SHIFT, n = (uint16_t)state; i < matcher->pattern.n; i++, n = 0)
        if (n < matcher->pattern.atoms[i].count.min)
            return false;
    return state != DEAD;
}

/* The pairs of states that some text leads to, in the order in which they were found. */
struct pairs {
    uint32_t n, n_probes;
    uint16_t buckets[PAIRS_MAX / 4]; /* an index plus one */
    struct pair {
        uint32_t whole, part;
        uint16_t next;
    } all[PAIRS_MAX];
};

static bool add_pair(struct pairs *pairs, uint32_t whole, uint32_t part)
{
    uint16_t *bucket =
        &pairs->buckets[((uint64_t)whole * 0x9e3779b1u + (uint64_t)part * 0x85ebca6bu) / 0x400000u %
                        N_ELEMENTS(pairs->buckets)];

    for (uint16_t at = *bucket; at != 0; at = pairs->all[at - 1].next, pairs->n_probes++)
        if (pairs->all[at - 1].whole == whole && pairs->all[at - 1].part == part)
            return true;
    if (pairs->n == PAIRS_MAX)
        return false;
    pairs->all[pairs->n++] = (struct pair){whole, part, *bucket};
    *bucket = (uint16_t)pairs->n;
    return true;
}

static uint32_t add_cuts(const struct automaton *automaton, uint32_t *samples, uint32_t n)
{
    for (uint32_t i = 0; automaton != nullptr && i < automaton->alphabet.n_cuts; i++)
        samples[n++] = automaton->alphabet.cuts[i];
    return n;
}

/* Does `whole` give this verdict on every text that `part` matches? */
static bool always_gives(const struct matcher *whole, bool verdict, const struct matcher *part,
                         uint32_t work_max, uint32_t *work)
{
    struct pairs pairs = {.n = 0};
    uint32_t samples[2 * SYMBOLS_MAX], n = 0;

    for (; n <= ASCII_END; n++)
        samples[n] = n;
    n = add_cuts(part->automaton, samples, add_cuts(whole->automaton, samples, n));
    (void)add_pair(&pairs, 0, 0);
    for (uint32_t i = 0; i < pairs.n; i++) {
        const struct pair pair = pairs.all[i];
        *work += n * (16 + whole->pattern.n + part->pattern.n) / 32 + pairs.n_probes / 8;
        pairs.n_probes = 0;
        if (*work > work_max || (may_end(part, pair.part) && may_end(whole, pair.whole) != verdict))
            return false;
        for (uint32_t k = 0; k < n; k++) {
            const uint32_t next = advance(part, pair.part, samples[k]);
            if (next != DEAD && !add_pair(&pairs, advance(whole, pair.whole, samples[k]), next))
                return false;
        }
    }
    return true;
}

bool matcher_covers(const struct matcher *whole, const struct matcher *part, uint32_t work_max,
                    uint32_t *work)
{
    return always_gives(whole, true, part, work_max, work);
}

bool matchers_are_disjoint(const struct matcher *a, const struct matcher *b, uint32_t work_max,
                           uint32_t *work)
{
    return always_gives(a, false, b, work_max, work);
}
