#include "services/libapm2/transport/seats.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/buf.h"
#include "services/libapm2/transport/agreement.h"

/* If a link takes longer to come up, or its node is distant, the other nodes are dialled too. */
constexpr unsigned SPARE_AFTER_MS = 100;
constexpr unsigned DESCRIPTORS_TO_CONNECT = 2;
/* A shorter round trip is not worth mentioning in an error. */
constexpr unsigned NOTABLE_MS = 50;
/* Too few validators have to answer for so long, and for the round trips of a new connection. */
constexpr unsigned TOO_FEW_MS = 4000;
constexpr unsigned TOO_FEW_ROUND_TRIPS = 6;

static struct link *find_link(const struct seats *seats, const char *node)
{
    for (uint32_t i = 0; i < seats->n_links; i++)
        if (strcmp(seats->links[i]->node, node) == 0)
            return seats->links[i];
    return nullptr;
}

const struct link *seats_link_of(const struct seats *seats, uint32_t node)
{
    return find_link(seats, seats->cluster->members.cards[node].id);
}

static struct link *link_for(struct seats *seats, const char *node)
{
    struct link *link = find_link(seats, node);

    if (link != nullptr)
        return link;
    MUST(seats->n_links < SEATS_LINKS_MAX);
    link = seats->links[seats->n_links++] = mem_new(1, sizeof(*link));
    *link = (struct link){.cluster = seats->cluster, .key = seats->key, .seat = SEAT_NONE};
    (void)snprintf(link->node, sizeof(link->node), "%s", node);
    return link;
}

static void add_seat(struct seats *seats, const char *node)
{
    struct link *link = link_for(seats, node);

    link->seat = seats->n;
    seats->seated[seats->n++] = link;
}

static void drop_link(struct seats *seats, uint32_t i)
{
    link_close(seats->links[i]);
    scout_release(&seats->links[i]->scout, seats->cluster);
    free(seats->links[i]);
    seats->links[i] = seats->links[--seats->n_links];
}

static uint32_t count_validators(const struct apm2_cluster *cluster)
{
    return cluster->members.n - seats_count(cluster->departed);
}

/* A first node that is no validator any more may lie beside f of them. */
static void assign(struct seats *seats, uint32_t first)
{
    const struct apm2_cluster *cluster = seats->cluster;
    const struct membership *members = &cluster->members;

    for (uint32_t i = seats->n_links; i-- > 0;) {
        link_unseat(seats->links[i]);
        (void)link_check_card(seats->links[i]);
        if (link_has_departed(seats->links[i]) &&
            strcmp(seats->links[i]->node, members->cards[first].id) != 0)
            drop_link(seats, i);
    }
    seats->generation++;
    seats->line = (struct client_line){.busy_from_ms = 0};
    seats->epoch = cluster->epoch;
    seats->n = seats->first = 0;
    seats->n_needed = seats->trusts_first ? 1
                                          : agreement_needed(count_validators(cluster)) +
                                                seats_have(cluster->departed, first);
    add_seat(seats, members->cards[first].id);
    for (uint32_t i = 1; !seats->trusts_first && i < members->n; i++)
        if (!seats_have(cluster->departed, (first + i) % members->n))
            add_seat(seats, members->cards[(first + i) % members->n].id);
}

/* A link that cannot be opened now is tried again when it is needed. */
static void open_seats(struct seats *seats, uint64_t which)
{
    for (; which != 0; which &= which - 1)
        (void)link_open(seats->seated[seats_first(which)], false, nullptr);
}

bool seats_turn_to(struct seats *seats, uint32_t node)
{
    const struct link *link = seats_link_of(seats, node);
    bool keeps_seats =
        link != nullptr && link->seat != SEAT_NONE && seats->epoch == seats->cluster->epoch &&
        (link->seat == seats->first || !link_has_departed(seats->seated[seats->first]));

    if (keeps_seats)
        seats->first = link->seat;
    else
        assign(seats, node);
    open_seats(seats, seat_bit(seats->first) | seats_usual(seats));
    return !keeps_seats;
}

void seats_sign_in(struct seats *seats, const struct apm2_key *key)
{
    seats->key = key;
    seats->generation++;
    for (uint32_t i = 0; i < seats->n_links; i++) {
        seats->links[i]->key = key;
        link_close(seats->links[i]);
    }
}

void seats_release(struct seats *seats)
{
    while (seats->n_links > 0)
        drop_link(seats, 0);
    search_release(&seats->search, seats->cluster);
}

/* ---- observing ---- */

static void insert_sorted(uint64_t *values, uint32_t n, uint64_t value)
{
    for (; n > 0 && values[n - 1] > value; n--)
        values[n] = values[n - 1];
    values[n] = value;
}

