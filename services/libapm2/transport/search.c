#include "services/libapm2/transport/search.h"

constexpr unsigned PAUSE_MAX_MS = 10000;
constexpr unsigned OUTAGE_PAUSE_MAX_MS = 2000;
/* A pause lasts this fraction of the time for which the search has been in vain. */
constexpr unsigned PAUSE_DIVISOR = 8;
constexpr unsigned LOOK_MS = 1000;
/* Within this time the other validators usually tell a node's new keys. */
constexpr unsigned GREET_AFTER_MS = 200;

static uint64_t pause_ms(const struct search_field *field, uint64_t since_ms, uint64_t now_ms)
{
    const uint64_t age_ms = now_ms - min_u64(since_ms, now_ms);

    return min_u64(max_u64(age_ms / PAUSE_DIVISOR, INQUIRY_PAUSE_MS),
                   field->is_outage ? OUTAGE_PAUSE_MAX_MS : PAUSE_MAX_MS);
}

/* The nodes take turns, so that one that withholds news delays them by a single pause. */
static void ask_next(struct search *search, const struct search_field *field, uint64_t now_ms)
{
    search->asked_ms = now_ms;
    for (uint32_t i = 0; i < field->n_links; i++) {
        const struct link *link = field->links[search->n_asked++ % field->n_links];
        if (link_is_up(link)) {
            inquiry_hurry(client_inquiry(link->client));
            client_follow(link->client);
            return;
        }
    }
}

/* A node with other keys ends the handshake. One with another client port refuses the connection,
 * but so does a stopped one, which is far more common. */
static bool is_greeting_due(const struct search_field *field, const struct link *link,
                            uint64_t now_ms)
{
    const uint64_t lost_ms = link_lost_ms(link), ended_ms = link->scout.ended_ms;

    if (lost_ms == 0 || now_ms < lost_ms + GREET_AFTER_MS || scout_is_out(&link->scout))
        return false;
    if (link->status.state == CONNECTION_REJECTED)
        return ended_ms == 0 || now_ms >= ended_ms + pause_ms(field, lost_ms, now_ms);
    return link->status.state == CONNECTION_REFUSED && field->is_outage &&
           now_ms >= max_u64(ended_ms, lost_ms) + PAUSE_MAX_MS;
}

/* These two return whether the scout is out. */
static bool scout_address(const struct search_field *field, struct link *link, uint64_t now_ms)
{
    const struct membership *members = &field->cluster->members;

    if (is_greeting_due(field, link, now_ms) && member_index(members, link->node) < members->n)
        scout_greet(&link->scout, &members->cards[member_index(members, link->node)]);
    scout_turn(&link->scout, field->cluster);
    return scout_is_out(&link->scout);
}

static bool scout_file(struct search *search, const struct search_field *field, uint64_t now_ms)
{
    const struct membership *unproven = cluster_unproven(field->cluster);
    struct scout *scout = &search->scout;

    if (unproven != nullptr && unproven->set.epoch != search->unproven_epoch) {
        scout_release(scout, field->cluster);
        search->unproven_epoch = unproven->set.epoch;
        search->unproven_ms = now_ms;
    }
    if (unproven != nullptr && !scout_is_out(scout) &&
        now_ms >= scout->ended_ms + pause_ms(field, search->unproven_ms, now_ms))
        scout_ask(scout, field->cluster, &unproven->cards[search->n_scouted++ % unproven->n]);
    scout_turn(scout, field->cluster);
    return scout_is_out(scout);
}

uint64_t search_turn(struct search *search, const struct search_field *field, uint64_t now_ms)
{
    uint64_t lost_ms = 0;
    bool is_any_out = false;

    for (uint32_t i = 0; i < field->n_links; i++) {
        lost_ms = max_u64(lost_ms, link_lost_ms(field->links[i]));
        is_any_out |= scout_address(field, field->links[i], now_ms);
    }
    if (lost_ms != 0 &&
        now_ms >= max_u64(search->asked_ms, lost_ms) + pause_ms(field, lost_ms, now_ms))
        ask_next(search, field, now_ms);
    cluster_look(field->cluster, lost_ms != 0 ? LOOK_MS : PAUSE_MAX_MS);
    is_any_out |= scout_file(search, field, now_ms);
    return is_any_out ? now_ms + SCOUT_POLL_MS : CLOCK_NEVER;
}

void search_release(struct search *search, const struct apm2_cluster *cluster)
{
    scout_release(&search->scout, cluster);
}
