#include "services/consensus/reads/prove/record_right.h"

#include "common/pure/event/approval.h"
#include "common/pure/stream/stream_filter.h"

static struct read_item item_of(const struct bundle_view *bundle, struct span event)
{
    struct read_item item = {SUBJECT_RECORD, .event = event};

    if (bundle != nullptr) {
        item.key = bundle->body.actor;
        const enum event_type first = bundle_first_type(bundle);
        item.is_of_t0 = first != EVENT_NONE && approval_is_needed(first);
    }
    return item;
}

bool record_right_to_bundle(const struct read_scope *scope, const struct bundle_view *bundle)
{
    struct read_item item = item_of(bundle, span_of(nullptr, 0));

    if (!read_scope_minds_names(scope))
        return read_right_allows(scope, &item);
    for (size_t cursor = 0; blobs_next(&bundle->events, &cursor, &item.event);)
        if (!read_right_allows(scope, &item))
            return false;
    return true;
}

/* Such a record adds to the one before it, as a PartyNamed does to a grant. */
static bool is_supplement(const struct record *record)
{
    if (record->bundle != nullptr)
        return false;
    const struct stream_topic topic = stream_topic_of(record->event);
    return topic.resource.size == 0 && topic.objects.size == 0;
}

bool record_right_to_record(const struct read_scope *scope, const struct records *block,
                            struct span space, uint64_t index)
{
    struct read_item item = {.subject = SUBJECT_EVERYTHING};
    struct records walk = *block;
    struct record record;

    for (uint64_t n = 0;
         read_scope_minds_names(scope) && n <= index && records_next(&walk, &record);) {
        if (!span_eq(record.space, space))
            continue;
        n++;
        if (!is_supplement(&record))
            item = item_of(record.bundle, record.event);
    }
    return read_right_allows(scope, &item);
}
