#include "services/cli/ops/governance/approved.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/past_changes.h"
#include "services/cli/ops/submit/submit_event.h"

constexpr unsigned OUTCOME_TIMEOUT_MS = 30000;
constexpr unsigned PAUSE_MS = 50;
/* In hex, a piece has to fit the arguments of one query. */
#define PIECE_BYTES (24u * KIB)
#define PLAN_AGAIN "`apm2 namespace plan FILE` shows what is left to do"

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

bool acts_had_ended(enum event_type type, uint8_t code)
{
    return type == EVENT_CapabilityRevoked &&
           (code == OUTCOME_CAPABILITY_REVOKED || code == OUTCOME_CAPABILITY_EXPIRED);
}

static enum apm_err refuse(const struct proposal *proposal, uint8_t code,
                           struct command_error *error)
{
    if (proposal->event.type != EVENT_ProposalVoided)
        return acts_refuse(proposal, code, error);
    return command_reject(error, code, "the void of %.12s: %s",
                          hash_to_text(&proposal->payload.ProposalVoided.proposal).text,
                          outcome_text(code));
}

/* The approval was applied, but each act has its own outcome. */
static enum apm_err conclude(const struct decide_terms *terms, const struct decision *decision,
                             struct command_error *error)
{
    const struct proposal *proposal = decision->proposal;
    const uint8_t *codes = decision->codes;
    uint32_t n_failed = 0;

    decide_report(terms, decision);
    for (uint32_t i = 1; i <= proposal->acts.n; i++)
        if (codes[i] != OUTCOME_APPLIED &&
            !acts_had_ended(acts_at(&proposal->acts, i - 1).type, codes[i]))
            (void)command_reject(
                error, codes[i],
                "%u of %u acts were rejected, and the others are in force; act %u: %s", ++n_failed,
                proposal->acts.n, i, outcome_text(codes[i]));
    if (n_failed == 0)
        return APM_OK;
    command_hint(error, PLAN_AGAIN);
    return error->err = APM_ERR_REJECTED; /* whatever the last act's outcome is */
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

static enum apm_err send_acts(const struct submitter *submitter, const struct proposal *proposal,
                              struct batch *batch, struct command_error *error)
{
    struct acts events = events_of(proposal);
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;

    if (proposal->event.type == EVENT_RootActsApproved)
        MUST(span_to_text(proposal->payload.RootActsApproved.name, space, sizeof(space)));
    *batch =
        (struct batch){.events = mem_new(events.n, sizeof(*batch->events)), .n_events = events.n};
    for (uint32_t i = 0; i < events.n; i++)
        batch->events[i].event =
            apm2_event_of_record(space, events.events[i].data, events.events[i].size);
    const enum apm_err err =
        submitter_run(submitter, &(struct batches){batch, 1}, &(struct submit_totals){0}, error);
    if (err == APM_ERR_DENIED)
        command_hint(error, ACTS_NO_ACTOR_HINT);
    acts_release(&events);
    return err;
}

static enum apm_err submit_as_actor(const struct target *target, struct decision *decision,
                                    struct command_error *error)
{
    const struct proposal *proposal = decision->proposal;
    const char *type = event_info(proposal->event.type)->name;
    const bool has_acts = approved_needs_no_actor(proposal);
    struct submitter submitter;

    if (submitter_prepare(target, (struct session_terms){}, &submitter, error) != APM_OK) {
        if (has_acts && submitter.session != nullptr && submitter.key == nullptr)
            command_hint(error, ACTS_NO_ACTOR_HINT);
        return error->err;
    }
    struct batch *batch = mem_new(1, sizeof(*batch));
    enum apm_err err =
        has_acts ? send_acts(&submitter, proposal, batch, error)
                 : submit_events(&submitter,
                                 json_pack("[o]", submit_event_json(target, type,
                                                                    proposal_payload(proposal))),
                                 batch, error);
    if (err == APM_OK && (!has_acts || batch->state != BATCH_FINAL))
        err = batch_explain(&submitter, type, batch, (struct rejection){0}, error);
    if (err == APM_OK) {
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, decision->id.text);
        decision->height = batch->height;
        decision->expiry_height = batch->expiry_height;
        memcpy(decision->codes, batch->codes, batch->n_events);
    }
    batches_release(&(struct batches){batch, 1});
    return err;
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

static bool look_up(const struct target *target, uint32_t n_events, struct decision *decision)
{
    json_t *args = json_pack("{s:s}", "bundle", decision->id.text), *body = nullptr;
    bool is_known = ask(target, "event_get", args, &body, &(struct command_error){0}) == APM_OK;

    for (uint32_t i = 0; is_known && i < n_events; i++) {
        const json_t *event = json_array_get(json_object_get(body, "events"), i);
        is_known = outcome_named(log_text(json_text(event, "outcome")), &decision->codes[i]);
    }
    decision->height = json_u64(body, "height");
    json_decref(args);
    json_decref(body);
    return is_known;
}

static enum apm_err submit_as_validator(const struct target *target, struct decision *decision,
                                        struct command_error *error)
{
    struct writer writer = writer_of(mem_new(PROPOSAL_FILE_BYTES_MAX, 1), PROPOSAL_FILE_BYTES_MAX);
    struct acts events = events_of(decision->proposal);

    for (uint32_t i = 0; i < events.n; i++)
        writer_bin(&writer, events.events[i]);
    enum apm_err err = send_pieces(target, span_of(writer.out, writer.size), &decision->id, error);
    free(writer.out);
    const uint64_t deadline_ms = clock_mono_ms() + target_timeout(target, OUTCOME_TIMEOUT_MS);
    while (err == APM_OK && !look_up(target, events.n, decision)) {
        clock_sleep_ms(PAUSE_MS);
        if (clock_mono_ms() <= deadline_ms)
            continue;
        err = command_fail(error, APM_ERR_UNDECIDED,
                           "no outcome in time: the proposal may still take effect, and it is safe "
                           "to submit it again");
        command_hint(error, "apm2 event get %s", decision->id.text);
    }
    acts_release(&events);
    return err;
}

enum apm_err approved_submit(const struct target *target, const struct decide_terms *terms,
                             const struct proposal *proposal, struct command_error *ret_error)
{
    struct decision decision = {DECISION_APPLIED, .proposal = proposal};
    struct cluster cluster;

    if (cluster_open(target, &cluster, ret_error) != APM_OK)
        return ret_error->err;
    const bool is_by_validator = approved_needs_no_actor(proposal) && target->key == nullptr &&
                                 cluster.nodes[0].run_dir[0] != 0;
    const enum apm_err err =
        (is_by_validator ? submit_as_validator : submit_as_actor)(target, &decision, ret_error);
    if (err == APM_OK && decision.codes[0] == OUTCOME_APPLIED)
        return conclude(terms, &decision, ret_error);
    if (err == APM_OK)
        (void)refuse(proposal, decision.codes[0], ret_error);
    return ret_error->outcome != OUTCOME_APPLIED ? past_changes_explain(target, proposal, ret_error)
                                                 : ret_error->err;
}
