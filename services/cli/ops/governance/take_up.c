#include "services/cli/ops/governance/take_up.h"

#include <limits.h>

#include "common/platform/keys/keygen.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/card_signer.h"
#include "services/cli/ops/governance/new_card.h"
#include "services/cli/ops/keys/key_heritage.h"

constexpr unsigned LOOK_MS = 1000;

/* The cluster file's nodes, or the one installed here. */
static bool is_here(const struct cluster *cluster, const char *id)
{
    uint32_t i = cluster_index_of(cluster, id);
    return i < cluster->n && cluster->nodes[i].run_dir[0] != 0;
}

/* Copying them again after the node took them up would give it an empty safety record. */
static bool is_used_already(const char *key_file, const char *own)
{
    struct error_detail detail;
    struct card given, used;
    char paths[2][1100];

    return keygen_sibling(key_file, "card.json", paths[0], sizeof(paths[0])) &&
           keygen_sibling(own, "card.json", paths[1], sizeof(paths[1])) &&
           card_read(paths[0], &given, &detail) == APM_OK &&
           card_read(paths[1], &used, &detail) == APM_OK && key_eq(&given.key, &used.key) &&
           hash_eq(&given.instance, &used.instance);
}

static bool is_other_card(const char *key_file, const struct card *waiting)
{
    struct error_detail ignored;
    struct card given;
    char path[1100];

    return keygen_sibling(key_file, "card.json", path, sizeof(path)) &&
           card_read(path, &given, &ignored) == APM_OK &&
           !hash_eq(&given.instance, &waiting->instance);
}

/* Once the earlier change is in force, the node could not vote without the files of that one. */
static enum apm_err refuse_second(const struct target *target, const char *key_file,
                                  const char *own, struct command_error *error)
{
    struct error_detail ignored;
    struct card waiting;
    struct board *board = nullptr;
    char id[13];

    if (keygen_next_card(own, &waiting, &ignored) != APM_OK || !is_other_card(key_file, &waiting))
        return APM_OK;
    enum apm_err err = board_read(target, &board, error);
    const struct notice *notice = err == APM_OK ? board_that_brings(board, &waiting) : nullptr;
    if (notice != nullptr) {
        (void)snprintf(id, sizeof(id), "%.12s", hash_to_text(&notice->proposal->content).text);
        err = command_fail(error, APM_ERR_REJECTED,
                           "%s waits for another key already, that of proposal %s", waiting.id, id);
        if (notice->is_shared)
            command_hint(error,
                         "have that one approved first, with `apm2 governance approve %s`. If it "
                         "never may be, delete the node's *.next.* files and repeat this",
                         id);
        else
            command_hint(error, "apm2 governance withdraw %s --unlist", id);
    }
    board_destroy(&board);
    return err;
}

/* Without a passphrase the node would stop as soon as encrypted keys are in force. */
static enum apm_err check_passphrase(const struct target *target, const struct take_up *request,
                                     const char *own, struct command_error *error)
{
    const char *id = request->id, *key_file = request->key_file;
    struct command_error ignored = {0};
    char found[PATH_MAX];
    bool was_encrypted = keygen_find(own, KEYFILE_ENCRYPTED, found);
    bool inherits = was_encrypted && !request->stays_plain;

    if (!inherits && !keygen_find(key_file, KEYFILE_ENCRYPTED, found))
        return APM_OK;
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    bool has_none = ask(target, "status", args, &status, &ignored) == APM_OK &&
                    json_is_false(json_object_get(status, "has_passphrase"));
    json_decref(status);
    json_decref(args);
    if (has_none) {
        (void)command_fail(error, APM_ERR_REJECTED,
                           "the services of %s have no passphrase, so it would stop when its "
                           "encrypted keys take effect",
                           id);
        command_hint(error, "put the passphrase into /etc/credstore/apm2.passphrase, or set "
                            "APM2_PASSPHRASE_FILE for the services; restart them, and repeat this");
        return APM_ERR_REJECTED;
    }
    if (!was_encrypted)
        tell_warning("warning: the new keys are encrypted. %s stops when they take effect, unless "
                     "its services have the same passphrase",
                     id);
    return APM_OK;
}

/* The node would stop when the change takes effect, if its signer went on with another key. A
 * signer that cannot run twice leaves that open. */
