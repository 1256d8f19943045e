#include "common/platform/service/crash_count.h"

#include <stdlib.h>

#include "common/platform/os/file_note.h"
#include "common/platform/os/lock.h"
#include "common/platform/os/mem.h"
#include "schemas/services.def"

/* The steps of a restart that the service has planned itself. */
enum restart : uint32_t { RESTART_NONE, RESTART_PLANNED, RESTART_STOPPED, RESTART_STARTED };

struct record {
    uint32_t n_crashes;
    uint32_t is_running, was_stopped, end_lasts;
    enum restart restart;
    struct health_report end;
};

static char *path_of(const char *run_dir, const char *service)
{
    return mem_printf("%s/%s.crashes", run_dir, service);
}

static struct record read_record(const char *path)
{
    struct record record;

    return file_note_read(path, &record, sizeof(record)) ? record : (struct record){0};
}

static enum restart restart_after(enum restart restart, enum run_event event)
{
    switch (event) {
    case RUN_PLANNED:
        return RESTART_PLANNED;
    case RUN_STOPPED:
        return restart == RESTART_PLANNED ? RESTART_STOPPED : RESTART_NONE;
    case RUN_STARTED:
        return restart == RESTART_STOPPED ? RESTART_STARTED : RESTART_NONE;
    case RUN_SETTLED:
    case RUN_CALM:
    case RUN_REFUSED:
        break;
    }
    /* The run that has planned the restart may still note these. */
    return restart == RESTART_STARTED ? RESTART_NONE : restart;
}

void crash_count_note(const char *run_dir, const char *service, enum run_event event)
{
    char *path = path_of(run_dir, service);
    struct record record = read_record(path);
    const enum restart restart = restart_after(record.restart, event);

    switch (event) {
    case RUN_STARTED:
        record.n_crashes += record.is_running != 0;
        break;
    case RUN_SETTLED:
        if (!record.end_lasts)
            record.end.id[0] = 0;
        break;
    case RUN_CALM:
    case RUN_STOPPED:
        record = (struct record){.was_stopped = event == RUN_STOPPED};
        break;
    case RUN_REFUSED:
    case RUN_PLANNED:
        break;
    }
    record.restart = restart;
    if (event != RUN_PLANNED)
        record.is_running = event != RUN_STOPPED && event != RUN_REFUSED;
    record.was_stopped = record.was_stopped && !record.is_running;
    file_note_write(path, &record, sizeof(record));
    free(path);
}

void crash_count_note_end(const char *run_dir, const char *service,
                          const struct health_report *reason, bool lasts)
{
    char *path = path_of(run_dir, service);
    struct record record = read_record(path);

    record.end = *reason;
    record.end_lasts = lasts;
    file_note_write(path, &record, sizeof(record));
    free(path);
}

bool crash_count_is_restarting(const char *run_dir, const char *service)
{
    char *path = path_of(run_dir, service);
    const struct record record = read_record(path);

    free(path);
    return record.restart != RESTART_NONE;
}

#define SERVICE_NAME(NAME, name, purpose) (name),

void crash_count_read(const char *run_dir, struct crash_facts ret_crashes[SERVICES_MAX])
{
    static const char *const names[SERVICES_MAX] = {NODE_SERVICES(SERVICE_NAME)};

    for (uint32_t i = 0; i < SERVICES_MAX; i++) {
        ret_crashes[i] = (struct crash_facts){.service = names[i]};
        if (names[i] == nullptr)
            continue;
        char *path = path_of(run_dir, names[i]);
        const struct record record = read_record(path);
        ret_crashes[i].n_in_a_row = record.n_crashes;
        ret_crashes[i].was_stopped = record.was_stopped != 0;
        ret_crashes[i].end = record.end;
        free(path);
    }
}

void crash_count_find_alive(const char *run_dir, struct crash_facts crashes[SERVICES_MAX])
{
    for (uint32_t i = 0; i < SERVICES_MAX && crashes[i].service != nullptr; i++) {
        char *path = mem_printf("%s/apm2-%s.lock", run_dir, crashes[i].service);
        crashes[i].is_alive = lock_is_held(path);
        free(path);
    }
}
