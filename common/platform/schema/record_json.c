#include "common/platform/schema/record_json.h"

#include "common/platform/json/json_field.h"
#include "common/platform/schema/step_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/joint.h"
#include "common/pure/event/outcome.h"
#include "common/pure/ledger/record_party.h"
#include "common/platform/json/party_json.h"

static void set_text(json_t *json, const char *name, struct span text)
{
    json_object_set_new(json, name, json_stringn((const char *)text.data, text.size));
}

static void set_hash(json_t *json, const char *name, const struct hash *hash)
{
    struct hash_text text = hash_to_text(hash);

    json_object_set_new(json, name, json_string(text.text));
}

static void set_key(json_t *json, const char *name, const struct key *key)
{
    json_object_set_new(json, name, json_of_span_hex(span_of(key->b, sizeof(key->b))));
}

static void set_outcome(json_t *json, uint8_t code)
{
    json_object_set_new(json, "outcome", json_string(outcome_name(code)));
    if (code != OUTCOME_APPLIED)
        json_object_set_new(json, "reason", json_string(outcome_text(code)));
}

static void set_party(json_t *json, const struct looked_up *at, const struct record *record,
                      const struct attribution *attribution)
{
    struct key signers[PARTY_SIGNERS_MAX];
    const struct party party = record_party(record, attribution, signers);

    if (attribution->is_act_of_t0)
        json_object_set_new(json, "acts_for", json_string(JOINT_ROOT_TEXT));
    if (attribution->party_named.size > 0)
        set_key(json, "issuer", &party.key);
    if (attribution->party_named.size > 0 && joint_name_is_set(&party.member))
        set_text(json, "member", joint_name_span(&party.member));
    if (at->tells_parties && party_is_set(&party))
        json_object_set_new(json, "party", party_json(&party));
}

/* ---- a bundle ---- */

static json_t *events_json(const struct looked_up *at, const struct bundle_view *bundle)
{
    struct attributing attributing = {.of_acts.is_act_of_t0 = false};
    struct records records = at->records;
    json_t *list = json_array();
    struct record record;

    while (records_next(&records, &record)) {
        if (record.bundle != bundle)
            continue;
        json_t *json = step_or_event_json(record.event);
        if (json == nullptr)
            json = json_object();
        set_outcome(json, record.code);
        const struct attribution attribution = attribution_next(&attributing, &records, &record);
        set_party(json, at, &record, &attribution);
        json_array_append_new(list, json);
    }
    return list;
}

json_t *record_json_of_bundle(const struct looked_up *at, uint64_t index, const char *state)
{
    const struct bundle_view *bundle = &at->block.bundles[index];
    json_t *json = json_object();

    set_hash(json, "bundle", &bundle->id);
    json_object_set_new(json, "state", json_string(state));
    set_text(json, "namespace", bundle->body.space);
    json_set_u64(json, "height", at->block.height);
    json_set_u64(json, "index", index);
    json_set_u64(json, "time_ms", at->time_ms);
    set_hash(json, "block", &at->id);
    set_key(json, "actor", &bundle->body.actor);
    json_set_u64(json, "nonce", bundle->body.nonce);
    json_set_u64(json, "expiry_height", bundle->body.expiry_height);
    json_object_set_new(json, "events", events_json(at, bundle));
    return json;
}

/* ---- a record ---- */

json_t *record_json(const struct looked_up *at, uint64_t seq, const struct record *record)
{
    json_t *json = json_object();
    json_t *event = step_or_event_json(record->event);

    set_text(json, "namespace", record->space);
    json_set_u64(json, "seq", seq);
    json_set_u64(json, "height", at->block.height);
    json_set_u64(json, "index", record->index);
    json_object_set_new(json, "kind", json_string(record->bundle == nullptr ? "derived" : "event"));
    json_object_set(json, "type", json_object_get(event, "type"));
    set_outcome(json, record->code);
    if (record->bundle != nullptr) {
        set_hash(json, "bundle", &record->bundle->id);
        json_set_u64(json, "position", record->position);
        set_key(json, "actor", &record->bundle->body.actor);
    }
    const struct attribution attribution = attribution_find(&at->records, record);
    set_party(json, at, record, &attribution);
    json_object_set_new(json, "event", event);
    json_set_u64(json, "time_ms", at->time_ms);
    set_hash(json, "block", &at->id);
    return json;
}
