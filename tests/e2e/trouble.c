/*
 * trouble - a library that makes a node's disk slow and its clock wrong.
 *
 * Loaded into every process of a development cluster (LD_PRELOAD). It finds its node in the command
 * line, .../nI/..., and maps the file that TROUBLE names: a pair of 32-bit numbers for each node,
 * first the milliseconds that each sync to disk takes longer, then the seconds that the clock is
 * off. The pair before them is for a node that has a host of its own. tests/e2e/lib.sh and
 * tests/accept write them while the cluster runs.
 *
 * With TROUBLE_OWN_ADDRESSES, node I connects from the address that ends in I, as it would from a
 * host of its own. A firewall rule on loopback can then tell the nodes' connections apart.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

constexpr int NODES_MAX = 9;
#define EXPORT __attribute__((visibility("default")))

struct trouble {
    int32_t sync_ms, clock_s;
};

/* Of this process's node; without one, nothing is wrong. */
static const struct trouble no_trouble;
static const volatile struct trouble *trouble = &no_trouble;
static uint32_t own_host; /* the last byte of its address; 0: the kernel chooses */

/* 0: the command line names none. */
static int node_number(void)
{
    char line[4096];
    FILE *file = fopen("/proc/self/cmdline", "re");
    size_t size = file == nullptr ? 0 : fread(line, 1, sizeof(line) - 1, file);

    if (file != nullptr)
        (void)fclose(file);
    for (size_t i = 0; i + 3 < size; i++)
        if (line[i] == '/' && line[i + 1] == 'n' && line[i + 2] >= '1' && line[i + 2] <= '9' &&
            (line[i + 3] == '/' || line[i + 3] == '\0'))
            return line[i + 2] - '0';
    return 0;
}

__attribute__((constructor)) static void begin(void)
{
    const char *name = getenv("TROUBLE");
    int number = node_number();
    int fd = name == nullptr ? -1 : open(name, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return;
    void *map =
        mmap(nullptr, (NODES_MAX + 1) * sizeof(struct trouble), PROT_READ, MAP_SHARED, fd, 0);
    if (map != MAP_FAILED)
        trouble = (const struct trouble *)map + number;
    (void)close(fd);
    if (getenv("TROUBLE_OWN_ADDRESSES") != nullptr)
        own_host = (uint32_t)number;
}

static void wait_for_disk(void)
{
    int32_t ms = trouble->sync_ms;
    struct timespec time = {ms / 1000, ms % 1000 * 1000000L};

    if (ms > 0)
        (void)nanosleep(&time, nullptr);
}

EXPORT int fsync(int fd)
{
    int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, "fsync");

    wait_for_disk();
    return real(fd);
}

EXPORT int fdatasync(int fd)
{
    int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");

    wait_for_disk();
    return real(fd);
}

EXPORT int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    static int (*real)(clockid_t, struct timespec *);

    if (real == nullptr)
        real = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
    int failed = real(clock, ret_time);
    if (failed == 0 && clock == CLOCK_REALTIME)
        ret_time->tv_sec += trouble->clock_s;
    return failed;
}

/* The C library declares the address as a union of pointers, so this has another name in C. */
EXPORT int connect_as_node(int fd, const struct sockaddr *to, socklen_t size) __asm__("connect");

EXPORT int connect_as_node(int fd, const struct sockaddr *to, socklen_t size)
{
    typeof(connect_as_node) *real = (typeof(connect_as_node) *)dlsym(RTLD_NEXT, "connect");
    struct sockaddr_in from;

    if (own_host != 0 && to->sa_family == AF_INET) {
        memcpy(&from, to, sizeof(from));
        from.sin_port = 0;
        from.sin_addr.s_addr = htonl((ntohl(from.sin_addr.s_addr) & ~0xffu) | own_host);
        if (bind(fd, (const struct sockaddr *)&from, sizeof(from)) != 0 && errno != EINVAL)
            return -1; /* EINVAL: it is bound already */
    }
    return real(fd, to, size);
}
