#include "services/cli/ops/governance/move.h"

#include <stdlib.h>

#include "common/platform/keys/membership.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/port_plan.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/cluster/peer_name.h"
#include "services/cli/ops/governance/ask_inviter.h"
#include "services/cli/ops/governance/new_card.h"
#include "services/cli/ops/governance/take_up.h"
#include "services/cli/ops/governance/validator_rows.h"

/* A start, the visits of the others, and the node's first signatures. */
constexpr unsigned AWAIT_MS = 15000;
constexpr unsigned PAUSE_MS = 500;

struct move {
    struct cluster cluster;
    struct cluster_node node;
    struct conf *conf;
    struct membership_view known; /* as the node knew them last */
    struct token others[VALIDATORS_MAX];
    uint32_t n_others;
    struct card card;
};

static const struct card *find_card(const struct move *move, const char *id)
{
    const struct membership *members = &move->known.members;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (members->cards[i].id[0] != 0 && strcmp(members->cards[i].id, id) == 0)
            return &members->cards[i];
    return nullptr;
}

/* ---- what is given ---- */

static enum apm_err open_node(const struct target *target, struct move *move,
                              struct command_error *error)
{
    struct genesis *genesis = nullptr;
    enum apm_err err = cluster_open(target, &move->cluster, error);

    if (err == APM_OK)
        err = node_conf_open(target, &move->node, &move->conf, error);
    if (err == APM_OK)
        err = node_conf_genesis(move->conf, &genesis, error);
    if (err == APM_OK)
        membership_follow(move->node.run_dir, genesis, &move->known);
    genesis_destroy(&genesis);
    return err;
}

/* "n3=10.0.0.7", or with its client port "n3=10.0.0.7:30096" */
static enum apm_err read_other(struct move *move, const char *text, struct command_error *error)
{
    const char *host = strchr(text, '=');
    struct token *other = &move->others[move->n_others];
    char id[ID_BYTES_MAX + 1] = "";
    struct peer_address at;

    if (host != nullptr && (size_t)(host - text) < sizeof(id))
        memcpy(id, text, (size_t)(host - text));
    if (id[0] == 0 || !peer_address_parse(host + 1, &at) || !card_address_is_valid(at.host))
        return command_fail(error, APM_ERR_USAGE,
                            "%s: say who has moved, and where to, as in n3=10.0.0.7", text);
    const struct card *card = find_card(move, id);
    if (card == nullptr || strcmp(id, move->node.name) == 0)
        return command_fail(error, APM_ERR_USAGE, "%s: %s is no other validator", text, id);
    *other = (struct token){.client_port = at.port != 0 ? (uint16_t)at.port : card->client_port,
                            .curve = card->services[CARD_CONSENSUS].curve};
    (void)snprintf(other->id, sizeof(other->id), "%s", id);
    (void)snprintf(other->address, sizeof(other->address), "%s", at.host);
    move->n_others++;
    return APM_OK;
}

/* ---- the card ---- */

static enum apm_err refuse_taken(const struct move *move, struct command_error *error)
{
    const struct membership *members = &move->known.members;

    for (uint32_t i = 0; i < members->n; i++) {
        const struct card *other = &members->cards[i];
        if (strcmp(other->id, move->card.id) == 0 ||
            !card_address_eq(other->address, move->card.address) ||
            !card_ports_overlap(card_ports_of(other), card_ports_of(&move->card)))
            continue;
        (void)command_fail(error, APM_ERR_USAGE, "%s is the address of %s", other->address,
                           other->id);
        command_hint(error, "put the address of %s into %s, or advertise other ports there",
                     move->card.id, move->node.config);
        return error->err;
    }
    return APM_OK;
}

/* The node's own key is enough: who it is stays as it was. Whatever address its own card has, the
 * others may have a later one, signed on another machine. */
static enum apm_err sign(struct move *move, struct command_error *error)
{
    const char *key_file = conf_str(move->conf, SETTING_key_file);
    const struct card none = {.moved_ms = 0}, *held = find_card(move, move->node.name);
    const struct card_wish wish = {
        .address = conf_str(move->conf, SETTING_address),
        .ports = port_plan_advertised(move->conf),
        .held = held != nullptr ? held : &none,
        .conf = move->conf,
    };

