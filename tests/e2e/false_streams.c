/*
 * false_streams - the lies of false_reads.c, told to clients that follow a stream:
 *
 *   invent    each record about a resource grants it to "liar", and a put stores that word
 *   hide      no items
 *   reorder   a block's records backwards
 *   details   another time
 *   past      each record about a resource repeats an earlier one
 */
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/event/outcome.h"
#include "common/pure/object/object_edit.h"
#include "services/consensus/streams/stream_answer.h"
#include "services/consensus/streams/streams.h"
#include "tests/e2e/false_answers.h"
#include "tests/e2e/honest.h"

void real_follow(struct streams *streams, const struct client_ref *client,
                 const struct key *connection,
                 struct read_request *request) __asm__("__real_streams_ask_as_actor");
void false_follow(struct streams *streams, const struct client_ref *client,
                  const struct key *connection,
                  struct read_request *request) __asm__("__wrap_streams_ask_as_actor");
void real_add(struct stream_answer *answer, const struct stream_question *question,
              const struct stream_segment *segment) __asm__("__real_stream_answer_add");
void false_add(struct stream_answer *answer, const struct stream_question *question,
               const struct stream_segment *segment) __asm__("__wrap_stream_answer_add");

constexpr unsigned LEASE_EVENT_BYTES = 1024;

struct lease_event {
    size_t size;
    uint8_t bytes[LEASE_EVENT_BYTES];
};

static enum lie lie = LIE_NONE; /* as chosen for the last question */

void false_follow(struct streams *streams, const struct client_ref *client,
                  const struct key *connection, struct read_request *request)
{
    struct asker asker = {.client = *client};

    if (is_honest()) {
        real_follow(streams, client, connection, request);
        return;
    }
    lie = false_reads_choose(streams->reads->roster);
    if (lie_is_about_bodies(lie)) {
        false_reads_note(client, request, lie);
        lie = LIE_NONE;
    }
    if (lie == LIE_REFUSE)
        reads_refuse(streams->reads, &asker, APM_ERR_DENIED, "go away", nullptr);
    else if (lie == LIE_OLD)
        false_reads_refuse_unknown(streams->reads->clients, client);
    else if (lie != LIE_SILENT)
        real_follow(streams, client, connection, request);
}

static void grant(struct stream_entry *entry, struct span holder, struct lease_event *event)
{
    const union event_payload payload = {
        .LeaseIssued = {.resource = entry->topic.resource, .holder = holder, .ttl_ms = 60000}};

    event->size = event_encode(&(struct event_head){.type = EVENT_LeaseIssued}, &payload,
                               event->bytes, sizeof(event->bytes));
    entry->record.event = span_of(event->bytes, event->size);
    entry->record.code = OUTCOME_APPLIED;
    entry->topic = stream_topic_of(entry->record.event);
    entry->change = CHANGE_OFFERED;
}

static void put(struct stream_entry *entry, struct span value, struct lease_event *event)
{
    uint8_t changes[LEASE_EVENT_BYTES / 2];
    struct writer writer = writer_of(changes, sizeof(changes));
    struct object_edits edits;

    object_edits_reopen(entry->topic.objects, &edits);
    edits.n = 1;
    edits.list[0] =
        (struct object_edit){.action = OBJECT_PUT, .name = edits.list[0].name, .value = value};
    object_edits_write(&edits, &writer);
    const union event_payload payload = {.ObjectsChanged.changes = span_of(changes, writer.size)};
    event->size = event_encode(&(struct event_head){.type = EVENT_ObjectsChanged}, &payload,
                               event->bytes, sizeof(event->bytes));
    entry->record.event = span_of(event->bytes, event->size);
    entry->record.code = OUTCOME_APPLIED;
    entry->topic = stream_topic_of(entry->record.event);
}

static void repeat_earlier(struct stream_entry *entry, struct lease_event *event)
{
    static struct lease_event earlier;
    static enum change_kind earlier_change;
    const struct stream_entry present = *entry;

    *event = earlier;
    if (event->size > 0) {
        entry->record = (struct record){.event = span_of(event->bytes, event->size)};
        entry->topic = stream_topic_of(entry->record.event);
        entry->change = earlier_change == CHANGE_GRANTED ? CHANGE_OFFERED : earlier_change;
    }
    if (present.record.event.size > sizeof(earlier.bytes))
        return;
    earlier.size = present.record.event.size;
    memcpy(earlier.bytes, present.record.event.data, earlier.size);
    earlier_change = present.change;
}

void false_add(struct stream_answer *answer, const struct stream_question *question,
               const struct stream_segment *segment)
{
    if (is_honest()) {
        real_add(answer, question, segment);
        return;
    }
    struct stream_entry *entries = mem_new(segment->n, sizeof(*entries));
    struct lease_event *events = mem_new(segment->n, sizeof(*events));
    struct stream_segment told = *segment;

    for (uint32_t i = 0; i < segment->n; i++) {
        entries[i] = segment->entries[lie == LIE_REORDER ? segment->n - 1 - i : i];
        entries[i].is_replaced &= lie == LIE_NONE;
        if (entries[i].topic.resource.size > 0 && lie == LIE_INVENT)
            grant(&entries[i], log_text("liar"), &events[i]);
        if (entries[i].topic.type == EVENT_ObjectsChanged && entries[i].topic.objects.size > 0 &&
            lie == LIE_INVENT)
            put(&entries[i], log_text("liar"), &events[i]);
        if (entries[i].topic.resource.size > 0 && lie == LIE_PAST)
            repeat_earlier(&entries[i], &events[i]);
    }
    told.entries = entries;
    told.time_ms += lie == LIE_DETAILS;
    if (lie == LIE_HIDE)
        answer->page.end = segment->first_seq + segment->n;
    else
        real_add(answer, question, &told);
    free(entries);
    free(events);
}
