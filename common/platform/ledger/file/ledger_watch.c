#include "common/platform/ledger/file/ledger_watch.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* A disk can damage a file without changing its times. */
constexpr unsigned REREAD_MS = 24u * 3600u * 1000u;
/* After a failure that may pass. */
constexpr unsigned RETRY_MS = 60u * 1000u;

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static void reject(struct ledger_watch *watch, const struct ledger_error *error)
{
    watch->made_ms = 0;
    watch->error = *error;
    if (error->err != APM_ERR_CORRUPT && error->err != APM_ERR_GENESIS)
        watch->due_ms = clock_mono_ms() + RETRY_MS;
    ledger_reader_close(&watch->reader);
}

/* The signed time counts, because a copy of an old backup has a new date. */
static void approve(struct ledger_watch *watch)
{
    watch->source = *ledger_reader_source(watch->reader);
    watch->made_ms = watch->source.time_ms;
    watch->error = (struct ledger_error){.err = APM_OK};
    ledger_reader_close(&watch->reader);
}

bool ledger_watch_look(struct ledger_watch *watch, const char *path, const struct hash *chain,
                       uint64_t now_ms)
{
    struct ledger_error error = {0};
    struct stat file;

    if (stat(path, &file) != 0)
        file = (struct stat){0}; /* the reader names the cause */
    if (is_same_file(&file, &watch->file) && now_ms < watch->due_ms)
        return false;
    watch->file = file;
    watch->due_ms = now_ms + REREAD_MS;
    ledger_reader_close(&watch->reader);
    if (ledger_reader_open(path, chain, &watch->reader, &error) != APM_OK)
        reject(watch, &error);
    return true;
}

void ledger_watch_read(struct ledger_watch *watch, uint64_t until_ms)
{
    struct ledger_error error = {0};
    enum apm_err err;

    if (watch->reader == nullptr)
        return;
    struct wire_message *record = mem_new(1, sizeof(*record));
    do
        err = ledger_reader_next(watch->reader, record, &error);
    while (err == APM_OK && clock_mono_ms() < until_ms);
    free(record);
    if (err == APM_ERR_NOT_FOUND)
        approve(watch);
    else if (err != APM_OK)
        reject(watch, &error);
}

bool ledger_watch_is_reading(const struct ledger_watch *watch)
{
    return watch->reader != nullptr;
}

void ledger_watch_release(struct ledger_watch *watch)
{
    ledger_reader_close(&watch->reader);
}
