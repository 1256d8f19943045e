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

/* False: the kernel has no Landlock, or a filter of system calls forbids it. */
bool landlock_begin(struct landlock *ret_rules);
/* Ignores a path that is missing, or is a symbolic link. */
void landlock_allow(const struct landlock *rules, const char *path);
/* For this thread and all that it starts. Ends `rules`. */
bool landlock_enforce(const struct landlock *rules);

#endif
