#include "services/consensus/authority/object/typed.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/object/object.h"

static struct span state_name(const struct typed *typed)
{
    return definition_state(typed_definition(typed), typed_state(typed)).name;
}

uint32_t typed_state(const struct typed *typed)
{
    return typed->type->states[typed->state];
}

void typed_set_state(struct typed *typed, uint32_t state)
{
    MUST(state < definition_n_states(typed_definition(typed)));
    typed->state = 0;
    while (typed_state(typed) != state)
        typed->state++;
}

/* A dropped version's memory holds only other versions, and the numbers of a type with objects
 * never repeat. */
struct type_version *typed_voters(const struct typed *typed)
{
    struct type_version *version = typed->voted_by;

    return version != nullptr && version->number == typed->votes_version &&
                   version->type == typed->type
               ? version
               : nullptr;
}

void typed_set_voters(struct typed *typed, struct type_version *version)
{
    struct type_version *before = typed_voters(typed);

    if (before != nullptr)
        before->n_voted--;
    if (version != nullptr)
        version->n_voted++;
    typed->voted_by = version;
    typed->votes_version = version != nullptr ? version->number : 0;
}

struct object_typed typed_fact(const struct authority *authority, uint32_t slot)
{
    const struct typed *typed = typed_at(authority, slot);

    return (struct object_typed){
        .type = definition_name(typed_definition(typed)),
        .state = state_name(typed),
        .creator = typed->creator,
        .lapses_ms = typed->lapses_ms,
        .request_revision = typed->request_revision,
        .yes = typed->yes,
        .no = typed->no,
        .votes_version = typed->votes_version,
    };
}

void typed_enter(const struct authority *authority, struct typed *typed, uint32_t state,
                 uint64_t ttl_ms)
{
    uint64_t lapse_ms = definition_state(typed_definition(typed), state).lapse_ms;

    if (ttl_ms != 0 && ttl_ms < lapse_ms)
        lapse_ms = ttl_ms;
    typed->entered_under = typed->type->newest->place;
    typed_set_state(typed, state);
    typed->entered_ms = authority->time_ms;
    typed->lapses_ms = lapse_ms != 0 ? authority->time_ms + lapse_ms : 0;
}

/* Under the object's own key: the root is a hash of all changes, so both entries count, and
 * the creator has to be put only once. */
static void put(struct authority *authority, uint32_t slot)
{
    const struct typed *typed = typed_at(authority, slot);
    UNCLEARED uint8_t bytes[160];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_str(&writer, state_name(typed));
    if (authority->rules < RULES_ENDLESS_VERSIONS)
        writer_u64(&writer, typed->entered_under);
    writer_u64(&writer, typed->votes_version);
    writer_u64(&writer, typed->yes);
    writer_u64(&writer, typed->no);
    writer_u64(&writer, typed->request_revision);
    writer_u64(&writer, typed->entered_ms);
    writer_u64(&writer, typed->lapses_ms);
    if (authority->objects.all[slot].n_changes == 1 || !key_eq(&typed->requester, &typed->creator))
        writer_bin(&writer, span_of(typed->requester.b, sizeof(typed->requester.b)));
    authority_put(authority, &authority->objects.table.keys[slot], &writer);
}

void typed_commit(struct authority *authority, uint32_t slot)
{
    uint64_t lapses_ms = typed_at(authority, slot)->lapses_ms;

    authority->objects.all[slot].is_typed = true;
    if (lapses_ms != 0)
        expiry_set(&authority->types->lapses, slot, lapses_ms);
    else
        expiry_remove(&authority->types->lapses, slot);
    put(authority, slot);
}

void typed_forget(struct authority *authority, uint32_t slot)
{
    struct type *type = typed_at(authority, slot)->type;

    typed_set_voters(typed_at(authority, slot), nullptr);
    expiry_remove(&authority->types->lapses, slot);
    type->n_objects--;
    type_release(authority, type);
}

/* What equals the record's own revision or signer is left out, so most records are short. */
static struct payload_ObjectStepped payload_of(const struct authority *authority, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];
    const struct object_typed fact = typed_fact(authority, slot);
    bool is_new = object->n_changes == 1;

    return (struct payload_ObjectStepped){
        .resource = object_name(authority, slot),
        .type = fact.type,
        .state = fact.state,
        .created = is_new ? 0 : object->created,
        .changes = is_new ? 0 : object->n_changes,
        .creator = is_new ? (struct key){{0}} : fact.creator,
        .lapses_ms = fact.lapses_ms,
        .lease = object_lease(authority, slot),
        .lease_id = object->lease_id,
        .request = fact.request_revision != object->revision ? fact.request_revision : 0,
        .yes = fact.yes,
        .no = fact.no,
        .votes_version = fact.votes_version,
    };
}

void typed_derive(const struct authority *authority, struct derived *derived, uint32_t slot,
                  enum event_type type, bool keeps_value)
{
    const uint32_t space = authority->objects.all[slot].space;
    const uint64_t version = typed_at(authority, slot)->votes_version;
    const bool is_too_high =
        version > EVENT_VOTES_VERSION_MAX && authority->rules >= RULES_ENDLESS_VERSIONS;
    UNCLEARED union event_payload payload;

    /* ObjectLapsed has the same fields. */
    payload.ObjectStepped = payload_of(authority, slot);
    payload.ObjectStepped.keeps_value = keeps_value;
    if (is_too_high)
        payload.ObjectStepped.votes_version = 0;
    authority_derive(authority, derived, space, type, &payload);
    if (!is_too_high)
        return;
    payload.ApproversNamed.votes_version = version;
    authority_derive(authority, derived, space, EVENT_ApproversNamed, &payload);
}
