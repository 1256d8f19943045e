#include <stdio.h>

#include "common/platform/os/file.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/evidence_file.h"
#include "services/cli/output/output_text.h"

static enum apm_err deliver(const char *path, const struct buf *text, struct command_error *error)
{
    if (path == nullptr) {
        (void)fwrite(text->data, 1, text->size, stdout);
        return APM_OK;
    }
    enum apm_err err = file_create(path, buf_span(text));
    if (err != APM_OK)
        (void)command_fail(error, err, "%s: %s", path,
                           err == APM_ERR_BAD_INPUT ? "exists already" : apm_err_text(err));
    return err;
}

int cmd_consensus_byzantine_evidence_export(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *args = json_pack("{s:s}", "id", invocation->args[0]);
    json_t *body = nullptr;
    struct buf text;

    enum apm_err err =
        ask_service(&invocation->target,
                    &(struct request){"byzantine-monitor", "evidence_get", args}, &body, &error);
    json_decref(args);
    if (err != APM_OK)
        return say_error(invocation, &error);
    buf_init(&text, EVIDENCE_FILE_BYTES_MAX);
    err = evidence_add_epochs(&invocation->target, json_u64(body, "epoch"), body, &error);
    if (err == APM_OK && !evidence_file_write(body, &text))
        err = command_fail(&error, APM_ERR_CORRUPT, "the node's record is unreadable");
    if (err == APM_OK)
        err = deliver(invocation->option[OPTION_output], &text, &error);
    buf_release(&text);
    json_decref(body);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
