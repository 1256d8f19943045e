#include "services/cli/ops/governance/survey.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned ASK_MS = 3000;
constexpr unsigned PAUSE_MS = 200;
/* A node that has just been started is waited for so long. */
constexpr unsigned LOADING_MS = 10000;

void survey_end(struct survey *survey)
{
    json_decref(survey->status);
    free(survey);
}

/* What a node says once it has read its blocks: before, it may have committed more than it knows.
 * nullptr: it does not answer. */
static json_t *status_of(const struct cluster_node *node, const struct question *question)
{
    uint64_t end_ms = clock_mono_ms() + LOADING_MS;

    for (;;) {
        struct command_error silent = {0};
        json_t *status = nullptr;
        if (ask_one(node, question, &status, &silent) != APM_OK)
            return nullptr;
        if (!json_flag(status, "loading") || clock_mono_ms() >= end_ms)
            return status;
        json_decref(status);
        clock_sleep_ms(PAUSE_MS);
    }
}

enum apm_err survey_begin(const struct target *target, struct survey **ret_survey,
                          struct command_error *error)
{
    struct survey *survey = mem_new(1, sizeof(*survey));
    json_t *args = json_pack("{s:b}", "verbose", 1);
    struct question question = {"status", args, ASK_MS, nullptr, &survey->cluster};
    enum apm_err err = cluster_open(target, &survey->cluster, error);

    survey->best = survey->cluster.n;
    for (uint32_t i = 0; err == APM_OK && i < survey->cluster.n; i++) {
        json_t *status = status_of(&survey->cluster.nodes[i], &question);
        if (status == nullptr)
            continue;
        if (json_flag(status, "loading"))
            err = command_fail(error, APM_ERR_BUSY, "%s still reads its blocks: try again soon",
                               survey->cluster.nodes[i].name);
        if (json_u64(status, "epoch") > survey->epoch)
            survey->epoch = json_u64(status, "epoch");
        if (survey->status != nullptr &&
            json_u64(status, "height") <= json_u64(survey->status, "height")) {
            json_decref(status);
            continue;
        }
        json_decref(survey->status);
        survey->status = status;
        survey->best = i;
    }
    json_decref(args);
    if (err == APM_OK && survey->status == nullptr)
        err = command_fail(error, APM_ERR_UNREACHABLE,
                           "no node answers here: run it on the host of one that is left");
    if (err == APM_OK)
        *ret_survey = survey;
    else
        survey_end(survey);
    return err;
}
