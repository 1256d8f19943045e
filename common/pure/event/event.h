/*
 * event - event types, their payload fields and the one codec for payloads.
 *
 * Pure: everything expands from schemas/events.def: enum event_type, a struct
 * payload_<Type> per payload, and a field table that decoder, encoder and JSON
 * conversion interpret. Decoded spans borrow from the bytes decoded. Payloads are
 * msgpack maps with the canonicalizer named below.
 */
#ifndef APM2_EVENT_H
#define APM2_EVENT_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/wire/wire.h"
#include "schemas/events.def"

#define EVENT_CANONICALIZER "apm2-msgpack"
#define EVENT_CANONICALIZER_VERSION 1u

/* The namespace every chain has. */
#define NAMESPACE_KERNEL "kernel"

/* No event record of the tables is larger, unless it carries objects or a definition. Those may
 * have event_bytes_max. */
#define EVENT_ENCODED_MAX 8192u

#define EVENT_ENUM(number, name, family, verb) EVENT_##name = (number),
#define EVENT_COUNT(number, name, family, verb) +1
/* Numbers are dense: the table in event.c has no room for a higher one. */
enum event_type { EVENTS(EVENT_ENUM) EVENT_NONE = 0 EVENTS(EVENT_COUNT) };
#undef EVENT_COUNT
#undef EVENT_ENUM

/* Holds any of the types, and EVENT_NONE. All zero, it is empty. */
struct event_set {
    uint64_t words[2];
};

static_assert(EVENT_NONE < 128, "a set has a bit for each type");

static inline bool event_set_has(const struct event_set *types, enum event_type type)
{
    return (types->words[type / 64] >> type % 64 & 1) != 0;
}

static inline void event_set_add(struct event_set *types, enum event_type type)
{
    types->words[type / 64] |= UINT64_C(1) << type % 64;
}

static inline uint32_t event_set_count(const struct event_set *types)
{
    return count_bits(types->words[0]) + count_bits(types->words[1]);
}

enum event_status {
    EVENT_IMPLEMENTED,
    EVENT_DERIVED, /* made by execution, refused at submit */
    EVENT_LATER,   /* reserved for the steps of definitions */
    EVENT_RETIRED, /* never executed: refused as unknown */
};

enum event_kind {
    EVENT_KIND_str,
    EVENT_KIND_u64,
    EVENT_KIND_key,
    EVENT_KIND_hash,
    EVENT_KIND_sig,
    EVENT_KIND_bytes,
    EVENT_KIND_list,
    EVENT_KIND_edits
};

struct event_list {
    uint32_t n;
    struct span items[EVENT_LIST_MAX];
};

#define EVENT_CTYPE_str struct span
#define EVENT_CTYPE_u64 uint64_t
#define EVENT_CTYPE_key struct key
#define EVENT_CTYPE_hash struct hash
#define EVENT_CTYPE_sig struct sig
#define EVENT_CTYPE_bytes struct span
#define EVENT_CTYPE_list struct event_list
#define EVENT_CTYPE_edits struct span

#define EVENT_FIELD(T, kind, field, min, max, need) EVENT_CTYPE_##kind field;
#define EVENT_STRUCT(number, name, family, verb)                                                   \
    struct payload_##name {                                                                        \
        EVENT_FIELDS_##name(EVENT_FIELD, name)                                                     \
    };
EVENTS_IMPLEMENTED(EVENT_STRUCT)
EVENTS_DERIVED(EVENT_STRUCT)
#undef EVENT_STRUCT
#undef EVENT_FIELD

#define EVENT_MEMBER(number, name, family, verb) struct payload_##name name;
/* Any payload, decoded. */
union event_payload {
    EVENTS_IMPLEMENTED(EVENT_MEMBER)
    EVENTS_DERIVED(EVENT_MEMBER)
};
#undef EVENT_MEMBER

struct event_field {
    const char *name;
    size_t name_size;
    enum event_kind kind;
    bool is_required;
    uint64_t min, max;
    size_t offset; /* in struct payload_<Type> */
};

struct event_info {
    const char *name;   /* "LeaseIssued" */
    const char *family; /* "lease" */
    const char *verb;   /* "issue" */
    enum event_status status;
    const struct event_field *fields; /* nullptr: payload not yet settled */
    uint32_t n_fields;
    size_t payload_size; /* of struct payload_<Type> */
};

