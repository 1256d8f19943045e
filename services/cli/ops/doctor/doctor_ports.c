/* Whether this node can listen, and whether the validators' ports serve their users. */
#include "services/cli/ops/doctor/doctor.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/net/endpoint.h"
#include "common/platform/net/name_lookup.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/listener.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/port_plan.h"
#include "common/pure/health/port_survey.h"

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
        return strchr(host, ':') != nullptr;
    bool is_so = name_lookup_wait(host, DOCTOR_WAIT_MS, &numbers);
    for (uint32_t i = 0; is_so && i < numbers.n; i++)
        is_so = strchr(numbers.text[i], ':') != nullptr;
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

/* ---- the handshakes ---- */

/* This node's transport keys, as far as the command may read them. */
struct own_keys {
    struct curve_pair pairs[PORT_KINDS];
    bool is_read[PORT_KINDS];
};

static void read_own_keys(const struct doctor *doctor, struct own_keys *ret_keys)
{
    static const char *const suffixes[] = {[PORT_CONSENSUS] = "consensus.pem",
                                           [PORT_ANTI_ENTROPY] = "anti-entropy.pem"};
    struct error_detail ignored;
    char path[1200];

    for (size_t i = 0; i < N_ELEMENTS(suffixes); i++)
        ret_keys->is_read[i] = doctor->self < doctor->members->members.n &&
                               keygen_sibling(conf_str(doctor->conf, SETTING_key_file), suffixes[i],
                                              path, sizeof(path)) &&
                               keyfile_read_curve(path, &ret_keys->pairs[i], &ignored) == APM_OK;
}

/* The findings about its services say why a port of this node itself is closed. */
static struct port_probe plan_probe(const struct doctor *doctor, const struct own_keys *keys,
                                    uint32_t i, enum port_kind kind)
{
    const bool is_own = i == doctor->self;
    const enum node_service service =
        kind == PORT_ANTI_ENTROPY ? NODE_SERVICE_ANTI_ENTROPY : NODE_SERVICE_CONSENSUS;
    struct port_probe probe = {
        .target = port_plan_target(doctor->conf, &doctor->members->members.cards[i], kind, is_own),
        .own = !is_own && keys->is_read[kind] ? &keys->pairs[kind] : nullptr};

    if (is_own && !doctor->has_answered[service])
        probe.target.port = 0;
    return probe;
}

static void probe_ports(const struct doctor *doctor, struct port_survey *ret_survey)
{
    const struct membership *members = &doctor->members->members;
    const uint32_t n = members->n * PORT_KINDS;
    struct port_probe *probes = mem_new(n, sizeof(*probes));
    struct own_keys keys = {.is_read = {false}};

    read_own_keys(doctor, &keys);
    for (uint32_t k = 0; k < n; k++)
        probes[k] = plan_probe(doctor, &keys, k / PORT_KINDS, k % PORT_KINDS);
    for (uint32_t k = 0; k < n; k += PORT_PROBES_MAX)
        port_probe_all(probes + k, (uint32_t)min_u64(n - k, PORT_PROBES_MAX));
    ret_survey->n = members->n;
    for (uint32_t k = 0; k < n; k++) {
        struct surveyed_validator *it = &ret_survey->validators[k / PORT_KINDS];
        it->id = members->cards[k / PORT_KINDS].id;
        it->host = members->cards[k / PORT_KINDS].address;
        it->ports[k % PORT_KINDS] = (struct port_state){probes[k].cause, probes[k].target.port};
    }
    sodium_memzero(&keys, sizeof(keys));
    free(probes);
}

static void advise(struct doctor *doctor, const struct port_fault *fault)
{
    const struct card *card = &doctor->members->members.cards[fault->first];

    if (port_cause_is_of_name(fault->cause))
        doctor_next(doctor, "getent hosts %s  # correct the DNS, /etc/resolv.conf or /etc/hosts",
                    card->address);
    else if (fault->cause == PORT_STRANGER || fault->cause == PORT_OTHER_KEY)
        doctor_next(doctor,
                    "ss -ltnp 'sport = :%u'  # on %s: stop that program; if it is APM2, does %s "
                    "lead to this host?",
                    fault->number, card->id, card->address);
    else if (fault->cause == PORT_REFUSES_KEY)
        doctor_next(doctor,
                    "apm2 consensus validators  # on %s: is this node listed, with its key?",
                    card->id);
    else if (fault->cause == PORT_HANGS)
        doctor_next(doctor,
                    "ss -ltnp 'sport = :%u'  # on %s: which process has it, and does it run?",
                    fault->number, card->id);
    else
        doctor_next(doctor, "nc -zv %s %u  # is it running, and does a firewall let us through?",
                    card->address, fault->number);
}

