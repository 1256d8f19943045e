#include "services/consensus/authority/apply/key_name.h"

#include <string.h>

#include "common/pure/base/utf8.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/type/type.h"

#define NAME_TAG "apm2/key-name/1"

/* `n` if the key has no name. */
static uint32_t find(const struct key_names *names, const struct key *key)
{
    uint32_t i = 0;

    while (i < names->n && !key_eq(&names->all[i].key, key))
        i++;
    return i;
}

bool key_has_name(const struct authority *authority, uint32_t space, const struct key *key)
{
    const struct key_names *names = &authority->types->names[space];

    for (uint32_t i = 0; i < names->n; i++)
        if (key_eq(&names->all[i].key, key) || key_eq(&names->all[i].current, key))
            return true;
    return false;
}

/* Parentheses are kept for the fingerprint that follows a name. */
bool key_name_is_valid(struct span name)
{
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] < ' ' || name.data[i] == '(' || name.data[i] == ')')
            return false;
    return utf8_is_valid(name);
}

static bool holds_root(const struct act *act)
{
    const struct capability *all = act->authority->capabilities;
    uint32_t slot = actor_first(act->authority, act->actor, act->space);

    while (slot != SLOT_NONE && all[slot].depth > 0)
        slot = all[slot].next_of_subject;
    return slot != SLOT_NONE;
}

/* The branch that the name counts for; 0: the signer may not give it. `present` may be NULL. */
static uint64_t find_branch(const struct act *act, const struct named_key *present)
{
    const struct authority *authority = act->authority;
    const struct capability *all = authority->capabilities;
    const struct key *key = &act->payload->KeyNamed.subject;
    const uint32_t subject = actor_find(authority, key);
    uint32_t slot = subject != SLOT_NONE ? actor_first(authority, subject, act->space) : SLOT_NONE;
    const bool is_namer =
        present != NULL && actor_answers_to(authority, act->actor, &present->named_by);
    uint64_t branch = is_namer ? present->branch : 0;

    if (actor_answers_to(authority, act->actor, key) ||
        login_find(authority, act->space, key) != NULL)
        return 0;
    if (holds_root(act))
        return TYPE_OF_OWNER;
    /* Anybody can grant a capability to a key that has left. */
    if (present != NULL && !is_namer)
        return 0;
    for (; slot != SLOT_NONE; slot = all[slot].next_of_subject) {
        if (!capability_is_live(authority, slot, act->time_ms))
            continue;
        if (!capability_owns_from(authority, act->actor, all[slot].parent))
            return 0;
        branch = all[all[slot].branch].number;
    }
    return branch;
}

static bool has_room(const struct key_names *names, uint64_t branch)
{
    uint32_t n_own = 0;

    for (uint32_t i = 0; i < names->n && branch != TYPE_OF_OWNER; i++)
        n_own += names->all[i].branch == branch;
    return n_own + (branch != TYPE_OF_OWNER) < KEY_NAMES_MAX - names->n;
}

static enum outcome judge(const struct act *act, uint32_t *ret_place, uint64_t *ret_branch)
{
    const struct key_names *names = &act->authority->types->names[act->space];
    const struct payload_KeyNamed *asked = &act->payload->KeyNamed;
    const uint32_t place = find(names, &asked->subject);
    const uint64_t branch = find_branch(act, place < names->n ? &names->all[place] : NULL);

    if (!key_name_is_valid(asked->name))
        return OUTCOME_BAD_PAYLOAD;
    if (branch == 0)
        return OUTCOME_NAME_NOT_ALLOWED;
    if (place == names->n && asked->name.size > 0 && !has_room(names, branch))
        return OUTCOME_NAMES_FULL;
    *ret_place = place;
    *ret_branch = branch;
    return OUTCOME_APPLIED;
}

enum outcome key_name_judge(const struct act *act)
{
    uint32_t place;
    uint64_t branch;

    return judge(act, &place, &branch);
}

static void put(const struct act *act, const struct named_key *named)
{
    const struct hash key =
        entry_key(NAME_TAG, act->space_name, span_of(named->key.b, sizeof(named->key.b)));
    uint8_t bytes[64 + EVENT_KEY_NAME_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, span_of(named->name, named->size));
    writer_bin(&writer, span_of(named->named_by.b, sizeof(named->named_by.b)));
    writer_u64(&writer, named->branch);
    authority_put(act->authority, &key, &writer);
}

enum outcome key_name(const struct act *act)
{
    struct key_names *names = &act->authority->types->names[act->space];
    const struct payload_KeyNamed *asked = &act->payload->KeyNamed;
    struct named_key named = {.key = asked->subject,
                              .current = asked->subject,
                              .named_by = act->authority->actors[act->actor].key,
                              .size = (uint32_t)asked->name.size};
    uint32_t place = 0;
    const enum outcome outcome = judge(act, &place, &named.branch);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (place < names->n)
        named.current = names->all[place].current;
    else if (act->authority->rules >= RULES_LASTING_SEATS)
        named.current = *actor_current_key(act->authority, &asked->subject);
    if (named.size > 0) {
        memcpy(named.name, asked->name.data, named.size);
        names->all[place] = named;
        names->n += place == names->n;
    } else if (place < names->n) {
        names->all[place] = names->all[--names->n];
    }
    put(act, &named);
    return OUTCOME_APPLIED;
}

void key_names_follow_rotation(struct authority *authority, const struct key *from,
                               const struct key *to)
{
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        struct key_names *names = &authority->types->names[space];
        for (uint32_t i = 0; i < names->n; i++)
            if (key_eq(&names->all[i].current, from))
                names->all[i].current = *to;
    }
}

void key_names_follow_past_rotations(struct authority *authority)
{
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        struct key_names *names = &authority->types->names[space];
        for (uint32_t i = 0; i < names->n; i++)
            names->all[i].current = *actor_current_key(authority, &names->all[i].key);
    }
}
