/* Opens, observes and replaces the connections to one node. link.h describes a link's states. */
#include "services/libapm2/transport/link.h"

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/base/peer_set.h"

/* How long a link may be down in each state before its node counts as out of reach. */
constexpr unsigned REFUSED_MS = 1500;
constexpr unsigned DIALING_MS = 2000;
constexpr unsigned HANDSHAKING_MS = 3000;
/* The shortest and the longest interval at which the state of a link that is down is read. */
constexpr unsigned OBSERVE_MIN_MS = 5;
constexpr unsigned OBSERVE_MAX_MS = 250;
/* A connection on which no reply has come for this long is replaced, because a proxy may
 * acknowledge bytes and then drop them. The time doubles with each such replacement. */
constexpr unsigned STALLED_MS = 10000;
constexpr unsigned STALLED_MAX_MS = 40000;
/* A link that was heard within this time is not probed. */
constexpr unsigned QUIET_MS = 1000;
/* The time from a probe until a trial connection is opened, and between two trials. */
constexpr unsigned TRIAL_AFTER_MS = 300;
/* Timeouts leave time to upload the unanswered requests at this rate, which is 64 kbit/s. */
constexpr unsigned SLOWEST_BYTES_PER_MS = 8;
/* A link that stays down this long gets a new socket: libzmq stops dialling after some errors. */
constexpr unsigned ABANDONED_MS = 15000;
/* The range of the backoff during which a link stays closed because its node is at its limit. */
constexpr unsigned CLOSED_MIN_MS = 1000;
constexpr unsigned CLOSED_MAX_MS = 8000;
/* link_trouble does not report a shorter silence, because a node without a quorum takes 2 s to say
 * so. */
constexpr unsigned ANSWERING_MS = 2500;
constexpr unsigned MUTE_MS = 6000; /* see link_is_mute */
/* Round trips that differ by less count as equal, such as those between the zones of one region. */
constexpr unsigned NEAR_US = 2000;
/* A link is clogged when a transfer has lasted CLOGGED_MS. The other two times count from the last
 * moment at which it was clogged: how long urgent requests still use the urgent connection, and how
 * long that connection stays open. */
constexpr unsigned CLOGGED_MS = 300;
constexpr unsigned URGENT_CLIENT_USED_MS = 3000;
constexpr unsigned URGENT_CLIENT_KEPT_MS = 20000;

/* Hashes the address, port and key on the node's current card. Returns zeros if it has no card. */
static struct hash endpoint_of(const struct link *link)
{
    const struct membership *members = &link->cluster->members;
    uint32_t index = member_index(members, link->node);

    if (index == members->n)
        return (struct hash){{0}};
    const struct card *card = &members->cards[index];
    const struct span parts[] = {
        span_of(&card->client_port, sizeof(card->client_port)),
        span_of(&card->services[CARD_CONSENSUS].curve, sizeof(struct curve_key)),
        log_text(card->address)};
    return hash_tagged("apm2/endpoint/1", parts, N_ELEMENTS(parts));
}

bool link_open(struct link *link, bool is_urgent, struct apm2_error_detail *ret_detail)
{
    struct apm2_error_detail why;

    if (is_urgent)
        link->urgent_ms = io_now_ms();
    if (link->client != nullptr)
        return true;
    if (!is_urgent && io_now_ms() < link->closed_until_ms)
        return apm2_fail(ret_detail, APM_ERR_BUSY, REFUSAL_CONNECTIONS_TEXT);
    link->opened_ms = io_now_ms();
    link->closed_until_ms = 0;
    if (link->changed_ms == 0)
        link->changed_ms = link->opened_ms;
    bool is_open = client_open(link->cluster, member_index(&link->cluster->members, link->node),
                               (struct client_options){true, link->key}, &link->client, &why);
    link->lacks_descriptors = !is_open && apm_err_named(why.error) == APM_ERR_NO_DESCRIPTORS;
    if (!is_open)
        return apm2_pass_on(ret_detail, &why);
    link->endpoint = endpoint_of(link);
    return true;
}

static void end_probe(struct link *link)
{
    discovery_release(&link->trial, link->cluster);
    link->probed_ms = 0;
}

static void forget_transfers(struct link *link)
{
    apm2_client_close(&link->urgent_client);
    link->down = link->up = (struct link_direction){.is_moving = false};
}

void link_clear_peer(struct link *link)
{
    link->peer = PEER_NONE;
    forget_transfers(link);
}

