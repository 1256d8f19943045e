#include "common/pure/event/cost.h"

#include "common/pure/object/object_edit.h"
#include <string.h>

constexpr unsigned COST_DEFAULT = 10;
constexpr unsigned COST_OF_EDIT = 10;
constexpr unsigned NAME_BYTES_PER_UNIT = 128;
/* A step may find an overdue state, and then derives three records. */
constexpr unsigned COST_OF_STEP = 10;
/* The version before, with which it is compared, may be as large as a definition can be. */
constexpr unsigned COST_OF_REGISTRATION = 5000;
constexpr unsigned DEFINITION_BYTES_PER_UNIT = 4;
/* Builds automata and compares unions, each until its limit of work. */
constexpr unsigned COST_OF_EXTENDED_REGISTRATION = 25000;
/* Searches the names, and the ancestors of each of a key's capabilities. */
constexpr unsigned COST_OF_NAMING = 30;
/* Raises the cost of an unknown name to that of a grant. */
constexpr unsigned COST_OF_ENROLMENT = 30;
/* Searches the ancestors, and compares and stores the terms. */
constexpr unsigned COST_OF_AMENDMENT = 30;
/* The slowest payloads consist of small values, and the limit on values ends them at this size. */
constexpr unsigned CHECKED_BYTES_PER_UNIT = 8;
#define CHECKED_BYTES_MAX (12u * KIB)
/* Decoding and hashing; the default covers the first few hundred bytes. */
constexpr unsigned BYTES_PER_UNIT = 256;

/* Those that change more than one entry of the state. Types of later rules keep the default, which
 * is what they cost as unknown names: see cost_surcharge. */
static const uint32_t costs[EVENT_NONE] = {
    [EVENT_LeaseIssued] = 20,         /* may end the expired lease in its way, and two others */
    [EVENT_CapabilityGranted] = 25,   /* makes an actor, too */
    [EVENT_CapabilityDelegated] = 25, /* likewise */
    [EVENT_CapabilityRevoked] = 15,
    [EVENT_KeyRotated] = 200, /* moves all capabilities of the old key */
};

/* From these rules on: the work that grows with a key's capabilities, 320 from one root. */
constexpr unsigned RULES_SEARCH_COSTS = 4;
static const uint32_t search_costs[EVENT_NONE] = {
    [EVENT_CapabilityGranted] = 25, /* tests each for 32 rights */
    [EVENT_LeaseAwaited] = 10,      /* searches for a payer, as a LeaseIssued does */
    [EVENT_LeaseReleased] = 10,     /* searches for an heir */
    [EVENT_KeyRotated] = 1000,      /* hashes each again */
};

uint32_t cost_of_event(enum event_type type, size_t bytes)
{
    uint32_t cost = type < EVENT_NONE && costs[type] != 0 ? costs[type] : COST_DEFAULT;

    return cost + (uint32_t)(bytes / BYTES_PER_UNIT);
}

/* A range pays for its declared count, whether or not its branch is taken. */
static uint32_t cost_of_transaction(struct span bytes)
{
    UNCLEARED union event_payload payload;
    UNCLEARED struct object_edits edits;
    uint64_t cost = 0;

    if (event_payload_decode(EVENT_ObjectsTransacted, bytes, &payload).verdict != PAYLOAD_OK)
        return 0;
    object_edits_reopen(payload.ObjectsTransacted.changes, &edits);
    for (const struct object_edit *edit = edits.list; edit < edits.list + edits.n; edit++) {
        uint64_t each = edit->action == OBJECT_DELETE_RANGE ? COST_OF_EDIT
                                                            : 1 + edit->value.size / BYTES_PER_UNIT;
        cost += COST_OF_EDIT + edit->count * each + edit->name.size / NAME_BYTES_PER_UNIT;
    }
    return cost < BLOCK_COST_MAX ? (uint32_t)cost : BLOCK_COST_MAX;
}

uint32_t cost_passes(struct span payload)
{
    static const char name[] = "\xa6" COST_PASSES_FIELD;

    if (payload.size <= sizeof(name) || (payload.data[0] & 0xf0) != 0x80 ||
        memcmp(payload.data + 1, name, strlen(name)) != 0)
        return 1;
    const uint32_t passes = payload.data[sizeof(name)];
    return passes > 1 && passes <= COST_PASSES_MAX ? passes : 1;
}

/* What rules 4 add to the cost of an unknown name. */
static uint32_t cost_of_extension(enum event_type type, struct span payload)
{
    const uint32_t size =
        payload.size < CHECKED_BYTES_MAX ? (uint32_t)payload.size : CHECKED_BYTES_MAX;

    if (type == EVENT_ObjectsTransacted)
        return cost_of_transaction(payload);
    if (type == EVENT_SchemaDefined)
        return COST_OF_EXTENDED_REGISTRATION + (uint32_t)payload.size / DEFINITION_BYTES_PER_UNIT;
    return type == EVENT_KeyNamed ? COST_OF_NAMING
                                  : (cost_passes(payload) - 1) * (size / CHECKED_BYTES_PER_UNIT);
}

static uint32_t cost_of_amendment(struct span bytes)
{
    UNCLEARED union event_payload payload;

    if (event_payload_decode(EVENT_CapabilityAmended, bytes, &payload).verdict != PAYLOAD_OK)
        return 0;
    return COST_OF_AMENDMENT +
           COST_OF_DESCENDANT * (uint32_t)payload.CapabilityAmended.descendants_max;
}

/* What a type of rules 5 or later adds to the cost of an unknown name, once it is in force. */
static uint32_t cost_of_later_type(enum event_type type, struct span payload)
{
    if (type == EVENT_KeyEnrolled)
        return COST_OF_ENROLMENT;
    if (type == EVENT_LoginExtended)
        return COST_OF_AMENDMENT;
    return type == EVENT_CapabilityAmended ? cost_of_amendment(payload) : 0;
}

uint32_t cost_surcharge(enum event_type type, struct span payload, uint64_t rules)
{
    uint32_t size = (uint32_t)payload.size;

    if (rules < event_rules(EVENT_ObjectsChanged))
        return 0;
    if (type < EVENT_NONE && search_costs[type] != 0)
        return rules >= RULES_SEARCH_COSTS ? search_costs[type] : 0;
    /* Rules 3 take the name of a later type for a step. */
    if (type == EVENT_NONE || event_info(type)->status == EVENT_LATER ||
        event_rules(type) > event_rules(EVENT_ObjectsChanged))
        return COST_OF_STEP +
               (size < CHECKED_BYTES_MAX ? size : CHECKED_BYTES_MAX) / CHECKED_BYTES_PER_UNIT +
               (rules >= event_rules(EVENT_SchemaDefined) ? cost_of_extension(type, payload) : 0) +
               (rules >= event_rules(type) ? cost_of_later_type(type, payload) : 0);
    if (type == EVENT_SchemaRegistered)
        return COST_OF_REGISTRATION + size / DEFINITION_BYTES_PER_UNIT;
    return type == EVENT_ObjectsChanged ? COST_OF_EDIT * object_edits_count(payload) : 0;
}
