/* Another key, or another safety record, begins with the epoch that names it. */
#include "services/consensus/epochs/epochs.h"

#include <signal.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/log.h"

static bool is_validator(const struct members *members, const struct card *card)
{
    for (uint32_t i = 0; i < members->n; i++)
        if (card_is_of_member(card, &members->list[i]))
            return true;
    return false;
}

void next_keys_look(const struct epochs *epochs, const struct members *members)
{
    const char *key_file = conf_str(epochs->env->conf, SETTING_key_file);
    struct error_detail detail = {""};
    struct card next;
    enum apm_err err = keygen_next_card(key_file, &next, &detail);

    if (err == APM_ERR_NOT_FOUND || (err == APM_OK && !is_validator(members, &next)))
        return;
    if (err == APM_OK)
        err = keygen_take_up(key_file, &detail);
    if (err != APM_OK) {
        LOG_ERROR("next_keys_not_taken_up", F_ERR(err), F_STR("detail", detail.text));
        return;
    }
    LOG_INFO("next_keys_taken_up", F_STR("meaning", "starting anew with this node's next keys"));
    (void)raise(SIGTERM);
}

void next_keys_turn(struct epochs *epochs)
{
    if (!epochs->awaits_pin)
        return;
    const struct hash pinned = epoch_roster_instance(epochs);
    if (!hash_eq(&pinned, &epochs->record_instance))
        return;
    epochs->awaits_pin = false;
    LOG_INFO("record_pinned", F_STR("meaning", "starting anew, to sign with this safety record"));
    (void)raise(SIGTERM);
}
