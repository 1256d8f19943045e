#include "common/platform/keys/genesis.h"
#include "common/platform/keys/kernel_schema.h"
#include "services/cli/dev/genesis_report.h"

/* What a node checks at its start. */
static enum apm_err check(const char *path, struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = NULL;
    enum apm_err err = genesis_read(path, &genesis, &detail);
    if (err == APM_OK)
        err = kernel_schema_check(genesis, &detail);
    genesis_destroy(&genesis);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

int cmd_consensus_genesis_verify(const struct invocation *invocation)
{
    const char *path = invocation->args[0];
    struct command_error error = {0};

    enum apm_err err = genesis_report(invocation, path, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    err = check(path, &error);
    if (err == APM_ERR_GENESIS)
        command_hint(&error, "apm2 help consensus genesis sign");
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
