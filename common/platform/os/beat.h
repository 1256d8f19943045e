/*
 * beat - common instants for the periodic work of a node's services.
 *
 * Waking up costs more than most of that work. If a service does all of it at one instant, and the
 * other services ask their questions then, a few wakeups serve everything. The instants depend on
 * the node's name, so that several nodes on one host take turns.
 */
#ifndef APM2_BEAT_H
#define APM2_BEAT_H

#include <stdint.h>

/* The first beat after now_ms (clock_mono_ms), at most period_ms later. The beats of a period are
 * also beats of each period that divides it. */
uint64_t beat_next_ms(const char *node, uint64_t now_ms, uint64_t period_ms);

#endif
