/* Actors, the rotation of their keys, and the names of keys. */
#include <sodium.h>

#include "common/pure/base/utf8.h"
#include "tests/oracle/model/attempt.h"

constexpr unsigned FORMER_KEYS = 7;

struct model_actor *model_actor(const struct model *model, const struct key *key)
{
    EACH (actor, model->actors)
        if (key_eq(&actor->key, key))
            return actor;
    return nullptr;
}

bool model_is_rotated(const struct model *model, const struct key *key)
{
    const struct model_actor *actor = model_actor(model, key);

    return actor != nullptr && !key_is_zero(&actor->successor);
}

struct key model_newest_key(const struct model *model, const struct key *key)
{
    while (model_is_rotated(model, key))
        key = &model_actor(model, key)->successor;
    return *key;
}

bool model_speaks_for(const struct model *model, const struct key *signer, const struct key *key)
{
    const struct key newest = model_newest_key(model, key);

    return key_eq(signer, &newest);
}

struct key model_creator(const struct model *model, const struct model_object *object)
{
    return key_is_zero(&object->creator_now) ? model_newest_key(model, &object->fact.typed.creator)
                                             : object->creator_now;
}

struct key model_requester(const struct model *model, const struct model_object *object)
{
    return key_is_zero(&object->requester_now) ? model_newest_key(model, &object->requester)
                                               : object->requester_now;
}

void model_follow_rotations(struct model *model)
{
    if (model->rules < 5)
        return;
    EACH (version, model->versions)
        for (uint32_t i = 0; i < definition_approvers(version->definition).n_keys; i++)
            version->holders[i] = model_newest_key(model, &version->holders[i]);
    EACH (name, model->names)
        name->key_now = model_newest_key(model, &name->key_now);
    EACH (object, model->objects) {
        object->creator_now = model_newest_key(model, &object->creator_now);
        object->requester_now = model_newest_key(model, &object->requester_now);
    }
}

bool model_is_holder(const struct model *model, const struct key *signer, struct span holder)
{
    struct key key;

    return holder.size == 2 * sizeof(key) &&
           sodium_hex2bin(key.b, sizeof(key), (const char *)holder.data, holder.size, nullptr,
                          nullptr, nullptr) == 0 &&
           model_speaks_for(model, signer, &key);
}

void model_add_actor(struct model *model, const struct key *key)
{
    if (model_actor(model, key) == nullptr)
        *APPEND(model->actors) =
            (struct model_actor){.key = *key, .origin = *key, .is_unused = model->rules >= 5};
}

static bool is_remembered(const struct model *model, const struct key *key)
{
    for (uint32_t n = 0; n < FORMER_KEYS && model_is_rotated(model, key); n++)
        key = &model_actor(model, key)->successor;
    EACH (capability, model->capabilities)
        if (!capability->is_removed && key_eq(&capability->subject, key))
            return true;
    return false;
}

/* An actor's first key stays, and leads to the oldest of its other keys that stay. */
static bool keep_origin(const struct model *model, struct model_actor *actor)
{
    const struct key newest = model_newest_key(model, &actor->key);

    if (!is_remembered(model, &newest) ||
        !key_eq(&model_actor(model, &newest)->origin, &actor->key))
        return false;
    while (!is_remembered(model, &actor->successor))
        actor->successor = model_actor(model, &actor->successor)->successor;
    return true;
}

void model_forget_actors(struct model *model)
{
    static bool stays[MODEL_ENTRIES_MAX];

    EACH (actor, model->actors)
        stays[INDEX(model->actors, actor)] =
            is_remembered(model, &actor->key) || keep_origin(model, actor);
    for (uint32_t i = model->actors.n; i-- > 0;)
        if (!stays[i])
            REMOVE(model->actors, &model->actors.at[i]);
    EACH (object, model->objects) {
        if (model_actor(model, &object->creator_now) == nullptr)
            object->creator_now = (struct key){{0}};
        if (model_actor(model, &object->requester_now) == nullptr)
            object->requester_now = (struct key){{0}};
    }
}

/* An actor hands over all that it holds. Another signer takes only what stands below its own. */
static bool moves(const struct attempt *attempt, const struct model_capability *capability,
                  const struct key *old)
{
    return key_eq(&capability->subject, old) && !capability->is_removed &&
           capability->login_name.size == 0 &&
           (key_eq(old, &attempt->signer) ||
            (capability->state == ROW_LIVE
                 ? model_is_above(attempt->model, &attempt->signer, capability->parent)
                 : !model_is_joint(attempt->model, capability->space)));
}

