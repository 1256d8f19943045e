#include "common/pure/health/db_holder.h"

/* The server notices late that a client has died. */
constexpr unsigned PATIENCE_MS = 5000;

/* A session without a client may still finish what it was sent, which shows as a change or two. */
constexpr unsigned SIGNS_OF_LIFE = 3;

static void count_signs(struct db_lock_wait *wait, const struct db_holder *holder, uint64_t now_ms)
{
    if (wait->since_ms == 0 || holder->pid != wait->last.pid) {
        wait->since_ms = now_ms;
        wait->n_signs = 0;
    } else if (holder->changed_us != wait->last.changed_us) {
        wait->n_signs += wait->last.is_idle ? SIGNS_OF_LIFE : 1;
    }
    wait->last = *holder;
}

/* A session that waits for a standby is never ended: its commit would become visible, and we would
 * take it for durable although the standby lacks it. The number of our own session is not proof
 * enough, because a copy of this process's memory knows it too. The server's time-out misses a
 * session that has got half a request. */
static bool may_end(const struct db_lock_wait *wait, const struct db_holder *holder)
{
    if (!holder->is_namesake || !holder->awaits_client)
        return false;
    if (holder->pid == wait->own_pid)
        return holder->silent_ms >= UINT64_C(2) * DB_PING_MS;
    return !holder->is_idle && holder->silent_ms >= DB_IDLE_SESSION_MS;
}

/* An idle session that outlasts our time-out has not set it, and so is another program's. */
static bool is_other(const struct db_lock_wait *wait, const struct db_holder *holder)
{
    return !holder->is_namesake || wait->n_signs >= SIGNS_OF_LIFE ||
           (holder->is_idle && holder->silent_ms >= DB_IDLE_SESSION_MS + PATIENCE_MS);
}

enum db_holder_move db_holder_judge(struct db_lock_wait *wait, const struct db_holder *holder,
                                    uint64_t now_ms)
{
    count_signs(wait, holder, now_ms);
    if (may_end(wait, holder))
        return DB_HOLDER_END;
    return !wait->has_epoch && now_ms - wait->since_ms >= PATIENCE_MS && is_other(wait, holder)
               ? DB_HOLDER_IS_OTHER
               : DB_HOLDER_AWAIT;
}
