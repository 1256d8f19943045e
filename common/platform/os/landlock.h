/*
 * landlock - takes away a process's access to files, without needing any privilege.
 *
 * Rules only allow, and they stick to inodes: a file, or a folder with all that is beneath it.
 */
#ifndef APM2_LANDLOCK_H
#define APM2_LANDLOCK_H

#include <stdint.h>

struct landlock {
    int fd;
    uint64_t rights; /* those that this kernel can take away */
};

/* What is taken away. */
enum landlock_scope { LANDLOCK_SCOPE_ALL, LANDLOCK_SCOPE_READING };

/* False: the kernel has no Landlock, or a filter of system calls forbids it. */
bool landlock_begin(enum landlock_scope scope, struct landlock *ret_rules);
/* Ignores a path that is missing, or is a symbolic link. */
void landlock_allow(const struct landlock *rules, const char *path);
/* Allows all that exists outside the folder of `file`, which is an absolute path without links. */
void landlock_allow_around(const struct landlock *rules, const char *file);
/* For this thread and all that it starts. Ends `rules`. */
bool landlock_enforce(const struct landlock *rules);

#endif
