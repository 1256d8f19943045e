#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/governance/decide.h"
#include "services/cli/ops/governance/new_card.h"
#include "services/cli/ops/governance/take_up.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/output/output_text.h"

struct rotation_plan {
    char id[ID_BYTES_MAX + 1];
    bool is_in_force; /* by an earlier run of this command, or approved since */
    json_t *payload;
};

/* The id, the address and the ports stay as they were. A node of another host has no settings here.
 */
static enum apm_err read_card(const struct invocation *invocation, const json_t *row,
                              struct card *ret_card, struct command_error *error)
{
    struct target there = invocation->target;
    struct command_error ignored = {0};
    struct conf *conf = nullptr;

    there.node = json_text(row, "id");
    const bool is_here = node_conf_read(&there, &conf, &ignored) == APM_OK &&
                         strcmp(conf_str(conf, SETTING_node), json_text(row, "id")) == 0;
    const struct card_wish wish = {.id = json_text(row, "id"),
                                   .address = json_text(row, "address"),
                                   .ports = validator_rows_ports(row),
                                   .conf = is_here ? conf : nullptr};
    const enum apm_err err =
        new_card_read(invocation->option[OPTION_key_file], &wish, ret_card, error);
    conf_destroy(&conf);
    return err;
}

static enum apm_err plan_rotation(const struct invocation *invocation, const json_t *rows,
                                  struct rotation_plan *plan, struct command_error *error)
{
    const json_t *row = nullptr;
    struct card card;
    enum apm_err err = validator_rows_find(rows, invocation->option[OPTION_id], &row, error);
    if (err != APM_OK)
        return err;
    err = read_card(invocation, row, &card, error);
    if (err != APM_OK)
        return err;
    (void)snprintf(plan->id, sizeof(plan->id), "%s", card.id);
    plan->is_in_force = strcmp(json_text(row, "instance"), hash_to_text(&card.instance).text) == 0;
    if (plan->is_in_force)
        return APM_OK;
    err = validator_rows_refuse_known(rows, &card, row, error);
    if (err == APM_OK)
        err = new_card_refuse_promised(&invocation->target, &card, error);
    if (err == APM_OK)
        err = new_card_save(invocation->option[OPTION_key_file], &card, error);
    if (err == APM_OK)
        plan->payload = json_pack("{s:o, s:s}", "card", new_card_json(&card), "replaces",
                                  json_text(row, "instance"));
    return err;
}

int cmd_consensus_rotate_key(const struct invocation *invocation)
{
    const char *key_file = invocation->option[OPTION_key_file];
    struct command_error error = {0};
    struct rotation_plan plan = {0};
    json_t *rows = nullptr;
    bool is_made;

    enum apm_err err = validator_rows_read(&invocation->target, &rows, &error);
    if (err == APM_OK)
        err = plan_rotation(invocation, rows, &plan, &error);
    json_decref(rows);
    if (err == APM_OK)
        err = (plan.is_in_force ? take_up_now : take_up_later)(
            &invocation->target,
            &(struct take_up){plan.id, key_file, has_option(invocation, OPTION_plain),
                              has_option(invocation, OPTION_force)},
            &error);
    if (err != APM_OK) {
        json_decref(plan.payload);
        return say_error(invocation, &error);
    }
    return plan.is_in_force
               ? 0
               : decide_propose(invocation, "ValidatorKeyRotated", plan.payload, &is_made);
}
