/* A cluster's validators change while its clients run. Any one that still answers tells of the
 * others (succession.h), and what was learned is kept beside genesis for the next program. */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_read.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/cluster/cluster.h"

void cluster_begin(struct apm2_cluster *cluster, const struct membership *known)
{
    cluster->members = *known;
    if (cluster->newest == NULL)
        cluster->newest = mem_new(1, sizeof(*cluster->newest));
    succession_begin(known, cluster->newest);
    cluster->epoch = known->set.epoch;
}

/* Who holds an index into the list goes on with it: a known node keeps its place, new ones follow.
 * Who has left is no node any more for programs that begin later. */
static void take(struct apm2_cluster *cluster, const struct card *card)
{
    struct membership *members = &cluster->members;
    uint32_t i = member_index(members, card->id);

    if (i == VALIDATORS_MAX)
        return;
    members->cards[i] = *card;
    if (i == members->n)
        members->n++;
}

bool cluster_hear(struct apm2_cluster *cluster, struct span answer)
{
    struct succession *newest = cluster->newest;
    struct error_detail detail;
    json_t *news = NULL;
    uint64_t before = newest->members.set.epoch, theirs = 0;
    bool is_good = json_read(answer, &news, &detail) == APM_OK &&
                   json_field_u64(news, "epoch", INT64_MAX, &theirs) &&
                   succession_read(newest, news, NULL, NULL);

    json_decref(news);
    uint64_t now = newest->members.set.epoch;
    if (now > cluster->epoch && succession_is_complete(newest)) {
        cluster->epoch = now;
        cluster->members.recovered_height = newest->members.recovered_height;
        for (uint32_t i = 0; i < newest->members.n; i++)
            take(cluster, &newest->members.cards[i]);
        /* Where it cannot be written, the next program asks again. */
        if (cluster->dir[0] != 0)
            (void)!membership_write(cluster->dir, &newest->members);
    }
    return is_good && now > before && now < theirs;
}
