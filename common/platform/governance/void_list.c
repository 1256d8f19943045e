#include "common/platform/governance/void_list.h"

#include "common/platform/json/json_field.h"
#include "common/pure/governance/binding.h"

bool void_list_has(const json_t *voids, const struct hash *proposal)
{
    const json_t *ids = json_object_get(voids, "proposals");
    struct hash id;

    for (size_t i = 0; i < json_array_size(ids); i++)
        if (json_hex(json_array_get(ids, i), sizeof(id), id.b) && hash_eq(&id, proposal))
            return true;
    return false;
}

bool void_list_has_binding(const json_t *voids, uint64_t expires_at_ms)
{
    const json_t *rows = json_object_get(voids, "former_t0");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        struct binding binding = {.at_ms = json_u64(row, "at_ms")};
        if (json_field_hex(row, "digest", sizeof(binding.t0), binding.t0.b) &&
            binding_holds(&binding, expires_at_ms))
            return true;
    }
    return false;
}
