/*
 * A user's worker. It holds the lease PREFIX/held, and takes and releases PREFIX/turn again and
 * again. It prints a line after each turn, and ends when its input does. Any failure ends it too.
 *
 *   worker GENESIS KEY PREFIX
 */
#include <apm2.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

constexpr uint64_t TTL_MS = 30000;
constexpr int PAUSE_MS = 500;

static void require(bool is_true, const struct apm2_error_detail *detail)
{
    if (is_true)
        return;
    (void)fprintf(stderr, "%s: %s\n", detail->error, detail->text);
    exit(1);
}

static struct apm2_held *take(struct apm2_session *session, const char *prefix, const char *name)
{
    struct apm2_error_detail detail;
    struct apm2_held *held = nullptr;
    char resource[128];

    (void)snprintf(resource, sizeof(resource), "%s/%s", prefix, name);
    require(apm2_lease_take(session, &(struct apm2_wish){.resource = resource}, &held, &detail),
            &detail);
    return held;
}

int main(int argc, char **argv)
{
    struct apm2_error_detail detail;
    struct apm2_session *session = nullptr;

    if (argc != 4)
        return 64;
    require(apm2_session_open(argv[1], argv[2], &session, &detail), &detail);
    apm2_session_set_ttl(session, TTL_MS);
    struct apm2_held *held = take(session, argv[3], "held");
    do {
        struct apm2_held *turn = take(session, argv[3], "turn");
        require(apm2_lease_release(&turn, &detail), &detail);
        require(apm2_lease_check(held, &detail), &detail);
        if (puts("turn") < 0 || fflush(stdout) != 0)
            return 1;
    } while (poll(&(struct pollfd){.fd = 0, .events = POLLIN}, 1, PAUSE_MS) == 0);
    require(apm2_lease_release(&held, &detail), &detail);
    apm2_session_close(&session);
    return 0;
}
