#include "services/cli/ops/submit/grantee.h"

#include "common/platform/json/json_field.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/reading.h"

static struct hash chain_of(const struct grantor *grantor)
{
    struct hash chain;

    memcpy(chain.b, apm2_cluster_chain(grantor->submitter->chain), sizeof(chain.b));
    return chain;
}

/* One validator's word would not do: it could name its own member, and collect the consent. */
struct joint_name grantor_find_member(const struct grantor *grantor, const char *key)
{
    struct target of_all_nodes = grantor->submitter->target;
    char own[ACTOR_KEY_TEXT];

    of_all_nodes.node = nullptr;
    of_all_nodes.trusts_node = false;
    of_all_nodes.needs_confirmation = true;
    hex_encode(apm2_key_public(grantor->submitter->key), sizeof(struct key), own);
    json_t *args =
        json_pack("{s:s, s:s}", "namespace", grantor->space, "key", key != nullptr ? key : own);
    json_t *answer = read_answer(&of_all_nodes, "key_member", args, nullptr);
    const struct joint_name member = joint_name_of(log_text(json_text(answer, "member")));

    json_decref(answer);
    return member;
}

bool grantee_sign_consent(struct grantee *grantee, const struct grantor *grantor)
{
    if (!sign_pair_has_secret(&grantee->pair))
        return false;
    const struct joint_name member = grantor_find_member(grantor, nullptr);
    const struct hash chain = chain_of(grantor);

    if (!joint_name_is_set(&member))
        return false;
    grantee->consent = consent_sign(&grantee->pair, &chain, grantor->space, &member);
    return true;
}

const char *grantee_add_consent(const struct grantee *grantee, const struct grantor *grantor,
                                json_t *payload)
{
    const struct consent *consent = &grantee->consent;
    const struct hash chain = chain_of(grantor);

    if (!consent_is_for(consent, &grantee->pair.public_key, &chain, grantor->space))
        return json_object_get(payload, "from") != nullptr ? "CapabilityDelegated"
                                                           : "CapabilityGranted";
    (void)json_object_set_new(payload, "member", json_string(consent->member.text));
    (void)json_object_set_new(payload, "consent",
                              json_of_hex(consent->signature.b, sizeof(consent->signature.b)));
    return "KeyEnrolled";
}

static enum apm_err submit_once(const struct grantee *grantee, const struct grantor *grantor,
                                json_t *payload, struct batches *batches,
                                struct command_error *error)
{
    const char *type = grantee_add_consent(grantee, grantor, payload);
    json_t *events = json_pack("[{s:s, s:s, s:O}]", "type", type, "namespace", grantor->space,
                               "payload", payload);

    if (grantor->amendment != nullptr)
        (void)json_array_append_new(
            events, json_pack("{s:s, s:s, s:O}", "type", "CapabilityAmended", "namespace",
                              grantor->space, "payload", grantor->amendment));
    batches_release(batches);
    *batches = (struct batches){mem_new(1, sizeof(struct batch)), 1};
    return submit_events(grantor->submitter, events, batches->list, error);
}

enum apm_err grantee_submit(struct grantee *grantee, const struct grantor *grantor, json_t *payload,
                            struct batches *batches, struct command_error *ret_error)
{
    /* A rejected first attempt would use up the request id. */
    const bool has_one_attempt = grantor->submitter->target.request_id != nullptr;

    if (has_one_attempt)
        (void)grantee_sign_consent(grantee, grantor);
    const enum apm_err err = submit_once(grantee, grantor, payload, batches, ret_error);
    if (err != APM_OK || has_one_attempt ||
        !batch_has_outcome(batches->list, OUTCOME_KEY_NO_CONSENT) ||
        !grantee_sign_consent(grantee, grantor))
        return err;
    return submit_once(grantee, grantor, payload, batches, ret_error);
}
