/*
 * bdd - Boolean functions as reduced ordered binary decision diagrams. Private to this folder.
 *
 * Equal functions have equal numbers. Once the nodes or the work run out, `is_exhausted` is set and
 * all results are meaningless. The sizes here decide the work, so they are part of the rules.
 */
#ifndef APM2_BDD_H
#define APM2_BDD_H

#include <stdint.h>

typedef uint16_t bdd;
#define BDD_FALSE 0u
#define BDD_TRUE 1u
#define BDD_NODES_MAX 32768u
#define BDD_MEMOS 8192u

/* Lower variables are nearer to the root. */
struct bdd_node {
    uint16_t variable;
    bdd low, high;
    bdd next; /* in its bucket */
};

struct bdd_memo {
    uint16_t key[3];
    bdd result;
};

struct bdds {
    uint32_t n, work_left;
    bool is_exhausted;
    bdd buckets[BDD_NODES_MAX / 2];
    struct bdd_memo memos[BDD_MEMOS];
    struct bdd_node nodes[BDD_NODES_MAX];
};

void bdds_init(struct bdds *bdds, uint32_t work);
bool bdds_spend(struct bdds *bdds, uint32_t work);

bdd bdd_variable(struct bdds *bdds, uint32_t variable);
bdd bdd_if(struct bdds *bdds, bdd condition, bdd then, bdd otherwise);

static inline bdd bdd_or(struct bdds *bdds, bdd a, bdd b)
{
    return bdd_if(bdds, a, BDD_TRUE, b);
}

static inline bdd bdd_and(struct bdds *bdds, bdd a, bdd b)
{
    return bdd_if(bdds, a, b, BDD_FALSE);
}

/* Gives a function for each variable. Results are remembered by `number`. */
struct bdd_substitution {
    bdd (*of)(const void *context, uint32_t variable, uint32_t number);
    const void *context;
    uint16_t number;
};
bdd bdd_substitute(struct bdds *bdds, bdd function, const struct bdd_substitution *substitution);

#endif
