#include "services/apm2d/watcher.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/lock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/supervisor.h"
#include "services/apm2d/control.h"
#include "services/apm2d/notify.h"

constexpr unsigned TICK_MS = 1000;
constexpr unsigned LIST_BYTES_MAX = 1024;

struct watcher {
    struct lock lock;
    struct loop *loop;
    struct process_table *table;
    struct control control;
    const struct process_table_source *source;
    struct notify notify;
    uint64_t next_tick_ms;
    bool has_said_ready;
    bool is_signalled;
};

static void end(struct watcher *watcher)
{
    if (watcher->is_signalled) {
        /* The kernel's signal that we have died reaches the children now. */
        LOG_WARN("stopped_at_once", F_STR("reason", "a second signal"));
        _exit(apm_err_exit(APM_ERR_FAILED));
    }
    watcher->is_signalled = true;
    watcher->control.is_ending = true;
    watcher->next_tick_ms = 0; /* say so at once */
    for (uint32_t i = 0; i < process_table_n(watcher->table); i++)
        process_table_want(process_table_node(watcher->table, i), WANT_DOWN);
}

static void on_signal(void *arg, int number)
{
    struct watcher *watcher = arg;
    if (number == SIGCHLD) {
        notify_read(&watcher->notify);
        process_table_reap(watcher->table, clock_mono_ms());
    } else if (number == SIGHUP) {
        LOG_INFO("reload_handed_on");
        process_table_reload(watcher->table);
    } else {
        end(watcher);
    }
}

static void on_words(void *arg, pid_t pid, const char *words)
{
    struct watcher *watcher = arg;
    process_table_heard(watcher->table, pid, words, clock_mono_ms());
}

/* ---- what we say of ourselves ---- */

static void say_status(const struct watcher *watcher, const struct process_summary *sight)
{
    bool is_ending = watcher->control.is_ending;
    struct buf amiss;
    buf_init(&amiss, LIST_BYTES_MAX);
    process_table_list_amiss(watcher->table, is_ending, &amiss);
    if (is_ending) {
        LOG_INFO("draining", F_STR("left", buf_str(&amiss)));
        (void)supervisor_tell("STOPPING=1\nSTATUS=stopping; left: %s", buf_str(&amiss));
    } else {
        (void)supervisor_tell("STATUS=%u/%u up%s%s%s%s", sight->n_up, sight->n_services,
                              amiss.size > 0 ? "; degraded: " : "", buf_str(&amiss),
                              sight->status[0] != 0 ? "; " : "", sight->status);
    }
    buf_release(&amiss);
}

static void say(struct watcher *watcher, uint64_t now_ms)
{
    struct process_summary sight = process_table_summary(watcher->table, now_ms);
    say_status(watcher, &sight);
    if (!watcher->has_said_ready && !watcher->control.is_ending && sight.is_settled) {
        watcher->has_said_ready = true;
        LOG_INFO("all_settled", F_U64("up", sight.n_up), F_U64("services", sight.n_services));
    }
    /* Each time, because one message may be lost. */
    if (watcher->has_said_ready && !watcher->control.is_ending)
        (void)supervisor_tell("READY=1");
    /* A process that cannot even be killed is beyond our means: our own supervisor restarts
     * everything. */
    if (!sight.is_overdue)
        (void)supervisor_tell("WATCHDOG=1");
}

/* ---- turns ---- */

/* Whoever deleted our directory wants the cluster gone. On an installed host systemd starts us
 * again, in a new directory. */
static void look_after_dir(struct watcher *watcher)
{
    if (watcher->control.is_ending)
        return;
    if (!lock_is_gone(&watcher->lock)) {
        control_keep_path(&watcher->control);
        notify_keep_path(&watcher->notify);
        return;
    }
    LOG_ERROR("directory_gone", F_STR("socket", watcher->control.path),
              F_STR("done", "stopping everything"));
    end(watcher);
}

static void turn(void *arg, uint64_t now_ms)
{
    struct watcher *watcher = arg;
    /* Signals coalesce, so look for ended children after every wake-up. */
    notify_read(&watcher->notify);
    process_table_reap(watcher->table, now_ms);
    process_table_turn(watcher->table, minus_u64(now_ms, watcher->next_tick_ms), now_ms);
    if (watcher->control.is_ending && process_table_is_down(watcher->table)) {
        loop_stop(watcher->loop);
    } else if (now_ms >= watcher->next_tick_ms) {
        watcher->next_tick_ms = now_ms + TICK_MS;
        look_after_dir(watcher);
        say(watcher, now_ms);
        log_flush();
    }
}

static uint64_t deadline_ms(void *arg)
{
    const struct watcher *watcher = arg;
    uint64_t first_ms = process_table_deadline_ms(watcher->table);
    return first_ms < watcher->next_tick_ms ? first_ms : watcher->next_tick_ms;
}

static enum apm_err listen_at(struct watcher *watcher, const char *dir, const char *notify_path,
                              struct error_detail *ret_detail)
{
    watcher->notify = (struct notify){.heard = on_words, .arg = watcher, .fd = -1};
    enum apm_err err =
        control_start(&watcher->control, watcher->loop, watcher->table, dir, ret_detail);
    if (err != APM_OK)
        return err;
    watcher->control.source = watcher->source;
    err = notify_start(&watcher->notify, watcher->loop, notify_path, ret_detail);
    if (err != APM_OK)
        control_stop(&watcher->control);
    return err;
}

static enum apm_err serve(struct watcher *watcher, const char *dir, const char *notify_path,
                          struct error_detail *ret_detail)
{
    loop_block_signals();
    watcher->loop = loop_new();
    loop_on_signal(watcher->loop, on_signal, watcher);
    enum apm_err err = listen_at(watcher, dir, notify_path, ret_detail);
    if (err == APM_OK) {
        loop_add_hook(watcher->loop, (struct loop_hook){turn, deadline_ms, watcher});
        LOG_INFO("watching", F_STR("dir", dir), F_U64("nodes", process_table_n(watcher->table)));
        watcher->next_tick_ms = clock_mono_ms();
        turn(watcher, watcher->next_tick_ms);
        loop_run(watcher->loop);
        LOG_INFO("ended");
        loop_remove_hook(watcher->loop, watcher);
        notify_stop(&watcher->notify);
        control_stop(&watcher->control);
    }
    loop_destroy(&watcher->loop);
    return err;
}

int watcher_run(const char *dir, struct process_table_source *source)
{
    struct watcher watcher = {0};
    struct error_detail detail = {""};
    char lock_path[1024], notify_path[1024];
    pid_t holder = 0;

    (void)snprintf(lock_path, sizeof(lock_path), "%s/apm2d.lock", dir);
    (void)snprintf(notify_path, sizeof(notify_path), "%s/apm2d.notify", dir);
    source->notify_path = notify_path;
    watcher.source = source;
    enum apm_err err = lock_take(lock_path, &watcher.lock, &holder);
    if (err != APM_OK) {
        LOG_ERROR("cannot_lock", F_STR("path", lock_path), F_ERR(err), F_I64("holder", holder),
                  F_STR("hint", "another apm2d runs for this node: stop it first"));
        return apm_err_exit(err);
    }
    err = process_table_read(source, &watcher.table, &detail);
    if (err == APM_OK)
        err = serve(&watcher, dir, notify_path, &detail);
    if (err != APM_OK)
        LOG_ERROR("cannot_watch", F_STR("dir", dir), F_STR("why", detail.text));
    process_table_destroy(&watcher.table);
    lock_release(&watcher.lock);
    return apm_err_exit(err);
}
