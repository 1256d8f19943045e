#include "services/cli/ops/lease/inherited.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static int open_null(void)
{
    return open("/dev/null", O_RDWR | O_CLOEXEC);
}

void inherited_set_aside(struct inherited *ret_inherited)
{
    sigset_t all;

    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &ret_inherited->blocked);
    (void)sigemptyset(&ret_inherited->ignored);
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN)
            (void)sigaddset(&ret_inherited->ignored, number);
    }
    /* While SIGCHLD is ignored, the kernel discards exit statuses. */
    (void)signal(SIGCHLD, SIG_DFL);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0)
            (void)open_null();
}

void inherited_restore(const struct inherited *inherited)
{
    if (sigismember(&inherited->ignored, SIGCHLD) == 1)
        (void)signal(SIGCHLD, SIG_IGN);
    (void)sigprocmask(SIG_SETMASK, &inherited->blocked, nullptr);
}

bool inherited_heeds(const struct inherited *inherited, int number)
{
    return sigismember(&inherited->blocked, number) == 0 &&
           sigismember(&inherited->ignored, number) == 0;
}

/* The number stays in use, so that a path like /dev/fd/3 never names something else. */
static void drop(int fd)
{
    int null = open_null();

    if (null < 0)
        return;
    (void)dup3(null, fd, O_CLOEXEC);
    (void)close(null);
}

void inherited_drop_descriptors(void)
{
    DIR *dir = opendir("/proc/self/fd");

    if (dir == nullptr)
        return;
    for (struct dirent *entry = readdir(dir); entry != nullptr; entry = readdir(dir)) {
        int fd = (int)strtol(entry->d_name, nullptr, 10);
        /* Our own descriptors are close-on-exec, and an inherited one cannot be. */
        if (entry->d_name[0] != '.' && fd != STDERR_FILENO && fcntl(fd, F_GETFD) == 0)
            drop(fd);
    }
    (void)closedir(dir);
}

void inherited_drop_stderr(void)
{
    drop(STDERR_FILENO);
}
