#include "services/cli/cluster/read_session.h"

#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/platform/service/admin.h"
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

enum apm_err read_session_open(const struct invocation *invocation, const struct cluster *cluster,
                               const struct apm2_key *key, struct read_session *ret_session,
                               struct command_error *ret_error)
{
    const char *name = invocation->option[OPTION_node];
    uint32_t node = name != NULL ? cluster_index_of(cluster, name) : 0;
    struct read_session self = {NULL, NULL};
    struct apm2_key *own_key = NULL;
    struct apm2_error_detail why;

    if (node == cluster->n)
        return cluster_no_node(cluster, name != NULL ? name : "", ret_error);
    if (apm2_cluster_open(cluster->genesis, &self.chain, &why) &&
        (key != NULL || session_key_read(cluster->actor_key, &own_key, &why))) {
        const struct apm2_setup setup = {
            .cluster = self.chain,
            .key = key != NULL ? key : own_key,
            .first_node = choose_first(&cluster->nodes[node], self.chain),
        };
        (void)apm2_session_adopt(&setup, &self.session, &why);
    }
    apm2_key_close(&own_key);
    if (self.session == NULL) {
        apm2_cluster_close(&self.chain);
        return command_fail(ret_error, admin_err_named(log_text(why.error)), "%s", why.text);
    }
    *ret_session = self;
    return APM_OK;
}

void read_session_close(struct read_session *session)
{
    apm2_session_close(&session->session);
    for (uint32_t i = 0; session->chain != NULL && i < apm2_cluster_n_nodes(session->chain); i++)
        if (apm2_cluster_doubts(session->chain, i))
            (void)fprintf(stderr,
                          "apm2: %s contradicts the other validators: it lies, or its state is "
                          "damaged; do not rely on what it alone says\n",
                          apm2_cluster_node(session->chain, i));
    apm2_cluster_close(&session->chain);
}
