#include "services/cli/ops/governance/standing.h"

#include "common/platform/json/json_field.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/net/endpoint.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/governance/ask_inviter.h"
#include "services/cli/ops/governance/card_signer.h"

constexpr unsigned ASK_MS = 3000;
constexpr int LISTENS_MS = 1000;

/* Consumes the body. */
static bool take(json_t *body, const struct cluster_node *node, struct standing *ret_standing)
{
    struct error_detail ignored;

    *ret_standing = (struct standing){
        .node = node,
        .can_sign = json_flag(body, "can_sign"),
        .has_moved = json_flag(body, "has_moved"),
        .height = json_u64(body, "height"),
        .recovered_epoch = json_u64(body, "recovered_epoch"),
        .rules_known = json_u64(body, "rules_known"),
    };
    /* The limit leaves room for later epochs, whatever a node says. */
    bool is_good =
        json_field_u64(body, "highest_epoch", UINT64_C(1) << 48, &ret_standing->highest_epoch) &&
        json_field_hex(body, "chain_id", sizeof(struct hash), ret_standing->chain.b) &&
        json_field_hex(body, "block", sizeof(struct hash), ret_standing->block.b) &&
        card_from_json(json_object_get(body, "card"), &ret_standing->card, &ignored) == APM_OK &&
        card_verify(&ret_standing->card);
    json_decref(body);
    return is_good;
}

bool standing_here(const struct cluster_node *node, struct standing *ret_standing)
{
    const struct question question = {.verb = "standing", .timeout_ms = ASK_MS};
    struct command_error ignored = {0};
    json_t *body = nullptr;

    return node->run_dir[0] != 0 && ask_one(node, &question, &body, &ignored) == APM_OK &&
           take(body, node, ret_standing);
}

static bool standing_there(const struct card *card, struct standing *ret_standing)
{
    struct token host = {.client_port = card->client_port,
                         .curve = card->services[CARD_CONSENSUS].curve};
    struct error_detail ignored;
    struct endpoint listener;

    if (!endpoint_find(card->address, card->client_port, &listener) ||
        endpoint_connect(&listener, LISTENS_MS) != 0)
        return false;
    memcpy(host.address, card->address, sizeof(host.address));
    json_t *args = json_object(), *body = nullptr;
    enum apm_err err = ask_host(&host, "standing", args, &body, &ignored);
    json_decref(args);
    if (err == APM_OK)
        return take(body, nullptr, ret_standing);
    json_decref(body);
    return false;
}

bool standing_of(const struct cluster *cluster, const struct card *card,
                 struct standing *ret_standing)
{
    uint32_t i = cluster_index_of(cluster, card->id);

    if (i < cluster->n && standing_here(&cluster->nodes[i], ret_standing)) {
        if (key_eq(&ret_standing->card.key, &card->key))
            return true;
        if (card_is_at(&ret_standing->card, card))
            return false;
    }
    return standing_there(card, ret_standing) && key_eq(&ret_standing->card.key, &card->key);
}

enum apm_err standing_next_card(const struct target *target, const struct standing *standing,
                                bool may_make, struct card *ret_card,
                                struct command_error *ret_error)
{
    struct target about = *target;
    struct error_detail detail = {""};
    struct conf *conf = nullptr;
    struct command_error why = {0};

    about.node = standing->node->name;
    enum apm_err err = node_conf_read(&about, &conf, ret_error);
    if (err != APM_OK)
        return err;
    err = may_make ? card_signer_renew(conf, ret_card, &why)
                   : keygen_next_card(conf_str(conf, SETTING_key_file), ret_card, &detail);
    conf_destroy(&conf);
    if (err == APM_OK && !key_eq(&ret_card->key, &standing->card.key))
        err = explain(&detail, APM_ERR_REJECTED,
                      "other keys wait to replace its own: delete its *.next.* files first");
    if (err == APM_OK)
        return err;
    (void)command_fail(ret_error, err, "%s needs a new safety record: %s", standing->node->name,
                       why.err != APM_OK ? why.message : detail.text);
    command_hint(ret_error, "%-s", why.hint);
    return err;
}
