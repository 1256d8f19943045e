/* The system calls with which a gateway accepts and watches its clients' connections. */
#include "tests/whole/net/streams.h"

#include <netinet/in.h>
#include <sys/epoll.h>

#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

static struct descriptor *listeners[HOSTS_MAX];

WRAP(int, listener_open, const struct sockaddr *address, socklen_t size, int *ret_fd)
{
    listeners[this_host()->index] = descriptor_new(DESCRIPTOR_LISTENER);
    *ret_fd = descriptor_install(this_job->process, listeners[this_host()->index]);
    return 0;
}

int stream_connect(const struct host *host)
{
    struct descriptor *listener = listeners[host->index];

    if (listener == nullptr || listener->is_closed)
        return -1;
    struct descriptor *end = descriptor_new_pair();
    end->kind = end->peer->kind = DESCRIPTOR_STREAM;
    descriptor_post(listener, true_us, end->peer, span_of(nullptr, 0));
    return descriptor_install(this_job->process, end);
}

WRAP(int, accept4, int fd, struct sockaddr_in *ret_peer, socklen_t *size, int flags)
{
    struct packet *packet = descriptor_take(descriptor_of(fd));

    if (packet == nullptr)
        return fail_with(EAGAIN);
    struct descriptor *stream = packet->tag;
    free(packet);
    *ret_peer = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    *size = sizeof(*ret_peer);
    return descriptor_install(this_job->process, stream);
}

/* ---- epoll: each packet's tag is a stream that may be readable ---- */

WRAP(int, epoll_create1, int flags)
{
    return descriptor_install(this_job->process, descriptor_new(DESCRIPTOR_MESSAGES));
}

WRAP(int, epoll_ctl, int epoll_fd, int operation, int fd, const struct epoll_event *event)
{
    struct descriptor *stream = descriptor_of(fd);

    stream->epoll = nullptr;
    if (operation == EPOLL_CTL_DEL)
        return 0;
    MUST((event->events & EPOLLOUT) == 0); /* sending never has to wait */
    stream->epoll = descriptor_of(epoll_fd);
    stream->interest = *event;
    descriptor_tell_epoll(stream);
    return 0;
}

static uint32_t events_of(const struct descriptor *stream)
{
    if (stream->is_closed || stream->epoll == nullptr || !descriptor_is_ready(stream))
        return 0;
    return stream->interest.events & (stream->peer->is_closed ? EPOLLIN | EPOLLRDHUP : EPOLLIN);
}

WRAP(int, epoll_wait, int epoll_fd, struct epoll_event *ret_events, int n_max, int timeout_ms)
{
    struct descriptor *epoll = descriptor_of(epoll_fd), *ready[DESCRIPTORS_MAX];
    int n = 0;

    MUST(timeout_ms == 0);
    while (n < n_max && descriptor_is_ready(epoll)) {
        struct packet *packet = descriptor_take(epoll);
        struct descriptor *stream = packet->tag;
        free(packet);
        stream->has_told_epoll = false;
        if (events_of(stream) != 0)
            ready[n++] = stream;
    }
    for (int i = 0; i < n; i++) {
        ret_events[i] = (struct epoll_event){events_of(ready[i]), ready[i]->interest.data};
        if ((ready[i]->interest.events & EPOLLET) == 0)
            descriptor_tell_epoll(ready[i]);
    }
    return n;
}
