#include <stdio.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/proof/proof.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static enum apm_err read_genesis(const struct invocation *invocation, struct genesis **ret_genesis,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    enum apm_err err =
        genesis_read_as_client(invocation->option[OPTION_genesis], ret_genesis, &detail);

    return err == APM_OK ? APM_OK : command_fail(error, err, "%s", detail.text);
}

/* The file is not decoded here: a damaged one is a proof that is not valid, like any other. */
static enum apm_err read_proof(const char *path, struct buf *ret_text, struct command_error *error)
{
    bool is_stdin = strcmp(path, "-") == 0;
    enum apm_err err = APM_OK;

    if (is_stdin) {
        buf_init(ret_text, PROOF_FILE_BYTES_MAX + 1);
        err = file_read_on(STDIN_FILENO, PROOF_FILE_BYTES_MAX, ret_text);
    } else {
        err = file_read(path, PROOF_FILE_BYTES_MAX, ret_text);
    }
    if (err == APM_OK)
        return APM_OK;
    return command_fail(error, err, "%s: %s", is_stdin ? "standard input" : file_name_shown(path),
                        err == APM_ERR_TOO_LARGE ? "too large: no proof has more than 16 MiB"
                                                 : apm_err_text(err));
}

static int report(const struct invocation *invocation, json_t *result)
{
    bool is_valid = json_flag(result, "valid");

    if (say_is_json(invocation))
        output_json(result);
    else
        (void)printf("%s\n", json_text(result, "sentence"));
    json_decref(result);
    return is_valid ? 0 : apm_err_exit(APM_ERR_FAILED);
}

int cmd_proof_verify(const struct invocation *invocation)
{
    struct proof_demands demands = {.nonce = invocation->option[OPTION_nonce]};
    struct command_error error = {0};
    struct genesis *genesis = nullptr;
    struct buf text = {0};

    enum apm_err err = parse_u64(invocation, OPTION_min_epoch, (struct bounds){0, PROOF_NUMBER_MAX},
                                 &demands.min_epoch, &error);
    if (err == APM_OK)
        err = read_genesis(invocation, &genesis, &error);
    if (err == APM_OK)
        err = read_proof(invocation->args[0], &text, &error);
    int code = err == APM_OK ? report(invocation, proof_verify(buf_span(&text), genesis, &demands))
                             : say_error(invocation, &error);
    buf_release(&text);
    genesis_destroy(&genesis);
    return code;
}
