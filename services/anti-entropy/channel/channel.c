/* The queues under one mutex. An eventfd wakes the loop, and a condition variable the worker. */
#include "services/anti-entropy/channel/channel.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define PEER_BYTES_MAX (8u * MIB)

struct channel {
    int fd;
    pthread_mutex_t mutex; /* guards the rest */
    pthread_cond_t sent;
    struct list for_worker, for_loop;
    size_t peer_bytes[VALIDATORS_MAX];
    bool is_closed;
};

struct channel *channel_new(void)
{
    const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

    if (fd < 0)
        return nullptr;
    struct channel *channel = mem_new(1, sizeof(*channel));
    channel->fd = fd;
    MUST(pthread_mutex_init(&channel->mutex, nullptr) == 0 &&
         pthread_cond_init(&channel->sent, nullptr) == 0);
    return channel;
}

void channel_destroy(struct channel **channel)
{
    if (*channel == nullptr)
        return;
    while ((*channel)->for_worker.first != nullptr)
        free(OWNER_OF(list_take(&(*channel)->for_worker), struct to_worker, link));
    while ((*channel)->for_loop.first != nullptr)
        free(OWNER_OF(list_take(&(*channel)->for_loop), struct to_loop, link));
    (void)close((*channel)->fd);
    free(*channel);
    *channel = nullptr;
}

int channel_fd(const struct channel *channel)
{
    return channel->fd;
}

static size_t weight_of(const struct peer_frame *message)
{
    return message->frame.size + 32u * KIB;
}

void channel_to_worker(struct channel *channel, const struct to_worker *message)
{
    const bool is_from_peer = message->kind == TO_WORKER_PEER;

    pthread_mutex_lock(&channel->mutex);
    if (!is_from_peer || channel->peer_bytes[message->peer.peer] < PEER_BYTES_MAX) {
        struct to_worker *copy = to_worker_copy(message);
        if (is_from_peer)
            channel->peer_bytes[message->peer.peer] += weight_of(&message->peer);
        list_append(&channel->for_worker, &copy->link);
        pthread_cond_signal(&channel->sent);
    }
    pthread_mutex_unlock(&channel->mutex);
}

void channel_take_for_loop(struct channel *channel, struct list *messages)
{
    (void)eventfd_read(channel->fd, &(eventfd_t){0});
    pthread_mutex_lock(&channel->mutex);
    list_append_all(messages, &channel->for_loop);
    pthread_mutex_unlock(&channel->mutex);
}

void channel_close(struct channel *channel)
{
    pthread_mutex_lock(&channel->mutex);
    channel->is_closed = true;
    pthread_cond_signal(&channel->sent);
    pthread_mutex_unlock(&channel->mutex);
}

void channel_to_loop(struct channel *channel, const struct to_loop *message)
{
    struct to_loop *copy = to_loop_copy(message);

    pthread_mutex_lock(&channel->mutex);
    if (channel->for_loop.first == nullptr)
        (void)eventfd_write(channel->fd, 1);
    list_append(&channel->for_loop, &copy->link);
    pthread_mutex_unlock(&channel->mutex);
}

void channel_take_for_worker(struct channel *channel, struct list *messages)
{
    pthread_mutex_lock(&channel->mutex);
    list_append_all(messages, &channel->for_worker);
    pthread_mutex_unlock(&channel->mutex);
}

void channel_done(struct channel *channel, struct to_worker *message)
{
    if (message->kind == TO_WORKER_PEER) {
        pthread_mutex_lock(&channel->mutex);
        channel->peer_bytes[message->peer.peer] -= weight_of(&message->peer);
        pthread_mutex_unlock(&channel->mutex);
    }
    free(message);
}

static struct timespec after(uint64_t ms)
{
    struct timespec at;

    (void)clock_gettime(CLOCK_MONOTONIC, &at);
    const uint64_t ns = (uint64_t)at.tv_nsec + ms * 1000000;
    return (struct timespec){at.tv_sec + (time_t)(ns / 1000000000), (long)(ns % 1000000000)};
}

bool channel_wait(struct channel *channel, uint64_t ms)
{
    const struct timespec until = after(ms);

    pthread_mutex_lock(&channel->mutex);
    if (ms > 0 && channel->for_worker.first == nullptr && !channel->is_closed)
        (void)pthread_cond_clockwait(&channel->sent, &channel->mutex, CLOCK_MONOTONIC, &until);
    const bool is_open = !channel->is_closed;
    pthread_mutex_unlock(&channel->mutex);
    return is_open;
}
