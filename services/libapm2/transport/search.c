/* Decides whom to ask for lost validators, and when. search.h lists the sources. */
#include "services/libapm2/transport/search.h"

constexpr unsigned PAUSE_MAX_MS = 10000;
constexpr unsigned OUTAGE_PAUSE_MAX_MS = 2000;
/* A pause lasts this fraction of the time for which the search has had no success. */
constexpr unsigned PAUSE_DIVISOR = 8;
/* How often validators.json is checked for changes while a link is lost. */
constexpr unsigned LOOK_MS = 1000;
/* The greeting of a lost node is fetched only after this time, because the other validators have
 * usually announced the node's new keys by then. */
constexpr unsigned GREET_AFTER_MS = 200;

/* Returns the pause between two attempts to find what has been missing since `since_ms`. */
static uint64_t pause_ms(const struct search_scope *scope, uint64_t since_ms, uint64_t now_ms)
{
    const uint64_t age_ms = now_ms - min_u64(since_ms, now_ms);

    return min_u64(max_u64(age_ms / PAUSE_DIVISOR, VALIDATOR_POLL_PAUSE_MS),
                   scope->is_outage ? OUTAGE_PAUSE_MAX_MS : PAUSE_MAX_MS);
}

/* Polls the next connected node for the validators. The nodes take turns, so that one that hides a
 * change delays the search by only one pause. */
static void ask_next(struct search *search, const struct search_scope *scope, uint64_t now_ms)
{
    search->asked_ms = now_ms;
    for (uint32_t i = 0; i < scope->n_links; i++) {
        const struct link *link = scope->links[search->n_asked++ % scope->n_links];
        if (link_is_up(link)) {
            validator_poll_hurry(client_validator_poll(link->client));
            client_follow(link->client);
            return;
        }
    }
}

/* True if the greeting at a lost node's address should be fetched now. A node with new keys aborts
 * the handshake (REJECTED), so that state is examined soon. A node with a new client port refuses
 * the connection (REFUSED), but so does a stopped node, which is far more common. That state is
 * therefore examined only in an outage. */
static bool is_greeting_due(const struct search_scope *scope, const struct link *link,
                            uint64_t now_ms)
{
    const uint64_t lost_ms = link_lost_ms(link), ended_ms = link->discovery.ended_ms;

    if (lost_ms == 0 || now_ms < lost_ms + GREET_AFTER_MS || discovery_is_running(&link->discovery))
        return false;
    if (link->status.state == CONNECTION_REJECTED)
        return ended_ms == 0 || now_ms >= ended_ms + pause_ms(scope, lost_ms, now_ms);
    return link->status.state == CONNECTION_REFUSED && scope->is_outage &&
           now_ms >= max_u64(ended_ms, lost_ms) + PAUSE_MAX_MS;
}

/* Finds out who answers at a lost node's address. Returns true while that discovery is running. */
static bool discover_at_address(const struct search_scope *scope, struct link *link,
                                uint64_t now_ms)
{
    const struct membership *members = &scope->cluster->members;

    if (is_greeting_due(scope, link, now_ms) && member_index(members, link->node) < members->n)
        discovery_greet(&link->discovery, &members->cards[member_index(members, link->node)]);
    discovery_turn(&link->discovery, scope->cluster);
    return discovery_is_running(&link->discovery);
}

/* If validators.json names an epoch that no node has proved, asks the validators in that file for
 * the proof, one at a time. Returns true while that discovery is running. */
static bool discover_from_file(struct search *search, const struct search_scope *scope,
                               uint64_t now_ms)
{
    const struct membership *unproven = cluster_unproven(scope->cluster);
    struct discovery *discovery = &search->discovery;

    if (unproven != nullptr && unproven->set.epoch != search->unproven_epoch) {
        discovery_release(discovery, scope->cluster);
        search->unproven_epoch = unproven->set.epoch;
        search->unproven_ms = now_ms;
    }
    if (unproven != nullptr && !discovery_is_running(discovery) &&
        now_ms >= discovery->ended_ms + pause_ms(scope, search->unproven_ms, now_ms))
        discovery_ask(discovery, scope->cluster,
                      &unproven->cards[search->n_cards_tried++ % unproven->n]);
    discovery_turn(discovery, scope->cluster);
    return discovery_is_running(discovery);
}

uint64_t search_turn(struct search *search, const struct search_scope *scope, uint64_t now_ms)
{
    uint64_t lost_ms = 0;
    bool is_any_running = false;

    for (uint32_t i = 0; i < scope->n_links; i++) {
        lost_ms = max_u64(lost_ms, link_lost_ms(scope->links[i]));
        is_any_running |= discover_at_address(scope, scope->links[i], now_ms);
    }
    if (lost_ms != 0 &&
        now_ms >= max_u64(search->asked_ms, lost_ms) + pause_ms(scope, lost_ms, now_ms))
        ask_next(search, scope, now_ms);
    cluster_look(scope->cluster, lost_ms != 0 ? LOOK_MS : PAUSE_MAX_MS);
    is_any_running |= discover_from_file(search, scope, now_ms);
    return is_any_running ? now_ms + DISCOVERY_POLL_MS : CLOCK_NEVER;
}

void search_release(struct search *search, const struct apm2_cluster *cluster)
{
    discovery_release(&search->discovery, cluster);
}
