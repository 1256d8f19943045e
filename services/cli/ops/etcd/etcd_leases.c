#include "services/cli/ops/etcd/etcd_leases.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/etcd/move_pages.h"

/* Parts of a lease's TTL, as divisors. */
constexpr unsigned KEPT_AFTER = 3;
constexpr unsigned TOPPED_UP_AFTER = 10;

static int compare_leases(const void *one, const void *other)
{
    const struct etcd_lease *a = one, *b = other;

    return a->ttl_s != b->ttl_s ? u64_cmp((uint64_t)b->ttl_s, (uint64_t)a->ttl_s)
                                : u64_cmp((uint64_t)a->id, (uint64_t)b->id);
}

struct etcd_leases etcd_leases_of(struct move *move)
{
    const size_t n = move->source.n_leases;
    struct etcd_lease *list = mem_new(n + 1, sizeof(*list));

    for (size_t i = 0; i < n; i++)
        list[i] = (struct etcd_lease){move->source.leases[i].id, move->source.leases[i].ttl_s, 0};
    qsort(list, n, sizeof(*list), compare_leases);
    return (struct etcd_leases){move, list, n, 0};
}

static uint64_t ttl_ms_of(const struct etcd_lease *lease)
{
    return 1000 * (uint64_t)lease->ttl_s;
}

static void fail_for_time(const struct etcd_lease *lease, const char *what,
                          struct command_error *error)
{
    (void)command_fail(error, APM_ERR_FAILED,
                       "the lease %llx with its TTL of %lld s %s in etcd, which renews the leases "
                       "too slowly",
                       (unsigned long long)lease->id, (long long)lease->ttl_s, what);
    command_hint(error, "repeat the command on a host that is nearer to etcd, or give the leases "
                        "longer TTLs first");
}

/* ---- requests, of which several are under way ---- */

struct round {
    const struct move *move;
    struct etcd_lease **due;
    bool grants;
};

/* False: etcd has a lease with this id. */
static bool grant(struct etcd_link *link, const struct etcd_lease *lease,
                  struct command_error *error)
{
    json_decref(etcd_link_call(link, "lease/grant",
                               json_pack("{s:o, s:o}", "ID", etcd_link_of_number(lease->id), "TTL",
                                         etcd_link_of_number(lease->ttl_s)),
                               error));
    return !etcd_link_excuse(link, ETCD_REFUSAL_LEASE_EXISTS, error);
}

static void renew(struct etcd_link *link, const struct etcd_lease *lease,
                  struct command_error *error)
{
    json_t *answer = etcd_link_call(
        link, "lease/keepalive", json_pack("{s:o}", "ID", etcd_link_of_number(lease->id)), error);

    if (answer != nullptr && etcd_link_number(answer, "TTL") <= 0)
        fail_for_time(lease, "has ended", error);
    json_decref(answer);
}

static void send_due(const void *context, struct move_pages *pages, struct command_error *error)
{
    const struct round *round = context;
    struct etcd_link link = etcd_link_another(&round->move->link);

    for (struct move_slice one; error->err == APM_OK && move_pages_take(pages, 1, &one);) {
        struct etcd_lease *lease = round->due[one.first];
        lease->sent_ms = clock_mono_ms();
        move_pages_pause(pages);
        if (!round->grants || !grant(&link, lease, error))
            renew(&link, lease, error);
        move_pages_resume(pages);
    }
    etcd_link_close(&link);
}

/* Consumes the round's list. */
static void send_round(struct round round, size_t n, struct command_error *error)
{
    if (n > 0 && error->err == APM_OK)
        move_pages_read(n, send_due, &round, error);
    free((void *)round.due);
}

void etcd_leases_grant(struct etcd_leases *leases, size_t end, struct command_error *error)
{
    const size_t n = end - leases->n_granted;
    const struct round round = {leases->move, mem_new(n + 1, sizeof(*round.due)), true};

    for (size_t i = 0; i < n; i++)
        round.due[i] = &leases->list[leases->n_granted++];
    send_round(round, n, error);
}

static int compare_ends(const void *one, const void *other)
{
    const struct etcd_lease *a = *(struct etcd_lease *const *)one,
                            *b = *(struct etcd_lease *const *)other;

    return u64_cmp(a->sent_ms + ttl_ms_of(a), b->sent_ms + ttl_ms_of(b));
}

static void renew_after(struct etcd_leases *leases, unsigned divisor, struct command_error *error)
{
    const struct round round = {leases->move, mem_new(leases->n + 1, sizeof(*round.due)), false};
    const uint64_t now_ms = clock_mono_ms();
    size_t n = 0;

    for (size_t i = 0; i < leases->n_granted; i++)
        if (now_ms - leases->list[i].sent_ms > ttl_ms_of(&leases->list[i]) / divisor)
            round.due[n++] = &leases->list[i];
    qsort((void *)round.due, n, sizeof(*round.due), compare_ends);
    send_round(round, n, error);
}

void etcd_leases_keep(struct etcd_leases *leases, struct command_error *error)
{
    renew_after(leases, KEPT_AFTER, error);
}

/* The second round is for short leases that have waited for many long ones. */
void etcd_leases_top_up(struct etcd_leases *leases, struct command_error *error)
{
    renew_after(leases, TOPPED_UP_AFTER, error);
    renew_after(leases, KEPT_AFTER, error);
}

uint64_t etcd_leases_left_ms(const struct etcd_leases *leases, struct command_error *error)
{
    const uint64_t now_ms = clock_mono_ms();
    uint64_t least_ms = UINT64_MAX;

    for (size_t i = 0; i < leases->n && error->err == APM_OK; i++) {
        const struct etcd_lease *lease = &leases->list[i];
        const uint64_t left_ms = minus_u64(lease->sent_ms + ttl_ms_of(lease), now_ms);
        if (left_ms < ttl_ms_of(lease) / 2)
            fail_for_time(lease, "has less than half of that left", error);
        least_ms = min_u64(least_ms, left_ms);
    }
    return least_ms;
}
