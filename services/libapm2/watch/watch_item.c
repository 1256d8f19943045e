#include "services/libapm2/watch/watch_item.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/schema/step_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/pure/stream/stream_party.h"
#include "services/libapm2/confirm/object_copy.h"
#include "common/platform/json/json_show.h"
#include "common/platform/json/party_json.h"

/* An event or a value is the only part without a small bound, and fits even if escaped. */
#define JSON_LINE_BYTES_MAX (16u * MIB)

void watch_item_release(struct watch_item *item)
{
    buf_release(&item->json);
    free(item->object);
    item->object = nullptr;
}

/* ---- members of the object: written directly, because a busy watch makes many ---- */

static struct buf *put_name(struct watch_item *item, const char *name)
{
    (void)buf_text(&item->json, item->json.size == 0 ? "{\"" : ",\"");
    (void)buf_text(&item->json, name);
    (void)buf_text(&item->json, "\":");
    return &item->json;
}

static void put_text(struct watch_item *item, const char *name, const char *text)
{
    struct buf *json = put_name(item, name);

    (void)(text != nullptr ? buf_json_string(json, span_of_text(text)) : buf_text(json, "null"));
}

static void put_u64(struct watch_item *item, const char *name, uint64_t value)
{
    (void)buf_printf(put_name(item, name), "%llu", (unsigned long long)value);
}

static void put_hex(struct watch_item *item, const char *name, const uint8_t bytes[APM2_HASH_BYTES])
{
    char hex[2 * APM2_HASH_BYTES + 1];

    hex_encode(bytes, APM2_HASH_BYTES, hex);
    (void)buf_printf(put_name(item, name), "\"%s\"", hex);
}

static void put_hash(struct watch_item *item, const char *name, const struct hash *hash)
{
    if (!hash_is_zero(hash))
        put_hex(item, name, hash->b);
}

static void put_flag(struct watch_item *item, const char *name, bool is_set)
{
    if (is_set)
        (void)buf_text(put_name(item, name), "true");
}

/* nullptr is left out. */
static void put_json(struct watch_item *item, const char *name, const json_t *value)
{
    char *text = json_show(value, JSON_COMPACT);

    if (text != nullptr)
        (void)buf_text(put_name(item, name), text);
    free(text);
}

static void put_party(struct watch_item *item, const struct party *party)
{
    json_t *json = party_json(party);

    put_json(item, "party", json);
    json_decref(json);
}

/* The manual shows these fields beside the party. */
static void put_issuer(struct watch_item *item, const struct party *party)
{
    if (party_is_t0(party))
        put_text(item, "acts_for", JOINT_ROOT_TEXT);
    else if (!key_is_zero(&party->key))
        put_hex(item, "issuer", party->key.b);
    if (joint_name_is_set(&party->member))
        put_text(item, "member", party->member.text);
}

/* nullptr for an empty text. Only a node that is trusted alone could send control characters. */
static const char *keep(struct span text, char *out, size_t capacity)
{
    if (text.size == 0)
        return nullptr;
    (void)snprintf(out, capacity, "%.*s", (int)text.size, (const char *)text.data);
    make_printable(out);
    return out;
}

static void begin(struct watch_item *item, enum apm2_item_kind kind, struct span resource)
{
    watch_item_release(item);
    buf_init(&item->json, JSON_LINE_BYTES_MAX);
    item->shown = (struct apm2_item){
        .kind = kind,
        .resource = keep(resource, item->resource, sizeof(item->resource)),
        .cursor = item->cursor.text,
    };
}

static void end(struct watch_item *item)
{
    put_text(item, "cursor", item->cursor.text);
    MUST(buf_text(put_name(item, "confirmed"), item->is_confirmed ? "true}" : "false}"));
    item->shown.json = buf_str(&item->json);
}

/* ---- holders and their changes ---- */

/* `holder` is the resource's holder after the item: a reader needs no more than these fields. */
static void begin_change(struct watch_item *item, enum apm2_item_kind kind, struct span resource,
                         struct span holder)
{
    static const char *const names[] = {[APM2_ITEM_HELD] = "held",
                                        [APM2_ITEM_FREE] = "free",
                                        [APM2_ITEM_GRANTED] = "granted",
                                        [APM2_ITEM_RELEASED] = "released",
                                        [APM2_ITEM_EXPIRED] = "expired"};

