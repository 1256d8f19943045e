#include "services/consensus/streams/stream_answer.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/stream/stream_objects.h"

#define BLOB_HEAD_BYTES 5u
#define ITEMS_BYTES_MAX (STREAM_PAGE_BYTES + BLOB_HEAD_BYTES + STREAM_ITEM_BYTES_MAX)

_Static_assert(2 * ITEMS_BYTES_MAX + 8 * KIB < JSON_BYTES_MAX, "a full page fits an answer");

void stream_answer_init(struct stream_answer *answer, uint64_t from)
{
    *answer = (struct stream_answer){.page.end = from};
    buf_init(&answer->items, ITEMS_BYTES_MAX);
}

void stream_answer_release(struct stream_answer *answer)
{
    buf_release(&answer->items);
}

bool stream_answer_is_full(const struct stream_answer *answer)
{
    return answer->items.size >= STREAM_PAGE_BYTES;
}

static void add_item(struct stream_answer *answer, struct span item)
{
    size_t room = BLOB_HEAD_BYTES + item.size;
    uint8_t *out = buf_reserve(&answer->items, room);

    MUST(out != NULL);
    struct writer writer = writer_of(out, room);
    writer_bin(&writer, item);
    buf_grow(&answer->items, writer.size);
    answer->n_items++;
}

void stream_answer_add(struct stream_answer *answer, const struct stream_question *question,
                       const struct stream_segment *segment)
{
    UNCLEARED uint8_t item[STREAM_ITEM_BYTES_MAX];
    uint64_t *end = &answer->page.end;

    for (; *end < segment->first_seq + segment->n && !stream_answer_is_full(answer); ++*end) {
        const struct stream_entry *entry = stream_entry_at(segment, question->kind, *end);
        if (entry == NULL || !stream_filter_selects(&question->filter, &entry->topic))
            continue;
        size_t size = question->kind == STREAM_OBJECTS
                          ? stream_objects_encode(segment, answer->eras, *end, item)
                          : stream_item_encode(segment, question->kind, *end, item);
        if (size > 0)
            add_item(answer, span_of(item, size));
    }
}

void stream_answer_print(const struct stream_answer *answer, struct buf *ret_body)
{
    struct wire_stream_page page = answer->page;

    page.items = (struct blobs){.n = answer->n_items, .raw = buf_span(&answer->items)};
    size_t capacity = wire_encoded_max(WIRE_stream_page, &page);
    uint8_t *bytes = mem_new(1, capacity);
    size_t size = wire_encode(WIRE_stream_page, &page, bytes, capacity);

    (void)buf_text(ret_body, "{\"page\":\"");
    (void)buf_hex(ret_body, span_of(bytes, size));
    (void)buf_text(ret_body, "\"}");
    MUST(size > 0 && !ret_body->overflow);
    free(bytes);
}
