/*
 * long_packets - whether the long packets of one peer reach this node.
 *
 * Pure. A tunnel whose MTU is not discovered lets heartbeats pass and drops all long packets, which
 * an idle cluster would not notice until it needs the peer. So if no long message has come for a
 * while, the node asks for one. A lost packet holds up its connection until TCP gives up, which is
 * why a way that is known to lose them is tested only rarely. Times are monotonic milliseconds.
 */
#ifndef APM2_LONG_PACKETS_H
#define APM2_LONG_PACKETS_H

#include <stddef.h>
#include <stdint.h>

/* A message of this size fills a packet of Ethernet. */
constexpr size_t LONG_MESSAGE_BYTES = 1600;

/* All zero at the start, and again whenever the peer could not answer for another reason. */
struct long_packets {
    uint64_t due_ms;      /* of the next test */
    uint64_t awaited_ms;  /* when the first unanswered test was sent; 0: there is none */
    uint64_t ahead_bytes; /* of short bodies since then */
};

/* True: send a test now. `period_ms` is the time between tests while all is well. */
bool long_packets_turn(struct long_packets *watch, uint64_t period_ms, uint64_t now_ms);
/* A long message, or a part of one, has arrived. */
void long_packets_arrived(struct long_packets *watch);
/* Short bodies have arrived, behind which the answer may be waiting on a narrow line. */
void long_packets_passed(struct long_packets *watch, size_t size);
/* The answer is late enough that maintenance should not rely on this peer. */
bool long_packets_are_overdue(const struct long_packets *watch, uint64_t now_ms);
bool long_packets_are_lost(const struct long_packets *watch, uint64_t now_ms);

#endif
