/* Numbers the validators, maintains their links, chooses which ones to ask, and describes their
 * problems for error messages. */
#include "services/libapm2/transport/peer_table.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/advice.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/buf.h"
#include "services/libapm2/transport/agreement.h"

/* If a link takes longer than this to come up, or its node is distant, the links to all other peers
 * are opened too, so that an alternative is ready. */
constexpr unsigned SPARE_AFTER_MS = 100;
/* With fewer free file descriptors than this, a failure to send is blamed on their lack. */
constexpr unsigned DESCRIPTORS_TO_CONNECT = 2;
/* A round trip of at least this time counts as long, and error messages mention it. */
constexpr unsigned NOTABLE_MS = 50;
/* An outage begins when too few validators have answered for this long, plus the round trips that a
 * new connection takes. */
constexpr unsigned TOO_FEW_MS = 4000;
constexpr unsigned TOO_FEW_ROUND_TRIPS = 6;

static struct link *find_link(const struct peer_table *peers, const char *node)
{
    for (uint32_t i = 0; i < peers->n_links; i++)
        if (strcmp(peers->links[i]->node, node) == 0)
            return peers->links[i];
    return nullptr;
}

const struct link *peer_table_link_of(const struct peer_table *peers, uint32_t node)
{
    return find_link(peers, peers->cluster->members.cards[node].id);
}

static struct link *link_for(struct peer_table *peers, const char *node)
{
    struct link *link = find_link(peers, node);

    if (link != nullptr)
        return link;
    MUST(peers->n_links < PEER_TABLE_LINKS_MAX);
    link = peers->links[peers->n_links++] = mem_new(1, sizeof(*link));
    *link = (struct link){.cluster = peers->cluster, .key = peers->key, .peer = PEER_NONE};
    (void)snprintf(link->node, sizeof(link->node), "%s", node);
    return link;
}

static void add_peer(struct peer_table *peers, const char *node)
{
    struct link *link = link_for(peers, node);

    link->peer = peers->n;
    peers->by_peer[peers->n++] = link;
}

static void drop_link(struct peer_table *peers, uint32_t i)
{
    link_close(peers->links[i]);
    discovery_release(&peers->links[i]->discovery, peers->cluster);
    free(peers->links[i]);
    peers->links[i] = peers->links[--peers->n_links];
}

static uint32_t count_validators(const struct apm2_cluster *cluster)
{
    return cluster->members.n - peer_set_count(cluster->departed);
}

/* Renumbers the peers, starting with `first`, which is an index in the cluster's members. If that
 * node has departed, it may lie in addition to f validators, so one more reply is needed. */
static void renumber(struct peer_table *peers, uint32_t first)
{
    const struct apm2_cluster *cluster = peers->cluster;
    const struct membership *members = &cluster->members;

    for (uint32_t i = peers->n_links; i-- > 0;) {
        link_clear_peer(peers->links[i]);
        (void)link_check_card(peers->links[i]);
        if (link_has_departed(peers->links[i]) &&
            strcmp(peers->links[i]->node, members->cards[first].id) != 0)
            drop_link(peers, i);
    }
    peers->generation++;
    peers->line = (struct client_line){.busy_from_ms = 0};
    peers->epoch = cluster->epoch;
    peers->n = peers->first = 0;
    peers->n_needed = peers->trusts_first ? 1
                                          : agreement_needed(count_validators(cluster)) +
                                                peer_set_has(cluster->departed, first);
    add_peer(peers, members->cards[first].id);
    for (uint32_t i = 1; !peers->trusts_first && i < members->n; i++)
        if (!peer_set_has(cluster->departed, (first + i) % members->n))
            add_peer(peers, members->cards[(first + i) % members->n].id);
}

/* A link that cannot be opened now is tried again when it is needed. */
static void open_peers(struct peer_table *peers, uint64_t which)
{
    for (; which != 0; which &= which - 1)
        (void)link_open(peers->by_peer[peer_set_first(which)], false, nullptr);
}

bool peer_table_set_first(struct peer_table *peers, uint32_t node)
{
    const struct link *link = peer_table_link_of(peers, node);
    bool keeps_peers =
        link != nullptr && link->peer != PEER_NONE && peers->epoch == peers->cluster->epoch &&
        (link->peer == peers->first || !link_has_departed(peers->by_peer[peers->first]));

    if (keeps_peers)
        peers->first = link->peer;
    else
        renumber(peers, node);
    open_peers(peers, peer_bit(peers->first) | peer_table_usual(peers));
    return !keeps_peers;
}