/* Only clients need a peer's greeting port, and a peer need not have one. So these are moved to a
 * survey of their own, unless the peer has a greater fault. */
static void set_greetings_apart(const struct doctor *doctor, struct port_survey *survey,
                                struct port_survey *ret_greetings)
{
    ret_greetings->n = survey->n;
    for (uint32_t i = 0; i < survey->n; i++) {
        struct surveyed_validator *it = &survey->validators[i];
        ret_greetings->validators[i] = (struct surveyed_validator){.id = it->id, .host = it->host};
        if (i == doctor->self)
            continue;
        if (it->ports[PORT_CONSENSUS].cause == PORT_WORKS)
            ret_greetings->validators[i].ports[PORT_GREETING] = it->ports[PORT_GREETING];
        it->ports[PORT_GREETING].cause = PORT_UNKNOWN;
    }
}

/* The probes have looked up the names of the peers, but not this node's own. */
static void check_names(struct doctor *doctor, struct port_survey *survey)
{
    uint32_t n_known = 0;

    if (doctor->self < survey->n && !host_is_number(survey->validators[doctor->self].host)) {
        struct surveyed_validator *self = &survey->validators[doctor->self];
        struct name_lookup *lookup = name_lookup_start(self->host);
        const struct host_numbers *numbers =
            lookup != nullptr ? name_lookup_await(lookup, clock_mono_ms() + PORT_PROBE_LOOKUP_MS)
                              : nullptr;
        if (numbers == nullptr || numbers->n == 0)
            self->ports[PORT_CONSENSUS].cause =
                numbers != nullptr && numbers->is_unknown ? PORT_NO_NAME : PORT_NO_NAME_SERVER;
        name_lookup_end(&lookup);
    }
    for (uint32_t i = 0; i < survey->n; i++)
        n_known += !port_cause_is_of_name(survey->validators[i].ports[PORT_CONSENSUS].cause);
    if (n_known == survey->n)
        doctor_report(doctor, FINDING_OK, "names", "all %u validators' addresses are known",
                      n_known);
}

static void check_handshakes(struct doctor *doctor)
{
    struct port_survey survey = {.n = 0}, greetings = {.n = 0};
    struct port_fault fault;
    uint32_t n_peers = 0, n_reached = 0;

    probe_ports(doctor, &survey);
    check_names(doctor, &survey);
    set_greetings_apart(doctor, &survey, &greetings);
    for (uint32_t i = 0; i < survey.n; i++) {
        n_peers += i != doctor->self;
        n_reached +=
            i != doctor->self && survey.validators[i].ports[PORT_CONSENSUS].cause == PORT_WORKS;
    }
    bool is_fine = n_peers > 0 && n_reached == n_peers;
    while (port_survey_take(&survey, &fault)) {
        const bool is_of_name = port_cause_is_of_name(fault.cause);
        is_fine = false;
        doctor_report(doctor, is_of_name ? FINDING_BAD : FINDING_WARN,
                      is_of_name ? "names" : "peers", "%s %s", fault.subject,
                      port_cause_text(fault.cause));
        advise(doctor, &fault);
    }
    if (is_fine)
        doctor_report(doctor, FINDING_OK, "peers",
                      "all %u accept connections and complete the handshakes", n_peers);
    while (port_survey_take(&greetings, &fault))
        doctor_report(doctor, FINDING_OK, "peers", "%s %s; only clients need it", fault.subject,
                      port_cause_text(fault.cause));
}

void doctor_ports(struct doctor *doctor)
{
    if (!doctor->is_running)
        check_own(doctor);
    check_family(doctor);
    if (doctor->members != nullptr)
        check_handshakes(doctor);
}
