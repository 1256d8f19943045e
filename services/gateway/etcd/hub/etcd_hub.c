#include "services/gateway/etcd/hub/etcd_hub.h"

#include "common/pure/base/owner.h"

void etcd_hub_add(struct etcd_hub *hub, struct etcd_sleeper *sleeper,
                  const struct etcd_range *range)
{
    etcd_hub_advance(hub);
    sleeper->hub = hub;
    etcd_ranges_add(&hub->sleepers, &sleeper->node, range);
}

void etcd_hub_remove(struct etcd_sleeper *sleeper)
{
    if (sleeper->hub != nullptr)
        etcd_ranges_remove(&sleeper->hub->sleepers, &sleeper->node);
    sleeper->hub = nullptr;
}

void etcd_hub_set_alarm(struct etcd_hub *hub, uint64_t revision)
{
    if (revision > hub->revision && (hub->alarm == 0 || revision < hub->alarm))
        hub->alarm = revision;
}

static void wake(const struct etcd_hub *hub, struct etcd_range_node *node, uint64_t revision)
{
    struct etcd_sleeper *sleeper = OWNER_OF(node, struct etcd_sleeper, node);

    etcd_hub_remove(sleeper);
    hub->wake(sleeper, revision);
}

void etcd_hub_wake_all(struct etcd_hub *hub)
{
    hub->alarm = 0;
    while (hub->sleepers.root != nullptr)
        wake(hub, etcd_ranges_any(&hub->sleepers), hub->revision);
}

void etcd_hub_advance(struct etcd_hub *hub)
{
    const struct etcd_store *store = &hub->source->store;
    const uint64_t revision = hub->source->revision;

    if (revision == hub->revision)
        return;
    if (store->floor > hub->revision || revision < hub->revision)
        etcd_hub_wake_all(hub);
    for (size_t at = etcd_store_find_change(store, hub->revision + 1);
         hub->sleepers.root != nullptr && at < store->log_end &&
         store->log[at]->object.revision <= revision;
         at++) {
        const struct apm2_object *object = &store->log[at]->object;
        for (struct etcd_range_node *node;
             (node = etcd_ranges_find(&hub->sleepers, object->name)) != nullptr;)
            wake(hub, node, object->revision - 1);
    }
    hub->revision = revision;
    if (hub->alarm != 0 && revision >= hub->alarm)
        etcd_hub_wake_all(hub);
}
