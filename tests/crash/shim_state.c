/* The files of saved states. A draft gets its name only after its sync, and a start removes it, so
 * the driver has no unsynced bytes to take back. */
#include "tests/crash/shim.h"

#include <stdio.h>
#include <unistd.h>

#include "common/pure/base/limits.h"

constexpr int HEAD_BYTES = 4096;

static bool is_state_file(const char *path)
{
    size_t size = strlen(path);

    return size > 6 && strcmp(path + size - 6, ".state") == 0;
}

/* For a call that has no half. */
static bool is_last_call(const char *site)
{
    enum crash_mode mode = shim_at(site, nullptr);

    if (mode == CRASH_BEFORE || mode == CRASH_HALFWAY)
        shim_die();
    return mode == CRASH_AFTER;
}

static ssize_t end_call(bool is_last, ssize_t result)
{
    if (is_last)
        shim_die();
    return result;
}

ssize_t shim_state_write(int fd, const void *bytes, size_t size, off_t at)
{
    bool is_piece = (at - HEAD_BYTES) % STATE_PIECE_BYTES == 0;
    enum crash_mode mode = shim_at("state.write", at == 0 ? "head" : is_piece ? "piece" : "tail");

    if (mode == CRASH_BEFORE)
        shim_die();
    return end_call(mode != CRASH_PASS,
                    SHIM_NEXT(pwrite64)(fd, bytes, mode == CRASH_HALFWAY ? size / 2 : size, at));
}

int shim_state_sync(int fd)
{
    bool is_last = is_last_call("state.sync");

    return (int)end_call(is_last, SHIM_NEXT(fdatasync)(fd));
}

SHIM_API int rename(const char *from, const char *to)
{
    bool is_last = shim.is_saver && is_last_call("state.rename");

    return (int)end_call(is_last, SHIM_NEXT(rename)(from, to));
}

SHIM_API int unlink(const char *path)
{
    bool is_last = shim_is_node() && is_state_file(path) && is_last_call("state.remove");

    return (int)end_call(is_last, SHIM_NEXT(unlink)(path));
}

static bool is_open_state_file(int fd)
{
    char link[32], path[400] = "";

    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof(path) - 1) > 0 && is_state_file(path);
}

/* The first piece, which only a start reads here. */
SHIM_API ssize_t pread64(int fd, void *bytes, size_t size, off_t at)
{
    bool is_last =
        at == HEAD_BYTES && shim_is_node() && is_open_state_file(fd) && is_last_call("state.read");

    return end_call(is_last, SHIM_NEXT(pread64)(fd, bytes, size, at));
}
