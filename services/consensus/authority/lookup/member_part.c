#include "services/consensus/authority/lookup/member_part.h"

#include "common/pure/governance/quota_promise.h"
#include "services/consensus/authority/lookup/share.h"

/* The member's entry, or the free one that it would get. Only T0 chooses names, so a simple hash
 * will do. */
static struct member_part *find(struct member_parts *parts, const struct joint_name *member)
{
    size_t at = 0;

    for (const char *letter = member->text; *letter != 0; letter++)
        at = 31 * at + (uint8_t)*letter;
    for (;; at++) {
        struct member_part *part = &parts->all[at % N_ELEMENTS(parts->all)];
        if (part->member == nullptr || joint_name_eq(part->member, member))
            return part;
    }
}

static void add_members(const struct authority *authority, const struct capability *root,
                        struct member_parts *parts)
{
    const struct capability *all = authority->capabilities;

    for (uint32_t at = root->first_child; at != SLOT_NONE && parts->n <= MEMBER_PARTS_MAX;
         at = all[at].next_sibling) {
        if (all[at].promise.tables == 0 || !joint_name_is_set(&all[at].member))
            continue;
        if (parts->n == 0)
            memset(parts->all, 0, sizeof(parts->all));
        struct member_part *part = find(parts, &all[at].member);
        parts->n += part->member == nullptr;
        part->member = &all[at].member;
    }
}

void member_parts_divide(const struct authority *authority, uint32_t space, uint32_t size,
                         struct member_parts *ret_parts)
{
    const struct capability *all = authority->capabilities;

    ret_parts->n = ret_parts->each = 0;
    if ((authority->spaces_of_t0 >> space & 1) == 0)
        return;
    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        if (all[at].space == space)
            add_members(authority, &all[at], ret_parts);
    if (ret_parts->n > 0 && ret_parts->n <= MEMBER_PARTS_MAX)
        ret_parts->each = (uint32_t)quota_promise_room(size) / ret_parts->n;
}

void member_parts_use(struct member_parts *parts, const struct joint_name *member, uint32_t n)
{
    struct member_part *part = parts->each > 0 ? find(parts, member) : nullptr;

    if (part != nullptr && part->member != nullptr)
        part->n_used += n;
}

struct member_room member_parts_left(const struct member_parts *parts,
                                     const struct joint_name *member)
{
    struct member_room room = {0, 0};

    for (size_t i = 0; parts->each > 0 && i < N_ELEMENTS(parts->all); i++) {
        const struct member_part *part = &parts->all[i];
        if (part->member != nullptr)
            *(joint_name_eq(part->member, member) ? &room.n_own : &room.n_of_others) +=
                share_less(parts->each, part->n_used);
    }
    return room;
}
