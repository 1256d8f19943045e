#include "services/cli/governance/acts_submit.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/governance/acts_text.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/ops/submit/submit_input.h"
#include "services/cli/submit/event_command.h"

constexpr unsigned OUTCOME_TIMEOUT_MS = 30000;
constexpr unsigned PAUSE_MS = 50;
/* In hex, a piece has to fit the arguments of one query. */
#define PIECE_BYTES (24u * KIB)
#define PLAN_AGAIN "`apm2 namespace plan FILE` shows what is left to do"

struct outcomes {
    struct hash_text bundle;
    uint64_t height;
    uint8_t codes[BUNDLE_EVENTS_MAX]; /* the approval's, and then those of the acts */
};

enum apm_err acts_refuse(const struct proposal *proposal, uint8_t code,
                         struct command_error *ret_error)
{
    const struct payload_RootActsApproved *asked = &proposal->payload.RootActsApproved;

    (void)command_reject(
        ret_error, code, "change %llu of namespace %.*s: %s; nothing was changed now",
        (unsigned long long)asked->number, (int)asked->name.size, asked->name.data,
        code == OUTCOME_ROOT_CHANGED ? "this proposal was applied before, or another one came first"
                                     : outcome_text(code));
    command_hint(ret_error, PLAN_AGAIN);
    return APM_ERR_REJECTED;
}

/* A member may have revoked its own capability first, which serves the same purpose. */
static bool had_ended(enum event_type type, uint8_t code)
{
    return type == EVENT_CapabilityRevoked &&
           (code == OUTCOME_CAPABILITY_REVOKED || code == OUTCOME_CAPABILITY_EXPIRED);
}

static int report_acts(const struct invocation *invocation, const struct proposal *proposal,
                       const struct outcomes *outcomes)
{
    struct command_error error = {0};
    uint32_t n_failed = 0;

    if (outcomes->codes[0] != OUTCOME_APPLIED) {
        (void)acts_refuse(proposal, outcomes->codes[0], &error);
        return say_error(invocation, &error);
    }
    json_t *rows = acts_describe(&proposal->acts, ACTS_RECEIVED);
    for (uint32_t i = 0; i < proposal->acts.n; i++) {
        const uint8_t code = outcomes->codes[i + 1];
        const bool is_moot = had_ended(acts_at(&proposal->acts, i).type, code);
        const char *text = json_text(json_array_get(rows, i), "text");
        (void)json_object_set_new(json_array_get(rows, i), "outcome",
                                  json_string(outcome_name(code)));
        if (!say_is_json(invocation))
            (void)printf("%3u. %s: %.*s\n", i + 1,
                         is_moot ? "had ended before" : outcome_name(code),
                         (int)strcspn(text, "\n"), text);
        if (code != OUTCOME_APPLIED && !is_moot)
            (void)command_reject(
                &error, code,
                "%u of %u acts were rejected, and the others are in force; act %u: %s", ++n_failed,
                proposal->acts.n, i + 1, outcome_text(code));
    }
    json_t *json = json_pack("{s:s, s:s, s:s, s:I, s:o}", "type", "RootActsApproved", "outcome",
                             "APPLIED", "bundle", outcomes->bundle.text, "height",
                             (json_int_t)outcomes->height, "changes", rows);
    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("in force from height %llu, bundle %s\n", (unsigned long long)outcomes->height,
                     outcomes->bundle.text);
    json_decref(json);
    (void)fflush(stdout);
    error.err = n_failed > 0 ? APM_ERR_REJECTED : APM_OK; /* whatever the last act's outcome is */
    command_hint(&error, PLAN_AGAIN);
    return say_error(invocation, &error);
}

static int report_void(const struct invocation *invocation, const struct proposal *proposal,
                       const struct outcomes *outcomes)
{
    const struct hash_text id = hash_to_text(&proposal->payload.ProposalVoided.proposal);
    const uint8_t code = outcomes->codes[0];
    struct command_error error = {0};

    if (code != OUTCOME_APPLIED) {
        (void)command_reject(&error, code, "the void of %.12s: %s", id.text, outcome_text(code));
        return say_error(invocation, &error);
    }
    json_t *json = json_pack("{s:s, s:s, s:s, s:I, s:s}", "type", "ProposalVoided", "outcome",
                             "APPLIED", "bundle", outcomes->bundle.text, "height",
                             (json_int_t)outcomes->height, "proposal", id.text);
    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("the proposal %s is void from height %llu on\n"
                     "if it has taken effect before, that is not undone\n",
                     id.text, (unsigned long long)outcomes->height);
    json_decref(json);
    return 0;
}

static int report(const struct invocation *invocation, const struct proposal *proposal,
                  const struct outcomes *outcomes)
{
    return proposal->event.type == EVENT_ProposalVoided
               ? report_void(invocation, proposal, outcomes)
               : report_acts(invocation, proposal, outcomes);
}

/* All events of the bundle. */
static struct acts events_of(const struct proposal *proposal)
{
    union event_payload approval = proposal->payload;
    struct acts events = {0};

    *approvals_of(proposal->event.type, &approval) = approvals_bytes(&proposal->approvals);
    acts_add(&events, proposal->event.type, &approval);
    for (uint32_t i = 0; i < proposal->acts.n; i++) {
        const struct root_act act = acts_at(&proposal->acts, i);
        acts_add(&events, act.type, &act.payload);
    }
    return events;
}

