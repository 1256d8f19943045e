#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

#include "common/platform/os/mem.h"
#include "tests/whole/system/descriptor.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

constexpr int FIRST_FD = 3;
/* A loop that never sleeps gets slower turns, so that it does not take the whole real time. */
constexpr unsigned BUSY_TURN_MAX_US = 1000;

struct descriptor *descriptor_new(enum descriptor_kind kind)
{
    struct descriptor *descriptor = mem_new(1, sizeof(*descriptor));

    descriptor->kind = kind;
    return descriptor;
}

struct descriptor *descriptor_new_pair(void)
{
    struct descriptor *end = descriptor_new(DESCRIPTOR_MESSAGES);

    end->peer = descriptor_new(DESCRIPTOR_MESSAGES);
    end->peer->peer = end;
    return end;
}

int descriptor_install(struct process *process, struct descriptor *descriptor)
{
    for (int fd = FIRST_FD; fd < DESCRIPTORS_MAX; fd++) {
        if (process->descriptors[fd] != nullptr)
            continue;
        process->descriptors[fd] = descriptor;
        descriptor->n_references++;
        return fd;
    }
    violation("no abort", "a process has %d descriptors open", DESCRIPTORS_MAX);
}

struct descriptor *descriptor_of(int fd)
{
    MUST(fd >= 0 && fd < DESCRIPTORS_MAX && this_job->process->descriptors[fd] != nullptr);
    return this_job->process->descriptors[fd];
}

void descriptors_inherit(struct process *child)
{
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++) {
        child->descriptors[fd] = child->parent->descriptors[fd];
        if (child->descriptors[fd] != nullptr)
            child->descriptors[fd]->n_references++;
    }
}

static void shut(struct descriptor *descriptor)
{
    descriptor->is_closed = true;
    if (descriptor->peer != nullptr)
        descriptor_post(descriptor->peer, true_us, nullptr, span_of(nullptr, 0));
    if (descriptor->kind == DESCRIPTOR_LISTENER)
        for (const struct packet *packet = descriptor->first; packet != nullptr;
             packet = packet->next)
            shut(packet->tag);
}

static void close_one(struct process *process, int fd)
{
    struct descriptor *descriptor = process->descriptors[fd];

    process->descriptors[fd] = nullptr;
    if (descriptor != nullptr && --descriptor->n_references == 0)
        shut(descriptor);
}

void descriptors_close_from(struct process *process, int first)
{
    for (int fd = first; fd < DESCRIPTORS_MAX; fd++)
        close_one(process, fd);
}

/* ---- packets ---- */

void descriptor_post(struct descriptor *to, uint64_t arrival_us, void *tag, struct span bytes)
{
    if (to->is_closed)
        return;
    struct packet *packet = mem_resize(nullptr, sizeof(*packet) + bytes.size), **place = &to->first;

    while (*place != nullptr && (*place)->arrival_us <= arrival_us)
        place = &(*place)->next;
    *packet = (struct packet){*place, arrival_us, tag, bytes.size};
    if (bytes.size > 0)
        memcpy(packet->bytes, bytes.data, bytes.size);
    *place = packet;
    if (to->waiter != nullptr)
        job_wake_at(to->waiter, arrival_us);
    descriptor_tell_epoll(to);
}

void descriptor_tell_epoll(struct descriptor *stream)
{
    if (stream->epoll == nullptr || stream->has_told_epoll)
        return;
    stream->has_told_epoll = true;
    descriptor_post(stream->epoll, true_us, stream, span_of(nullptr, 0));
}

bool descriptor_is_ready(const struct descriptor *descriptor)
{
    return descriptor->first != nullptr && descriptor->first->arrival_us <= true_us;
}

struct packet *descriptor_take(struct descriptor *descriptor)
{
    struct packet *packet = descriptor_is_ready(descriptor) ? descriptor->first : nullptr;

    if (packet != nullptr)
        descriptor->first = packet->next;
    return packet;
}

struct packet *descriptor_await(struct descriptor *descriptor)
{
    while (!descriptor_is_ready(descriptor))
        descriptors_wait(&descriptor, 1, NEVER);
    return descriptor_take(descriptor);
}

void descriptors_wait(struct descriptor *const *list, size_t n, uint64_t until_us)
{
    for (size_t i = 0; i < n; i++) {
        list[i]->waiter = this_job;
        if (list[i]->first != nullptr)
            until_us = least(until_us, list[i]->first->arrival_us);
    }
    this_job->n_busy_polls = until_us <= true_us ? this_job->n_busy_polls + 1 : 0;
    job_wait(nullptr, most(until_us, true_us + least(10 * (uint64_t)this_job->n_busy_polls,
                                                     BUSY_TURN_MAX_US)));
    for (size_t i = 0; i < n; i++)
        list[i]->waiter = nullptr;
}

/* ---- system calls ---- */

