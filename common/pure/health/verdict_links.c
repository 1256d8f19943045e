/* Faults of the network between validators that are running. */
#include "common/pure/health/reasons.h"

#include "common/pure/base/quantity.h"

/* More links than these are a partition, which the reasons about single validators describe. */
constexpr unsigned LINKS_NAMED = 6;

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
        for (uint32_t b = a + 1; b < facts->n && n_named < LINKS_NAMED; b++) {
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

/* ---- what passes over a link ---- */

static struct detail_text names_of(const struct facts *facts, uint64_t validators)
{
    struct detail_text names = {""};

    for (; validators != 0; validators &= validators - 1)
        names = detail_printf("%s%s%s", names.text, names.text[0] != 0 ? ", " : "",
                              facts->validators[__builtin_ctzll(validators)].id);
    return names;
}

/* The validators from which or to which the long packets of this one are lost. */
static uint64_t lossy_links(const struct facts *facts, uint32_t validator)
{
    uint64_t lossy = facts->validators[validator].line.loses_long;

    for (uint32_t i = 0; i < facts->n; i++)
        if ((facts->validators[i].line.loses_long & bit_u64(validator)) != 0)
            lossy |= bit_u64(i);
    return lossy & ~bit_u64(validator);
}

/* The validator with the most such links is named first, because the tunnel is probably its own. Of
 * two ends, the one that misses the packets is named. */
void judge_long_packets(const struct facts *facts, const struct work *work, struct verdict *verdict)
{
    uint64_t unnamed = work->present;

    for (uint32_t n_named = 0; n_named < LINKS_NAMED; n_named++) {
        uint32_t worst = 0, most = 0;
        for (uint32_t i = 0; i < facts->n; i++) {
            const uint64_t others = lossy_links(facts, i) & unnamed;
            const uint32_t weight =
                2 * count_bits(others) + ((facts->validators[i].line.loses_long & others) != 0);
            if ((unnamed & bit_u64(i)) != 0 && weight > most) {
                most = weight;
                worst = i;
            }
        }
        if (most == 0)
            return;
        unnamed &= ~bit_u64(worst);
        REASON_ADD(verdict, facts, .id = HEALTH_long_packets_lost,
                   .validator = facts->validators[worst].id,
                   .detail = names_of(facts, lossy_links(facts, worst) & unnamed).text,
                   .extra = facts->validators[worst].host);
    }
}

/* In the unit in which lines are sold. */
static struct detail_text rate_text(uint64_t bytes_per_s)
{
    const double kbit = (double)bytes_per_s * 8 / 1000;

    return kbit < 1000 ? detail_printf("%.0f kbit/s", kbit)
                       : detail_printf("%.1f Mbit/s", kbit / 1000);
}

struct detail_text detail_progress(const struct line_facts *line)
{
    if (line->bytes_per_s == 0)
        return (struct detail_text){""};
    if (line->left_ms > 0)
        return detail_printf(" at %s, with about %s left", rate_text(line->bytes_per_s).text,
                             duration_roughly(line->left_ms).text);
    if (line->load_per_s == 0)
        return detail_printf(" at %s", rate_text(line->bytes_per_s).text);
    return detail_printf(" at %s, while the chain grows by %s", rate_text(line->bytes_per_s).text,
                         rate_text(line->load_per_s).text);
}

void judge_narrow_lines(const struct facts *facts, const struct work *work, struct verdict *verdict)
{
    for (uint32_t i = 0; i < facts->n; i++) {
        const struct line_facts *line = &facts->validators[i].line;
        if (!line->is_narrow || (work->present & bit_u64(i)) == 0)
            continue;
        REASON_ADD(
            verdict, facts, .id = HEALTH_line_too_narrow, .validator = facts->validators[i].id,
            .detail = rate_text(line->bytes_per_s).text,
            .extra =
                line->load_per_s > 0 && line->left_ms == 0
                    ? detail_printf("the chain grows by %s", rate_text(line->load_per_s).text).text
                    : "it falls behind again and again");
    }
}
