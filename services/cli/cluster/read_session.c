#include "services/cli/cluster/read_session.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/event/refusal.h"
#include "services/cli/cluster/session_key.h"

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

static enum apm_err open_as(const struct invocation *invocation, const struct cluster *cluster,
                            struct apm2_setup setup, struct read_session *ret_session,
                            struct command_error *ret_error)
{
    const char *name = invocation->option[OPTION_node];
    uint32_t node = name != nullptr ? cluster_index_of(cluster, name) : 0;
    struct read_session self = {nullptr, nullptr, nullptr};
    struct apm2_key *own_key = nullptr;
    struct apm2_error_detail why;

    if (node == cluster->n)
        return cluster_no_node(cluster, name != nullptr ? name : "", ret_error);
    if (setup.trusts_node && !has_option(invocation, OPTION_key))
        setup.local_socket = self.local_socket = find_local_socket(&cluster->nodes[node]);
    if (setup.key == nullptr && self.local_socket == nullptr && cluster->actor_key[0] == 0)
        return fail_without_key(&cluster->nodes[node], setup.trusts_node, ret_error);
    setup.is_only_node |= self.local_socket != nullptr;
    if (apm2_cluster_open(cluster->genesis, &self.chain, &why) &&
        (setup.key != nullptr || self.local_socket != nullptr ||
         session_key_read(cluster, &own_key, &why))) {
        setup.cluster = self.chain;
        setup.stretch_max_ms = has_option(invocation, OPTION_timeout) ? 0 : APM2_FOREVER;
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

enum apm_err read_session_open(const struct invocation *invocation, const struct cluster *cluster,
                               const struct apm2_key *key, struct read_session *ret_session,
                               struct command_error *ret_error)
{
    return open_as(invocation, cluster, (struct apm2_setup){.key = key}, ret_session, ret_error);
}

static enum apm_err open_trusting(const struct invocation *invocation,
                                  const struct cluster *cluster, struct read_session *ret_session,
                                  struct command_error *ret_error)
{
    const struct apm2_setup setup = {.trusts_node = true,
                                     .is_only_node = has_option(invocation, OPTION_node)};

    return open_as(invocation, cluster, setup, ret_session, ret_error);
}

enum apm_err read_wants_one_node(const struct invocation *invocation, bool *ret_wants_one,
                                 struct command_error *ret_error)
{
    bool wants_one =
        has_option(invocation, OPTION_stale) || has_option(invocation, OPTION_trust_node);
    bool is_strict = has_option(invocation, OPTION_confirmed);

    if (wants_one && is_strict)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--confirmed asks several validators, and --stale and --trust-node ask "
                            "one: give only one of them");
    *ret_wants_one = wants_one || (has_option(invocation, OPTION_node) && !is_strict);
    return APM_OK;
}

enum apm_err read_session_open_as_asked(const struct invocation *invocation,
                                        const struct cluster *cluster,
                                        struct read_session *ret_session,
                                        struct command_error *ret_error)
{
    bool wants_one = false;

    if (read_wants_one_node(invocation, &wants_one, ret_error) != APM_OK)
        return ret_error->err;
    if (cluster->actor_key[0] == 0 && (!wants_one || cluster->nodes[0].run_dir[0] == 0)) {
        (void)command_fail(ret_error, APM_ERR_DENIED, "validators tell this only to an actor");
        command_hint(ret_error, "name an actor's key with --key or APM2_KEY; on a node's host, "
                                "--trust-node takes that node's word without a key");
        return APM_ERR_DENIED;
    }
    return wants_one ? open_trusting(invocation, cluster, ret_session, ret_error)
                     : read_session_open(invocation, cluster, nullptr, ret_session, ret_error);
}

static bool may_trust_own_node(const struct invocation *invocation)
{
    struct cluster cluster;

    return invocation->command->options(OPTION_trust_node) &&
           cluster_open(invocation, &cluster, &(struct command_error){0}) == APM_OK &&
           cluster.nodes[0].run_dir[0] != 0 && !has_option(invocation, OPTION_trust_node);
}

void read_session_hint_denial(const struct invocation *invocation, struct command_error *error)
{
    const enum refusal_kind kind = refusal_decode(apm_err_name(error->err), error->message).kind;
    const char *key = invocation->option[OPTION_key];
    char as_key[sizeof(struct next_command) + 8] = "";

    if (key != nullptr)
        (void)snprintf(as_key, sizeof(as_key), " --key %s", say_quoted(key).text);
    if (kind == REFUSAL_BY_PREFIX)
        command_hint(error, "%s`apm2 capability list%.200s%s` shows the key's prefixes",
                     invocation->command->options(OPTION_prefix)
                         ? "give one of the key's prefixes with --prefix, or a name below it; "
                         : "",
                     as_key, namespace_flag(invocation).text);
    else if (kind == REFUSAL_NAMESPACE && key != nullptr &&
             invocation->command->options(OPTION_namespace) &&
             !has_option(invocation, OPTION_namespace))
        command_hint(error,
                     "this was asked in the namespace kernel; name another with "
                     "--namespace, from `apm2 namespace list%.200s`",
                     as_key);
    else if (may_trust_own_node(invocation))
        command_hint(error, READ_SESSION_DENIED_HINT "; or give --trust-node and no --key, to read "
                                                     "as the operator of this host's node");
    else
        command_hint(error, READ_SESSION_DENIED_HINT);
}

void read_session_close(struct read_session *session)
{
    apm2_session_close(&session->session);
    for (uint32_t i = 0; session->chain != nullptr && i < apm2_cluster_n_nodes(session->chain); i++)
        if (apm2_cluster_doubts(session->chain, i))
            (void)fprintf(stderr,
                          "apm2: %s contradicts the other validators: it lies, or its state is "
                          "damaged; do not rely on what it alone says\n",
                          apm2_cluster_node(session->chain, i));
    apm2_cluster_close(&session->chain);
    free(session->local_socket);
    session->local_socket = nullptr;
}
