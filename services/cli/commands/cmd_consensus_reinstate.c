#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/governance/card_signer.h"
#include "services/cli/governance/decide.h"
#include "services/cli/ops/governance/new_card.h"
#include "services/cli/ops/governance/take_up.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/output/output_text.h"

/* The new record waits beside the old one, where the node takes it up once the change is in force.
 */
static enum apm_err make_record(const struct target *given, const char *id, struct card *ret_card,
                                struct command_error *error)
{
    struct target target = *given;
    struct conf *conf = nullptr;

    target.node = id;
    enum apm_err err = node_conf_read(&target, &conf, error);
    if (err != APM_OK)
        return err;
    err = card_signer_renew(conf, ret_card, error);
    conf_destroy(&conf);
    return err;
}

int cmd_consensus_reinstate(const struct invocation *invocation)
{
    struct command_error error = {0};
    const json_t *row = nullptr;
    json_t *rows = nullptr;
    struct card card;
    bool is_made = false;
    int code = 0;

    enum apm_err err = validator_rows_read(&invocation->target, &rows, &error);
    if (err == APM_OK)
        err = validator_rows_find(rows, invocation->option[OPTION_id], &row, &error);
    if (err == APM_OK)
        err = make_record(&invocation->target, json_text(row, "id"), &card, &error);
    if (err == APM_OK)
        is_made = strcmp(json_text(row, "instance"), hash_to_text(&card.instance).text) == 0;
    if (err == APM_OK && is_made)
        err = take_up_now(&invocation->target, &(struct take_up){.id = card.id}, &error);
    else if (err == APM_OK)
        code = decide_propose(invocation, "ValidatorReinstated",
                              json_pack("{s:o, s:s}", "card", new_card_json(&card), "replaces",
                                        json_text(row, "instance")),
                              &is_made);
    json_decref(rows);
    return err == APM_OK ? code : say_error(invocation, &error);
}