static enum apm_err check_signer(const struct take_up *request, const struct conf *conf,
                                 struct command_error *error)
{
    const char *key_file = request->key_file;
    struct command_error why = {0};
    struct card card;

    if (conf_str(conf, SETTING_signer)[0] == 0)
        return APM_OK;
    enum apm_err err = new_card_read(key_file, &(struct card_wish){.id = nullptr}, &card, error);
    if (err != APM_OK)
        return err;
    const struct card_signer signer = card_signer_of_node(conf, key_file, &why);
    err = card_signer_check(&signer, &card);
    if (err == APM_ERR_KEY_FILE && !request->is_forced) {
        *error = why;
        return err;
    }
    if (err != APM_OK)
        tell_warning("warning: %s. %s stops when the change takes effect, unless its signer has "
                     "the new key by then",
                     why.message, card.id);
    return APM_OK;
}

static enum apm_err replace_files(const struct target *target, const struct take_up *request,
                                  bool is_now, struct command_error *error)
{
    const char *key_file = request->key_file;
    struct target there = *target;
    struct error_detail detail = {""};
    struct conf *conf = nullptr;

    there.node = request->id;
    enum apm_err err = node_conf_read(&there, &conf, error);
    if (err != APM_OK)
        return err;
    const char *own = conf_str(conf, SETTING_key_file);
    if (key_file != nullptr && !is_now)
        err = refuse_second(target, key_file, own, error);
    bool is_new = key_file != nullptr && !is_used_already(key_file, own);
    if (err == APM_OK && is_new)
        err = check_passphrase(&there, request, own, error);
    if (err == APM_OK && is_new)
        err = check_signer(request, conf, error);
    if (err == APM_OK && is_new)
        err = key_heritage_stage(key_file, own, card_signer_is_needed(conf, key_file),
                                 request->stays_plain, error);
    if (err == APM_OK && is_now) {
        err = keygen_take_up(own, &detail);
        if (err != APM_OK)
            (void)command_fail(error, err, "%s", detail.text);
    }
    conf_destroy(&conf);
    return err;
}

enum apm_err take_up_restart(const struct cluster *cluster, const char *id,
                             struct command_error *ret_error)
{
    const char *dir = cluster->dir[0] != 0 ? cluster->dir : cluster->nodes[0].run_dir;
    json_t *args = json_pack("{s:[s], s:[s, s, s]}", "nodes", id, "services", "consensus",
                             "anti-entropy", "schema-registry");
    enum apm_err err = watcher_request(dir, "restart", args, nullptr, ret_error);

    json_decref(args);
    return err;
}

enum apm_err take_up_later(const struct target *target, const struct take_up *request,
                           struct command_error *ret_error)
{
    const char *id = request->id;
    struct cluster cluster;
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK)
        return err;
    if (is_here(&cluster, id) && new_card_has_key(request->key_file))
        return replace_files(target, request, false, ret_error);
    tell_warning("next: repeat this command on the host of %s, with the key's files, before the "
                 "last approval: %s then goes on with them by itself",
                 id, id);
    return APM_OK;
}

enum apm_err take_up_now(const struct target *target, const struct take_up *request,
                         struct command_error *ret_error)
{
    const char *id = request->id;
    struct cluster cluster;
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK)
        return err;
    if (!is_here(&cluster, id)) {
        tell_warning("next: repeat this command on the host of %s, with the key's files", id);
        return APM_OK;
    }
    err = replace_files(target, request, true, ret_error);
    if (err == APM_OK)
        err = take_up_restart(&cluster, id, ret_error);
    if (err == APM_OK)
        tell_warning("%s goes on with its new files", id);
    return err;
}

bool take_up_is_done(const struct cluster_node *node)
{
    const struct question question = {.verb = "validators", .timeout_ms = LOOK_MS};
    struct command_error ignored = {0};
    json_t *body = nullptr, *row = nullptr;
    bool is_active = false;
    size_t i = 0;

    if (ask_one(node, &question, &body, &ignored) != APM_OK)
        return false;
    json_array_foreach(json_object_get(body, "validators"), i, row)
    {
        is_active = is_active || (json_flag(row, "self") && json_flag(row, "active"));
    }
    json_decref(body);
    return is_active;
}
