#include "services/consensus/authority/apply/key_name.h"

#include <string.h>

#include "common/pure/base/utf8.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/lookup/member_part.h"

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

/* Whom a name counts for: a member, or else a root's child, or else the owner. */
struct tenant {
    uint64_t branch;
    struct joint_name member;
};

static struct tenant tenant_of(const struct named_key *named)
{
    return (struct tenant){named->branch, named->member};
}

static bool counts_for(const struct named_key *named, const struct tenant *tenant)
{
    return named->branch == tenant->branch ||
           (joint_name_is_set(&tenant->member) && joint_name_eq(&named->member, &tenant->member));
}

/* The branch that the name counts for; 0: the signer may not give it. `present` may be nullptr. */
static uint64_t find_branch(const struct act *act, const struct named_key *present)
{
    const struct authority *authority = act->authority;
    const struct capability *all = authority->capabilities;
    const struct key *key = &act->payload->KeyNamed.subject;
    const uint32_t subject = actor_find(authority, key);
    uint32_t slot = subject != SLOT_NONE ? actor_first(authority, subject, act->space) : SLOT_NONE;
    const bool is_namer =
        present != nullptr && actor_answers_to(authority, act->actor, &present->named_by);
    uint64_t branch = is_namer ? present->branch : 0;

    if (actor_answers_to(authority, act->actor, key) ||
        login_find_any_part(authority, act->space, key) != nullptr)
        return 0;
    if (holds_root(act))
        return TYPE_OF_OWNER;
    /* Anybody can grant a capability to a key that has left. */
    if (present != nullptr && !is_namer)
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

/* Is the key that has the name now an actor? In a joint namespace it has to hold something there,
 * because anybody can keep a key an actor elsewhere. This only updates the name's hint. */
static bool is_in_use(const struct authority *authority, uint32_t space, struct named_key *named)
{
    const bool is_found = named->actor < authority->actor_table.n_touched &&
                          table_is_used(&authority->actor_table, named->actor) &&
                          key_eq(&authority->actors[named->actor].key, &named->current);

    if (!is_found)
        named->actor = actor_find(authority, &named->current);
    return named->actor != SLOT_NONE && (!member_space_is_joint(authority, space) ||
                                         actor_first(authority, named->actor, space) != SLOT_NONE);
}

uint32_t key_names_highest_load(const struct authority *authority, uint32_t space)
{
    struct key_names *names = &authority->types->names[space];
    const bool counts_all = authority_next_rules(authority) < RULES_ENDLESS_VERSIONS;
    UNCLEARED struct {
        struct tenant tenant;
        uint32_t n;
    } tenants[KEY_NAMES_MAX];
    uint32_t n = 0, n_tenants = 0, n_most = 0;

    for (struct named_key *named = names->all; named < names->all + names->n; named++) {
        uint32_t at = 0;
        if (!counts_all && !is_in_use(authority, space, named))
            continue;
        while (at < n_tenants && !counts_for(named, &tenants[at].tenant))
            at++;
        if (at == n_tenants) {
            tenants[n_tenants].tenant = tenant_of(named);
            tenants[n_tenants++].n = 0;
        }
        n++;
        if (named->branch != TYPE_OF_OWNER && ++tenants[at].n > n_most)
            n_most = tenants[at].n;
    }
    return n + n_most;
}

/* Where a name goes, and which names are forgotten to make room for it. */
struct naming {
    uint32_t place;
    struct tenant tenant;
    uint32_t n_forgotten;
    bool is_forgotten[KEY_NAMES_MAX];
};

static struct member_room room_of_member(const struct act *act, const struct tenant *tenant)
{
    struct key_names *names = &act->authority->types->names[act->space];
    UNCLEARED struct member_parts parts;

    if (tenant->branch == TYPE_OF_OWNER)
        return (struct member_room){0, 0};
    member_parts_divide(act->authority, act->space, KEY_NAMES_MAX, &parts);
    for (uint32_t i = 0; parts.each > 0 && i < names->n; i++)
        if (is_in_use(act->authority, act->space, &names->all[i]))
            member_parts_use(&parts, &names->all[i].member, 1);
    return member_parts_left(&parts, &tenant->member);
}

/* Beyond its part, a tenant has to leave the other parts free, and as many names as it uses. So its
 * own count twice. They are also the first to give way. */
static bool find_room(const struct act *act, struct naming *naming)
{
    struct key_names *names = &act->authority->types->names[act->space];
    const struct member_room room = room_of_member(act, &naming->tenant);
    const uint32_t own_factor = naming->tenant.branch != TYPE_OF_OWNER && room.n_own == 0 ? 2 : 1;
    uint32_t load = own_factor + (room.n_own == 0 ? room.n_of_others : 0);

    for (uint32_t i = 0; i < names->n; i++)
        load += counts_for(&names->all[i], &naming->tenant) ? own_factor : 1;
    if (authority_next_rules(act->authority) < RULES_ENDLESS_VERSIONS)
        return load <= KEY_NAMES_MAX;
    for (uint32_t k = 0; k < 2 * names->n && load > KEY_NAMES_MAX; k++) {
        const uint32_t i = k % names->n;
        const bool is_own = counts_for(&names->all[i], &naming->tenant);
        if (is_own != (k < names->n) || is_in_use(act->authority, act->space, &names->all[i]))
            continue;
        naming->is_forgotten[i] = true;
        naming->n_forgotten++;
        load -= is_own ? own_factor : 1;
    }
    return load <= KEY_NAMES_MAX;
}

static enum outcome judge(const struct act *act, struct naming *ret_naming)
{
    const struct key_names *names = &act->authority->types->names[act->space];
    const struct payload_KeyNamed *asked = &act->payload->KeyNamed;
    const uint32_t place = find(names, &asked->subject);
    struct tenant tenant = {.branch =
                                find_branch(act, place < names->n ? &names->all[place] : nullptr)};

    if (!key_name_is_valid(asked->name))
        return OUTCOME_BAD_PAYLOAD;
    if (tenant.branch == 0)
        return OUTCOME_NAME_NOT_ALLOWED;
    if (act->authority->rules >= RULES_PARTIES_OF_ACTS)
        tenant.member = member_of_actor(act->authority, act->actor, act->space);
    *ret_naming = (struct naming){.place = place, .tenant = tenant};
    return place < names->n || asked->name.size == 0 || find_room(act, ret_naming)
               ? OUTCOME_APPLIED
               : OUTCOME_NAMES_FULL;
}

enum outcome key_name_judge(const struct act *act)
{
    UNCLEARED struct naming naming;

    return judge(act, &naming);
}

static void put(const struct act *act, const struct named_key *named)
{
    const struct hash key =
        entry_key(NAME_TAG, act->space_name, span_of(named->key.b, sizeof(named->key.b)));
    uint8_t bytes[64 + EVENT_KEY_NAME_MAX + sizeof(struct joint_name)];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, span_of(named->name, named->size));
    writer_bin(&writer, span_of(named->named_by.b, sizeof(named->named_by.b)));
    writer_u64(&writer, named->branch);
    if (joint_name_is_set(&named->member))
        writer_str(&writer, joint_name_span(&named->member));
    authority_put(act->authority, &key, &writer);
}

