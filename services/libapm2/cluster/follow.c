/* A cluster's validators change while its clients run. Any node can prove the changes
 * (succession.h), and what a program has learned is kept beside genesis for the next one.
 *
 * A running program also notices when somebody else writes that file. It checks the signatures of
 * the cards in it, and believes a later epoch only once one of the nodes there has proved it. */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_read.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/base/peer_set.h"
#include "services/libapm2/cluster/cluster.h"

void cluster_begin(struct apm2_cluster *cluster, const struct membership *known)
{
    cluster->members = *known;
    if (cluster->newest == nullptr)
        cluster->newest = mem_new(1, sizeof(*cluster->newest));
    succession_begin(known, cluster->newest);
    cluster->epoch = known->set.epoch;
    cluster->departed = 0;
    cluster->n_cards_taken = cluster->newest->n_taken;
    cluster->looked_ms = io_now_ms();
    memset(cluster->is_doubted, 0, sizeof(cluster->is_doubted)); /* places may have changed */
}

/* ---- the members ---- */

/* A known node keeps its index, because callers hold it. A new one is appended, and takes the place
 * of a former validator only when the list is full. */
static void take(struct apm2_cluster *cluster, const struct card *card)
{
    struct membership *members = &cluster->members;
    uint32_t i = member_index(members, card->id);

    if (i == VALIDATORS_MAX)
        i = peer_set_first(cluster->departed);
    if (i == members->n)
        members->n++;
    if (!key_eq(&members->cards[i].key, &card->key))
        cluster->is_doubted[i] = false;
    members->cards[i] = *card;
    cluster->departed &= ~peer_bit(i);
}

static bool has_news(const struct apm2_cluster *cluster)
{
    const struct succession *newest = cluster->newest;

    return (newest->members.set.epoch > cluster->epoch ||
            newest->n_taken != cluster->n_cards_taken) &&
           succession_is_complete(newest);
}

static void take_news(struct apm2_cluster *cluster)
{
    const struct membership *newest = &cluster->newest->members;

    for (uint32_t i = 0; i < cluster->members.n; i++)
        if (member_index(newest, cluster->members.cards[i].id) == newest->n)
            cluster->departed |= peer_bit(i);
    for (uint32_t i = 0; i < newest->n; i++)
        take(cluster, &newest->cards[i]);
    cluster->epoch = newest->set.epoch;
    cluster->recovered_epoch = cluster->newest_recovered_epoch;
    cluster->members.recovered_height = newest->recovered_height;
    cluster->n_cards_taken = cluster->newest->n_taken;
}

/* The pause between two moves must not drop a card that is offered only once. */
static void take_cards(struct apm2_cluster *cluster, const struct membership *from)
{
    memset(cluster->newest->next_move_ms, 0, sizeof(cluster->newest->next_move_ms));
    for (uint32_t i = 0; i < from->n; i++)
        (void)succession_take_card(cluster->newest, &from->cards[i]);
}

void cluster_inherit(struct apm2_cluster *cluster, const struct membership *learned)
{
    if (learned->set.epoch > cluster->epoch)
        cluster_begin(cluster, learned);
    take_cards(cluster, learned);
    if (has_news(cluster))
        take_news(cluster);
}

/* ---- the files ---- */

static struct file_version version_in(const char *dir)
{
    char *path = mem_printf("%s/" MEMBERSHIP_FILE, dir);
    const struct file_version version = file_version_of(path);

    free(path);
    return version;
}

void cluster_begin_with_file(struct apm2_cluster *cluster, const char *dir,
                             struct validators_file *file)
{
    struct membership_view *view = mem_new(1, sizeof(*view));

    if (snprintf(file->dir, sizeof(file->dir), "%s", dir) >= (int)sizeof(file->dir))
        file->dir[0] = 0;
    file->version = version_in(dir);
    membership_follow(dir, cluster->genesis, view);
    cluster_begin(cluster, &view->members);
    free(view);
}

static void read_again(struct apm2_cluster *cluster, struct validators_file *file)
{
    const struct file_version version =
        file->dir[0] != 0 ? version_in(file->dir) : (struct file_version){0};

    if (version.inode == 0 || file_version_eq(&version, &file->version))
        return;
    struct membership_view *view = mem_new(1, sizeof(*view));
    file->version = version;
    membership_follow(file->dir, cluster->genesis, view);
    take_cards(cluster, &view->members);
    free(file->later);
    file->later = nullptr;
    if (view->members.set.epoch > cluster->epoch)
        file->later = memcpy(mem_resize(nullptr, sizeof(view->members)), &view->members,
                             sizeof(view->members));
    free(view);
}

static bool is_ahead(const struct apm2_cluster *cluster, const struct validators_file *file)
{
    return file->later != nullptr && file->later->set.epoch > cluster->epoch;
}

void cluster_look(struct apm2_cluster *cluster, uint64_t interval_ms)
{
    const uint64_t now_ms = io_now_ms();

    if (now_ms < cluster->looked_ms + interval_ms)
        return;
    cluster->looked_ms = now_ms;
    read_again(cluster, &cluster->beside_genesis);
    read_again(cluster, &cluster->of_node);
    if (has_news(cluster))
        take_news(cluster);
}

const struct membership *cluster_unproven(const struct apm2_cluster *cluster)
{
    if (is_ahead(cluster, &cluster->of_node))
        return cluster->of_node.later;
    return is_ahead(cluster, &cluster->beside_genesis) ? cluster->beside_genesis.later : nullptr;
}

/* ---- answers ---- */

static void note_proof(void *context, const struct epoch_proof *proof)
{
    struct apm2_cluster *cluster = context;

    if (proof->kind == EPOCH_PROOF_RECOVERY)
        cluster->newest_recovered_epoch = proof->recovery.epoch;
}

/* The file is read first, so that nothing newer in it is overwritten. If it cannot be written, the
 * next program asks again. */
static void take_and_keep_news(struct apm2_cluster *cluster)
{
    struct validators_file *file = &cluster->beside_genesis;

    read_again(cluster, file);
    take_news(cluster);
    if (cluster->writes_file && file->dir[0] != 0 && !is_ahead(cluster, file))
        cluster->is_unkept = membership_write(file->dir, &cluster->newest->members) != APM_OK;
}

enum hearing cluster_hear(struct apm2_cluster *cluster, struct span answer)
{
    struct succession *newest = cluster->newest;
    struct error_detail detail;
    json_t *news = nullptr;
    uint64_t before = newest->members.set.epoch, theirs = 0;
    bool is_good = json_read(answer, &news, &detail) == APM_OK &&
                   json_field_u64(news, "epoch", INT64_MAX, &theirs) &&
                   succession_read(newest, news, note_proof, cluster);

    json_decref(news);
    if (has_news(cluster))
        take_and_keep_news(cluster);
    const uint64_t now = newest->members.set.epoch;
    if (!is_good || now >= theirs)
        return is_good ? HEARD_ALL : HEARD_NOTHING;
    return now > before ? HEARD_PART : HEARD_CLAIM;
}
