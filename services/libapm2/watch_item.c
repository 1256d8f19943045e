#include "services/libapm2/watch_item.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/pure/stream/stream_entry.h"

void watch_item_release(struct watch_item *item)
{
    free(item->json);
    item->json = NULL;
}

static void set_text(json_t *json, const char *name, const char *text)
{
    (void)json_object_set_new(json, name, text != NULL ? json_string(text) : json_null());
}

static void set_u64(json_t *json, const char *name, uint64_t value)
{
    (void)json_object_set_new(json, name, json_integer((json_int_t)value));
}

static void set_hash(json_t *json, const char *name, const struct hash *hash)
{
    if (!hash_is_zero(hash))
        (void)json_object_set_new(json, name, json_of_hex(hash->b, sizeof(hash->b)));
}

static void set_flag(json_t *json, const char *name, bool is_set)
{
    if (is_set)
        (void)json_object_set_new(json, name, json_true());
}

/* NULL for an empty text. Only a node that is trusted alone could send control characters. */
static const char *keep(struct span text, char *out, size_t capacity)
{
    if (text.size == 0)
        return NULL;
    (void)snprintf(out, capacity, "%.*s", (int)text.size, (const char *)text.data);
    make_printable(out);
    return out;
}

static void begin(struct watch_item *item, enum apm2_item_kind kind, struct span resource)
{
    watch_item_release(item);
    item->shown = (struct apm2_item){
        .kind = kind,
        .resource = keep(resource, item->resource, sizeof(item->resource)),
        .cursor = item->cursor.text,
    };
}

static void end(struct watch_item *item, json_t *json)
{
    set_text(json, "cursor", item->cursor.text);
    (void)json_object_set_new(json, "confirmed", json_boolean(item->is_confirmed));
    item->shown.json = item->json = json_dumps(json, JSON_COMPACT);
    MUST(item->json != NULL);
    json_decref(json);
}

static struct span text_span(const char *text)
{
    return span_of(text, strlen(text));
}

/* ---- holders and their changes ---- */

/* `holder` is the resource's holder after the item: a reader needs no more than these fields. */
static json_t *begin_change(struct watch_item *item, enum apm2_item_kind kind, struct span resource,
                            struct span holder)
{
    static const char *const names[] = {[APM2_ITEM_HELD] = "held",
                                        [APM2_ITEM_FREE] = "free",
                                        [APM2_ITEM_GRANTED] = "granted",
                                        [APM2_ITEM_RELEASED] = "released",
                                        [APM2_ITEM_EXPIRED] = "expired"};
    json_t *json = json_object();

    begin(item, kind, resource);
    item->shown.holder = keep(holder, item->holder, sizeof(item->holder));
    set_text(json, "change", names[kind]);
    set_text(json, "namespace", item->space);
    set_text(json, "resource", item->shown.resource);
    set_text(json, "holder", item->shown.holder);
    return json;
}

void watch_item_of_holder(struct watch_item *item, const struct holder *holder)
{
    json_t *json =
        begin_change(item, APM2_ITEM_HELD, text_span(holder->resource), text_span(holder->name));

    set_u64(json, "token", item->shown.token = holder->token);
    set_hash(json, "lease_id", &holder->id);
    set_flag(json, "provisional", holder->is_provisional);
    set_flag(json, "ending", holder->is_over);
    set_u64(json, "seq", item->shown.seq = holder->seq);
    set_u64(json, "time_ms", holder->issued_ms);
    end(item, json);
}

void watch_item_of_free(struct watch_item *item, const char *resource)
{
    end(item, begin_change(item, APM2_ITEM_FREE, text_span(resource), span_of(NULL, 0)));
}

void watch_item_of_listed(struct watch_item *item, const char *prefix, size_t n_holders)
{
    begin(item, APM2_ITEM_LISTED, span_of(NULL, 0));
    end(item, json_pack("{s:s, s:s, s:s, s:I}", "change", "listed", "namespace", item->space,
                        "prefix", prefix, "leases", (json_int_t)n_holders));
}

void watch_item_of_change(struct watch_item *item, struct span bytes, uint64_t offset)
{
    static const enum apm2_item_kind kinds[] = {[CHANGE_GRANTED] = APM2_ITEM_GRANTED,
                                                [CHANGE_OFFERED] = APM2_ITEM_GRANTED,
                                                [CHANGE_RELEASED] = APM2_ITEM_RELEASED,
                                                [CHANGE_EXPIRED] = APM2_ITEM_EXPIRED};
    struct wire_stream_change change;
    char former[EVENT_HOLDER_MAX + 1];

    MUST(wire_decode_as(WIRE_stream_change, bytes, &change) == WIRE_OK &&
         change.kind < N_ELEMENTS(kinds));
    bool is_grant = kinds[change.kind] == APM2_ITEM_GRANTED;
    json_t *json = begin_change(item, kinds[change.kind], change.resource,
                                is_grant ? change.holder : span_of(NULL, 0));
    if (is_grant)
        set_u64(json, "token", item->shown.token = offset + change.seq);
    if (change.kind == CHANGE_EXPIRED)
        set_text(json, "former_holder", keep(change.holder, former, sizeof(former)));
    set_hash(json, "lease_id", &change.lease_id);
    set_flag(json, "provisional", change.kind == CHANGE_OFFERED);
    set_u64(json, "seq", item->shown.seq = change.seq);
    set_u64(json, "height", change.height);
    set_u64(json, "time_ms", change.time_ms);
    end(item, json);
}

/* ---- records ---- */

/* The fields of the question `event_get`. */
void watch_item_of_record(struct watch_item *item, struct span bytes)
{
    struct wire_stream_record record;

    MUST(wire_decode_as(WIRE_stream_record, bytes, &record) == WIRE_OK);
    json_t *json = json_object(), *event = event_json_of(record.event);
    bool is_derived = hash_is_zero(&record.bundle);

    begin(item, APM2_ITEM_RECORD, stream_topic_of(record.event).resource);
    set_text(json, "namespace", item->space);
    set_u64(json, "seq", item->shown.seq = record.position);
    set_u64(json, "height", record.height);
    set_u64(json, "index", record.index);
    set_text(json, "kind", is_derived ? "derived" : "event");
    (void)json_object_set(json, "type", json_object_get(event, "type"));
    set_text(json, "outcome", outcome_name((uint8_t)record.code));
    if (record.code != OUTCOME_APPLIED)
        set_text(json, "reason", outcome_text((uint8_t)record.code));
    if (!is_derived) {
        set_hash(json, "bundle", &record.bundle);
        set_u64(json, "position", record.in_bundle);
        (void)json_object_set_new(json, "actor",
                                  json_of_hex(record.actor.b, sizeof(record.actor.b)));
    }
    (void)json_object_set_new(json, "event", event);
    set_u64(json, "time_ms", record.time_ms);
    set_hash(json, "block", &record.block);
    set_flag(json, "replaced", record.is_replaced != 0);
    end(item, json);
}

void watch_item_of_end(struct watch_item *item)
{
    begin(item, APM2_ITEM_END, span_of(NULL, 0));
}
