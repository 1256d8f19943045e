#include "services/consensus/authority/lease/lease_grace.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/state/token.h"
#include "common/pure/base/hash.h"

#define OUTAGE_TAG "apm2/outage/1"

static void set_outage_end(struct authority *authority, uint64_t time_ms)
{
    const struct hash key = hash_tagged(OUTAGE_TAG, nullptr, 0);
    uint8_t bytes[16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    authority->outage_end_ms = time_ms;
    writer_u64(&writer, time_ms);
    authority_put(authority, &key, &writer);
}

void lease_grace_begin_block(struct authority *authority, uint64_t time_ms)
{
    uint64_t first_ms = expiry_first_ms(&authority->lease_expiry);
    uint64_t due_ms = first_ms > authority->time_ms ? first_ms : authority->time_ms;

    if (authority->rules < RULES_GRACE)
        return;
    if (time_ms > due_ms && time_ms - due_ms > LEASE_GRACE_LATE_MS)
        set_outage_end(authority, time_ms);
    else if (time_ms < authority->outage_end_ms) /* block time has been rewound */
        set_outage_end(authority, 0);
}

uint64_t lease_grace_ms(const struct authority *authority, const struct lease *lease)
{
    uint64_t end_ms = authority->outage_end_ms;

    if (lease->grace_ms != LEASE_GRACE_ASKED || lease->renewed_at_ms >= end_ms ||
        lease_due_ms(authority, lease) > end_ms + LEASE_GRACE_AFTERMATH_MS ||
        token_is_recovered(authority, lease->token, lease->number))
        return 0;
    return end_ms - lease->renewed_at_ms; /* its TTL counts again from the end of the outage */
}
