#include "services/consensus/authority/type_register.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/object.h"
#include "services/consensus/authority/payer.h"
#include "services/consensus/authority/rewind.h"
#include "services/consensus/authority/step_vote.h"
#include "services/consensus/authority/type.h"
#include "services/consensus/authority/validator.h"

#define TYPE_TAG "apm2/type/1"
#define CONSENT_TAG "apm2/type-consent/1"

static struct hash key_of(const struct authority *authority, const char *tag,
                          const struct type *type)
{
    return entry_key(tag, name_span(&authority->spaces[type->space]), type_prefix(type));
}

static void put_version(struct authority *authority, const struct type_version *version)
{
    const struct hash key = key_of(authority, TYPE_TAG, version->type);
    const struct type_origin *origin = &version->origin;
    uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, hash_span(&version->digest));
    writer_u64(&writer, version->number);
    writer_bin(&writer, span_of(origin->registrant.b, sizeof(origin->registrant.b)));
    writer_u64(&writer, origin->branch);
    writer_u64(&writer, origin->time_ms);
    writer_u64(&writer, origin->height);
    writer_u64(&writer, origin->seq);
    authority_put(authority, &key, &writer);
}

static void put_consent(struct authority *authority, const struct type *type, uint32_t approver)
{
    const struct hash key = key_of(authority, CONSENT_TAG, type);
    uint8_t bytes[64];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_u64(&writer, approver);
    writer_bin(&writer, hash_span(&type->consents[approver].digest));
    writer_u64(&writer, type->consents[approver].given_ms);
    authority_put(authority, &key, &writer);
}

/* NULL: no type has exactly this prefix. */
static struct type *find_exactly(const struct authority *authority, uint32_t space,
                                 struct span prefix)
{
    struct type *type = type_find(authority, space, prefix);

    return type != NULL && type->prefix_size == prefix.size ? type : NULL;
}

/* ---- consent ---- */

/* One that was given while block time was ahead does not outlast a rewind. */
static bool consents_to(const struct type_consent *consent, const struct hash *digest,
                        uint64_t time_ms)
{
    return hash_eq(&consent->digest, digest) && time_ms < consent->given_ms + TYPE_CONSENT_MS &&
           consent->given_ms <= time_ms + REWIND_MARGIN_MS;
}

/* A bit for each approver that consents to the digest now. */
static uint32_t find_consents(const struct type *type, const struct hash *digest, uint64_t time_ms)
{
    uint32_t bits = 0;

    for (uint32_t i = 0; i < DEFINITION_APPROVERS_MAX; i++)
        if (consents_to(&type->consents[i], digest, time_ms))
            bits |= 1u << i;
    return bits;
}

enum outcome schema_approve(const struct act *act)
{
    const struct payload_SchemaApproved *asked = &act->payload->SchemaApproved;
    struct type *type = find_exactly(act->authority, act->space, asked->resource);

    if (type == NULL || !hash_eq(&asked->replaces, &type->newest->digest))
        return OUTCOME_SCHEMA_CHANGED;
    const struct voter voter = voter_of(act, type->newest->definition);
    if (voter.index == DEFINITION_UNKNOWN)
        return OUTCOME_VOTE_NOT_APPROVER;
    uint32_t former = voter.own & ~(1u << voter.index);
    if ((find_consents(type, &asked->digest, act->time_ms) & former) != 0)
        return OUTCOME_VOTE_REPEATED;
    type->consents[voter.index] = (struct type_consent){asked->digest, act->time_ms};
    put_consent(act->authority, type, voter.index);
    return OUTCOME_APPLIED;
}

static bool is_approved(const struct act *act, const struct type *type, const struct hash *digest)
{
    const struct definition *present = type->newest->definition;
    uint32_t others = find_consents(type, digest, act->time_ms) & ~voter_of(act, present).own;

    return (uint32_t)__builtin_popcount(others) >= definition_approvers(present).need;
}

/* ---- what the bytes decide ---- */

/* The version that the event says it replaces; NULL: there is none. */
static const struct type_version *find_replaced(const struct authority *authority, uint32_t space,
                                                const struct payload_SchemaRegistered *asked)
{
    const struct type *type = find_exactly(authority, space, asked->resource);

    return type != NULL ? type_find_version(type, &asked->replaces) : NULL;
}

