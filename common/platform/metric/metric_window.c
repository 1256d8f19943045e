#include "common/platform/metric/metric_family.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#include <math.h>
#include <stdlib.h>

constexpr unsigned SNAPSHOT_MS = 1000;

static size_t newest(const struct metrics *metrics)
{
    return (metrics->n_taken - 1) % METRIC_WINDOW_S;
}

static size_t cell_index(const struct metrics *metrics, enum metric metric,
                         enum histogram_cell cell)
{
    return metrics->first[metric] + family_of(metric)->n + cell;
}

/* Into `row`, which then has the peak of the second before it. */
static void move_peaks(struct metrics *metrics, uint64_t *row)
{
    for (enum metric i = 0; i < METRIC_END; i++) {
        if (family_of(i)->kind != METRIC_KIND_histogram)
            continue;
        size_t at = cell_index(metrics, i, HISTOGRAM_PEAK);
        row[at] = atomic_exchange(&metrics->cells[at], 0);
    }
}

void metrics_turn(struct metrics *metrics, uint64_t now_ms)
{
    bool is_due =
        metrics->n_taken == 0 || now_ms >= metrics->ring_ms[newest(metrics)] + SNAPSHOT_MS;
    if (!is_due) {
        return;
    }
    if (metrics->ring == nullptr) {
        metrics->ring = mem_new(METRIC_WINDOW_S * metrics->n_windowed, sizeof(*metrics->ring));
    }
    size_t row = metrics->n_taken % METRIC_WINDOW_S;
    for (size_t i = 0; i < metrics->n_windowed; i++) {
        metrics->ring[row * metrics->n_windowed + i] = metrics->cells[i];
    }
    move_peaks(metrics, &metrics->ring[row * metrics->n_windowed]);
    metrics->ring_ms[row] = now_ms;
    metrics->n_taken++;
}

void metrics_begin(struct metrics *metrics)
{
    if (metrics->origin == nullptr) {
        metrics->origin = mem_new(metrics->n_windowed, sizeof(*metrics->origin));
    }
    for (size_t i = 0; i < metrics->n_windowed; i++) {
        metrics->origin[i] = metrics->cells[i];
    }
    move_peaks(metrics, metrics->origin);
    metrics->n_taken = 0;
}

/* The newest snapshot that is at least the period old, else the oldest there is, or what stood
 * there at the beginning; nullptr for "all zero": since the start. */
static const uint64_t *baseline(const struct metrics *metrics, uint32_t period_s)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t period_ms = (uint64_t)period_s * 1000u;
    if (period_s == 0) {
        return nullptr;
    }
    bool is_full = metrics->n_taken >= METRIC_WINDOW_S;
    size_t kept = is_full ? METRIC_WINDOW_S : metrics->n_taken;
    for (size_t age = 1; age <= kept; age++) {
        size_t row = (metrics->n_taken - age) % METRIC_WINDOW_S;
        bool is_oldest = is_full && age == kept;
        if (metrics->ring_ms[row] + period_ms <= now_ms || is_oldest) {
            return &metrics->ring[row * metrics->n_windowed];
        }
    }
    return metrics->origin;
}

uint32_t metric_covered_s(const struct metrics *metrics, uint32_t period_s)
{
    size_t kept = metrics->n_taken < METRIC_WINDOW_S ? metrics->n_taken : METRIC_WINDOW_S;
    if (kept == 0) {
        return 0;
    }
    uint64_t oldest_ms = metrics->ring_ms[(metrics->n_taken - kept) % METRIC_WINDOW_S];
    uint64_t all_s = (clock_mono_ms() - oldest_ms) / 1000u + 1;
    return all_s < period_s ? (uint32_t)all_s : period_s;
}

/* Interpolated within the bucket that holds the q-th observation. */
static double quantile(const struct family *family, const uint64_t *counts, uint64_t total,
                       double q)
{
    double wanted = q * (double)total;
    double below = 0;
    for (size_t i = 0; i < family->n; i++) {
        double here = (double)counts[i];
        if (here > 0 && below + here >= wanted) {
            double low = i == 0 ? 0 : family->buckets[i - 1];
            return low + (family->buckets[i] - low) * (wanted - below) / here;
        }
        below += here;
    }
    return family->buckets[family->n - 1]; /* beyond the last bound: at least that */
}

void metric_buckets(const struct metrics *metrics, enum metric metric,
                    uint64_t ret_counts[METRIC_BUCKETS_MAX + 1])
{
    const struct family *family = family_of(metric);
    MUST(family->kind == METRIC_KIND_histogram);
    for (size_t i = 0; i <= METRIC_BUCKETS_MAX; i++) {
        ret_counts[i] = i <= family->n ? metrics->cells[metrics->first[metric] + i] : 0;
    }
}

