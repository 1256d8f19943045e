/*
 * pace - when the next operation of a load is due, and what came of those before.
 *
 * Open loop (rate): each operation has its time, and takes as long as since then even if we were
 * late. Closed loop (window): so many under way at once. What began during the warm-up does not
 * count.
 */
#ifndef APM2_BENCH_PACE_H
#define APM2_BENCH_PACE_H

#include <stdint.h>
#include <time.h>

#include "tests/bench/sample.h"

struct pace {
    uint64_t rate;   /* a second; 0: closed loop */
    uint32_t window; /* of a closed loop */
    uint32_t seconds;
    uint64_t warmup_ms;
    uint32_t n_sent, n_done; /* the user counts n_sent */
    uint32_t n_measured;
    uint64_t begin_us, first_us, end_us;
    uint64_t last_us, gap_us;
    clock_t began_cpu;
    struct sample took;
};

void pace_begin(struct pace *pace);
/* True: the next one is due. *ret_started_us: from when on its time counts. */
bool pace_is_due(const struct pace *pace, uint64_t now_us, uint64_t *ret_started_us);
/* No longer than this until something may be due. */
int pace_wait_ms(const struct pace *pace, uint64_t now_us);
/* Nothing is left to send. A closed loop ends here, or its idle rest would lower the rate. */
void pace_end_early(struct pace *pace, uint64_t now_us);
/* All have ended, or nobody will say how. */
bool pace_is_over(const struct pace *pace, uint64_t now_us);
/* It ended as it should; the user counts n_done, of these and the others. */
void pace_take(struct pace *pace, uint64_t started_us, uint64_t now_us);

/* Lets meter.py take a reading, if it runs this program. Call it before and after what counts. */
void pace_mark(void);

double pace_per_s(const struct pace *pace);
/* Prints one line of JSON, with the CPU time of this process for each operation. */
void pace_report(struct pace *pace, uint32_t n_failed);

#endif
