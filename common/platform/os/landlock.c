#include "common/platform/os/landlock.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/platform/os/mem.h"

/* Older kernel headers lack them. */
constexpr uint64_t RIGHT_REFER = UINT64_C(1) << 13;
constexpr uint64_t RIGHT_TRUNCATE = UINT64_C(1) << 14;

constexpr uint64_t FIRST_RIGHTS = RIGHT_REFER - 1;
#define HARMLESS_RIGHTS (LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_DIR)
#define FILE_RIGHTS (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE | RIGHT_TRUNCATE)

bool landlock_begin(enum landlock_scope scope, struct landlock *ret_rules)
{
    long version =
        syscall(SYS_landlock_create_ruleset, nullptr, (size_t)0, LANDLOCK_CREATE_RULESET_VERSION);
    const uint64_t all = (FIRST_RIGHTS & ~HARMLESS_RIGHTS) | (version >= 3 ? RIGHT_TRUNCATE : 0);
    const struct landlock_ruleset_attr wish = {
        .handled_access_fs = (scope == LANDLOCK_SCOPE_ALL ? all : LANDLOCK_ACCESS_FS_READ_FILE) |
                             (version >= 2 ? RIGHT_REFER : 0),
    };
    long fd = syscall(SYS_landlock_create_ruleset, &wish, sizeof(wish), 0);

    if (fd >= 0)
        *ret_rules = (struct landlock){(int)fd, wish.handled_access_fs};
    return fd >= 0;
}

void landlock_allow(const struct landlock *rules, const char *path)
{
    int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct stat status;

    if (fd < 0)
        return;
    if (fstat(fd, &status) == 0 && !S_ISLNK(status.st_mode)) {
        const struct landlock_path_beneath_attr rule = {
            .allowed_access = S_ISDIR(status.st_mode) ? rules->rights : rules->rights & FILE_RIGHTS,
            .parent_fd = fd,
        };
        (void)syscall(SYS_landlock_add_rule, rules->fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    }
    (void)close(fd);
}

/* In the folder that the first `size` bytes of `file` name, with their last slash. */
static void allow_branches(const struct landlock *rules, const char *file, size_t size)
{
    char *folder = mem_printf("%.*s", (int)size, file);
    DIR *entries = opendir(folder);
    const struct dirent *entry = nullptr;

    while (entries != nullptr && (entry = readdir(entries)) != nullptr) {
        char *path = mem_printf("%s%s", folder, entry->d_name);
        const bool leads_to_file =
            strncmp(path, file, strlen(path)) == 0 && file[strlen(path)] == '/';
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 && !leads_to_file)
            landlock_allow(rules, path);
        free(path);
    }
    if (entries != nullptr)
        (void)closedir(entries);
    free(folder);
}

void landlock_allow_around(const struct landlock *rules, const char *file)
{
    const char *last_slash = strrchr(file, '/');

    for (const char *slash = file; slash != last_slash; slash = strchr(slash + 1, '/'))
        allow_branches(rules, file, (size_t)(slash + 1 - file));
}

bool landlock_enforce(const struct landlock *rules)
{
    bool is_enforced = prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
                       syscall(SYS_landlock_restrict_self, rules->fd, 0) == 0;

    (void)close(rules->fd);
    return is_enforced;
}
