#include "services/cli/ops/governance/recovery.h"

#include <stdlib.h>

#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/clock.h"
#include "common/pure/cert/recovery_expiry.h"
#include "services/cli/ops/keys/key_file.h"

static enum apm_err recovery_sign(struct recovery_plan *plan, const struct sign_pair *pair,
                                  struct error_detail *ret_detail)
{
    struct recovery *recovery = &plan->proof.recovery;
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_recovery(&plan->chain, recovery, statement);
    uint32_t i = 0;

    while (i < plan->t0.n && !key_eq(&plan->t0.keys[i], &pair->public_key))
        i++;
    if (i == plan->t0.n)
        return explain(ret_detail, APM_ERR_DENIED, "not a T0 key of this cluster");
    const enum apm_err err =
        sign_pair_sign(pair, span_of(statement, size), &recovery->sigs[i], ret_detail);
    if (err == APM_OK)
        recovery->signers |= UINT64_C(1) << i;
    return err;
}

static enum apm_err sign_with(const char *file, struct recovery_plan *plan,
                              struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;
    enum apm_err err = key_file_read(file, &pair, &detail);

    if (err == APM_OK) {
        err = recovery_sign(plan, &pair, &detail);
        sign_pair_wipe(&pair);
    }
    return err == APM_OK ? err : command_fail(error, err, "%s: %s", file, detail.text);
}

enum apm_err recovery_sign_with(struct recovery_plan *plan, struct word_list key_files,
                                struct command_error *ret_error)
{
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < key_files.n && err == APM_OK; i++)
        err = sign_with(key_files.list[i], plan, ret_error);
    return err;
}

enum apm_err recovery_sign_file(const char *path, const char *key_file,
                                struct recovery_plan **ret_plan, struct command_error *ret_error)
{
    struct recovery_plan *plan = nullptr;
    enum apm_err err = recovery_plan_read(path, &plan, ret_error);

    if (err == APM_OK && recovery_expires_at_ms(&plan->proof.recovery) <= clock_wall_ms()) {
        err = command_fail(ret_error, APM_ERR_REJECTED, "%s has expired: make another", path);
        command_hint(ret_error, "apm2 consensus recover --output FILE");
    }
    if (err == APM_OK)
        err = sign_with(key_file, plan, ret_error);
    if (err == APM_OK)
        err = recovery_plan_write(plan, path, ret_error);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        free(plan);
    return err;
}