void link_close(struct link *link)
{
    end_probe(link);
    apm2_client_close(&link->client);
    forget_transfers(link);
    link->status = (struct connection_status){.state = CONNECTION_DIALING};
    link->changed_ms = 0;
}

bool link_check_card(struct link *link)
{
    const struct hash endpoint = endpoint_of(link);

    if (hash_eq(&endpoint, &link->endpoint))
        return false;
    link_close(link);
    discovery_release(&link->discovery, link->cluster);
    return true;
}

bool link_observe(struct link *link)
{
    bool was_up = link_is_up(link);

    if (link->client != nullptr)
        link->status = io_status(client_socket(link->client));
    if (link_is_up(link) != was_up) {
        link->changed_ms = io_now_ms();
        link->discovery.finding = DISCOVERY_NOTHING;
    }
    return link_is_up(link) && !was_up;
}

struct round_trip link_round_trip(const struct link *link)
{
    struct round_trip trip = {.is_known = false};

    if (link_is_up(link) && client_traffic(link->client)->trip.is_known)
        return client_traffic(link->client)->trip;
    if (link_is_up(link) || link->status.state == CONNECTION_HANDSHAKING)
        round_trip_add(&trip, link->status.round_trip_ms);
    trip.least_ms = 0; /* a handshake does not measure distance, because a busy host slows it too */
    return trip;
}

bool link_is_distant(const struct link *link)
{
    return link->status.distance_us > NEAR_US;
}

/* The other node's distance has to be greater by more than half, and by more than NEAR_US. */
bool link_is_much_nearer(const struct link *link, const struct link *other)
{
    const uint64_t us = link->status.distance_us;

    return link_is_up(link) && other->status.distance_us > us + max_u64(NEAR_US, us / 2);
}

static uint64_t allowance_ms(const struct link *link)
{
    const struct round_trip trip = link_round_trip(link);

    return round_trip_allowance_ms(&trip);
}

bool link_is_transferring(const struct link *link)
{
    return link_is_up(link) && (link->down.is_moving || link->up.is_moving);
}

bool link_is_delivering(const struct link *link)
{
    return link_is_up(link) && (link->down.is_delivering || link->up.is_delivering);
}

bool link_may_carry_answer(const struct link *link, uint64_t moved_bytes)
{
    return link_is_delivering(link) &&
           link->moved_bytes - moved_bytes < 2 * (uint64_t)LARGE_JSON_BYTES_MAX;
}

/* ---- the urgent connection ---- */

static bool is_urgent_client_up(const struct link *link)
{
    return link->urgent_client != nullptr &&
           io_status(client_socket(link->urgent_client)).state == CONNECTION_UP;
}

uint64_t link_maintain_urgent_client(struct link *link, bool keeps_leases, uint64_t now_ms)
{
    const bool is_clogged = max_u64(link->down.moving_ms, link->up.moving_ms) >= CLOGGED_MS;

    if (is_clogged)
        link->clogged_ms = now_ms;
    if (link->urgent_client != nullptr) {
        const uint64_t owed_ms = client_traffic(link->urgent_client)->unanswered_ms;
        /* Close it if it is no longer needed, or if it has become mute. */
        if (now_ms >= link->clogged_ms + URGENT_CLIENT_KEPT_MS ||
            (owed_ms != 0 && now_ms >= owed_ms + MUTE_MS + allowance_ms(link)))
            apm2_client_close(&link->urgent_client);
    }
    if (link->urgent_client == nullptr && is_clogged && keeps_leases && link_is_up(link))
        (void)client_open(link->cluster, member_index(&link->cluster->members, link->node),
                          (struct client_options){false, link->key}, &link->urgent_client, nullptr);
    return link->urgent_client == nullptr || is_urgent_client_up(link)
               ? CLOCK_NEVER
               : now_ms + LINK_TRANSFER_POLL_MS;
}

struct apm2_client *link_urgent_client(const struct link *link)
{
    return io_now_ms() < link->clogged_ms + URGENT_CLIENT_USED_MS && is_urgent_client_up(link)
               ? link->urgent_client
               : nullptr;
}

/* ---- dead connections ---- */

/* True if the connection should be replaced. A link that is down is dead after ABANDONED_MS without
 * activity, unless its handshake is running or a new socket would fail in the same way (unknown
 * host name, connection refused). A link that is up is dead if a reply is overdue and no transfer
 * explains that. The time for the reply counts from when the slowest line would have uploaded the
 * requests, or from when the link was last clogged. */
