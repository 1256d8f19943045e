#include <arpa/inet.h>
#include <stdlib.h>

#include "services/cli/governance/decide.h"
#include "services/cli/ops/governance/new_card.h"
#include "services/cli/governance/recovery_report.h"
#include "services/cli/ops/governance/survivors.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/line/say.h"

/* A node may listen there, but whoever calls it reaches its own host. */
static enum apm_err refuse_wildcard(const char *address, struct command_error *error)
{
    struct in_addr v4;
    struct in6_addr v6;
    bool is_wildcard = (inet_aton(address, &v4) != 0 && v4.s_addr == INADDR_ANY) ||
                       (inet_pton(AF_INET6, address, &v6) == 1 && IN6_IS_ADDR_UNSPECIFIED(&v6));

    return is_wildcard ? command_fail(error, APM_ERR_USAGE,
                                      "%s is no host's address: give --address with the one at "
                                      "which the others reach the new validator",
                                      address)
                       : APM_OK;
}

int cmd_consensus_add_validator(const struct invocation *invocation)
{
    struct command_error error = {0};
    const struct card_wish wish = {.id = invocation->option[OPTION_id],
                                   .address = invocation->option[OPTION_address]};
    struct recovery_plan *prepared = nullptr;
    struct card card;
    json_t *rows = nullptr;
    bool is_made;

    enum apm_err err = new_card_read(invocation->option[OPTION_key_file], &wish, &card, &error);
    if (err == APM_OK)
        err = refuse_wildcard(card.address, &error);
    if (err == APM_OK)
        err = validator_rows_read(&invocation->target, &rows, &error);
    if (err == APM_OK)
        err = validator_rows_refuse_known(rows, &card, nullptr, &error);
    if (err == APM_OK)
        err = new_card_refuse_promised(&invocation->target, &card, &error);
    if (err == APM_OK)
        err = new_card_save(invocation->option[OPTION_key_file], &card, &error);
    if (err == APM_OK)
        err = survivors_need_quorum(&invocation->target, &prepared, &error);
    if (prepared != nullptr)
        recovery_report(invocation, prepared, PREPARED_FILE);
    free(prepared);
    json_decref(rows);
    if (err != APM_OK)
        return say_error(invocation, &error);
    return decide_propose(invocation, "ValidatorAdded",
                          json_pack("{s:o}", "card", new_card_json(&card)), &is_made);
}