void peer_table_sign_in(struct peer_table *peers, const struct apm2_key *key)
{
    peers->key = key;
    peers->generation++;
    for (uint32_t i = 0; i < peers->n_links; i++) {
        peers->links[i]->key = key;
        link_close(peers->links[i]);
    }
}

void peer_table_release(struct peer_table *peers)
{
    while (peers->n_links > 0)
        drop_link(peers, 0);
    search_release(&peers->search, peers->cluster);
}

/* ---- observing ---- */

static void insert_sorted(uint64_t *values, uint32_t n, uint64_t value)
{
    for (; n > 0 && values[n - 1] > value; n--)
        values[n] = values[n - 1];
    values[n] = value;
}

/* Sets the table's allowance and distance, each to the (f + 1)th smallest value among the links, or
 * to the largest if there are fewer. A stalled handshake looks like a fast one, so a link that is
 * not up counts only if it has measured a long round trip. */
static void estimate(struct peer_table *peers)
{
    UNCLEARED uint64_t allowances_ms[IO_WAIT_MAX], distances_ms[IO_WAIT_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < peers->n_links; i++) {
        const struct link *link = peers->links[i];
        const struct round_trip trip = link_round_trip(link);
        if (!trip.is_known ||
            (link_is_up(link) ? link->peer == PEER_NONE : link->status.round_trip_ms < NOTABLE_MS))
            continue;
        insert_sorted(allowances_ms, n, round_trip_allowance_ms(&trip));
        insert_sorted(distances_ms, n++, trip.least_ms);
    }
    if (n == 0)
        return;
    uint32_t rank = (n < peers->n_needed ? n : peers->n_needed) - 1;
    peers->allowance_ms = allowances_ms[rank];
    peers->distance_ms = distances_ms[rank];
}

/* A table with `trusts_first` has only one peer. If that node is lost or has departed, only the
 * other validators can tell where it is now, or which node has replaced it. */
static void open_all_validators(struct peer_table *peers)
{
    const struct apm2_cluster *cluster = peers->cluster;

    for (uint32_t i = 0; i < cluster->members.n && peers->n_links < VALIDATORS_MAX; i++)
        if (!peer_set_has(cluster->departed, i))
            (void)link_open(link_for(peers, cluster->members.cards[i].id), false, nullptr);
}

/* Reconnects the links whose cards name a new address or key. Each peer keeps its number, so the
 * requests to the other peers are not disturbed. */
static void apply_new_cards(struct peer_table *peers)
{
    peers->n_cards_taken = peers->cluster->n_cards_taken;
    for (uint32_t i = 0; i < peers->n_links; i++) {
        const bool was_open = peers->links[i]->client != nullptr;
        if (link_check_card(peers->links[i]) && was_open)
            (void)link_open(peers->links[i], false, nullptr);
    }
}

/* A node that has not been needed yet, or is only at its connection limit, is not absent. */
static bool is_absent(const struct link *link)
{
    return link->client != nullptr && !link_is_over_limit(link) &&
           (!link_is_up(link) || link_is_mute(link));
}

/* True if the trusted peer is absent, or if the validators that are not absent are no quorum. */
static bool are_too_few(const struct peer_table *peers)
{
    const uint64_t absent = peer_table_where(peers, is_absent);

    if (absent == 0 || peers->trusts_first)
        return absent != 0;
    const uint64_t validators = peer_table_all(peers) & ~peer_table_where(peers, link_has_departed);
    return validators == 0 ||
           peer_set_count(validators & ~absent) < quorum_size(peer_set_count(validators));
}

static void judge_outage(struct peer_table *peers, uint64_t now_ms)
{
    if (!are_too_few(peers)) {
        peers->too_few_ms = 0;
        peers->is_outage = false;
    } else if (peers->too_few_ms == 0) {
        peers->too_few_ms = now_ms;
    } else if (now_ms >=
               peers->too_few_ms + TOO_FEW_MS + TOO_FEW_ROUND_TRIPS * peers->allowance_ms) {
        peers->is_outage = true;
    }
}

/* Runs the search for lost validators, and applies the cards that have arrived. There is nothing to
 * search for if the program talks only to a lone host or to a local socket. */
