/*
 * event_json - events as people write them, each a JSON object, and back.
 *
 * Edge (jansson). Strict: unknown keys, other types, values out of range and
 * duplicate keys are refused with a text that names the field and says what is
 * allowed. In:
 *
 *   {"type":"LeaseIssued","namespace":"kernel",
 *    "payload":{"resource":"db/primary","holder":"svc-a","ttl_ms":60000}}
 *
 * `namespace` may be left out: kernel. Keys and hashes are hex, in either case.
 */
#ifndef APM2_EVENT_JSON_H
#define APM2_EVENT_JSON_H

#include <jansson.h>

#include "common/platform/os/explain.h"
#include "common/pure/event/event.h"

/* Of one event as JSON, in which bytes are hex. */
#define EVENT_JSON_BYTES_MAX (3u * EVENT_BYTES_MAX)

/* The schema digest in force for a type (genesis knows). False: none. */
typedef bool event_schema_lookup(const void *context, enum event_type type,
                                 struct hash *ret_digest);

struct event_json_context {
    event_schema_lookup *schema_of;
    const void *context;
    uint64_t hlc_wall_ms; /* stamp of the event, from common/pure/base/hlc.h */
    uint64_t hlc_counter;
};

struct event_draft {
    enum event_type type;
    char space[ID_BYTES_MAX + 1]; /* namespace */
    size_t size;
    uint8_t bytes[EVENT_BYTES_MAX]; /* event record */
};

/* BAD_INPUT or TOO_LARGE, and why: "payload.ttl_ms: must be 1..31536000000, not 0". */
[[nodiscard]] enum apm_err event_json_parse(struct span line,
                                            const struct event_json_context *context,
                                            struct event_draft *ret_draft,
                                            struct error_detail *ret_detail);

/* {"type", "schema", "canonicalizer", "hlc", "payload"}; a new reference. A payload
 * that this version cannot read is given as hex in "payload_hex", cut at
 * EVENT_ENCODED_MAX bytes. nullptr: the bytes are not an event record. */
json_t *event_json_of(struct span event);

/* ---- parts of this, for events whose payload is not in the table ---- */

/* Checks the event's members, and copies its namespace. */
[[nodiscard]] enum apm_err event_json_read_frame(const json_t *line,
                                                 char ret_space[ID_BYTES_MAX + 1],
                                                 struct error_detail *ret_detail);
/* A text, a number or a hash, into the struct that the field's offset refers to. */
[[nodiscard]] enum apm_err event_json_read_scalar(const struct event_field *field,
                                                  const json_t *value, void *fields,
                                                  struct error_detail *ret_detail);
/* A new reference. */
json_t *event_json_of_field(enum event_kind kind, const void *value);

#endif
