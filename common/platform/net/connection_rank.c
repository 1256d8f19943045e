#include "common/platform/net/connection_rank.h"

#include <netinet/in.h>
#include <string.h>

#include "common/pure/base/ids.h"

/* A handshake takes less: without a complete message by then, a connection counts as silent. */
constexpr unsigned SILENT_MS = 1000;
/* A message that has not grown for this long stands still. */
constexpr unsigned STALLED_MS = 1000;

/* Of what is no message, such as the handshake, in one check. */
constexpr unsigned FORGIVEN_BYTES = 4096;

/* How many connections an owner and an address hold. Two that share a cell are counted
 * together, which at worst lets the wrong stranger go. */
constexpr unsigned TALLY_CELLS = 2048;

struct tally {
    uint16_t owners[TALLY_CELLS];
    uint16_t addresses[TALLY_CELLS];
};

static uint32_t cell_of(uint32_t value)
{
    return (value * 2654435761u) >> 21;
}

static_assert(TALLY_CELLS == 1u << (32 - 21), "cell_of yields 11 bits");

/* Of the address alone: every connection has a port of its own. */
static uint32_t address_cell(const struct connection *connection)
{
    union {
        struct sockaddr_storage any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
    } peer = {.any = connection->peer.address};
    uint32_t words[4] = {peer.in.sin_addr.s_addr};

    if (peer.any.ss_family == AF_INET6)
        memcpy(words, &peer.in6.sin6_addr, sizeof(words));
    return cell_of(words[0] ^ cell_of(words[1]) ^ words[2] ^ words[3]);
}

static void count(const struct connection *connections, uint32_t n, struct tally *ret_tally)
{
    *ret_tally = (struct tally){.owners = {0}};
    for (size_t i = 0; i < n; i++) {
        const struct connection *connection = &connections[i];
        if (connection->fd == 0)
            continue;
        ret_tally->addresses[address_cell(connection)]++;
        if (connection->owner != GUARD_NOBODY)
            ret_tally->owners[cell_of(connection->owner)]++;
    }
}

enum claim { CLAIM_NONE, CLAIM_LATE, CLAIM_OPEN, CLAIM_GOOD };

/* What entitles a connection to its place; the least goes first. */
struct entitlement {
    enum claim claim;
    uint32_t of_owner;
    uint32_t of_address;
};

static struct entitlement entitlement_of(const struct connection *connection,
                                         const struct tally *tally, uint64_t now_ms)
{
    bool is_owned = connection->owner != GUARD_NOBODY;
    struct entitlement it = {
        .claim = CLAIM_OPEN,
        .of_owner = is_owned ? tally->owners[cell_of(connection->owner)] : 1,
        .of_address = tally->addresses[address_cell(connection)],
    };

    if (connection->standing == STANDING_FAULTY)
        it.claim = CLAIM_NONE;
    else if (!connection->was_heard && now_ms >= connection->accepted_ms + SILENT_MS)
        it.claim = CLAIM_LATE;
    else if (connection->standing == STANDING_GOOD)
        it.claim = CLAIM_GOOD;
    return it;
}

static bool is_less(const struct entitlement *a, const struct entitlement *b)
{
    if (a->claim != b->claim)
        return a->claim < b->claim;
    if (a->of_owner != b->of_owner)
        return a->of_owner > b->of_owner;
    return a->of_address > b->of_address;
}

static bool is_equal(const struct entitlement *a, const struct entitlement *b)
{
    return !is_less(a, b) && !is_less(b, a);
}