static void run_search(struct peer_table *peers, bool needs_others, uint64_t now_ms)
{
    if (peers->cluster->is_lone_host || peers->cluster->local_socket != nullptr)
        return;
    if (needs_others)
        open_all_validators(peers);
    const struct search_scope scope = {peers->cluster, peers->links, peers->n_links,
                                       peers->is_outage};
    peers->maintain_ms = min_u64(peers->maintain_ms, search_turn(&peers->search, &scope, now_ms));
    if (peers->n_cards_taken != peers->cluster->n_cards_taken) {
        apply_new_cards(peers);
        peers->maintain_ms = now_ms;
    }
}

/* Measures the transfers, and opens or closes urgent connections. Returns when it is due again. */
static uint64_t maintain_transfers(struct peer_table *peers, uint64_t now_ms)
{
    uint64_t due_ms = line_look(&peers->line, peers->by_peer, peers->n, peers->distance_ms);

    for (uint32_t i = 0; i < peers->n; i++)
        due_ms = min_u64(due_ms, link_maintain_urgent_client(
                                     peers->by_peer[i], now_ms < peers->holder_until_ms, now_ms));
    return due_ms;
}

void peer_table_maintain(struct peer_table *peers)
{
    const struct link *first = peers->by_peer[peers->first];
    const bool has_first_departed = peers->cluster->departed != 0 && link_has_departed(first);
    uint64_t now_ms = io_now_ms();
    bool needs_spare = false;

    peers->maintain_ms = maintain_transfers(peers, now_ms);
    for (uint32_t i = 0; i < peers->n_links; i++) {
        struct link *link = peers->links[i];
        bool is_new = link_observe(link);
        peers->n_connects += is_new;
        if (is_new)
            validator_poll_hurry(client_validator_poll(link->client));
        /* Normally only the first peer and new connections are polled for the validators. All links
         * are, while the first peer is down or has departed. */
        if (link_is_up(link) &&
            (is_new || link == first || !link_is_up(first) || has_first_departed))
            client_follow(link->client);
        peers->maintain_ms = min_u64(peers->maintain_ms, link_maintain(link, now_ms));
        needs_spare |= link->client != nullptr && !link_is_up(link) && !link->is_over_limit &&
                       now_ms >= link->changed_ms + SPARE_AFTER_MS;
        needs_spare |= link_is_distant(link);
    }
    if (needs_spare)
        open_peers(peers, peer_table_all(peers) & ~peer_table_where(peers, link_is_over_limit));
    estimate(peers);
    judge_outage(peers, now_ms);
    run_search(peers,
               peers->trusts_first &&
                   (has_first_departed || (!link_is_up(first) && link_lost_ms(first) != 0)),
               now_ms);
}

void peer_table_note_lease_use(struct peer_table *peers)
{
    peers->holder_until_ms = io_now_ms() + LINK_HOLDER_MS;
}

void peer_table_probe(const struct peer_table *peers)
{
    for (uint32_t i = 0; i < peers->n_links; i++)
        link_probe(peers->links[i]);
}

uint32_t peer_table_clients(const struct peer_table *peers, struct apm2_client **ret_clients)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < peers->n_links; i++) {
        if (peers->links[i]->client != nullptr)
            ret_clients[n++] = peers->links[i]->client;
        if (peers->links[i]->urgent_client != nullptr)
            ret_clients[n++] = peers->links[i]->urgent_client;
    }
    return n;
}

uint64_t peer_table_allowance_ms(const struct peer_table *peers, uint32_t peer)
{
    const struct round_trip trip = link_round_trip(peers->by_peer[peer]);

    return round_trip_allowance_ms(&trip);
}

/* ---- sets ---- */

uint64_t peer_table_all(const struct peer_table *peers)
{
    return peers->n >= VALIDATORS_MAX ? UINT64_MAX : peer_bit(peers->n) - 1;
}

uint64_t peer_table_where(const struct peer_table *peers, bool (*is_so)(const struct link *link))
{
    uint64_t found = 0;

    for (uint32_t i = 0; i < peers->n; i++)
        found |= is_so(peers->by_peer[i]) ? peer_bit(i) : 0;
    return found;
}

