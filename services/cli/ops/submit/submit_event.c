#include "services/cli/ops/submit/submit_event.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/event.h"
#include "common/pure/event/outcome.h"
#include "common/pure/event/refusal.h"
#include "services/cli/ops/submit/rejected_write.h"

/* A node may refuse at once what execution would reject. That keeps the refusal's exit code. */
static enum apm_err explain_rejected(const struct submitter *submitter, const char *type,
                                     const struct batch *batch, struct rejection about,
                                     struct command_error *error)
{
    const struct refusal refusal =
        refusal_decode(batch_detail(batch)->error, batch_detail(batch)->text);
    const bool is_refused = batch->state == BATCH_REFUSED;
    const struct apm2_event *event = batch->events[0].event; /* nullptr: the engine has made it */
    const struct rejected_write write = {
        .rejection = {is_refused ? (uint8_t)refusal.outcome : batch->codes[0], about.topic,
                      about.name},
        .text = is_refused ? refusal.reason : batch->note,
        .type = event_type_of(span_of_text(type)),
        .space = event != nullptr ? apm2_event_namespace(event) : submitter->target.space,
        .target = &submitter->target,
        .actor = apm2_key_public(submitter->key)};

    if (write.rejection.code == OUTCOME_APPLIED)
        (void)command_fail_detail(error, batch_detail(batch));
    else
        (void)rejected_write_report(&write, error);
    if (is_refused)
        error->err = refusal.err;
    return error->err;
}

/* No outcome: what is certain, and how to ask for the rest. */
static enum apm_err explain_open(const struct submitter *submitter, const char *type,
                                 const struct batch *batch, struct command_error *error)
{
    char id[2 * APM2_HASH_BYTES + 1] = "";

    if (batch->bundle != nullptr)
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, id);
    const char *observed = batch->note != nullptr ? batch->note : "";
    if (batch->state == BATCH_EXPIRED) {
        (void)command_fail(error, APM_ERR_REJECTED, "%s: expired before it was ordered", type);
    } else if (batch->sent_us == 0) {
        (void)command_fail(error, APM_ERR_UNREACHABLE, "%s: no node took it: nothing was sent%s",
                           type, observed);
    } else if (refusal_decode(batch_detail(batch)->error, batch_detail(batch)->text).kind ==
               REFUSAL_PRUNED) {
        (void)command_fail(error, APM_ERR_UNDECIDED, "%s: %s", type, batch_detail(batch)->text);
        command_hint(error, "on a node that keeps more of the ledger: apm2 event get %s", id);
    } else if (batch->n_told > 0) {
        (void)command_fail(error, APM_ERR_UNDECIDED,
                           "%s: %u of %u validators told how it ended, which is not enough to be "
                           "sure%s",
                           type, batch->n_told, apm2_cluster_n_nodes(submitter->chain), observed);
        command_hint(error, "apm2 event get %s", id);
    } else {
        (void)command_fail(error, APM_ERR_UNDECIDED,
                           "%s: no outcome in time: it may still take effect, until height %llu%s",
                           type, (unsigned long long)batch->expiry_height, observed);
        command_hint(error, "apm2 event get %s", id);
    }
    return error->err;
}

enum apm_err batch_explain(const struct submitter *submitter, const char *type,
                           const struct batch *batch, struct rejection about,
                           struct command_error *ret_error)
{
    if (batch->state == BATCH_REFUSED || (batch->state == BATCH_FINAL && batch->codes[0] != 0))
        return explain_rejected(submitter, type, batch, about, ret_error);
    return batch->state == BATCH_FINAL ? APM_OK : explain_open(submitter, type, batch, ret_error);
}

/* The first time, or a repeat whose first bundle stands below the height at which this one was
 * signed. */
void submit_tell_request(const struct submitter *submitter, const struct batch *batch)
{
    const char *id = submitter->target.request_id;
    uint64_t signed_height = batch->expiry_height - submitter->expiry_heights;

    if (id == nullptr || batch->state != BATCH_FINAL || batch->height == 0)
        return;
    if (batch->height <= signed_height)
        tell_note("request %s was made before, at height %llu: nothing changed", id,
                  (unsigned long long)batch->height);
    else
        tell_note("request %s changes nothing more if repeated until height %llu", id,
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

static bool add_event(const struct submitter *submitter, const json_t *event, struct batch *batch,
                      struct apm2_error_detail *ret_why)
{
    char *text = json_dumps(event, JSON_COMPACT);

    MUST(text != nullptr);
    bool is_good = apm2_event_new(submitter->chain, text, strlen(text),
                                  &batch->events[batch->n_events].event, ret_why);
    batch->n_events += is_good ? 1 : 0;
    free(text);
    return is_good;
}

enum apm_err submit_events(const struct submitter *submitter, json_t *events, struct batch *batch,
                           struct command_error *ret_error)
{
    struct apm2_error_detail why;
    struct submit_totals totals;
    struct batches batches = {batch, 1};
    size_t n = json_array_size(events);
    bool is_good = true;

    batch->events = mem_new(n, sizeof(*batch->events));
    for (size_t i = 0; i < n && is_good; i++)
        is_good = add_event(submitter, json_array_get(events, i), batch, &why);
    json_decref(events);
    if (!is_good)
        return command_fail_detail(ret_error, &why);
    return submitter_run(submitter, &batches, &totals, ret_error);
}

/* ---- calls for which the library makes the bundle ---- */

static enum apm_err explain_call(struct submitter *submitter, const struct apm2_error_detail *why,
                                 const char *name, struct command_error *error)
{
    char bundle[2 * APM2_HASH_BYTES + 1];

    if (!outcome_named(span_of_text(why->error), &submitter->code)) {
        hex_encode(submitter->receipt.bundle, APM2_HASH_BYTES, bundle);
        if (command_fail_detail(error, why) == APM_ERR_UNDECIDED && submitter->receipt.sent_us != 0)
            command_hint(error, "apm2 event get %s", bundle);
        return error->err;
    }
    const struct rejected_write write = {.rejection = {submitter->code, ABOUT_OBJECT, name},
                                         .text = why->text,
                                         .type = EVENT_ObjectsChanged,
                                         .space = submitter->target.space,
                                         .target = &submitter->target,
                                         .actor = apm2_key_public(submitter->key)};
    return rejected_write_report(&write, error);
}

enum apm_err submitter_await(struct submitter *submitter, struct apm2_call *call,
                             struct apm2_error_detail *why, const char *name,
                             struct command_error *ret_error)
{
    const bool is_applied =
        call != nullptr && apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, why);

    submitter->code = OUTCOME_APPLIED;
    if (call != nullptr) {
        apm2_call_receipt(call, &submitter->receipt);
        submitter->revision = apm2_call_revision(call);
    }
    apm2_call_close(&call);
    return is_applied ? APM_OK : explain_call(submitter, why, name, ret_error);
}

enum apm_err submit_event(struct submitter *submitter, const char *type, json_t *payload,
                          struct command_error *ret_error)
{
    json_t *event = submit_event_json(&submitter->target, type, payload);
    char *text = json_dumps(event, JSON_COMPACT);
    const struct apm2_event_options options = {
        .size = sizeof(options), .json = text, .timeout_ms = submitter->timeout_ms};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    (void)apm2_call_event(submitter->session->library, &options, &call, &why);
    free(text);
    json_decref(event);
    return submitter_await(submitter, call, &why, nullptr, ret_error);
}