/* The oldest of the younger half of the connections that rank with `oldest`. */
static struct connection *middle_of_equals(struct connection *connections, uint32_t n,
                                           const struct tally *tally, struct connection *oldest,
                                           uint64_t now_ms)
{
    const struct entitlement of_oldest = entitlement_of(oldest, tally, now_ms);
    UNCLEARED uint16_t equals[GUARD_CONNECTIONS_MAX];
    struct connection *middle = oldest;
    uint64_t n_equals = 0, sum = 0;

    for (uint32_t i = 0; i < n; i++) {
        if (connections[i].fd == 0)
            continue;
        const struct entitlement it = entitlement_of(&connections[i], tally, now_ms);
        if (is_equal(&it, &of_oldest)) {
            equals[n_equals++] = (uint16_t)i;
            sum += connections[i].number;
        }
    }
    for (uint32_t i = 0; i < n_equals; i++) {
        struct connection *it = &connections[equals[i]];
        if (it->number * n_equals >= sum && (middle == oldest || it->number < middle->number))
            middle = it;
    }
    return middle;
}

struct connection *connection_least_entitled(struct connection *connections, uint32_t n,
                                             uint64_t now_ms)
{
    struct tally tally;
    struct connection *least = nullptr;
    struct entitlement of_least = {.claim = CLAIM_GOOD};

    count(connections, n, &tally);
    for (size_t i = 0; i < n; i++) {
        struct connection *connection = &connections[i];
        if (connection->fd == 0)
            continue;
        struct entitlement it = entitlement_of(connection, &tally, now_ms);
        if (least == nullptr || is_less(&it, &of_least) ||
            (is_equal(&it, &of_least) && connection->number < least->number)) {
            least = connection;
            of_least = it;
        }
    }
    if (of_least.claim == CLAIM_OPEN && now_ms < least->accepted_ms + SILENT_MS)
        return middle_of_equals(connections, n, &tally, least, now_ms);
    return least;
}

bool connection_free_standing(struct connection *connections, uint32_t n, uint32_t owner,
                              uint32_t good_max)
{
    uint16_t held[TALLY_CELLS] = {0};
    struct connection *of_largest = nullptr;
    uint32_t n_good = 0, most = 0;

    for (uint32_t i = 0; i < n; i++) {
        if (connections[i].standing != STANDING_GOOD)
            continue;
        n_good++;
        if (++held[cell_of(connections[i].owner)] > most) {
            most++;
            of_largest = &connections[i];
        }
    }
    if (n_good < good_max)
        return true;
    if (of_largest == nullptr || most <= held[cell_of(owner)] + GUARD_OWNER_LEAD_MAX)
        return false;
    of_largest->standing = STANDING_OPEN;
    return true;
}

/* ---- bytes that wait ---- */

static uint64_t bytes_of(const struct connection *connection, enum waiting what)
{
    if (what == WAITING_UNREAD)
        return connection->unread_bytes;
    return what == WAITING_UNTAKEN ? connection->untaken_bytes : connection->unfinished_bytes;
}

static uint64_t waited_ms_of(const struct connection *connection, enum waiting what,
                             uint64_t now_ms)
{
    if (what == WAITING_UNREAD)
        return now_ms - connection->read_all_ms;
    return now_ms - connection->heard_ms > STALLED_MS ? now_ms - connection->heard_ms : 0;
}

struct holding {
    bool is_greedy; /* its address holds more than its part */
    uint64_t waited_ms;
    uint64_t of_address_bytes;
    uint64_t bytes;
};

static bool is_worse(const struct holding *a, const struct holding *b)
{
    if (a->is_greedy != b->is_greedy)
        return a->is_greedy;
    if (a->waited_ms != b->waited_ms)
        return a->waited_ms > b->waited_ms;
    if (a->of_address_bytes != b->of_address_bytes)
        return a->of_address_bytes > b->of_address_bytes;
    return a->bytes > b->bytes;
}

/* What counts against a limit, and whose connections pay if it is too much. */
struct charge {
    uint64_t bytes;
    bool is_on_all;
    uint32_t owner;
};

static struct charge charge_all(const struct connection *connections, uint32_t n, enum waiting what)
{
    struct charge charge = {.is_on_all = true};

    for (uint32_t i = 0; i < n; i++)
        charge.bytes += bytes_of(&connections[i], what);
    return charge;
}

