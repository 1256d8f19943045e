#include "services/consensus/streams/stream_answer.h"

#include "common/pure/base/must.h"
#include "common/pure/stream/stream_digest.h"
#include "common/pure/stream/stream_objects.h"
#include "common/pure/stream/stream_party.h"
#include "common/pure/wire/wire_quick.h"
#include "services/consensus/streams/stream_reader.h"

constexpr unsigned BLOB_HEAD_BYTES = 5;
#define ITEMS_BYTES_MAX (STREAM_PAGE_BYTES + BLOB_HEAD_BYTES + STREAM_ITEM_BYTES_MAX)

static_assert(ITEMS_BYTES_MAX + 8 * KIB < LARGE_JSON_BYTES_MAX, "a full page fits an answer");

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
    return answer->items.size + answer->omitted_bytes >= STREAM_PAGE_BYTES;
}

/* The item is written in place, as the content of a bin. */
static void add_item(struct stream_answer *answer, const struct stream_question *question,
                     const struct stream_segment *segment, const struct stream_entry *entry)
{
    size_t room = BLOB_HEAD_BYTES + stream_item_room(entry);
    struct writer writer = writer_of(buf_reserve(&answer->items, room), room);

    MUST(writer.out != nullptr);
    writer_bin(&writer, span_of(nullptr, 0));
    uint8_t *out = writer.out + writer.size;
    size_t size = question->kind == STREAM_OBJECTS
                      ? stream_objects_encode(segment, answer->eras, answer->page.end, out)
                      : stream_item_encode(segment, question->kind, answer->page.end, out);
    if (size == 0)
        return;
    size +=
        stream_party_encode(segment, question->kind, entry, question->takes_signers, out + size);
    if (question->is_witness && size >= STREAM_DIGEST_FROM_BYTES) {
        const struct wire_stream_digest digest =
            stream_digest_of(answer->page.end, span_of(out, size));
        size = wire_encode(WIRE_stream_digest, &digest, out, size);
        answer->omitted_bytes += digest.size - size;
    }
    writer_fill_bin(&writer, size);
    buf_grow(&answer->items, writer.size);
    answer->n_items++;
}

static bool shows_name(const void *scope, struct span name)
{
    return read_right_allows_name(scope, name);
}

/* Like add_item, with only what the reader's prefixes allow. */
static void add_readable(struct stream_answer *answer, const struct stream_question *question,
                         const struct stream_segment *segment, const struct stream_entry *entry)
{
    struct stream_segment part = *segment;
    struct stream_entry copy = *entry;
    struct buf room;

    if (answer->scope->extent == EXTENT_EVERYTHING) { /* only the scope's witness learns of it */
        (void)stream_reader_event(answer->scope, entry, nullptr);
        add_item(answer, question, segment, entry);
    } else if (question->kind == STREAM_CHANGES) {
        if (shows_name(answer->scope, entry->topic.resource))
            add_item(answer, question, segment, entry);
    } else if (question->kind == STREAM_OBJECTS) {
        part.shows_object = shows_name;
        part.reader = answer->scope;
        add_item(answer, question, &part, entry);
    } else {
        buf_init(&room, 4 * STREAM_ITEM_BYTES_MAX);
        copy.record.event = stream_reader_event(answer->scope, entry, &room);
        part.first_seq = answer->page.end;
        part.n = 1;
        part.entries = &copy;
        if (copy.record.event.size > 0)
            add_item(answer, question, &part, &copy);
        buf_release(&room);
    }
}

void stream_answer_add(struct stream_answer *answer, const struct stream_question *question,
                       const struct stream_segment *segment)
{
    uint64_t *end = &answer->page.end;

    for (; *end < segment->first_seq + segment->n && !stream_answer_is_full(answer); ++*end) {
        const struct stream_entry *entry = stream_entry_at(segment, question->kind, *end);
        if (entry == nullptr || !stream_filter_selects(&question->filter, &entry->topic))
            continue;
        (answer->scope != nullptr ? add_readable : add_item)(answer, question, segment, entry);
    }
}

struct wire_stream_page stream_answer_page(const struct stream_answer *answer)
{
    struct wire_stream_page page = answer->page;

    page.items = (struct blobs){.n = answer->n_items, .raw = buf_span(&answer->items)};
    return page;
}
