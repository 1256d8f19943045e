/* Glushkov's construction, with a Boolean function of positions as each state instead of a set.
 * A position's variable means "the rest of the text matches from here". Alternatives are then OR,
 * and look-ahead is AND, which the patterns of zod and pydantic need. */
#include <string.h>

#include "common/pure/schema/automaton.h"

static_assert(sizeof(struct automaton) + 8 <= AUTOMATON_HEAD_CELLS * sizeof(uint16_t),
              "the head and its padding are counted");

/* The term matches, and `rest` holds behind it. */
static bdd enter(struct automaton_builder *builder, uint16_t term, bdd rest)
{
    return bdd_or(&builder->bdds, builder->consuming[term],
                  bdd_and(&builder->bdds, builder->empty[term], rest));
}

/* Finds when the term matches with some characters, and when with none. */
static void find_entries(struct automaton_builder *builder, uint16_t at)
{
    const struct regex_term *terms = builder->regex.terms, *term = &terms[at];
    struct bdds *bdds = &builder->bdds;
    bdd consuming = BDD_FALSE, empty = term->kind == TERM_SEQUENCE ? BDD_TRUE : BDD_FALSE;

    if (term->kind == TERM_POSITION)
        *(term->position <= POSITION_END ? &empty : &consuming) =
            bdd_variable(bdds, term->position);
    for (uint16_t child = term->last_child; child != 0; child = terms[child].previous) {
        find_entries(builder, child);
        if (term->kind == TERM_SEQUENCE) {
            consuming = enter(builder, child, consuming);
            empty =
                terms[child].is_optional ? BDD_TRUE : bdd_and(bdds, builder->empty[child], empty);
        } else {
            consuming = bdd_or(bdds, builder->consuming[child], consuming);
            empty = bdd_or(bdds, builder->empty[child], empty);
        }
    }
    if (term->kind == TERM_AHEAD || term->kind == TERM_NOT_AHEAD) {
        empty = bdd_if(bdds, bdd_or(bdds, consuming, empty), term->kind == TERM_AHEAD,
                       term->kind != TERM_AHEAD);
        consuming = BDD_FALSE;
    }
    builder->consuming[at] = consuming;
    builder->empty[at] = empty;
}

static bdd given_start(const struct automaton_builder *builder, bdd function, bool is_at_start)
{
    const struct bdd_node *node = &builder->bdds.nodes[function];

    if (node->variable != POSITION_START)
        return function;
    return is_at_start ? node->high : node->low;
}

/* Finds what has to hold behind each position, if `behind` has to hold behind the term. */
static void find_following(struct automaton_builder *builder, uint16_t at, bdd behind)
{
    const struct regex_term *terms = builder->regex.terms, *term = &terms[at];

    if (term->repeats)
        behind = bdd_or(&builder->bdds, builder->consuming[at], behind);
    if (term->kind == TERM_POSITION)
        builder->following[term->position] = given_start(builder, behind, false);
    bdd rest = term->kind == TERM_AHEAD || term->kind == TERM_NOT_AHEAD ? BDD_TRUE : behind;
    for (uint16_t child = term->last_child; child != 0; child = terms[child].previous) {
        find_following(builder, child, rest);
        if (term->kind == TERM_SEQUENCE)
            rest = enter(builder, child, rest);
        if (terms[child].is_optional)
            rest = bdd_or(&builder->bdds, rest, behind);
    }
}