static bool is_dead(const struct link *link, uint64_t now_ms)
{
    const struct client_traffic *traffic = client_traffic(link->client);
    uint64_t upload_ms = traffic->unanswered_bytes / SLOWEST_BYTES_PER_MS;

    if (!link_is_up(link))
        return link->status.state != CONNECTION_HANDSHAKING &&
               link->status.state != CONNECTION_UNRESOLVED &&
               link->status.state != CONNECTION_REFUSED &&
               now_ms >= max_u64(traffic->heard_ms, max_u64(link->changed_ms, link->opened_ms)) +
                             ABANDONED_MS;
    return traffic->unanswered_ms != 0 &&
           now_ms >= max_u64(traffic->unanswered_ms + upload_ms, link->clogged_ms) +
                         4 * allowance_ms(link) +
                         retry_pause_ms(STALLED_MS, link->n_stalls, STALLED_MAX_MS) &&
           !link_is_transferring(link);
}

void link_probe(struct link *link)
{
    const struct apm2_cluster *cluster = link->cluster;

    if (link->probed_ms != 0 || link_silence_ms(link) < QUIET_MS || cluster->is_lone_host ||
        cluster->local_socket != nullptr)
        return;
    link->probed_ms = io_now_ms();
    validator_poll_hurry(client_validator_poll(link->client));
    client_follow(link->client);
}

/* Advances a probe. Returns true if the node answers on the trial connection while the link's own
 * connection stays silent. A trial starts once the probe's query could have been uploaded and
 * answered, and is repeated until the node answers on one of the two. */
static bool has_probe_failed(struct link *link, uint64_t now_ms)
{
    const struct membership *members = &link->cluster->members;
    const struct client_traffic *traffic = client_traffic(link->client);
    const uint32_t index = member_index(members, link->node);
    struct discovery *trial = &link->trial;

    if (!link_is_up(link) || traffic->heard_ms >= link->probed_ms || link_is_transferring(link) ||
        index == members->n) {
        end_probe(link);
        return false;
    }
    /* A node that was only paused answers on both connections, in any order, so the link's own
     * connection gets a little more time. */
    if (trial->was_answered)
        return now_ms >= trial->ended_ms + TRIAL_AFTER_MS + allowance_ms(link);
    if (!discovery_is_running(trial) &&
        now_ms >= max_u64(link->probed_ms, trial->ended_ms) + TRIAL_AFTER_MS + allowance_ms(link) +
                      traffic->unanswered_bytes / SLOWEST_BYTES_PER_MS)
        discovery_ask(trial, link->cluster, &members->cards[index]);
    discovery_turn(trial, link->cluster);
    return false;
}

uint64_t link_maintain(struct link *link, uint64_t now_ms)
{
    link->was_replaced = link->probed_ms != 0 && has_probe_failed(link, now_ms);
    if (link->client != nullptr && link->closed_until_ms != 0) {
        link_close(link);
    } else if (link->client != nullptr && (link->was_replaced || is_dead(link, now_ms))) {
        /* A link that was already down keeps the time at which it went down. */
        uint64_t down_ms = link_is_up(link) ? 0 : link->changed_ms;
        link->n_stalls += link_is_up(link);
        link_close(link);
        link->changed_ms = down_ms;
        (void)link_open(link, false, nullptr);
    }
    if (link->probed_ms != 0)
        return now_ms + DISCOVERY_POLL_MS;
    if (link->client == nullptr || link_is_up(link))
        return CLOCK_NEVER;
    /* The interval grows by a sixteenth of the time for which the link has been down. */
    return now_ms + min_u64(OBSERVE_MIN_MS + (io_now_ms() - link->changed_ms) / 16, OBSERVE_MAX_MS);
}

/* If the node is at its limit of connections, this sets `closed_until_ms`, and link_maintain closes
 * the link. Otherwise the node would disconnect other programs, which would all reconnect. A holder
 * of leases keeps its connection. */
