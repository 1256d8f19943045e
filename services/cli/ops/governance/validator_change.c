#include "services/cli/ops/governance/validator_change.h"

#include <arpa/inet.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/cert/cert.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/governance/card_signer.h"
#include "services/cli/ops/governance/removal.h"
#include "services/cli/ops/governance/survivors.h"
#include "services/cli/ops/governance/validator_rows.h"

/* ---- adding ---- */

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

static enum apm_err need_quorum(const struct target *target, const struct decide_terms *terms,
                                struct command_error *error)
{
    struct recovery_plan *prepared = nullptr;
    const enum apm_err err = survivors_need_quorum(target, &prepared, error);

    if (prepared != nullptr)
        decide_report(terms, &(struct decision){DECISION_NEEDS_RECOVERY, .file = PREPARED_FILE,
                                                .recovery = prepared});
    free(prepared);
    return err;
}

/* `replaced` is the row of the validator that gets the card, or nullptr for a new one. */
static enum apm_err check_unused(const struct target *target, const json_t *rows,
                                 const struct card *card, const json_t *replaced,
                                 struct command_error *error)
{
    const enum apm_err err = validator_rows_refuse_known(rows, card, replaced, error);

    return err == APM_OK ? new_card_refuse_promised(target, card, error) : err;
}

enum apm_err validator_change_add(const struct target *target, const struct decide_terms *terms,
                                  const char *key_file, const struct card_wish *wish,
                                  struct command_error *ret_error)
{
    struct card card;
    json_t *rows = nullptr;

    enum apm_err err = new_card_read(key_file, wish, &card, ret_error);
    if (err == APM_OK)
        err = refuse_wildcard(card.address, ret_error);
    if (err == APM_OK)
        err = validator_rows_read(target, &rows, ret_error);
    if (err == APM_OK)
        err = check_unused(target, rows, &card, nullptr, ret_error);
    json_decref(rows);
    if (err == APM_OK)
        err = new_card_save(key_file, &card, ret_error);
    if (err == APM_OK)
        err = need_quorum(target, terms, ret_error);
    return err == APM_OK
               ? decide_propose(target, terms, "ValidatorAdded",
                                json_pack("{s:o}", "card", new_card_json(&card)), ret_error)
               : err;
}

/* ---- removing ---- */

/* With three, each is needed for a quorum. */
static enum apm_err check_rest(bool is_forced, const json_t *rows, const char *id,
                               struct command_error *error)
{
    uint32_t n = (uint32_t)json_array_size(rows), left = n - 1;
    enum apm_err err =
        is_forced ? removal_check_size(rows, id, error) : removal_check(rows, id, error);

