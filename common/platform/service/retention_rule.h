/*
 * retention_rule - what a node's settings say about how much of the ledger it keeps.
 */
#ifndef APM2_RETENTION_RULE_H
#define APM2_RETENTION_RULE_H

#include "common/platform/conf/conf.h"
#include "common/pure/ledger/prune_goal.h"

static inline struct prune_rule retention_rule_of(const struct conf *conf, uint64_t now_ms)
{
    const struct retention retention = conf_retention(conf, SETTING_ledger_retention);

    return (struct prune_rule){
        .keep_ms = retention.ms,
        .keep_bytes = retention.bytes,
        .min_age_ms = conf_ms(conf, SETTING_ledger_min_age),
        .min_blocks = conf_u64(conf, SETTING_ledger_min_blocks),
        .now_ms = now_ms,
    };
}

#endif
