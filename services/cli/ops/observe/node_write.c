#include "services/cli/ops/observe/node_write.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/cert/cert.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/observe/report.h"
#include "services/cli/ops/cluster/observation.h"

constexpr unsigned TIMEOUT_MS = 30000;
constexpr unsigned PAUSE_MS = 20;

/* --copies signs the report if there is a key, as there is in a development cluster. */
bool node_write_is_asked(const struct observer *observer)
{
    struct cluster cluster;

    return !observer_is_client(observer) ||
           (observer->target->key == nullptr && observer->instance == nullptr &&
            cluster_open(observer->target, &cluster, &(struct command_error){0}) == APM_OK &&
            cluster.nodes[0].run_dir[0] != 0 && cluster.actor_key[0] == 0);
}

/* A client whose clock is ahead stamps a removal in the node's future. A write for one node alone
 * does not ask, because it has to work while the node cannot read its merged values. */
void node_write_await_removals(struct observer *observer)
{
    const char *id = observer->query.id;

    if (id == nullptr || observer->query.copies == 1)
        return;
    json_t *answer = observation_query(
        observer->target,
        json_pack("{s:s, s:s, s:s}", "op", "removed", "namespace", observer->query.space, "id", id),
        nullptr, &(struct command_error){0});
    const uint64_t removed_ms = json_u64(answer, "removed_ms"), now_ms = clock_wall_ms();
    json_decref(answer);
    if (removed_ms >= now_ms && removed_ms - now_ms <= REPORT_AHEAD_MAX_MS)
        clock_sleep_ms(removed_ms - now_ms + 1);
}

static json_t *ask_for_copies(const struct observer *observer, const json_t *place,
                              struct command_error *error)
{
    struct target same = *observer->target;
    char *args = json_dumps(place, JSON_COMPACT);
    const struct wire_query query = {1, log_text("copies"), log_text(args)};

    same.node = observer->node;
    json_t *answer = observation_ask_json(
        &same, &(struct observation_question){WIRE_query, &query, WIRE_answer, nullptr}, error);
    free(args);
    return answer;
}

static enum apm_err fail_for_copies(struct observer *observer, uint64_t n_nodes,
                                    const struct command_error *cause)
{
    (void)command_fail(&observer->error, APM_ERR_UNDECIDED,
                       "%s has stored the write and will pass it on, but only %u node%s known to "
                       "have it%s%.300s",
                       observer->node, (unsigned)n_nodes, n_nodes == 1 ? " is" : "s are",
                       cause->err != APM_OK ? ": " : "", cause->message);
    command_hint(&observer->error,
                 "see apm2 sync status; with --trust-node, one node's copy is enough");
    return observer->error.err;
}

enum apm_err node_write_await_copies(struct observer *observer, json_t *result)
{
    const uint64_t timeout_ms = observer->query.timeout_ms;
    const uint64_t end_ms = clock_mono_ms() + (timeout_ms != 0 ? timeout_ms : TIMEOUT_MS);
    uint64_t n_nodes = 1, n_required = observer->query.copies;

    while (n_required == 0 || n_nodes < n_required) {
        struct command_error cause = {0};
        json_t *answer = ask_for_copies(observer, result, &cause);
        n_nodes = max_u64(n_nodes, json_u64(answer, "nodes"));
        if (answer != nullptr && n_required == 0)
            n_required = faulty_max((uint32_t)json_u64(answer, "validators")) + 1;
        json_decref(answer);
        if (n_required != 0 && n_nodes >= n_required)
            break;
        if (clock_mono_ms() >= end_ms)
            return fail_for_copies(observer, n_nodes, &cause);
        clock_sleep_ms(PAUSE_MS);
    }
    json_object_set_new(result, "nodes", json_integer((json_int_t)n_nodes));
    return APM_OK;
}

static json_t *write_record(struct observer *observer, const struct wire_observe_put *put)
{
    struct observation_place place;

    node_write_await_removals(observer);
    if (observation_put(observer->target, put, &place, observer->node, &observer->error) != APM_OK)
        return nullptr;
    json_t *result = json_pack("{s:s, s:I}", "feed", hash_to_text(&place.feed).text, "seq",
                               (json_int_t)place.seq);
    if (node_write_await_copies(observer, result) == APM_OK)
        return result;
    json_decref(result);
    return nullptr;
}

json_t *node_write_put(struct observer *observer, json_t *json)
{
    struct command_error *error = &observer->error;
    struct buf payload;

    buf_init(&payload, OBSERVATION_BYTES_MAX);
    json_sort_members(json);
    enum apm_err err = msgpack_of_json(json, &payload);
    if (err != APM_OK) {
        (void)command_fail(error, err, "the payload has more than %u bytes, or is too deep",
                           OBSERVATION_BYTES_MAX);
        command_hint(error, "record it as a file, with --file");
    }
    const struct wire_observe_put put = {
        .space = log_text(observer->query.space),
        .kind = log_text(observer->query.kind),
        .key = log_text(observer->query.id),
        .payload = buf_span(&payload),
    };
    if (err == APM_OK && feed_share_of(put.space) == SHARE_GOVERNANCE)
        err = command_fail(error, APM_ERR_USAGE,
                           "--namespace: " FEEDS_GOVERNANCE " is reserved for proposals and "
                           "approvals; choose another namespace");
    json_t *result = err == APM_OK ? write_record(observer, &put) : nullptr;
    buf_release(&payload);
    return result;
}