static struct charge charge_owner(const struct connection *connections, uint32_t n,
                                  enum waiting what)
{
    uint64_t of_owner_bytes[TALLY_CELLS] = {0}, unowned_bytes = 0;
    struct charge most = {.owner = GUARD_NOBODY};

    for (uint32_t i = 0; i < n; i++) {
        uint32_t owner = connections[i].owner;
        uint64_t *bytes = owner == GUARD_NOBODY ? &unowned_bytes : &of_owner_bytes[cell_of(owner)];
        *bytes += bytes_of(&connections[i], what);
        if (owner != GUARD_NOBODY && *bytes > most.bytes)
            most = (struct charge){.bytes = *bytes, .owner = owner};
    }
    return (struct charge){.bytes = most.bytes + unowned_bytes,
                           .owner = most.bytes > unowned_bytes ? most.owner : GUARD_NOBODY};
}

static uint64_t charged_bytes_of(const struct connection *connection, enum waiting what,
                                 const struct charge *charge)
{
    return charge->is_on_all || connection->owner == charge->owner ? bytes_of(connection, what) : 0;
}

static struct connection *worst_holder(struct connection *connections, uint32_t n,
                                       const struct waiting_limit *limit,
                                       const struct charge *charge, uint64_t now_ms)
{
    uint64_t of_address_bytes[TALLY_CELLS] = {0};
    struct connection *worst = nullptr;
    struct holding of_worst = {0};

    for (uint32_t i = 0; i < n; i++)
        of_address_bytes[address_cell(&connections[i])] +=
            charged_bytes_of(&connections[i], limit->what, charge);
    for (uint32_t i = 0; i < n; i++) {
        uint64_t held_bytes = of_address_bytes[address_cell(&connections[i])];
        const struct holding it = {held_bytes > limit->bytes / 2,
                                   waited_ms_of(&connections[i], limit->what, now_ms), held_bytes,
                                   charged_bytes_of(&connections[i], limit->what, charge)};
        if (it.bytes > 0 && is_worse(&it, &of_worst)) {
            worst = &connections[i];
            of_worst = it;
        }
    }
    return worst;
}

struct connection *connection_over_limit(struct connection *connections, uint32_t n,
                                         const struct waiting_limit *limit, uint64_t now_ms)
{
    const struct charge charge = limit->is_per_owner ? charge_owner(connections, n, limit->what)
                                                     : charge_all(connections, n, limit->what);

    return charge.bytes > limit->bytes ? worst_holder(connections, n, limit, &charge, now_ms)
                                       : nullptr;
}

static void count_untaken(struct connection *connection, uint64_t received_bytes)
{
    if (connection->heard_bytes > 0) {
        connection->taken_bytes += connection->heard_bytes + FORGIVEN_BYTES;
        connection->unfinished_bytes = connection->held_bytes = 0;
    }
    if (connection->taken_bytes > received_bytes)
        connection->taken_bytes = received_bytes;
    connection->heard_bytes = 0;
    connection->untaken_bytes = received_bytes - connection->taken_bytes;
}

void connection_count(struct connection *connection, const struct traffic *traffic, uint64_t now_ms)
{
    bool has_sent = traffic->received_bytes > connection->taken_bytes + connection->untaken_bytes;

    count_untaken(connection, traffic->received_bytes);
    if (has_sent || connection->untaken_bytes <= FORGIVEN_BYTES)
        connection->heard_ms = now_ms;
    if (connection->given_bytes < traffic->delivered_bytes)
        connection->given_bytes = traffic->delivered_bytes; /* the handshake, longer framing */
    connection->unread_bytes = connection->given_bytes - traffic->delivered_bytes;
    if (connection->unread_bytes <= FORGIVEN_BYTES)
        connection->read_all_ms = now_ms;
}

void connection_end_round(struct connection *connection, uint64_t queued_bytes)
{
    uint64_t untaken_bytes = connection->untaken_bytes;

    connection->unfinished_bytes = connection->held_bytes;
    connection->held_bytes = untaken_bytes > queued_bytes ? untaken_bytes - queued_bytes : 0;
}