    if (err != APM_OK)
        return err;
    tell_warning("validators %u -> %u, of which %u -> %u may fail; a quorum takes %u -> %u", n,
                 left, faulty_max(n), faulty_max(left), quorum_size(n), quorum_size(left));
    return faulty_max(left) > 0
               ? APM_OK
               : tell_and_confirm("from then on no validator may fail, or nothing is decided",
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

enum apm_err validator_change_remove(const struct target *target, const struct decide_terms *terms,
                                     const char *id, struct command_error *ret_error)
{
    json_t *candidates = nullptr, *rows = nullptr;
    enum apm_err err = validator_rows_read_candidates(target, &candidates, ret_error);
    /* Without a candidate that never came, the validators stay as they are. */
    const json_t *row = validator_rows_with_id(candidates, id);

    if (err == APM_OK && row == nullptr &&
        (validator_rows_read(target, &rows, ret_error) != APM_OK ||
         validator_rows_find(rows, id, &row, ret_error) != APM_OK ||
         refuse_self(rows, row, ret_error) != APM_OK ||
         check_rest(terms->is_forced, rows, id, ret_error) != APM_OK))
        err = ret_error->err;
    if (err == APM_OK)
        err = decide_propose(target, terms, "ValidatorRemoved", removal_of(row), ret_error);
    json_decref(candidates);
    json_decref(rows);
    return err;
}

/* ---- another key, or another safety record ---- */

/* By an earlier run of the command, or by approvals since then. */
static bool is_in_force(const json_t *row, const struct card *card)
{
    return strcmp(json_text(row, "instance"), hash_to_text(&card->instance).text) == 0;
}

static json_t *replacement_of(const json_t *row, const struct card *card)
{
    return json_pack("{s:o, s:s}", "card", new_card_json(card), "replaces",
                     json_text(row, "instance"));
}

/* The id, the address and the ports stay as they were. A node of another host has no settings here.
 */
static enum apm_err read_card(const struct target *target, const json_t *row, const char *key_file,
                              struct card *ret_card, struct command_error *error)
{
    struct target there = *target;
    struct command_error ignored = {0};
    struct conf *conf = nullptr;

    there.node = json_text(row, "id");
    const bool is_here = node_conf_read(&there, &conf, &ignored) == APM_OK &&
                         strcmp(conf_str(conf, SETTING_node), json_text(row, "id")) == 0;
    const struct card_wish wish = {.id = json_text(row, "id"),
                                   .address = json_text(row, "address"),
                                   .ports = validator_rows_ports(row),
                                   .conf = is_here ? conf : nullptr};
    const enum apm_err err = new_card_read(key_file, &wish, ret_card, error);
    conf_destroy(&conf);
    return err;
}

static enum apm_err rotate(const struct target *target, const struct decide_terms *terms,
                           const json_t *rows, struct take_up files, struct command_error *error)
{
    const json_t *row = nullptr;
    struct card card;

    if (validator_rows_find(rows, files.id, &row, error) != APM_OK ||
        read_card(target, row, files.key_file, &card, error) != APM_OK)
        return error->err;
    files.id = card.id;
    if (is_in_force(row, &card))
        return take_up_now(target, &files, error);
    if (check_unused(target, rows, &card, row, error) != APM_OK ||
        new_card_save(files.key_file, &card, error) != APM_OK ||
        take_up_later(target, &files, error) != APM_OK)
        return error->err;
    return decide_propose(target, terms, "ValidatorKeyRotated", replacement_of(row, &card), error);
}

enum apm_err validator_change_rotate(const struct target *target, const struct decide_terms *terms,
                                     const struct take_up *files, struct command_error *ret_error)
{
    json_t *rows = nullptr;
    enum apm_err err = validator_rows_read(target, &rows, ret_error);

    if (err == APM_OK)
        err = rotate(target, terms, rows, *files, ret_error);
    json_decref(rows);
    return err;
}

/* The new record waits beside the old one. The node takes it up once the change is in force. */
static enum apm_err make_record(struct target there, const char *id, struct card *ret_card,
                                struct command_error *error)
{
    struct conf *conf = nullptr;

    there.node = id;
    enum apm_err err = node_conf_read(&there, &conf, error);
    if (err == APM_OK)
        err = card_signer_renew(conf, ret_card, error);
    conf_destroy(&conf);
    return err;
}

enum apm_err validator_change_reinstate(const struct target *target,
                                        const struct decide_terms *terms, const char *id,
                                        struct command_error *ret_error)
{
    const json_t *row = nullptr;
    json_t *rows = nullptr;
    struct card card;

    enum apm_err err = validator_rows_read(target, &rows, ret_error);
    if (err == APM_OK)
        err = validator_rows_find(rows, id, &row, ret_error);
    if (err == APM_OK)
        err = make_record(*target, json_text(row, "id"), &card, ret_error);
    if (err == APM_OK)
        err = is_in_force(row, &card)
                  ? take_up_now(target, &(struct take_up){.id = card.id}, ret_error)
                  : decide_propose(target, terms, "ValidatorReinstated", replacement_of(row, &card),
                                   ret_error);
    json_decref(rows);
    return err;
}
