#include <stdio.h>
#include <string.h>

#include "common/pure/event/outcome.h"
#include "services/cli/front/object_write.h"
#include "services/cli/line/parse_value.h"

static int delete_prefix(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct deletion deletion = {.has_begun = false};
    struct write_terms terms;
    struct submitter submitter;

    if (write_terms_read(invocation, &terms, &error) == APM_OK &&
        submitter_open(&invocation->target, &submitter, &error) == APM_OK)
        error.err = submit_deletion(&submitter, parse_prefix(invocation), &deletion, &error);
    if (deletion.has_begun && say_is_json(invocation))
        (void)printf("{\"deleted\": %zu, \"listed\": %zu}\n", deletion.n_deleted,
                     deletion.n_listed);
    else if (deletion.has_begun)
        (void)printf("%zu of %zu objects deleted\n", deletion.n_deleted, deletion.n_listed);
    return object_write_end(invocation, &error);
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
