#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/governance/validator_rows.h"
#include "services/cli/host/host_upgrade.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "common/pure/cert/cert.h"

struct census {
    uint32_t quorum, n_others;
    bool is_validator, does_work;
    json_t *missing;
};

/* Another validator counts if it worked at both looks, so not one that has only just returned. */
static struct census count(const json_t *before, const json_t *after)
{
    struct census census = {.quorum = quorum_size((uint32_t)json_array_size(after)),
                            .missing = json_array()};

    for (size_t i = 0; i < json_array_size(after); i++) {
        const json_t *row = json_array_get(after, i);
        const char *id = json_text(row, "id");
        if (json_flag(row, "self")) {
            census.is_validator = true;
            census.does_work = json_flag(row, "active");
        } else if (json_flag(row, "active") &&
                   json_flag(validator_rows_with_id(before, id), "active")) {
            census.n_others++;
        } else {
            (void)json_array_append_new(census.missing, json_string(id));
        }
    }
    return census;
}

static enum apm_err watch(const struct invocation *invocation, uint64_t wait_ms,
                          struct census *ret_census, struct command_error *error)
{
    json_t *before = nullptr, *after = nullptr;
    enum apm_err err = validator_rows_read(invocation, &before, error);

    if (err == APM_OK) {
        clock_sleep_ms(wait_ms);
        err = validator_rows_read(invocation, &after, error);
    }
    if (err == APM_OK)
        *ret_census = count(before, after);
    json_decref(before);
    json_decref(after);
    return err;
}

static int report(const struct invocation *invocation, const char *node,
                  const struct census *census)
{
    const bool can_stop = !census->is_validator || census->n_others >= census->quorum;

    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:s, s:b, s:b, s:i, s:i, s:O}", "node", node, "can_stop", can_stop,
                      "quorum_met", census->n_others + census->does_work >= census->quorum,
                      "others_working", (int)census->n_others, "quorum_threshold",
                      (int)census->quorum, "missing", census->missing);
        output_json(json);
        json_decref(json);
    } else if (!census->is_validator) {
        (void)printf("%s can stop: it is no validator\n", node);
    } else {
        (void)printf("%s %s: %u of the other validators work, and a quorum takes %u\n", node,
                     can_stop ? "can stop" : "must not stop", census->n_others, census->quorum);
        for (size_t i = 0; i < json_array_size(census->missing); i++)
            (void)printf("%s does not work\n",
                         json_string_value(json_array_get(census->missing, i)));
    }
    return can_stop ? 0 : apm_err_exit(APM_ERR_UNHEALTHY);
}

int cmd_node_can_stop(const struct invocation *invocation)
{
    struct invocation same = *invocation;
    struct command_error error = {0};
    struct census census = {0};
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    enum apm_err err = ask(invocation, "status", args, &status, &error);

    if (err == APM_OK) {
        ask_same_node(&same, status);
        err = watch(&same, host_upgrade_notice_ms(status), &census, &error);
    }
    int code = err == APM_OK ? report(&same, json_text(status, "node_id"), &census)
                             : say_error(invocation, &error);
    json_decref(census.missing);
    json_decref(status);
    json_decref(args);
    return code;
}
