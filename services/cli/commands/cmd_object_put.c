#include <unistd.h>

#include "common/platform/os/file.h"
#include "services/cli/front/object_write.h"
#include "services/cli/line/say.h"

/* A value is any bytes, so nothing is decoded. */
static enum apm_err read_value(const char *path, struct buf *ret_value, struct command_error *error)
{
    bool is_stdin = strcmp(path, "-") == 0;
    const char *source = is_stdin ? "standard input" : file_name_shown(path);
    enum apm_err err;

    if (is_stdin) {
        buf_init(ret_value, APM2_LARGE_VALUE_BYTES_MAX + 1);
        err = file_read_on(STDIN_FILENO, APM2_LARGE_VALUE_BYTES_MAX, ret_value);
    } else {
        err = file_read(path, APM2_LARGE_VALUE_BYTES_MAX, ret_value);
    }
    if (err != APM_ERR_TOO_LARGE)
        return err == APM_OK ? err : command_fail(error, err, "%s: %s", source, apm_err_text(err));
    (void)command_fail(error, err, "%s: a value may have %u bytes at most", source,
                       APM2_LARGE_VALUE_BYTES_MAX);
    command_hint(error, "store the data elsewhere, and its address or digest here");
    return err;
}

int cmd_object_put(const struct invocation *invocation)
{
    const char *typed = invocation->n_args > 1 ? invocation->args[1] : nullptr;
    const char *path = invocation->option[OPTION_file];
    struct apm2_change change = {.name = invocation->args[0]};
    struct command_error error = {0};
    struct buf value = {0};

    if ((typed != nullptr) == (path != nullptr))
        return say_usage(invocation, "give the value once: as VALUE, with --file FILE, or as - for "
                                     "standard input");
    if (typed != nullptr && strcmp(typed, "-") != 0) {
        change.value = typed;
        change.value_size = strlen(typed);
    } else if (read_value(path != nullptr ? path : typed, &value, &error) == APM_OK) {
        change.value = value.data;
        change.value_size = value.size;
    }
    int code =
        error.err == APM_OK ? object_write_one(invocation, change) : say_error(invocation, &error);
    buf_release(&value);
    return code;
}
