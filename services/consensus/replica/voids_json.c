#include "services/consensus/replica/voids_json.h"

#include "common/platform/json/json_field.h"
#include "common/pure/event/approval.h"
#include "common/pure/governance/rules.h"

void voids_json_add(const struct authority *authority, json_t *body)
{
    struct binding binding;
    struct hash id;

    if (authority_parameters(authority)->rules_version < RULES_VOIDING)
        return;
    json_t *ids = json_array(), *sets = json_array();
    for (uint32_t cursor = 0; authority_next_void(authority, &cursor, &id);)
        json_array_append_new(ids, json_of_hex(id.b, sizeof(id.b)));
    for (uint32_t cursor = 0; authority_next_former_t0(authority, &cursor, &binding);)
        if (authority_time_ms(authority) < binding.at_ms + APPROVAL_LIFE_MAX_MS)
            json_array_append_new(sets, json_pack("{s:o,s:I}", "digest",
                                                  json_of_hex(binding.t0.b, sizeof(binding.t0.b)),
                                                  "at_ms", (json_int_t)binding.at_ms));
    json_object_set_new(body, "voids", json_pack("{s:o,s:o}", "proposals", ids, "former_t0", sets));
}
