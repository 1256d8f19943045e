#include "services/cli/ops/observe/observer.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/cluster/observation.h"

/* Without a key, the node on this host answers. */
enum apm_err observer_connect(struct observer *self)
{
    struct target asked = *self->target;
    struct cluster cluster;

    if (cluster_open(&asked, &cluster, &self->error) != APM_OK)
        return self->error.err;
    asked.is_stale = false; /* of a proof: it concerns the anchor, not the nodes */
    if (self->query.copies > 1 || self->query.what == APM2_OBSERVE_PROOF)
        asked.needs_confirmation = true;
    else if (cluster.actor_key[0] == 0)
        asked.trusts_node = true;
    if (session_open_as_asked(&asked, &self->session, &self->error) == APM_ERR_DENIED &&
        cluster.nodes[0].run_dir[0] == 0)
        command_hint(&self->error, READ_SESSION_DENIED_HINT);
    return self->error.err;
}

enum apm_err observer_open(const struct target *target, const struct observe_request *request,
                           struct observer *ret_observer)
{
    const uint64_t now_ms = clock_wall_ms();

    *ret_observer = (struct observer){
        .target = target,
        .instance = request->instance,
        .has_copies = request->copies != 0,
        .after = request->after != nullptr ? mem_strdup(request->after) : nullptr};
    ret_observer->query = (struct apm2_observe_query){
        .size = sizeof(ret_observer->query),
        .what = request->what,
        .id = request->id,
        .prefix = request->prefix,
        .kind = request->kind,
        .space = target->space != nullptr ? target->space : "kernel",
        .copies = target->trusts_node ? 1 : (uint32_t)request->copies,
        .since_ms = request->period_ms > 0 ? minus_u64(now_ms, request->period_ms) : 0,
        .timeout_ms = target->timeout_ms,
    };
    if (request->copies > 1 && target->trusts_node)
        return command_fail(
            &ret_observer->error, APM_ERR_USAGE,
            "--copies asks several nodes, and --trust-node one: give only one of them");
    return APM_OK;
}

bool observer_is_client(const struct observer *observer)
{
    struct cluster cluster;

    return observer->target->key != nullptr || observer->has_copies ||
           observer->instance != nullptr ||
           (cluster_open(observer->target, &cluster, &(struct command_error){0}) == APM_OK &&
            cluster.nodes[0].run_dir[0] == 0);
}

void observer_close(struct observer *observer)
{
    if (observer->error.err == APM_ERR_DENIED && observer->session != nullptr)
        command_note_denied_read(&observer->error);
    free(observer->after);
    key_namer_release(&observer->namer);
}

static json_t *ask_here(struct observer *self)
{
    const struct apm2_observe_query *query = &self->query;
    struct target same = *self->target;
    json_t *args = json_pack("{s:s, s:s, s:s*, s:s*, s:s*, s:s*, s:I, s:b}", "op",
                             query->what == APM2_OBSERVE_CONFLICTS ? "conflicts" : "list",
                             "namespace", query->space, "id", query->id, "prefix", query->prefix,
                             "kind", query->kind, "after", self->after, "since_ms",
                             (json_int_t)query->since_ms, "versions", self->wants_versions);

    if (self->node[0] != 0)
        same.node = self->node;
    json_t *page = observation_query(&same, args, self->node, &self->error);
    json_object_set_new(page, "nodes", json_integer(1));
    return page;
}

json_t *observer_read(struct observer *observer)
{
    struct apm2_error_detail why;
    json_t *page = nullptr;
    char *text = nullptr;

    observer->query.after = observer->after;
    if (observer->session == nullptr)
        page = ask_here(observer);
    else if (apm2_observe_read(observer->session->library, &observer->query, &text, &why))
        page = json_loads(text, JSON_ALLOW_NUL, nullptr);
    else
        (void)command_fail_detail(&observer->error, &why);
    free(text);
    if (page == nullptr)
        return nullptr;
    const char *next =
        json_text(page, observer->query.what == APM2_OBSERVE_WATCH ? "cursor" : "next");
    free(observer->after);
    observer->after = next[0] != 0 ? mem_strdup(next) : nullptr;
    return page;
}

char *observer_text(const json_t *value)
{
    return json_show(value != nullptr ? value : json_null(), JSON_COMPACT);
}

json_t *observer_read_id(struct observer *observer)
{
    json_t *answer = observer_read(observer);

    if (answer == nullptr || json_array_size(json_object_get(answer, "values")) > 0)
        return answer;
    json_decref(answer);
    (void)command_fail(&observer->error, APM_ERR_NOT_FOUND,
                       "nobody has observed %s in namespace %s", observer->query.id,
                       observer->query.space);
    return nullptr;
}
