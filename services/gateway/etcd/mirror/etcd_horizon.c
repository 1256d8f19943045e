#include "services/gateway/etcd/mirror/etcd_horizon.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

constexpr unsigned LOOKUP_TIMEOUT_MS = 3000;
constexpr unsigned RETRY_MS = 100;
constexpr unsigned FAILURES_MAX = 3;

static void bisect(void *state);

static uint64_t middle_of(const struct etcd_horizon *horizon)
{
    return horizon->low + (horizon->high - horizon->low) / 2;
}

static void narrow(struct etcd_horizon *horizon, bool is_old)
{
    if (is_old)
        horizon->low = middle_of(horizon) + 1;
    else
        horizon->high = middle_of(horizon);
    horizon->n_failures = 0;
    timer_start(&horizon->pause, horizon->caller, 0, bisect, horizon);
}

/* A record that stays unreadable counts as recent, which at worst loads more history than needed.
 */
static void on_failure(struct etcd_horizon *horizon)
{
    if (++horizon->n_failures < FAILURES_MAX)
        timer_start(&horizon->pause, horizon->caller, RETRY_MS, bisect, horizon);
    else
        narrow(horizon, false);
}

static void on_record(void *state, struct apm2_call *call)
{
    struct etcd_horizon *horizon = state;
    struct apm2_error_detail why;

    if (apm2_call_result(call, &why)) {
        json_t *record = json_loads(apm2_call_json(call), JSON_ALLOW_NUL, nullptr);
        const json_t *time_ms = json_object_get(record, "time_ms");
        narrow(horizon,
               time_ms != nullptr && (uint64_t)json_integer_value(time_ms) < horizon->since_ms);
        json_decref(record);
    } else if (apm_err_named(why.error) == APM_ERR_PRUNED) {
        narrow(horizon, true);
    } else {
        on_failure(horizon);
    }
}

static void bisect(void *state)
{
    struct etcd_horizon *horizon = state;
    char args[160];
    const struct apm2_question question = {"event_get", args, LOOKUP_TIMEOUT_MS};
    struct apm2_call *call;

    if (horizon->low == horizon->high) {
        horizon->done(horizon->state, horizon->n_records - horizon->low);
        return;
    }
    (void)snprintf(args, sizeof(args),
                   "{\"namespace\":\"%s\",\"seq\":%" PRIu64 ",\"only_time\":true}",
                   caller_namespace(horizon->caller), middle_of(horizon));
    if (apm2_call_ask(caller_session(horizon->caller), &question, &call, nullptr))
        pending_start(&horizon->lookup, call, on_record, horizon);
    else
        on_failure(horizon);
}

void etcd_horizon_start(struct etcd_horizon *horizon, uint64_t n_records)
{
    horizon->low = n_records - min_u64(n_records, horizon->n_max);
    horizon->high = horizon->n_records = n_records;
    timer_start(&horizon->pause, horizon->caller, 0, bisect, horizon);
}

void etcd_horizon_stop(struct etcd_horizon *horizon)
{
    pending_cancel(&horizon->lookup);
    timer_cancel(&horizon->pause);
}
