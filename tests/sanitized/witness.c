/*
 * witness - notes which programs a test has run, and keeps the signer's sanitizer able to report.
 *
 * tests/sanitized/run loads it into every process of a test (LD_PRELOAD). Each process appends the
 * path of its program to the file that SANITIZED_PROGRAMS names.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

__attribute__((constructor)) static void note_program(void)
{
    const char *list = getenv("SANITIZED_PROGRAMS");
    char path[PATH_MAX];
    ssize_t size = readlink("/proc/self/exe", path, sizeof(path) - 1);
    int fd = list != nullptr && size > 0 ? open(list, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;

    if (fd < 0)
        return;
    path[size] = '\n';
    (void)!write(fd, path, (size_t)size + 1);
    (void)close(fd);
}

/* A sanitizer opens its log only when it has a finding, but the signer gives up the right to open
 * files. Asking for the log's path opens it while that is still possible. */
__attribute__((visibility("default"))) int setrlimit(__rlimit_resource_t resource,
                                                     const struct rlimit *limit)
{
    const char *(*open_log)(void) =
        (const char *(*)(void))dlsym(RTLD_DEFAULT, "__sanitizer_get_report_path");

    if (open_log != nullptr && resource == RLIMIT_NOFILE && limit->rlim_cur <= STDERR_FILENO)
        (void)open_log();
    return prlimit(0, resource, limit, nullptr);
}
