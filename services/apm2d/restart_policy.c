#include "services/apm2d/restart_policy.h"

#include "common/pure/base/ids.h"
#include "common/pure/base/must.h"

/* SIGKILL works at once, unless the process hangs inside the kernel. */
constexpr unsigned OVERDUE_MS = 5000;

const char *process_state_text(enum process_state state)
{
#define PROCESS_STATE_TEXT(name, text) text,
    static const char *const texts[] = {PROCESS_STATES(PROCESS_STATE_TEXT)};
#undef PROCESS_STATE_TEXT
    return texts[state];
}

bool restart_policy_has_process(const struct restart_policy *policy)
{
    return policy->state == PROCESS_STARTING || policy->state == PROCESS_UP ||
           policy->state == PROCESS_STOPPING || policy->state == PROCESS_HUNG;
}

/* What keeps failing is tried for ever: most causes pass without anybody's help. */
static bool is_to_be_started(const struct restart_policy *policy)
{
    return policy->state == PROCESS_WAITING || policy->state == PROCESS_FAILED ||
           policy->state == PROCESS_FENCED;
}

bool restart_policy_is_down(const struct restart_policy *policy)
{
    return !restart_policy_has_process(policy) && !is_to_be_started(policy);
}

/* An operator who asks for a start has repaired something, or wants to see it fail again. */
static void forgive(struct restart_policy *policy)
{
    policy->n_forgiven = policy->n_crashes;
    policy->backoff_ms = 0;
}

enum process_order restart_policy_start(struct restart_policy *policy, uint64_t)
{
    if (policy->state == PROCESS_STOPPING)
        policy->is_again = true;
    if (restart_policy_has_process(policy))
        return PROCESS_LEAVE;
    forgive(policy);
    return PROCESS_LAUNCH;
}

enum process_order restart_policy_stop(struct restart_policy *policy, uint64_t now_ms)
{
    policy->is_again = false;
    if (policy->state == PROCESS_STOPPING)
        return PROCESS_LEAVE;
    if (!restart_policy_has_process(policy)) {
        policy->state = PROCESS_STOPPED;
        return PROCESS_LEAVE;
    }
    enum process_order order = policy->state == PROCESS_HUNG ? PROCESS_LEAVE : PROCESS_ASK;
    policy->state = PROCESS_STOPPING;
    policy->kill_at_ms = now_ms + policy->rules.grace_ms;
    return order;
}

enum process_order restart_policy_restart(struct restart_policy *policy, uint64_t now_ms)
{
    if (!restart_policy_has_process(policy))
        return restart_policy_start(policy, now_ms);
    forgive(policy);
    enum process_order order = restart_policy_stop(policy, now_ms);
    policy->is_again = true;
    return order;
}

void restart_policy_launched(struct restart_policy *policy, uint64_t now_ms)
{
    MUST(!restart_policy_has_process(policy));
    policy->state = policy->rules.silence_ms > 0 ? PROCESS_STARTING : PROCESS_UP;
    policy->started_ms = now_ms;
    policy->heard_ms = now_ms;
}

static void note_crash(struct restart_policy *policy, uint64_t now_ms)
{
    bool was_long = now_ms - policy->started_ms >= PROCESS_CRASHES_WINDOW_MS;
    uint64_t next_ms = policy->backoff_ms * 2;
    if (was_long || next_ms < PROCESS_BACKOFF_MIN_MS)
        next_ms = PROCESS_BACKOFF_MIN_MS;
    policy->backoff_ms = next_ms < PROCESS_BACKOFF_MAX_MS ? next_ms : PROCESS_BACKOFF_MAX_MS;
    policy->crashes_ms[policy->n_crashes % PROCESS_CRASHES_MAX] = now_ms;
    policy->n_crashes++;
}

static bool is_crash_loop(const struct restart_policy *policy)
{
    if (policy->n_crashes - policy->n_forgiven < PROCESS_CRASHES_MAX)
        return false;
    uint64_t last_ms = policy->crashes_ms[(policy->n_crashes - 1) % PROCESS_CRASHES_MAX];
    uint64_t first_ms = policy->crashes_ms[policy->n_crashes % PROCESS_CRASHES_MAX];
    return last_ms - first_ms < PROCESS_CRASHES_WINDOW_MS;
}

