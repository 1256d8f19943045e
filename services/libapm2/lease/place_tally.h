/*
 * place_tally - what to believe of a place in a queue, given what each validator says of it.
 *
 * Pure. Any state but "waiting" counts only when f + 1 validators report it.
 */
#ifndef APM2_LIBAPM2_PLACE_TALLY_H
#define APM2_LIBAPM2_PLACE_TALLY_H

#include <stdint.h>

enum place_state { PLACE_WAITING, PLACE_CALLED, PLACE_GRANTED, PLACE_GONE };

/* Zeroed: it waits, or the validator has said nothing. */
struct place_report {
    enum place_state state;
    /* GRANTED: */
    uint64_t token;
    uint64_t expires_ms; /* by the cluster's clock */
    uint64_t latest_ms;  /* the end by io_now_ms, counted from before the question left */
};

/* A grant has the earliest ends among the validators that confirm it. */
struct place_report place_tally(const struct place_report *reports, uint32_t n, uint32_t n_needed);

#endif
