#include "common/pure/cert/cert.h"
#include "services/cli/governance/decide.h"
#include "services/cli/ops/governance/removal.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_text.h"

/* With three, each is needed for a quorum. */
static enum apm_err check_rest(const struct invocation *invocation, const json_t *rows,
                               const char *id, struct command_error *error)
{
    uint32_t n = (uint32_t)json_array_size(rows), left = n - 1;
    enum apm_err err = has_option(invocation, OPTION_force) ? removal_check_size(rows, id, error)
                                                            : removal_check(rows, id, error);

    if (err != APM_OK)
        return err;
    (void)fprintf(stderr,
                  "validators %u -> %u, of which %u -> %u may fail; a quorum takes %u -> %u\n", n,
                  left, faulty_max(n), faulty_max(left), quorum_size(n), quorum_size(left));
    return faulty_max(left) > 0
               ? APM_OK
               : confirm(invocation, "from then on no validator may fail, or nothing is decided",
                         error);
}

static enum apm_err refuse_self(const json_t *rows, const json_t *row, struct command_error *error)
{
    const json_t *other = json_array_get(rows, 0);

    if (!json_flag(row, "self"))
        return APM_OK;
    if (other == row)
        other = json_array_get(rows, 1);
    (void)command_fail(error, APM_ERR_USAGE, "%s was asked to remove itself: ask another node",
                       json_text(row, "id"));
    command_hint(error, "apm2 --node %s consensus remove-validator --id %s", json_text(other, "id"),
                 json_text(row, "id"));
    return APM_ERR_USAGE;
}

static json_t *removal_of(const json_t *row)
{
    return json_pack("{s:s, s:s}", "id", json_text(row, "id"), "replaces",
                     json_text(row, "instance"));
}

/* One that was approved and never came: the validators stay as they are. nullptr: no such one. */
static enum apm_err take_back(const struct target *target, const char *id, json_t **ret_payload,
                              struct command_error *error)
{
    json_t *rows = nullptr;
    enum apm_err err = validator_rows_read_candidates(target, &rows, error);
    const json_t *row = validator_rows_with_id(rows, id);

    if (row != nullptr)
        *ret_payload = removal_of(row);
    json_decref(rows);
    return err;
}

static enum apm_err remove_validator(const struct invocation *invocation, const char *id,
                                     json_t **ret_payload, struct command_error *error)
{
    const json_t *row = nullptr;
    json_t *rows = nullptr;

    enum apm_err err = validator_rows_read(&invocation->target, &rows, error);
    if (err == APM_OK)
        err = validator_rows_find(rows, id, &row, error);
    if (err == APM_OK)
        err = refuse_self(rows, row, error);
    if (err == APM_OK)
        err = check_rest(invocation, rows, id, error);
    if (err == APM_OK)
        *ret_payload = removal_of(row);
    json_decref(rows);
    return err;
}

int cmd_consensus_remove_validator(const struct invocation *invocation)
{
    struct command_error error = {0};
    const char *id = invocation->option[OPTION_id];
    json_t *payload = nullptr;
    bool is_made;

    enum apm_err err = take_back(&invocation->target, id, &payload, &error);
    if (err == APM_OK && payload == nullptr)
        err = remove_validator(invocation, id, &payload, &error);
    return err == APM_OK ? decide_propose(invocation, "ValidatorRemoved", payload, &is_made)
                         : say_error(invocation, &error);
}
