#include "services/consensus/verify/author_checks.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

#define NONE UINT32_MAX

struct author_checks {
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t has_work;
    /* Under the lock. */
    uint32_t n, next; /* added; the first that nobody has taken */
    uint32_t taken;   /* by the thread, which has no result yet; NONE */
    uint64_t round;   /* a result of an earlier one comes too late */
    bool is_bad;
    bool is_idle, is_stopping;
    struct author_check list[RANGE_BLOCKS_MAX];
};

static void lock(struct author_checks *checks)
{
    MUST(pthread_mutex_lock(&checks->lock) == 0);
}

static void unlock(struct author_checks *checks)
{
    MUST(pthread_mutex_unlock(&checks->lock) == 0);
}

static bool holds(const struct author_check *check)
{
    return check->check(&check->key, span_of(check->statement, check->size), &check->signature);
}

/* A copy: the loop does not wait for it before it fills the list anew. */
static bool take(struct author_checks *checks, struct author_check *ret_check)
{
    while (checks->next == checks->n && !checks->is_stopping) {
        checks->is_idle = true;
        MUST(pthread_cond_wait(&checks->has_work, &checks->lock) == 0);
        checks->is_idle = false;
    }
    if (checks->is_stopping)
        return false;
    checks->taken = checks->next++;
    *ret_check = checks->list[checks->taken];
    return true;
}

static void *thread_main(void *argument)
{
    struct author_checks *checks = argument;
    struct author_check check;

    lock(checks);
    while (take(checks, &check)) {
        uint64_t round = checks->round;
        unlock(checks);
        bool is_good = holds(&check);
        lock(checks);
        if (round != checks->round)
            continue;
        checks->taken = NONE;
        checks->is_bad = checks->is_bad || !is_good;
    }
    unlock(checks);
    return nullptr;
}

enum apm_err author_checks_start(struct author_checks **ret_checks)
{
    struct author_checks *checks = mem_new(1, sizeof(*checks));

    checks->taken = NONE;
    MUST(pthread_mutex_init(&checks->lock, nullptr) == 0);
    MUST(pthread_cond_init(&checks->has_work, nullptr) == 0);
    if (!thread_start(&checks->thread, thread_main, checks)) {
        free(checks);
        return APM_ERR_FAILED;
    }
    *ret_checks = checks;
    return APM_OK;
}

void author_checks_stop(struct author_checks **checks)
{
    struct author_checks *it = *checks;

    if (it == nullptr)
        return;
    *checks = nullptr;
    lock(it);
    it->is_stopping = true;
    MUST(pthread_cond_signal(&it->has_work) == 0);
    unlock(it);
    MUST(pthread_join(it->thread, nullptr) == 0);
    MUST(pthread_cond_destroy(&it->has_work) == 0);
    MUST(pthread_mutex_destroy(&it->lock) == 0);
    free(it);
}

void author_checks_add(struct author_checks *checks, const struct author_check *check)
{
    lock(checks);
    MUST(checks->n < RANGE_BLOCKS_MAX);
    checks->list[checks->n++] = *check;
    if (checks->is_idle)
        MUST(pthread_cond_signal(&checks->has_work) == 0);
    unlock(checks);
}

/* The list is the loop's to write, so it may read it without the lock. */
static void check_rest(struct author_checks *checks)
{
    while (checks->next < checks->n && !checks->is_bad) {
        const struct author_check *check = &checks->list[checks->next++];
        unlock(checks);
        bool is_good = holds(check);
        lock(checks);
        checks->is_bad = checks->is_bad || !is_good;
    }
}

bool author_checks_finish(struct author_checks *checks)
{
    lock(checks);
    check_rest(checks);
    bool is_good = !checks->is_bad;
    if (is_good && checks->taken != NONE)
        is_good = holds(&checks->list[checks->taken]);
    checks->n = checks->next = 0;
    checks->taken = NONE;
    checks->is_bad = false;
    checks->round++;
    unlock(checks);
    return is_good;
}
