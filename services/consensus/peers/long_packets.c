#include "services/consensus/peers/long_packets.h"

constexpr unsigned OVERDUE_MS = 2000;
/* The test and its answer may each have gone into a connection that a NAT had forgotten, which TCP
 * gives up after 10 s. */
constexpr unsigned LOST_MS = 25000;
constexpr unsigned LATER_TESTS_MS = 60000;

bool long_packets_turn(struct long_packets *watch, uint64_t period_ms, uint64_t now_ms)
{
    if (watch->due_ms == 0)
        watch->due_ms = now_ms + period_ms;
    if (now_ms < watch->due_ms)
        return false;
    watch->due_ms = now_ms + (long_packets_are_lost(watch, now_ms) ? LATER_TESTS_MS : OVERDUE_MS);
    if (watch->awaited_ms == 0)
        watch->awaited_ms = now_ms;
    return true;
}

void long_packets_arrived(struct long_packets *watch)
{
    *watch = (struct long_packets){.due_ms = 0};
}

void long_packets_passed(struct long_packets *watch, size_t size)
{
    if (watch->awaited_ms != 0 && (watch->ahead_bytes += size) >= 4 * LONG_MESSAGE_BYTES)
        long_packets_arrived(watch);
}

bool long_packets_are_overdue(const struct long_packets *watch, uint64_t now_ms)
{
    return watch->awaited_ms != 0 && now_ms >= watch->awaited_ms + OVERDUE_MS;
}

bool long_packets_are_lost(const struct long_packets *watch, uint64_t now_ms)
{
    return watch->awaited_ms != 0 && now_ms >= watch->awaited_ms + LOST_MS;
}