/* What a value of a kind of fixed size takes (key, hash, sig); 0 for the others. */
size_t event_kind_bytes(enum event_kind kind);

/* EVENT_NONE for a name that is not in the table. */
enum event_type event_type_of(struct span name);
const struct event_info *event_info(enum event_type type);
/* The version of the rules that brings the type and its schema. Older rules treat the name as
 * unknown. */
uint64_t event_rules(enum event_type type);
/* The type whose family and verb are the right that this one needs: usually itself. */
static inline enum event_type event_right(enum event_type type)
{
    bool is_waiting =
        type == EVENT_LeaseAwaited || type == EVENT_LeaseClaimed || type == EVENT_LeaseAbandoned;

    if (type == EVENT_KeyEnrolled) /* unless it names its parent */
        return EVENT_CapabilityGranted;
    if (type == EVENT_CapabilityAmended)
        return EVENT_CapabilityRevoked;
    if (type == EVENT_LoginExtended)
        return EVENT_CapabilityDelegated;
    if (type == EVENT_SchemaDefined)
        return EVENT_SchemaRegistered;
    if (type == EVENT_ObjectsTransacted)
        return EVENT_ObjectsChanged;
    if (type == EVENT_LeaseRenewedWithGrace)
        return EVENT_LeaseRenewed;
    return is_waiting ? EVENT_LeaseIssued : type;
}

/* The payloads of both types have the layout of an ObjectsChanged. */
static inline bool event_has_edits(enum event_type type)
{
    return type == EVENT_ObjectsChanged || type == EVENT_ObjectsTransacted;
}

static inline size_t event_bytes_max(enum event_type type)
{
    return type == EVENT_ObjectsTransacted ? LARGE_EVENT_BYTES_MAX : EVENT_BYTES_MAX;
}
/* For a retired type: says so, and what to use instead. */
const char *event_retirement(enum event_type type);
/* A config event: one that changes the validators' set and ends the epoch. */
bool event_changes_set(enum event_type type);

static inline bool event_renews(enum event_type type)
{
    return event_right(type) == EVENT_LeaseRenewed || type == EVENT_LeaseClaimed;
}

enum payload_verdict {
    PAYLOAD_OK,
    PAYLOAD_MALFORMED, /* not one msgpack map with string keys */
    PAYLOAD_UNKNOWN_FIELD,
    PAYLOAD_DUPLICATE_FIELD,
    PAYLOAD_MISSING_FIELD,
    PAYLOAD_BAD_KIND, /* another type than the field's */
    PAYLOAD_OUT_OF_RANGE,
};

/* What is wrong, and with which field ("" when with the whole payload). */
struct payload_fault {
    enum payload_verdict verdict;
    const char *field;
};

const char *payload_verdict_text(enum payload_verdict verdict);

/* Reads the payload of a type that has fields. It sets that type's member of ret_payload, and only
 * if the verdict is PAYLOAD_OK. */
struct payload_fault event_payload_decode(enum event_type type, struct span bytes,
                                          union event_payload *ret_payload);

/* Is the value (a field's C type) within the field's limits? */
enum payload_verdict event_field_check(const struct event_field *field, const void *value);

/* One field's value, read and checked, or written. `out` and `value` have the field's C type. */
enum payload_verdict event_field_read(struct reader *reader, const struct event_field *field,
                                      void *out);
void event_field_write(struct writer *writer, enum event_kind kind, const void *value);

/* Why the payload of an event with edits is refused, more exactly than a verdict can say it.
 * nullptr: its changes are not the cause. */
const char *event_edits_flaw(enum event_type type, struct span payload);

/* Is an optional field's value there? */
bool event_field_is_given(const struct event_field *field, const void *value);

/* The payload alone, its fields in the table's order. Returns its size, 0 when it does not fit. */
size_t event_payload_encode(enum event_type type, const union event_payload *payload, uint8_t *out,
                            size_t capacity);

/* Everything of an event record that its payload does not say. */
struct event_head {
    enum event_type type;
    struct hash schema;
    uint64_t hlc_wall_ms;
    uint64_t hlc_counter;
};

/* Writes an event record with the payload encoded, fields in the table's order.
 * Returns its size, 0 when it does not fit. */
size_t event_encode(const struct event_head *head, const union event_payload *payload, uint8_t *out,
                    size_t capacity);

#endif
