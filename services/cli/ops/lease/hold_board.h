/*
 * hold_board - the memory that the three watchers of `lease hold` share.
 *
 * Any of them may be stopped or killed at any moment, so there are no locks and no messages that
 * somebody has to pass on. A watcher writes a field and rings the bells of the others. Times are
 * clock_boot_ms.
 */
#ifndef APM2_CLI_HOLD_BOARD_H
#define APM2_CLI_HOLD_BOARD_H

#include <signal.h>
#include <stdatomic.h>

#include "services/cli/ops/lease/hold_times.h"
#include "services/cli/ops/lease/kept_lease.h"

enum watcher_role { ROLE_WRAPPER, ROLE_KEEPER, ROLE_GUARD, ROLE_END };

enum hold_phase {
    PHASE_WAITING,
    PHASE_OFFERED,   /* the keeper has the lease, and the wrapper has to accept it */
    PHASE_WITHDRAWN, /* it did not: the keeper asks again once the wrapper runs */
    PHASE_RUNNING,
    PHASE_OVER, /* no process of the job is left, and none will start */
};

#define STATUS_NONE (-1)

struct hold_board {
    int bells[ROLE_END]; /* eventfds */
    _Atomic pid_t pids[ROLE_END];
    _Atomic enum hold_phase phase;

    /* From the keeper. */
    struct lease_grant grant; /* written before PHASE_OFFERED */
    _Atomic uint64_t ttl_ms;  /* likewise */
    _Atomic uint64_t term_ms, kill_ms;
    _Atomic int refusal;     /* the exit code if there is no lease, or STATUS_NONE */
    _Atomic bool is_settled; /* the wrapper need not wait for the keeper's end */

    /* From the wrapper. */
    _Atomic uint64_t started_ms; /* 0: the job was never started */
    _Atomic uint64_t seen_ms;    /* when the wrapper last ran */

    /* From the guard. */
    _Atomic pid_t leader;    /* the command's own process */
    _Atomic int stop_signal; /* that stopped the leader; the wrapper resets it */
    _Atomic int start_errno;
    _Atomic bool has_exec_failed;

    /* From any watcher. */
    _Atomic int status;           /* of the leader, as from waitpid, or STATUS_NONE */
    _Atomic enum job_cause cause; /* the first one */
    _Atomic uint64_t end_ms;      /* the job is killed then, however long the lease lasts */
    _Atomic bool is_termed;       /* the job has been sent TERM */
    _Atomic bool is_lost;
    _Atomic pid_t survivor;                    /* a process that we may not kill */
    _Atomic uint64_t heard_ms[ROLE_END][NSIG]; /* signals that the guard has yet to judge */
};

/* nullptr, with errno: no memory or no descriptors. It lasts as long as the processes. */
struct hold_board *hold_board_new(void);

void hold_board_ring(const struct hold_board *board);

/* False: the phase was not `from`. */
bool hold_board_move(struct hold_board *board, enum hold_phase from, enum hold_phase to);

/* Moves to PHASE_OVER, unless the job runs. */
void hold_board_call_off(struct hold_board *board);

/* Notes why the job has to end, unless there is a cause already. */
void hold_board_blame(struct hold_board *board, enum job_cause cause);

void hold_board_lose(struct hold_board *board);

/* Only ever moves end_ms earlier. */
void hold_board_end_by(struct hold_board *board, uint64_t end_ms);

#endif
