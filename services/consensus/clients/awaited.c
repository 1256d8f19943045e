#include "services/consensus/clients/awaited.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct awaited {
    struct slot_index index;
    uint32_t next;
    struct awaited_entry {
        struct hash bundle;
        struct client_ref client; /* CLIENT_NONE: the entry is free */
    } entries[AWAITED_MAX];
    uint32_t links[];
};

struct awaited *awaited_new(const struct slot_seed *seed)
{
    struct awaited *awaited =
        mem_new(1, sizeof(*awaited) + slot_index_links(AWAITED_MAX) * sizeof(uint32_t));
    const struct slot_index_config index = {
        .seed = *seed,
        .slots_max = AWAITED_MAX,
        .links = awaited->links,
        .keys = &awaited->entries[0].bundle,
        .stride = sizeof(struct awaited_entry),
        .key_size = sizeof(struct hash),
    };

    slot_index_init(&awaited->index, &index);
    return awaited;
}

void awaited_destroy(struct awaited **awaited)
{
    free(*awaited);
    *awaited = nullptr;
}

void awaited_add(struct awaited *awaited, const struct hash *bundle,
                 const struct client_ref *client)
{
    const uint32_t slot = awaited->next;

    if (slot_index_find(&awaited->index, bundle) != SLOT_NONE)
        return;
    if (awaited->entries[slot].client.kind != CLIENT_NONE)
        slot_index_remove(&awaited->index, slot);
    awaited->entries[slot] = (struct awaited_entry){*bundle, *client};
    slot_index_insert(&awaited->index, slot);
    awaited->next = (slot + 1) % AWAITED_MAX;
}

bool awaited_claim(struct awaited *awaited, const struct hash *bundle,
                   struct client_ref *ret_client)
{
    const uint32_t slot = slot_index_find(&awaited->index, bundle);

    if (slot == SLOT_NONE)
        return false;
    *ret_client = awaited->entries[slot].client;
    awaited->entries[slot].client.kind = CLIENT_NONE;
    slot_index_remove(&awaited->index, slot);
    return true;
}
