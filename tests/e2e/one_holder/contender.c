/* The drill's contender in C. README.md has the protocol. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "services/libapm2/apm2.h"

#define REPORT(format, ...)                                                                        \
    (void)dprintf(STDOUT_FILENO, "{\"name\":\"%s\",\"event\":" format "}\n",                       \
                  getenv("CONTENDER") __VA_OPT__(, ) __VA_ARGS__)

static double now_s(void)
{
    struct timespec time;

    (void)clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static bool is_told_to_release(int timeout_ms)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char order;

    return poll(&input, 1, timeout_ms) > 0 && (read(STDIN_FILENO, &order, 1) != 1 || order == 'q');
}

static void check(struct apm2_held *lease)
{
    struct apm2_error_detail why;
    const double sent_s = now_s();
    const bool is_held = apm2_lease_check(lease, &why);
    const double told_s = now_s();

    if (is_held)
        REPORT("\"renewed\",\"at\":%f,\"until\":%f", sent_s,
               told_s + (double)apm2_held_left_ms(lease) / 1e3);
    else if (strcmp(why.error, "LEASE_LOST") == 0)
        REPORT("\"lost\",\"at\":%f,\"told\":%f", sent_s, told_s);
    else
        REPORT("\"unsure\",\"at\":%f,\"why\":\"%s\"", sent_s, why.error);
}

int main(void)
{
    const struct apm2_wish wish = {getenv("LOCK"), getenv("CONTENDER"), APM2_FOREVER};
    const char *ttl = getenv("TTL_S");
    struct apm2_session *session = nullptr;
    struct apm2_held *lease = nullptr;
    struct apm2_error_detail why = {.text = "TTL_S is not set"};

    if (ttl == nullptr ||
        !apm2_session_open(getenv("APM2_CLUSTER"), getenv("APM2_KEY"), &session, &why)) {
        (void)fprintf(stderr, "%s\n", why.text);
        return 1;
    }
    const uint64_t ttl_ms = 1000 * strtoull(ttl, nullptr, 10);
    apm2_session_set_ttl(session, ttl_ms);
    REPORT("\"asking\"");
    const bool is_granted = apm2_lease_take(session, &wish, &lease, &why);
    if (is_granted) {
        REPORT("\"granted\",\"at\":%f,\"token\":%llu,\"holder\":\"%s\"", now_s(),
               (unsigned long long)apm2_held_token(lease), wish.holder);
        while (!is_told_to_release((int)(ttl_ms / 4)))
            check(lease);
        (void)apm2_lease_release(&lease, nullptr);
    } else {
        (void)fprintf(stderr, "%s: %s\n", why.error, why.text);
    }
    apm2_session_close(&session);
    return is_granted ? 0 : 1;
}
