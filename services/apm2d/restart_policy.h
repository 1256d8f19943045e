/*
 * restart_policy - what a supervisor decides about one process: when it is started, asked to
 * stop, killed and started again.
 *
 * Pure: no clock, no process, no random numbers. Every function tells what to do about the
 * process now; the caller does it and reports the result. Times are milliseconds of one clock
 * that never steps.
 *
 *   stopped -> starting -> up -> stopping -> stopped
 *                 \        |  \-> hung (did not respond, killed) --\
 *                  \--- it ended unasked ---------------------------+-> waiting -> starting
 *                                                                   \-> failed, fenced -> starting
 *
 * A process that ends unasked is started again after 0.5 s, doubling to 5 s, with up to a fifth
 * more so that several do not return in step. After a minute of running the pause is short again.
 * Five such ends without that minute make it FAILED. It is then started every 5 s, for ever: a full
 * disk or an overloaded machine passes, and nobody may be there to type a command. The pause stays
 * short because a quorum may be waiting for this very node. Exit code 0 is no crash, but somebody
 * else's wish to restart it.
 */
#ifndef APM2_RESTART_POLICY_H
#define APM2_RESTART_POLICY_H

#include <stdint.h>

#define PROCESS_BACKOFF_MIN_MS 500u
#define PROCESS_BACKOFF_MAX_MS 5000u
#define PROCESS_CRASHES_MAX 5u
#define PROCESS_CRASHES_WINDOW_MS 60000u
#define PROCESS_EXIT_FENCED 75
#define PROCESS_ASKED_MS 200u /* exit code 0 after so long: stopped by somebody, not crashed */

#define PROCESS_STATES(X)                                                                          \
    X(STOPPED, "stopped")                                                                          \
    X(STARTING, "starting") /* runs, has not said READY yet */                                     \
    X(UP, "up")                                                                                    \
    X(STOPPING, "stopping")                                                                        \
    X(HUNG, "hung")       /* was silent too long: killed, its end is awaited */                    \
    X(WAITING, "waiting") /* died; to be started at next_start_ms */                               \
    X(DONE, "done")       /* a one-shot that succeeded */                                          \
    X(FENCED, "fenced")   /* exit 75: another process owns the node */                             \
    X(FAILED, "failed")   /* keeps ending; started again, slowly */

#define PROCESS_STATE_ENUM(name, text) PROCESS_##name,
enum process_state { PROCESS_STATES(PROCESS_STATE_ENUM) };
#undef PROCESS_STATE_ENUM

const char *process_state_text(enum process_state state);

/* What to do about the process now. */
enum process_order {
    PROCESS_LEAVE,
    PROCESS_LAUNCH,
    PROCESS_ASK,  /* its stop signal */
    PROCESS_KILL, /* it did not stop within its grace */
    PROCESS_END,  /* it hangs: SIGKILL */
};

struct restart_rules {
    uint64_t grace_ms;   /* to stop in, before it is killed */
    uint64_t silence_ms; /* killed when silent for so long; 0: it never says anything */
    uint64_t start_ms;   /* the same until it is ready */
    bool is_one_shot;    /* exit 0 means DONE */
    bool may_be_fenced;  /* exit 75 is final */
};

struct restart_policy {
    struct restart_rules rules;
    enum process_state state;
    bool is_again; /* STOPPING, to be started at once */
    uint64_t started_ms;
    uint64_t heard_ms;      /* STARTING, UP */
    uint64_t next_start_ms; /* WAITING, FAILED, FENCED */
    uint64_t kill_at_ms;    /* STOPPING; HUNG: when it was killed */
    uint64_t backoff_ms;    /* of the last crash; 0 = none lately */
    uint64_t crashes_ms[PROCESS_CRASHES_MAX];
    uint32_t n_crashes;  /* ever: the latest is at (n_crashes - 1) % PROCESS_CRASHES_MAX */
    uint32_t n_forgiven; /* of them, by somebody who asked for a new start */
};

/* How a process ended. */
struct process_end {
    bool has_exited; /* else by a signal */
    int code;
};

/* What somebody asks for. */
enum process_order restart_policy_start(struct restart_policy *policy, uint64_t now_ms);
enum process_order restart_policy_stop(struct restart_policy *policy, uint64_t now_ms);
enum process_order restart_policy_restart(struct restart_policy *policy, uint64_t now_ms);

/* What came of PROCESS_LAUNCH. `random`: for the jitter. */
void restart_policy_launched(struct restart_policy *policy, uint64_t now_ms);
void restart_policy_not_launched(struct restart_policy *policy, uint32_t random, uint64_t now_ms);

/* It said that it is ready, or that it is alive. */
void restart_policy_heard(struct restart_policy *policy, bool is_ready, uint64_t now_ms);

/* The supervisor itself has not run for `absent_ms`, as on a frozen host. The process probably has
 * not either, so that time counts neither as its silence nor against its grace. */
void restart_policy_excuse(struct restart_policy *policy, uint64_t absent_ms, uint64_t now_ms);

enum process_order restart_policy_ended(struct restart_policy *policy, struct process_end end,
                                        uint32_t random, uint64_t now_ms);

/* When restart_policy_deadline_ms has come (UINT64_MAX: never). */
enum process_order restart_policy_turn(struct restart_policy *policy, uint64_t now_ms);
uint64_t restart_policy_deadline_ms(const struct restart_policy *policy);

/* There is a process. */
bool restart_policy_has_process(const struct restart_policy *policy);
/* Neither running nor about to. */
bool restart_policy_is_down(const struct restart_policy *policy);
/* It hangs and does not even die. */
bool restart_policy_is_overdue(const struct restart_policy *policy, uint64_t now_ms);

#endif