    enum apm_err err = new_card_read(key_file, &wish, &move->card, error);
    if (err == APM_OK)
        err = refuse_taken(move, error);
    return err == APM_OK ? new_card_save(key_file, &move->card, error) : err;
}

/* ---- the others ---- */

/* It then visits this node, which so learns the other one's new address, too. */
static enum apm_err tell(const struct move *move, const struct token *other,
                         struct command_error *error)
{
    json_t *args = json_pack("{s:o}", "card", new_card_json(&move->card)), *answer = nullptr;
    struct error_detail local = {""};
    enum apm_err err = ask_host(other, "epochs", args, &answer, &local);

    json_decref(args);
    json_decref(answer);
    if (err == APM_OK)
        return err;
    if (local.text[0] != 0)
        return command_fail(error, err, "%s", local.text);
    (void)command_fail(error, err, "%s does not answer at %s, port %u", other->id, other->address,
                       other->client_port);
    command_hint(error,
                 "type this again once it runs there; give a new client port as in ID=HOST:PORT");
    return err;
}

static void await(const struct move *move)
{
    uint64_t end_ms = clock_mono_ms() + AWAIT_MS;

    while (!take_up_is_done(&move->node)) {
        if (clock_mono_ms() >= end_ms) {
            tell_warning("%s does not take part yet, and `apm2 consensus status` says why. If "
                         "other validators have moved, too, say where one of them is:\n"
                         "    apm2 consensus change-address ID=HOST",
                         move->card.id);
            return;
        }
        clock_sleep_ms(PAUSE_MS);
    }
}

/* A node shows its card only to validators that it does not hear. Those that still reach it at its
 * old address, as after a change of name, would go on giving that address to clients. */
static void tell_all(const struct target *target, const struct move *move)
{
    struct command_error ignored = {0};
    json_t *rows = nullptr;

    if (validator_rows_read(target, &rows, &ignored) != APM_OK)
        return;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const struct card *card = find_card(move, json_text(row, "id"));
        if (card == nullptr || json_flag(row, "self"))
            continue;
        struct token other = {.client_port = validator_rows_ports(row).clients,
                              .curve = card->services[CARD_CONSENSUS].curve};
        (void)snprintf(other.address, sizeof(other.address), "%s", json_text(row, "address"));
        if (tell(move, &other, &ignored) != APM_OK)
            tell_warning(
                "%s was not told. If the old address stays alive, repeat this once %s runs",
                card->id, card->id);
    }
    json_decref(rows);
}

enum apm_err move_card_only(const struct target *target, struct card *ret_card,
                            struct command_error *ret_error)
{
    struct conf *conf = nullptr;
    enum apm_err err = node_conf_read(target, &conf, ret_error);

    if (err != APM_OK)
        return err;
    const char *key_file = conf_str(conf, SETTING_key_file);
    const struct card_wish wish = {.address = conf_str(conf, SETTING_address),
                                   .ports = port_plan_advertised(conf),
                                   .conf = conf};
    err = new_card_read(key_file, &wish, ret_card, ret_error);
    if (err == APM_OK)
        err = new_card_save(key_file, ret_card, ret_error);
    conf_destroy(&conf);
    return err;
}

enum apm_err move_node(const struct target *target, struct word_list others,
                       void (*has_moved)(const struct card *card), struct command_error *ret_error)
{
    struct move *move = mem_new(1, sizeof(*move));

    enum apm_err err = open_node(target, move, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < others.n; i++)
        err = read_other(move, others.list[i], ret_error);
    if (err == APM_OK)
        err = sign(move, ret_error);
    if (err == APM_OK)
        err = take_up_restart(&move->cluster, move->node.name, ret_error);
    if (err == APM_OK)
        has_moved(&move->card);
    for (uint32_t i = 0; err == APM_OK && i < move->n_others; i++)
        err = tell(move, &move->others[i], ret_error);
    if (err == APM_OK) {
        await(move);
        tell_all(target, move);
    }
    conf_destroy(&move->conf);
    free(move);
    return err;
}
