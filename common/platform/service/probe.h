/*
 * probe - questions to the admin socket of one service, one at a time, without blocking.
 *
 * An answer that does not come within its budget is given up, together with the
 * connection, so that a late answer cannot be taken for another one. There is no new question
 * before the last one was answered or given up, so that a slow service is not made slower.
 * Embedded; probe_init, then probe_release. The loop has to outlive it.
 */
#ifndef APM2_PROBE_H
#define APM2_PROBE_H

#include "common/platform/os/loop.h"
#include "common/platform/service/sibling.h"
#include "common/pure/base/err.h"

#include <jansson.h>

#define PROBE_BUDGET_MS 200u

struct probe_config {
    void *zmq; /* context */
    struct loop *loop;
    const char *run_dir;
    const char *service; /* "apm2-consensus" */
    /* The one answer to each question. `body` is nullptr unless err is APM_OK or the
     * service's own error; it dies with the call. May ask the next question. */
    void (*answered)(void *arg, enum apm_err err, const json_t *body);
    void *arg;
    uint64_t budget_ms; /* for one answer; 0: PROBE_BUDGET_MS */
};

struct probe {
    struct probe_config config;
    char path[ADMIN_PATH_MAX + 1];
    struct sibling_client *sibling; /* nullptr: not connected */
    uint64_t request;
    uint64_t deadline_ms; /* of the question under way; 0: none */
};

/* APM_ERR_CONFIG: the socket's path is too long. */
[[nodiscard]] enum apm_err probe_init(struct probe *probe, const struct probe_config *config);
void probe_release(struct probe *probe);

bool probe_is_asking(const struct probe *probe);

/* None may be under way. `args_json` nullptr: none. UNREACHABLE is told before this returns. */
void probe_query(struct probe *probe, const char *verb, const char *args_json, uint64_t now_ms);

/* Gives up what is over time. */
void probe_turn(struct probe *probe, uint64_t now_ms);
uint64_t probe_deadline_ms(const struct probe *probe);

#endif
