#include "services/cli/ops/etcd/move_spool.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/disk_room.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "common/pure/event/event.h"
#include "services/cli/ops/base/listener.h"

#define MEMORY_BYTES_MAX (UINT64_C(32) * MIB)

static const char *folder(void)
{
    const char *given = getenv("TMPDIR");

    return given != nullptr && given[0] != 0 ? given : "/var/tmp";
}

static bool open_file(struct move_spool *spool)
{
    spool->fd = open(folder(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
    if (spool->fd < 0)
        return false;
    (void)signal(SIGXFSZ, SIG_IGN);
    spool->buffer = mem_new((size_t)OBJECT_VALUE_MAX, 1);
    return true;
}

/* A validator may be using the same disk. */
static bool is_disk_full(void)
{
    struct disk_room room;

    return disk_room_of(folder(), &room) && disk_is_full(&room);
}

static bool append(struct move_spool *spool, const uint8_t *bytes, size_t size)
{
    if (spool->has_failed)
        return false;
    spool->has_failed = (spool->buffer == nullptr && !open_file(spool)) || is_disk_full() ||
                        pwrite(spool->fd, bytes, size, (off_t)spool->file_bytes) != (ssize_t)size;
    if (spool->has_failed)
        tell_warning("note: %s is full or cannot be written, so the remaining values stay "
                     "in memory; TMPDIR can name another folder",
                     folder());
    return !spool->has_failed;
}

struct spooled_value move_spool_add(struct move_spool *spool, struct span value)
{
    struct spooled_value kept = {.offset = spool->file_bytes, .size = value.size};

    if (spool->memory_bytes + value.size > MEMORY_BYTES_MAX &&
        append(spool, value.data, value.size)) {
        spool->file_bytes += value.size;
        return kept;
    }
    spool->memory_bytes += value.size;
    kept.bytes = mem_resize(nullptr, value.size + 1);
    if (value.size > 0)
        memcpy(kept.bytes, value.data, value.size);
    return kept;
}

struct span move_spool_read(const struct move_spool *spool, const struct spooled_value *value,
                            struct command_error *ret_error)
{
    if (value->bytes != nullptr)
        return span_of(value->bytes, value->size);
    if (pread(spool->fd, spool->buffer, value->size, (off_t)value->offset) == (ssize_t)value->size)
        return span_of(spool->buffer, value->size);
    (void)command_fail(
        ret_error, APM_ERR_FAILED,
        "cannot read the temporary file in %s; set TMPDIR to a folder on another disk", folder());
    return span_of(nullptr, 0);
}

void move_spool_release(struct move_spool *spool)
{
    if (spool->buffer != nullptr)
        (void)close(spool->fd);
    free(spool->buffer);
}
