#include "services/cli/ops/governance/wide_voter.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/caller_grants.h"
#include "common/pure/schema/policy_capability.h"

static bool is(const json_t *row, const char *field, const char *text)
{
    return strcmp(json_text(row, field), text) == 0;
}

bool wide_voter_is(const json_t *rows, const json_t *row)
{
    const char *prefix = json_text(row, "resource_prefix");
    bool is_inherited = prefix[0] == 0, votes = false;

    if (!is(row, "state", "live") || !is(row, "rights", RIGHT_TO_READ) ||
        !caller_id_is_drawn(json_text(row, "id")))
        return false;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *other = json_array_get(rows, i);
        is_inherited |=
            is(other, "id", json_text(row, "parent")) && is(other, "resource_prefix", prefix);
        if (!is(other, "state", "live") || !is(other, "subject", json_text(row, "subject")) ||
            !policy_rights_are_for_voting(span_of_text(json_text(other, "rights"))))
            continue;
        if (span_begins_with(span_of_text(prefix),
                             span_of_text(json_text(other, "resource_prefix"))))
            return false; /* it may read all of that anyway */
        votes = true;
    }
    return votes && is_inherited;
}

struct advice wide_voter_narrowing(const json_t *row, const char *space)
{
    char place[EVENT_RESOURCE_MAX + sizeof(CALLER_VOTER_PREFIX)];

    (void)snprintf(place, sizeof(place), "%.*s" CALLER_VOTER_PREFIX, (int)EVENT_RESOURCE_MAX,
                   json_text(row, "resource_prefix"));
    return advice("apm2 capability amend %s --prefix %s --namespace %s", json_text(row, "id"),
                  place, space);
}
