#include "common/platform/os/disk_watch.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/blocking_call.h"
#include "common/platform/os/disk_probe.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/ids.h"

constexpr unsigned PERIOD_MS = 10000;
constexpr unsigned SUSPECT_PERIOD_MS = 2000;
/* A longer pause between two turns is the process's own, as on a frozen host. */
constexpr unsigned TURN_MAX_MS = 2000;

/* Belongs to the thread until the call is done. */
struct disk_job {
    char *folder, *measured_path;
    enum disk_role role;
    uint64_t (*measure)(const char *path);
    struct disk_trial trial;
};

static void run(void *work)
{
    struct disk_job *job = work;

    job->trial = disk_probe(job->folder, job->role);
    if (job->measure != nullptr)
        job->trial.measured =
            job->measure(job->measured_path != nullptr ? job->measured_path : job->folder);
}

static void release(void *work)
{
    struct disk_job *job = work;

    free(job->folder);
    free(job->measured_path);
    free(job);
}

void disk_watch_release(struct disk_watch *watch)
{
    blocking_call_end(&watch->call);
    free(watch->folder);
    free(watch->measured_path);
    *watch = (struct disk_watch){.folder = nullptr};
}

void disk_watch_set(struct disk_watch *watch, const char *folder, enum disk_role role)
{
    if (strcmp(watch->folder != nullptr ? watch->folder : "", folder) == 0)
        return;
    disk_watch_release(watch);
    watch->folder = folder[0] != 0 ? mem_strdup(folder) : nullptr;
    watch->role = role;
}

static void begin(struct disk_watch *watch, uint64_t now_ms)
{
    watch->began_ms = now_ms;
    watch->job = mem_new(1, sizeof(*watch->job));
    *watch->job = (struct disk_job){
        .folder = mem_strdup(watch->folder), .role = watch->role, .measure = watch->measure};
    if (watch->measured_path != nullptr)
        watch->job->measured_path = mem_strdup(watch->measured_path);
    watch->call = blocking_call_start(run, release, watch->job);
    if (watch->call == nullptr)
        release(watch->job);
}

void disk_watch_turn(struct disk_watch *watch, bool is_suspect, uint64_t now_ms)
{
    const uint64_t turn_ms = min_u64(now_ms - watch->turned_ms, TURN_MAX_MS);
    const uint64_t period_ms =
        is_suspect || disk_watch_cause(watch) != DISK_CAUSE_NONE ? SUSPECT_PERIOD_MS : PERIOD_MS;

    watch->turned_ms = now_ms;
    if (watch->call == nullptr) {
        if (watch->folder != nullptr &&
            (watch->began_ms == 0 || now_ms >= watch->began_ms + period_ms))
            begin(watch, now_ms);
    } else if (blocking_call_is_done(watch->call)) {
        watch->last = watch->job->trial;
        watch->last_ms = watch->began_ms;
        watch->waited_ms = 0;
        blocking_call_end(&watch->call);
    } else {
        watch->waited_ms += turn_ms;
    }
}

enum disk_cause disk_watch_cause(const struct disk_watch *watch)
{
    return disk_diagnose(watch->role, &watch->last, watch->waited_ms);
}
