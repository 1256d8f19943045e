#include "common/platform/service/pause_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"

static const char restored[] =
    "This node was restored from a backup, and waits for `apm2 consensus recover`.\n";

static bool name_file(const char *data_dir, char path[PATH_MAX])
{
    int size = snprintf(path, PATH_MAX, "%s/paused", data_dir);

    return size > 0 && size < PATH_MAX;
}

bool pause_file_exists(const char *data_dir)
{
    char path[PATH_MAX];

    return name_file(data_dir, path) && access(path, F_OK) == 0;
}

enum apm_err pause_file_set(const char *data_dir, bool is_paused)
{
    static const char text[] = "This node waits for `apm2 consensus recover`.\n"
                               "`apm2 consensus resume` removes this file.\n";
    char path[PATH_MAX];

    if (!name_file(data_dir, path))
        return APM_ERR_TOO_LARGE;
    if (!is_paused)
        return unlink(path) == 0 || errno == ENOENT ? APM_OK : file_err(errno);
    enum apm_err err = new_file_write(path, span_of(text, sizeof(text) - 1), 0644);
    return err == APM_ERR_BUSY ? APM_OK : err;
}

enum apm_err pause_file_set_restored(const char *data_dir)
{
    char path[PATH_MAX];

    return name_file(data_dir, path)
               ? new_file_replace(path, span_of(restored, sizeof(restored) - 1), 0644)
               : APM_ERR_TOO_LARGE;
}

bool pause_file_is_of_restore(const char *data_dir)
{
    char path[PATH_MAX];
    struct buf text;

    if (!name_file(data_dir, path) || file_read(path, sizeof(restored), &text) != APM_OK)
        return false;
    bool is_same = text.size == sizeof(restored) - 1 && memcmp(text.data, restored, text.size) == 0;
    buf_release(&text);
    return is_same;
}
