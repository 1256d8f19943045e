#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/key_text.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/log.h"
#include "common/pure/event/event.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/ops/submit/submit_event.h"
#include "services/cli/output/output_json.h"

static enum apm_err sign_consent(const struct invocation *invocation, struct grantee *grantee,
                                 struct command_error *error)
{
    const struct joint_name member = joint_name_of(log_text(invocation->option[OPTION_member]));
    const char *space = invocation->target.space;
    struct apm2_cluster *genesis = nullptr;
    struct apm2_error_detail why;
    struct error_detail detail = {""};
    struct cluster cluster;
    struct hash chain;

    if (!joint_name_is_set(&member))
        return command_fail(error, APM_ERR_USAGE, "--member: a name has " JOINT_NAME_RULE);
    if (!sign_pair_has_secret(&grantee->pair) && !key_file_is_ssh(invocation->args[0]))
        return command_fail(error, APM_ERR_USAGE,
                            "--member: a public key cannot sign; the key's owner runs this command "
                            "with the private key's file");
    if (cluster_open(&invocation->target, &cluster, error) != APM_OK)
        return error->err;
    if (!apm2_cluster_open(cluster.genesis, &genesis, &why))
        return command_fail_detail(error, &why);
    memcpy(chain.b, apm2_cluster_chain(genesis), sizeof(chain.b));
    apm2_cluster_close(&genesis);
    grantee->consent.member = member;
    const enum apm_err err =
        consent_give(&grantee->pair, &chain, space != nullptr ? space : NAMESPACE_KERNEL,
                     &grantee->consent, &detail);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

static void print(const struct invocation *invocation, const struct key *key,
                  const struct consent *consent)
{
    const bool consents = joint_name_is_set(&consent->member);
    char pem[PEM_SHORT_BYTES_MAX + CONSENT_TEXT_BYTES];
    const size_t size = key_text_write_public(key, pem);

    if (consents)
        consent_write(consent, pem + size);
    if (!say_is_json(invocation)) {
        (void)fputs(pem, stdout);
        return;
    }
    json_t *json =
        json_pack("{s:o, s:s, s:s*, s:o*}", "public_key", json_of_hex(key->b, sizeof(key->b)),
                  "pem", pem, "member", consents ? consent->member.text : nullptr, "consent",
                  consents ? json_of_hex(consent->signature.b, sizeof(struct sig)) : nullptr);
    output_json(json);
    json_decref(json);
}

int cmd_key_public(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct grantee grantee;

    if (invocation->target.space != nullptr && !has_option(invocation, OPTION_member))
        return say_usage(invocation, "--namespace has a meaning only with --member");
    enum apm_err err = actor_key_read_all(invocation->args[0], nullptr, &grantee, &error);
    if (err == APM_OK && has_option(invocation, OPTION_member))
        err = sign_consent(invocation, &grantee, &error);
    if (err == APM_OK)
        print(invocation, &grantee.pair.public_key, &grantee.consent);
    sign_pair_wipe(&grantee.pair);
    return say_error(invocation, &error);
}