static enum outcome judge_for_good(const struct authority *authority, uint32_t space,
                                   const struct payload_SchemaRegistered *asked,
                                   struct schema_fault *ret_fault,
                                   const struct definition **ret_definition)
{
    const struct definition *definition =
        definition_read(asked->definition, &authority->types->room, ret_fault);
    if (definition == NULL)
        return OUTCOME_SCHEMA_INVALID;

    const struct type *other = type_find_overlap(authority, space, asked->resource);
    if (other != NULL && other->prefix_size != asked->resource.size) {
        (void)schema_fail(ret_fault, SCHEMA_FLAW_NAME, "overlaps the prefix \"%.*s\"",
                          SCHEMA_NAME(type_prefix(other)));
        return OUTCOME_SCHEMA_OVERLAPS;
    }
    const struct type_version *replaced = find_replaced(authority, space, asked);
    if (replaced != NULL && !definition_is_compatible(replaced->definition, definition, ret_fault))
        return OUTCOME_SCHEMA_INCOMPATIBLE;
    *ret_definition = definition;
    return OUTCOME_APPLIED;
}

struct admit_fault schema_admit(const struct authority *authority, uint32_t space,
                                const struct payload_SchemaRegistered *asked)
{
    struct schema_fault *fault = &authority->types->fault;
    const struct definition *definition;
    enum outcome code = judge_for_good(authority, space, asked, fault, &definition);

    if (code == OUTCOME_APPLIED)
        return (struct admit_fault){code, "", ""};
    (void)schema_fault_in(fault, code == OUTCOME_SCHEMA_OVERLAPS ? "resource" : "definition");
    return (struct admit_fault){code, fault->where, fault->why};
}

/* ---- what the state decides ---- */

static bool may_register(const struct authority *authority, uint32_t slot, const void *need)
{
    return capability_covers(authority, slot, need);
}

static uint64_t find_branch(const struct act *act)
{
    const struct capability *all = act->authority->capabilities;
    const struct capability_need need = {
        .actor = act->actor,
        .space = act->space,
        .type = EVENT_SchemaRegistered,
        .resource = act->payload->SchemaRegistered.resource,
        .time_ms = act->time_ms,
    };
    uint32_t first = actor_first(act->authority, act->actor, act->space);
    const struct capability *payer = &all[payer_choose(act->authority, first, may_register, &need)];

    return payer->parent == SLOT_NONE ? TYPE_OF_OWNER : all[payer->branch].number;
}

static bool has_room(const struct type_shelf *shelf, uint64_t branch, size_t size)
{
    size_t n_versions = 1, n_bytes = size;

    if (shelf->n_versions == TYPE_VERSIONS_MAX || size > TYPE_BYTES_MAX - shelf->n_bytes)
        return false;
    for (uint32_t i = 0; i < shelf->n_versions; i++) {
        if (shelf->versions[i]->origin.branch != branch)
            continue;
        n_versions++;
        n_bytes += definition_bytes(shelf->versions[i]->definition).size;
    }
    return branch == TYPE_OF_OWNER || (n_versions < TYPE_VERSIONS_MAX - shelf->n_versions &&
                                       n_bytes <= TYPE_BYTES_MAX - shelf->n_bytes - size);
}

/* May the version with this digest follow what the prefix has now? `type` may be NULL. */
static enum outcome judge_turn(const struct act *act, const struct type *type,
                               const struct hash *digest)
{
    const struct payload_SchemaRegistered *asked = &act->payload->SchemaRegistered;

    if (type == NULL && !hash_is_zero(&asked->replaces))
        return OUTCOME_SCHEMA_CHANGED;
    if (type == NULL)
        return object_exists_below(act->authority, act->space, asked->resource)
                   ? OUTCOME_SCHEMA_PREFIX_IN_USE
                   : OUTCOME_APPLIED;
    if (!hash_eq(&asked->replaces, &type->newest->digest))
        return OUTCOME_SCHEMA_CHANGED;
    return is_approved(act, type, digest) ? OUTCOME_APPLIED : OUTCOME_SCHEMA_NOT_APPROVED;
}

enum outcome schema_register(const struct act *act)
{
    struct authority *authority = act->authority;
    const struct payload_SchemaRegistered *asked = &act->payload->SchemaRegistered;
    struct type_plan plan = {.space = act->space, .prefix = asked->resource};

    enum outcome outcome = judge_for_good(authority, act->space, asked, NULL, &plan.definition);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    const struct type *type = find_exactly(authority, act->space, asked->resource);
    const struct hash digest = definition_digest(asked->definition);
    if (type != NULL && hash_eq(&digest, &type->newest->digest))
        return OUTCOME_APPLIED;
    outcome = judge_turn(act, type, &digest);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    plan.origin =
        (struct type_origin){authority->actors[act->actor].key, find_branch(act), act->time_ms,
                             authority->validators->height + 1, act->number};
    if (!has_room(&authority->types->shelves[act->space], plan.origin.branch,
                  asked->definition.size))
        return OUTCOME_SCHEMA_FULL;
    const struct type_version *version = type_add(authority, &plan);
    MUST(version != NULL);
    put_version(authority, version);
    return OUTCOME_APPLIED;
}
