#include "services/cli/ops/object/object_change.h"

#include <stdio.h>

#include "common/pure/base/text.h"
#include "common/pure/event/event.h"
#include "common/pure/object/object_fact.h"
#include "services/cli/ops/lease/grant_memory.h"

enum apm_err write_terms_complete(const struct submitter *submitter, struct write_terms *terms,
                                  struct command_error *error)
{
    const char *space = submitter->target.space;
    char id[GRANT_ID_BYTES];

    if (terms->lease == nullptr || terms->has_lease_id)
        return APM_OK;
    const struct grant_place place =
        grant_place_of(submitter, space != nullptr ? space : NAMESPACE_KERNEL, terms->lease);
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

static const char *first_name(const struct apm2_transaction *transaction)
{
    if (transaction->n_expectations > 0)
        return transaction->expectations[0].name;
    return transaction->n_changes > 0 ? transaction->changes[0].name : nullptr;
}

enum apm_err submit_change(struct submitter *submitter, struct apm2_transaction transaction,
                           struct command_error *ret_error)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    transaction.size = sizeof(transaction);
    transaction.space = submitter->target.space;
    transaction.timeout_ms = submitter->timeout_ms;
    transaction.request_id = submitter->target.request_id;
    (void)apm2_call_change(submitter->session->library, &transaction, &call, &why);
    enum apm_err err = submitter_await(submitter, call, &why, first_name(&transaction), ret_error);
    if (submitter->code == OUTCOME_NO_RIGHT)
        (void)command_reject(ret_error, OUTCOME_NO_RIGHT,
                             "the key needs the right object/write in %s, on a prefix "
                             "that covers every name in the write",
                             transaction.space != nullptr ? transaction.space : NAMESPACE_KERNEL);
    return err;
}

enum apm_err submit_step(struct submitter *submitter, struct apm2_step step,
                         const struct write_terms *terms, struct command_error *ret_error)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    step.size = sizeof(step);
    step.space = submitter->target.space;
    step.has_condition = terms->has_condition;
    step.if_revision = terms->if_revision;
    step.lease = terms->lease;
    step.lease_id = write_terms_lease_id(terms);
    step.timeout_ms = submitter->timeout_ms;
    step.request_id = submitter->target.request_id;
    (void)apm2_call_step(submitter->session->library, &step, &call, &why);
    return submitter_await(submitter, call, &why, step.name, ret_error);
}

/* ---- deleting a prefix ---- */

/* Each object is expected as it was listed, so nothing is deleted that the user has not seen
 * counted. */
static enum apm_err delete_some(struct submitter *submitter, const struct apm2_objects *objects,
                                size_t *n_deleted, struct command_error *error)
{
    struct apm2_expectation expectations[APM2_CHANGES_MAX];
    struct apm2_change changes[APM2_CHANGES_MAX];
    uint32_t n = 0;

    for (; n < APM2_CHANGES_MAX && *n_deleted + n < objects->n; n++) {
        const struct apm2_object *object = objects->list[*n_deleted + n];
        expectations[n] =
            (struct apm2_expectation){.name = object->name, .revision = object->revision};
        changes[n] = (struct apm2_change){.name = object->name, .is_delete = true};
    }
    const struct apm2_transaction transaction = {
        .expectations = expectations, .n_expectations = n, .changes = changes, .n_changes = n};
    enum apm_err err = submit_change(submitter, transaction, error);
    *n_deleted += err == APM_OK ? n : 0;
    return err;
}

/* All at one revision. Returns 0, and no error, if deleting in parts may still work. */
static size_t delete_at_once(struct submitter *submitter, const struct apm2_objects *objects,
                             struct command_error *error)
{
    char end[OBJECT_BOUND_MAX + 1];
    struct apm2_range_delete range = {.from = objects->list[0]->name, .to = end};
    const struct apm2_transaction transaction = {
        .ranges = &(struct apm2_range_expectation){range.from, end, objects->n, objects->revision},
        .n_ranges = 1,
        .range_deletes = &range,
        .n_range_deletes = 1};

    (void)snprintf(end, sizeof(end), "%s!", objects->list[objects->n - 1]->name);
    for (size_t i = 0; i < objects->n; i++)
        range.count_max += object_name_weight(strlen(objects->list[i]->name));
    if (range.count_max > APM2_RANGE_OBJECTS_MAX)
        return 0;
    if (submit_change(submitter, transaction, error) == APM_OK)
        return objects->n;
    if (submitter->code == OUTCOME_NO_RIGHT || submitter->code == OUTCOME_OBJECT_TYPED ||
        submitter->code == OUTCOME_REVISION_MISMATCH || error->err == APM_ERR_BAD_INPUT)
        *error = (struct command_error){0};
    return 0;
}

static void delete_all(struct submitter *submitter, const struct apm2_objects *objects,
                       size_t *n_deleted, struct command_error *error)
{
    if (objects->n > APM2_CHANGES_MAX)
        *n_deleted = delete_at_once(submitter, objects, error);
    while (error->err == APM_OK && *n_deleted < objects->n &&
           delete_some(submitter, objects, n_deleted, error) == APM_OK)
        if (tell_is_watched())
            tell_progress("%zu of %zu objects deleted", *n_deleted, objects->n);
    if (tell_is_watched())
        tell_progress("%s", "");
    command_advise(error, ABOUT_DELETION, nullptr);
}

enum apm_err submit_deletion(struct submitter *submitter, const char *prefix,
                             struct deletion *ret_deletion, struct command_error *ret_error)
{
    const struct apm2_selection selection = {.size = sizeof(selection),
                                             .space = submitter->target.space,
                                             .prefix = prefix,
                                             .omits_values = true,
                                             .timeout_ms = submitter->timeout_ms};
    struct apm2_objects *objects = nullptr;
    struct apm2_error_detail why;
    char what[80];

    if (!apm2_objects_list(submitter->session->library, &selection, &objects, &why))
        return command_fail_detail(ret_error, &why);
    (void)snprintf(what, sizeof(what), "this deletes %zu objects", objects->n);
    *ret_deletion = (struct deletion){
        objects->n == 0 || tell_and_confirm(what, ret_error) == APM_OK, .n_listed = objects->n};
    if (ret_deletion->has_begun)
        delete_all(submitter, objects, &ret_deletion->n_deleted, ret_error);
    apm2_objects_free(&objects);
    return ret_error->err;
}
