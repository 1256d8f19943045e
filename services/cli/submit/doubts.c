#include "services/cli/submit/doubts.h"

#include <stdio.h>

#include "common/pure/base/must.h"

uint32_t doubts_place(const struct submitter_plan *plan, uint32_t node)
{
    uint32_t i = 0;
    const char *name = plan->cluster->nodes[node].name;
    while (i < apm2_cluster_n_nodes(plan->chain) &&
           strcmp(apm2_cluster_node(plan->chain, i), name) != 0)
        i++;
    return i;
}

struct doubts doubts_of(const struct submitter_plan *plan)
{
    struct doubts doubts = {{false}};

    for (uint32_t i = 0; i < plan->cluster->n; i++) {
        uint32_t place = doubts_place(plan, i);
        doubts.is_doubted[i] =
            place < apm2_cluster_n_nodes(plan->chain) && apm2_cluster_doubts(plan->chain, place);
    }
    return doubts;
}

/* A node that left the validators may go on running, and answering questions. */
bool doubts_is_member(const struct submitter_plan *plan, uint32_t node)
{
    return doubts_place(plan, node) < apm2_cluster_n_nodes(plan->chain);
}

uint32_t doubts_pass_over(const struct submitter_plan *plan, uint32_t node)
{
    const struct doubts doubts = doubts_of(plan);
    uint32_t n = plan->cluster->n;

    MUST(n > 0);
    for (uint32_t i = 0;
         i < n && (doubts.is_doubted[node % n] || !doubts_is_member(plan, node % n)); i++)
        node++;
    return node % n;
}

void doubts_tell(const struct submitter_plan *plan, const struct doubts *before)
{
    const struct doubts now = doubts_of(plan);

    for (uint32_t i = 0; i < plan->cluster->n; i++)
        if (now.is_doubted[i] && !before->is_doubted[i])
            tell_warning("%s told another outcome than the other validators: it lies, or its "
                         "state is damaged; do not rely on what it alone says",
                         plan->cluster->nodes[i].name);
}
