#include "services/cli/submit/submit_session.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/event.h"
#include "common/pure/event/outcome.h"
#include "common/pure/event/refusal.h"
#include "services/cli/ops/cluster/session_key.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/submit/rejected_write.h"
#include "services/cli/submit/submit_input.h"
#include "services/cli/submit/submit_report.h"

constexpr unsigned SUBMIT_TIMEOUT_MS = 30000;
constexpr unsigned WINDOW_BUNDLES = 256;

static enum apm_err fit_expiry(struct submitter_plan *plan, struct command_error *error)
{
    const struct apm2_limits limits = apm2_cluster_limits(plan->chain);

    if (plan->expiry_heights == 0)
        plan->expiry_heights = limits.expiry_heights;
    if (plan->expiry_heights <= limits.expiry_heights_max)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE,
                       "--expiry: this cluster allows at most %llu heights "
                       "(bundle_expiry_heights_max)",
                       (unsigned long long)limits.expiry_heights_max);
    command_hint(error, "give a lower number, or leave --expiry out");
    return error->err;
}

enum apm_err submit_session_open_on(const struct target *target, struct session_terms terms,
                                    struct submit_session *ret_session,
                                    struct command_error *ret_error)
{
    struct submitter_plan *plan = &ret_session->plan;
    struct cluster cluster;

    *plan = (struct submitter_plan){.target = *target,
                                    .request_id = target->request_id,
                                    .expiry_heights = target->expiry_heights,
                                    .window = target->window != 0 ? (uint32_t)target->window
                                                                  : WINDOW_BUNDLES,
                                    .timeout_ms = target_timeout(target, SUBMIT_TIMEOUT_MS)};
    terms.is_only_node = target->node != nullptr;
    if (cluster_open(target, &cluster, ret_error) != APM_OK ||
        session_find(&cluster, target->node, terms, &plan->session, ret_error) != APM_OK)
        return ret_error->err;
    plan->cluster = &plan->session->cluster;
    plan->chain = plan->session->chain;
    plan->key = plan->session->key;
    if (plan->key == nullptr)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "no key given, and this cluster has no default operator: use --key "
                            "PEM, or set APM2_KEY or APM2_KEY_PEM");
    return fit_expiry(plan, ret_error);
}

enum apm_err submit_session_open(const struct target *target, struct submit_session *ret_session,
                                 struct command_error *ret_error)
{
    return submit_session_open_on(target, (struct session_terms){}, ret_session, ret_error);
}

static enum rejection_topic topic_of(const struct invocation *invocation, enum event_type type)
{
    if (type == EVENT_CapabilityRevoked)
        return has_option(invocation, OPTION_release_leases) ? ABOUT_LEASES_RELEASE
                                                             : ABOUT_REVOCATION;
    if (type == EVENT_CapabilityAmended)
        return ABOUT_AMENDMENT;
    if (strcmp(invocation->command->words, "gateway add") == 0)
        return ABOUT_NEW_CALLER;
    return strncmp(invocation->command->words, "lease ", 6) == 0 ? ABOUT_LEASE : ABOUT_ANYTHING;
}

/* A node may refuse at once what execution would reject. That keeps the refusal's exit code. */
static int report_rejected(const struct invocation *invocation, const char *type,
                           const struct submit_session *session, const struct batch *batch)
{
    const struct refusal refusal = refusal_decode(batch->detail.error, batch->detail.text);
    const bool is_refused = batch->state == BATCH_REFUSED;
    const struct apm2_event *event = batch->events[0].event; /* nullptr: the engine has made it */
    struct rejected_write write = {
        .rejection.code = is_refused ? (uint8_t)refusal.outcome : batch->codes[0],
        .text = is_refused ? refusal.reason : batch->note,
        .type = event_type_of(span_of_text(type)),
        .space = event != nullptr ? apm2_event_namespace(event) : invocation->target.space,
        .target = &invocation->target,
        .actor = apm2_key_public(session->plan.key)};
    struct command_error error = {0};

    write.rejection.topic = topic_of(invocation, write.type);
    write.rejection.name = write.rejection.topic == ABOUT_LEASE ? invocation->args[0] : nullptr;
    if (write.rejection.code == OUTCOME_APPLIED)
        (void)command_fail_detail(&error, &batch->detail);
    else
        (void)rejected_write_report(&write, &error);
    if (is_refused)
        error.err = refusal.err;
    return say_error(invocation, &error);
}

