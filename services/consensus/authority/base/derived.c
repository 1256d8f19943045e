#include "services/consensus/authority/base/derived.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire_quick.h"

void derived_add(struct derived *derived, const struct derived_space *space,
                 const struct event_head *head, const union event_payload *payload)
{
    struct writer writer = {derived->bytes, derived->capacity, derived->size, false};

    quick_write_array(&writer, 3);
    quick_write_u64(&writer, derived->after);
    quick_write_str(&writer, space->name);
    quick_write_bin(&writer, span_of(nullptr, 0));
    MUST(!writer.overflow);
    size_t size =
        event_encode(head, payload, writer.out + writer.size, writer.capacity - writer.size);
    MUST(size > 0 &&
         size <= (head->type == EVENT_ObjectsRemoved ? EVENT_BYTES_MAX : EVENT_ENCODED_MAX));
    writer_fill_bin(&writer, size);
    MUST(!writer.overflow);
    derived->size = writer.size;
    derived->n++;
    derived->next_number[space->index]++;
}
