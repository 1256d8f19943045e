/*
 * object_fact - an object as validators tell of it: in a page of a list, and in a watch.
 *
 * Pure. Honest validators encode the same bytes for the same revision, so readers compare all of
 * it. Facts stand one behind the other, each as a sequence of msgpack values. Spans are borrowed.
 */
#ifndef APM2_OBJECT_FACT_H
#define APM2_OBJECT_FACT_H

#include "common/pure/object/object_edit.h"

/* What an object of a registered type has besides. All zero for any other object. */
struct object_typed {
    struct span type, state;
    struct key creator;
    uint64_t lapses_ms;
    uint64_t request_revision; /* of its last change that was no vote */
    uint64_t yes, no;          /* a bit for each approver */
    uint64_t votes_version;    /* the number of the version that lists those approvers */
};

struct object_fact {
    struct span name;
    uint64_t revision;  /* of its last change */
    uint64_t created;   /* the revision of its creation */
    uint64_t n_changes; /* 1 after its creation */
    bool omits_value;   /* only names were asked for, or a change has kept the value */
    struct span value;
    struct span lease; /* the resource of the lease with which it ends; empty: none */
    struct hash lease_id;
    struct object_typed typed;
};

/* Encoded, without the bytes of its value. */
#define OBJECT_FACT_HEAD_MAX (OBJECT_NAME_MAX + 588u)
#define OBJECT_FACT_BYTES_MAX (OBJECT_FACT_HEAD_MAX + OBJECT_VALUE_MAX)

void object_fact_write(const struct object_fact *fact, struct writer *writer);
/* False: the reader is at no fact, and ret_fact is unusable. */
bool object_fact_read(struct reader *reader, struct object_fact *ret_fact);

/* The numbers are on the wire. */
enum object_change_kind { OBJECT_WAS_PUT = 1, OBJECT_WAS_DELETED, OBJECT_HAS_EXPIRED };

/* The fact is the object after a put. Its `lease_id` is zero unless the writer named it. Of an
 * object that is gone it has the name, the revision of its end and, after an expiry, the lease. */
struct object_change {
    enum object_change_kind kind;
    struct object_fact fact;
};

/* The field `changes` of a stream_objects record holds 1 to OBJECT_WRITES_MAX of them. */
void object_change_write(const struct object_change *change, struct writer *writer);
bool object_change_read(struct reader *reader, struct object_change *ret_change);

/* The first name behind all that begin with the prefix, in `buffer`. Empty: there is none. */
struct span object_prefix_end(struct span prefix, uint8_t buffer[OBJECT_NAME_MAX]);

#endif
