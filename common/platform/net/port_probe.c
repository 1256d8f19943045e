#include "common/platform/net/port_probe.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/net/curve_handshake.h"
#include "common/platform/net/greeting.h"
#include "common/platform/net/name_lookup.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Our services speak first. A web server waits for the end of a request, and would seem to hang. So
 * a port that has said nothing is sent this, and gets a little more time. */
#define NUDGE "?\r\n\r\n"
constexpr unsigned NUDGE_MS = 500;

struct port_target port_target_of(const struct card *card, enum port_kind kind)
{
    const struct card_endpoint *service =
        &card->services[kind == PORT_ANTI_ENTROPY ? CARD_ANTI_ENTROPY : CARD_CONSENSUS];
    struct port_target target = {.port = service->port, .kind = kind, .key = service->curve};

    memcpy(target.host, card->address, sizeof(target.host));
    if (kind == PORT_CLIENTS)
        target.port = card->client_port;
    else if (kind == PORT_GREETING)
        target.port = GREETING_PORT;
    return target;
}

bool port_target_eq(const struct port_target *a, const struct port_target *b)
{
    return a->port == b->port && a->kind == b->kind && a->is_own == b->is_own &&
           curve_key_eq(&a->key, &b->key) && strcmp(a->host, b->host) == 0;
}

/* One probe at one of its host's addresses. */
struct attempt {
    struct port_probe *probe;
    struct host_numbers numbers;
    int fd; /* -1: it has ended */
    enum port_step step;
    uint64_t deadline_ms;
    bool is_nudged;
    struct curve_pair client_key;
    struct curve_handshake handshake;
    uint8_t answer[CURVE_HANDSHAKE_BYTES_MAX];
    size_t answer_size;
};

/* Of several addresses, the one that came furthest counts. */
static void end(struct attempt *attempt, enum port_ending ending)
{
    const enum port_cause cause = port_cause_of((struct port_sighting){attempt->step, ending});

    if (cause > attempt->probe->cause)
        attempt->probe->cause = cause;
    if (attempt->fd >= 0)
        (void)close(attempt->fd);
    attempt->fd = -1;
}

static enum port_ending ending_of(int why)
{
    if (why == ECONNREFUSED || why == ECONNRESET || why == EPIPE)
        return PORT_END_RESET;
    if (why == EHOSTUNREACH || why == ENETUNREACH || why == EHOSTDOWN || why == ENETDOWN ||
        why == EACCES || why == EPERM || why == EINVAL)
        return PORT_END_NO_ROUTE;
    return why == ETIMEDOUT ? PORT_END_TIMEOUT : PORT_END_NOT_TRIED;
}

/* ---- names ---- */

static void take_numbers(struct attempt *attempt, const struct host_numbers *numbers)
{
    if (numbers != nullptr && numbers->n > 0)
        attempt->numbers = *numbers;
    else if (!attempt->probe->target.is_own && attempt->probe->target.port != 0)
        end(attempt,
            numbers != nullptr && numbers->is_unknown ? PORT_END_DENIED : PORT_END_TIMEOUT);
}

/* Neighbours with one host share a look-up. */
static void find_numbers(struct attempt *attempts, uint32_t n)
{
    struct name_lookup *lookups[PORT_PROBES_MAX] = {nullptr};
    const uint64_t deadline_ms = clock_mono_ms() + PORT_PROBE_LOOKUP_MS;
    uint32_t first_of[PORT_PROBES_MAX];

    for (uint32_t i = 0; i < n; i++) {
        const char *host = attempts[i].probe->target.host;
        const bool is_same = i > 0 && strcmp(host, attempts[i - 1].probe->target.host) == 0;
        first_of[i] = is_same ? first_of[i - 1] : i;
        if (host_is_number(host))
            attempts[i].numbers = host_numbers_of(host);
        else if (!is_same)
            lookups[i] = name_lookup_start(host);
    }
    for (uint32_t i = 0; i < n; i++)
        if (lookups[first_of[i]] != nullptr)
            take_numbers(&attempts[i], name_lookup_await(lookups[first_of[i]], deadline_ms));
    for (uint32_t i = 0; i < n; i++)
        name_lookup_end(&lookups[i]);
}

/* ---- one connection ---- */

static void enter(struct attempt *attempt, enum port_step step)
{
    attempt->step = step;
    attempt->answer_size = 0;
    attempt->deadline_ms = clock_mono_ms() + PORT_PROBE_STEP_MS;
}

static void dial(struct attempt *attempt, const char *number)
{
    const struct port_target *target = &attempt->probe->target;
    struct endpoint to;

    if (!endpoint_find(number, target->port, &to) || (target->is_own && !endpoint_is_local(&to)))
        return;
    enter(attempt, PORT_STEP_CONNECTION);
    attempt->is_nudged = false;
    int why = endpoint_dial(&to, &attempt->fd);
    if (why != 0)
        end(attempt, ending_of(why));
}

/* If sending fails, the next read tells why, after anything that the other end has said. */
static void say_next(struct attempt *attempt)
{
    enter(attempt, attempt->handshake.step);
    (void)send(attempt->fd, attempt->handshake.out, attempt->handshake.out_size, MSG_NOSIGNAL);
}

