/*
 * token_view - streams as libraries up to 0.3.0 get them after `revisions=N`.
 *
 * Pure. Those libraries take every token below ERAS_FAR for a record's number, so a watch from a
 * revision would wait at the wrong place. Validators therefore show them a single era, in which
 * each record has its token as its number. The raise then looks like a run of records without
 * items. Such a library is known by its lack of READ_PARTIES.
 */
#ifndef APM2_TOKEN_VIEW_H
#define APM2_TOKEN_VIEW_H

#include "common/pure/stream/eras.h"
#include "common/pure/stream/stream_entry.h"

/* By how much an item can grow. */
#define TOKEN_VIEW_EXTRA_BYTES 16u

/* After a recovery or `revisions=raise`, those libraries recognise tokens again. */
bool token_view_applies(const struct eras *eras);
/* Does a cursor without an offset count in tokens? Otherwise it counts the records of the first
 * era, some of which may be lost. */
bool token_view_has_made(const struct eras *eras, uint64_t next);
uint64_t token_view_number(const struct eras *eras, uint64_t seq);
/* Replaces the record numbers in an encoded item, and returns its new size. */
size_t token_view_renumber(const struct eras *eras, enum stream_kind kind, uint8_t *item,
                           size_t size);

#endif
