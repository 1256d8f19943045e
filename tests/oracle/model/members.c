/* Joint namespaces: their members, and the rules between them (docs/execution.md). */
#include "tests/oracle/model/attempt.h"

bool model_is_t0(const struct key *key)
{
    for (size_t i = 0; i < sizeof(key->b); i++)
        if (key->b[i] != 0xff)
            return false;
    return true;
}

bool model_is_joint(const struct model *model, uint32_t space)
{
    EACH (root, model->capabilities)
        if (root->space == space && root->depth == 0 && !model_is_t0(&root->subject))
            return false;
    return model->parameters.rules_version >= 5 && space < model->spaces.n;
}

static uint32_t child_of_root_above(const struct model *model, uint32_t capability)
{
    while (model->capabilities.at[capability].depth > 1)
        capability = model->capabilities.at[capability].parent;
    return capability;
}

struct span model_member_of(const struct model *model, uint32_t capability)
{
    const struct model_capability *child =
        &model->capabilities.at[child_of_root_above(model, capability)];

    return model_is_joint(model, child->space) && !child->is_forgotten ? child->member : NO_NAME;
}

/* The member of any live capability of the key, other than `except`. */
static struct span find_member(const struct model *model, uint32_t space, const struct key *key,
                               struct span except)
{
    EACH (held, model->capabilities) {
        if (!model_allows(held, (struct model_need){*key, .space = space}))
            continue;
        const struct span member = model_member_of(model, INDEX(model->capabilities, held));
        if (member.size > 0 && !span_eq(member, except))
            return member;
    }
    return NO_NAME;
}

struct span model_member_of_key(const struct model *model, uint32_t space, const struct key *key)
{
    const struct span member = find_member(model, space, key, NO_NAME);

    return find_member(model, space, key, member).size == 0 ? member : NO_NAME;
}

static bool works_for(const struct attempt *attempt, const struct key *key, struct span member)
{
    return member.size > 0 &&
           span_eq(model_member_of_key(attempt->model, attempt->space, key), member);
}

static bool is_valid_name(struct span name)
{
    for (size_t i = 0; i < name.size; i++)
        if (strchr("abcdefghijklmnopqrstuvwxyz0123456789.-_", name.data[i]) == nullptr)
            return false;
    return name.size >= 1 && name.size <= 32 && !span_eq(name, span_of_text("t0"));
}

static struct span name_in_id(struct span id, uint8_t separator)
{
    for (size_t i = 1; id.data[0] == '@' && i < id.size; i++)
        if (id.data[i] == separator && is_valid_name(span_of(id.data + 1, i - 1)))
            return span_of(id.data + 1, i - 1);
    return NO_NAME;
}

static enum outcome check_subject(const struct attempt *attempt, const struct key *key,
                                  struct span member)
{
    if (model_is_t0(key))
        return OUTCOME_KEY_NO_CONSENT;
    return member.size > 0 && find_member(attempt->model, attempt->space, key, member).size > 0
               ? OUTCOME_KEY_OF_OTHER_MEMBER
               : OUTCOME_APPLIED;
}

struct key model_named_key(const struct attempt *attempt, const struct key *key)
{
    return model_is_t0(&attempt->signer) && attempt->model->rules >= 6
               ? model_newest_key(attempt->model, key)
               : *key;
}

enum outcome model_check_members(const struct attempt *attempt, struct model_capability *child)
{
    if (!model_is_joint(attempt->model, attempt->space))
        return OUTCOME_APPLIED;
    if (child->depth == 1) {
        child->member = name_in_id(child->id, ':');
        child->approved_key = child->subject;
        return check_subject(attempt, &child->subject, child->member);
    }
    const struct span member = model_member_of(attempt->model, child->parent);
    if (member.size == 0)
        return OUTCOME_NOT_A_MEMBER;
    if (child->id.data[0] == '@' && child->login_name.size == 0 &&
        !span_eq(name_in_id(child->id, '/'), member))
        return OUTCOME_CAPABILITY_ID_RESERVED;
    REQUIRE(check_subject(attempt, &child->subject, member));
    if (attempt->type == EVENT_KeyEnrolled && span_eq(attempt->payload.KeyEnrolled.member, member))
        return OUTCOME_APPLIED;
    return works_for(attempt, &child->subject, member) ? OUTCOME_APPLIED : OUTCOME_KEY_NO_CONSENT;
}

