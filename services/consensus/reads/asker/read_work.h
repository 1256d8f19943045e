/*
 * read_work - makes long answers rest while somebody writes, so that readers cannot delay writers.
 *
 * Whatever has made a long answer says so with reads_worked. read_pace.h has the arithmetic.
 */
#ifndef APM2_READS_READ_WORK_H
#define APM2_READS_READ_WORK_H

#include "services/consensus/reads/reads.h"

/* Like reads_worked, for a line that rests until `*rest_until_ms`. */
void read_work_note(const struct reads *reads, uint64_t since_ms, uint64_t *rest_until_ms);
#endif
