#include "services/anti-entropy/store/batch.h"

#include "common/platform/os/mem.h"

struct batch *batch_new(struct feed *feed)
{
    struct batch *batch = mem_new(1, sizeof(*batch));

    batch->feed = feed;
    batch->edge = feed->edge;
    batch->first_seq = feed->edge.tree.n + 1;
    buf_init(&batch->records, CHUNK_ROOM_BYTES);
    return batch;
}

struct batch *batch_of_change(enum batch_kind kind, struct feed *feed)
{
    struct batch *batch = feed != nullptr ? batch_new(feed) : mem_new(1, sizeof(*batch));

    batch->kind = kind;
    if (feed != nullptr) {
        memcpy(batch->head, feed->head, feed->head_size);
        batch->head_size = feed->head_size;
    }
    return batch;
}

void batch_destroy(struct batch **batch)
{
    if (*batch == nullptr)
        return;
    buf_release(&(*batch)->records);
    free(*batch);
    *batch = nullptr;
}

struct span batch_head(const struct batch *batch)
{
    return span_of(batch->head, batch->head_size);
}
