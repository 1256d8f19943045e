#include "services/cli/ops/cluster/known_members.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"

static void look_in(const char *dir, struct known_members *known)
{
    struct membership_view *view = mem_new(1, sizeof(*view));

    membership_follow(dir, known->genesis, view);
    if (view->members.set.epoch > known->view.members.set.epoch) {
        known->view = *view;
        (void)snprintf(known->dir, sizeof(known->dir), "%s", dir);
    }
    free(view);
}

enum apm_err known_members_read(const struct cluster *cluster, struct known_members **ret_known,
                                struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    char path[CLUSTER_PATH_MAX];

    enum apm_err err = genesis_read_as_client(cluster->genesis, &genesis, &detail);
    if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s", detail.text);
        return err;
    }
    struct known_members *known = mem_new(1, sizeof(*known));
    known->genesis = genesis;
    /* Some nodes of a development cluster may have left long ago. */
    for (uint32_t i = 0; i < cluster->n; i++)
        if (cluster->nodes[i].run_dir[0] != 0)
            look_in(cluster->nodes[i].run_dir, known);
    memcpy(path, cluster->genesis, sizeof(path));
    look_in(dirname(path), known);
    *ret_known = known;
    return APM_OK;
}

void known_members_destroy(struct known_members **known)
{
    if (*known != nullptr)
        genesis_destroy(&(*known)->genesis);
    free(*known);
    *known = nullptr;
}
