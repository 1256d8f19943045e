#include "services/consensus/authority/apply/type_register.h"

#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/apply/rewind.h"
#include "services/consensus/authority/type/seat.h"
#include "services/consensus/authority/apply/step_vote.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/type/type_owner.h"
#include "services/consensus/authority/type/type_room.h"
#include "services/consensus/authority/state/validator_set.h"

#define TYPE_TAG "apm2/type/1"
#define CONSENT_TAG "apm2/type-consent/1"
#define PROPOSAL_TAG "apm2/type-proposal/1"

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

/* nullptr: no type has exactly this prefix. */
static struct type *find_exactly(const struct authority *authority, uint32_t space,
                                 struct span prefix)
{
    struct type *type = type_find(authority, space, prefix);

    return type != nullptr && type->prefix_size == prefix.size ? type : nullptr;
}

/* ---- consent ---- */

/* One that was given while block time was ahead does not outlast a rewind. */
static bool consents_to(const struct type_consent *consent, const struct hash *digest,
                        uint64_t time_ms)
{
    return hash_eq(&consent->digest, digest) && time_ms < consent->given_ms + TYPE_CONSENT_MS &&
           consent->given_ms <= time_ms + REWIND_MARGIN_MS;
}

uint32_t schema_consents(const struct authority *authority, const struct type *type,
                         const struct hash *digest)
{
    uint32_t bits = 0;

    for (uint32_t i = 0; i < DEFINITION_APPROVERS_MAX; i++)
        if (consents_to(&type->consents[i], digest, authority->time_ms))
            bits |= 1u << i;
    return seats_held(authority, type->newest, bits, SEATS_NOW);
}

enum outcome schema_approve(const struct act *act)
{
    const struct payload_SchemaApproved *asked = &act->payload->SchemaApproved;
    struct type *type = find_exactly(act->authority, act->space, asked->resource);

    if (type == nullptr || !hash_eq(&asked->replaces, &type->newest->digest))
        return OUTCOME_SCHEMA_CHANGED;
    const struct voter voter = voter_of(act, type->newest);
    const enum outcome standing = voter_judge(act, type, voter);
    if (standing != OUTCOME_APPLIED)
        return standing;
    uint32_t former = voter.own & ~(1u << voter.index);
    if ((schema_consents(act->authority, type, &asked->digest) & former) != 0)
        return OUTCOME_VOTE_REPEATED;
    seat_note_use(act, type, voter.index);
    type->consents[voter.index] = (struct type_consent){asked->digest, act->time_ms};
    put_consent(act->authority, type, voter.index);
    return OUTCOME_APPLIED;
}

static bool is_approved(const struct act *act, const struct type *type, const struct hash *digest)
{
    const struct definition *present = type->newest->definition;
    uint32_t others =
        schema_consents(act->authority, type, digest) & ~voter_of(act, type->newest).own;

    /* T0 needs no consent, so it can rescue a policy that has lost too many approvers. */
    return act_is_of_t0(act) ||
           definition_count_groups(present, others) >= definition_approvers(present).need;
}

/* ---- what the bytes decide ---- */

/* A SchemaRegistered is a SchemaDefined in the basic language. */
struct registration {
    struct payload_SchemaDefined asked;
    bool is_basic;
};

static struct registration basic(const struct payload_SchemaRegistered *asked)
{
    return (struct registration){
        {.resource = asked->resource, .definition = asked->definition, .replaces = asked->replaces},
        true};
}

static bool is_compatible(const struct authority *authority, const struct definition *older,
                          const struct definition *newer, struct schema_fault *ret_fault)
{
    if (authority_next_rules(authority) >= RULES_NAME_PATTERNS)
        return definition_is_compatible(older, newer, ret_fault);
    return authority_next_rules(authority) >= RULES_UNTAGGED_UNIONS
               ? definition_is_compatible_in_rules_6(older, newer, ret_fault)
               : definition_is_compatible_in_rules_4(older, newer, ret_fault);
}

/* Fills in the plan's definition, and whether that breaks the version that the event replaces. */
static enum outcome judge_content(const struct authority *authority,
                                  const struct registration *registration, struct type_plan *plan,
                                  struct schema_fault *ret_fault)
{
    const struct payload_SchemaDefined *asked = &registration->asked;

    plan->definition = (registration->is_basic ? definition_read_basic : definition_read)(
        asked->definition, &authority->types->room, ret_fault);
    if (plan->definition == nullptr)
        return OUTCOME_SCHEMA_INVALID;
    if (definition_approvers(plan->definition).n_groups > 0 &&
        authority_next_rules(authority) < RULES_APPROVER_GROUPS) {
        (void)schema_fail(ret_fault, SCHEMA_FLAW_KEYWORD, "need version 5 of the rules");
        (void)schema_fault_in(ret_fault, "approvers.groups");
        return OUTCOME_SCHEMA_INVALID;
    }
    if (definition_rules(plan->definition) >= RULES_NO_VETO &&
        authority_next_rules(authority) < RULES_NO_VETO) {
        (void)schema_fail(ret_fault, SCHEMA_FLAW_KEYWORD,
                          "`veto` and `own_member` need version 6 of the rules");
        (void)schema_fault_in(ret_fault, "approvers");
        return OUTCOME_SCHEMA_INVALID;
    }
    const struct type *type = type_find_overlap(authority, plan->space, asked->resource);
    if (type != nullptr && type->prefix_size != asked->resource.size) {
        (void)schema_fail(ret_fault, SCHEMA_FLAW_NAME, "overlaps the prefix \"%.*s\"",
                          SCHEMA_NAME(type_prefix(type)));
        return OUTCOME_SCHEMA_OVERLAPS;
    }
    const struct type_version *replaced =
        type != nullptr ? type_find_version(type, &asked->replaces) : nullptr;
    plan->is_breaking = replaced != nullptr && !is_compatible(authority, replaced->definition,
                                                              plan->definition, ret_fault);
    return plan->is_breaking && asked->breaking == 0 ? OUTCOME_SCHEMA_INCOMPATIBLE
                                                     : OUTCOME_APPLIED;
}

