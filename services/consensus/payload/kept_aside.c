#include "services/consensus/payload/kept_aside.h"

#include "common/pure/base/must.h"

bool kept_aside_has(const struct kept_aside *kept, const struct hash *id)
{
    for (uint32_t i = 0; i < kept->n; i++)
        if (hash_eq(&kept->ring[(kept->first + i) % KEPT_ASIDE_MAX].id, id))
            return true;
    return false;
}

struct kept_bundle kept_aside_take(struct kept_aside *kept)
{
    MUST(kept->n > 0);
    struct kept_bundle bundle = kept->ring[kept->first];

    kept->first = (kept->first + 1) % KEPT_ASIDE_MAX;
    kept->n--;
    kept->bytes -= bundle.body->size;
    return bundle;
}

static void drop_oldest(struct kept_aside *kept)
{
    struct kept_bundle bundle = kept_aside_take(kept);

    body_unref(&bundle.body);
}

uint32_t kept_aside_put(struct kept_aside *kept, const struct kept_bundle *bundle)
{
    uint32_t n_before = kept->n;

    while (kept->n == KEPT_ASIDE_MAX ||
           (kept->n > 0 && kept->bytes + bundle->body->size > KEPT_ASIDE_BYTES_MAX))
        drop_oldest(kept);
    uint32_t n_dropped = n_before - kept->n;
    kept->ring[(kept->first + kept->n++) % KEPT_ASIDE_MAX] = *bundle;
    kept->bytes += bundle->body->size;
    return n_dropped;
}

void kept_aside_release(struct kept_aside *kept)
{
    while (kept->n > 0)
        drop_oldest(kept);
}
