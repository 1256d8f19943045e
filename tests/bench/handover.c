/*
 * handover - from the release of a lease to the next waiter's start, as handover.h describes.
 *
 *   handover GENESIS KEY WAITERS
 *
 * It also prints the records that a hand-over adds to the ledger.
 */
#include "tests/bench/handover.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "services/libapm2/apm2.h"

constexpr unsigned TTL_MS = 600000; /* no renewal and no expiry falls into the run */
constexpr int TIMEOUT_MS = 30000;

static void need(bool is_good, const struct apm2_error_detail *why)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "handover: %s: %s\n", why->error, why->text);
    exit(1);
}

/* The session keeps the call until await_grant gets it back. */
static void join_queue(struct apm2_session *session, const char *resource)
{
    const struct apm2_lease_options options = {.size = sizeof(options),
                                               .resource = resource,
                                               .ttl_ms = TTL_MS,
                                               .wait_ms = APM2_FOREVER,
                                               .is_standalone = true};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    need(apm2_call_take(session, &options, &call, &why), &why);
}

static struct apm2_held *await_grant(struct apm2_session *session)
{
    struct apm2_error_detail why = {"TIMED_OUT", "no waiter got the lease"};
    struct pollfd item = {.fd = apm2_session_fd(session), .events = POLLIN};
    struct apm2_held *held = nullptr;

    while (held == nullptr) {
        need(poll(&item, 1, TIMEOUT_MS) > 0, &why);
        struct apm2_call *call = apm2_session_next(session);
        if (call == nullptr)
            continue;
        need(apm2_call_result(call, &why), &why);
        held = apm2_call_held(call); /* nullptr: the call was a release */
        apm2_call_close(&call);
    }
    return held;
}

static uint64_t write_us(struct apm2_session *session, uint32_t round)
{
    struct apm2_error_detail why;
    char json[200];

    (void)snprintf(json, sizeof(json),
                   "{\"type\":\"LeaseIssued\",\"payload\":{\"resource\":\"bench/lone/%d/%u\","
                   "\"holder\":\"bench\",\"ttl_ms\":%u}}",
                   (int)getpid(), round, TTL_MS);
    uint64_t began_us = bench_now_us();
    need(apm2_session_apply(session, json, TIMEOUT_MS, &why), &why);
    return bench_now_us() - began_us;
}

static uint64_t handover_us(struct apm2_session *session, struct apm2_held **held)
{
    struct apm2_error_detail why;
    struct apm2_call *release = nullptr;
    uint64_t began_us = bench_now_us();

    need(apm2_call_release(held, TIMEOUT_MS, &release, &why), &why);
    *held = await_grant(session);
    return bench_now_us() - began_us;
}

static void measure(struct apm2_session *session, const char *resource, uint32_t n_waiters)
{
    struct sample handovers = {0}, writes = {0};

    for (uint32_t i = 0; i <= n_waiters; i++)
        join_queue(session, resource);
    struct apm2_held *held = await_grant(session);
    (void)sleep(1);
    (void)handover_us(session, &held); /* records count from here, with all waiters in place */
    uint64_t first_token = apm2_held_token(held);
    for (uint32_t round = 0; round < HANDOVER_ROUNDS; round++) {
        join_queue(session, resource);
        (void)usleep(HANDOVER_PAUSE_US);
        sample_add(&writes, write_us(session, round));
        (void)usleep(HANDOVER_PAUSE_US);
        sample_add(&handovers, handover_us(session, &held));
    }
    uint64_t n_records = apm2_held_token(held) - first_token - HANDOVER_ROUNDS;
    handover_print("ours", n_waiters, &handovers, &writes);
    (void)printf("; %.2f records each\n", (double)n_records / HANDOVER_ROUNDS);
}

int main(int argc, char **argv)
{
    struct apm2_error_detail why;
    struct apm2_session *session = nullptr;
    unsigned long n_waiters = argc == 4 ? strtoul(argv[3], nullptr, 10) : 0;
    char resource[64];

    if (n_waiters == 0 || n_waiters > HANDOVER_WAITERS_MAX) {
        (void)fprintf(stderr, "usage: handover GENESIS KEY WAITERS (1 to 250)\n");
        return 64;
    }
    need(apm2_session_open(argv[1], argv[2], &session, &why), &why);
    (void)snprintf(resource, sizeof(resource), "bench/queue/%d", (int)getpid());
    measure(session, resource, (uint32_t)n_waiters);
    apm2_session_close(&session);
    return 0;
}