static void on_connected(struct attempt *attempt)
{
    const struct port_probe *probe = attempt->probe;
    const int why = endpoint_error(attempt->fd);

    if (why != 0) {
        attempt->step = why == ECONNRESET || why == EPIPE ? PORT_STEP_PROTOCOL : attempt->step;
        end(attempt, ending_of(why));
    } else if (probe->target.kind == PORT_GREETING) {
        enter(attempt, PORT_STEP_PROTOCOL);
    } else {
        const bool is_client = probe->target.kind == PORT_CLIENTS;
        if (is_client)
            curve_pair_new(&attempt->client_key);
        curve_handshake_start(&attempt->handshake, &probe->target.key,
                              is_client ? &attempt->client_key : probe->own);
        say_next(attempt);
    }
}

static void take_handshake(struct attempt *attempt, struct span answer)
{
    const enum curve_progress progress = curve_handshake_take(&attempt->handshake, answer);

    if (progress == CURVE_NONSENSE)
        end(attempt, PORT_END_NONSENSE);
    else if (attempt->is_nudged) /* it is one of ours, but too late, and we have spoilt the rest */
        end(attempt, PORT_END_TIMEOUT);
    else if (progress == CURVE_ADVANCED)
        say_next(attempt);
    else if (progress != CURVE_INCOMPLETE)
        end(attempt, progress == CURVE_DONE ? PORT_END_DONE : PORT_END_DENIED);
}

static void take_greeting(struct attempt *attempt, struct span answer)
{
    struct greeting greeting;

    if (greeting_decode(answer, &greeting))
        end(attempt, curve_key_eq(&greeting.curve, &attempt->probe->target.key) ? PORT_END_DONE
                                                                                : PORT_END_DENIED);
    else if (answer.size == sizeof(attempt->answer))
        end(attempt, PORT_END_NONSENSE);
}

/* Nothing more will come. What has come to a greeting port by then was no greeting. */
static void give_up(struct attempt *attempt, enum port_ending ending)
{
    const bool is_greeting = attempt->probe->target.kind == PORT_GREETING;

    end(attempt, is_greeting && attempt->answer_size > 0 ? PORT_END_NONSENSE : ending);
}

static void on_readable(struct attempt *attempt)
{
    const ssize_t n = read(attempt->fd, attempt->answer + attempt->answer_size,
                           sizeof(attempt->answer) - attempt->answer_size);

    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n <= 0) {
        give_up(attempt, n == 0 ? PORT_END_CLOSED : ending_of(errno));
        return;
    }
    attempt->answer_size += (size_t)n;
    if (attempt->probe->target.kind == PORT_GREETING)
        take_greeting(attempt, span_of(attempt->answer, attempt->answer_size));
    else
        take_handshake(attempt, span_of(attempt->answer, attempt->answer_size));
}

static void on_deadline(struct attempt *attempt)
{
    if (attempt->step != PORT_STEP_PROTOCOL || attempt->answer_size > 0 || attempt->is_nudged) {
        give_up(attempt, PORT_END_TIMEOUT);
        return;
    }
    attempt->is_nudged = true;
    attempt->deadline_ms = clock_mono_ms() + NUDGE_MS;
    (void)send(attempt->fd, NUDGE, sizeof(NUDGE) - 1, MSG_NOSIGNAL);
}

/* ---- all of them ---- */

/* False: all have ended. */
static bool turn(struct attempt *attempts, uint32_t n)
{
    struct pollfd fds[PORT_PROBES_MAX];
    const uint64_t now_ms = clock_mono_ms();
    uint64_t due_ms = CLOCK_NEVER;

    for (uint32_t i = 0; i < n; i++) {
        const bool is_dialling = attempts[i].step == PORT_STEP_CONNECTION;
        fds[i] = (struct pollfd){.fd = attempts[i].fd, .events = is_dialling ? POLLOUT : POLLIN};
        if (attempts[i].fd >= 0)
            due_ms = min_u64(due_ms, attempts[i].deadline_ms);
    }
    if (due_ms == CLOCK_NEVER)
        return false;
    (void)descriptors_poll(fds, n, due_ms > now_ms ? (int)(due_ms - now_ms) : 0);
    for (uint32_t i = 0; i < n; i++) {
        if (fds[i].revents != 0 && attempts[i].step == PORT_STEP_CONNECTION)
            on_connected(&attempts[i]);
        else if (fds[i].revents != 0)
            on_readable(&attempts[i]);
        else if (attempts[i].fd >= 0 && now_ms >= attempts[i].deadline_ms)
            on_deadline(&attempts[i]);
    }
    return true;
}

void port_probe_all(struct port_probe *probes, uint32_t n)
{
    MUST(n <= PORT_PROBES_MAX);
    if (n == 0)
        return;
    struct attempt *attempts = mem_new(n, sizeof(*attempts));
    for (uint32_t i = 0; i < n; i++) {
        probes[i].cause = PORT_UNKNOWN;
        attempts[i] = (struct attempt){.probe = &probes[i], .fd = -1};
    }
    find_numbers(attempts, n);
    for (uint32_t k = 0; k < HOST_NUMBERS_MAX; k++) {
        for (uint32_t i = 0; i < n; i++)
            if (k < attempts[i].numbers.n && probes[i].target.port != 0 &&
                probes[i].cause != PORT_WORKS)
                dial(&attempts[i], attempts[i].numbers.text[k]);
        while (turn(attempts, n))
            continue;
    }
    sodium_memzero(attempts, n * sizeof(*attempts));
    free(attempts);
}