/* A handshake that stands still looks fast, so it does not count. */
static void estimate(struct seats *seats)
{
    UNCLEARED uint64_t allowances_ms[IO_WAIT_MAX], distances_ms[IO_WAIT_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < seats->n_links; i++) {
        const struct link *link = seats->links[i];
        const struct round_trip trip = link_round_trip(link);
        if (!trip.is_known ||
            (link_is_up(link) ? link->seat == SEAT_NONE : link->status.round_trip_ms < NOTABLE_MS))
            continue;
        insert_sorted(allowances_ms, n, round_trip_allowance_ms(&trip));
        insert_sorted(distances_ms, n++, trip.least_ms);
    }
    if (n == 0)
        return;
    uint32_t rank = (n < seats->n_needed ? n : seats->n_needed) - 1;
    seats->allowance_ms = allowances_ms[rank];
    seats->distance_ms = distances_ms[rank];
}

/* Only the other validators can tell where a lost node is now, or who came after a former one. */
static void open_all_validators(struct seats *seats)
{
    const struct apm2_cluster *cluster = seats->cluster;

    for (uint32_t i = 0; i < cluster->members.n && seats->n_links < VALIDATORS_MAX; i++)
        if (!seats_have(cluster->departed, i))
            (void)link_open(link_for(seats, cluster->members.cards[i].id), false, nullptr);
}

/* A node that has moved keeps its seat, so a move disturbs no request to the others. */
static void follow_cards(struct seats *seats)
{
    seats->n_cards_taken = seats->cluster->n_cards_taken;
    for (uint32_t i = 0; i < seats->n_links; i++) {
        const bool was_open = seats->links[i]->client != nullptr;
        if (link_check_card(seats->links[i]) && was_open)
            (void)link_open(seats->links[i], false, nullptr);
    }
}

/* A node that has not been needed yet, or is only full, is not absent. */
static bool is_absent(const struct link *link)
{
    return link->client != nullptr && !link_is_over_limit(link) &&
           (!link_is_up(link) || link_is_mute(link));
}

static bool are_too_few(const struct seats *seats)
{
    const uint64_t absent = seats_where(seats, is_absent);

    if (absent == 0 || seats->trusts_first)
        return absent != 0;
    const uint64_t validators = seats_all(seats) & ~seats_where(seats, link_has_departed);
    return validators == 0 ||
           seats_count(validators & ~absent) < quorum_size(seats_count(validators));
}

static void judge_outage(struct seats *seats, uint64_t now_ms)
{
    if (!are_too_few(seats)) {
        seats->too_few_ms = 0;
        seats->is_outage = false;
    } else if (seats->too_few_ms == 0) {
        seats->too_few_ms = now_ms;
    } else if (now_ms >=
               seats->too_few_ms + TOO_FEW_MS + TOO_FEW_ROUND_TRIPS * seats->allowance_ms) {
        seats->is_outage = true;
    }
}

static void search(struct seats *seats, bool needs_others, uint64_t now_ms)
{
    if (seats->cluster->is_lone_host || seats->cluster->local_socket != nullptr)
        return;
    if (needs_others)
        open_all_validators(seats);
    const struct search_field field = {seats->cluster, seats->links, seats->n_links,
                                       seats->is_outage};
    seats->maintain_ms = min_u64(seats->maintain_ms, search_turn(&seats->search, &field, now_ms));
    if (seats->n_cards_taken != seats->cluster->n_cards_taken) {
        follow_cards(seats);
        seats->maintain_ms = now_ms;
    }
}

static uint64_t watch_line(struct seats *seats, uint64_t now_ms)
{
    uint64_t due_ms = line_look(&seats->line, seats->seated, seats->n, seats->distance_ms);

    for (uint32_t i = 0; i < seats->n; i++)
        due_ms = min_u64(due_ms, link_maintain_express(seats->seated[i],
                                                       now_ms < seats->holder_until_ms, now_ms));
    return due_ms;
}

void seats_maintain(struct seats *seats)
{
    const struct link *first = seats->seated[seats->first];
    const bool has_first_departed = seats->cluster->departed != 0 && link_has_departed(first);
    uint64_t now_ms = io_now_ms();
    bool needs_spare = false;

    seats->maintain_ms = watch_line(seats, now_ms);
    for (uint32_t i = 0; i < seats->n_links; i++) {
        struct link *link = seats->links[i];
        bool is_new = link_observe(link);
        seats->n_connects += is_new;
        if (is_new)
            inquiry_hurry(client_inquiry(link->client));
        if (link_is_up(link) &&
            (is_new || link == first || !link_is_up(first) || has_first_departed))
            client_follow(link->client);
        seats->maintain_ms = min_u64(seats->maintain_ms, link_maintain(link, now_ms));
        needs_spare |= link->client != nullptr && !link_is_up(link) && !link->is_over_limit &&
                       now_ms >= link->changed_ms + SPARE_AFTER_MS;
        needs_spare |= link_is_distant(link);
    }
    if (needs_spare)
        open_seats(seats, seats_all(seats) & ~seats_where(seats, link_is_over_limit));
    estimate(seats);
    judge_outage(seats, now_ms);
    search(seats,
           seats->trusts_first &&
               (has_first_departed || (!link_is_up(first) && link_lost_ms(first) != 0)),
           now_ms);
}