/* A rotation that concerns a joint namespace ends the gifts to a new key that is unused. */
static enum outcome clear_new_key(struct attempt *attempt, const struct key *old,
                                  const struct key *new)
{
    struct model *model = attempt->model;
    bool concerns_members = false;

    EACH (capability, model->capabilities) {
        const bool is_joint = model_is_joint(model, capability->space);
        concerns_members |=
            is_joint && capability->state == ROW_LIVE && moves(attempt, capability, old);
        if (key_eq(&capability->subject, new) && !capability->is_removed &&
            (is_joint || capability->depth == 0))
            return OUTCOME_KEY_IN_USE;
    }
    if (!concerns_members || !model_actor(model, new)->is_unused)
        return OUTCOME_KEY_IN_USE;
    for (uint32_t i = model->capabilities.n; i-- > 0;)
        if (key_eq(&model->capabilities.at[i].subject, new) &&
            !model->capabilities.at[i].is_removed)
            model_revoke_tree(model, i);
    return OUTCOME_APPLIED;
}

enum outcome model_rotate(struct attempt *attempt)
{
    const struct payload_KeyRotated *asked = &attempt->payload.KeyRotated;
    const struct key *old = key_is_zero(&asked->old_key) ? &attempt->signer : &asked->old_key;
    struct model *model = attempt->model;
    bool is_owner = key_eq(old, &attempt->signer);

    if (!key_is_zero(&asked->old_key) &&
        !model_may(model, signer_needs(attempt, "key/rotate", NO_NAME)))
        return OUTCOME_NO_RIGHT;
    if (model_actor(model, old) == nullptr)
        return OUTCOME_UNKNOWN_ACTOR;
    if (model_is_rotated(model, old))
        return OUTCOME_KEY_ROTATED_AWAY;
    EACH (capability, model->capabilities)
        is_owner |= capability->state == ROW_LIVE && moves(attempt, capability, old);
    EACH (capability, model->capabilities)
        if (key_eq(old, &attempt->signer) && key_eq(&capability->subject, old) &&
            !capability->is_removed && capability->login_name.size > 0)
            is_owner = false;
    if (!is_owner)
        return OUTCOME_KEY_NOT_OWNER;
    if (model_actor(model, &asked->new_key) != nullptr)
        REQUIRE(clear_new_key(attempt, old, &asked->new_key));

    model_add_actor(model, &asked->new_key);
    EACH (capability, model->capabilities)
        if (moves(attempt, capability, old))
            capability->subject = asked->new_key;
    if (!key_eq(old, &attempt->signer))
        return OUTCOME_APPLIED;
    struct model_actor *former = model_actor(model, old);
    former->successor = asked->new_key;
    model_actor(model, &asked->new_key)->is_unused = false;
    former->rotated_ms = model->time_ms;
    if (model->rules >= 5)
        model_actor(model, &asked->new_key)->origin = former->origin;
    model_follow_rotations(model);
    return OUTCOME_APPLIED;
}

bool model_is_valid_key_name(struct span name)
{
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] < ' ' || strchr("()", name.data[i]) != nullptr)
            return false;
    return utf8_is_valid(name);
}

static bool may_name(const struct attempt *attempt, const struct model_name *present)
{
    const struct model *model = attempt->model;
    const struct key *subject = &attempt->payload.KeyNamed.subject;
    uint32_t n_held = 0, n_from_signer = 0;

    if (model_speaks_for(model, &attempt->signer, subject) ||
        model_login(model, attempt->space, subject) != nullptr)
        return false;
    EACH (capability, model->capabilities) {
        if (capability->space != attempt->space || capability->state != ROW_LIVE)
            continue;
        if (capability->depth == 0 && key_eq(&capability->subject, &attempt->signer))
            return true;
        if (key_eq(&capability->subject, subject)) {
            n_held++;
            n_from_signer += model_is_above(model, &attempt->signer, capability->parent);
        }
    }
    return n_from_signer == n_held &&
           (present != nullptr ? model_speaks_for(model, &attempt->signer, &present->named_by)
                               : n_held > 0);
}

enum outcome model_name_key(struct attempt *attempt)
{
    const struct payload_KeyNamed *asked = &attempt->payload.KeyNamed;
    struct model *model = attempt->model;
    struct model_name *present = nullptr;

    EACH (name, model->names)
        if (name->space == attempt->space && key_eq(&name->key, &asked->subject))
            present = name;
    if (!model_is_valid_key_name(asked->name))
        return OUTCOME_BAD_PAYLOAD;
    if (!may_name(attempt, present))
        return OUTCOME_NAME_NOT_ALLOWED;
    const struct key now = present != nullptr ? present->key_now : asked->subject;
    if (present != nullptr)
        REMOVE(model->names, present);
    if (asked->name.size > 0)
        *APPEND(model->names) =
            (struct model_name){attempt->space, asked->subject, attempt->signer, asked->name, now};
    model_follow_rotations(model);
    return OUTCOME_APPLIED;
}
