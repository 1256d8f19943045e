/* Compares the validators' replies about one bundle. panel.c calls it after each reply. */
#include "services/libapm2/transport/agreement.h"

#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"

uint32_t agreement_needed(uint32_t n_validators)
{
    return faulty_max(n_validators) + 1;
}

bool agreement_reached(const struct opinion *opinions, uint32_t n, uint32_t which, uint32_t needed)
{
    uint32_t n_same = 0;

    MUST(which < n && opinions[which].has_answered && needed > 0);
    for (uint32_t i = 0; i < n; i++)
        n_same += opinions[i].has_answered && hash_eq(&opinions[i].all, &opinions[which].all);
    return n_same >= needed;
}

bool agreement_contradicts(const struct opinion *one, const struct opinion *other)
{
    return one->has_answered && other->has_answered && !hash_eq(&one->fact, &other->fact);
}