WRAP(int, poll, struct pollfd *fds, nfds_t n, int timeout_ms)
{
    struct descriptor *list[DESCRIPTORS_MAX] = {nullptr};
    size_t n_listed = 0;
    int n_ready = 0;

    for (nfds_t i = 0; i < n; i++)
        if (fds[i].fd >= 0)
            list[n_listed++] = descriptor_of(fds[i].fd);
    descriptors_wait(list, n_listed, timeout_ms < 0 ? NEVER : true_us + (uint64_t)timeout_ms * MS);
    for (size_t i = 0, at = 0; i < n; i++) {
        fds[i].revents = fds[i].fd >= 0 && descriptor_is_ready(list[at++]) ? POLLIN : 0;
        n_ready += fds[i].revents != 0;
    }
    return n_ready;
}

WRAP(int, __poll_chk, struct pollfd *fds, nfds_t n, int timeout_ms)
{
    return wrap_poll(fds, n, timeout_ms);
}

WRAP(int, close, int fd)
{
    if (this_job == nullptr)
        return real_close(fd);
    if (fd >= 0)
        close_one(this_job->process, fd);
    return 0;
}

WRAP(void, closefrom, int first)
{
    descriptors_close_from(this_job->process, first);
}

WRAP(int, socketpair, int domain, int type, int protocol, int *ret_fds)
{
    struct descriptor *end = descriptor_new_pair();

    ret_fds[0] = descriptor_install(this_job->process, end);
    ret_fds[1] = descriptor_install(this_job->process, end->peer);
    return 0;
}

WRAP(ssize_t, send, int fd, const void *bytes, size_t size, int flags)
{
    struct descriptor *peer = descriptor_of(fd)->peer;

    descriptor_post(peer, true_us, nullptr, span_of(bytes, size));
    return peer->is_closed ? fail_with(EPIPE) : (ssize_t)size;
}

/* The empty packet at a stream's end stays. Peeking sees only the first packet. */
static ssize_t read_stream(struct descriptor *from, uint8_t *ret_bytes, size_t size, int flags)
{
    size_t n_read = 0;

    if (!descriptor_is_ready(from))
        return fail_with(EAGAIN);
    while (n_read < size && descriptor_is_ready(from) && from->first->size > 0) {
        const size_t n = least(size - n_read, from->first->size - from->offset);
        memcpy(ret_bytes + n_read, from->first->bytes + from->offset, n);
        n_read += n;
        if ((flags & MSG_PEEK) != 0)
            break;
        from->offset = (from->offset + n) % from->first->size;
        if (from->offset == 0)
            free(descriptor_take(from));
    }
    return (ssize_t)n_read;
}

WRAP(ssize_t, recv, int fd, void *ret_bytes, size_t size, int flags)
{
    struct descriptor *from = descriptor_of(fd);

    if (from->kind == DESCRIPTOR_STREAM)
        return read_stream(from, ret_bytes, size, flags);
    struct packet *packet =
        (flags & MSG_DONTWAIT) != 0 ? descriptor_take(from) : descriptor_await(from);

    if (packet == nullptr)
        return fail_with(EAGAIN);
    size = least(size, packet->size);
    memcpy(ret_bytes, packet->bytes, size);
    free(packet);
    return (ssize_t)size;
}

WRAP(ssize_t, __recv_chk, int fd, void *ret_bytes, size_t size, size_t capacity, int flags)
{
    return wrap_recv(fd, ret_bytes, size, flags);
}

WRAP(ssize_t, read, int fd, void *ret_bytes, size_t size)
{
    struct descriptor *from = descriptor_of(fd);

    if (from->kind != DESCRIPTOR_FILE)
        return wrap_recv(fd, ret_bytes, size, MSG_DONTWAIT);
    size = inode_read(from->inode, from->offset, ret_bytes, size);
    from->offset += size;
    return (ssize_t)size;
}

WRAP(ssize_t, __read_chk, int fd, void *ret_bytes, size_t size)
{
    return wrap_read(fd, ret_bytes, size);
}

/* An eventfd keeps only the first number, because the product never uses the sum. */
WRAP(ssize_t, write, int fd, const void *bytes, size_t size)
{
    struct descriptor *to = descriptor_of(fd);

    if (to->kind == DESCRIPTOR_FILE && !inode_write(to->inode, to->offset, span_of(bytes, size)))
        return fail_with(ENOSPC);
    if (to->kind == DESCRIPTOR_EVENT && to->first == nullptr)
        descriptor_post(to, true_us, nullptr, span_of(bytes, size));
    to->offset += size;
    return (ssize_t)size;
}

WRAP(int, eventfd, unsigned count, int flags)
{
    int fd = descriptor_install(this_job->process, descriptor_new(DESCRIPTOR_EVENT));

    if (count > 0)
        (void)wrap_write(fd, &(uint64_t){count}, sizeof(uint64_t));
    return fd;
}

WRAP(int, eventfd_read, int fd, uint64_t *ret_count)
{
    return wrap_read(fd, ret_count, sizeof(*ret_count)) < 0 ? -1 : 0;
}

WRAP(int, eventfd_write, int fd, uint64_t count)
{
    return wrap_write(fd, &count, sizeof(count)) < 0 ? -1 : 0;
}
