/* Actors, the rotation of their keys, and the names of keys. */
#include <sodium.h>

#include "common/pure/base/utf8.h"
#include "tests/oracle/model/attempt.h"

#define FORMER_KEYS 7u

struct model_actor *model_actor(const struct model *model, const struct key *key)
{
    EACH (actor, model->actors)
        if (key_eq(&actor->key, key))
            return actor;
    return NULL;
}

bool model_is_rotated(const struct model *model, const struct key *key)
{
    const struct model_actor *actor = model_actor(model, key);

    return actor != NULL && !key_is_zero(&actor->successor);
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

bool model_is_holder(const struct model *model, const struct key *signer, struct span holder)
{
    struct key key;

    return holder.size == 2 * sizeof(key) &&
           sodium_hex2bin(key.b, sizeof(key), (const char *)holder.data, holder.size, NULL, NULL,
                          NULL) == 0 &&
           model_speaks_for(model, signer, &key);
}

void model_add_actor(struct model *model, const struct key *key)
{
    if (model_actor(model, key) == NULL)
        *APPEND(model->actors) = (struct model_actor){.key = *key, .origin = *key};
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

void model_forget_actors(struct model *model)
{
    for (uint32_t i = model->actors.n; i-- > 0;)
        if (!is_remembered(model, &model->actors.at[i].key))
            REMOVE(model->actors, &model->actors.at[i]);
}

/* An actor hands over all that it holds. Another signer takes only what stands below its own. */
static bool moves(const struct attempt *attempt, const struct model_capability *capability,
                  const struct key *old)
{
    return key_eq(&capability->subject, old) && !capability->is_removed &&
           (key_eq(old, &attempt->signer) || capability->state != ROW_LIVE ||
            model_is_above(attempt->model, &attempt->signer, capability->parent));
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
    if (model_actor(model, old) == NULL)
        return OUTCOME_UNKNOWN_ACTOR;
    if (model_is_rotated(model, old))
        return OUTCOME_KEY_ROTATED_AWAY;
    EACH (capability, model->capabilities)
        is_owner |= capability->state == ROW_LIVE && moves(attempt, capability, old);
    if (!is_owner)
        return OUTCOME_KEY_NOT_OWNER;
    if (model_actor(model, &asked->new_key) != NULL)
        return OUTCOME_KEY_IN_USE;

    model_add_actor(model, &asked->new_key);
    EACH (capability, model->capabilities)
        if (moves(attempt, capability, old))
            capability->subject = asked->new_key;
    if (!key_eq(old, &attempt->signer))
        return OUTCOME_APPLIED;
    struct model_actor *former = model_actor(model, old);
    former->successor = asked->new_key;
    former->rotated_ms = model->time_ms;
    if (model->rules >= 5)
        model_actor(model, &asked->new_key)->origin = former->origin;
    return OUTCOME_APPLIED;
}

static bool may_name(const struct attempt *attempt, const struct model_name *present)
{
    const struct model *model = attempt->model;
    const struct key *subject = &attempt->payload.KeyNamed.subject;
    uint32_t n_held = 0, n_from_signer = 0;

    if (model_speaks_for(model, &attempt->signer, subject))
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
           (present != NULL ? model_speaks_for(model, &attempt->signer, &present->named_by)
                            : n_held > 0);
}

enum outcome model_name_key(struct attempt *attempt)
{
    const struct payload_KeyNamed *asked = &attempt->payload.KeyNamed;
    struct model *model = attempt->model;
    struct model_name *present = NULL;

    EACH (name, model->names)
        if (name->space == attempt->space && key_eq(&name->key, &asked->subject))
            present = name;
    for (size_t i = 0; i < asked->name.size; i++)
        if (asked->name.data[i] < ' ' || strchr("()", asked->name.data[i]) != NULL)
            return OUTCOME_BAD_PAYLOAD;
    if (!utf8_is_valid(asked->name))
        return OUTCOME_BAD_PAYLOAD;
    if (!may_name(attempt, present))
        return OUTCOME_NAME_NOT_ALLOWED;
    if (present != NULL)
        REMOVE(model->names, present);
    if (asked->name.size > 0)
        *APPEND(model->names) =
            (struct model_name){attempt->space, asked->subject, attempt->signer, asked->name};
    return OUTCOME_APPLIED;
}
