#include "common/pure/governance/binding.h"

#include "common/pure/base/hash.h"
#include "common/pure/event/approval.h"

#define BINDING_TAG "apm2/t0-binding/1"

constexpr unsigned SECOND_MS = 1000;
constexpr unsigned MINUTE_MS = 60000;
/* A life below the first is marked within a second. Such a mark counts up to the second, which
 * leaves room for a proposer's wrong clock. */
constexpr unsigned SHORT_LIFE_MS = 1800000;
constexpr unsigned SHORT_MARK_MS = 3600000;

/* The marked time in the second or minute that contains `time_ms`. */
static uint64_t marked_time(const struct hash *t0, uint32_t unit_ms, uint64_t time_ms)
{
    const uint64_t start_ms = time_ms - time_ms % unit_ms;
    const uint64_t numbers[] = {unit_ms, start_ms};
    uint8_t bytes[sizeof(numbers)];
    uint64_t mark = 0;

    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(numbers[i / 8] >> (56 - 8 * (i % 8)));
    const struct span parts[] = {hash_span(t0), span_of(bytes, sizeof(bytes))};
    const struct hash digest = hash_tagged(BINDING_TAG, parts, N_ELEMENTS(parts));
    for (size_t i = 0; i < sizeof(mark); i++)
        mark = mark << 8 | digest.b[i];
    return start_ms + mark % unit_ms;
}

bool binding_holds(const struct binding *binding, uint64_t expires_at_ms)
{
    if (expires_at_ms > binding->at_ms + APPROVAL_LIFE_MAX_MS)
        return false;
    return marked_time(&binding->t0, MINUTE_MS, expires_at_ms) == expires_at_ms ||
           (expires_at_ms <= binding->at_ms + SHORT_MARK_MS &&
            marked_time(&binding->t0, SECOND_MS, expires_at_ms) == expires_at_ms);
}

uint64_t binding_expiry(const struct binding *binding, uint64_t latest_ms)
{
    if (latest_ms < binding->at_ms + BINDING_LIFE_MIN_MS)
        return latest_ms;
    const uint32_t unit_ms = latest_ms < binding->at_ms + SHORT_LIFE_MS ? SECOND_MS : MINUTE_MS;
    const uint64_t marked_ms = marked_time(&binding->t0, unit_ms, latest_ms);

    return marked_ms <= latest_ms ? marked_ms
                                  : marked_time(&binding->t0, unit_ms, latest_ms - unit_ms);
}
