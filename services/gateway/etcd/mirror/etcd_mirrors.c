#include "services/gateway/etcd/mirror/etcd_mirrors.h"

#include "common/platform/keys/caller_file.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/memory_limit.h"

/* A container's limit can be changed while it runs. */
constexpr unsigned MEASURE_MS = 10000;
constexpr unsigned REPORT_MS = 5000;

static struct etcd_mirror *mirror_of(struct list_link *link)
{
    return OWNER_OF(link, struct etcd_mirror, link);
}

/* ---- the budget ---- */

static struct etcd_usage total_of(const struct etcd_pool *pool)
{
    return (struct etcd_usage){.n_present_bytes = pool->n_present_bytes,
                               .n_history_bytes = pool->n_bytes - pool->n_present_bytes};
}

static void keep_budget(void *state)
{
    const struct etcd_mirrors *mirrors = state;
    UNCLEARED struct etcd_mirror *list[CALLERS_MAX];
    UNCLEARED struct etcd_usage usages[CALLERS_MAX];
    size_t n = 0, i;

    if (mirrors->budget.n_bytes == 0 || mirrors->all.first == nullptr)
        return;
    for (struct list_link *link = mirrors->all.first; link != nullptr; link = link->next, n++) {
        list[n] = mirror_of(link);
        usages[n] = etcd_mirror_usage(list[n]);
    }
    for (;; usages[i] = etcd_mirror_usage(list[i])) {
        const struct etcd_usage total = total_of(&mirrors->pool);
        const enum etcd_saving saving = etcd_budget_next(mirrors->budget, &total, usages, n, &i);
        if (saving == ETCD_SAVE_NOTHING)
            break;
        if (saving == ETCD_SAVE_HISTORY)
            etcd_mirror_trim(list[i]);
        else if (!etcd_mirror_evict(list[i]))
            return;
    }
    for (i = 0; i < n; i++) /* one that pins have kept may fit again */
        if (list[i]->is_ready)
            etcd_mirror_readmit(list[i]);
}

static void follow_settings(struct etcd_mirrors *mirrors, const struct conf *conf)
{
    if (clock_mono_ms() >= mirrors->measure_ms) {
        mirrors->measure_ms = clock_mono_ms() + MEASURE_MS;
        mirrors->cgroup_bytes = memory_limit_of_cgroup();
        mirrors->host_bytes = memory_of_host();
    }
    const struct etcd_budget budget =
        etcd_budget_of(conf_bytes(conf, SETTING_gateway_mirror_memory), mirrors->cgroup_bytes,
                       mirrors->host_bytes);
    if (budget.n_bytes == mirrors->budget.n_bytes && budget.is_shared == mirrors->budget.is_shared)
        return;
    LOG_INFO("mirror_budget", F_U64("bytes", budget.n_bytes),
             F_STR("for", budget.is_shared ? "all callers" : "each caller"));
    mirrors->budget = budget;
    for (struct list_link *link = mirrors->all.first; link != nullptr; link = link->next) {
        mirror_of(link)->bytes_max = budget.n_bytes;
        etcd_mirror_readmit(mirror_of(link));
    }
}

void etcd_mirrors_add(struct etcd_mirrors *mirrors, struct etcd_mirror *mirror,
                      struct caller *caller)
{
    follow_settings(mirrors, caller_env(caller)->conf);
    list_append(&mirrors->all, &mirror->link);
    mirror->follower.caller = caller;
    mirror->follower.store.pool = &mirrors->pool;
    mirror->bytes_max = mirrors->budget.n_bytes;
    mirror->has_grown = keep_budget;
    mirror->state = mirrors;
    etcd_mirror_tend(mirror);
    if (mirrors->has_loaded)
        mirror->expected_ms = clock_mono_ms() + ETCD_NEW_CALLER_LOAD_MS;
}

/* ---- reporting ---- */

static void set_gauges(const struct etcd_mirrors *mirrors, struct metrics *metrics)
{
    uint64_t n_outgrown = 0, n_loading = 0, n_keys = 0, revision = 0;
    uint64_t n_filled = mirrors->budget.is_shared ? mirrors->pool.n_present_bytes : 0;

    for (struct list_link *link = mirrors->all.first; link != nullptr; link = link->next) {
        const struct etcd_follower *follower = &mirror_of(link)->follower;
        n_outgrown += mirror_of(link)->is_outgrown;
        n_loading += etcd_mirror_is_loading(mirror_of(link));
        n_keys += follower->store.index.n_live;
        if (follower->revision > revision)
            revision = follower->revision;
        const uint64_t n_held = follower->store.n_present_bytes,
                       n_needed = mirror_of(link)->n_needed_bytes;
        const uint64_t n_missing =
            mirror_of(link)->is_outgrown && n_needed > n_held ? n_needed - n_held : 0;
        if (mirrors->budget.is_shared)
            n_filled += n_missing;
        else if (n_held + n_missing > n_filled)
            n_filled = n_held + n_missing;
    }
    metric_set(metrics, METRIC_gateway_mirror_fill,
               mirrors->budget.n_bytes > 0 ? (double)n_filled / (double)mirrors->budget.n_bytes
                                           : 0);
    metric_set(metrics, METRIC_gateway_mirrors_outgrown, (double)n_outgrown);
    metric_set(metrics, METRIC_gateway_mirrors_loading, (double)n_loading);
    metric_set(metrics, METRIC_etcd_size, (double)mirrors->pool.n_bytes);
    metric_set(metrics, METRIC_etcd_size_in_use, (double)mirrors->pool.n_bytes);
    metric_set(metrics, METRIC_etcd_keys, (double)n_keys);
    metric_set(metrics, METRIC_etcd_revision, (double)revision);
}

static void report_progress(const struct etcd_mirror *mirror)
{
    const char *caller = caller_name(mirror->follower.caller);
    const struct etcd_past *past = &mirror->past;

    if (mirror->load.follower != nullptr && mirror->load.n_keys > 0)
        LOG_INFO("mirror_loading", F_STR("caller", caller),
                 F_U64("keys", mirror->follower.store.index.n_live),
                 F_U64("of", mirror->load.n_keys));
    else if (past->phase == ETCD_PAST_REPLAYING)
        LOG_INFO("history_loading", F_STR("caller", caller),
                 F_U64("revision", past->replay.revision), F_U64("of", past->high));
    else if (past->phase == ETCD_PAST_SEARCHING)
        LOG_INFO("history_loading", F_STR("caller", caller), F_U64("searched_down_to", past->high));
}

bool etcd_mirrors_tend(void *state, const struct service_env *env)
{
    struct etcd_mirrors *mirrors = state;
    const bool is_report_due = clock_mono_ms() >= mirrors->report_ms;
    bool have_all_loaded = mirrors->all.first != nullptr;

    follow_settings(mirrors, env->conf);
    keep_budget(mirrors);
    for (struct list_link *link = mirrors->all.first; link != nullptr; link = link->next) {
        struct etcd_mirror *mirror = mirror_of(link);
        etcd_mirror_tend(mirror);
        mirror->has_loaded |= !etcd_mirror_is_loading(mirror);
        have_all_loaded &= mirror->has_loaded;
        if (is_report_due)
            report_progress(mirror);
    }
    if (is_report_due)
        mirrors->report_ms = clock_mono_ms() + REPORT_MS;
    set_gauges(mirrors, env->metrics);
    mirrors->has_loaded |= have_all_loaded;
    return mirrors->has_loaded;
}
