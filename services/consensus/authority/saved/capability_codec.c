#include "common/pure/governance/rules.h"
#include "common/pure/base/utf8.h"
#include "common/pure/event/login.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/capability/actor_change.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/saved/state_codec.h"

CODEC_COVERS(struct actor, 112);
CODEC_COVERS(struct capability, 456);

/* ---- entries ---- */

static void actor_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    struct actor *actor = &authority->actors[slot];

    codec_key(codec, &actor->key);
    codec_u32(codec, &actor->n_capabilities);
    codec_slot(codec, &actor->older, authority->actor_table.n_touched);
    codec_slot(codec, &actor->successor, authority->actor_table.n_touched);
    codec_u64(codec, &actor->rotated_at_ms);
    bool has_origin = !key_is_zero(&actor->origin);
    if (authority->rules >= RULES_ORIGINS)
        codec_bool(codec, &has_origin);
    if (has_origin)
        codec_key(codec, &actor->origin);
    if (authority->rules >= RULES_JOINT)
        codec_bool(codec, &actor->is_unused);
    if (authority->rules >= RULES_LASTING_SEATS)
        codec_u64(codec, &actor->since_height);
    if (codec_loads(codec))
        actor->first_list = SLOT_NONE; /* index_capability finds its lists again */
}

static struct hash key_of_actor(const struct authority *authority, uint32_t slot)
{
    return actor_entry_key(&authority->actors[slot].key);
}

/* Of the rights only the names: a later program knows more event types that they allow. */
static void capability_names_codec(struct codec *codec, struct authority *authority,
                                   struct capability *capability)
{
    UNCLEARED uint8_t id_bytes[ID_BYTES_MAX], rights_bytes[RIGHTS_BYTES_MAX],
        prefix_bytes[EVENT_RESOURCE_MAX], login_bytes[LOGIN_NAME_BYTES];
    const struct span id =
        name_codec(codec, capability_id(authority, capability), id_bytes, ID_BYTES_MAX);
    const struct span text = name_codec(codec, capability_rights_text(authority, capability),
                                        rights_bytes, RIGHTS_BYTES_MAX);
    const struct span prefix = name_codec(codec, capability_prefix(authority, capability),
                                          prefix_bytes, EVENT_RESOURCE_MAX);
    struct span login = span_of(login_bytes, 0);
    struct rights rights;

    if (authority->rules >= RULES_LOGINS && login_id_is_reserved(id))
        login = name_codec(codec, capability_login_name(authority, capability), login_bytes,
                           LOGIN_NAME_BYTES);
    if (codec_loads(codec) && codec_expect(codec, id.size > 0, "a capability has no id") &&
        codec_expect(codec, utf8_is_valid(login), "the name of a login is not UTF-8") &&
        codec_expect(codec, rights_from_text(text, &rights),
                     "the rights of a capability are malformed"))
        capability_name(authority, capability,
                        &(struct capability_texts){id, &rights, prefix, login});
}

static void terms_codec(struct codec *codec, struct capability *capability)
{
    uint32_t state = capability->state;

    codec_u64(codec, &capability->number);
    codec_key(codec, &capability->subject_key);
    codec_key(codec, &capability->granter);
    codec_u64(codec, &capability->expires_at_ms);
    codec_u64(codec, &capability->made_at_ms);
    codec_count(codec, &capability->depth, DELEGATION_DEPTH_MAX);
    codec_count(codec, &state, CAPABILITY_ENDED_EXPIRED);
    if (codec_loads(codec))
        capability->state = (enum capability_state)state;
    codec_u32(codec, &capability->leases_max);
    codec_u32(codec, &capability->actors_max);
    codec_u32(codec, &capability->era);
    codec_bool(codec, &capability->are_leases_over);
    if (capability->are_leases_over) {
        codec_key(codec, &capability->releaser);
        codec_u64(codec, &capability->n_made_at_release);
    }
}

