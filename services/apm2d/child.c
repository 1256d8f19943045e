#include "services/apm2d/child.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/supervisor.h"
#include "services/apm2d/spawn.h"

#include <signal.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/wait.h>

#define FAILURE_SIZE (sizeof(SUPERVISOR_FAILURE) - 1)

bool child_exists(const struct child *child)
{
    return child->argv[0] != nullptr;
}

static uint32_t any_number(void)
{
    uint32_t random = 0;
    /* Without a random number the restarts are merely less spread. */
    (void)!getrandom(&random, sizeof(random), GRND_NONBLOCK);
    return random;
}

static void launch(struct child *child, uint64_t now_ms)
{
    sandbox_plan(&child->sandbox);
    pid_t pid = spawn(child);
    if (pid < 0) {
        LOG_ERROR("cannot_fork", F_STR("of", child->node), F_STR("what", child->service));
        restart_policy_not_launched(&child->policy, any_number(), now_ms);
        return;
    }
    restart_policy_launched(&child->policy, now_ms);
    child->pid = pid;
    child->is_killed = false;
    child->status[0] = 0;
    child->failure[0] = 0;
    LOG_INFO("started", F_STR("of", child->node), F_STR("what", child->service),
             F_U64("pid", (uint64_t)pid));
}

static void obey(struct child *child, enum process_order order, uint64_t now_ms)
{
    switch (order) {
    case PROCESS_LEAVE:
        break;
    case PROCESS_LAUNCH:
        launch(child, now_ms);
        break;
    case PROCESS_ASK:
        (void)kill(child->pid, child->stop_signal);
        break;
    case PROCESS_KILL:
        LOG_WARN("killed_after_grace", F_STR("of", child->node), F_STR("what", child->service));
        (void)kill(child->pid, child->is_killed ? SIGKILL : child->kill_signal);
        child->is_killed = true;
        break;
    case PROCESS_END:
        LOG_ERROR("silent", F_STR("of", child->node), F_STR("what", child->service),
                  F_U64("for_ms", now_ms - child->policy.heard_ms), F_STR("done", "killed"));
        (void)kill(child->pid, SIGKILL);
        break;
    }
}

void child_start(struct child *child, uint64_t now_ms)
{
    obey(child, restart_policy_start(&child->policy, now_ms), now_ms);
}

void child_stop(struct child *child, uint64_t now_ms)
{
    obey(child, restart_policy_stop(&child->policy, now_ms), now_ms);
}

void child_restart(struct child *child, uint64_t now_ms)
{
    obey(child, restart_policy_restart(&child->policy, now_ms), now_ms);
}

/* Before it is ready it may not handle the signal yet, and would be killed by it. */
void child_reload(struct child *child)
{
    if (child->has_reload && child->policy.state == PROCESS_UP &&
        sandbox_admits_reload(&child->sandbox))
        (void)kill(child->pid, SIGHUP);
}

void child_last_exit(const struct child *child, char *out, size_t capacity)
{
    out[0] = 0;
    if (!child->has_exited)
        return;
    if (child->was_hung)
        (void)snprintf(out, capacity, "did not respond, killed");
    else if (WIFSIGNALED(child->last_status))
        (void)snprintf(out, capacity, "killed by signal %d", WTERMSIG(child->last_status));
    else
        (void)snprintf(out, capacity, "exit %d%s%s", WEXITSTATUS(child->last_status),
                       child->last_failure[0] != 0 ? ": " : "", child->last_failure);
}

/* Some services begin anew when the validators change: who looks for crashes need not see that. */
static bool has_ended_well(const struct child *child)
{
    return !child->was_hung && WIFEXITED(child->last_status) &&
           WEXITSTATUS(child->last_status) == 0;
}

