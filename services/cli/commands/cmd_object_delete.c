#include <stdio.h>
#include <string.h>

#include "services/cli/line/confirm.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/object/object_write.h"
#include "common/pure/object/object_fact.h"
#include "common/pure/event/outcome.h"

/* Each object is expected as it was listed, so nothing is deleted that the user has not seen
 * counted. */
static enum apm_err delete_some(struct object_writer *writer, const struct apm2_objects *objects,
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
    enum apm_err err = object_writer_change(writer, transaction, error);
    *n_deleted += err == APM_OK ? n : 0;
    return err;
}

/* All at one revision. Returns 0, and no error, if deleting in parts may still work. */
static size_t delete_at_once(struct object_writer *writer, const struct apm2_objects *objects,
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
    if (object_writer_change(writer, transaction, error) == APM_OK)
        return objects->n;
    if (writer->code == OUTCOME_UNKNOWN_TYPE || writer->code == OUTCOME_NO_RIGHT ||
        writer->code == OUTCOME_OBJECT_TYPED || writer->has_conflict ||
        error->err == APM_ERR_BAD_INPUT) {
        *error = (struct command_error){0};
        writer->has_conflict = false;
    }
    return 0;
}

static void delete_all(struct object_writer *writer, const struct apm2_objects *objects,
                       struct command_error *error)
{
    size_t n_deleted = 0;
    char what[80];

    (void)snprintf(what, sizeof(what), "this deletes %zu objects", objects->n);
    if (objects->n > 0 && confirm(writer->invocation, what, error) != APM_OK)
        return;
    if (objects->n > APM2_CHANGES_MAX)
        n_deleted = delete_at_once(writer, objects, error);
    while (error->err == APM_OK && n_deleted < objects->n &&
           delete_some(writer, objects, &n_deleted, error) == APM_OK)
        if (tell_is_watched())
            tell_progress("%zu of %zu objects deleted", n_deleted, objects->n);
    if (tell_is_watched())
        tell_progress("%s", "");
    if (say_is_json(writer->invocation))
        (void)printf("{\"deleted\": %zu, \"listed\": %zu}\n", n_deleted, objects->n);
    else
        (void)printf("%zu of %zu objects deleted\n", n_deleted, objects->n);
    if (writer->has_conflict)
        command_hint(error, "an object has changed since it was listed; repeat the command");
}

static int delete_prefix(const struct invocation *invocation)
{
    struct apm2_selection selection = {.size = sizeof(selection),
                                       .space = invocation->target.space,
                                       .prefix = parse_prefix(invocation),
                                       .omits_values = true};
    struct apm2_objects *objects = nullptr;
    struct command_error error = {0};
    struct apm2_error_detail why;
    struct object_writer writer;

    if (object_writer_open(invocation, &writer, &error) != APM_OK)
        return object_writer_close(&writer, &error);
    selection.timeout_ms = writer.submit.plan.timeout_ms;
    if (apm2_objects_list(writer.session, &selection, &objects, &why))
        delete_all(&writer, objects, &error);
    else
        (void)command_fail_detail(&error, &why);
    apm2_objects_free(&objects);
    return object_writer_close(&writer, &error);
}

int cmd_object_delete(const struct invocation *invocation)
{
    struct command_error error = {0};

    if (parse_check_no_pattern(invocation, &error) != APM_OK)
        return say_error(invocation, &error);
    if (invocation->n_args + has_option(invocation, OPTION_prefix) +
            has_option(invocation, OPTION_all) !=
        1)
        return say_usage(invocation, "name either an object, or a prefix with --prefix, or --all");
    note_name_like_prefix(invocation);
    if (invocation->n_args == 1)
        return object_write_one(
            invocation, (struct apm2_change){.name = invocation->args[0], .is_delete = true});
    if (has_option(invocation, OPTION_if_revision) || invocation->target.request_id != nullptr)
        return say_usage(invocation, "--if-revision and --request-id go with one object, not with "
                                     "--prefix or --all");
    return delete_prefix(invocation);
}
