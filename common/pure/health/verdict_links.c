/* Faults of the network between validators that are running. */
#include "common/pure/health/reasons.h"

/* More links than these are a partition, which the reasons about single validators describe. */
constexpr unsigned CUTS_NAMED = 6;

/* A validator without any link has a reason of its own. */
static bool has_links(const struct work *work, uint32_t i)
{
    return (work->links[i] & ~bit_u64(i)) != 0;
}

static bool is_deaf_to(const struct facts *facts, const struct work *work, uint32_t a, uint32_t b)
{
    return (facts->validators[a].deaf_to & ~work->links[a] & bit_u64(b)) != 0;
}

static void say_cut(const struct facts *facts, const struct work *work, uint32_t a, uint32_t b,
                    struct verdict *verdict)
{
    const bool is_a_deaf = is_deaf_to(facts, work, a, b), is_b_deaf = is_deaf_to(facts, work, b, a);
    const char *deaf = facts->validators[is_a_deaf ? a : b].id,
               *unheard = facts->validators[is_a_deaf ? b : a].id;

    REASON_ADD(
        verdict, facts, .id = HEALTH_link_cut, .validator = deaf, .extra = unheard,
        .detail = is_a_deaf && is_b_deaf
                      ? "in both directions"
                      : detail_printf("in one direction: %s does not hear %s", deaf, unheard).text);
}

uint64_t judge_cuts(const struct facts *facts, const struct work *work, struct verdict *verdict)
{
    uint64_t ends = 0;
    uint32_t n_named = 0;

    for (uint32_t a = 0; a < facts->n; a++) {
        for (uint32_t b = a + 1; b < facts->n && n_named < CUTS_NAMED; b++) {
            if (!has_links(work, a) || !has_links(work, b) ||
                (!is_deaf_to(facts, work, a, b) && !is_deaf_to(facts, work, b, a)))
                continue;
            say_cut(facts, work, a, b, verdict);
            ends |= bit_u64(a) | bit_u64(b);
            n_named++;
        }
    }
    return ends;
}

/* If this node keeps losing most of the others, it is rather its own network that fails. */
void judge_flapping(const struct facts *facts, struct verdict *verdict)
{
    uint32_t n_flapping = 0, n_flaps = 0;

    for (uint32_t i = 0; i < facts->n; i++) {
        n_flapping += facts->validators[i].n_flaps > 0;
        n_flaps = facts->validators[i].n_flaps > n_flaps ? facts->validators[i].n_flaps : n_flaps;
    }
    if (n_flapping > 1 && 2 * n_flapping >= facts->n) {
        REASON_ADD(verdict, facts, .id = HEALTH_flapping, .detail = detail_number(n_flaps).text,
                   .extra = "the others");
        return;
    }
    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        if (it->n_flaps > 0)
            REASON_ADD(verdict, facts, .id = HEALTH_flapping, .validator = it->id,
                       .detail = detail_number(it->n_flaps).text, .extra = "it");
    }
}