/* The others keep their order, so that the oldest are forgotten first. */
static void forget(const struct act *act, const bool is_forgotten[KEY_NAMES_MAX])
{
    struct key_names *names = &act->authority->types->names[act->space];
    uint32_t n = 0;

    for (uint32_t i = 0; i < names->n; i++) {
        if (is_forgotten[i])
            put(act, &(struct named_key){.key = names->all[i].key});
        else
            names->all[n++] = names->all[i];
    }
    names->n = n;
}

static void remove_name(const struct act *act, uint32_t place)
{
    struct key_names *names = &act->authority->types->names[act->space];
    struct named_key *gone = &names->all[place];

    names->n--;
    if (act->authority->rules >= RULES_ENDLESS_VERSIONS)
        memmove(gone, gone + 1, (names->n - place) * sizeof(*gone));
    else
        *gone = names->all[names->n];
}

enum outcome key_name(const struct act *act)
{
    struct key_names *names = &act->authority->types->names[act->space];
    const struct payload_KeyNamed *asked = &act->payload->KeyNamed;
    struct named_key named = {.key = asked->subject,
                              .current = asked->subject,
                              .named_by = act->authority->actors[act->actor].key,
                              .size = (uint32_t)asked->name.size};
    UNCLEARED struct naming naming;
    const enum outcome outcome = judge(act, &naming);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (naming.n_forgotten > 0)
        forget(act, naming.is_forgotten);
    const uint32_t place = naming.place - naming.n_forgotten;
    named.branch = naming.tenant.branch;
    named.member = naming.tenant.member;
    if (place < names->n)
        named.current = names->all[place].current;
    else if (act->authority->rules >= RULES_LASTING_SEATS)
        named.current = *actor_current_key(act->authority, &asked->subject);
    if (named.size > 0) {
        memcpy(named.name, asked->name.data, named.size);
        names->all[place] = named;
        names->n += place == names->n;
    } else if (place < names->n) {
        remove_name(act, place);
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
