#include "services/consensus/authority/history/undo_store.h"

#include "common/pure/base/must.h"

/* A ring always has room for the next entry's bytes, which never wrap around its end. */
#define WEIGHT_MAX (UNDO_BYTES - 2 * UNDO_ENTRY_BYTES_MAX)
#define WEIGHT_MIN (UNDO_BYTES / UNDO_ENTRIES)

/* A ring is larger than the cache, so its next places are fetched early. */
constexpr unsigned ENTRIES_AHEAD = 16;
constexpr unsigned BYTES_AHEAD = 1024;
constexpr unsigned CACHE_LINE_BYTES = 64;

static uint32_t weight_of(const struct undo_entry *entry)
{
    uint64_t n_owned = entry->owns_cells ? entry->value_size + OBJECT_CELL_BYTES : 0;

    return (entry->size > WEIGHT_MIN ? entry->size : WEIGHT_MIN) +
           (uint32_t)((n_owned * UNDO_BYTES + UNDO_VALUE_BYTES - 1) / UNDO_VALUE_BYTES);
}

static struct undo_entry *ring_push(struct undo_ring *ring, const struct undo_entry *entry)
{
    struct undo_entry *added = &ring->entries[ring->end++ % UNDO_ENTRIES];

    *added = *entry;
    added->offset = ring->offset;
    ring->weight += weight_of(entry);
    ring->offset += entry->size;
    if (ring->offset > UNDO_BYTES - UNDO_ENTRY_BYTES_MAX)
        ring->offset = 0;
    return added;
}

/* Valid until the next push. */
static const struct undo_entry *ring_pop(struct undo_ring *ring)
{
    const struct undo_entry *entry = &ring->entries[ring->first++ % UNDO_ENTRIES];

    __builtin_prefetch(&ring->entries[(ring->first + 2 * ENTRIES_AHEAD) % UNDO_ENTRIES]);
    __builtin_prefetch(ring->bytes +
                       ring->entries[(ring->first + ENTRIES_AHEAD) % UNDO_ENTRIES].offset);
    ring->weight -= weight_of(entry);
    return entry;
}

/* ---- losses ---- */

void undo_store_forget_up_to(struct undo_store *store, uint64_t height)
{
    if (height > store->complete_from)
        store->complete_from = height;
}

static struct undo_loss *loss_for(struct undo_store *store, const struct undo_entry *entry)
{
    struct undo_loss *oldest = store->losses;

    for (struct undo_loss *loss = store->losses; loss < store->losses + UNDO_LOSSES; loss++) {
        if (loss->writer == entry->writer && loss->table == entry->table &&
            loss->space == entry->space)
            return loss;
        if (loss->height < oldest->height)
            oldest = loss;
    }
    undo_store_forget_up_to(store, oldest->height);
    *oldest =
        (struct undo_loss){.writer = entry->writer, .table = entry->table, .space = entry->space};
    return oldest;
}

static void note_loss(struct undo_store *store, const struct undo_entry *entry)
{
    struct undo_loss *loss = loss_for(store, entry);
    struct reader reader = reader_of(undo_bytes(store, entry));
    const struct span name = reader_bin(&reader, OBJECT_NAME_MAX);
    size_t size = name.size < sizeof(loss->name) ? name.size : sizeof(loss->name), n_shared = 0;

    while (n_shared < size && n_shared < loss->name_size &&
           name.data[n_shared] == loss->name[n_shared])
        n_shared++;
    loss->differed[n_shared] = loss->height;
    loss->height = entry->height;
    loss->name_size = (uint16_t)size;
    if (size > n_shared)
        memcpy(loss->name + n_shared, name.data + n_shared, size - n_shared);
}

bool undo_loss_prefix(const struct undo_loss *loss, uint64_t height, struct span *ret_prefix)
{
    size_t size = 0;

    if (loss->height <= height)
        return false;
    while (size < loss->name_size && loss->differed[size] <= height)
        size++;
    *ret_prefix = span_of(loss->name, size);
    return true;
}

/* ---- making room ---- */

/* After a rewind of block time, the difference wraps around and counts as old too. */
static bool is_old(const struct undo_entry *entry, uint32_t now_ms)
{
    return now_ms - entry->time_ms >= UNDO_KEEP_MS;
}

static void free_cells(const struct undo_entry *entry, struct object_cells *cells)
{
    if (entry->owns_cells)
        object_cells_remove(cells, entry->slot);
}

static void expire_kept(struct undo_store *store, uint32_t now_ms, struct object_cells *cells)
{
    struct undo_ring *kept = &store->kept;

    while (kept->first < kept->end && is_old(&kept->entries[kept->first % UNDO_ENTRIES], now_ms)) {
        const struct undo_entry *entry = ring_pop(kept);
        store->kept_weights[entry->writer] -= weight_of(entry);
        undo_store_forget_up_to(store, entry->height);
        free_cells(entry, cells);
    }
}

static bool keep(struct undo_store *store, const struct undo_entry *entry)
{
    struct undo_ring *kept = &store->kept;
    uint32_t weight = weight_of(entry);
    uint32_t to_leave = entry->writer != UNDO_EVERYONE ? store->kept_weights[entry->writer] : 0;

    if (kept->weight + weight + to_leave > WEIGHT_MAX)
        return false;
    memcpy(kept->bytes + kept->offset, undo_bytes(store, entry).data, entry->size);
    ring_push(kept, entry)->is_kept = true;
    store->kept_weights[entry->writer] += weight;
    return true;
}

static void push_out(struct undo_store *store, uint32_t now_ms, struct object_cells *cells)
{
    const struct undo_entry *entry = ring_pop(&store->recent);

    expire_kept(store, now_ms, cells);
    if (!is_old(entry, now_ms) && keep(store, entry))
        return;
    if (is_old(entry, now_ms) || entry->writer == UNDO_EVERYONE)
        undo_store_forget_up_to(store, entry->height);
    else
        note_loss(store, entry);
    free_cells(entry, cells);
}

void undo_store_add(struct undo_store *store, const struct undo_entry *entry,
                    struct object_cells *cells)
{
    struct undo_ring *recent = &store->recent;

    MUST(entry->size <= UNDO_ENTRY_BYTES_MAX);
    (void)ring_push(recent, entry);
    while (recent->weight > WEIGHT_MAX)
        push_out(store, entry->time_ms, cells);
    __builtin_prefetch(&recent->entries[(recent->end + ENTRIES_AHEAD) % UNDO_ENTRIES]);
    for (uint32_t at = 0; at < entry->size; at += CACHE_LINE_BYTES)
        __builtin_prefetch(&recent->bytes[(recent->offset + BYTES_AHEAD + at) % UNDO_BYTES]);
}

const struct undo_entry *undo_entry_above(const struct undo_store *store, uint64_t height,
                                          uint32_t number)
{
    const struct undo_ring *ring = &store->recent;
    uint64_t back = number;

    if (back >= ring->end - ring->first) {
        back -= ring->end - ring->first;
        ring = &store->kept;
    }
    if (back >= ring->end - ring->first)
        return nullptr;
    const struct undo_entry *entry = &ring->entries[(ring->end - 1 - back) % UNDO_ENTRIES];
    return entry->height > height ? entry : nullptr;
}
