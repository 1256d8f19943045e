#include "services/consensus/authority/object/object_lease.h"

#include "services/consensus/authority/lookup/lease.h"

uint32_t object_lease_first(const struct authority *authority, uint32_t lease)
{
    const struct objects *objects = &authority->objects;
    const struct object_ring *ring =
        lease != SLOT_NONE ? &objects->of_lease[lease] : &objects->orphans;

    return ring->n > 0 ? ring->first : SLOT_NONE;
}

static struct object_ring *open_ring(struct authority *authority, uint32_t lease)
{
    struct objects *objects = &authority->objects;
    struct object_ring *ring = lease != SLOT_NONE ? &objects->of_lease[lease] : &objects->orphans;

    ring->first = object_lease_first(authority, lease);
    return ring;
}

void object_lease_join(struct authority *authority, uint32_t slot, uint32_t lease)
{
    struct object_ring *ring = open_ring(authority, lease);

    ring_append(authority->objects.on_lease, &ring->first, slot);
    ring->n++;
    authority->objects.n_leased++;
}

void object_lease_leave(struct authority *authority, uint32_t slot)
{
    struct object *object = &authority->objects.all[slot];

    if (hash_is_zero(&object->lease_id))
        return;
    struct object_ring *ring = open_ring(authority, lease_find_id(authority, &object->lease_id));
    ring_remove(authority->objects.on_lease, &ring->first, slot);
    ring->n--;
    authority->objects.n_leased--;
    object->lease_id = (struct hash){{0}};
}

/* Without objects on leases, the end of a lease reads no further memory. */
void object_lease_on_end(struct authority *authority, uint32_t lease)
{
    struct objects *objects = &authority->objects;

    if (objects->n_leased == 0 || objects->of_lease[lease].n == 0)
        return;
    struct object_ring *orphans = open_ring(authority, SLOT_NONE);
    ring_append_all(objects->on_lease, &orphans->first, objects->of_lease[lease].first);
    orphans->n += objects->of_lease[lease].n;
    objects->of_lease[lease].n = 0;
}