static void capability_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    struct capability *capability = &authority->capabilities[slot];
    uint32_t *const links[] = {
        &capability->root,
        &capability->branch,
        &capability->parent,
        &capability->first_child,
        &capability->next_sibling,
        &capability->previous_sibling,
        &capability->next_of_subject,
        &capability->previous_of_subject,
        &capability->next_ended,
        &capability->previous_ended,
    };

    space_codec(codec, authority, &capability->space);
    capability_names_codec(codec, authority, capability);
    terms_codec(codec, capability);
    if (authority->rules >= RULES_TTL_LIMITS)
        codec_u64(codec, &capability->lease_ttl_max_ms);
    if (authority->rules >= RULES_JOINT && capability->depth == 1) {
        codec_string(codec, capability->member.text, sizeof(capability->member.text));
        codec_key(codec, &capability->approved_key);
    }
    if (authority->rules >= RULES_PARTIES_OF_ACTS) {
        codec_u64(codec, &capability->joined_height);
        codec_u64(codec, &capability->assigned_height);
        codec_bool(codec, &capability->shares_key);
    }
    codec_u32(codec, &capability->n_leases);
    codec_u32(codec, &capability->n_below);
    codec_u32(codec, &capability->n_kept);
    codec_u32(codec, &capability->n_waiters);
    codec_bool(codec, &capability->is_kept);
    codec_bool(codec, &capability->has_unmarked);
    codec_slot(codec, &capability->subject, authority->actor_table.n_touched);
    for (size_t i = 0; i < N_ELEMENTS(links); i++)
        codec_slot(codec, links[i], authority->capability_table.n_touched);
    if ((authority->rules >= RULES_LIMITS && capability->depth == 0) ||
        (authority->rules >= RULES_AMENDMENTS && capability->depth == 1))
        codec_slot(codec, &capability->first_revoked, authority->capability_table.n_touched);
    else if (codec_loads(codec))
        capability->first_revoked = SLOT_NONE;
}

static struct hash key_of_capability(const struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];

    return capability_key(authority, capability->space, capability_id(authority, capability));
}

static void index_capability(struct codec *codec, struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];

    if (capability->state != CAPABILITY_LIVE ||
        !codec_expect(codec, table_is_used(&authority->actor_table, capability->subject),
                      "a capability has no actor"))
        return;
    if (capability->previous_of_subject == SLOT_NONE)
        actor_set_first(authority, capability->subject, capability->space, slot);
    if (capability->expires_at_ms != 0)
        expiry_set(&authority->capability_expiry, slot, capability->expires_at_ms);
    authority->has_ttl_limits |= capability->lease_ttl_max_ms != 0;
    share_note_busy(authority, SHARE_OF_LEASES, slot);
    share_note_busy(authority, SHARE_OF_PLACES, slot);
}

/* ---- links ---- */

static bool is_live(const struct authority *authority, uint32_t slot)
{
    return table_is_used(&authority->capability_table, slot) &&
           authority->capabilities[slot].state == CAPABILITY_LIVE;
}

/* Each of these walks one list and adds its length to *n. A list whose links back are right cannot
 * run in a circle. */

static bool count_former_keys(const struct authority *authority, uint32_t slot, uint64_t *n)
{
    for (uint32_t newer = SLOT_NONE; slot != SLOT_NONE; slot = authority->actors[slot].older) {
        if (!table_is_used(&authority->actor_table, slot) ||
            authority->actors[slot].successor != newer)
            return false;
        newer = slot;
        ++*n;
    }
    return true;
}

static bool count_held(const struct authority *authority, uint32_t actor, uint32_t space,
                       uint64_t *n)
{
    const struct capability *all = authority->capabilities;
    uint32_t slot = actor_first(authority, actor, space);

    for (uint32_t previous = SLOT_NONE; slot != SLOT_NONE; slot = all[slot].next_of_subject) {
        if (!is_live(authority, slot) || all[slot].subject != actor || all[slot].space != space ||
            all[slot].previous_of_subject != previous)
            return false;
        previous = slot;
        ++*n;
    }
    return true;
}

static bool count_children(const struct authority *authority, uint32_t parent, uint64_t *n)
{
    const struct capability *all = authority->capabilities;
    uint32_t slot = all[parent].first_child, revoked = all[parent].first_revoked;

    if (revoked != SLOT_NONE && (!is_live(authority, revoked) || all[revoked].parent != parent))
        return false;
    for (uint32_t previous = SLOT_NONE; slot != SLOT_NONE; slot = all[slot].next_sibling) {
        if (!is_live(authority, slot) || all[slot].parent != parent ||
            all[slot].previous_sibling != previous)
            return false;
        previous = slot;
        ++*n;
    }
    return true;
}

static bool count_roots(const struct authority *authority, uint64_t *n)
{
    const struct capability *all = authority->capabilities;

    for (uint32_t slot = authority->first_root; slot != SLOT_NONE; slot = all[slot].next_sibling)
        if (!is_live(authority, slot) || all[slot].parent != SLOT_NONE || all[slot].depth != 0 ||
            ++*n > authority->capability_table.n)
            return false;
    return true;
}

