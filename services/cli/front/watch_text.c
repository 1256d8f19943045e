#include "services/cli/front/watch_text.h"

#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/party_json.h"
#include "common/platform/os/date.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/one_line.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/value_text.h"

static struct date_text time_of(const json_t *json)
{
    return date_in_seconds(json_u64(json, "time_ms"));
}

static char *record_text(const struct apm2_item *item, const json_t *json)
{
    const json_t *fields = json_object_get(json_object_get(json, "event"), "payload");
    const json_t *name = json_object_get(json, "subject_name");
    char *payload = json_show(fields, JSON_COMPACT);
    char *text = mem_printf(
        "%llu %s %s %s %s%s%s%s", (unsigned long long)item->seq, time_of(json).text,
        json_text(json, "type"), json_text(json, "outcome"), payload != nullptr ? payload : "-",
        name != nullptr ? " for a key" : "", key_label_suffix(json, "subject", nullptr).text,
        json_flag(json, "replaced") ? " (it ended before the grant above)" : "");

    free(payload);
    return text;
}

static char *holder_text(const struct apm2_item *item, const json_t *json)
{
    bool is_new = item->kind == APM2_ITEM_GRANTED;

    return mem_printf("%s %s %s, token %llu, %s %s%s", item->resource,
                      is_new ? "granted to" : "held by", item->holder,
                      (unsigned long long)item->token, is_new ? "at" : "since", time_of(json).text,
                      json_flag(json, "ending") ? " (ending)" : "");
}

/* ", shop.Paid by bolt: Ann (3fa94c0e71b2)", or "". Free it. */
static char *signer_text(const json_t *json)
{
    const char *step = json_text(json, "step"), *vote = json_text(json, "vote");
    const json_t *party = json_object_get(json, "party");
    struct buf who;

    if (json_object_get(json, "signer") == nullptr)
        return mem_strdup("");
    buf_init(&who, PARTY_TEXT_BYTES_MAX);
    if (party != nullptr && json_object_get(party, "key") == nullptr)
        party_say(party, &who);
    else
        (void)buf_text(&who, key_label(json, "signer", party, 12).text);
    char *text = mem_printf(", %s%s%s%sby %s", step, step[0] != 0 ? " " : "", vote,
                            vote[0] != 0 ? " " : "", buf_str(&who));
    buf_release(&who);
    return text;
}

static char *object_text(const struct apm2_item *item, const json_t *json)
{
    const struct apm2_object *object = item->object;
    bool is_change = item->kind != APM2_ITEM_OBJECT;
    char *value = object->value != nullptr ? value_text(json) : nullptr;
    char *signer = signer_text(json);
    char *text = mem_printf(
        "%s %s, revision %llu%s%s%s%s%s%s%s%s%s", object->name, json_text(json, "change"),
        (unsigned long long)object->revision, is_change ? ", at " : "",
        is_change ? time_of(json).text : "", signer, object->state != nullptr ? ", state " : "",
        object->state != nullptr ? object->state : "", object->lease != nullptr ? ", lease " : "",
        object->lease != nullptr ? object->lease : "", value != nullptr ? ": " : "",
        value != nullptr ? value : "");

    free(value);
    free(signer);
    return text;
}

static char *text_of(const struct apm2_item *item, const json_t *json)
{
    bool is_of_objects = json_object_get(json, "revision") != nullptr;

    switch (item->kind) {
    case APM2_ITEM_HELD:
    case APM2_ITEM_GRANTED:
        return holder_text(item, json);
    case APM2_ITEM_FREE:
        return mem_printf("%s %s", item->resource, json_text(json, "change"));
    case APM2_ITEM_LISTED:
        return mem_printf("(%llu %s now; changes follow)",
                          (unsigned long long)json_u64(json, is_of_objects ? "objects" : "leases"),
                          is_of_objects ? "objects" : "held");
    case APM2_ITEM_RELEASED:
        return mem_printf("%s free, released at %s", item->resource, time_of(json).text);
    case APM2_ITEM_EXPIRED:
        return is_of_objects
                   ? object_text(item, json)
                   : mem_printf("%s free, expired at %s", item->resource, time_of(json).text);
    case APM2_ITEM_OBJECT:
    case APM2_ITEM_PUT:
    case APM2_ITEM_DELETED:
        return object_text(item, json);
    case APM2_ITEM_RECORD:
    case APM2_ITEM_END:
        break;
    }
    return record_text(item, json);
}

/* A holder is a label that anybody can choose, so a grant always names its member. Free it. */
static char *short_party_text(const json_t *json)
{
    const char *member = json_text(json, "member");

    if (json_object_get(json, "acts_for") != nullptr)
        return mem_strdup(", by T0");
    return mem_printf("%s%s", member[0] != 0 ? ", member " : "", member);
}

/* A member may have chosen the key's name, so the whole key and its member come first. Free it. */
static char *party_text(const json_t *json, bool shows_party)
{
    const char *field = json_object_get(json, "issuer") != nullptr ? "issuer" : "actor";
    const json_t *party = json_object_get(json, "party");
    const bool has_key = json_object_get(party, "key") != nullptr;
    struct buf text;

    if (!shows_party || party == nullptr || json_object_get(json, "signer") != nullptr)
        return short_party_text(json);
    const struct key_label name = key_label_suffix(json, field, has_key ? party : nullptr);
    json_t *shown = json_deep_copy(party);
    if (name.text[0] != 0) /* a login's name has its subject */
        (void)json_object_del(shown, "login");
    buf_init(&text, PARTY_TEXT_BYTES_MAX + 2 * sizeof(name));
    (void)buf_text(&text, has_key ? ", " : ", by ");
    party_say(shown, &text);
    if (!has_key && json_object_get(json, "actor") != nullptr)
        (void)buf_printf(&text, ", delivered by key %s", json_text(json, "actor"));
    char *whole = mem_printf("%s%s", buf_str(&text), name.text);
    buf_release(&text);
    json_decref(shown);
    return whole;
}

char *watch_text(const struct apm2_item *item, bool shows_party)
{
    json_t *json = json_loads(item->json, JSON_ALLOW_NUL, nullptr);
    char *what = text_of(item, json), *who = party_text(json, shows_party);
    char *text = mem_printf("%s%s", what, who);

    free(what);
    free(who);
    json_decref(json);
    one_line_mask(text, false); /* the type of a rejected event is anybody's text */
    return text;
}
