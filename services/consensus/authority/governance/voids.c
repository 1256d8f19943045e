#include "services/consensus/authority/governance/voids.h"

#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"

#define VOID_TAG "apm2/void/1"

static bool has_ended(const struct authority *authority, const struct voided *voided,
                      uint64_t time_ms)
{
    return time_ms >= voided->at_ms + authority->rewind.total_ms + APPROVAL_LIFE_MAX_MS;
}

bool voids_have(const struct authority *authority, const struct hash *proposal, uint64_t time_ms)
{
    const struct voids *voids = &authority->validators->voids;

    for (uint32_t i = 0; i < voids->n; i++)
        if (hash_eq(&voids->list[i].proposal, proposal))
            return !has_ended(authority, &voids->list[i], time_ms);
    return false;
}

bool authority_is_bound_to_former_t0(const struct authority *authority, uint64_t expires_at_ms)
{
    struct binding binding;

    for (uint32_t cursor = 0; authority_next_former_t0(authority, &cursor, &binding);)
        if (binding_holds(&binding, expires_at_ms))
            return true;
    return false;
}

bool voids_have_room(const struct authority *authority, uint64_t time_ms)
{
    const struct voids *voids = &authority->validators->voids;

    for (uint32_t i = 0; i < voids->n; i++)
        if (has_ended(authority, &voids->list[i], time_ms))
            return true;
    return voids->n < VOIDS_MAX;
}

static struct hash key_of(const struct hash *proposal)
{
    return entry_key(VOID_TAG, span_of(nullptr, 0), hash_span(proposal));
}

/* Time alone forgets none: a block with a wrong time would otherwise undo all voids. */
static void forget_ended(struct authority *authority, uint64_t time_ms)
{
    struct voids *voids = &authority->validators->voids;
    uint32_t n = 0;

    for (uint32_t i = 0; i < voids->n; i++) {
        if (has_ended(authority, &voids->list[i], time_ms)) {
            const struct hash key = key_of(&voids->list[i].proposal);
            authority_remove(authority, &key);
        } else {
            voids->list[n++] = voids->list[i];
        }
    }
    voids->n = n;
}

void voids_add(struct authority *authority, const struct hash *proposal, uint64_t time_ms)
{
    struct voids *voids = &authority->validators->voids;
    const struct hash key = key_of(proposal);
    uint8_t bytes[16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    forget_ended(authority, time_ms);
    MUST(voids->n < VOIDS_MAX);
    voids->list[voids->n++] = (struct voided){*proposal, time_ms};
    writer_u64(&writer, time_ms);
    authority_put(authority, &key, &writer);
}

/* ---- what others ask ---- */

bool authority_is_void(const struct authority *authority, const struct hash *proposal)
{
    return voids_have(authority, proposal, authority->time_ms);
}

bool authority_next_void(const struct authority *authority, uint32_t *cursor,
                         struct hash *ret_proposal)
{
    const struct voids *voids = &authority->validators->voids;

    while (*cursor < voids->n) {
        const struct voided *voided = &voids->list[(*cursor)++];
        if (has_ended(authority, voided, authority->time_ms))
            continue;
        *ret_proposal = voided->proposal;
        return true;
    }
    return false;
}

bool authority_next_former_t0(const struct authority *authority, uint32_t *cursor,
                              struct binding *ret_binding)
{
    const struct validators *validators = authority->validators;

    while (*cursor < validators->n_former && *cursor < FORMER_VALIDATORS_MAX) {
        const struct former *former = &validators->former[(*cursor)++];
        if (!key_eq(&former->key, &joint_root_key))
            continue;
        *ret_binding =
            (struct binding){former->replaced, former->retired_at_ms + authority->rewind.total_ms};
        return true;
    }
    return false;
}
