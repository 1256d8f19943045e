#include "services/cli/ops/cluster/read_session.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/event/refusal.h"
#include "services/cli/ops/cluster/session_key.h"

/* A node on this host knows who has joined since genesis. */
static uint32_t choose_first(const struct cluster_node *node, struct apm2_cluster *chain)
{
    if (node->run_dir[0] != 0)
        apm2_cluster_follow(chain, node->run_dir);
    for (uint32_t i = 0; i < apm2_cluster_n_nodes(chain); i++)
        if (strcmp(apm2_cluster_node(chain, i), node->name) == 0)
            return i;
    return 0;
}

static enum apm_err probe(const struct cluster_node *node, char ret_path[ADMIN_PATH_MAX + 1])
{
    return node->run_dir[0] != 0 && admin_path(node->run_dir, "consensus", ret_path) == APM_OK
               ? admin_probe(ret_path)
               : APM_ERR_UNREACHABLE;
}

/* nullptr: the node runs elsewhere, or this user may not ask it there. */
static char *find_local_socket(const struct cluster_node *node)
{
    char path[ADMIN_PATH_MAX + 1];

    return probe(node, path) == APM_OK ? mem_strdup(path) : nullptr;
}

/* Only a development cluster has a default key. */
static enum apm_err fail_without_key(const struct cluster_node *node, bool trusts_node,
                                     struct command_error *error)
{
    char path[ADMIN_PATH_MAX + 1];

    if (!trusts_node) {
        (void)command_fail(error, APM_ERR_DENIED, "validators tell this only to an actor");
        command_hint(error, READ_SESSION_DENIED_HINT);
    } else if (probe(node, path) == APM_ERR_DENIED) {
        (void)command_fail(error, APM_ERR_DENIED, "%s: this user may not use the sockets in %s",
                           node->name, node->run_dir);
        command_hint(error, "run this as root, or " READ_SESSION_DENIED_HINT);
    } else {
        (void)command_fail(error, APM_ERR_UNREACHABLE, "%s: apm2-consensus does not answer in %s",
                           node->name, node->run_dir);
        command_hint(error, "%s", cluster_remedy(node, REMEDY_LOOK).text);
    }
    return error->err;
}

static enum apm_err open_as(const struct target *target, const struct cluster *cluster,
                            struct apm2_setup setup, struct read_session *ret_session,
                            struct command_error *ret_error)
{
    const char *name = target->node;
    uint32_t node = name != nullptr ? cluster_index_of(cluster, name) : 0;
    struct read_session self = {nullptr, nullptr, nullptr};
    struct apm2_key *own_key = nullptr;
    struct apm2_error_detail why;

    if (node == cluster->n)
        return cluster_no_node(cluster, name != nullptr ? name : "", ret_error);
    if (setup.trusts_node && target->key == nullptr)
        setup.local_socket = self.local_socket = find_local_socket(&cluster->nodes[node]);
    if (setup.key == nullptr && self.local_socket == nullptr && cluster->actor_key[0] == 0)
        return fail_without_key(&cluster->nodes[node], setup.trusts_node, ret_error);
    setup.is_only_node |= self.local_socket != nullptr;
    if (apm2_cluster_open(cluster->genesis, &self.chain, &why) &&
        (setup.key != nullptr || self.local_socket != nullptr ||
         session_key_read(cluster, &own_key, &why))) {
        setup.cluster = self.chain;
        setup.stretch_max_ms = target->has_timeout ? 0 : APM2_FOREVER;
        setup.key = setup.key != nullptr ? setup.key : own_key;
        setup.key_path = own_key != nullptr ? cluster->actor_key : nullptr;
        setup.first_node = choose_first(&cluster->nodes[node], self.chain);
        if (setup.trusts_node && name != nullptr && self.local_socket == nullptr &&
            strcmp(apm2_cluster_node(self.chain, setup.first_node), name) != 0)
            why = (struct apm2_error_detail){"UNREACHABLE", "that node is no validator, and does "
                                                            "not answer on this host"};
        else
            (void)apm2_session_adopt(&setup, &self.session, &why);
    }
    apm2_key_close(&own_key);
    if (self.session == nullptr) {
        read_session_close(&self);
        return command_fail(ret_error, admin_err_named(log_text(why.error)), "%s", why.text);
    }
    *ret_session = self;
    return APM_OK;
}

enum apm_err read_session_open(const struct target *target, const struct cluster *cluster,
                               const struct apm2_key *key, struct read_session *ret_session,
                               struct command_error *ret_error)
{
    return open_as(target, cluster, (struct apm2_setup){.key = key}, ret_session, ret_error);
}

static enum apm_err open_trusting(const struct target *target, const struct cluster *cluster,
                                  struct read_session *ret_session, struct command_error *ret_error)
{
    const struct apm2_setup setup = {.trusts_node = true, .is_only_node = target->node != nullptr};

    return open_as(target, cluster, setup, ret_session, ret_error);
}

enum apm_err read_wants_one_node(const struct target *target, bool *ret_wants_one,
                                 struct command_error *ret_error)
{
    bool wants_one = target->is_stale || target->trusts_node;
    bool is_strict = target->needs_confirmation;

    if (wants_one && is_strict)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--confirmed asks several validators, and --stale and --trust-node ask "
                            "one: give only one of them");
    *ret_wants_one = wants_one || (target->node != nullptr && !is_strict);
    return APM_OK;
}

enum apm_err read_session_open_as_asked(const struct target *target, const struct cluster *cluster,
                                        struct read_session *ret_session,
                                        struct command_error *ret_error)
{
    bool wants_one = false;

    if (read_wants_one_node(target, &wants_one, ret_error) != APM_OK)
        return ret_error->err;
    if (cluster->actor_key[0] == 0 && (!wants_one || cluster->nodes[0].run_dir[0] == 0)) {
        (void)command_fail(ret_error, APM_ERR_DENIED, "validators tell this only to an actor");
        command_hint(ret_error, "name an actor's key with --key or APM2_KEY; on a node's host, "
                                "--trust-node takes that node's word without a key");
        return APM_ERR_DENIED;
    }
    return wants_one ? open_trusting(target, cluster, ret_session, ret_error)
                     : read_session_open(target, cluster, nullptr, ret_session, ret_error);
}

void read_session_close(struct read_session *session)
{
    apm2_session_close(&session->session);
    for (uint32_t i = 0; session->chain != nullptr && i < apm2_cluster_n_nodes(session->chain); i++)
        if (apm2_cluster_doubts(session->chain, i))
            tell_warning("%s contradicts the other validators: it lies, or its state is "
                         "damaged; do not rely on what it alone says",
                         apm2_cluster_node(session->chain, i));
    apm2_cluster_close(&session->chain);
    free(session->local_socket);
    session->local_socket = nullptr;
}
