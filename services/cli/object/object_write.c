#include "services/cli/object/object_write.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/text.h"
#include "services/cli/lease/grant_memory.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/submit/rejected_write.h"
#include "common/pure/event/refusal.h"

enum apm_err write_terms_read(const struct invocation *invocation, struct write_terms *ret_terms,
                              struct command_error *ret_error)
{
    const char *id = invocation->option[OPTION_lease_id];
    struct write_terms terms = {.has_condition = has_option(invocation, OPTION_if_revision),
                                .lease = invocation->option[OPTION_lease],
                                .has_lease_id = id != nullptr};

    if (id != nullptr && terms.lease == nullptr)
        return command_fail(ret_error, APM_ERR_USAGE, "--lease-id goes with --lease RESOURCE");
    if (id != nullptr && !text_hex_read(id, sizeof(terms.lease_id), terms.lease_id))
        return command_fail(ret_error, APM_ERR_USAGE, "--lease-id: must be 64 hex digits");
    enum apm_err err =
        parse_u64(invocation, OPTION_if_revision, (struct bounds){0, EVENT_TIME_MAX_MS},
                  &terms.if_revision, ret_error);
    if (err == APM_OK)
        *ret_terms = terms;
    return err;
}

/* ---- the session ---- */

enum apm_err object_writer_open(const struct invocation *invocation, struct object_writer *writer,
                                struct command_error *ret_error)
{
    *writer = (struct object_writer){.invocation = invocation};
    enum apm_err err = parse_u64(invocation, OPTION_conflict_exit_code, (struct bounds){0, 255},
                                 &writer->conflict_exit_code, ret_error);
    if (err == APM_OK)
        err = submit_session_open(&invocation->target, &writer->submit, ret_error);
    if (err != APM_OK)
        return err;
    return submitter_open(&writer->submit.plan, &writer->session, ret_error);
}

int object_writer_close(struct object_writer *writer, const struct command_error *error)
{
    if (writer->has_conflict && has_option(writer->invocation, OPTION_conflict_exit_code))
        return (int)writer->conflict_exit_code;
    return say_error(writer->invocation, error);
}

/* ---- failures ---- */

void note_name_like_prefix(const struct invocation *invocation)
{
    const char *name = invocation->n_args == 1 ? invocation->args[0] : "";
    const size_t size = strlen(name);

    if (size > 0 && strchr("/*", name[size - 1]) != nullptr && !say_is_json(invocation))
        (void)fputs("apm2: note: this names one object; for all below a prefix, use --prefix\n",
                    stderr);
}

static enum apm_err explain_failure(struct object_writer *writer,
                                    const struct apm2_error_detail *why, const char *name,
                                    struct command_error *error)
{
    const struct invocation *invocation = writer->invocation;
    char bundle[2 * APM2_HASH_BYTES + 1];
    uint8_t code = 0;

    if (!outcome_named(span_of(why->error, strlen(why->error)), &code)) {
        hex_encode(writer->receipt.bundle, APM2_HASH_BYTES, bundle);
        if (command_fail_detail(error, why) == APM_ERR_UNDECIDED && writer->receipt.sent_us != 0)
            command_hint(error, "apm2 event get %s", bundle);
        return error->err;
    }
    writer->code = code;
    writer->has_conflict = code == OUTCOME_REVISION_MISMATCH;
    const struct rejected_write write = {.rejection = {code, ABOUT_OBJECT, name},
                                         .text = why->text,
                                         .type = EVENT_ObjectsChanged,
                                         .space = invocation->target.space,
                                         .target = &invocation->target,
                                         .actor = apm2_key_public(writer->submit.plan.key)};
    (void)rejected_write_report(&write, error);
    command_advise(error, ABOUT_LEASED_OBJECT, invocation->option[OPTION_lease]);
    return error->err;
}

/* Closes the call, which is nullptr if it could not be started; `why` then says why. */
static enum apm_err await(struct object_writer *writer, struct apm2_call *call,
                          struct apm2_error_detail *why, const char *name,
                          struct command_error *error)
{
    bool is_applied =
        call != nullptr && apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, why);

    writer->code = OUTCOME_APPLIED;
    if (call != nullptr) {
        apm2_call_receipt(call, &writer->receipt);
        writer->revision = apm2_call_revision(call);
    }
    apm2_call_close(&call);
    return is_applied ? APM_OK : explain_failure(writer, why, name, error);
}

/* ---- writes ---- */

static const char *first_name(const struct apm2_transaction *transaction)
{
    if (transaction->n_expectations > 0)
        return transaction->expectations[0].name;
    return transaction->n_changes > 0 ? transaction->changes[0].name : nullptr;
}

enum apm_err object_writer_change(struct object_writer *writer, struct apm2_transaction transaction,
                                  struct command_error *ret_error)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    transaction.size = sizeof(transaction);
    transaction.space = writer->invocation->target.space;
    transaction.timeout_ms = writer->submit.plan.timeout_ms;
    transaction.request_id = writer->submit.plan.request_id;
    (void)apm2_call_change(writer->session, &transaction, &call, &why);
    enum apm_err err = await(writer, call, &why, first_name(&transaction), ret_error);
    if (writer->code == OUTCOME_NO_RIGHT)
        (void)command_reject(ret_error, OUTCOME_NO_RIGHT,
                             "the key needs the right object/write in %s, on a prefix "
                             "that covers every name in the write",
                             transaction.space != nullptr ? transaction.space : NAMESPACE_KERNEL);
    return err;
}