enum outcome model_assign_member(struct attempt *attempt)
{
    const struct payload_MemberAssigned *asked = &attempt->payload.MemberAssigned;
    struct model *model = attempt->model;
    struct model_capability *child = model_capability(model, attempt->space, asked->capability_id);

    if (!model_is_t0(&attempt->signer))
        return OUTCOME_NO_RIGHT;
    if (!is_valid_name(asked->member))
        return OUTCOME_BAD_PAYLOAD;
    if (child == nullptr || child->depth != 1 || child->state != ROW_LIVE)
        return OUTCOME_CAPABILITY_NOT_FOUND;
    if (child->member.size > 0 && !span_eq(child->member, asked->member))
        return OUTCOME_KEY_OF_OTHER_MEMBER;
    if (!key_is_zero(&asked->subject)) {
        if (child->login_name.size > 0)
            return OUTCOME_KEY_NOT_OWNER;
        const struct key subject = model_named_key(attempt, &asked->subject);
        REQUIRE(check_subject(attempt, &subject, asked->member));
        if (model_is_rotated(model, &subject))
            return OUTCOME_KEY_ROTATED_AWAY;
        model_add_actor(model, &subject);
        child->subject = subject;
    }
    child->member = asked->member;
    child->approved_key = child->subject;
    return OUTCOME_APPLIED;
}

bool model_member_may_revoke(const struct attempt *attempt, const struct model_capability *child)
{
    EACH (held, attempt->model->capabilities)
        if (held->depth == 1 && child->depth == 1 && child->member.size > 0 &&
            span_eq(held->member, child->member) &&
            model_allows(held, signer_needs(attempt, "capability/revoke", NO_NAME)))
            return model_is_joint(attempt->model, attempt->space);
    return false;
}

void model_give_objects_to_members(struct model *model)
{
    EACH (object, model->objects) {
        if (!model->spaces.at[object->space].awaits_members || object->type_prefix.size == 0 ||
            object->member.size > 0)
            continue;
        const struct key creator = model_creator(model, object);
        object->member = model_member_of_key(model, object->space, &creator);
    }
    EACH (space, model->spaces)
        space->awaits_members = false;
}

bool model_acts_for_creator(const struct attempt *attempt, const struct model_object *object,
                            struct span right)
{
    const struct model *model = attempt->model;
    const struct key creator = model_creator(model, object);
    struct model_need need = {creator, attempt->space, right, object->fact.name};

    if (object->member.size == 0 || !model_is_joint(model, attempt->space))
        return key_eq(&attempt->signer, &creator);
    if (works_for(attempt, &creator, object->member) && model_may(model, need))
        return key_eq(&attempt->signer, &creator);
    need.key = attempt->signer;
    EACH (held, model->capabilities)
        if (held->depth == 1 && span_eq(held->member, object->member) && model_allows(held, need))
            return works_for(attempt, &attempt->signer, object->member);
    return false;
}

bool model_may_step_on(const struct attempt *attempt, const struct model_object *object)
{
    const struct model_lease *lease = model_lease_by_id(attempt->model, &object->fact.lease_id);

    return !model_is_joint(attempt->model, attempt->space) || lease == nullptr ||
           model_may_release(attempt, lease) ||
           works_for(attempt, &attempt->signer, model_member_of_lease(attempt->model, lease));
}

void model_note_type_owner(const struct attempt *attempt, struct model_version *version)
{
    const struct model_need need = signer_needs(attempt, "schema/register", version->prefix);

    version->branch =
        child_of_root_above(attempt->model, model_charge(attempt->model, need, nullptr, nullptr));
    version->member = model_member_of(attempt->model, version->branch);
}

bool model_may_govern(const struct attempt *attempt, const struct model_version *type)
{
    const struct model *model = attempt->model;

    if (!model_is_joint(model, attempt->space) || model_is_t0(&attempt->signer))
        return true;
    if (type->member.size > 0)
        return works_for(attempt, &attempt->signer, type->member);
    EACH (held, model->capabilities)
        if (model_allows(held, signer_needs(attempt, "", NO_NAME)) &&
            child_of_root_above(model, INDEX(model->capabilities, held)) == type->branch)
            return true;
    return false;
}
