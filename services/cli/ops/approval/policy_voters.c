#include "services/cli/ops/approval/policy_voters.h"

size_t policy_count_groups(const json_t *voters)
{
    json_t *seen = json_object();

    for (size_t i = 0; i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        const bool has_group = json_object_get(voter, "group") != nullptr;
        (void)json_object_set_new(
            seen, has_group ? json_text(voter, "group") : policy_current_key(voter), json_true());
    }
    const size_t n = json_object_size(seen);
    json_decref(seen);
    return n;
}

const char *policy_current_key(const json_t *voter)
{
    return json_text(voter,
                     json_object_get(voter, "current_key") != nullptr ? "current_key" : "key");
}
