/*
 * handovers - tells ThreadSanitizer of the order between threads that it cannot see by itself.
 *
 * It is part of the library that tests/sanitized/run loads into every process. Each function here
 * stands in front of the real one, and only passes the call on in a process without that sanitizer.
 */
#include <dlfcn.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <zmq.h>

#define EXPORT __attribute__((visibility("default")))
#define REAL(function) ((typeof(&(function)))dlsym(RTLD_NEXT, #function))

/* NOLINTBEGIN(readability-identifier-naming): the sanitizer's names */
/* What one thread did before it released an address happens before what another does after it has
 * acquired the same address. */
__attribute__((weak)) void __tsan_release(void *address);
__attribute__((weak)) void __tsan_acquire(void *address);
__attribute__((weak)) void AnnotateIgnoreWritesBegin(const char *file, int line);
__attribute__((weak)) void AnnotateIgnoreWritesEnd(const char *file, int line);
/* NOLINTEND(readability-identifier-naming): the sanitizer's names */

static bool is_in_zmq_thread(void)
{
    char name[16] = "";

    return __tsan_acquire != nullptr && prctl(PR_GET_NAME, name) == 0 &&
           strncmp(name, "ZMQbg/", strlen("ZMQbg/")) == 0;
}

/* ---- a frame that we lend to libzmq ---- */

struct loan {
    zmq_free_fn *give_back;
    void *hint;
};

static void end_loan(void *data, void *hint)
{
    const struct loan *loan = hint;

    __tsan_acquire(hint);
    loan->give_back(data, loan->hint);
    free(hint);
}

/* libzmq takes the frame to one of its threads through a lock-free queue, and calls us there. */
EXPORT int zmq_msg_init_data(zmq_msg_t *frame, void *data, size_t size, zmq_free_fn *give_back,
                             void *hint)
{
    struct loan *loan =
        __tsan_release != nullptr && give_back != nullptr ? malloc(sizeof(*loan)) : nullptr;

    if (loan == nullptr)
        return REAL(zmq_msg_init_data)(frame, data, size, give_back, hint);
    *loan = (struct loan){give_back, hint};
    __tsan_release(loan);
    return REAL(zmq_msg_init_data)(frame, data, size, end_loan, loan);
}

/* ---- a connection that a thread of libzmq reads ---- */

/* libzmq accepts, reads and decrypts through our hooks (common/platform/net/zmq_hooks.c), so
 * thread.supp does not cover these calls. It passes the descriptor and the bytes on through its
 * lock-free queues. The next four functions hide only their own accesses from the sanitizer. An
 * annotation of order could hide races of ours too. */

EXPORT int accept4(int fd, __SOCKADDR_ARG address, socklen_t *size, int flags)
{
    if (!is_in_zmq_thread())
        return REAL(accept4)(fd, address, size, flags);
    return (int)syscall(SYS_accept4, fd, address, size, flags);
}

EXPORT int fstat(int fd, struct stat *ret_status)
{
    /* With _FILE_OFFSET_BITS=64, this is the name of the function that is defined here. */
    if (!is_in_zmq_thread())
        return REAL(fstat64)(fd, (struct stat64 *)ret_status);
    return (int)syscall(SYS_fstat, fd, ret_status);
}

EXPORT int crypto_box_open_easy_afternm(unsigned char *plain, const unsigned char *box,
                                        unsigned long long size, const unsigned char *nonce,
                                        const unsigned char *shared)
{
    const bool is_hidden = is_in_zmq_thread();

    if (is_hidden)
        AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
    const int result = REAL(crypto_box_open_easy_afternm)(plain, box, size, nonce, shared);
    if (is_hidden)
        AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
    return result;
}

static char descriptors[UINT16_MAX + 1];

EXPORT ssize_t recv(int fd, void *bytes, size_t size, int flags)
{
    if (!is_in_zmq_thread())
        return REAL(recv)(fd, bytes, size, flags);
    __tsan_acquire(&descriptors[(uint16_t)fd]);
    return syscall(SYS_recvfrom, fd, bytes, size, flags, nullptr, nullptr);
}

/* The hooks keep their state by descriptor. Another thread of libzmq takes an entry over only after
 * this one has closed the connection, and the kernel has given its number to a new one. */
EXPORT int close(int fd)
{
    if (!is_in_zmq_thread())
        return REAL(close)(fd);
    __tsan_release(&descriptors[(uint16_t)fd]);
    return (int)syscall(SYS_close, fd);
}

/* ---- what the sanitizer's runtime does not know ---- */

/* The sanitizer sees no join here, but it does in the function that takes the wall clock's time.
 * The wait is rounded up to whole seconds. */
EXPORT int pthread_clockjoin_np(pthread_t thread, void **ret_result, clockid_t clock,
                                const struct timespec *until)
{
    struct timespec now, wall;

    if (__tsan_acquire == nullptr || until == nullptr)
        return REAL(pthread_clockjoin_np)(thread, ret_result, clock, until);
    (void)clock_gettime(clock, &now);
    (void)clock_gettime(CLOCK_REALTIME, &wall);
    wall.tv_sec += until->tv_sec - now.tv_sec + 1;
    return pthread_timedjoin_np(thread, ret_result, &wall);
}
