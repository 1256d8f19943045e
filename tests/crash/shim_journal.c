/* The journal, which a thread of consensus writes. What was not synced is lost in a power cut, so
 * the library keeps what stood there before, and the driver puts that back after a stop. */
#include "tests/crash/shim.h"

#include <time.h>
#include <unistd.h>

/* Of a torn write, this much reached the disk. */
constexpr unsigned TORN_BYTES = 96;
constexpr unsigned STALL_MS = 200;

/* Without a room for it, an entry counts as synced at once. */
static void keep(int fd, size_t size, off_t at)
{
    struct crash_undo *undo = &shim.self->journal;
    if (size > sizeof(undo->bytes))
        return;
    undo->at = (uint64_t)at;
    atomic_store(&undo->torn, 0);
    ssize_t n = pread(fd, undo->bytes, size, at);
    atomic_store(&undo->size, n > 0 ? (uint32_t)n : 0);
}

/* A disk that hangs: whatever does not wait for it leaves, and a block may be committed. */
static void stall(void)
{
    struct timespec pause = {.tv_nsec = STALL_MS * 1000000L};
    (void)nanosleep(&pause, nullptr);
}

static void tear(void)
{
    struct crash_undo *undo = &shim.self->journal;
    atomic_store(&undo->torn, TORN_BYTES);
}

ssize_t shim_journal_write(int fd, const void *bytes, size_t size, off_t at)
{
    enum crash_mode mode = shim_at("journal.write", shim.kind);
    if (mode == CRASH_BEFORE)
        shim_die();
    keep(fd, size, at);
    ssize_t n = SHIM_NEXT(pwrite64)(fd, bytes, size, at);
    if (mode == CRASH_HALFWAY) {
        /* Otherwise the database would save the record during the stall, and hide an early vote. */
        shim_stop_database();
        tear();
        stall();
    }
    if (mode != CRASH_PASS)
        shim_die();
    return n;
}

int shim_journal_sync(int fd)
{
    struct crash_undo *undo = &shim.self->journal;
    bool is_opening = atomic_load(&undo->size) == 0;
    enum crash_mode mode = shim_at("journal.sync", is_opening ? "open" : shim.kind);
    if (mode == CRASH_HALFWAY) {
        tear();
        stall();
        shim_die();
    }
    bool is_broken = shim.plant == CRASH_PLANT_JOURNAL && !is_opening;
    int result = is_broken ? 0 : SHIM_NEXT(fdatasync)(fd);
    if (!is_broken)
        atomic_store(&undo->size, 0);
    if (mode != CRASH_PASS)
        shim_die(); /* before: the system had written the pages by itself */
    atomic_fetch_add(&shim.self->n_stored, 1);
    return result;
}
