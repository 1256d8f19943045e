#include "services/anti-entropy/peers/roster.h"

#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"

const char *feed_roster_name_of(const struct feed_roster *roster, uint32_t validator)
{
    return validator < VALIDATORS_MAX ? roster->members.members.cards[validator].id : "?";
}

uint32_t feed_roster_index_of(const struct feed_roster *roster, struct span name)
{
    uint32_t n = roster->members.members.n;

    for (uint32_t i = 0; i < n; i++)
        if (span_eq(log_text(roster->members.members.cards[i].id), name))
            return i;
    return n;
}

bool feed_roster_has_reports(const struct feed_roster *roster)
{
    return roster->members.members.set.rules >= RULES_REPORTS;
}

static bool is_known_schema(const struct genesis *genesis, const struct hash *schema)
{
    if (hash_is_zero(schema))
        return true;
    for (uint32_t i = 0; i < genesis->n_schemas; i++)
        if (hash_eq(&genesis->schemas[i].digest, schema))
            return true;
    /* The compatible form leaves out the schemas that its starting rules bring. */
    for (enum event_type type = 0; genesis->is_compatible_form && type < EVENT_NONE; type++)
        if (event_rules(type) <= genesis->rules_version && hash_eq(&genesis->digests[type], schema))
            return true;
    return false;
}

enum feed_held feed_roster_held(const struct feed_roster *roster,
                                const struct wire_feed_record *record)
{
    return is_known_schema(roster->genesis, &record->schema) ? FEED_NOT_HELD : FEED_HELD_SCHEMA;
}
