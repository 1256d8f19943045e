#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "common/pure/cert/cert.h"
#include "common/pure/health/work.h"

struct census {
    uint32_t quorum, n_others;
    bool is_validator, is_quorum_met, can_stop;
    json_t *missing;
    json_t *rows; /* of the last look */
};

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

static void census_free(struct census *census)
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

static void print_census(const char *node, const struct census *census)
{
    (void)printf("%s %s: %u of the other validators work, and a quorum takes %u\n", node,
                 census->can_stop ? "can stop" : "must not stop", census->n_others, census->quorum);
    for (size_t i = 0; i < json_array_size(census->missing); i++) {
        const char *id = json_string_value(json_array_get(census->missing, i));
        const bool is_active = json_flag(validator_rows_with_id(census->rows, id), "active");
        (void)printf("%s does not work%s\n", id,
                     is_active
                         ? " steadily: it is late or has just been away, or its link or clock fails"
                         : "");
    }
    if (!census->can_stop && census->n_others >= census->quorum)
        (void)printf("too few of them reach a quorum without %s: apm2 consensus status names the "
                     "links that fail\n",
                     node);
    else if (!census->can_stop)
        (void)printf("apm2 consensus status tells why, and how long catching up will take\n");
}

static int report(const struct invocation *invocation, const char *node,
                  const struct census *census)
{
    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:s, s:b, s:b, s:i, s:i, s:O}", "node", node, "can_stop", census->can_stop,
                      "quorum_met", census->is_quorum_met, "others_working", (int)census->n_others,
                      "quorum_threshold", (int)census->quorum, "missing", census->missing);
        output_json(json);
        json_decref(json);
    } else if (!census->is_validator) {
        (void)printf("%s can stop: it is no validator\n", node);
    } else {
        print_census(node, census);
    }
    return census->can_stop ? 0 : apm_err_exit(APM_ERR_UNHEALTHY);
}

int cmd_node_can_stop(const struct invocation *invocation)
{
    struct invocation same = *invocation;
    struct command_error error = {0};
    struct census census = {0};
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    enum apm_err err = ask(&invocation->target, "status", args, &status, &error);

    if (err == APM_OK) {
        ask_same_node(&same.target, status);
        err = watch(&same.target, json_u64(json_object_get(status, "timeouts"), "round_timeout_ms"),
                    &census, &error);
    }
    int code = err == APM_OK ? report(&same, json_text(status, "node_id"), &census)
                             : say_error(invocation, &error);
    census_free(&census);
    json_decref(status);
    json_decref(args);
    return code;
}
