#include "common/platform/net/greeting.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/wire/wire.h"

constexpr unsigned GREETING_BYTES_MAX = 128;

struct greeter {
    struct loop *loop;
    int fd;
    uint64_t resume_ms; /* CLOCK_NEVER: it listens */
    uint8_t bytes[GREETING_BYTES_MAX];
    size_t size;
};

static bool on_callers(void *arg, short)
{
    struct greeter *greeter = arg;

    for (uint32_t i = 0; i < GREETINGS_PER_TURN; i++) {
        int fd = accept4(greeter->fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0)
            break;
        (void)send(fd, greeter->bytes, greeter->size, MSG_NOSIGNAL);
        (void)close(fd);
    }
    loop_set_events(greeter->loop, greeter->fd, 0);
    greeter->resume_ms = clock_mono_ms() + GREETING_PAUSE_MS;
    return false;
}

static void resume(void *arg, uint64_t now_ms)
{
    struct greeter *greeter = arg;

    if (now_ms < greeter->resume_ms)
        return;
    greeter->resume_ms = CLOCK_NEVER;
    loop_set_events(greeter->loop, greeter->fd, POLLIN);
}

static uint64_t deadline_ms(void *arg)
{
    return ((const struct greeter *)arg)->resume_ms;
}

int greeter_new(struct loop *loop, const struct endpoint *at, const struct greeting *greeting,
                struct greeter **ret_greeter)
{
    struct wire_greeting message = {.chain = greeting->chain, .client_port = greeting->client_port};
    int fd = -1, why = endpoint_listen(at, &fd);

    if (why != 0)
        return why;
    struct greeter *greeter = mem_new(1, sizeof(*greeter));
    *greeter = (struct greeter){.loop = loop, .fd = fd, .resume_ms = CLOCK_NEVER};
    memcpy(message.curve.b, greeting->curve.b, sizeof(message.curve.b));
    greeter->size = wire_encode(WIRE_greeting, &message, greeter->bytes, sizeof(greeter->bytes));
    loop_add_fd(loop, fd, POLLIN, (struct loop_fn){on_callers, greeter});
    loop_add_hook(loop, (struct loop_hook){resume, deadline_ms, greeter});
    *ret_greeter = greeter;
    return 0;
}

void greeter_destroy(struct greeter **greeter)
{
    if (*greeter == nullptr)
        return;
    loop_remove_hook((*greeter)->loop, *greeter);
    loop_remove_fd((*greeter)->loop, (*greeter)->fd);
    (void)close((*greeter)->fd);
    free(*greeter);
    *greeter = nullptr;
}

bool greeting_decode(struct span bytes, struct greeting *ret_greeting)
{
    struct wire_greeting message;

    if (wire_decode_as(WIRE_greeting, bytes, &message) != WIRE_OK ||
        message.client_port > UINT16_MAX)
        return false;
    *ret_greeting =
        (struct greeting){.chain = message.chain, .client_port = (uint16_t)message.client_port};
    memcpy(ret_greeting->curve.b, message.curve.b, sizeof(message.curve.b));
    return true;
}

int greeting_fetch(const struct endpoint *from, int timeout_ms, struct greeting *ret_greeting)
{
    uint8_t bytes[GREETING_BYTES_MAX];
    const int all = sizeof(bytes);
    struct pollfd line = {.events = POLLIN};
    int why = endpoint_open(from, timeout_ms, &line.fd);

    if (why != 0)
        return why;
    /* More than a greeting has, so that poll waits until the node has closed. */
    (void)setsockopt(line.fd, SOL_SOCKET, SO_RCVLOWAT, &all, sizeof(all));
    (void)poll(&line, 1, timeout_ms);
    ssize_t size = read(line.fd, bytes, sizeof(bytes));
    (void)close(line.fd);
    if (size < 0)
        return ETIMEDOUT;
    return greeting_decode(span_of(bytes, (size_t)size), ret_greeting) ? 0 : EPROTO;
}
