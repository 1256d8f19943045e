#include "services/cli/front/object_write.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/text.h"
#include "common/pure/event/event.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"

static const struct bounds exit_codes = {0, 255};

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
    if (parse_u64(invocation, OPTION_conflict_exit_code, exit_codes, &(uint64_t){0}, ret_error) !=
        APM_OK)
        return ret_error->err;
    enum apm_err err =
        parse_u64(invocation, OPTION_if_revision, (struct bounds){0, EVENT_TIME_MAX_MS},
                  &terms.if_revision, ret_error);
    if (err == APM_OK)
        *ret_terms = terms;
    return err;
}

int object_write_end(const struct invocation *invocation, struct command_error *error)
{
    uint64_t code = 0;

    if (error->outcome == OUTCOME_REVISION_MISMATCH &&
        has_option(invocation, OPTION_conflict_exit_code) &&
        parse_u64(invocation, OPTION_conflict_exit_code, exit_codes, &code, error) == APM_OK)
        return (int)code;
    command_advise(error, ABOUT_LEASED_OBJECT, invocation->option[OPTION_lease]);
    return say_error(invocation, error);
}

void note_name_like_prefix(const struct invocation *invocation)
{
    const char *name = invocation->n_args == 1 ? invocation->args[0] : "";
    const size_t size = strlen(name);

    if (size > 0 && strchr("/*", name[size - 1]) != nullptr)
        tell_note("note: this names one object; for all below a prefix, use --prefix");
}

/* `name` is nullptr for a transaction. `done` ends the sentence. */
static void report(const struct invocation *invocation, const struct submitter *submitter,
                   const char *name, const char *done)
{
    const struct apm2_receipt *receipt = &submitter->receipt;
    const struct batch batch = {
        .state = BATCH_FINAL, .height = receipt->height, .expiry_height = receipt->expiry_height};
    char bundle[2 * APM2_HASH_BYTES + 1];

    hex_encode(receipt->bundle, APM2_HASH_BYTES, bundle);
    if (say_is_json(invocation)) {
        json_t *json = json_pack("{s:s*, s:I, s:s, s:s, s:I}", "name", name, "revision",
                                 (json_int_t)submitter->revision, "outcome", "APPLIED", "bundle",
                                 bundle, "height", (json_int_t)receipt->height);
        output_json(json);
        json_decref(json);
    } else {
        (void)printf("%s%s%s at revision %llu\n", name != nullptr ? name : "",
                     name != nullptr ? ": " : "", done, (unsigned long long)submitter->revision);
    }
    submit_tell_request(submitter, &batch);
}

static int run(const struct invocation *invocation, const struct apm2_transaction *transaction,
               struct write_terms *terms, const char *name, const char *done)
{
    struct command_error error = {0};
    struct submitter submitter;

    if (submitter_open(&invocation->target, &submitter, &error) == APM_OK &&
        write_terms_complete(&submitter, terms, &error) == APM_OK &&
        submit_change(&submitter, *transaction, &error) == APM_OK)
        report(invocation, &submitter, name, done);
    return object_write_end(invocation, &error);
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
    struct submitter submitter;
    struct write_terms terms = {0};

    if (write_terms_read(invocation, &terms, &error) == APM_OK &&
        submitter_open(&invocation->target, &submitter, &error) == APM_OK &&
        write_terms_complete(&submitter, &terms, &error) == APM_OK &&
        submit_step(&submitter, step, &terms, &error) == APM_OK)
        report(invocation, &submitter, step.name, step.event);
    return object_write_end(invocation, &error);
}
