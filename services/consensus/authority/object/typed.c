#include "services/consensus/authority/object/typed.h"

#include "services/consensus/authority/object/object.h"

static struct span state_name(const struct typed *typed)
{
    return definition_state(typed->version->definition, typed->state).name;
}

/* A compatible version has all states of the one before, but may number them differently. */
uint32_t typed_state(const struct typed *typed)
{
    if (typed->version == typed->version->type->newest)
        return typed->state;
    return definition_find_state(typed_definition(typed), state_name(typed));
}

struct object_typed typed_fact(const struct authority *authority, uint32_t slot)
{
    const struct typed *typed = typed_at(authority, slot);

    return (struct object_typed){
        .type = definition_name(typed->version->definition),
        .state = state_name(typed),
        .creator = typed->creator,
        .lapses_ms = typed->lapses_ms,
        .request_revision = typed->request_revision,
        .yes = typed->yes,
        .no = typed->no,
        .votes_version = typed->voted_by != NULL ? typed->voted_by->number : 0,
    };
}

void typed_enter(const struct authority *authority, struct typed *typed, uint32_t state,
                 uint64_t ttl_ms)
{
    uint64_t lapse_ms = definition_state(typed_definition(typed), state).lapse_ms;

    if (ttl_ms != 0 && ttl_ms < lapse_ms)
        lapse_ms = ttl_ms;
    typed->version = typed->version->type->newest;
    typed->state = state;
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
    writer_u64(&writer, typed->version->place);
    writer_u64(&writer, typed->voted_by != NULL ? typed->voted_by->number : 0);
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
    struct type *type = typed_at(authority, slot)->version->type;

    expiry_remove(&authority->types->lapses, slot);
    type->n_objects--;
    type_release(authority, type);
}

/* What equals the record's own revision or signer is left out, so most records are short. */
struct payload_ObjectStepped typed_payload(const struct authority *authority, uint32_t slot)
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
