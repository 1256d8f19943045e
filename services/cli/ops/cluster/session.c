#include "services/cli/ops/cluster/session.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/refusal.h"
#include "services/cli/ops/cluster/session_key.h"

static struct session *sessions;

enum apm_err command_fail_detail(struct command_error *error, const struct apm2_error_detail *why)
{
    const struct refusal refusal = refusal_decode(why->error, why->text);

    (void)command_fail(error, refusal.err, "%s", why->text);
    error->refusal = refusal.kind;
    error->outcome = (uint8_t)(refusal.kind == REFUSAL_OUTCOME ? refusal.outcome
                                                               : error_code_of(why->error).outcome);
    command_advise(error, ABOUT_ANYTHING, nullptr);
    return refusal.err;
}

/* ---- finding one ---- */

static enum apm_err probe(const struct cluster_node *node, char ret_path[ADMIN_PATH_MAX + 1])
{
    return node->run_dir[0] != 0 && admin_path(node->run_dir, "consensus", ret_path) == APM_OK
               ? admin_probe(ret_path)
               : APM_ERR_UNREACHABLE;
}

static bool has_terms(const struct session *session, const struct session_terms *terms)
{
    const struct session_terms *own = &session->terms;

    if (session->key == nullptr || terms->key == nullptr
            ? session->key != terms->key
            : memcmp(apm2_key_public(session->key), apm2_key_public(terms->key), APM2_HASH_BYTES) !=
                  0)
        return false;
    return own->is_only_node == terms->is_only_node && own->trusts_node == terms->trusts_node &&
           own->uses_socket == terms->uses_socket && own->is_for_queries == terms->is_for_queries &&
           (own->is_for_renewal || !terms->is_for_renewal);
}

static struct session *find_open(const struct cluster *cluster, uint32_t node,
                                 const struct session_terms *terms)
{
    const bool is_tied = terms->is_only_node || terms->trusts_node;

    for (struct session *session = sessions; session != nullptr; session = session->next)
        if (strcmp(session->cluster.genesis, cluster->genesis) == 0 && has_terms(session, terms) &&
            (!is_tied ||
             strcmp(session->cluster.nodes[session->node].name, cluster->nodes[node].name) == 0))
            return session;
    return nullptr;
}

/* A command may ask each of many nodes, and keeps the connection only to the last. */
static void end_queries(void)
{
    struct session *session = sessions;

    while (session != nullptr && !session->terms.is_for_queries)
        session = session->next;
    session_end(&session);
}

/* A node on this host knows who has joined since genesis, and who has another key. */
static bool read_files(struct session *session, struct apm2_error_detail *ret_why)
{
    const struct cluster_node *node = &session->cluster.nodes[session->node];
    const char *known = node->run_dir[0] != 0 ? node->run_dir : session->cluster.members_dir;
    char path[ADMIN_PATH_MAX + 1];

    if (!apm2_cluster_open(session->cluster.genesis, &session->chain, ret_why))
        return false;
    if (known[0] != 0)
        apm2_cluster_follow(session->chain, known);
    if (session->terms.uses_socket && admin_path(node->run_dir, "consensus", path) == APM_OK)
        session->local_socket = mem_strdup(path);
    return true;
}

enum apm_err session_find(const struct cluster *cluster, const char *node,
                          struct session_terms terms, struct session **ret_session,
                          struct command_error *ret_error)
{
    const uint32_t first = node != nullptr ? cluster_index_of(cluster, node) : 0;
    const bool reads_key = terms.key == nullptr && !terms.uses_socket && cluster->actor_key[0] != 0;
    struct apm2_key *key = terms.key != nullptr ? apm2_key_copy(terms.key) : nullptr;
    struct apm2_error_detail why;

    if (first == cluster->n) {
        apm2_key_close(&key);
        return cluster_no_node(cluster, node != nullptr ? node : "", ret_error);
    }
    if (reads_key && !session_key_read(cluster, &key, &why))
        return command_fail_detail(ret_error, &why);
    terms.key = key;
    *ret_session = find_open(cluster, first, &terms);
    if (*ret_session != nullptr) {
        apm2_key_close(&key);
        return APM_OK;
    }
    if (terms.is_for_queries)
        end_queries();
    struct session *session = mem_new(1, sizeof(*session));
    *session = (struct session){*cluster, first, terms, .key = key, .next = sessions};
    sessions = session;
    if (!reads_key)
        session->cluster.actor_key[0] = 0; /* that file would not have this key's successor */
    if (!read_files(session, &why)) {
        session_end(&session);
        return command_fail_detail(ret_error, &why);
    }
    *ret_session = session;
    return APM_OK;
}

/* ---- connecting ---- */

/* Among the validators, which are ordered by their cards. Their number if it is none of them. */
static uint32_t place_of(const struct session *session, uint32_t node)
{
    const struct apm2_cluster *chain = session->chain;
    uint32_t i = 0;

    while (i < apm2_cluster_n_nodes(chain) &&
           strcmp(apm2_cluster_node(chain, i), session->cluster.nodes[node].name) != 0)
        i++;
    return i;
}

bool session_begins_with_validator(const struct session *session)
{
    return place_of(session, session->node) < apm2_cluster_n_nodes(session->chain);
}

