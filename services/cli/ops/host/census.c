#include "services/cli/ops/host/census.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/cert/cert.h"
#include "common/pure/health/work.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/validator_rows.h"

/* The node decides (common/pure/health/work.h). One of version 0.5.0 only says who is active. */
static bool is_steady(const json_t *row)
{
    return json_flag(row, "active") && !json_is_false(json_object_get(row, "steady"));
}

/* Another validator counts if it worked at both looks, so not one that has only just returned. */
static struct census count(const json_t *before, json_t *after)
{
    struct census census = {.quorum = quorum_size((uint32_t)json_array_size(after)),
                            .missing = json_array(),
                            .rows = json_incref(after)};
    uint32_t n_active = 0;
    bool is_needed = false;

    for (size_t i = 0; i < json_array_size(after); i++) {
        const json_t *row = json_array_get(after, i);
        const json_t *earlier = validator_rows_with_id(before, json_text(row, "id"));
        n_active += json_flag(row, "active");
        if (json_flag(row, "self")) {
            census.is_validator = true;
            is_needed = json_is_false(json_object_get(row, "can_stop")) ||
                        json_is_false(json_object_get(earlier, "can_stop"));
        } else if (is_steady(row) && is_steady(earlier)) {
            census.n_others++;
        } else {
            (void)json_array_append(census.missing, json_object_get(row, "id"));
        }
    }
    census.is_quorum_met = n_active >= census.quorum;
    census.can_stop = !census.is_validator || (census.n_others >= census.quorum && !is_needed);
    return census;
}

void census_free(struct census *census)
{
    json_decref(census->missing);
    json_decref(census->rows);
}

/* A yes has to outlast the time that a fault takes to show. */
static uint64_t time_between_looks_ms(json_t *before, uint64_t round_timeout_ms)
{
    struct census census = count(before, before);
    const bool may_be_yes = census.is_validator && census.can_stop;

    census_free(&census);
    return may_be_yes ? work_idle_ms(round_timeout_ms) : work_silence_ms(round_timeout_ms);
}

static enum apm_err watch(const struct target *target, uint64_t round_timeout_ms,
                          struct census *ret_census, struct command_error *error)
{
    json_t *before = nullptr, *after = nullptr;
    enum apm_err err = validator_rows_read(target, &before, error);

    if (err == APM_OK) {
        clock_sleep_ms(time_between_looks_ms(before, round_timeout_ms));
        err = validator_rows_read(target, &after, error);
    }
    if (err == APM_OK)
        *ret_census = count(before, after);
    json_decref(before);
    json_decref(after);
    return err;
}

enum apm_err census_take(const struct target *target, struct census *ret_census,
                         struct command_error *ret_error)
{
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    struct target same = *target;

    enum apm_err err = ask(target, "status", args, &status, ret_error);
    if (err == APM_OK) {
        ask_same_node(&same, status);
        err = watch(&same, json_u64(json_object_get(status, "timeouts"), "round_timeout_ms"),
                    ret_census, ret_error);
    }
    (void)snprintf(ret_census->node, sizeof(ret_census->node), "%s", json_text(status, "node_id"));
    json_decref(status);
    json_decref(args);
    return err;
}
