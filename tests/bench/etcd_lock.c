/*
 * etcd_lock - from the release of etcd's lock to the next waiter's start, as handover.h describes.
 *
 *   etcd_lock ADDRESS WAITERS
 *
 * It uses the lock service of the server, with one etcd lease for each waiter.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/bench/grpc.h"
#include "tests/bench/handover.h"

constexpr unsigned TTL_S = 600;
constexpr unsigned OTHER_CALL =
    0; /* the tag of every call but Lock, which has the waiter's lease id */

struct lock {
    struct grpc_line line;
    char name[32];
    uint64_t holder; /* its lease id; 0: nobody */
    uint32_t n_other_calls;
};

static uint8_t *put_number(uint8_t *at, uint32_t field, uint64_t value)
{
    *at++ = (uint8_t)(field << 3);
    for (; value > 127; value >>= 7)
        *at++ = (uint8_t)(value | 128);
    *at++ = (uint8_t)value;
    return at;
}

static uint8_t *put_text(uint8_t *at, uint32_t field, const char *text)
{
    return mempcpy(grpc_put_field(at, field, strlen(text)), text, strlen(text));
}

static void on_end(void *context, const struct grpc_stream *stream)
{
    struct lock *lock = context;

    if (!stream->has_body) {
        (void)fprintf(stderr, "etcd_lock: a call failed\n");
        exit(1);
    }
    if (stream->tag == OTHER_CALL)
        lock->n_other_calls--;
    else
        lock->holder = stream->tag;
}

static void call(struct lock *lock, const char *path, struct span message, uint64_t tag)
{
    lock->n_other_calls += tag == OTHER_CALL;
    while (!grpc_call(&lock->line, path, message, tag))
        grpc_receive(&lock->line, on_end, lock);
}

static void finish_other_calls(struct lock *lock)
{
    while (lock->n_other_calls > 0)
        grpc_receive(&lock->line, on_end, lock);
}

/* LeaseGrantRequest {1: TTL, 2: ID} */
static void grant_lease(struct lock *lock, uint64_t lease)
{
    uint8_t message[32];
    uint8_t *end = put_number(put_number(message, 1, TTL_S), 2, lease);

    call(lock, "/etcdserverpb.Lease/LeaseGrant", span_of(message, (size_t)(end - message)),
         OTHER_CALL);
    finish_other_calls(lock);
}

/* LockRequest {1: name, 2: lease} */
static void join_queue(struct lock *lock, uint64_t lease)
{
    uint8_t message[64];
    uint8_t *end = put_number(put_text(message, 1, lock->name), 2, lease);

    call(lock, "/v3lockpb.Lock/Lock", span_of(message, (size_t)(end - message)), lease);
}

/* PutRequest {1: key, 2: value} */
static uint64_t write_us(struct lock *lock)
{
    uint8_t message[32];
    uint8_t *end = put_text(put_text(message, 1, "lone"), 2, "bench");

    finish_other_calls(lock);
    uint64_t began_us = bench_now_us();
    call(lock, "/etcdserverpb.KV/Put", span_of(message, (size_t)(end - message)), OTHER_CALL);
    finish_other_calls(lock);
    return bench_now_us() - began_us;
}

static void await_grant(struct lock *lock)
{
    while (lock->holder == 0)
        grpc_receive(&lock->line, on_end, lock);
}

/* UnlockRequest {1: key}, where the key is the name and the lease id in hex. */
static uint64_t handover_us(struct lock *lock)
{
    uint8_t message[80];
    char key[64];

    (void)snprintf(key, sizeof(key), "%s/%llx", lock->name, (unsigned long long)lock->holder);
    uint8_t *end = put_text(message, 1, key);
    uint64_t began_us = bench_now_us();
    lock->holder = 0;
    call(lock, "/v3lockpb.Lock/Unlock", span_of(message, (size_t)(end - message)), OTHER_CALL);
    await_grant(lock);
    return bench_now_us() - began_us;
}

int main(int argc, char **argv)
{
    static struct lock lock;
    struct sample handovers = {0}, writes = {0};
    unsigned long n_waiters = argc == 3 ? strtoul(argv[2], nullptr, 10) : 0;

    if (n_waiters == 0 || n_waiters > HANDOVER_WAITERS_MAX) {
        (void)fprintf(stderr, "usage: etcd_lock ADDRESS WAITERS (1 to 250)\n");
        return 64;
    }
    grpc_connect(&lock.line, argv[1]);
    (void)snprintf(lock.name, sizeof(lock.name), "lock%d", (int)getpid());
    for (uint64_t i = 0; i <= n_waiters; i++) {
        grant_lease(&lock, (uint64_t)getpid() << 8 | i);
        join_queue(&lock, (uint64_t)getpid() << 8 | i);
    }
    await_grant(&lock);
    (void)sleep(1);
    for (uint32_t round = 0; round < HANDOVER_ROUNDS; round++) {
        uint64_t former = lock.holder;
        (void)usleep(HANDOVER_PAUSE_US);
        sample_add(&writes, write_us(&lock));
        (void)usleep(HANDOVER_PAUSE_US);
        sample_add(&handovers, handover_us(&lock));
        finish_other_calls(&lock);
        join_queue(&lock, former);
    }
    handover_print("etcd", (uint32_t)n_waiters, &handovers, &writes);
    (void)putchar('\n');
    return 0;
}