struct admit_fault schema_admit(const struct authority *authority, uint32_t space,
                                const struct payload_SchemaRegistered *asked)
{
    struct schema_fault *fault = &authority->types->fault;
    const struct registration registration = basic(asked);
    enum outcome code =
        judge_content(authority, &registration, &(struct type_plan){.space = space}, fault);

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

static struct type_origin origin_of(const struct act *act, struct span prefix)
{
    const struct capability *all = act->authority->capabilities;
    const struct capability_need need = {
        .actor = act->actor,
        .space = act->space,
        .type = EVENT_SchemaRegistered,
        .resource = prefix,
        .time_ms = act->time_ms,
    };
    uint32_t first = actor_first(act->authority, act->actor, act->space);
    const uint32_t payer = payer_choose(act->authority, first, may_register, &need);

    return (struct type_origin){
        .registrant = act->authority->actors[act->actor].key,
        .branch = all[payer].parent == SLOT_NONE ? TYPE_OF_OWNER : all[all[payer].branch].number,
        .time_ms = act->time_ms,
        .height = act->authority->validators->height + 1,
        .seq = act->number,
        .member = member_of_capability(act->authority, payer),
    };
}

/* May the version follow what the prefix has now? `type` may be nullptr. */
static enum outcome judge_turn(const struct act *act, const struct type *type,
                               const struct payload_SchemaDefined *asked,
                               const struct type_plan *plan)
{
    if (type == nullptr && (!hash_is_zero(&asked->replaces) || asked->proposal != 0))
        return OUTCOME_SCHEMA_CHANGED;
    if (type == nullptr)
        return object_exists_below(act->authority, act->space, asked->resource)
                   ? OUTCOME_SCHEMA_PREFIX_IN_USE
                   : OUTCOME_APPLIED;
    if (!type_owner_may_govern(act, type))
        return OUTCOME_SCHEMA_NOT_OWNER;
    if (!hash_eq(&asked->replaces, &type->newest->digest))
        return OUTCOME_SCHEMA_CHANGED;
    if (plan->is_breaking && type->n_objects > 0 &&
        !definition_keeps_states(type->newest->definition, plan->definition, nullptr))
        return OUTCOME_SCHEMA_PREFIX_IN_USE;
    return OUTCOME_APPLIED;
}

static enum outcome propose(const struct act *act, struct type *type, const struct hash *digest)
{
    const struct hash key = key_of(act->authority, PROPOSAL_TAG, type);
    uint8_t bytes[64];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    type->proposal = (struct type_proposal){*digest, act->authority->actors[act->actor].key,
                                            act->time_ms, act->number};
    writer_bin(&writer, hash_span(digest));
    writer_u64(&writer, act->number);
    authority_put(act->authority, &key, &writer);
    return OUTCOME_APPLIED;
}

/* `type` may be nullptr. */
static enum outcome add_version(const struct act *act, const struct type *type,
                                struct type_plan *plan)
{
    struct authority *authority = act->authority;

    plan->origin = origin_of(act, plan->prefix);
    if (!type_room_allows(authority, plan, type != nullptr ? type->newest : nullptr))
        return OUTCOME_SCHEMA_FULL;
    struct type_version *version = type_add(authority, plan);
    MUST(version != nullptr);
    seats_assign(act, version);
    put_version(authority, version);
    type_release(authority, version->type);
    type_room_restore(authority, plan->space);
    return OUTCOME_APPLIED;
}

static enum outcome enter(const struct act *act, struct registration registration)
{
    const struct payload_SchemaDefined *asked = &registration.asked;
    struct type_plan plan = {.space = act->space, .prefix = asked->resource};
    enum outcome outcome = judge_content(act->authority, &registration, &plan, nullptr);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    struct type *type = find_exactly(act->authority, act->space, asked->resource);
    const struct hash digest = definition_digest(asked->definition);
    if (type != nullptr && hash_eq(&digest, &type->newest->digest))
        return OUTCOME_APPLIED;
    outcome = judge_turn(act, type, asked, &plan);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (type != nullptr && asked->proposal != 0)
        return propose(act, type, &digest);
    return type == nullptr || is_approved(act, type, &digest) ? add_version(act, type, &plan)
                                                              : OUTCOME_SCHEMA_NOT_APPROVED;
}

enum outcome schema_register(const struct act *act)
{
    return enter(act, basic(&act->payload->SchemaRegistered));
}

enum outcome schema_define(const struct act *act)
{
    return enter(act, (struct registration){act->payload->SchemaDefined, false});
}