uint64_t peer_table_fill(const struct peer_table *peers, uint64_t chosen, uint64_t candidates,
                         uint32_t n)
{
    for (uint32_t i = 0; i < peers->n && peer_set_count(chosen) < n; i++)
        chosen |= candidates & peer_bit((peers->first + i) % peers->n);
    return chosen;
}

uint64_t peer_table_usual(const struct peer_table *peers)
{
    uint32_t n = 2 * peers->n_needed - 1;

    return peer_table_fill(peers,
                           peer_table_fill(peers, 0, ~peer_table_where(peers, link_is_failing), n),
                           UINT64_MAX, n);
}

void peer_table_demote(const struct peer_table *peers, uint64_t which)
{
    uint64_t newest = 0;

    for (uint32_t i = 0; i < peers->n; i++)
        if (peers->by_peer[i]->demotion > newest)
            newest = peers->by_peer[i]->demotion;
    for (; which != 0; which &= which - 1)
        peers->by_peer[peer_set_first(which)]->demotion = newest + 1;
}

static bool is_better(const struct link *link, const struct link *other)
{
    return link->demotion != other->demotion ? link->demotion < other->demotion
                                             : link_is_much_nearer(link, other);
}

/* Returns the best candidate. Of equal ones, it takes the earliest counting from the first peer. */
static uint32_t best_of(const struct peer_table *peers, uint64_t candidates)
{
    uint32_t best = peer_set_first(peer_table_fill(peers, 0, candidates, 1));

    for (uint32_t i = 0; i < peers->n; i++) {
        const uint32_t peer = (peers->first + i) % peers->n;
        if (peer_set_has(candidates, peer) && is_better(peers->by_peer[peer], peers->by_peer[best]))
            best = peer;
    }
    return best;
}

uint64_t peer_table_best(const struct peer_table *peers, uint64_t candidates, uint32_t n)
{
    const uint64_t trusted = candidates & ~peer_table_doubted(peers);
    const uint64_t ranks[] = {trusted & ~peer_table_where(peers, link_is_of_little_use), trusted,
                              candidates};
    uint64_t chosen = 0;

    for (size_t i = 0; i < N_ELEMENTS(ranks); i++)
        while (peer_set_count(chosen) < n && (ranks[i] & ~chosen) != 0)
            chosen |= peer_bit(best_of(peers, ranks[i] & ~chosen));
    return chosen;
}

static bool has_much_nearer_rival(const struct peer_table *peers, uint32_t peer, uint64_t rivals)
{
    for (; rivals != 0; rivals &= rivals - 1)
        if (link_is_much_nearer(peers->by_peer[peer_set_first(rivals)], peers->by_peer[peer]))
            return true;
    return false;
}

uint32_t peer_table_near(const struct peer_table *peers)
{
    const bool is_first_coming =
        peers->by_peer[peers->first]->status.state == CONNECTION_HANDSHAKING;
    const uint64_t up = peer_table_where(peers, link_is_up) & ~peer_table_doubted(peers);
    const uint64_t candidates = up | (is_first_coming ? peer_bit(peers->first) : 0);

    for (uint32_t i = 0; i < peers->n; i++) {
        const uint32_t peer = (peers->first + i) % peers->n;
        if (peer_set_has(candidates, peer) && !has_much_nearer_rival(peers, peer, up))
            return peer;
    }
    return peers->first;
}

void peer_table_doubt(const struct peer_table *peers, uint32_t peer)
{
    uint32_t index = member_index(&peers->cluster->members, peers->by_peer[peer]->node);

    if (index < peers->cluster->members.n)
        peers->cluster->is_doubted[index] = true;
}

uint64_t peer_table_doubted(const struct peer_table *peers)
{
    uint64_t found = 0;

    for (uint32_t i = 0; i < peers->cluster->members.n; i++) {
        const struct link *link =
            peers->cluster->is_doubted[i] ? peer_table_link_of(peers, i) : nullptr;
        if (link != nullptr && link->peer != PEER_NONE)
            found |= peer_bit(link->peer);
    }
    return found;
}

/* ---- errors ---- */

/* Lists the peers' problems, and groups the peers that have the same one. link_trouble returns
 * constant strings, so their addresses can be compared. */
