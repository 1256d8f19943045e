/*
 * stream - the confirmed items of one namespace, kind and filter, from a position on.
 *
 * It keeps a question waiting at 2f + 1 validators, and at all of them while one is silent or they
 * differ. stream_tally.h decides what is confirmed. A stream never gives up. Its owner is run when
 * there is news, and then calls stream_hear, stream_next until that has no more, and stream_ask.
 *
 * One validator, the sender, sends large items whole, and the others send their digests. If the
 * sender fails to, the others are asked for that item, and one of them takes its place.
 *
 * All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_STREAM_H
#define APM2_LIBAPM2_STREAM_H

#include "common/pure/stream/eras.h"
#include "common/pure/stream/stream_entry.h"
#include "services/libapm2/engine/engine.h"

struct stream;

/* Borrows the namespace's name. Nothing is asked before the first stream_aim. */
struct stream *stream_new(struct task *owner, const char *space, enum stream_kind kind);
void stream_free(struct stream **stream);

/* Goes on from this position with this filter. All wanted names begin with `within`. If any of the
 * three is new, open questions are dropped. */
void stream_aim(struct stream *stream, uint64_t from, const struct stream_filter *filter,
                struct span within);
/* The nodes have asked for `within`, as they do where reads are limited by prefix. */
bool stream_tells_prefix(const struct stream *stream);

/* True: the confirmed eras have changed. */
bool stream_hear(struct stream *stream, uint64_t now_ms);
/* The next item, valid until stream_hear or stream_aim. Its position is stream_position - 1. */
bool stream_next(struct stream *stream, struct span *ret_item);
/* `is_hurried`: the nodes are to answer at once, even if they have no item. */
void stream_ask(struct stream *stream, bool is_hurried, uint64_t now_ms);

/* All items below it have been returned. */
uint64_t stream_position(const struct stream *stream);
/* nullptr: nothing has been confirmed yet. */
const struct eras *stream_eras(const struct stream *stream);
/* An honest validator has said that the namespace has at least so many. */
uint64_t stream_n_records(const struct stream *stream);
/* The same, but it has named the confirmed eras too, so these are right for so many records. */
uint64_t stream_n_records_in_eras(const struct stream *stream);
/* When they last answered, enough validators had nothing newer. */
bool stream_is_at_tip(const struct stream *stream);
/* When it last advanced, or enough validators said that it is complete. 0: never. */
uint64_t stream_heard_ms(const struct stream *stream);

/* What f + 1 validators refuse it for, when the others cannot make up for them. APM_OK: they do
 * not. For PRUNED, an honest one has nothing below `ret_first_seq`. */
enum apm_err stream_refusal(const struct stream *stream, uint64_t now_ms, uint64_t *ret_first_seq);
/* After PRUNED: an honest one has nothing below this revision. */
uint64_t stream_floor_revision(const struct stream *stream);
/* Why it is refused or silent, for a reader at record `next`. Others may be further back. */
void stream_explain(const struct stream *stream, uint64_t next,
                    struct apm2_error_detail *ret_detail);

#endif
