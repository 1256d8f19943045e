#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/descriptors.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/libapm2/base/process_id.h"
#include "services/libapm2/apm2_command.h"
#include "services/libapm2/cluster/cluster.h"

constexpr unsigned EXPIRY_HEIGHTS = 5000;

uint32_t member_index(const struct membership *members, const char *node)
{
    uint32_t i = 0;

    while (i < members->n && strcmp(members->cards[i].id, node) != 0)
        i++;
    return i;
}

bool cluster_is_inherited(const struct apm2_cluster *cluster)
{
    return cluster->process != 0 && cluster->process != process_id();
}

bool cluster_fail_to_read(struct apm2_error_detail *ret_detail, enum apm_err err, const char *text)
{
    if (!descriptors_are_free(1))
        return apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
    return apm2_fail(ret_detail, err, text);
}

/* On a host without a node, validators.json beside genesis tells who came later: a copy of a
 * node's, or what was learned last time. The program may change its directory afterwards. */
static void follow_beside(struct apm2_cluster *cluster, const char *genesis_path)
{
    char *current = genesis_path[0] != '/' ? getcwd(nullptr, 0) : nullptr;
    const bool is_prefixed = current != nullptr && strlen(current) + strlen(genesis_path) <
                                                       sizeof(cluster->beside_genesis.dir) - 1;
    char *path =
        is_prefixed ? mem_printf("%s/%s", current, genesis_path) : mem_strdup(genesis_path);

    (void)snprintf(cluster->shown_path, sizeof(cluster->shown_path), "%s",
                   strlen(path) < sizeof(cluster->shown_path) ? path : "genesis.json");
    cluster_begin_with_file(cluster, dirname(path), &cluster->beside_genesis);
    cluster->writes_file = true;
    free(path);
    free(current);
}

bool apm2_cluster_open(const char *genesis_path, struct apm2_cluster **ret_cluster,
                       struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    if (sodium_init() < 0)
        return apm2_fail(ret_detail, APM_ERR_FAILED, "cannot initialise libsodium");
    enum apm_err err = io_check(&detail);
    if (err == APM_OK)
        err = genesis_read_as_client(genesis_path, &genesis, &detail);
    if (err != APM_OK)
        return cluster_fail_to_read(ret_detail, err, detail.text);

    struct apm2_cluster *cluster = mem_new(1, sizeof(*cluster));
    cluster->genesis = genesis;
    cluster->queue = CLIENT_QUEUE_MANY;
    follow_beside(cluster, genesis_path);
    *ret_cluster = cluster;
    return true;
}

struct apm2_cluster *apm2_cluster_of_host(const char *address, uint16_t port,
                                          const uint8_t curve_key[APM2_HASH_BYTES])
{
    struct apm2_cluster *cluster = mem_new(1, sizeof(*cluster));
    struct card *card = &cluster->members.cards[0];

    cluster->genesis = mem_new(1, sizeof(*cluster->genesis));
    cluster->newest = mem_new(1, sizeof(*cluster->newest));
    cluster->queue = CLIENT_QUEUE_FEW;
    cluster->is_lone_host = true;
    cluster->members.n = cluster->newest->members.n = 1;
    *card = (struct card){.id = "the node", .client_port = port};
    (void)snprintf(card->address, sizeof(card->address), "%s", address);
    memcpy(card->services[CARD_CONSENSUS].curve.b, curve_key, APM2_HASH_BYTES);
    return cluster;
}

void apm2_cluster_follow(struct apm2_cluster *cluster, const char *run_dir)
{
    cluster_begin_with_file(cluster, run_dir, &cluster->of_node);
    cluster->writes_file = false; /* the node keeps its own */
}

void apm2_cluster_close(struct apm2_cluster **cluster)
{
    if (*cluster == nullptr)
        return;
    genesis_destroy(&(*cluster)->genesis);
    free((*cluster)->newest);
    free((*cluster)->beside_genesis.later);
    free((*cluster)->of_node.later);
    lineage_release(&(*cluster)->lineage);
    known_types_release(&(*cluster)->types);
    if ((*cluster)->network != nullptr && !cluster_is_inherited(*cluster))
        io_network_close((*cluster)->network);
    free(*cluster);
    *cluster = nullptr;
}

const uint8_t *apm2_cluster_chain(const struct apm2_cluster *cluster)
{
    return cluster->genesis->chain.b;
}

uint32_t apm2_cluster_n_nodes(const struct apm2_cluster *cluster)
{
    return cluster->members.n;
}

struct apm2_limits apm2_cluster_limits(const struct apm2_cluster *cluster)
{
    const struct genesis_parameters *parameters = &cluster->genesis->parameters;
    const struct bundle_limits bundle = genesis_bundle_limits(cluster->genesis);

    return (struct apm2_limits){
        /* Half leaves room for nodes that lag behind the height that the client knows. */
        .expiry_heights = min_u64(parameters->bundle_expiry_heights_max / 2, EXPIRY_HEIGHTS),
        .expiry_heights_max = parameters->bundle_expiry_heights_max,
        .bundle_bytes_max = bundle.bundle_bytes_max,
        .bundle_events_max = bundle.bundle_events_max,
        .bundle_cost_max = bundle.block_cost_max,
        .event_bytes_max = bundle.event_bytes_max,
        .lone_event_bytes_max = bundle.allows_large
                                    ? (uint64_t)LARGE_EVENT_BYTES_MAX
                                    : min_u64(bundle.event_bytes_max, bundle.bundle_bytes_max),
    };
}

const char *apm2_cluster_node(const struct apm2_cluster *cluster, uint32_t i)
{
    MUST(i < cluster->members.n);
    return cluster->members.cards[i].id;
}

bool apm2_cluster_doubts(const struct apm2_cluster *cluster, uint32_t i)
{
    MUST(i < cluster->members.n);
    return cluster->is_doubted[i];
}

uint64_t apm2_cluster_recovered_at(const struct apm2_cluster *cluster)
{
    return cluster->members.recovered_height;
}

uint64_t apm2_cluster_epoch(const struct apm2_cluster *cluster)
{
    return cluster->epoch;
}

const char *apm2_outcome_name(uint8_t code)
{
    return outcome_name(code);
}

const char *apm2_outcome_text(uint8_t code)
{
    return outcome_text(code);
}