void seats_note_holder(struct seats *seats)
{
    seats->holder_until_ms = io_now_ms() + LINK_HOLDER_MS;
}

void seats_probe(const struct seats *seats)
{
    for (uint32_t i = 0; i < seats->n_links; i++)
        link_probe(seats->links[i]);
}

uint32_t seats_clients(const struct seats *seats, struct apm2_client **ret_clients)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < seats->n_links; i++) {
        if (seats->links[i]->client != nullptr)
            ret_clients[n++] = seats->links[i]->client;
        if (seats->links[i]->express != nullptr)
            ret_clients[n++] = seats->links[i]->express;
    }
    return n;
}

uint64_t seat_allowance_ms(const struct seats *seats, uint32_t seat)
{
    const struct round_trip trip = link_round_trip(seats->seated[seat]);

    return round_trip_allowance_ms(&trip);
}

/* ---- sets ---- */

uint64_t seats_all(const struct seats *seats)
{
    return seats->n >= VALIDATORS_MAX ? UINT64_MAX : seat_bit(seats->n) - 1;
}

uint64_t seats_where(const struct seats *seats, bool (*is_so)(const struct link *link))
{
    uint64_t found = 0;

    for (uint32_t i = 0; i < seats->n; i++)
        found |= is_so(seats->seated[i]) ? seat_bit(i) : 0;
    return found;
}

uint64_t seats_fill(const struct seats *seats, uint64_t chosen, uint64_t candidates, uint32_t n)
{
    for (uint32_t i = 0; i < seats->n && seats_count(chosen) < n; i++)
        chosen |= candidates & seat_bit((seats->first + i) % seats->n);
    return chosen;
}

uint64_t seats_usual(const struct seats *seats)
{
    uint32_t n = 2 * seats->n_needed - 1;

    return seats_fill(seats, seats_fill(seats, 0, ~seats_where(seats, link_is_failing), n),
                      UINT64_MAX, n);
}

void seats_demote(const struct seats *seats, uint64_t which)
{
    uint64_t newest = 0;

    for (uint32_t i = 0; i < seats->n; i++)
        if (seats->seated[i]->demotion > newest)
            newest = seats->seated[i]->demotion;
    for (; which != 0; which &= which - 1)
        seats->seated[seats_first(which)]->demotion = newest + 1;
}

static bool is_better(const struct link *link, const struct link *other)
{
    return link->demotion != other->demotion ? link->demotion < other->demotion
                                             : link_is_much_nearer(link, other);
}

static uint32_t best_of(const struct seats *seats, uint64_t candidates)
{
    uint32_t best = seats_first(seats_fill(seats, 0, candidates, 1));

    for (uint32_t i = 0; i < seats->n; i++) {
        const uint32_t seat = (seats->first + i) % seats->n;
        if (seats_have(candidates, seat) && is_better(seats->seated[seat], seats->seated[best]))
            best = seat;
    }
    return best;
}

uint64_t seats_best(const struct seats *seats, uint64_t candidates, uint32_t n)
{
    const uint64_t trusted = candidates & ~seats_doubted(seats);
    const uint64_t ranks[] = {trusted & ~seats_where(seats, link_is_of_little_use), trusted,
                              candidates};
    uint64_t chosen = 0;

    for (size_t i = 0; i < N_ELEMENTS(ranks); i++)
        while (seats_count(chosen) < n && (ranks[i] & ~chosen) != 0)
            chosen |= seat_bit(best_of(seats, ranks[i] & ~chosen));
    return chosen;
}

static bool is_outdone(const struct seats *seats, uint32_t seat, uint64_t rivals)
{
    for (; rivals != 0; rivals &= rivals - 1)
        if (link_is_much_nearer(seats->seated[seats_first(rivals)], seats->seated[seat]))
            return true;
    return false;
}

uint32_t seats_near(const struct seats *seats)
{
    const bool is_first_coming =
        seats->seated[seats->first]->status.state == CONNECTION_HANDSHAKING;
    const uint64_t up = seats_where(seats, link_is_up) & ~seats_doubted(seats);
    const uint64_t candidates = up | (is_first_coming ? seat_bit(seats->first) : 0);

    for (uint32_t i = 0; i < seats->n; i++) {
        const uint32_t seat = (seats->first + i) % seats->n;
        if (seats_have(candidates, seat) && !is_outdone(seats, seat, up))
            return seat;
    }
    return seats->first;
}

