/*
 * hold_times - when a command has to be told to end, so that it has ended before its lease can.
 *
 * Pure. Times are clock_boot_ms: suspending the machine does not stop that clock.
 */
#ifndef APM2_CLI_HOLD_TIMES_H
#define APM2_CLI_HOLD_TIMES_H

#include <stdint.h>

struct hold_times {
    uint64_t term_ms; /* the command is asked to end */
    uint64_t kill_ms; /* and is made to */
};

/* For a lease that lasts until `end_ms` at least, and was last granted or renewed for `span_ms`. */
struct hold_times hold_times_of(uint64_t end_ms, uint64_t span_ms);

/* Why `lease hold` ends a job that would have gone on. */
enum job_cause { CAUSE_NONE, CAUSE_UNRENEWED, CAUSE_RECALLED, CAUSE_STOPPED };

/* What a watcher knows of a job that has been started. */
struct job_facts {
    uint64_t now_ms;
    uint64_t ttl_ms;
    uint64_t term_ms, kill_ms; /* of the lease */
    uint64_t seen_ms;          /* when the wrapper last ran */
    uint64_t end_ms;           /* the earliest of all verdicts so far */
    enum job_cause cause;      /* the first of all verdicts so far */
    bool is_lost;
    bool is_abandoned; /* the command has exited, or the wrapper or the guard is dead */
};

struct job_verdict {
    enum job_cause cause;
    bool is_lost;
    bool terms, kills;
    uint64_t end_ms;  /* the job is killed then, however long the lease lasts; or UINT64_MAX */
    uint64_t next_ms; /* the verdict may change then; or UINT64_MAX */
};

struct job_verdict hold_times_judge(const struct job_facts *facts);

#endif
