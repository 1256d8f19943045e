/*
 * notify - the socket to which children send sd_notify's messages.
 *
 * One datagram socket, mode 0600. The kernel names the sending process, so no process can
 * report for another. Descriptors that are sent along are discarded, and long messages are
 * cut.
 */
#ifndef APM2_NOTIFY_H
#define APM2_NOTIFY_H

#include "common/platform/os/explain.h"
#include "common/platform/os/loop.h"

#include <sys/types.h>

struct notify {
    struct loop *loop;
    int fd;
    char path[108];
    /* Lines of NAME=value; dies with the call. */
    void (*heard)(void *arg, pid_t pid, const char *words);
    void *arg;
};

/* `notify` is filled in but for loop, fd and path. */
[[nodiscard]] enum apm_err notify_start(struct notify *notify, struct loop *loop, const char *path,
                                        struct error_detail *ret_detail);
void notify_stop(struct notify *notify);

/* Reads what has come, so that a child's last words are heard before its end is collected. */
void notify_read(struct notify *notify);

/* Once a second or so: binds anew if the socket was removed. Children look for it at each
 * message. */
void notify_keep_path(struct notify *notify);

#endif