    begin(item, kind, resource);
    item->shown.holder = keep(holder, item->holder, sizeof(item->holder));
    put_text(item, "change", names[kind]);
    put_text(item, "namespace", item->space);
    put_text(item, "resource", item->shown.resource);
    put_text(item, "holder", item->shown.holder);
}

void watch_item_of_holder(struct watch_item *item, const struct holder *holder)
{
    begin_change(item, APM2_ITEM_HELD, span_of_text(holder->resource), span_of_text(holder->name));
    put_u64(item, "token", item->shown.token = holder->token);
    put_hash(item, "lease_id", &holder->id);
    const struct party party = {.key = holder->issuer, .member = holder->member};
    put_issuer(item, &party);
    put_party(item, &party);
    put_flag(item, "provisional", holder->is_provisional);
    put_flag(item, "ending", holder->is_over);
    put_u64(item, "seq", item->shown.seq = holder->seq);
    put_u64(item, "time_ms", holder->issued_ms);
    end(item);
}

void watch_item_of_free(struct watch_item *item, const char *resource)
{
    begin_change(item, APM2_ITEM_FREE, span_of_text(resource), span_of(nullptr, 0));
    end(item);
}

void watch_item_of_listed(struct watch_item *item, const char *prefix, size_t n_holders)
{
    begin(item, APM2_ITEM_LISTED, span_of(nullptr, 0));
    put_text(item, "change", "listed");
    put_text(item, "namespace", item->space);
    put_text(item, "prefix", prefix);
    put_u64(item, "leases", n_holders);
    end(item);
}

void watch_item_of_change(struct watch_item *item, struct span bytes, uint64_t offset)
{
    static const enum apm2_item_kind kinds[] = {[CHANGE_GRANTED] = APM2_ITEM_GRANTED,
                                                [CHANGE_OFFERED] = APM2_ITEM_GRANTED,
                                                [CHANGE_RELEASED] = APM2_ITEM_RELEASED,
                                                [CHANGE_EXPIRED] = APM2_ITEM_EXPIRED};
    struct wire_stream_change change;
    struct party party;
    char former[EVENT_HOLDER_MAX + 1];

    MUST(wire_decode_as(WIRE_stream_change, stream_party_split(bytes, &party), &change) ==
             WIRE_OK &&
         change.kind < N_ELEMENTS(kinds));
    bool is_grant = kinds[change.kind] == APM2_ITEM_GRANTED;
    begin_change(item, kinds[change.kind], change.resource,
                 is_grant ? change.holder : span_of(nullptr, 0));
    if (is_grant)
        put_u64(item, "token", item->shown.token = offset + change.seq);
    if (change.kind == CHANGE_EXPIRED)
        put_text(item, "former_holder", keep(change.holder, former, sizeof(former)));
    put_hash(item, "lease_id", &change.lease_id);
    put_issuer(item, &party);
    put_party(item, &party);
    put_flag(item, "provisional", change.kind == CHANGE_OFFERED);
    put_u64(item, "seq", item->shown.seq = change.seq);
    put_u64(item, "height", change.height);
    put_u64(item, "time_ms", change.time_ms);
    end(item);
}

/* ---- objects and their changes ---- */

static void put_object(struct watch_item *item, const char *change,
                       const struct apm2_object *object)
{
    item->shown.object = object;
    item->shown.revision = object->revision;
    put_text(item, "change", change);
    put_text(item, "namespace", item->space);
    (void)buf_char(&item->json, ',');
    object_json_members(object, &item->json);
}

void watch_item_of_object(struct watch_item *item, const struct apm2_object *object)
{
    begin(item, APM2_ITEM_OBJECT, span_of_text(object->name));
    put_object(item, "present", object);
    end(item);
}