static void crashed(struct restart_policy *policy, uint32_t random, uint64_t now_ms)
{
    note_crash(policy, now_ms);
    if (is_crash_loop(policy))
        policy->backoff_ms = PROCESS_BACKOFF_MAX_MS;
    uint64_t jitter_ms = random % (policy->backoff_ms / 5 + 1);
    policy->state = policy->backoff_ms == PROCESS_BACKOFF_MAX_MS ? PROCESS_FAILED : PROCESS_WAITING;
    policy->next_start_ms = now_ms + policy->backoff_ms + jitter_ms;
}

void restart_policy_not_launched(struct restart_policy *policy, uint32_t random, uint64_t now_ms)
{
    policy->started_ms = now_ms;
    crashed(policy, random, now_ms);
}

void restart_policy_heard(struct restart_policy *policy, bool is_ready, uint64_t now_ms)
{
    policy->heard_ms = now_ms;
    if (is_ready && policy->state == PROCESS_STARTING)
        policy->state = PROCESS_UP;
}

/* A time that was set after the absence must not move beyond what could be set now. */
static void postpone(uint64_t *time_ms, uint64_t by_ms, uint64_t latest_ms)
{
    *time_ms = max_u64(*time_ms, min_u64(*time_ms + by_ms, latest_ms));
}

void restart_policy_excuse(struct restart_policy *policy, uint64_t absent_ms, uint64_t now_ms)
{
    const uint64_t grace_ms = policy->state == PROCESS_STOPPING ? policy->rules.grace_ms : 0;

    postpone(&policy->heard_ms, absent_ms, now_ms);
    postpone(&policy->kill_at_ms, absent_ms, now_ms + grace_ms);
}

/* Exit code 0 means that somebody asked the process to stop: an administrator restarts PostgreSQL,
 * or an upgrade does. That is no crash, however often it happens; only one that ends at once is. */
static bool was_asked(const struct restart_policy *policy, struct process_end end, uint64_t now_ms)
{
    return end.has_exited && end.code == 0 && now_ms - policy->started_ms >= PROCESS_ASKED_MS;
}

enum process_order restart_policy_ended(struct restart_policy *policy, struct process_end end,
                                        uint32_t random, uint64_t now_ms)
{
    MUST(restart_policy_has_process(policy));
    if (policy->state == PROCESS_STOPPING) {
        bool is_again = policy->is_again;
        policy->state = PROCESS_STOPPED;
        policy->is_again = false;
        return is_again ? PROCESS_LAUNCH : PROCESS_LEAVE;
    }
    if (policy->rules.is_one_shot && end.has_exited && end.code == 0) {
        policy->state = PROCESS_DONE;
        return PROCESS_LEAVE;
    }
    if (was_asked(policy, end, now_ms))
        forgive(policy);
    crashed(policy, random, now_ms);
    if (policy->rules.may_be_fenced && end.has_exited && end.code == PROCESS_EXIT_FENCED) {
        policy->state = PROCESS_FENCED;
        policy->next_start_ms = now_ms + PROCESS_BACKOFF_MAX_MS;
    }
    return PROCESS_LEAVE;
}

/* When a process that no longer reports is considered hung. */
static uint64_t silent_at_ms(const struct restart_policy *policy)
{
    if (policy->rules.silence_ms == 0)
        return UINT64_MAX;
    if (policy->state == PROCESS_STARTING)
        return policy->heard_ms + policy->rules.start_ms;
    return policy->state == PROCESS_UP ? policy->heard_ms + policy->rules.silence_ms : UINT64_MAX;
}

uint64_t restart_policy_deadline_ms(const struct restart_policy *policy)
{
    if (is_to_be_started(policy))
        return policy->next_start_ms;
    if (policy->state == PROCESS_STOPPING)
        return policy->kill_at_ms;
    return silent_at_ms(policy);
}

enum process_order restart_policy_turn(struct restart_policy *policy, uint64_t now_ms)
{
    if (now_ms < restart_policy_deadline_ms(policy))
        return PROCESS_LEAVE;
    if (is_to_be_started(policy))
        return PROCESS_LAUNCH;
    if (policy->state == PROCESS_STOPPING) {
        policy->kill_at_ms = now_ms + policy->rules.grace_ms;
        return PROCESS_KILL;
    }
    policy->state = PROCESS_HUNG;
    policy->kill_at_ms = now_ms;
    return PROCESS_END;
}

bool restart_policy_is_overdue(const struct restart_policy *policy, uint64_t now_ms)
{
    return policy->state == PROCESS_HUNG && now_ms - policy->kill_at_ms > OVERDUE_MS;
}