/* ---- under an actor's key ---- */

static int submit_as_actor(const struct invocation *invocation, const struct proposal *proposal,
                           const struct acts *events)
{
    struct command_error error = {0};
    struct submitter submitter;
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;
    int code;

    if (submitter_prepare(&invocation->target, (struct session_terms){}, &submitter, &error) !=
        APM_OK) {
        if (submitter.session != nullptr && submitter.key == nullptr)
            command_hint(&error, ACTS_NO_ACTOR_HINT);
        return say_error(invocation, &error);
    }
    struct batch *batch = mem_new(1, sizeof(*batch));
    struct batches batches = {batch, 1};
    if (proposal->event.type == EVENT_RootActsApproved)
        MUST(span_to_text(proposal->payload.RootActsApproved.name, space, sizeof(space)));
    *batch =
        (struct batch){.events = mem_new(events->n, sizeof(*batch->events)), .n_events = events->n};
    for (uint32_t i = 0; i < events->n; i++)
        batch->events[i].event =
            apm2_event_of_record(space, events->events[i].data, events->events[i].size);
    if (submitter_run(&submitter, &batches, &(struct submit_totals){0}, &error) != APM_OK) {
        if (error.err == APM_ERR_DENIED)
            command_hint(&error, ACTS_NO_ACTOR_HINT);
        code = say_error(invocation, &error);
    } else if (batch->state != BATCH_FINAL) {
        code = submit_report_event(invocation, event_info(proposal->event.type)->name, &submitter,
                                   batch);
    } else {
        struct outcomes outcomes = {.height = batch->height};
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, outcomes.bundle.text);
        memcpy(outcomes.codes, batch->codes, events->n);
        code = report(invocation, proposal, &outcomes);
    }
    batches_release(&batches);
    return code;
}

/* ---- under the validator's key ---- */

static enum apm_err send_pieces(const struct target *target, struct span bytes,
                                struct hash_text *ret_bundle, struct command_error *error)
{
    char hex[2 * PIECE_BYTES + 1];
    enum apm_err err = APM_OK;
    uint32_t node = 0;

    for (size_t at = 0; at < bytes.size && err == APM_OK; at += PIECE_BYTES) {
        hex_encode(bytes.data + at, bytes.size - at < PIECE_BYTES ? bytes.size - at : PIECE_BYTES,
                   hex);
        json_t *args = json_pack("{s:s, s:I, s:I}", "events", hex, "offset", (json_int_t)at, "size",
                                 (json_int_t)bytes.size);
        json_t *body = nullptr;
        err =
            ask_page(target, &(struct request){nullptr, "replace_root", args}, &node, &body, error);
        (void)json_field_text(body, "bundle", ret_bundle->text, sizeof(ret_bundle->text));
        json_decref(args);
        json_decref(body);
    }
    return err;
}

static bool look_up(const struct target *target, uint32_t n_events, struct outcomes *outcomes)
{
    json_t *args = json_pack("{s:s}", "bundle", outcomes->bundle.text), *body = nullptr;
    bool is_known = ask(target, "event_get", args, &body, &(struct command_error){0}) == APM_OK;

    for (uint32_t i = 0; is_known && i < n_events; i++) {
        const json_t *event = json_array_get(json_object_get(body, "events"), i);
        is_known = outcome_named(log_text(json_text(event, "outcome")), &outcomes->codes[i]);
    }
    outcomes->height = json_u64(body, "height");
    json_decref(args);
    json_decref(body);
    return is_known;
}

static int submit_as_validator(const struct invocation *invocation, const struct proposal *proposal,
                               const struct acts *events)
{
    struct writer writer = writer_of(mem_new(PROPOSAL_FILE_BYTES_MAX, 1), PROPOSAL_FILE_BYTES_MAX);
    struct command_error error = {0};
    struct outcomes outcomes = {.height = 0};
    uint64_t timeout_ms = target_timeout(&invocation->target, OUTCOME_TIMEOUT_MS);

    for (uint32_t i = 0; i < events->n; i++)
        writer_bin(&writer, events->events[i]);
    enum apm_err err = send_pieces(&invocation->target, span_of(writer.out, writer.size),
                                   &outcomes.bundle, &error);
    free(writer.out);
    const uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
    while (err == APM_OK && !look_up(&invocation->target, events->n, &outcomes)) {
        clock_sleep_ms(PAUSE_MS);
        if (clock_mono_ms() <= deadline_ms)
            continue;
        err = command_fail(&error, APM_ERR_UNDECIDED,
                           "no outcome in time: the proposal may still take effect, and it is safe "
                           "to submit it again");
        command_hint(&error, "apm2 event get %s", outcomes.bundle.text);
    }
    return err == APM_OK ? report(invocation, proposal, &outcomes) : say_error(invocation, &error);
}

int acts_submit(const struct invocation *invocation, const struct proposal *proposal)
{
    struct command_error error = {0};
    struct cluster cluster;

    if (cluster_open(&invocation->target, &cluster, &error) != APM_OK)
        return say_error(invocation, &error);
    struct acts events = events_of(proposal);
    const int code = invocation->target.key != nullptr || cluster.nodes[0].run_dir[0] == 0
                         ? submit_as_actor(invocation, proposal, &events)
                         : submit_as_validator(invocation, proposal, &events);
    acts_release(&events);
    return code;
}
