/* Whether this node can listen, and whether the others can be reached. */
#include "services/cli/doctor/doctor.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/platform/net/endpoint.h"
#include "common/platform/net/name_lookup.h"
#include "common/platform/os/listener.h"

/* 0 or errno. */
static int try_to_bind(const struct endpoint *at)
{
    int fd = -1, why = endpoint_listen(at, &fd);
    if (why == 0)
        (void)close(fd);
    return why;
}

static void check_own(struct doctor *doctor)
{
    static const struct {
        enum setting port;
        enum node_service of;
    } ports[] = {
        {SETTING_port, NODE_SERVICE_CONSENSUS},
        {SETTING_client_port, NODE_SERVICE_CONSENSUS},
        {SETTING_anti_entropy_port, NODE_SERVICE_ANTI_ENTROPY},
    };
    const char *listen = conf_listen(doctor->conf);
    uint32_t n_free = 0;
    for (size_t i = 0; i < N_ELEMENTS(ports); i++) {
        uint64_t port = conf_u64(doctor->conf, ports[i].port);
        if (doctor->is_listening[ports[i].of]) {
            n_free++; /* the node itself listens there */
            continue;
        }
        struct endpoint at;
        int why = endpoint_find(listen, port, &at) ? try_to_bind(&at) : EADDRNOTAVAIL;
        n_free += why == 0;
        if (why == 0)
            continue;
        doctor_report(doctor, FINDING_BAD, "ports", "cannot listen at %s, port %llu: %s", listen,
                      (unsigned long long)port, strerror(why));
        if (why == EADDRINUSE)
            doctor_next(doctor, "ss -ltnp 'sport = :%llu'", (unsigned long long)port);
        else
            doctor_next(doctor, "set listen to an address of this host (ip addr), or to \"::\"");
    }
    if (n_free == N_ELEMENTS(ports))
        doctor_report(doctor, FINDING_OK, "ports", "%u ports are free at %s", n_free, listen);
}

static bool has_only_ipv6(const char *host)
{
    struct host_numbers numbers;
    if (host_is_number(host))
        return strchr(host, ':') != NULL;
    bool is_so = name_lookup_wait(host, DOCTOR_WAIT_MS, &numbers);
    for (uint32_t i = 0; is_so && i < numbers.n; i++)
        is_so = strchr(numbers.text[i], ':') != NULL;
    return is_so;
}

/* A warning only, because a load balancer may translate between the two. */
static void check_family(struct doctor *doctor)
{
    const char *address = conf_str(doctor->conf, SETTING_address);
    if (strcmp(conf_listen(doctor->conf), LISTENER_ALL_IPV4) != 0 || !has_only_ipv6(address))
        return;
    doctor_report(doctor, FINDING_WARN, "ports", "%s has only IPv6, but the node listens for IPv4",
                  address);
    doctor_next(doctor, "set listen: \"" LISTENER_ALL "\" in %s", doctor->node->config);
}

void doctor_ports(struct doctor *doctor)
{
    const struct membership *members = doctor->members != NULL ? &doctor->members->members : NULL;
    uint32_t n_reached = 0, n_peers = 0;
    if (!doctor->is_running)
        check_own(doctor);
    check_family(doctor);
    for (uint32_t i = 0; members != NULL && i < members->n; i++) {
        const struct card *card = &members->cards[i];
        uint64_t port = card->services[CARD_CONSENSUS].port;
        struct endpoint to;
        n_peers += i != doctor->self;
        if (i == doctor->self || !endpoint_find(card->address, port, &to))
            continue;
        int why = endpoint_connect(&to, DOCTOR_WAIT_MS);
        n_reached += why == 0;
        if (why == 0)
            continue;
        doctor_report(doctor, FINDING_WARN, "peers", "%s at %s, port %llu: %s", card->id,
                      card->address, (unsigned long long)port, strerror(why));
        doctor_next(doctor, "nc -zv %s %llu; is it running, and does a firewall let us through?",
                    card->address, (unsigned long long)port);
    }
    if (n_peers > 0 && n_reached == n_peers)
        doctor_report(doctor, FINDING_OK, "peers", "all %u accept connections", n_peers);
}
