#include "common/platform/net/dialer.h"

#include <string.h>

#include "common/platform/os/clock.h"

bool dialer_is_connected(const struct dialer *dialer)
{
    int events = 0;
    size_t size = sizeof(events);
    return zmq_getsockopt(dialer->socket, ZMQ_EVENTS, &events, &size) == 0 &&
           (events & ZMQ_POLLOUT) != 0;
}

static void disconnect(struct dialer *dialer)
{
    char endpoint[BUS_ENDPOINT_BYTES_MAX];

    if (dialer->number[0] != '\0' && dialer->resume_ms == 0) {
        bus_endpoint(dialer->number, dialer->port, endpoint);
        (void)zmq_disconnect(dialer->socket, endpoint);
    }
}

static bool connect_to(struct dialer *dialer, const char *number)
{
    disconnect(dialer);
    dialer->resume_ms = 0;
    (void)snprintf(dialer->number, sizeof(dialer->number), "%s", number);
    return bus_socket_dial(dialer->socket, number, dialer->port);
}

/* The one after that which did not work, or the first. */
static const char *next_number(const struct dialer *dialer, const struct host_numbers *numbers)
{
    for (uint32_t i = 0; i < numbers->n; i++) {
        if (strcmp(numbers->text[i], dialer->number) == 0)
            return numbers->text[(i + 1) % numbers->n];
    }
    return numbers->text[0];
}

static void take_answer(struct dialer *dialer, const struct host_numbers *numbers)
{
    if (numbers->n == 0 || dialer_is_connected(dialer))
        return;
    const char *next = next_number(dialer, numbers);
    if (strcmp(next, dialer->number) != 0)
        (void)connect_to(dialer, next); /* refused by libzmq: the next look takes another */
}

bool dialer_start(struct dialer *dialer, void *socket, const char *host, uint16_t port)
{
    *dialer = (struct dialer){.socket = socket, .host = host, .port = port, .due_ms = CLOCK_NEVER};
    if (host_is_number(host))
        return connect_to(dialer, host);
    dialer->lookup = name_lookup_start(host);
    dialer->due_ms = 0;
    return true;
}

void dialer_pause(struct dialer *dialer, uint64_t until_ms)
{
    disconnect(dialer);
    dialer->resume_ms = until_ms;
}

void dialer_turn(struct dialer *dialer, uint64_t now_ms)
{
    if (dialer->resume_ms != 0 && now_ms >= dialer->resume_ms)
        (void)dialer_retry(dialer);
    if (dialer->lookup == nullptr && now_ms < dialer->due_ms)
        return;
    if (dialer->lookup != nullptr) {
        const struct host_numbers *numbers = name_lookup_answer(dialer->lookup);
        if (numbers == nullptr)
            return;
        take_answer(dialer, numbers);
        name_lookup_end(&dialer->lookup);
    } else if (!dialer_is_connected(dialer)) {
        dialer->lookup = name_lookup_start(dialer->host);
    }
    dialer->due_ms = now_ms + DIALER_AGAIN_MS;
}

bool dialer_retry(struct dialer *dialer)
{
    char number[sizeof(dialer->number)];

    if (dialer->number[0] == '\0' || dialer_is_connected(dialer))
        return false;
    memcpy(number, dialer->number, sizeof(number));
    (void)connect_to(dialer, number);
    return true;
}

void dialer_release(struct dialer *dialer)
{
    name_lookup_end(&dialer->lookup);
}