/* A node that has left the validators may go on running, and is passed over. */
static uint32_t first_validator(const struct session *session)
{
    for (uint32_t i = 0; i < session->cluster.n; i++) {
        const uint32_t place = place_of(session, (session->node + i) % session->cluster.n);
        if (place < apm2_cluster_n_nodes(session->chain))
            return place;
    }
    return 0;
}

static enum apm_err adopt(struct session *session, const struct target *target,
                          struct command_error *error)
{
    const struct session_terms *terms = &session->terms;
    const char *key_path = session->cluster.actor_key;
    const struct apm2_setup setup = {
        .cluster = session->chain,
        .key = session->key,
        .key_path = key_path[0] != 0 ? key_path : nullptr,
        .first_node = first_validator(session),
        .is_only_node = terms->is_only_node,
        .is_for_renewal = terms->is_for_renewal,
        .trusts_node = terms->trusts_node,
        .local_socket = session->local_socket,
        .expiry_heights = target->expiry_heights,
    };
    struct apm2_error_detail why;

    if (terms->is_only_node && !terms->uses_socket && !session_begins_with_validator(session))
        return command_fail(error, APM_ERR_UNREACHABLE,
                            "that node is no validator, and does not answer on this host");
    return apm2_session_adopt(&setup, &session->library, &why) ? APM_OK
                                                               : command_fail_detail(error, &why);
}

enum apm_err session_connect(struct session *session, const struct target *target,
                             struct command_error *ret_error)
{
    if (session->library == nullptr && adopt(session, target, ret_error) != APM_OK)
        return ret_error->err;
    /* A brief look-up on the side must not end this for the main work. */
    if (!target->has_timeout)
        apm2_session_set_stretch(session->library, APM2_FOREVER);
    return APM_OK;
}

/* ---- for reads ---- */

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
        command_hint(error, "%-s", cluster_remedy(node, REMEDY_LOOK).text);
    }
    return error->err;
}

static enum apm_err open_on(const struct target *target, const struct cluster *cluster,
                            struct session_terms terms, struct session **ret_session,
                            struct command_error *error)
{
    const uint32_t first = target->node != nullptr ? cluster_index_of(cluster, target->node) : 0;
    char path[ADMIN_PATH_MAX + 1];
    struct session *session = nullptr;

    if (first < cluster->n) {
        terms.uses_socket = terms.trusts_node && target->key == nullptr &&
                            probe(&cluster->nodes[first], path) == APM_OK;
        terms.is_only_node |= terms.uses_socket;
        if (terms.key == nullptr && !terms.uses_socket && cluster->actor_key[0] == 0)
            return fail_without_key(&cluster->nodes[first], terms.trusts_node, error);
    }
    if (session_find(cluster, target->node, terms, &session, error) != APM_OK ||
        session_connect(session, target, error) != APM_OK)
        return error->err;
    *ret_session = session;
    return APM_OK;
}

enum apm_err session_open(const struct target *target, const struct apm2_key *key,
                          struct session **ret_session, struct command_error *ret_error)
{
    struct cluster cluster;

    if (cluster_open(target, &cluster, ret_error) != APM_OK)
        return ret_error->err;
    return open_on(target, &cluster, (struct session_terms){.key = key}, ret_session, ret_error);
}

enum apm_err session_wants_one_node(const struct target *target, bool *ret_wants_one,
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

enum apm_err session_open_as_asked(const struct target *target, struct session **ret_session,
                                   struct command_error *ret_error)
{
    struct cluster cluster;
    bool wants_one = false;

    if (cluster_open(target, &cluster, ret_error) != APM_OK ||
        session_wants_one_node(target, &wants_one, ret_error) != APM_OK)
        return ret_error->err;
    if (cluster.actor_key[0] == 0 && (!wants_one || cluster.nodes[0].run_dir[0] == 0)) {
        (void)command_fail(ret_error, APM_ERR_DENIED, "validators tell this only to an actor");
        command_hint(ret_error, "name an actor's key with --key or APM2_KEY; on a node's host, "
                                "--trust-node takes that node's word without a key");
        return APM_ERR_DENIED;
    }
    const struct session_terms terms = {.trusts_node = wants_one,
                                        .is_only_node = wants_one && target->node != nullptr};
    return open_on(target, &cluster, terms, ret_session, ret_error);
}

/* ---- ending ---- */

void session_disconnect(struct session *session)
{
    if (session->library == nullptr)
        return;
    apm2_session_close(&session->library);
    session->is_checked = false;
    for (uint32_t i = 0; i < apm2_cluster_n_nodes(session->chain); i++)
        if (apm2_cluster_doubts(session->chain, i))
            tell_warning("%s contradicts the other validators: it lies, or its state is "
                         "damaged; do not rely on what it alone says",
                         apm2_cluster_node(session->chain, i));
}

void sessions_disconnect(void)
{
    for (struct session *session = sessions; session != nullptr; session = session->next)
        session_disconnect(session);
}

void session_end(struct session **session)
{
    struct session *ended = *session, **link = &sessions;

    if (ended == nullptr)
        return;
    while (*link != ended)
        link = &(*link)->next;
    *link = ended->next;
    session_disconnect(ended);
    apm2_key_close(&ended->key);
    apm2_cluster_close(&ended->chain);
    free(ended->local_socket);
    free(ended);
    *session = nullptr;
}

void sessions_end(void)
{
    while (sessions != nullptr)
        session_end(&(struct session *){sessions});
}
