/*
 * automaton - a regular expression as a deterministic automaton. Private to this folder.
 *
 * Matching takes one transition for each character. Building counts its steps against a budget, so
 * every validator refuses the same patterns.
 */
#ifndef APM2_AUTOMATON_H
#define APM2_AUTOMATON_H

#include "common/pure/schema/pattern.h"
#include "common/pure/schema/regex.h"

#define AUTOMATON_STATES_MAX 2100u
/* For all patterns of a definition. */
#define AUTOMATA_CELLS_MAX 65536u
#define AUTOMATA_WORK_MAX 1500000u
/* What an automaton takes besides its rows, in cells. */
#define AUTOMATON_HEAD_CELLS 400u

/* Symbols that the pattern treats alike form a class. Each state has a row of cells: the next state
 * for each class, and then whether a text may end here. State 0 is the first. */
struct automaton {
    struct alphabet alphabet;
    uint8_t classes[SYMBOLS_MAX];
    uint32_t n_classes;
    uint16_t cells[];
};

/* Memory for building; it need not be cleared. */
struct automaton_builder {
    struct regex regex;
    struct bdds bdds;
    bdd consuming[REGEX_TERMS_MAX], empty[REGEX_TERMS_MAX]; /* by term */
    bdd following[REGEX_POSITIONS_MAX];
    bdd states[AUTOMATON_STATES_MAX];
    uint16_t state_numbers[BDD_NODES_MAX]; /* by function, plus one */
    uint32_t n_states;
};

/* What a definition's patterns have used so far. */
struct automata_use {
    uint32_t n_cells, work;
};

/* nullptr, or why the text is refused. `ret_automaton` has room for the cells that are left. */
const char *automaton_build(struct span text, struct automaton_builder *builder,
                            struct automata_use *use, struct automaton *ret_automaton);

/* `text` is UTF-8. */
bool automaton_matches(const struct automaton *automaton, struct span text);

/* A pattern in either compiled form. */
struct matcher {
    const struct automaton *automaton; /* nullptr: `pattern` counts */
    struct pattern pattern;
};

/* Does `whole` match every text that `part` matches? It answers no after 4,096 pairs of states, or
 * once it has raised *work above `work_max`. */
bool matcher_covers(const struct matcher *whole, const struct matcher *part, uint32_t work_max,
                    uint32_t *work);
/* Does no text match both? The same bounds apply. */
bool matchers_are_disjoint(const struct matcher *a, const struct matcher *b, uint32_t work_max,
                           uint32_t *work);

#endif