/* No outcome: what is certain, and how to ask for the rest. */
static int report_open(const struct invocation *invocation, const char *type,
                       const struct submit_session *session, const struct batch *batch)
{
    struct command_error error = {0};
    char id[2 * APM2_HASH_BYTES + 1] = "";

    if (batch->bundle != nullptr)
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, id);
    const char *observed = batch->note != nullptr ? batch->note : "";
    if (batch->state == BATCH_EXPIRED) {
        (void)command_fail(&error, APM_ERR_REJECTED, "%s: expired before it was ordered", type);
    } else if (batch->sent_us == 0) {
        (void)command_fail(&error, APM_ERR_UNREACHABLE, "%s: no node took it: nothing was sent%s",
                           type, observed);
    } else if (refusal_decode(batch->detail.error, batch->detail.text).kind == REFUSAL_PRUNED) {
        (void)command_fail(&error, APM_ERR_UNDECIDED, "%s: %s", type, batch->detail.text);
        command_hint(&error, "on a node that keeps more of the ledger: apm2 event get %s", id);
    } else if (batch->n_told > 0) {
        (void)command_fail(&error, APM_ERR_UNDECIDED,
                           "%s: %u of %u validators told how it ended, which is not enough to be "
                           "sure%s",
                           type, batch->n_told, apm2_cluster_n_nodes(session->plan.chain),
                           observed);
        command_hint(&error, "apm2 event get %s", id);
    } else {
        (void)command_fail(&error, APM_ERR_UNDECIDED,
                           "%s: no outcome in time: it may still take effect, until height %llu%s",
                           type, (unsigned long long)batch->expiry_height, observed);
        command_hint(&error, "apm2 event get %s", id);
    }
    return say_error(invocation, &error);
}

int submit_report_event(const struct invocation *invocation, const char *type,
                        const struct submit_session *session, const struct batch *batch)
{
    char id[2 * APM2_HASH_BYTES + 1] = "";
    if (batch->bundle != nullptr)
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, id);
    if (batch->state == BATCH_REFUSED || (batch->state == BATCH_FINAL && batch->codes[0] != 0))
        return report_rejected(invocation, type, session, batch);
    if (batch->state != BATCH_FINAL)
        return report_open(invocation, type, session, batch);
    if (say_is_json(invocation))
        (void)printf("{\"type\": \"%s\", \"outcome\": \"APPLIED\", \"bundle\": \"%s\", "
                     "\"height\": %llu, \"expiry_height\": %llu}\n",
                     type, id, (unsigned long long)batch->height,
                     (unsigned long long)batch->expiry_height);
    else
        (void)printf("%s applied at height %llu, bundle %s\n", type,
                     (unsigned long long)batch->height, id);
    return 0;
}

/* The first time, or a repeat whose first bundle stands below the height at which this one was
 * signed. */
void submit_say_request(const struct invocation *invocation, const struct submit_session *session,
                        const struct batch *batch)
{
    const char *id = session->plan.request_id;
    uint64_t signed_height = batch->expiry_height - session->plan.expiry_heights;

    if (id == nullptr || batch->state != BATCH_FINAL || batch->height == 0 ||
        say_is_json(invocation))
        return;
    (void)fflush(stdout);
    if (batch->height <= signed_height)
        (void)fprintf(stderr, "apm2: request %s was made before, at height %llu: nothing changed\n",
                      id, (unsigned long long)batch->height);
    else
        (void)fprintf(stderr,
                      "apm2: request %s changes nothing more if repeated until height %llu\n", id,
                      (unsigned long long)batch->expiry_height);
}

json_t *submit_event_json(const struct target *target, const char *type, json_t *payload)
{
    const char *space = target->space;

    /* A namespace begins with the event that makes it. */
    if (strcmp(type, "NamespaceCreated") == 0)
        space = json_string_value(json_object_get(payload, "name"));
    return json_pack("{s:s, s:s, s:o}", "type", type, "namespace",
                     space != nullptr ? space : NAMESPACE_KERNEL, "payload", payload);
}

static bool add_event(const struct submit_session *session, const json_t *event,
                      struct batch *batch, struct apm2_error_detail *ret_why)
{
    char *text = json_dumps(event, JSON_COMPACT);

    MUST(text != nullptr);
    bool is_good = apm2_event_new(session->plan.chain, text, strlen(text),
                                  &batch->events[batch->n_events].event, ret_why);
    batch->n_events += is_good ? 1 : 0;
    free(text);
    return is_good;
}

enum apm_err submit_events(const struct submit_session *session, json_t *events,
                           struct batch *batch, struct command_error *ret_error)
{
    struct apm2_error_detail why;
    struct submit_totals totals;
    struct batches batches = {batch, 1};
    size_t n = json_array_size(events);
    bool is_good = true;

    batch->events = mem_new(n, sizeof(*batch->events));
    for (size_t i = 0; i < n && is_good; i++)
        is_good = add_event(session, json_array_get(events, i), batch, &why);
    json_decref(events);
    if (!is_good)
        return command_fail_detail(ret_error, &why);
    return submitter_run(&session->plan, &batches, &totals, ret_error);
}

int submit_one_event_in(const struct invocation *invocation, const struct submit_session *session,
                        const char *type, json_t *payload)
{
    struct command_error error = {0};
    struct batches batches = {mem_new(1, sizeof(struct batch)), 1};
    json_t *event = submit_event_json(&invocation->target, type, payload);

    enum apm_err err = submit_events(session, json_pack("[o]", event), batches.list, &error);
    int code = err == APM_OK ? submit_report_event(invocation, type, session, batches.list)
                             : say_error(invocation, &error);
    submit_say_request(invocation, session, batches.list);
    batches_release(&batches);
    return code;
}

int submit_one_event(const struct invocation *invocation, const char *type, json_t *payload)
{
    struct submit_session session;
    struct command_error error = {0};

    if (submit_session_open(&invocation->target, &session, &error) != APM_OK) {
        json_decref(payload);
        return say_error(invocation, &error);
    }
    const int code = submit_one_event_in(invocation, &session, type, payload);
    return code;
}
