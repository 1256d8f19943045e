/* Prints or writes the file that describes a namespace's members as they are. */
#include <stdlib.h>
#include <sys/stat.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/consortium/consortium_file_export.h"

#define TEXT_BYTES_MAX (SIZE_MAX / 8)

static void write_file(const char *path, struct span text, struct command_error *error)
{
    const enum apm_err err = file_create(path, text);

    if (err == APM_OK)
        (void)chmod(path, (mode_t)new_file_usual_mode());
    else
        (void)command_fail(error, err, "%s: %s", path,
                           err == APM_ERR_BAD_INPUT ? "the file exists; choose another name"
                                                    : file_write_err_text(err));
}

static void put_out(const struct invocation *invocation, json_t *document,
                    struct command_error *error)
{
    struct buf text;

    buf_init(&text, TEXT_BYTES_MAX);
    if (say_is_json(invocation)) {
        char *json = json_show(document, JSON_INDENT(2));
        buf_printf(&text, "%s\n", json);
        free(json);
    } else {
        consortium_file_yaml(document, &text);
    }
    if (has_option(invocation, OPTION_output))
        write_file(invocation->option[OPTION_output], buf_span(&text), error);
    else
        (void)fputs(buf_str(&text), stdout);
    buf_release(&text);
}

int cmd_namespace_export(const struct invocation *invocation)
{
    const char *space = invocation->n_args > 0 ? invocation->args[0] : NAMESPACE_KERNEL;
    struct command_error error = {0};
    struct snapshot snapshot;

    if (!card_id_is_valid(space))
        return say_usage(invocation, "NAME must be a namespace's name, such as kernel");
    if (snapshot_read(&invocation->target, space, SNAPSHOT_WITHOUT_LEASES, &snapshot, &error) ==
        APM_OK) {
        json_t *document = consortium_file_export(&snapshot);
        put_out(invocation, document, &error);
        json_decref(document);
    }
    snapshot_release(&snapshot);
    return say_error(invocation, &error);
}
