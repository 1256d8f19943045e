/* Implements apm2_roll_call for `apm2 consensus find`. It polls all known validators, moves on to
 * the validators of each newer epoch that they prove, and counts those that answer. It stops when a
 * quorum of the newest validators has answered, or the time is up. */
#include "common/pure/cert/cert.h"
#include "services/libapm2/transport/panel.h"

/* The longest wait for replies between two counts. */
constexpr int TURN_MS = 10;

/* A validator counts as answering once it has sent all the epochs that it knows (HEARD_ALL). The
 * roll is superseded if a newer epoch is proved but some of its cards are still unknown. */
static void count(const struct peer_table *peers, struct apm2_roll *ret_roll)
{
    const uint64_t validators = peer_table_all(peers) & ~peer_table_where(peers, link_has_departed);

    *ret_roll =
        (struct apm2_roll){.is_superseded = !succession_is_complete(peers->cluster->newest)};
    for (uint32_t i = 0; i < peers->n; i++) {
        const struct link *link = peers->by_peer[i];
        if (!peer_set_has(validators, i))
            continue;
        ret_roll->n_answering +=
            link_is_up(link) && client_validator_poll(link->client)->hearing == HEARD_ALL;
        ret_roll->n_with_other_keys +=
            !link_is_up(link) && link->discovery.finding == DISCOVERY_OTHER_KEYS;
    }
    ret_roll->has_quorum = !ret_roll->is_superseded && peers->epoch == peers->cluster->epoch &&
                           ret_roll->n_answering >= quorum_size(peer_set_count(validators));
}

static void turn(struct apm2_panel *panel)
{
    struct peer_table *peers = &panel->peers;
    struct apm2_reply unasked;

    /* After a new epoch, renumber the peers, starting with any member that is still a validator. */
    if (peers->epoch != peers->cluster->epoch)
        panel_set_first(panel, peer_set_first(~peers->cluster->departed));
    for (uint32_t i = 0; i < peers->n; i++)
        if (link_open(peers->by_peer[i], false, nullptr) && link_is_up(peers->by_peer[i]))
            client_follow(peers->by_peer[i]->client);
    apm2_panel_wait(panel, TURN_MS);
    /* No request is pending, but reading passes the polls' answers to the cluster handle. */
    (void)panel_next(panel, &unasked);
    peer_table_maintain(peers);
}

bool apm2_roll_call(const char *genesis_path, struct succession *validators, uint64_t wait_ms,
                    struct apm2_roll *ret_roll, struct apm2_error_detail *ret_detail)
{
    const uint64_t until_ms = after_ms(io_now_ms(), wait_ms);
    struct apm2_cluster *cluster = nullptr;
    struct apm2_panel *panel = nullptr;

    if (!apm2_cluster_open(genesis_path, &cluster, ret_detail))
        return false;
    cluster_begin(cluster, &validators->members);
    /* The roll call must not change validators.json. It returns what it learns in `validators`. */
    cluster->writes_file = false;
    cluster->queue = CLIENT_QUEUE_FEW;
    const bool is_open = apm2_panel_new(cluster, 0, false, &panel, ret_detail);
    if (is_open) {
        do {
            turn(panel);
            count(&panel->peers, ret_roll);
        } while (!ret_roll->has_quorum && io_now_ms() < until_ms);
        peer_table_describe(&panel->peers, ret_roll->observed, sizeof(ret_roll->observed));
    }
    if (is_open && !ret_roll->is_superseded)
        *validators = *cluster->newest;
    apm2_panel_close(&panel);
    apm2_cluster_close(&cluster);
    return is_open;
}
