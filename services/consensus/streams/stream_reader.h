/*
 * stream_reader - what a stream gives a key that reads only below its prefixes.
 *
 * A filter has only hashes, so it proves nothing about the names that it selects. Each item is
 * therefore checked by its own names. A question that selects names has to give a readable prefix
 * besides, so that a watch of other names ends with a refusal instead of staying silent.
 */
#ifndef APM2_STREAM_READER_H
#define APM2_STREAM_READER_H

#include "common/platform/os/buf.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "services/consensus/streams/stream_question.h"

bool stream_reader_may_ask(const struct read_scope *scope, const struct stream_question *question);

/* The event record of the entry as the reader may see it. Of an event about several objects, that
 * may be a copy in `room` with only the readable puts and deletes. Empty: it sees nothing. */
struct span stream_reader_event(const struct read_scope *scope, const struct stream_entry *entry,
                                struct buf *room);

#endif