static void describe(const struct peer_table *peers, struct buf *text)
{
    const char *opening = " (";
    uint64_t done = 0, trip_ms = 0;

    for (uint32_t i = 0; i < peers->n; i++) {
        const char *trouble = link_trouble(peers->by_peer[i]);
        trip_ms = max_u64(trip_ms, link_round_trip(peers->by_peer[i]).mean_us / 1000);
        if (trouble == nullptr || peer_set_has(done, i))
            continue;
        for (uint32_t k = i; k < peers->n; k++) {
            if (link_trouble(peers->by_peer[k]) != trouble)
                continue;
            (void)buf_printf(text, "%s%s", k == i ? opening : ", ", peers->by_peer[k]->node);
            done |= peer_bit(k);
        }
        (void)buf_printf(text, ": %s", trouble);
        opening = "; ";
    }
    if (trip_ms >= NOTABLE_MS)
        (void)buf_printf(text, "%sa round trip takes %llu ms or more", opening,
                         (unsigned long long)trip_ms);
    if (done != 0 || trip_ms >= NOTABLE_MS)
        (void)buf_text(text, ")");
}

void peer_table_describe(const struct peer_table *peers, char *ret_text, size_t capacity)
{
    struct buf text;

    buf_init(&text, 8 * KIB);
    describe(peers, &text);
    (void)snprintf(ret_text, capacity, "%s", buf_str(&text));
    buf_release(&text);
}

void peer_table_fail(const struct peer_table *peers, enum apm_err err, const char *text,
                     struct apm2_error_detail *ret_detail)
{
    (void)apm2_fail(ret_detail, err, text);
    size_t size = strlen(ret_detail->text);
    peer_table_describe(peers, ret_detail->text + size, sizeof(ret_detail->text) - size);
}

/* The text ends with a hint for the user, which is never shortened. If room is short, the list of
 * the nodes' problems before it is cut, and ends with "...". */
void peer_table_explain_outage(const struct peer_table *peers, struct apm2_error_detail *ret_detail)
{
    const struct membership *unproven = cluster_unproven(peers->cluster);
    char hint[192];

    if (peers->trusts_first && link_has_departed(peers->by_peer[peers->first]))
        (void)snprintf(hint, sizeof(hint), ". That node is no validator any more: name another");
    else if (unproven != nullptr)
        (void)snprintf(hint, sizeof(hint),
                       ". " MEMBERSHIP_FILE " names other validators, but none of them answers "
                       "with a proof: check that this host reaches them, as %.60s",
                       unproven->cards[0].address);
    else
        advice_write(hint, sizeof(hint),
                     ". If they have moved or were replaced, run: apm2 --cluster %s consensus "
                     "find HOST",
                     peers->cluster->shown_path);
    peer_table_fail(peers, APM_ERR_UNREACHABLE, "too few validators answer", ret_detail);
    const size_t room = sizeof(ret_detail->text) - sizeof("...") - strlen(hint);
    const size_t size = min_u64(strlen(ret_detail->text), room);
    (void)snprintf(ret_detail->text + size, sizeof(ret_detail->text) - size, "%s%s",
                   ret_detail->text[size] != 0 ? "..." : "", hint);
}

static bool lacks_descriptors(const struct link *link)
{
    return link->lacks_descriptors;
}

void peer_table_explain_unsent(const struct peer_table *peers, struct apm2_error_detail *ret_detail)
{
    /* libzmq reports no error when it cannot get a descriptor for a connection. */
    if (peer_table_where(peers, lacks_descriptors) != 0 ||
        !descriptors_are_free(DESCRIPTORS_TO_CONNECT)) {
        (void)apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
        return;
    }
    if (peer_table_where(peers, link_is_over_limit) != 0) {
        (void)apm2_fail(ret_detail, APM_ERR_BUSY, REFUSAL_CONNECTIONS_TEXT);
        return;
    }
    /* If some link is up, the failure concerns only the node that the request was meant for. */
    bool is_one = peers->n == 1 || peer_table_where(peers, link_is_up) != 0;
    peer_table_fail(peers, APM_ERR_UNREACHABLE,
                    is_one ? "the node does not answer" : "no node answers", ret_detail);
    size_t size = strlen(ret_detail->text);
    if (!is_one && peer_table_where(peers, link_is_refused) == peer_table_all(peers))
        (void)snprintf(ret_detail->text + size, sizeof(ret_detail->text) - size,
                       ". If each has another key or address by now, type: apm2 --cluster GENESIS "
                       "consensus find HOST");
}
