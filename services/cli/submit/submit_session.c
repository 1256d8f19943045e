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
#include "services/cli/submit/full_room.h"
#include "services/cli/submit/submit_input.h"
#include "services/cli/submit/submit_report.h"
#include "services/cli/submit/grantee.h"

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

/* The command that shows what an event is about. */
static void name_list(const char *type, char out[64])
{
    const char *family = event_info(event_type_of(span_of(type, strlen(type))))->family;

    (void)snprintf(out, 64, "%s list", family);
    if (command_find(out) == nullptr)
        (void)snprintf(out, 64, "consensus validators");
}

static void name_unknown_namespace(const struct target *target, const struct batch *batch,
                                   struct command_error *error)
{
    const struct apm2_event *event = batch->events[0].event; /* nullptr: the engine has made it */

    if (!batch_has_outcome(batch, OUTCOME_UNKNOWN_NAMESPACE))
        return;
    (void)command_fail(error, error->err, "UNKNOWN_NAMESPACE: no namespace \"%s\"",
                       event != nullptr ? apm2_event_namespace(event) : target->space);
    command_hint(error, "apm2 namespace list");
}

/* The commands that take a lease have its resource as their first argument. */
static void explain_room(const struct invocation *invocation, const char *type,
                         const struct submit_session *session, uint8_t code,
                         struct command_error *error)
{
    const struct room_refusal refusal = {
        .code = code,
        .type = event_type_of(span_of(type, strlen(type))),
        .actor = apm2_key_public(session->plan.key),
        .space = invocation->target.space,
        .resource = code == OUTCOME_LEASE_SHARE_FULL || code == OUTCOME_LEASE_TTL_TOO_LONG
                        ? invocation->args[0]
                        : nullptr,
    };

    full_room_explain(&invocation->target, &refusal, error);
}

static int report_rejected(const struct invocation *invocation, const char *type,
                           const struct submit_session *session, const struct batch *batch)
{
    const uint8_t code = batch->codes[0];
    struct command_error error = {0};
    char list[64];

    (void)command_fail(&error, code == OUTCOME_NO_RIGHT ? APM_ERR_DENIED : APM_ERR_REJECTED,
                       "%s: %s", apm2_outcome_name(code),
                       batch->note != nullptr ? batch->note : apm2_outcome_text(code));
    name_list(type, list);
    command_hint(&error, "apm2 %s", list);
    if (code == OUTCOME_NO_RIGHT)
        command_hint(&error, "apm2 capability list%s", namespace_flag(&invocation->target).text);
    if (code == OUTCOME_NO_RIGHT && strcmp(type, "CapabilityRevoked") == 0)
        command_hint(&error, "see with `apm2 capability list` who may revoke; nobody may revoke a "
                             "root, which has no parent");
    name_unknown_namespace(&invocation->target, batch, &error);
    if ((code == OUTCOME_CAPABILITY_REVOKED || code == OUTCOME_CAPABILITY_EXPIRED) &&
        has_option(invocation, OPTION_release_leases))
        command_hint(&error,
                     "nothing: the capability has ended, and has no leases left to release");
    if (code == OUTCOME_CAPABILITY_EXISTS)
        command_hint(&error, "choose another id; an ended capability keeps its id until its leases "
                             "are gone, which takes some blocks after --release-leases. In a joint "
                             "namespace, no other member can take an id of the form @MEMBER/NAME");
    if (code == OUTCOME_CAPABILITY_NOT_OWNER && strcmp(type, "CapabilityAmended") == 0)
        command_hint(&error,
                     "only the holder of an ancestor can amend a capability; a member's own "
                     "grant changes with the consortium's file");
    if (code == OUTCOME_CAPABILITY_NOT_SUBSET)
        command_hint(&error,
                     "one of your capabilities must cover --prefix, each --right and --ttl%s: apm2 "
                     "capability list%s",
                     strcmp(invocation->command->words, "gateway add") == 0
                         ? " (by default NAME/, with lease/* and object/*)"
                         : "",
                     namespace_flag(&invocation->target).text);
    if (code == OUTCOME_KEY_NO_CONSENT)
        command_hint(&error, GRANTEE_CONSENT_HINT);
    if (code == OUTCOME_KEY_OF_OTHER_MEMBER)
        command_hint(&error, "a key works for one member; its owner can make a second one for you");
    if (code == OUTCOME_NOT_A_MEMBER)
        command_hint(&error, "list your key as a member's in the consortium's file, and have the "
                             "result of `apm2 namespace plan` approved");
    if (code == OUTCOME_CANDIDATES_FULL)
        command_hint(&error, "see who waits with `apm2 consensus validators`, and take one back "
                             "with `apm2 consensus remove-validator --id ID`");
    if (full_room_is_cause(code))
        explain_room(invocation, type, session, code, &error);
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
    struct command_error error = {0};
    char id[2 * APM2_HASH_BYTES + 1] = "";
    if (batch->bundle != nullptr)
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, id);
    if (batch->state == BATCH_REFUSED) {
        (void)command_fail_detail(&error, &batch->detail);
        name_unknown_namespace(&invocation->target, batch, &error);
        if (batch_has_outcome(batch, OUTCOME_NO_RIGHT))
            command_hint(&error, "apm2 capability list%s",
                         namespace_flag(&invocation->target).text);
        return say_error(invocation, &error);
    }
    if (batch->state == BATCH_FINAL && batch->codes[0] != 0)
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