enum apm_err object_writer_event(struct object_writer *writer, const char *type, json_t *payload,
                                 struct command_error *ret_error)
{
    json_t *event = submit_event_json(&writer->invocation->target, type, payload);
    char *text = json_dumps(event, JSON_COMPACT);
    const struct apm2_event_options options = {
        .size = sizeof(options), .json = text, .timeout_ms = writer->submit.plan.timeout_ms};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    (void)apm2_call_event(writer->session, &options, &call, &why);
    free(text);
    json_decref(event);
    return await(writer, call, &why, nullptr, ret_error);
}

/* `name` is nullptr for a transaction. `done` ends the sentence. */
static void report(const struct object_writer *writer, const char *name, const char *done)
{
    const struct apm2_receipt *receipt = &writer->receipt;
    const struct batch batch = {
        .state = BATCH_FINAL, .height = receipt->height, .expiry_height = receipt->expiry_height};
    char bundle[2 * APM2_HASH_BYTES + 1];

    hex_encode(receipt->bundle, APM2_HASH_BYTES, bundle);
    if (say_is_json(writer->invocation)) {
        json_t *json = json_pack("{s:s*, s:I, s:s, s:s, s:I}", "name", name, "revision",
                                 (json_int_t)writer->revision, "outcome", "APPLIED", "bundle",
                                 bundle, "height", (json_int_t)receipt->height);
        output_json(json);
        json_decref(json);
    } else {
        (void)printf("%s%s%s at revision %llu\n", name != nullptr ? name : "",
                     name != nullptr ? ": " : "", done, (unsigned long long)writer->revision);
    }
    submit_say_request(writer->invocation, &writer->submit, &batch);
}

/* Without --lease-id, --lease means the caller's own grant: the lease in force may be a
 * successor's by now. */
static enum apm_err find_own_grant(const struct object_writer *writer, struct write_terms *terms,
                                   struct command_error *error)
{
    const char *space = writer->invocation->target.space;
    char id[GRANT_ID_BYTES];

    if (terms->lease == nullptr || terms->has_lease_id)
        return APM_OK;
    const struct grant_place place = grant_place_of(
        &writer->submit.plan, space != nullptr ? space : NAMESPACE_KERNEL, terms->lease);
    const enum grant_match match = grant_find(&place, nullptr, id);
    if (match == GRANT_UNCLEAR)
        return grant_fail_unclear(&place, "--lease-id", error);
    if (match == GRANT_FOUND && text_hex_read(id, sizeof(terms->lease_id), terms->lease_id))
        return APM_OK;
    (void)command_reject(error, OUTCOME_LEASE_LOST,
                         "neither `lease hold` nor this user's `lease issue` has given "
                         "this command a lease on \"%s\"; name the grant with --lease-id",
                         terms->lease);
    command_advise(error, ABOUT_LEASED_OBJECT, terms->lease);
    return error->err;
}

static int run(const struct invocation *invocation, const struct apm2_transaction *transaction,
               struct write_terms *terms, const char *name, const char *done)
{
    struct command_error error = {0};
    struct object_writer writer;

    if (object_writer_open(invocation, &writer, &error) == APM_OK &&
        find_own_grant(&writer, terms, &error) == APM_OK &&
        object_writer_change(&writer, *transaction, &error) == APM_OK)
        report(&writer, name, done);
    return object_writer_close(&writer, &error);
}

int object_write_transaction(const struct invocation *invocation,
                             const struct apm2_transaction *transaction, struct write_terms *terms)
{
    return run(invocation, transaction, terms, nullptr, "changed");
}

int object_write_one(const struct invocation *invocation, struct apm2_change change)
{
    struct command_error error = {0};
    struct write_terms terms = {0};

    if (write_terms_read(invocation, &terms, &error) != APM_OK)
        return say_error(invocation, &error);
    change.lease = terms.lease;
    change.lease_id = write_terms_lease_id(&terms);
    const struct apm2_expectation expectation = {.name = change.name,
                                                 .revision = terms.if_revision};
    const struct apm2_transaction transaction = {.expectations = &expectation,
                                                 .n_expectations = terms.has_condition,
                                                 .changes = &change,
                                                 .n_changes = 1};
    return run(invocation, &transaction, &terms, change.name,
               change.is_delete ? "deleted" : "stored");
}

int object_write_step(const struct invocation *invocation, struct apm2_step step)
{
    struct command_error error = {0};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;
    struct object_writer writer;
    struct write_terms terms = {0};

    if (write_terms_read(invocation, &terms, &error) != APM_OK)
        return say_error(invocation, &error);
    if (object_writer_open(invocation, &writer, &error) != APM_OK ||
        find_own_grant(&writer, &terms, &error) != APM_OK)
        return object_writer_close(&writer, &error);
    step.size = sizeof(step);
    step.space = invocation->target.space;
    step.has_condition = terms.has_condition;
    step.if_revision = terms.if_revision;
    step.lease = terms.lease;
    step.lease_id = write_terms_lease_id(&terms);
    step.timeout_ms = writer.submit.plan.timeout_ms;
    step.request_id = writer.submit.plan.request_id;
    (void)apm2_call_step(writer.session, &step, &call, &why);
    if (await(&writer, call, &why, step.name, &error) == APM_OK)
        report(&writer, step.name, step.event);
    return object_writer_close(&writer, &error);
}
