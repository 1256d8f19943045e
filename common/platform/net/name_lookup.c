#include "common/platform/net/name_lookup.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/blocking_call.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* The thread's until the call is done. */
struct question {
    struct host_numbers numbers;
    char host[];
};

struct name_lookup {
    struct blocking_call *call;
    const struct question *question; /* the call's */
};

bool host_is_number(const char *host)
{
    struct in6_addr address;
    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

struct host_numbers host_numbers_of(const char *number)
{
    struct host_numbers numbers = {.n = 1};

    (void)snprintf(numbers.text[0], sizeof(numbers.text[0]), "%s", number);
    return numbers;
}

static bool add(struct host_numbers *numbers, const struct sockaddr *address)
{
    const void *number = address->sa_family == AF_INET6
                             ? (const void *)&((const struct sockaddr_in6 *)address)->sin6_addr
                             : (const void *)&((const struct sockaddr_in *)address)->sin_addr;
    char *text = numbers->text[numbers->n];

    if (inet_ntop(address->sa_family, number, text, sizeof(numbers->text[0])) != nullptr)
        numbers->n++;
    return numbers->n < HOST_NUMBERS_MAX;
}

static void look_up(void *work)
{
    struct question *question = work;
    const struct addrinfo hints = {
        .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
    struct addrinfo *found = nullptr;
    const int why = getaddrinfo(question->host, nullptr, &hints, &found);

    question->numbers.is_unknown = why == EAI_NONAME || why == EAI_NODATA || why == EAI_ADDRFAMILY;
    if (why != 0)
        return;
    for (const struct addrinfo *each = found; each != nullptr; each = each->ai_next) {
        if (!add(&question->numbers, each->ai_addr))
            break;
    }
    freeaddrinfo(found);
}

struct name_lookup *name_lookup_start(const char *host)
{
    size_t size = strlen(host) + 1;
    struct question *question = mem_new(1, sizeof(*question) + size);
    memcpy(question->host, host, size);
    struct blocking_call *call = blocking_call_start(look_up, free, question);
    if (call == nullptr) {
        free(question);
        return nullptr;
    }
    struct name_lookup *lookup = mem_new(1, sizeof(*lookup));
    *lookup = (struct name_lookup){call, question};
    return lookup;
}

const struct host_numbers *name_lookup_answer(const struct name_lookup *lookup)
{
    return blocking_call_is_done(lookup->call) ? &lookup->question->numbers : nullptr;
}

const struct host_numbers *name_lookup_await(const struct name_lookup *lookup, uint64_t deadline_ms)
{
    struct pollfd done = {.fd = blocking_call_fd(lookup->call), .events = POLLIN};
    const uint64_t now_ms = clock_mono_ms();

    (void)poll(&done, 1, deadline_ms > now_ms ? (int)(deadline_ms - now_ms) : 0);
    return name_lookup_answer(lookup);
}

void name_lookup_end(struct name_lookup **lookup)
{
    if (*lookup == nullptr)
        return;
    blocking_call_end(&(*lookup)->call);
    free(*lookup);
    *lookup = nullptr;
}

bool name_lookup_wait(const char *host, int timeout_ms, struct host_numbers *ret_numbers)
{
    struct name_lookup *lookup = name_lookup_start(host);
    if (lookup == nullptr)
        return false;
    const struct host_numbers *numbers =
        name_lookup_await(lookup, clock_mono_ms() + (uint64_t)timeout_ms);
    bool is_found = numbers != nullptr && numbers->n > 0;
    if (is_found)
        *ret_numbers = *numbers;
    name_lookup_end(&lookup);
    return is_found;
}
