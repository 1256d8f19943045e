#include "common/platform/ledger/file/ledger_modes.h"

#include <dirent.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/blocking_call.h"
#include "common/platform/os/mem.h"

struct mending {
    char *backup, *arrival, *archive;
};

static void close_file(const char *path)
{
    struct stat status;

    if (lstat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == geteuid() &&
        (status.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        (void)chmod(path, status.st_mode & S_IRWXU);
}

/* The files whose names are `stem` and then a text that matches `pattern`. */
static void close_files(const char *folder, const char *stem, const char *pattern)
{
    DIR *entries = opendir(folder);
    const struct dirent *entry = nullptr;

    while (entries != nullptr && (entry = readdir(entries)) != nullptr) {
        if (strncmp(entry->d_name, stem, strlen(stem)) != 0 ||
            fnmatch(pattern, entry->d_name + strlen(stem), 0) != 0)
            continue;
        char *path = mem_printf("%s/%s", folder, entry->d_name);
        close_file(path);
        free(path);
    }
    if (entries != nullptr)
        (void)closedir(entries);
}

/* An export follows a link, and keeps earlier backups beside its target. */
static void close_backups(const char *backup)
{
    char *real = realpath(backup, nullptr);
    char *path = real != nullptr ? real : mem_strdup(backup), *folder = mem_strdup(path);
    const char *slash = strrchr(path, '/');

    close_file(path);
    close_files(dirname(folder), slash != nullptr ? slash + 1 : path, ".*");
    free(folder);
    free(path);
}

static void mend(void *work)
{
    const struct mending *mending = work;

    close_backups(mending->arrival);
    close_backups(mending->backup);
    close_files(mending->archive, "blocks-", "*.apm2");
}

static void release(void *work)
{
    struct mending *mending = work;

    free(mending->backup);
    free(mending->arrival);
    free(mending->archive);
    free(mending);
}

void ledger_modes_mend(const struct ledger_places *places)
{
    struct mending *mending = mem_new(1, sizeof(*mending));

    *mending = (struct mending){
        .backup = mem_strdup(places->backup),
        .arrival = mem_strdup(places->arrival),
        .archive = mem_strdup(places->archive),
    };
    struct blocking_call *call = blocking_call_start(mend, release, mending);
    if (call == nullptr)
        release(mending);
    blocking_call_end(&call);
}