void seats_doubt(const struct seats *seats, uint32_t seat)
{
    uint32_t index = member_index(&seats->cluster->members, seats->seated[seat]->node);

    if (index < seats->cluster->members.n)
        seats->cluster->is_doubted[index] = true;
}

uint64_t seats_doubted(const struct seats *seats)
{
    uint64_t found = 0;

    for (uint32_t i = 0; i < seats->cluster->members.n; i++) {
        const struct link *link = seats->cluster->is_doubted[i] ? seats_link_of(seats, i) : nullptr;
        if (link != nullptr && link->seat != SEAT_NONE)
            found |= seat_bit(link->seat);
    }
    return found;
}

/* ---- errors ---- */

static void describe(const struct seats *seats, struct buf *text)
{
    const char *opening = " (";
    uint64_t done = 0, trip_ms = 0;

    for (uint32_t i = 0; i < seats->n; i++) {
        const char *trouble = link_trouble(seats->seated[i]);
        trip_ms = max_u64(trip_ms, link_round_trip(seats->seated[i]).mean_us / 1000);
        if (trouble == nullptr || seats_have(done, i))
            continue;
        for (uint32_t k = i; k < seats->n; k++) {
            if (link_trouble(seats->seated[k]) != trouble)
                continue;
            (void)buf_printf(text, "%s%s", k == i ? opening : ", ", seats->seated[k]->node);
            done |= seat_bit(k);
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

void seats_describe(const struct seats *seats, char *ret_text, size_t capacity)
{
    struct buf text;

    buf_init(&text, 8 * KIB);
    describe(seats, &text);
    (void)snprintf(ret_text, capacity, "%s", buf_str(&text));
    buf_release(&text);
}

void seats_fail(const struct seats *seats, enum apm_err err, const char *text,
                struct apm2_error_detail *ret_detail)
{
    (void)apm2_fail(ret_detail, err, text);
    size_t size = strlen(ret_detail->text);
    seats_describe(seats, ret_detail->text + size, sizeof(ret_detail->text) - size);
}

/* The hint is never cut. What was observed of many nodes may be, and then ends with "...". */
void seats_explain_outage(const struct seats *seats, struct apm2_error_detail *ret_detail)
{
    const struct membership *unproven = cluster_unproven(seats->cluster);
    char hint[192];

    if (seats->trusts_first && link_has_departed(seats->seated[seats->first]))
        (void)snprintf(hint, sizeof(hint), ". That node is no validator any more: name another");
    else if (unproven != nullptr)
        (void)snprintf(hint, sizeof(hint),
                       ". " MEMBERSHIP_FILE " names other validators, but none of them answers "
                       "with a proof: check that this host reaches them, as %.60s",
                       unproven->cards[0].address);
    else
        (void)snprintf(hint, sizeof(hint),
                       ". If they have moved or were replaced, run: apm2 --cluster %s consensus "
                       "find HOST",
                       seats->cluster->shown_path);
    seats_fail(seats, APM_ERR_UNREACHABLE, "too few validators answer", ret_detail);
    const size_t room = sizeof(ret_detail->text) - sizeof("...") - strlen(hint);
    const size_t size = min_u64(strlen(ret_detail->text), room);
    (void)snprintf(ret_detail->text + size, sizeof(ret_detail->text) - size, "%s%s",
                   ret_detail->text[size] != 0 ? "..." : "", hint);
}

static bool lacks_descriptors(const struct link *link)
{
    return link->lacks_descriptors;
}

void seats_explain_unsent(const struct seats *seats, struct apm2_error_detail *ret_detail)
{
    /* libzmq keeps quiet when it gets no descriptor for a connection. */
    if (seats_where(seats, lacks_descriptors) != 0 ||
        !descriptors_are_free(DESCRIPTORS_TO_CONNECT)) {
        (void)apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
        return;
    }
    if (seats_where(seats, link_is_over_limit) != 0) {
        (void)apm2_fail(ret_detail, APM_ERR_BUSY, REFUSAL_CONNECTIONS_TEXT);
        return;
    }
    bool is_one = seats->n == 1 || seats_where(seats, link_is_up) != 0;
    seats_fail(seats, APM_ERR_UNREACHABLE, is_one ? "the node does not answer" : "no node answers",
               ret_detail);
    size_t size = strlen(ret_detail->text);
    if (!is_one && seats_where(seats, link_is_refused) == seats_all(seats))
        (void)snprintf(ret_detail->text + size, sizeof(ret_detail->text) - size,
                       ". If each has another key or address by now, type: apm2 --cluster GENESIS "
                       "consensus find HOST");
}
