#include "common/pure/schema/bdd.h"

#include <string.h>

#define NO_VARIABLE UINT16_MAX
constexpr unsigned WORK_OF_INIT = 1000;

void bdds_init(struct bdds *bdds, uint32_t work)
{
    memset(bdds->buckets, 0, sizeof(bdds->buckets));
    memset(bdds->memos, 0, sizeof(bdds->memos));
    bdds->nodes[BDD_FALSE] = bdds->nodes[BDD_TRUE] = (struct bdd_node){.variable = NO_VARIABLE};
    bdds->n = 2;
    bdds->work_left = work;
    bdds->is_exhausted = false;
    (void)bdds_spend(bdds, WORK_OF_INIT);
}

bool bdds_spend(struct bdds *bdds, uint32_t work)
{
    bdds->is_exhausted |= work > bdds->work_left;
    if (!bdds->is_exhausted)
        bdds->work_left -= work;
    return !bdds->is_exhausted;
}

static uint32_t mix(uint64_t a, uint64_t b, uint64_t c)
{
    return (uint32_t)((a * 0x9e3779b1u + b * 0x85ebca6bu + c * 0xc2b2ae35u) >> 17);
}

static bdd make(struct bdds *bdds, uint16_t variable, bdd low, bdd high)
{
    bdd *bucket = &bdds->buckets[mix(variable, low, high) % (BDD_NODES_MAX / 2)];

    if (low == high)
        return low;
    for (bdd at = *bucket; at != BDD_FALSE && bdds_spend(bdds, 1); at = bdds->nodes[at].next) {
        const struct bdd_node *node = &bdds->nodes[at];
        if (node->variable == variable && node->low == low && node->high == high)
            return at;
    }
    bdds->is_exhausted |= bdds->n == BDD_NODES_MAX;
    if (bdds->is_exhausted)
        return BDD_FALSE;
    bdds->nodes[bdds->n] = (struct bdd_node){variable, low, high, *bucket};
    *bucket = (bdd)bdds->n++;
    return *bucket;
}

bdd bdd_variable(struct bdds *bdds, uint32_t variable)
{
    return make(bdds, (uint16_t)variable, BDD_FALSE, BDD_TRUE);
}

static struct bdd_memo *memo_for(struct bdds *bdds, const struct bdd_memo *wanted)
{
    return &bdds->memos[mix(wanted->key[0], wanted->key[1], wanted->key[2]) % BDD_MEMOS];
}

bdd bdd_if(struct bdds *bdds, bdd condition, bdd then, bdd otherwise)
{
    struct bdd_memo own = {.key = {condition, then, otherwise}}, *memo = memo_for(bdds, &own);
    uint16_t top = NO_VARIABLE;
    bdd lows[3], highs[3];

    if (condition <= BDD_TRUE || then == otherwise)
        return condition == BDD_TRUE ? then : otherwise;
    if (then == BDD_TRUE && (otherwise == BDD_FALSE || otherwise == condition))
        return condition;
    if (!bdds_spend(bdds, 1) || memcmp(memo->key, own.key, sizeof(own.key)) == 0)
        return memo->result;
    for (size_t i = 0; i < 3; i++)
        if (bdds->nodes[own.key[i]].variable < top)
            top = bdds->nodes[own.key[i]].variable;
    for (size_t i = 0; i < 3; i++) {
        const struct bdd_node *node = &bdds->nodes[own.key[i]];
        lows[i] = node->variable == top ? node->low : own.key[i];
        highs[i] = node->variable == top ? node->high : own.key[i];
    }
    /* In separate statements, because the order of calls decides the work. */
    const bdd low = bdd_if(bdds, lows[0], lows[1], lows[2]);
    const bdd high = bdd_if(bdds, highs[0], highs[1], highs[2]);
    own.result = make(bdds, top, low, high);
    *memo = own;
    return own.result;
}

bdd bdd_substitute(struct bdds *bdds, bdd function, const struct bdd_substitution *substitution)
{
    struct bdd_memo own = {.key = {function, substitution->number, UINT16_MAX}};
    struct bdd_memo *memo = memo_for(bdds, &own);
    const struct bdd_node node = bdds->nodes[function];

    if (function <= BDD_TRUE)
        return function;
    if (!bdds_spend(bdds, 1) || memcmp(memo->key, own.key, sizeof(own.key)) == 0)
        return memo->result;
    const bdd condition =
        substitution->of(substitution->context, node.variable, substitution->number);
    const bdd low = bdd_substitute(bdds, node.low, substitution);
    const bdd high = condition == BDD_FALSE ? low : bdd_substitute(bdds, node.high, substitution);
    own.result = bdd_if(bdds, condition, high, low);
    *memo = own;
    return own.result;
}
