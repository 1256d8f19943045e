#include "services/consensus/authority/governance/prefix_reads.h"

#define PREFIX_READS_TAG "apm2/prefix-reads/1"

static_assert(NAMESPACES_MAX <= 64, "a bit of prefix_reads for each");

void prefix_reads_set(struct authority *authority, uint32_t space, bool is_by_prefix)
{
    const struct hash key =
        entry_key(PREFIX_READS_TAG, name_span(&authority->spaces[space]), span_of("", 0));
    const uint64_t bit = UINT64_C(1) << space;
    uint8_t bytes[16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    authority->prefix_reads =
        is_by_prefix ? authority->prefix_reads | bit : authority->prefix_reads & ~bit;
    writer_u64(&writer, is_by_prefix);
    authority_put(authority, &key, &writer);
}

enum outcome namespace_choose_reads(const struct act *act)
{
    const bool is_by_prefix = act->payload->ReadsChosen.by_prefix != 0;

    if (!is_by_prefix && act->authority->rules >= RULES_CLOSED_READS)
        return OUTCOME_BAD_PAYLOAD;
    prefix_reads_set(act->authority, act->space, is_by_prefix);
    return OUTCOME_APPLIED;
}
