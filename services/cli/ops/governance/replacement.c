#include "services/cli/ops/governance/replacement.h"

#include "common/platform/governance/change.h"
#include "common/platform/keys/keygen.h"
#include "services/cli/ops/cluster/node_conf.h"

bool replacement_card(const struct proposal *proposal, struct card *ret_card)
{
    return change_kind_of(proposal)->validator == CHANGE_VALIDATOR_REPLACED &&
           proposal_card(proposal, ret_card) == APM_OK;
}

/* nullptr: no validator has this id. */
static const struct key *key_in_force(const struct electors *electors, const char *id)
{
    for (uint32_t i = 0; i < electors->n_validators; i++)
        if (strcmp(electors->ids[i], id) == 0)
            return &electors->validators[i];
    return nullptr;
}

bool replacement_is_accepted(const struct proposal *proposal)
{
    struct card card;

    if (!replacement_card(proposal, &card))
        return false;
    const struct key *key = key_in_force(&proposal->electors, card.id);
    return key != nullptr && proposal_is_signed_by(proposal, key);
}

bool replacement_is_staged(const struct target *target, const struct proposal *proposal)
{
    struct target there = *target;
    struct command_error ignored = {0};
    struct error_detail detail;
    struct conf *conf = nullptr;
    struct card card, waiting;

    if (!replacement_card(proposal, &card))
        return false;
    there.node = card.id;
    if (node_conf_read(&there, &conf, &ignored) != APM_OK)
        return false;
    enum apm_err err = keygen_next_card(conf_str(conf, SETTING_key_file), &waiting, &detail);
    conf_destroy(&conf);
    return err == APM_OK && key_eq(&waiting.key, &card.key) &&
           hash_eq(&waiting.instance, &card.instance);
}

enum apm_err replacement_check_signer(const struct target *target, const struct proposal *proposal,
                                      const struct key *signer, struct command_error *ret_error)
{
    struct card card;

    if (!replacement_card(proposal, &card))
        return APM_OK;
    const struct key *key = key_in_force(&proposal->electors, card.id);
    if (key == nullptr || !key_eq(key, signer) || replacement_is_staged(target, proposal))
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_REJECTED,
                       "this gives the place of %s to a card whose files are not found beside its "
                       "own. If you did not make that card, approve nothing and warn the others",
                       card.id);
    command_hint(ret_error,
                 "if you did, type as root on the host of %s: apm2 consensus %-s, and "
                 "approve again",
                 card.id,
                 proposal->event.type == EVENT_ValidatorKeyRotated ? "rotate-key --key-file PEM"
                                                                   : "reinstate");
    return APM_ERR_REJECTED;
}
