/* Which ports of the validators this node probes, its own included, and what it has found. */
#include "services/consensus/status/status.h"

#include "common/platform/service/port_plan.h"

/* The consensus port is in constant use, which shows a fault long before the next probe would. */
static bool is_suspect(const struct status *status, uint32_t i, uint64_t heard)
{
    const uint64_t self = bit_u64(status->roster->self);
    const struct watched_peer *peer = &status->peers->watch.peers[i];

    if (i == status->roster->self)
        return heard == self && status->roster->members->n > 1;
    return (heard & bit_u64(i)) == 0 || peer->duty == DUTY_HEARS_FEW ||
           bus_counters(status->peers->bus, i).is_cut_off;
}

/* What was found before a peer fell silent or came back says nothing about it now. A peer that has
 * connected anew may have been restarted with another greeting_port. */
static void forget_the_past(struct status *status, uint32_t i, bool is_heard)
{
    struct watched_peer *peer = &status->peers->watch.peers[i];
    const uint64_t connection = bus_counters(status->peers->bus, i).newest_connection;

    if (is_heard != peer->was_heard)
        port_watch_forget(status->peers->ports, i, PORT_CONSENSUS);
    if (connection != peer->connection)
        port_watch_forget(status->peers->ports, i, PORT_GREETING);
    peer->was_heard = is_heard;
    peer->connection = connection;
}

static void plan_validator(struct status *status, uint32_t i, uint64_t heard)
{
    const bool is_own = i == status->roster->self, is_heard = (heard & bit_u64(i)) != 0;
    const struct card *card = is_own ? &status->roster->card : newest_card(status->epochs, i);

    if (card == nullptr)
        return;
    forget_the_past(status, i, is_heard);
    for (enum port_kind kind = 0; kind < PORT_KINDS; kind++) {
        const struct port_target target = port_plan_target(status->env->conf, card, kind, is_own);
        enum port_need need = is_heard ? PORT_NEED_ROUTINE : PORT_NEED_NONE;
        if (kind == PORT_CONSENSUS && is_suspect(status, i, heard))
            need = PORT_NEED_SUSPECT;
        port_watch_set(status->peers->ports, i, &target, need);
    }
}

void ports_turn(struct status *status, uint64_t now_ms)
{
    if (!port_watch_is_due(status->peers->ports, now_ms))
        return;
    /* The others are right to refuse a node that is no validator. */
    if (status->driver->phase == NODE_RUNNING && status_role(status) == NODE_ROLE_VALIDATOR) {
        const uint64_t heard = peers_heard_set(status->peers);
        for (uint32_t i = 0; i < status->roster->members->n; i++)
            plan_validator(status, i, heard);
    }
    port_watch_turn(status->peers->ports, now_ms);
}

static enum port_cause cause_of(const struct status *status, uint32_t i, enum port_kind kind)
{
    const struct port_record *record = port_watch_record(status->peers->ports, i, kind);

    if (record->cause == PORT_WORKS && port_record_is_in_doubt(record))
        return PORT_UNKNOWN;
    if (kind != PORT_GREETING || !port_cause_is_fault(record->cause))
        return record->cause;
    /* Whatever the other program says or does not say, this node could not get the port. */
    if (i == status->roster->self)
        return status->is_greeting_taken && record->cause != PORT_OTHER_KEY ? PORT_STRANGER
                                                                            : record->cause;
    /* A peer may have no greeting port, or have it elsewhere, or open it to clients only. */
    return record->has_worked ? record->cause : PORT_UNKNOWN;
}

void ports_describe(const struct status *status, uint32_t i, struct port_state ports[PORT_KINDS])
{
    for (enum port_kind kind = 0; kind < PORT_KINDS; kind++)
        ports[kind] = (struct port_state){cause_of(status, i, kind),
                                          port_watch_target(status->peers->ports, i, kind)->port};
}

json_t *ports_json(const struct status *status, uint32_t i)
{
    json_t *ports = json_object();

    for (enum port_kind kind = 0; kind < PORT_KINDS; kind++)
        json_object_set_new(ports, port_kind_word(kind),
                            json_string(port_cause_word(cause_of(status, i, kind))));
    return ports;
}
