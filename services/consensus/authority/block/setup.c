#include "services/consensus/authority/block/setup.h"

#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/governance/limit.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/type/seat.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/governance/validator.h"
#include "services/consensus/authority/capability/tenure_change.h"
#include "services/consensus/authority/capability/promise_count.h"

static bool add_grant(struct authority *authority, const struct authority_grant *grant)
{
    if (grant->id.size == 0 || grant->id.size > ID_BYTES_MAX)
        return false;
    return authority_add_space(authority, grant->space) && capability_root(authority, grant);
}

static void put_schema(struct authority *authority, enum event_type type)
{
    const char *name = event_info(type)->name;
    const struct span part = span_of(name, strlen(name));
    struct hash key = hash_tagged("apm2/schema-of/1", &part, 1);
    uint8_t bytes[sizeof(struct hash) + 2];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, hash_span(&authority->schemas[type]));
    authority_put(authority, &key, &writer);
}

/* Not with the event that changes the rules: programs that do not know the new ones still execute
 * that block, and must reach the same root. */
void authority_follow_rules(struct authority *authority, uint64_t rules)
{
    for (enum event_type type = 0; rules > authority->rules && type < EVENT_NONE; type++) {
        uint64_t since = event_rules(type);
        if (since > 1 && since > authority->rules && since <= rules)
            put_schema(authority, type);
    }
    if (authority->rules < RULES_TEAMS && rules >= RULES_TEAMS)
        seats_assign_all(authority);
    if (authority->rules < RULES_LASTING_SEATS && rules >= RULES_LASTING_SEATS) {
        seats_follow_past_rotations(authority);
        key_names_follow_past_rotations(authority);
    }
    if (authority->rules < RULES_MEMBER_OBJECTS && rules >= RULES_MEMBER_OBJECTS)
        authority->types->spaces_to_walk = UINT64_MAX;
    if (authority->rules < RULES_PARTIES_OF_ACTS && rules >= RULES_PARTIES_OF_ACTS)
        tenure_begin(authority);
    if (authority->rules < RULES_LASTING_REQUESTS && rules >= RULES_LASTING_REQUESTS)
        nonces_begin_lasting(&authority->nonces);
    const bool brings_promises =
        authority->rules < RULES_PROMISED_QUOTAS && rules >= RULES_PROMISED_QUOTAS;
    authority->rules = rules;
    limit_apply(authority);
    if (brings_promises)
        promise_give_all(authority);
}

static bool add_schema(struct authority *authority, const struct authority_schema *schema)
{
    enum event_type type = event_type_of(schema->type);
    if (type == EVENT_NONE || !hash_is_zero(&authority->schemas[type]))
        return false;

    authority->schemas[type] = schema->digest;
    return true;
}

bool authority_prepare(struct authority *authority, const struct authority_genesis *genesis)
{
    authority->time_ahead_max_ms = genesis->time_ahead_max_ms;
    authority->parameters = genesis->parameters;
    token_prepare(authority, genesis->created_ms);
    authority->first_ended = authority->last_ended = SLOT_NONE;
    authority->first_unmarked = authority->first_root = SLOT_NONE;
    authority->first_dirty = authority->cleanup.first_orphan = SLOT_NONE;
    for (uint32_t i = 0; i < genesis->n_schemas; i++)
        if (!add_schema(authority, &genesis->schemas[i]))
            return false;
    return true;
}

enum apm_err authority_init(struct authority *authority, const struct authority_genesis *genesis)
{
    bool is_good =
        authority_prepare(authority, genesis) &&
        authority_add_space(authority, span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1));
    for (uint32_t i = 0; i < genesis->n_grants && is_good; i++)
        is_good = add_grant(authority, &genesis->grants[i]);
    for (uint32_t i = 0; i < genesis->n_schemas && is_good; i++) {
        enum event_type type = event_type_of(genesis->schemas[i].type);
        if (event_rules(type) == 1)
            put_schema(authority, type);
    }
    share_divide(authority);
    capability_index_joint_spaces(authority);
    is_good = is_good && validators_start(authority, genesis);
    return is_good ? APM_OK : APM_ERR_GENESIS;
}
