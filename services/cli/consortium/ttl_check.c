#include "services/cli/consortium/ttl_check.h"

#include "common/platform/json/json_field.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/capability_terms.h"
#include "common/pure/event/outcome.h"
#include "services/cli/consortium/snapshot.h"

/* Does it allow all that the grant asks for? A root in the list of an operator has no parent. */
static bool may_be_parent(const struct held *held, const json_t *grant)
{
    const char *from = json_text(grant, "from"), *prefix = json_text(grant, "resource_prefix");
    const json_t *rights = json_object_get(grant, "rights");
    bool is_fit = from[0] != 0 ? text_eq(held->id, from)
                               : terms_allow(&held->terms, "capability/grant") &&
                                     (prefix[0] == 0 || prefix_covers(held->terms.prefix, prefix));

    for (size_t i = 0; is_fit && i < json_array_size(rights); i++)
        is_fit = terms_allow(&held->terms, json_string_value(json_array_get(rights, i)));
    return is_fit;
}

/* If no capability of the signer could be the parent, the grant's own outcome says why. */
static enum apm_err check_signer(const struct snapshot *snapshot, const uint8_t *signer,
                                 const json_t *grant, uint64_t limit_ms,
                                 struct command_error *error)
{
    uint64_t longest_ms = 0;
    bool may_revoke = false;

    for (const struct held *held = snapshot->held; held < snapshot->held + snapshot->n_held;
         held++) {
        if (!held->is_live || memcmp(held->subject.b, signer, sizeof(held->subject.b)) != 0)
            continue;
        may_revoke |= terms_allow(&held->terms, "capability/revoke");
        if (may_be_parent(held, grant))
            longest_ms =
                max_u64(longest_ms, capability_terms_longest_ms(held->terms.lease_ttl_max_ms));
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

/* The same limit again changes nothing, so a request can be repeated. */
static enum apm_err check_cluster(const struct snapshot *snapshot, const char *id,
                                  uint64_t limit_ms, struct command_error *error)
{
    const struct held *present = snapshot_find(snapshot, id);

    if (present != nullptr && present->is_live && present->terms.lease_ttl_max_ms != limit_ms) {
        (void)command_reject(error, OUTCOME_CAPABILITY_EXISTS, "%s",
                             outcome_text(OUTCOME_CAPABILITY_EXISTS));
        command_hint(error, "choose another id, or: apm2 capability amend %s --lease-ttl-max %s",
                     id, duration_exactly(limit_ms).text);
    }
    return error->err;
}

enum apm_err ttl_check_grant(const struct target *target, uint64_t limit_ms, const uint8_t *signer,
                             const json_t *grant, json_t **ret_amendment,
                             struct command_error *ret_error)
{
    const char *space = target->space;
    const char *id = json_text(grant, "capability_id");
    struct snapshot snapshot = {0};

    if (snapshot_read(target, space != nullptr ? space : NAMESPACE_KERNEL, SNAPSHOT_CAPABILITIES,
                      &snapshot, ret_error) == APM_OK &&
        check_cluster(&snapshot, id, limit_ms, ret_error) == APM_OK &&
        check_signer(&snapshot, signer, grant, limit_ms, ret_error) == APM_OK)
        *ret_amendment =
            json_pack("{s:s, s:I}", "capability_id", id, "lease_ttl_max_ms", (json_int_t)limit_ms);
    snapshot_release(&snapshot);
    return ret_error->err;
}