/* Splits the classes by each position's set. `ret_samples` gets one symbol of each class. */
static void find_classes(struct automaton_builder *builder, struct automaton *automaton,
                         uint8_t ret_samples[SYMBOLS_MAX])
{
    const struct regex *regex = &builder->regex;
    const uint32_t n_symbols = ASCII_END + 1 + regex->alphabet.n_cuts;

    memset(automaton->classes, 0, sizeof(automaton->classes));
    automaton->alphabet = regex->alphabet;
    automaton->n_classes = 1;
    for (uint32_t i = POSITION_END + 1; i < regex->n_positions; i++) {
        uint16_t split[SYMBOLS_MAX][2] = {{0}}, n = 0;
        for (uint32_t symbol = 0; symbol < n_symbols; symbol++) {
            uint16_t *number =
                &split[automaton->classes[symbol]][symbols_have(&regex->positions[i], symbol)];
            if (*number == 0) {
                ret_samples[n] = (uint8_t)symbol;
                *number = ++n;
            }
            automaton->classes[symbol] = (uint8_t)(*number - 1);
        }
        automaton->n_classes = n;
        (void)bdds_spend(&builder->bdds, n_symbols / 4);
    }
}

static bdd after_symbol(const void *context, uint32_t position, uint32_t symbol)
{
    const struct automaton_builder *builder = context;

    return position > POSITION_END && symbols_have(&builder->regex.positions[position], symbol)
               ? builder->following[position]
               : BDD_FALSE;
}

static bool holds_at_end(struct bdds *bdds, bdd function)
{
    while (function > BDD_TRUE && bdds_spend(bdds, 1)) {
        const struct bdd_node *node = &bdds->nodes[function];
        function = node->variable == POSITION_END ? node->high : node->low;
    }
    return function == BDD_TRUE;
}

static uint16_t state_of(struct automaton_builder *builder, bdd function)
{
    if (builder->state_numbers[function] == 0) {
        builder->bdds.is_exhausted |= builder->n_states == AUTOMATON_STATES_MAX;
        if (builder->bdds.is_exhausted)
            return 0;
        builder->states[builder->n_states++] = function;
        builder->state_numbers[function] = (uint16_t)builder->n_states;
    }
    return (uint16_t)(builder->state_numbers[function] - 1);
}

static const char no_room[] =
    "the definition's patterns together need too many states; shorten their counts";

static const char *fill_rows(struct automaton_builder *builder, struct automata_use *use,
                             struct automaton *automaton)
{
    struct bdds *bdds = &builder->bdds;
    const bdd whole = enter(builder, builder->regex.root, BDD_TRUE);
    const bdd begun_later = given_start(builder, whole, false);
    uint8_t samples[SYMBOLS_MAX] = {0};
    uint16_t *cell = automaton->cells;

    find_classes(builder, automaton, samples);
    memset(builder->state_numbers, 0, sizeof(builder->state_numbers));
    builder->n_states = 0;
    (void)state_of(builder, given_start(builder, whole, true));
    for (uint32_t i = 0; i < builder->n_states && bdds_spend(bdds, automaton->n_classes); i++) {
        use->n_cells += automaton->n_classes + 1;
        if (use->n_cells > AUTOMATA_CELLS_MAX)
            return no_room;
        for (uint32_t k = 0; k < automaton->n_classes; k++) {
            const struct bdd_substitution step = {after_symbol, builder, samples[k]};
            *cell++ =
                state_of(builder, bdd_or(bdds, bdd_substitute(bdds, builder->states[i], &step),
                                         begun_later));
        }
        *cell++ = holds_at_end(bdds, builder->states[i]);
    }
    return bdds->is_exhausted ? REGEX_TOO_LARGE : nullptr;
}

const char *automaton_build(struct span text, struct automaton_builder *builder,
                            struct automata_use *use, struct automaton *ret_automaton)
{
    use->n_cells += AUTOMATON_HEAD_CELLS;
    if (use->n_cells > AUTOMATA_CELLS_MAX)
        return no_room;
    bdds_init(&builder->bdds, AUTOMATA_WORK_MAX - use->work);
    const char *flaw = regex_read(text, &builder->bdds, &builder->regex);
    if (flaw != nullptr)
        return flaw;
    find_entries(builder, builder->regex.root);
    find_following(builder, builder->regex.root, BDD_TRUE);
    flaw = fill_rows(builder, use, ret_automaton);
    use->work = AUTOMATA_WORK_MAX - builder->bdds.work_left;
    return flaw;
}
