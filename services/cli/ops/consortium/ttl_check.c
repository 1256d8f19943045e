/* Checks a grant with --lease-ttl-max against the namespace's capabilities before it is submitted,
 * and builds the amendment that sets the limit. */
#include "services/cli/ops/consortium/ttl_check.h"

#include "common/platform/json/json_field.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/capability_terms.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/consortium/snapshot.h"

/* True if the new capability could be granted from this one. It must have all the requested rights.
 * If the payload names a parent in `from`, it must be that one; otherwise it must allow granting
 * and cover the prefix, if one is requested. */
static bool may_be_parent(const struct snapshot_capability *capability, const json_t *grant)
{
    const char *from = json_text(grant, "from"), *prefix = json_text(grant, "resource_prefix");
    const json_t *rights = json_object_get(grant, "rights");
    bool is_fit = from[0] != 0
                      ? text_eq(capability->id, from)
                      : terms_allow(&capability->terms, "capability/grant") &&
                            (prefix[0] == 0 || prefix_covers(capability->terms.prefix, prefix));

    for (size_t i = 0; is_fit && i < json_array_size(rights); i++)
        is_fit = terms_allow(&capability->terms, json_string_value(json_array_get(rights, i)));
    return is_fit;
}

/* Refuses the request if the amendment would be rejected, because the signer lacks the right to
 * amend or the limit exceeds that of every possible parent. If no capability of the signer could be
 * the parent, the check passes: the validators then reject the grant itself, and say why. */
static enum apm_err check_signer(const struct snapshot *snapshot, const uint8_t *signer,
                                 const json_t *grant, uint64_t limit_ms,
                                 struct command_error *error)
{
    uint64_t longest_ms = 0; /* the highest ttl that a possible parent allows; 0: no parent */
    bool may_revoke = false;

    for (const struct snapshot_capability *capability = snapshot->capabilities;
         capability < snapshot->capabilities + snapshot->n_capabilities; capability++) {
        if (!capability->is_live ||
            memcmp(capability->subject.b, signer, sizeof(capability->subject.b)) != 0)
            continue;
        may_revoke |= terms_allow(&capability->terms, "capability/revoke");
        if (may_be_parent(capability, grant))
            longest_ms = max_u64(longest_ms,
                                 capability_terms_longest_ms(capability->terms.lease_ttl_max_ms));
    }
    if (longest_ms != 0 && !may_revoke) {
        (void)command_reject(error, OUTCOME_NO_RIGHT,
                             "--lease-ttl-max needs the right capability/revoke, as an "
                             "amendment does");
        command_hint(error, "leave the option out; the new capability inherits its parent's limit");
    } else if (longest_ms != 0 && limit_ms > longest_ms) {
        (void)command_reject(error, OUTCOME_CAPABILITY_NOT_SUBSET,
                             "the parent allows leases of at most %s",
                             duration_exactly(longest_ms).text);
        command_hint(error, "give a shorter --lease-ttl-max, or leave it out to inherit that one");
    }
    return error->err;
}

/* Refuses an id that a live capability has, because the grant would fail and the amendment would
 * change that capability. If it has the same limit already, it passes, so that a request can be
 * repeated. */
static enum apm_err check_id_is_free(const struct snapshot *snapshot, const char *id,
                                     uint64_t limit_ms, struct command_error *error)
{
    const struct snapshot_capability *present = snapshot_find(snapshot, id);

    if (present != nullptr && present->is_live && present->terms.lease_ttl_max_ms != limit_ms) {
        (void)command_reject(error, OUTCOME_CAPABILITY_EXISTS, "%s",
                             outcome_text(OUTCOME_CAPABILITY_EXISTS));
        command_hint(error, "choose another id, or: apm2 capability amend %s --lease-ttl-max %s",
                     id, duration_exactly(limit_ms).text);
    }
    return error->err;
}

enum apm_err ttl_check_grant(const struct submitter *signer, uint64_t limit_ms, const json_t *grant,
                             json_t **ret_amendment, struct command_error *ret_error)
{
    const struct target *target = &signer->target;
    const char *space = target->space;
    const char *id = json_text(grant, "capability_id");
    struct snapshot snapshot = {0};

    if (snapshot_read(target, space != nullptr ? space : NAMESPACE_KERNEL, SNAPSHOT_CAPABILITIES,
                      &snapshot, ret_error) == APM_OK &&
        check_id_is_free(&snapshot, id, limit_ms, ret_error) == APM_OK &&
        check_signer(&snapshot, apm2_key_public(signer->key), grant, limit_ms, ret_error) == APM_OK)
        *ret_amendment =
            json_pack("{s:s, s:I}", "capability_id", id, "lease_ttl_max_ms", (json_int_t)limit_ms);
    snapshot_release(&snapshot);
    return ret_error->err;
}
