#include "common/platform/os/descriptors.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

constexpr unsigned SHORTAGE_PAUSE_US = 5000;

/* What a user leaves free is counted in sixteenths of the limit, each at most this large. */
constexpr uint64_t PART_MAX = 128;
/* The validators' four parts hold all connections of their port, from a limit of 1,024 on. */
static const uint64_t parts_left[] = {
    [DESCRIPTORS_OF_CLIENTS] = 7, [DESCRIPTORS_OF_HOST] = 6, [DESCRIPTORS_OF_VALIDATORS] = 2};

bool descriptors_are_free(unsigned n)
{
    int *fds = mem_new(n + 1, sizeof(*fds));
    unsigned n_open = 0;

    while (n_open < n && (fds[n_open] = eventfd(0, EFD_CLOEXEC)) >= 0)
        n_open++;
    for (unsigned i = 0; i < n_open; i++)
        (void)close(fds[i]);
    free(fds);
    return n_open == n;
}

uint64_t descriptors_limit(void)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : UINT64_MAX;
}

void descriptors_raise_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}

enum apm_err descriptors_check_limit(void)
{
    if (descriptors_limit() >= DESCRIPTORS_LIMIT_MIN)
        return APM_OK;
    LOG_ERROR("too_few_open_files", F_U64("open_files", descriptors_limit()),
              F_U64("needed", DESCRIPTORS_LIMIT_MIN), F_STR("hint", DESCRIPTORS_ADVICE));
    return APM_ERR_NO_DESCRIPTORS;
}

uint64_t descriptors_ceiling(uint64_t limit, enum descriptor_user user)
{
    const uint64_t part = limit / 16 < PART_MAX ? limit / 16 : PART_MAX;

    return limit - parts_left[user] * part;
}

bool descriptors_have_run_out(int error)
{
    return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

int descriptors_accept(int listener, struct sockaddr *address, socklen_t *size, int flags)
{
    const int fd = accept4(listener, address, size, flags), error = errno;

    if (fd < 0 && descriptors_have_run_out(error)) {
        (void)usleep(SHORTAGE_PAUSE_US);
        errno = error;
    }
    return fd;
}

int descriptors_poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
    int n_ready = poll(fds, n, timeout_ms);

    if (n_ready >= 0 || errno != EINVAL)
        return n_ready;
    (void)usleep(SHORTAGE_PAUSE_US);
    n_ready = 0;
    for (nfds_t i = 0; i < n; i++) {
        fds[i].revents = 0;
        n_ready += poll(&fds[i], 1, 0) > 0;
    }
    return n_ready;
}