double metric_quantile(enum metric metric, const uint64_t counts[METRIC_BUCKETS_MAX + 1],
                       double quantile_wanted)
{
    const struct family *family = family_of(metric);
    MUST(family->kind == METRIC_KIND_histogram);
    uint64_t total = 0;
    for (size_t i = 0; i <= family->n; i++) {
        total += counts[i];
    }
    return total == 0 ? NAN : quantile(family, counts, total, quantile_wanted);
}

/* Since the snapshot `before`, or over all that is remembered if that is none of the ring. */
static double peak_since(const struct metrics *metrics, enum metric metric, const uint64_t *before)
{
    size_t at = cell_index(metrics, metric, HISTOGRAM_PEAK);
    double peak = bits_double(metrics->cells[at]);

    for (size_t age = 1; age <= metrics->n_taken && age <= METRIC_WINDOW_S; age++) {
        const uint64_t *row =
            &metrics->ring[(metrics->n_taken - age) % METRIC_WINDOW_S * metrics->n_windowed];
        if (row == before)
            break;
        peak = bits_double(row[at]) > peak ? bits_double(row[at]) : peak;
    }
    return peak;
}

static int by_value(const void *a, const void *b)
{
    const double *left = a, *right = b;

    return (*left > *right) - (*left < *right);
}

/* From the newest `count` values, by the nearest rank. */
static void measure(const struct metrics *metrics, enum metric metric,
                    struct metric_summary *summary)
{
    uint64_t end = metrics->cells[cell_index(metrics, metric, HISTOGRAM_SAMPLED)];
    size_t n = summary->count;
    double *sorted = mem_new(n, sizeof(*sorted));

    for (size_t i = 0; i < n; i++)
        sorted[i] = bits_double(metrics->samples[metric][(end - 1 - i) % METRIC_SAMPLES]);
    qsort(sorted, n, sizeof(*sorted), by_value);
    summary->p50 = sorted[(n - 1) / 2];
    summary->p99 = sorted[(n * 99 - 1) / 100];
    free(sorted);
}

static void estimate(const struct family *family, const uint64_t *counts,
                     struct metric_summary *summary)
{
    double p50 = quantile(family, counts, summary->count, 0.50);
    double p99 = quantile(family, counts, summary->count, 0.99);

    summary->is_estimated = true;
    summary->p50 = p50 < summary->max ? p50 : summary->max;
    summary->p99 = p99 < summary->max ? p99 : summary->max;
}

void metric_summarise(const struct metrics *metrics, enum metric metric, uint32_t period_s,
                      struct metric_summary *ret_summary)
{
    const struct family *family = family_of(metric);
    MUST(family->kind == METRIC_KIND_histogram);
    size_t first = metrics->first[metric];
    const uint64_t *before = baseline(metrics, period_s);

    struct metric_summary summary = {.p50 = NAN, .p99 = NAN, .max = NAN};
    uint64_t counts[METRIC_BUCKETS_MAX + 1] = {0};
    for (size_t i = 0; i <= family->n; i++) {
        counts[i] = metrics->cells[first + i] - (before == nullptr ? 0 : before[first + i]);
        summary.count += counts[i];
    }
    size_t sum = cell_index(metrics, metric, HISTOGRAM_SUM);
    summary.sum =
        bits_double(metrics->cells[sum]) - (before == nullptr ? 0 : bits_double(before[sum]));
    if (summary.count > 0) {
        uint64_t ever = metrics->cells[cell_index(metrics, metric, HISTOGRAM_PEAK_EVER)];
        summary.max = period_s == 0 ? bits_double(ever) : peak_since(metrics, metric, before);
        if (summary.count <= METRIC_SAMPLES)
            measure(metrics, metric, &summary);
        else
            estimate(family, counts, &summary);
    }
    *ret_summary = summary;
}

uint64_t metric_growth(const struct metrics *metrics, enum metric metric, enum metric_label label,
                       uint32_t period_s)
{
    const struct family *family = family_of(metric);
    MUST(family->kind == METRIC_KIND_counter && !family_is_by_name(family));
    const uint64_t *before = baseline(metrics, period_s);
    uint64_t now = metric_count(metrics, metric, label);
    for (size_t i = 0; before != nullptr && i < family->n; i++) {
        if (family->values[i] == label) {
            return now - before[metrics->first[metric] + i];
        }
    }
    return now;
}