void watch_item_of_objects_end(struct watch_item *item, const struct apm2_objects *objects,
                               const char *name, bool is_prefix)
{
    begin(item, is_prefix ? APM2_ITEM_LISTED : APM2_ITEM_FREE, span_of_text(is_prefix ? "" : name));
    put_text(item, "change", is_prefix ? "listed" : "absent");
    put_text(item, "namespace", item->space);
    put_text(item, is_prefix ? "prefix" : "name", name);
    if (is_prefix)
        put_u64(item, "objects", objects->n);
    put_u64(item, "revision", item->shown.revision = objects->revision);
    end(item);
}

void watch_item_of_object_change(struct watch_item *item, const struct stream_item *of, uint32_t i)
{
    static const struct {
        enum apm2_item_kind kind;
        const char *name;
    } kinds[] = {[OBJECT_WAS_PUT] = {APM2_ITEM_PUT, "put"},
                 [OBJECT_WAS_DELETED] = {APM2_ITEM_DELETED, "deleted"},
                 [OBJECT_HAS_EXPIRED] = {APM2_ITEM_EXPIRED, "expired"}};
    const struct object_change *change = &of->changes.list[i];

    MUST(change->kind >= OBJECT_WAS_PUT && change->kind < N_ELEMENTS(kinds));
    begin(item, kinds[change->kind].kind, change->fact.name);
    item->object = object_copy(&change->fact);
    item->shown.object = item->object;
    item->shown.revision = change->fact.revision;
    item->shown.n_following = of->changes.n - i - 1;
    item->shown.complete_at = of->complete_at;
    if (item->is_bare)
        return;
    put_object(item, kinds[change->kind].name, item->object);
    if (of->complete_at > change->fact.revision)
        put_u64(item, "complete_at", of->complete_at);
    put_party(item, &of->party);
    put_u64(item, "following", item->shown.n_following);
    put_u64(item, "seq", item->shown.seq = of->record.position);
    put_u64(item, "height", of->record.height);
    put_u64(item, "time_ms", of->record.time_ms);
    end(item);
}

/* ---- records ---- */

/* As record_json.h has it. The approval that opens the acts of T0 is not one of them. */
static void put_party_of_record(struct watch_item *item, const struct wire_stream_record *record,
                                struct party party)
{
    UNCLEARED struct key signers[PARTY_SIGNERS_MAX];

    if (party_is_t0(&party)
            ? record->in_bundle > 0
            : party_is_set(&party) && stream_topic_of(record->event).type == EVENT_LeaseIssued)
        put_issuer(item, &party);
    if (!party_is_set(&party) && record->code == OUTCOME_APPLIED)
        party = party_of_approvals(record->event, signers);
    put_party(item, &party);
}

/* The fields of the question `event_get`. */
void watch_item_of_record(struct watch_item *item, struct span bytes)
{
    struct wire_stream_record record;
    struct party party;

    MUST(wire_decode_as(WIRE_stream_record, stream_party_split(bytes, &party), &record) == WIRE_OK);
    json_t *event = step_or_event_json(record.event);
    bool is_derived = hash_is_zero(&record.bundle);

    begin(item, APM2_ITEM_RECORD, stream_topic_of(record.event).resource);
    put_text(item, "namespace", item->space);
    put_u64(item, "seq", item->shown.seq = record.position);
    put_u64(item, "height", record.height);
    put_u64(item, "index", record.index);
    put_text(item, "kind", is_derived ? "derived" : "event");
    put_json(item, "type", json_object_get(event, "type"));
    put_text(item, "outcome", outcome_name((uint8_t)record.code));
    if (record.code != OUTCOME_APPLIED)
        put_text(item, "reason", outcome_text((uint8_t)record.code));
    if (!is_derived) {
        put_hash(item, "bundle", &record.bundle);
        put_u64(item, "position", record.in_bundle);
        put_hex(item, "actor", record.actor.b);
    }
    put_party_of_record(item, &record, party);
    put_json(item, "event", event);
    json_decref(event);
    put_u64(item, "time_ms", record.time_ms);
    put_hash(item, "block", &record.block);
    put_flag(item, "replaced", record.is_replaced != 0);
    end(item);
}

void watch_item_of_end(struct watch_item *item)
{
    begin(item, APM2_ITEM_END, span_of(nullptr, 0));
}
