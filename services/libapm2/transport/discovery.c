/* Runs one discovery: it fetches a node's greeting if necessary, connects, and asks for the
 * validators. discovery.h describes the states. */
#include "services/libapm2/transport/discovery.h"

/* The handshake and the answers together may take ASK_MS plus ASK_ROUND_TRIPS round trips, and at
 * most ASK_MAX_MS. The cluster handle keeps the epochs that were proved until then, so the next
 * discovery continues from there. */
constexpr unsigned ASK_MS = 3000;
constexpr unsigned ASK_ROUND_TRIPS = 12;
constexpr unsigned ASK_MAX_MS = 20000;

static void end(struct discovery *discovery)
{
    discovery->was_answered =
        discovery->client != nullptr && client_traffic(discovery->client)->heard_ms != 0;
    apm2_client_close(&discovery->client);
    discovery->ended_ms = io_now_ms();
}

void discovery_greet(struct discovery *discovery, const struct card *card)
{
    discovery->target = *card;
    discovery->greeting = io_greeting_start(card->address);
    if (discovery->greeting == nullptr)
        end(discovery);
}

void discovery_ask(struct discovery *discovery, struct apm2_cluster *cluster,
                   const struct card *card)
{
    discovery->asked_ms = io_now_ms();
    /* Without `is_observed`, io_status would not report the state that has_finished reads. */
    if (!client_open_at(cluster, card, (struct client_options){.is_observed = true},
                        &discovery->client, nullptr))
        end(discovery);
}

bool discovery_is_running(const struct discovery *discovery)
{
    return discovery->greeting != nullptr || discovery->client != nullptr;
}

/* Records the finding. The discovery goes on only if the greeting comes from this cluster and names
 * another key or port than the card, because the link is already dialling the card's own. */
static void take_greeting(struct discovery *discovery, struct apm2_cluster *cluster,
                          const struct greeting *greeting)
{
    struct card *target = &discovery->target;
    struct curve_key *key = &target->services[CARD_CONSENSUS].curve;

    discovery->finding = DISCOVERY_NOTHING; /* no mismatch to report, even if no greeting came */
    if (greeting != nullptr && !hash_eq(&greeting->chain, &cluster->genesis->chain))
        discovery->finding = DISCOVERY_OTHER_CLUSTER;
    else if (greeting != nullptr && !curve_key_eq(&greeting->curve, key))
        discovery->finding = DISCOVERY_OTHER_KEYS;
    const bool matches_card = greeting != nullptr && discovery->finding == DISCOVERY_NOTHING &&
                              greeting->client_port == target->client_port;
    if (greeting == nullptr || discovery->finding == DISCOVERY_OTHER_CLUSTER || matches_card) {
        end(discovery);
        return;
    }
    *key = greeting->curve;
    target->client_port = greeting->client_port;
    discovery_ask(discovery, cluster, target);
}

/* Reads from the node, and sends the next poll if one is due. apm2_client_next passes the answers
 * to the cluster handle, and returns true only for other replies. This function returns true if the
 * node has answered in full or has sent anything but an answer, if the connection has failed, or if
 * the time is up. */
static bool has_finished(struct discovery *discovery)
{
    const struct validator_poll *poll = client_validator_poll(discovery->client);
    struct apm2_reply unasked;

    /* Sending the poll sets `unanswered_ms`, and any frame from the node clears it. So if it is 0
     * while the poll awaits its answer, the node has sent something else. */
    if (apm2_client_next(discovery->client, &unasked) || !validator_poll_is_open(poll) ||
        (poll->awaits_answer && client_traffic(discovery->client)->unanswered_ms == 0))
        return true;
    const struct connection_status status = io_status(client_socket(discovery->client));
    if (status.state == CONNECTION_UP)
        client_follow(discovery->client); /* sends the validator poll, if it is due */
    /* REFUSED: TCP could not connect. REJECTED: the node hung up during the handshake. */
    return status.state == CONNECTION_REFUSED || status.state == CONNECTION_REJECTED ||
           io_now_ms() >= discovery->asked_ms +
                              min_u64(ASK_MS + ASK_ROUND_TRIPS * status.round_trip_ms, ASK_MAX_MS);
}

void discovery_turn(struct discovery *discovery, struct apm2_cluster *cluster)
{
    if (discovery->greeting != nullptr && io_greeting_is_done(discovery->greeting)) {
        take_greeting(discovery, cluster, io_greeting_result(discovery->greeting));
        io_greeting_end(&discovery->greeting);
    } else if (discovery->client != nullptr && has_finished(discovery)) {
        end(discovery);
    }
}

void discovery_release(struct discovery *discovery, const struct apm2_cluster *cluster)
{
    /* In a forked child, the thread that fetches the greeting has stayed with the parent, so the
     * child must leave the fetch alone. */
    if (!cluster_is_inherited(cluster))
        io_greeting_end(&discovery->greeting);
    apm2_client_close(&discovery->client);
    *discovery = (struct discovery){.finding = DISCOVERY_NOTHING};
}