static void log_end(const struct child *child, uint64_t now_ms)
{
    const struct restart_policy *policy = &child->policy;
    char how[CHILD_EXIT_BYTES];
    child_last_exit(child, how, sizeof(how));
    switch (policy->state) {
    case PROCESS_WAITING:
        if (has_ended_well(child)) {
            LOG_INFO("ended", F_STR("of", child->node), F_STR("what", child->service),
                     F_U64("next_start_in_ms", policy->next_start_ms - now_ms));
            break;
        }
        LOG_WARN("crash", F_STR("of", child->node), F_STR("what", child->service),
                 F_STR("how", how), F_U64("restart_in_ms", policy->next_start_ms - now_ms));
        break;
    case PROCESS_FENCED:
    case PROCESS_FAILED:
        LOG_ERROR("keeps_failing", F_STR("of", child->node), F_STR("what", child->service),
                  F_STR("how", how), F_STR("state", process_state_text(policy->state)),
                  F_U64("restart_in_ms", policy->next_start_ms - now_ms));
        break;
    case PROCESS_STOPPED:
    case PROCESS_STARTING:
    case PROCESS_UP:
    case PROCESS_STOPPING:
    case PROCESS_HUNG:
    case PROCESS_DONE:
        LOG_INFO("stopped", F_STR("of", child->node), F_STR("what", child->service));
        break;
    }
}

bool child_exited(struct child *child, pid_t pid, int status, uint64_t now_ms)
{
    if (!restart_policy_has_process(&child->policy) || child->pid != pid)
        return false;
    struct process_end end = {.has_exited = WIFEXITED(status)};
    end.code = end.has_exited ? WEXITSTATUS(status) : 0;
    child->was_hung = child->policy.state == PROCESS_HUNG;
    child->last_status = status;
    child->has_exited = true;
    memcpy(child->last_failure, child->failure, sizeof(child->failure));
    child->pid = 0;
    child->status[0] = 0;
    enum process_order order = restart_policy_ended(&child->policy, end, any_number(), now_ms);
    log_end(child, now_ms);
    obey(child, order, now_ms);
    return true;
}

static void keep(char ret_words[CHILD_STATUS_BYTES], const char *text, size_t size)
{
    (void)snprintf(ret_words, CHILD_STATUS_BYTES, "%.*s", (int)size, text);
    /* The text goes into JSON, so it must not end in the middle of a character. */
    for (char *at = ret_words; *at != 0; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
}

static bool is_word(const char *line, size_t size, const char *word)
{
    return size == strlen(word) && memcmp(line, word, size) == 0;
}

void child_said(struct child *child, const char *words, uint64_t now_ms)
{
    bool is_ready = false, is_alive = false;
    for (const char *line = words; *line != 0;) {
        size_t size = strcspn(line, "\n");
        is_ready |= is_word(line, size, "READY=1");
        is_alive |= is_word(line, size, "WATCHDOG=1");
        if (size > 7 && memcmp(line, "STATUS=", 7) == 0)
            keep(child->status, line + 7, size - 7);
        if (size > FAILURE_SIZE && memcmp(line, SUPERVISOR_FAILURE, FAILURE_SIZE) == 0)
            keep(child->failure, line + FAILURE_SIZE, size - FAILURE_SIZE);
        line += size;
        line += *line == '\n';
    }
    bool was_up = child->policy.state == PROCESS_UP;
    if (is_ready || is_alive)
        restart_policy_heard(&child->policy, is_ready, now_ms);
    if (!was_up && child->policy.state == PROCESS_UP)
        LOG_INFO("ready", F_STR("of", child->node), F_STR("what", child->service),
                 F_U64("after_ms", now_ms - child->policy.started_ms));
}

void child_turn(struct child *child, uint64_t now_ms)
{
    if (child->policy.state == PROCESS_UP && sandbox_is_outdated(&child->sandbox, now_ms)) {
        LOG_INFO("sandbox_outdated", F_STR("what", child->service),
                 F_STR("meaning", "restarting it, so that it can read a file that was replaced"));
        child_restart(child, now_ms);
    }
    obey(child, restart_policy_turn(&child->policy, now_ms), now_ms);
}

uint64_t child_deadline_ms(const struct child *child)
{
    uint64_t deadline_ms = restart_policy_deadline_ms(&child->policy);
    return deadline_ms == UINT64_MAX ? CLOCK_NEVER : deadline_ms;
}
