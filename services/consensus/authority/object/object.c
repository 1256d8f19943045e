#include "services/consensus/authority/object/object.h"

#include "services/consensus/authority/object/typed.h"

#define OBJECT_TAG "apm2/object/1"

struct hash object_key(const struct authority *authority, uint32_t space, struct span name)
{
    return entry_key(OBJECT_TAG, name_span(&authority->spaces[space]), name);
}

struct object_plan object_plan_of(const struct authority *authority, uint32_t space,
                                  struct span name)
{
    struct object_plan plan = {
        .name = name, .key = object_key(authority, space, name), .lease = SLOT_NONE};

    plan.slot = table_find(&authority->objects.table, &plan.key);
    return plan;
}

uint32_t object_find(const struct authority *authority, uint32_t space, struct span name)
{
    return object_plan_of(authority, space, name).slot;
}

bool object_exists_below(const struct authority *authority, uint32_t space, struct span prefix)
{
    uint8_t end[OBJECT_NAME_MAX];
    const struct name_range range = {prefix, object_prefix_end(prefix, end)};

    return name_order_count(&authority->objects.order, authority->objects.roots[space], &range) > 0;
}

struct object_fact object_fact_at(const struct authority *authority, uint32_t slot,
                                  uint8_t buffer[OBJECT_VALUE_MAX])
{
    const struct object *object = &authority->objects.all[slot];
    struct object_fact fact = {
        .name = object_name(authority, slot),
        .revision = object->revision,
        .created = object->created,
        .n_changes = object->n_changes,
        .omits_value = buffer == nullptr,
        .lease = object_lease(authority, slot),
        .lease_id = object->lease_id,
    };

    if (object->is_typed)
        fact.typed = typed_fact(authority, slot);
    if (buffer != nullptr)
        fact.value =
            object_cells_read(&authority->objects.cells, object->first_cell, object->size, buffer);
    return fact;
}
