#include "common/pure/ledger/records.h"

#include "common/pure/base/must.h"
#include "common/pure/event/event.h"
#include "common/pure/wire/wire_quick.h"

const char *records_verdict_text(enum records_verdict verdict)
{
    switch (verdict) {
    case RECORDS_OK:
        return "ok";
    case RECORDS_MALFORMED:
        return "the stored outcomes are malformed";
    case RECORDS_CODES:
        return "the number of outcomes is not the number of events";
    case RECORDS_DERIVED:
        return "a derived fact out of place, or of an unknown namespace";
    }
    MUST_NOT_REACH("a records verdict");
}

/* ---- outcomes ---- */

QUICK struct outcomes_derived read_derived(struct reader *reader)
{
    struct outcomes_derived derived = {0};

    quick_read_ahead(reader);
    if (quick_read_array(reader, 3) != 3) {
        reader->verdict = WIRE_BAD_TYPE;
        return derived;
    }
    derived.after = quick_read_u64(reader);
    derived.space = quick_read_str(reader, ID_BYTES_MAX);
    derived.event = quick_read_bin(reader, EVENT_BYTES_MAX);
    return derived;
}

bool outcomes_parse(struct span bytes, struct outcomes_view *ret_view)
{
    struct reader reader = reader_of(bytes);

    if (reader_array(&reader, 3) != 3 || reader_u64(&reader) != OUTCOMES_VERSION)
        return false;

    struct outcomes_view view = {.codes = reader_bin(&reader, BLOCK_EVENTS_MAX)};
    view.n_derived = reader_array(&reader, UINT32_MAX);
    struct reader rest = reader;
    for (uint32_t i = 0; i < view.n_derived && rest.verdict == WIRE_OK; i++)
        (void)read_derived(&rest);
    view.derived = span_of(reader.at, (size_t)(rest.at - reader.at));

    if (rest.verdict != WIRE_OK || rest.at != rest.end)
        return false;
    *ret_view = view;
    return true;
}

bool outcomes_next(const struct outcomes_view *view, size_t *cursor,
                   struct outcomes_derived *ret_derived)
{
    MUST(*cursor <= view->derived.size);
    if (*cursor == view->derived.size)
        return false;

    struct span rest = span_of(view->derived.data + *cursor, view->derived.size - *cursor);
    struct reader reader = quick_reader(rest);
    struct outcomes_derived derived = read_derived(&reader);
    /* outcomes_parse has walked these bytes before. */
    MUST(reader.verdict == WIRE_OK);
    *cursor += (size_t)(reader.at - rest.data);
    *ret_derived = derived;
    return true;
}

/* ---- the walk ---- */

static enum records_verdict check(const struct ledger *ledger, const struct ledger_block *block,
                                  const struct outcomes_view *outcomes)
{
    uint64_t n_events = 0;
    for (uint32_t i = 0; i < block->n_bundles; i++)
        n_events += block->bundles[i].events.n;
    if (n_events != outcomes->codes.size)
        return RECORDS_CODES;

    uint64_t after = 0;
    size_t cursor = 0;
    struct outcomes_derived derived;
    struct span known = {nullptr, 0}; /* the namespace of the fact before */
    while (outcomes_next(outcomes, &cursor, &derived)) {
        bool is_in_place = derived.after >= after && derived.after <= n_events;
        bool is_known = known.size > 0 && quick_eq(known, derived.space);
        if (!is_in_place || (!is_known && ledger_find(ledger, derived.space) == nullptr))
            return RECORDS_DERIVED;
        known = derived.space;
        after = derived.after;
    }
    return RECORDS_OK;
}

enum records_verdict records_begin(struct records *records, const struct ledger *ledger,
                                   const struct ledger_block *block, struct span outcomes)
{
    struct records walk = {.ledger = ledger, .block = block};

    if (!outcomes_parse(outcomes, &walk.outcomes))
        return RECORDS_MALFORMED;
    enum records_verdict verdict = check(ledger, block, &walk.outcomes);
    if (verdict != RECORDS_OK)
        return verdict;
    walk.has_derived = outcomes_next(&walk.outcomes, &walk.derived_cursor, &walk.derived);
    *records = walk;
    return RECORDS_OK;
}

/* An event that was applied stands in its namespace, and the first one there has made it. Rejected
 * ones of a namespace that the chain did not have stand in kernel: no stranger can make the ledger
 * grow a namespace. The ledger may be newer than the block. */
static struct span recorded_in(struct records *records, struct span space, uint8_t code)
{
    if (code == 0 && records->is_at_home)
        return space;

    const struct ledger_head *head = ledger_find(records->ledger, space);
    if (code == 0)
        records->is_at_home = head != nullptr || ledger_has_room_for(records->ledger, space);
    if (code == 0 ? records->is_at_home : head != nullptr && head->made_at < records->block->height)
        return space;
    return span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1);
}

static bool next_event(struct records *records, struct record *ret_record)
{
    const struct ledger_block *block = records->block;
    struct span event;

    for (; records->bundle < block->n_bundles; records->bundle++) {
        const struct bundle_view *bundle = &block->bundles[records->bundle];
        if (blobs_next(&bundle->events, &records->event_cursor, &event)) {
            uint8_t code = records->outcomes.codes.data[records->n_events++];
            *ret_record = (struct record){
                .index = records->index++,
                .space = recorded_in(records, bundle->body.space, code),
                .code = code,
                .bundle = bundle,
                .position = records->position++,
                .event = event,
            };
            return true;
        }
        records->event_cursor = 0;
        records->position = 0;
        records->is_at_home = false;
    }
    return false;
}

bool records_next(struct records *records, struct record *ret_record)
{
    if (!records->has_derived || records->derived.after != records->n_events)
        return next_event(records, ret_record);

    *ret_record = (struct record){
        .index = records->index++,
        .space = records->derived.space,
        .event = records->derived.event,
    };
    records->has_derived =
        outcomes_next(&records->outcomes, &records->derived_cursor, &records->derived);
    return true;
}

bool records_find(struct records *records, struct span space, uint64_t k, struct record *ret_record)
{
    struct record record;

    while (records_next(records, &record)) {
        if (!span_eq(record.space, space) || k-- > 0)
            continue;
        *ret_record = record;
        return true;
    }
    return false;
}

struct ledger_record record_entry(const struct record *record)
{
    return (struct ledger_record){
        .subject =
            record->bundle == nullptr ? ledger_derived_subject(record->event) : record->bundle->id,
        .index = record->index,
        .position = record->position,
        .code = record->code,
    };
}