void link_hear(struct link *link, const struct apm2_reply *reply)
{
    struct apm2_error_detail why;

    link->n_stalls = 0;
    link->is_over_limit = false;
    if (apm_err_named(reply->error) == APM_ERR_BUSY) {
        refusal_read(reply->error, reply->detail, &why);
        link->is_over_limit = refusal_in(&why).kind == REFUSAL_CONNECTIONS;
    }
    if (!link->is_over_limit)
        link->n_closings = 0;
    else if (link->closed_until_ms == 0 &&
             (link->urgent_ms == 0 || io_now_ms() >= link->urgent_ms + LINK_HOLDER_MS))
        link->closed_until_ms =
            io_now_ms() + backoff_ms(CLOSED_MIN_MS, link->n_closings++, CLOSED_MAX_MS);
}

bool link_is_refused(const struct link *link)
{
    return link->status.state == CONNECTION_REFUSED || link->status.state == CONNECTION_REJECTED;
}

bool link_is_out_of_reach(const struct link *link)
{
    uint64_t limit_ms = link_is_refused(link) ? REFUSED_MS : DIALING_MS;

    if (link->status.state == CONNECTION_HANDSHAKING)
        limit_ms = HANDSHAKING_MS + 4 * allowance_ms(link);
    return !link_is_up(link) && link->changed_ms != 0 && io_now_ms() >= link->changed_ms + limit_ms;
}

/* A node at its limit also closes connections during the handshake, so the flag stays valid while
 * the link is down. Only CONNECTION_REFUSED overrides it, because then nothing listens there. */
bool link_is_over_limit(const struct link *link)
{
    return link->is_over_limit && link->status.state != CONNECTION_REFUSED;
}

bool link_is_failing(const struct link *link)
{
    if (link_is_up(link))
        return false;
    bool was_lost = link->client != nullptr && client_traffic(link->client)->heard_ms != 0;
    return was_lost || link->is_over_limit || link_is_refused(link) || link_is_out_of_reach(link);
}

bool link_is_of_little_use(const struct link *link)
{
    return link->is_outpaced || link_is_failing(link);
}

bool link_is_mute(const struct link *link)
{
    const uint64_t since_ms = link_is_up(link) ? client_traffic(link->client)->unanswered_ms : 0;

    return since_ms != 0 &&
           io_now_ms() >= max_u64(since_ms, link->clogged_ms) + MUTE_MS + allowance_ms(link) &&
           !link_is_transferring(link);
}

uint64_t link_lost_ms(const struct link *link)
{
    if (link_is_mute(link))
        return client_traffic(link->client)->unanswered_ms + MUTE_MS;
    return link_is_failing(link) && !link_is_over_limit(link) ? link->changed_ms : 0;
}

bool link_has_departed(const struct link *link)
{
    const struct apm2_cluster *cluster = link->cluster;
    const uint32_t index = member_index(&cluster->members, link->node);

    return index == cluster->members.n || peer_set_has(cluster->departed, index);
}

uint64_t link_silence_ms(const struct link *link)
{
    if (!link_is_up(link) || link_is_transferring(link))
        return 0;
    return io_now_ms() - max_u64(client_traffic(link->client)->heard_ms,
                                 max_u64(link->changed_ms, link->clogged_ms));
}

/* True if the node owes no reply, or has sent something recently. */
static bool is_answering(const struct link *link)
{
    const struct client_traffic *traffic = client_traffic(link->client);

    return traffic->unanswered_ms == 0 ||
           (traffic->heard_ms != 0 && link_silence_ms(link) < ANSWERING_MS);
}

const char *link_trouble(const struct link *link)
{
    static const char *const texts[] = {
        [CONNECTION_DIALING] = "no reply to the attempt to connect",
        [CONNECTION_UNRESOLVED] = "host name not resolved",
        [CONNECTION_REFUSED] = "connection refused or no route",
        [CONNECTION_HANDSHAKING] = "handshake not finished",
        [CONNECTION_REJECTED] = "connection closed during the handshake",
        [CONNECTION_UP] = "connected, but no reply",
    };

    if (link_is_over_limit(link))
        return "at its limit of client connections";
    if (link_is_transferring(link))
        return link->down.is_moving ? "its answer is still arriving"
                                    : "the request is still being sent";
    if (link->client == nullptr || (link_is_up(link) && is_answering(link)))
        return nullptr;
    if (link_is_refused(link) && link->discovery.finding == DISCOVERY_OTHER_CLUSTER)
        return "a node of another cluster answers there";
    if (link_is_refused(link) && link->discovery.finding == DISCOVERY_OTHER_KEYS)
        return "a node with other keys answers there, and proves no change";
    return texts[link->status.state];
}
