#include "services/libapm2/transport/scout.h"

/* For the handshake and the answers. The scout that follows goes on where this one has ended. */
constexpr unsigned ASK_MS = 3000;
constexpr unsigned ASK_ROUND_TRIPS = 12;
constexpr unsigned ASK_MAX_MS = 20000;

static void end(struct scout *scout)
{
    scout->was_answered = scout->client != nullptr && client_traffic(scout->client)->heard_ms != 0;
    apm2_client_close(&scout->client);
    scout->ended_ms = io_now_ms();
}

void scout_greet(struct scout *scout, const struct card *card)
{
    scout->target = *card;
    scout->greeting = io_greeting_start(card->address);
    if (scout->greeting == nullptr)
        end(scout);
}

void scout_ask(struct scout *scout, struct apm2_cluster *cluster, const struct card *card)
{
    scout->asked_ms = io_now_ms();
    if (!client_open_at(cluster, card, (struct client_options){.is_observed = true}, &scout->client,
                        nullptr))
        end(scout);
}

bool scout_is_out(const struct scout *scout)
{
    return scout->greeting != nullptr || scout->client != nullptr;
}

static void take_greeting(struct scout *scout, struct apm2_cluster *cluster,
                          const struct greeting *greeting)
{
    struct card *target = &scout->target;
    struct curve_key *key = &target->services[CARD_CONSENSUS].curve;

    scout->finding = SCOUT_NOTHING;
    if (greeting != nullptr && !hash_eq(&greeting->chain, &cluster->genesis->chain))
        scout->finding = SCOUT_OTHER_CLUSTER;
    else if (greeting != nullptr && !curve_key_eq(&greeting->curve, key))
        scout->finding = SCOUT_OTHER_KEYS;
    if (greeting == nullptr || scout->finding == SCOUT_OTHER_CLUSTER ||
        (scout->finding == SCOUT_NOTHING && greeting->client_port == target->client_port)) {
        end(scout);
        return;
    }
    *key = greeting->curve;
    target->client_port = greeting->client_port;
    scout_ask(scout, cluster, target);
}

/* The client itself passes the answer to the cluster handle. A node that sends anything else is not
 * listened to any further. */
static bool has_finished(struct scout *scout)
{
    const struct inquiry *inquiry = client_inquiry(scout->client);
    struct apm2_reply unasked;

    if (apm2_client_next(scout->client, &unasked) || !inquiry_is_open(inquiry) ||
        (inquiry->awaits_answer && client_traffic(scout->client)->unanswered_ms == 0))
        return true;
    const struct connection_status status = io_status(client_socket(scout->client));
    if (status.state == CONNECTION_UP)
        client_follow(scout->client);
    return status.state == CONNECTION_REFUSED || status.state == CONNECTION_REJECTED ||
           io_now_ms() >= scout->asked_ms +
                              min_u64(ASK_MS + ASK_ROUND_TRIPS * status.round_trip_ms, ASK_MAX_MS);
}

void scout_turn(struct scout *scout, struct apm2_cluster *cluster)
{
    if (scout->greeting != nullptr && io_greeting_is_done(scout->greeting)) {
        take_greeting(scout, cluster, io_greeting_result(scout->greeting));
        io_greeting_end(&scout->greeting);
    } else if (scout->client != nullptr && has_finished(scout)) {
        end(scout);
    }
}

void scout_release(struct scout *scout, const struct apm2_cluster *cluster)
{
    if (!cluster_is_inherited(cluster))
        io_greeting_end(&scout->greeting);
    apm2_client_close(&scout->client);
    *scout = (struct scout){.finding = SCOUT_NOTHING};
}
