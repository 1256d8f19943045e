/* How much disk the node takes, how fast that grows, and when the disk will be full. */
#include "services/consensus/status/status.h"

#include <dirent.h>
#include <limits.h>
#include <sys/stat.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/os/disk_room.h"

/* The database is measured so often while blocks come, and while none do. */
#define BUSY_PERIOD_MS 10000u
#define IDLE_PERIOD_MS 600000u

void disk_use_turn(struct status *status, uint64_t now_ms)
{
    struct disk_use *use = &status->disk;
    const struct store_size size = store_size(status->store);
    uint64_t height = status->driver->view.executed_height;
    bool is_busy = height != use->asked_height || growth_rate(&use->growth).span_ms == 0;

    if (size.n_answers != use->n_answers) {
        use->n_answers = size.n_answers;
        growth_add(&use->growth, (struct growth_sample){use->asked_ms, size.bytes});
        metric_set(status->env->metrics, METRIC_database_bytes, (double)size.bytes);
    }
    if (status->driver->phase == NODE_LOADING ||
        (use->asked_ms != 0 &&
         now_ms < use->asked_ms + (is_busy ? BUSY_PERIOD_MS : IDLE_PERIOD_MS)))
        return;
    if (store_measure(status->store)) {
        use->asked_ms = now_ms;
        use->asked_height = height;
    }
}

static uint64_t bytes_of_states(const char *data_dir)
{
    char path[PATH_MAX];
    uint64_t bytes = 0;
    struct stat info;

    (void)snprintf(path, sizeof(path), "%s/states", data_dir);
    DIR *dir = opendir(path);
    if (dir == NULL)
        return 0;
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir))
        if (fstatat(dirfd(dir), entry->d_name, &info, 0) == 0 && S_ISREG(info.st_mode))
            bytes += (uint64_t)info.st_size;
    (void)closedir(dir);
    return bytes;
}

/* The free space of another host cannot be seen from here. */
static bool is_database_here(const struct conf *conf)
{
    char host[PATH_MAX];

    (void)conninfo_get(conf_str(conf, SETTING_database), "host", host, sizeof(host));
    return host[0] == '\0' || host[0] == '/' || strcmp(host, "localhost") == 0 ||
           strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0;
}

json_t *disk_use_json(const struct status *status)
{
    const char *data_dir = conf_str(status->env->conf, SETTING_data_dir);
    const struct growth_rate rate = growth_rate(&status->disk.growth);
    char database[PATH_MAX];
    struct disk_room room = {.free_bytes = 0};

    disk_of_database(data_dir, database, sizeof(database));
    bool is_seen = is_database_here(status->env->conf) && disk_room_of(database, &room);
    return json_pack(
        "{s:o,s:I,s:o,s:o,s:I,s:o}", "database_bytes",
        status->disk.growth.has_samples ? json_integer((json_int_t)status->disk.growth.last.bytes)
                                        : json_null(),
        "states_bytes", (json_int_t)bytes_of_states(data_dir), "free_bytes",
        is_seen ? json_integer((json_int_t)room.free_bytes) : json_null(), "growth_bytes_per_day",
        rate.span_ms > 0 ? json_integer((json_int_t)rate.bytes_per_day) : json_null(),
        "measured_ms", (json_int_t)rate.span_ms, "days_until_full",
        is_seen && rate.bytes_per_day > 0
            ? json_integer((json_int_t)(room.free_bytes / rate.bytes_per_day))
            : json_null());
}
