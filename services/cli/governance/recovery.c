#include "services/cli/governance/recovery.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/cert/recovery_expiry.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/lease/lease_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* ---- signatures ---- */

/* DENIED: no T0 key. Signing twice changes nothing. */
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

enum apm_err recovery_check_args(const struct invocation *invocation,
                                 struct command_error *ret_error)
{
    if (invocation->n_args > 0 && !has_option(invocation, OPTION_approve_with))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: unexpected; T0 keys follow --approve-with", invocation->args[0]);
    return APM_OK;
}

uint32_t recovery_keys_given(const struct invocation *invocation)
{
    uint32_t n = invocation->n_args;

    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        n += invocation->repeats[i].option == OPTION_approve_with;
    return n;
}

enum apm_err recovery_approve_with(const struct invocation *invocation, struct recovery_plan *plan,
                                   struct command_error *ret_error)
{
    enum apm_err err = recovery_check_args(invocation, ret_error);

    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++)
        if (invocation->repeats[i].option == OPTION_approve_with)
            err = sign_with(invocation->repeats[i].value, plan, ret_error);
    for (uint32_t i = 0; i < invocation->n_args && err == APM_OK; i++)
        err = sign_with(invocation->args[i], plan, ret_error);
    return err;
}

static uint32_t recovery_signatures(const struct recovery_plan *plan)
{
    return (uint32_t)__builtin_popcountll(plan->proof.recovery.signers);
}

/* ---- for people ---- */

static void print_members(const struct recovery_plan *plan)
{
    for (uint32_t i = 0; i < plan->proof.next.n; i++) {
        const struct card *card = &plan->cards[i];
        char key[2 * sizeof(struct key) + 1];
        hex_encode(plan->proof.next.list[i].key.b, sizeof(struct key), key);
        print_field(i == 0 ? "validators" : "", "%s%s%s, key %.16s", card->id,
                    card->address[0] != 0 ? " at " : "", card->address, key);
    }
}

static void print_losses(const struct recovery_summary *summary)
{
    char when[LEASE_TIME_BYTES];

    if (summary->left_out[0] != 0)
        print_wrapped("left out", summary->left_out);
    print_field("keeps", "leases: %llu, capabilities: %llu, namespaces: %llu",
                (unsigned long long)summary->leases, (unsigned long long)summary->capabilities,
                (unsigned long long)summary->namespaces);
    lease_time_text(summary->block_ms, when);
    print_field("loses", "everything committed after %s",
                summary->block_ms != 0 ? when : "genesis");
    print_wrapped("", "Later grants and renewals are forgotten, although their holders may still "
                      "run. Later releases, revocations and key rotations are undone.");
}

void recovery_describe(const struct recovery_plan *plan)
{
    const struct recovery *recovery = &plan->proof.recovery;
    const struct span text = recovery_text(recovery);
    uint64_t expires_at_ms = recovery_expires_at_ms(recovery);
    char reason[RECOVERY_REASON_MAX + 1], when[LEASE_TIME_BYTES];

    print_field("chain id", "%s", hash_to_text(&plan->chain).text);
    print_wrapped("change", "T0 recovers the cluster: only these validators go on");
    print_field("goes on from", "height %llu, block %s", (unsigned long long)recovery->height,
                hash_to_text(&recovery->block).text);
    print_members(plan);
    if (expires_at_ms != 0)
        print_losses(&plan->summary);
    (void)snprintf(reason, sizeof(reason), "%.*s", (int)text.size, (const char *)text.data);
    print_wrapped("reason", reason);
    lease_time_text(expires_at_ms, when);
    print_field("expires", "%s",
                expires_at_ms != 0 ? when : "no time is given, so nodes refuse it");
}

void recovery_report(const struct invocation *invocation, const struct recovery_plan *plan,
                     const char *file)
{
    uint32_t n = recovery_signatures(plan);

    if (say_is_json(invocation)) {
        json_t *json = recovery_json(plan);
        (void)json_object_set_new(json, "is_approved", json_boolean(n >= plan->t0.threshold));
        output_json(json);
        json_decref(json);
        return;
    }
    recovery_describe(plan);
    print_field("approvals", "%u of %u T0 keys", n, plan->t0.threshold);
    if (n < plan->t0.threshold)
        (void)fputs(
            advice("next, where a T0 key is:\n    apm2 governance sign %s --key PEM\n", file).text,
            stdout);
    (void)fputs(
        advice("%s on the host of one of these validators:\n    apm2 governance submit %s\n",
               n < plan->t0.threshold ? "then," : "next,", file)
            .text,
        stdout);
}

int recovery_show_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct recovery_plan *plan = nullptr;
    enum apm_err err = recovery_read(path, &plan, &detail);

    if (err != APM_OK) {
        (void)command_fail(&error, err, "%s", detail.text);
        return say_error(invocation, &error);
    }
    recovery_report(invocation, plan, path);
    free(plan);
    return 0;
}

int recovery_sign_file(const struct invocation *invocation, const char *path)
{
    const char *key_file = invocation->target.key;
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct recovery_plan *plan = nullptr;
    struct sign_pair pair;

    enum apm_err err = recovery_read(path, &plan, &detail);
    if (err == APM_OK && recovery_expires_at_ms(&plan->proof.recovery) <= clock_wall_ms())
        err = explain(&detail, APM_ERR_REJECTED,
                      "%s has expired: make another with `apm2 consensus recover --output FILE`",
                      path);
    if (err == APM_OK)
        err = key_file_read(key_file, &pair, &detail);
    if (err == APM_OK) {
        err = recovery_sign(plan, &pair, &detail);
        sign_pair_wipe(&pair);
    }
    if (err == APM_OK)
        err = recovery_write(plan, path, &detail);
    if (err == APM_OK)
        recovery_report(invocation, plan, path);
    else
        (void)command_fail(&error, err, "%s", detail.text);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
