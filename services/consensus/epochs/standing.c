/* What the author of a recovery needs to know of each node that is to be in it. Anybody may ask. */
#include "services/consensus/epochs/epochs.h"

#include "common/platform/json/json_field.h"
#include "common/platform/service/port_plan.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/query/query.h"

/* Would it sign in a new epoch that names its card? */
static bool can_sign(const struct epochs *epochs)
{
    return hash_eq(&epochs->record_instance, &epochs->roster->card.instance) &&
           (!epochs->driver->view.is_observing || epochs->awaits_pin);
}

static uint64_t highest_epoch(const struct epochs *epochs)
{
    uint64_t proven = epochs->newest->members.set.epoch;
    uint64_t kept = epochs->n_proofs > 0 ? epochs->proofs[epochs->n_proofs - 1].epoch : 0;

    return kept > proven ? kept : proven;
}

enum apm_err query_standing(const struct epochs *epochs, struct query_args *, struct buf *ret_body)
{
    const struct tip *tip = &epochs->driver->view.committed;
    const struct kept_proof *recovery = recovery_last(epochs);
    const struct card *card = &epochs->roster->card;

    if (query_finds_it_loading(epochs->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    const struct conf *conf = epochs->env->conf;
    const bool has_moved = !card_address_eq(conf_str(conf, SETTING_address), card->address) ||
                           !card_ports_eq(port_plan_advertised(conf), card_ports_of(card));
    return admin_body(json_pack("{s:o, s:o, s:b, s:b, s:I, s:o, s:I, s:I, s:I}", "chain_id",
                                json_of_hex(epochs->roster->genesis->chain.b, sizeof(struct hash)),
                                "card", card_to_json(card), "can_sign", can_sign(epochs),
                                "has_moved", has_moved, "height", (json_int_t)tip->height, "block",
                                json_of_hex(tip->block.b, sizeof(tip->block)), "highest_epoch",
                                (json_int_t)highest_epoch(epochs), "recovered_epoch",
                                (json_int_t)(recovery != nullptr ? recovery->epoch : 0),
                                "rules_known", (json_int_t)rules_known),
                      ret_body);
}
