#include "tests/bench/pace.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned DRAIN_MS = 10000;
constexpr unsigned LOST_MS = 5000; /* silence that ends a wait for outcomes */
constexpr int IDLE_MS = 10;

void pace_begin(struct pace *pace)
{
    pace->began_cpu = clock();
    pace->begin_us = bench_now_us();
    pace->first_us = pace->begin_us + pace->warmup_ms * 1000;
    pace->end_us = pace->begin_us + (uint64_t)pace->seconds * 1000000u;
}

static uint64_t due_us(const struct pace *pace)
{
    return pace->begin_us + (uint64_t)pace->n_sent * 1000000u / pace->rate;
}

bool pace_is_due(const struct pace *pace, uint64_t now_us, uint64_t *ret_started_us)
{
    if (now_us >= pace->end_us)
        return false;
    *ret_started_us = pace->rate > 0 ? due_us(pace) : bench_now_us();
    return pace->rate > 0 ? *ret_started_us <= now_us : pace->n_sent - pace->n_done < pace->window;
}

int pace_wait_ms(const struct pace *pace, uint64_t now_us)
{
    if (pace->rate == 0 || now_us >= pace->end_us)
        return IDLE_MS;
    uint64_t due = due_us(pace);
    return due > now_us ? (int)((due - now_us + 999) / 1000) : 0;
}

void pace_end_early(struct pace *pace, uint64_t now_us)
{
    if (pace->rate == 0 && pace->first_us < now_us && now_us < pace->end_us)
        pace->end_us = now_us;
}

bool pace_is_over(const struct pace *pace, uint64_t now_us)
{
    return now_us >= pace->end_us &&
           (pace->n_done == pace->n_sent || now_us > pace->end_us + (uint64_t)DRAIN_MS * 1000 ||
            now_us > pace->last_us + (uint64_t)LOST_MS * 1000);
}

void pace_take(struct pace *pace, uint64_t started_us, uint64_t now_us)
{
    if (pace->last_us != 0 && now_us - pace->last_us > pace->gap_us)
        pace->gap_us = now_us - pace->last_us;
    pace->last_us = now_us;
    if (now_us >= pace->first_us && now_us < pace->end_us)
        pace->n_measured++;
    if (started_us >= pace->first_us)
        sample_add(&pace->took, now_us - started_us);
}

void pace_mark(void)
{
    if (getenv("BENCH_METER") == nullptr)
        return;
    (void)puts("mark");
    (void)fflush(stdout);
    (void)getchar();
}

double pace_per_s(const struct pace *pace)
{
    return (double)pace->n_measured / ((double)(pace->end_us - pace->first_us) / 1e6);
}

void pace_report(struct pace *pace, uint32_t n_failed)
{
    const double cpu_us = (double)(clock() - pace->began_cpu) * 1e6 / CLOCKS_PER_SEC;

    (void)printf("{\"per_s\": %.1f, \"p50_ms\": %.2f, \"p99_ms\": %.2f, \"longest_gap_ms\": %.1f, "
                 "\"sent\": %u, \"failed\": %u, \"client_cpu_us\": %.1f}\n",
                 pace_per_s(pace), (double)sample_percentile_us(&pace->took, 50) / 1e3,
                 (double)sample_percentile_us(&pace->took, 99) / 1e3, (double)pace->gap_us / 1e3,
                 pace->n_sent, n_failed, cpu_us / pace->n_sent);
}
