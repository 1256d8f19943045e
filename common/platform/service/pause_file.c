#include "common/platform/service/pause_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"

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
