/*
 * engine - one thread that drives all requests and leases of an actor over one panel.
 *
 * Everything that takes time is a task: a state machine whose `step` looks at its state, does what
 * can be done without blocking, and says when it wants to run next. Steps run in the engine's
 * thread, which alone uses the connections. Other threads start and cancel tasks. The engine's
 * mutex guards all tasks, and all functions here need it unless they say otherwise. Times are
 * io_now_ms.
 */
#ifndef APM2_LIBAPM2_ENGINE_H
#define APM2_LIBAPM2_ENGINE_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/platform/os/hash_table.h"
#include "common/platform/os/timer_heap.h"
#include "common/pure/base/list.h"
#include "services/libapm2/apm2_command.h"
#include "services/libapm2/engine/merge_rules.h"
#include "services/libapm2/transport/panel.h"
#include "services/libapm2/engine/retry.h"
#include "services/libapm2/engine/window.h"
#include "services/libapm2/transport/agreement.h"

#define ENGINE_DISOWNED_MAX 256u

struct task {
    struct heap_timer timer;
    struct engine *engine;
    void (*step)(struct task *task, uint64_t now_ms);
};

/* Puts a task into the list of those that want to know when something changes. */
struct task_link {
    struct list_link link;
    struct task *task;
};

struct engine_key {
    struct apm2_key key;
    char *path; /* nullptr: it is never read again */
    struct file_version stamp;
    uint64_t n_changes;
};

/* The requests, each of which is in one of the lists until it is done. */
struct engine_requests {
    struct hash_table by_number;
    uint64_t last_number;
    struct list unsigned_ones; /* they wait for the chain's height */
    struct list gathered;      /* they wait for others to share a bundle with, or for the window */
    struct list renewals;      /* like those, but they pass the window */
    struct list unsent;
    bool has_unsent_renewal;
    struct list sent;       /* also those that pause after a refusal */
    uint32_t n_owed;        /* by the present node */
    struct merge_line line; /* of the gathered ones */
    struct task departure;  /* wakes the thread when they are due */
    struct window window;
    bool is_backlogged; /* gathered requests are due, and the window is closed */
};

struct engine_height {
    struct task task;
    struct account_poll *poll;
    uint64_t agreed;          /* of the newest outcome */
    uint64_t newest;          /* that, or a later one that a single node has told since */
    uint64_t told_ms;         /* 0: it has to be asked for */
    uint64_t recovered_epoch; /* the cluster's; a later recovery may have cut these heights */
};

/* State that a higher layer keeps once for each engine. */
struct engine_part {
    size_t size;
    void (*stop)(void *state); /* after the thread has ended; may be nullptr */
};

#define ENGINE_PARTS_MAX 8u

struct engine {
    /* Never change. */
    pid_t process;
    uint64_t fork_count;
    struct apm2_cluster *cluster;
    bool is_adopted; /* by the command, which owns the cluster */
    bool is_only_node;
    bool is_for_renewal;
    uint64_t expiry_heights;
    bool has_fixed_expiry;
    pthread_t thread;
    int wake_fd;

    /* Guarded by the pool's mutex. */
    struct list_link in_pool;
    char *genesis_path;
    struct file_version genesis_stamp;
    uint32_t n_open_sessions;

    atomic_uint n_references; /* sessions that have not been freed */
    atomic_uint n_at_mutex;   /* other threads that wait for it */
    atomic_uint n_waking;     /* those that are about to write to wake_fd */
    pthread_mutex_t mutex;
    bool is_stopping;
    uint64_t stretch_max_ms;
    uint64_t asleep_until_ms; /* 0: the thread is awake, or has been woken */
    struct timer_heap timers;
    struct list latches; /* they open when the mutex is unlocked */

    struct apm2_panel *panel;
    uint32_t node;
    uint32_t preferred; /* the preferred node's index plus one, or 0 for none */
    bool seeks_near;    /* neither the user nor a failure has chosen the node yet */
    uint64_t signed_in; /* the key's n_changes when the panel got it */
    struct failover failover;
    uint64_t peers_version; /* the peers' generation plus n_connects, when `on_peers` last ran */
    struct list on_peers;   /* of task_link: they run when a link comes up or the peers change */
    bool is_outage;         /* the peers', as of the last turn */
    struct apm2_session *outage_listener; /* gets news when that changes; nullptr: nobody does */

