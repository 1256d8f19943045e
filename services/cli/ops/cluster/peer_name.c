#include "services/cli/ops/cluster/peer_name.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/net/name_lookup.h"
#include "services/cli/ops/cluster/known_members.h"

constexpr int LOOKUP_MS = 2000;

bool peer_address_parse(const char *text, struct peer_address *ret_address)
{
    const bool is_bracketed = text[0] == '[';
    const char *host = text + is_bracketed;
    const char *end = strchr(text, is_bracketed ? ']' : ':');
    /* More than one colon without brackets: an IPv6 address without a port. */
    if (end == nullptr || (!is_bracketed && strchr(end + 1, ':') != nullptr))
        end = text + strlen(text);
    size_t size = (size_t)(end - host);
    const char *port = end + (is_bracketed && *end == ']');
    char *rest = nullptr;

    if (size == 0 || size >= sizeof(ret_address->host) || (*port != 0 && *port != ':'))
        return false;
    *ret_address = (struct peer_address){.port = 0};
    memcpy(ret_address->host, host, size);
    if (*port == 0)
        return true;
    ret_address->port = strtoull(port + 1, &rest, 10);
    return port[1] != 0 && *rest == 0 && ret_address->port > 0 && ret_address->port <= UINT16_MAX;
}

static bool has_port(const struct card *card, uint64_t port)
{
    bool has = port == 0 || card->client_port == port;

    for (uint32_t i = 0; i < CARD_SERVICES_N; i++)
        has = has || card->services[i].port == port;
    return has;
}

static struct host_numbers numbers_of(const char *host)
{
    struct host_numbers numbers = {.n = 1};

    if (host_is_number(host))
        (void)snprintf(numbers.text[0], sizeof(numbers.text[0]), "%s", host);
    else if (!name_lookup_wait(host, LOOKUP_MS, &numbers))
        numbers.n = 0;
    return numbers;
}

static bool is_same_host(const struct host_numbers *wanted, const char *address)
{
    const struct host_numbers numbers = numbers_of(address);

    for (uint32_t i = 0; i < wanted->n; i++)
        for (uint32_t j = 0; j < numbers.n; j++)
            if (strcmp(wanted->text[i], numbers.text[j]) == 0)
                return true;
    return false;
}

/* members->n: none. */
static uint32_t find(const struct membership *members, const char *text)
{
    struct peer_address address;
    uint32_t i = 0;

    while (i < members->n && strcmp(members->cards[i].id, text) != 0)
        i++;
    if (i < members->n || !peer_address_parse(text, &address))
        return i;
    for (i = 0; i < members->n; i++)
        if (card_address_eq(members->cards[i].address, address.host) &&
            has_port(&members->cards[i], address.port))
            return i;
    for (i = 0; i < members->n; i++)
        if (strcmp(members->cards[i].id, address.host) == 0 &&
            has_port(&members->cards[i], address.port))
            return i;
    const struct host_numbers wanted = numbers_of(address.host);
    for (i = 0; i < members->n && wanted.n > 0; i++)
        if (has_port(&members->cards[i], address.port) &&
            is_same_host(&wanted, members->cards[i].address))
            return i;
    return members->n;
}

static enum apm_err say_who(const struct membership *members, const char *text,
                            struct command_error *error)
{
    char names[512] = "";
    size_t size = 0;

    for (uint32_t i = 0; i < members->n && size < sizeof(names); i++) {
        const struct card *card = &members->cards[i];
        int n = snprintf(names + size, sizeof(names) - size, "%s%s (%s)", i > 0 ? ", " : "",
                         card->id, card->address);
        size += n > 0 ? (size_t)n : 0;
    }
    return command_fail(error, APM_ERR_USAGE, "no validator \"%s\"; there are %s", text, names);
}

/* "n2", "10.0.0.2", "node2.example.net:9090", "[fd00::2]:9090": one of the validators in force. A
 * host name may be another than the one on the validator's card, if both lead to one address. The
 * port may be any of the validator's. USAGE: there is none; says who there is. */
static enum apm_err peer_name_find(const struct cluster *cluster, const char *text,
                                   char ret_id[ID_BYTES_MAX + 1], struct command_error *ret_error)
{
    struct known_members *known = nullptr;

    enum apm_err err = known_members_read(cluster, &known, ret_error);
    if (err != APM_OK)
        return err;
    const struct membership *members = &known->view.members;
    uint32_t i = find(members, text);
    if (i < members->n)
        (void)snprintf(ret_id, ID_BYTES_MAX + 1, "%s", members->cards[i].id);
    else
        err = say_who(members, text, ret_error);
    known_members_destroy(&known);
    return err;
}

enum apm_err peer_name_choose(struct target *target, const char *peer, struct cluster *ret_cluster,
                              char ret_peer[ID_BYTES_MAX + 1], struct command_error *ret_error)
{
    enum apm_err err = cluster_open(target, ret_cluster, ret_error);

    if (err == APM_OK)
        err = peer_name_find(ret_cluster, peer, ret_peer, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < ret_cluster->n; i++)
        if (target->node == nullptr && strcmp(ret_cluster->nodes[i].name, ret_peer) != 0)
            target->node = ret_cluster->nodes[i].name;
    return err;
}
