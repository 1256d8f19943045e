#include "services/cli/ops/cluster/control_text.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"

struct control_text control_text(const json_t *answer, const json_t *row)
{
    const json_t *keys = json_object_get(row, "root_keys");
    const char *first = json_string_value(json_array_get(keys, 0));
    const unsigned long long needed = json_u64(answer, "t0_threshold");
    struct control_text out = {"-"};

    if (first != nullptr)
        (void)snprintf(out.text, sizeof(out.text), "root key %.12s%s%s", first,
                       json_array_size(keys) > 1 ? ", other root keys" : "",
                       needed == 1 ? ", any T0 key" : "");
    else if (needed == 1)
        (void)snprintf(out.text, sizeof(out.text), "any T0 key");
    else if (needed > 0 && json_flag(row, "joint"))
        (void)snprintf(out.text, sizeof(out.text), "nobody (joint: %llu of %llu T0 keys)", needed,
                       (unsigned long long)json_u64(answer, "t0_keys"));
    return out;
}