static bool are_ended_listed(const struct authority *authority)
{
    const struct table *table = &authority->capability_table;
    const struct capability *all = authority->capabilities;
    uint32_t previous = SLOT_NONE, n = 0, n_unmarked = 0;

    for (uint32_t slot = authority->first_ended; slot != SLOT_NONE; slot = all[slot].next_ended) {
        if (!table_is_used(table, slot) || all[slot].state == CAPABILITY_LIVE ||
            all[slot].previous_ended != previous)
            return false;
        previous = slot;
        n++;
    }
    for (uint32_t slot = authority->first_unmarked; slot != SLOT_NONE; slot = all[slot].next_ended)
        if (!table_is_used(table, slot) || !all[slot].has_unmarked || ++n_unmarked > table->n)
            return false;
    return n == authority->n_ended && previous == authority->last_ended;
}

/* The depth falls with each step upwards, so every way there ends. */
static bool leads_upwards(const struct authority *authority, uint32_t slot)
{
    const struct table *table = &authority->capability_table;
    const struct capability *capability = &authority->capabilities[slot];
    uint32_t above = share_above(authority, slot);

    return table_is_used(table, capability->root) && capability->branch != SLOT_NONE &&
           (above == SLOT_NONE || (table_is_used(table, above) &&
                                   authority->capabilities[above].depth + 1 == capability->depth));
}

/* Returns through `ret_n_held` how many capabilities the actors hold together. */
static bool are_actors_linked(const struct authority *authority, uint64_t *ret_n_held)
{
    const struct table *table = &authority->actor_table;
    uint64_t n_keys = 0, n_actors = 0, n_held = 0;

    for (uint32_t slot = table_next(table, 0); slot != SLOT_NONE;
         slot = table_next(table, slot + 1)) {
        const struct actor *actor = &authority->actors[slot];
        uint64_t n_expected = n_held + actor->n_capabilities;
        n_actors += actor->successor == SLOT_NONE;
        if (actor->successor == SLOT_NONE && !count_former_keys(authority, slot, &n_keys))
            return false;
        for (uint32_t space = 0; space < authority->n_spaces; space++)
            if (!count_held(authority, slot, space, &n_held))
                return false;
        if (n_held != n_expected)
            return false;
    }
    *ret_n_held = n_held;
    return n_keys == table->n && n_actors == authority->n_actors;
}

static bool are_linked(const struct authority *authority)
{
    const struct table *table = &authority->capability_table;
    uint64_t n_live = 0, n_in_trees = 0, n_held = 0;

    if (!count_roots(authority, &n_in_trees) || !are_actors_linked(authority, &n_held))
        return false;
    for (uint32_t slot = table_next(table, 0); slot != SLOT_NONE;
         slot = table_next(table, slot + 1)) {
        n_live += is_live(authority, slot);
        if (!leads_upwards(authority, slot) || !count_children(authority, slot, &n_in_trees))
            return false;
    }
    return n_in_trees == n_live && n_held == n_live && are_ended_listed(authority);
}

void capabilities_codec(struct codec *codec, struct authority *authority)
{
    static const struct table_form actors = {actor_codec, key_of_actor, nullptr};
    static const struct table_form capabilities = {capability_codec, key_of_capability,
                                                   index_capability};
    uint32_t n_slots = authority->capability_table.n_touched;

    codec_u32(codec, &authority->n_actors);
    table_codec(codec, authority, &authority->actor_table, &actors);
    codec_u64(codec, &authority->n_capabilities_made);
    codec_u32(codec, &authority->n_live);
    codec_u32(codec, &authority->n_ended);
    codec_u32(codec, &authority->capability_parts.each);
    codec_u32(codec, &authority->capability_parts.n_untaken);
    codec_slot(codec, &authority->first_root, n_slots);
    codec_slot(codec, &authority->first_ended, n_slots);
    codec_slot(codec, &authority->last_ended, n_slots);
    codec_slot(codec, &authority->first_unmarked, n_slots);
    table_codec(codec, authority, &authority->capability_table, &capabilities);
    if (codec_is_good(codec))
        (void)codec_expect(codec, are_linked(authority),
                           "a link between actors and capabilities is broken");
    if (codec_is_good(codec) && codec_loads(codec))
        capability_index_joint_spaces(authority);
}
