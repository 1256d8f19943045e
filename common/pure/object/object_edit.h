/*
 * object_edit - the list of expectations, puts and deletes in an ObjectsChanged.
 *
 * Pure. The list is a msgpack array of maps. Each map has a `name`, and is one of:
 *
 *   an expectation   if_revision (0: the object does not exist)
 *   a put            value; optionally if_revision, lease and, with a lease, lease_id
 *   a delete         delete = 1; optionally if_revision
 *   a range          count, if_revision; optionally to. The names from `name` to below `to` are
 *                    exactly `count` objects, and none has a revision above `if_revision`.
 *
 * An ObjectsTransacted has higher limits, and three more kinds:
 *
 *   a deleted range  delete = 1, count; optionally to. It may hold at most `count` objects.
 *   a compare        compare, is; optionally number, value or lease, skip, and count and to
 *   a skip           skip, and no name
 *
 * Decoded spans borrow from the bytes.
 */
#ifndef APM2_OBJECT_EDIT_H
#define APM2_OBJECT_EDIT_H

#include "common/pure/wire/wire.h"
#include "schemas/events.def"
#include "common/pure/base/limits.h"

enum object_action {
    OBJECT_EXPECT,
    OBJECT_PUT,
    OBJECT_DELETE,
    OBJECT_EXPECT_RANGE,
    OBJECT_DELETE_RANGE,
    OBJECT_COMPARE,
    OBJECT_SKIP
};

/* An absent object has the numbers 0 and no lease, and fails every compare of its value. */
enum object_property {
    OBJECT_REVISION,
    OBJECT_CREATED,
    OBJECT_CHANGES,
    OBJECT_VALUE,
    OBJECT_LEASE
};
enum object_relation { OBJECT_EQUAL, OBJECT_GREATER, OBJECT_LESS, OBJECT_NOT_EQUAL };

/* `order` is negative, 0 or positive, as from memcmp. */
bool object_relation_holds(enum object_relation relation, int order);

/* How much of a deleted range's `count` a name uses. This bounds the bytes of a block's records. */
static inline uint32_t object_name_weight(size_t size)
{
    return size > KIB ? 2 : 1;
}

struct object_edit {
    enum object_action action;
    struct span name;
    bool has_if_revision; /* always true for the two kinds of expectation */
    uint64_t if_revision;
    struct span value;
    struct span lease;    /* its resource; empty: the object outlives all leases */
    struct hash lease_id; /* zero: the lease that is held now */
    struct span to;       /* empty: the range has no end */
    uint64_t count;       /* a compare is about a range if this is not 0 */
    enum object_property property;
    enum object_relation relation;
    uint64_t number;
    uint64_t skip; /* edits to pass over; 0: a compare that fails rejects the event */
};

struct object_edits {
    uint32_t n;
    struct object_edit list[OBJECT_EDITS_MAX];
};

static inline bool object_edit_writes(const struct object_edit *edit)
{
    return edit->action == OBJECT_PUT || edit->action == OBJECT_DELETE;
}

static inline bool object_edit_has_range(const struct object_edit *edit)
{
    return edit->action == OBJECT_EXPECT_RANGE || edit->action == OBJECT_DELETE_RANGE ||
           edit->count > 0;
}

/* One to `max` bytes from 0x21 to 0x7e. */
bool object_name_is_valid(struct span name, size_t max);

/* What is wrong with the list, in words. nullptr: nothing. `n_max` is the limit of the event's
 * field, and selects its rules: SMALL_EDITS_MAX or OBJECT_EDITS_MAX. */
const char *object_edits_flaw(const struct object_edits *edits, uint64_t n_max);
/* The flaw of a list without branches that puts or deletes a name twice, or nullptr. */
const char *object_edits_repetition(const struct object_edits *edits);

/* The same for an encoded list, which may be empty. After a flaw, ret_edits is unusable. */
const char *object_edits_decode(struct span bytes, uint64_t n_max, struct object_edits *ret_edits);
/* For bytes in which object_edits_decode has found no flaw (MUST). */
void object_edits_reopen(struct span bytes, struct object_edits *ret_edits);
/* Writes nothing for an empty list. The bytes are the field `changes` of the payload. */
void object_edits_write(const struct object_edits *edits, struct writer *writer);

/* How many edits the payload of an ObjectsChanged claims to have: at most SMALL_EDITS_MAX. */
uint32_t object_edits_count(struct span payload);

/* ---- the field `history` of an ObjectsReplaced or an ObjectsSettled ---- */

/* What a put or a delete found. All zero: the object did not exist. */
struct object_past {
    uint64_t created, n_changes;
    uint64_t edit; /* its index; only with `has_edits` */
};

/* One for each put and delete, in their order. */
struct object_history {
    uint32_t n;
    struct object_past list[OBJECT_WRITES_MAX];
    bool has_edits; /* as in an ObjectsSettled */
};

size_t object_history_encode(const struct object_history *history,
                             uint8_t out[OBJECT_HISTORY_BYTES_MAX]);
/* False: malformed, and ret_history is unusable. */
bool object_history_decode(struct span bytes, bool has_edits, struct object_history *ret_history);

/* Splits the field `names` of an ObjectsRemoved. Returns how many it has. */
uint32_t object_names_split(struct span names, struct span ret_names[SMALL_WRITES_MAX]);

#endif