    struct engine_key key;
    struct engine_height height;
    struct engine_requests requests;
    struct {
        const struct engine_part *part;
        void *state;
    } parts[ENGINE_PARTS_MAX];
    /* The newest ids of leases that nobody here wants any more, and that may still exist. */
    uint8_t disowned[ENGINE_DISOWNED_MAX][APM2_HASH_BYTES];
    uint64_t n_disowned;
};

/* ---- engine.c ---- */

/* Not locked. It has one reference. */
bool engine_start(const struct apm2_setup *setup, struct engine **ret_engine,
                  struct apm2_error_detail *ret_detail);
/* Not locked, once all sessions are closed. Ends the thread and the connections. */
void engine_stop(struct engine *engine);
/* Not locked. The last reference frees a stopped engine. */
void engine_unref(struct engine *engine);

/* For threads other than the engine's. Unlocking wakes it if a task has become due. */
void engine_lock(struct engine *engine);
void engine_unlock(struct engine *engine);

/* Runs the task then, or earlier if it was to run earlier. After each step, no time is set. */
void task_at(struct task *task, uint64_t at_ms);
void task_soon(struct task *task);
void task_cancel(struct task *task);
/* A list of task_link. */
void tasks_soon(const struct list *tasks);

/* False: it takes one node's word. */
bool engine_confirms(const struct engine *engine);

void engine_disown(struct engine *engine, const uint8_t id[APM2_HASH_BYTES]);
/* True only once for each time that it was disowned. */
bool engine_take_disowned(struct engine *engine, const uint8_t id[APM2_HASH_BYTES]);

/* Zeroed at its first use, and freed with the engine. */
void *engine_part(struct engine *engine, const struct engine_part *part);

static inline const struct peer_table *engine_peers(const struct engine *engine)
{
    return &engine->panel->peers;
}

/* What a time-out for one round trip adds to its value for a fast network. */
static inline uint64_t engine_allowance_ms(const struct engine *engine)
{
    return engine_peers(engine)->allowance_ms;
}

/* What a default deadline adds, so that a distant client has time to connect and to ask, and one
 * behind a narrow line has time for its transfers. */
static inline uint64_t engine_stretch_ms(const struct engine *engine)
{
    return 6 * engine_allowance_ms(engine) + line_delay_ms(&engine_peers(engine)->line);
}

/* What the thread waits for between two turns. */
struct engine_sleep {
    struct io_socket *sockets[IO_WAIT_MAX];
    uint32_t n_sockets;
    uint64_t ms;
};

/* Not locked. Does all that is due, without blocking. False: the engine is stopping. */
bool engine_turn(struct engine *engine, struct engine_sleep *ret_sleep);
/* Before the mutex is given up in another way than by engine_unlock. */
void engine_hand_over(struct engine *engine);

/* ---- engine_thread.c: a simulator replaces it, and calls engine_turn itself ---- */

/* These three need no lock. */
bool engine_thread_start(struct engine *engine, struct apm2_error_detail *ret_detail);
void engine_thread_wake(struct engine *engine);
void engine_thread_join(struct engine *engine);
/* Unlocks until the condition is signalled. False: `until_ms` came first. */
bool engine_wait(struct engine *engine, pthread_cond_t *condition, uint64_t until_ms);

/* ---- engine_key.c ---- */

/* After a refusal: the key may have been rotated. If its file holds another one now, that is used
 * from now on. */
void engine_key_read_again(struct engine_key *key);

/* ---- engine_pool.c: not locked ---- */

/* Finds or starts the process's engine for these files, and counts a session and a reference. */
bool engine_pool_join(const char *genesis_path, const char *key_path, struct engine **ret_engine,
                      struct apm2_error_detail *ret_detail);
/* The last session stops the engine. The reference stays. */
void engine_pool_leave(struct engine *engine);

uint64_t engine_pool_fork_count(void);
/* It was started before a fork. Its mutex may be locked for ever, and its thread is not here. */
bool engine_is_inherited(const struct engine *engine);

#endif
