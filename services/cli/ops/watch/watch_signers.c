#include "services/cli/ops/watch/watch_signers.h"

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/clock.h"
#include "common/platform/schema/step_json.h"
#include "common/pure/stream/eras.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/libapm2/apm2_objects.h"

/* A watch may run for months, and its filter may hide the events that change names. */
constexpr unsigned NAMES_AGE_MAX_MS = 10000;

/* Has the names read again if they may be too old for this item. */
static struct key_namer *namer_for(struct watch_signers *signers, const json_t *item)
{
    const char *type = json_text(item, "type");
    const bool renames = strcmp(type, "KeyNamed") == 0 || strcmp(type, "KeyRotated") == 0;
    const uint64_t now_ms = clock_wall_ms();
    const bool is_recent = json_u64(item, "time_ms") + NAMES_AGE_MAX_MS > signers->named_ms;

    if (is_recent && (renames || now_ms - signers->named_ms > NAMES_AGE_MAX_MS)) {
        key_namer_release(&signers->namer);
        signers->named_ms = now_ms;
    }
    signers->namer.target = signers->target;
    return &signers->namer;
}

char *watch_signers_name(struct watch_signers *signers, const struct apm2_item *item)
{
    json_t *json = json_loads(item->json, JSON_ALLOW_NUL, nullptr);
    struct key_namer *namer = namer_for(signers, json);
    const size_t n_members = json_object_size(json);

    key_namer_add_to_record(namer, json);
    (void)key_namer_add(namer, json, "issuer");
    if (signers->names_party)
        key_namer_add_party(namer, json);
    char *text = json_object_size(json) > n_members ? json_show(json, JSON_COMPACT) : nullptr;
    json_decref(json);
    return text;
}

static bool begin(struct watch_signers *signers, const struct apm2_item *change)
{
    const char *prefix = signers->prefix;
    char from[24];
    const struct apm2_watch_options options = {.size = sizeof(options),
                                               .space = signers->target->space,
                                               .resource = prefix == nullptr ? change->object->name
                                                                             : nullptr,
                                               .prefix = prefix,
                                               .from = from,
                                               .lag_max_ms = APM2_FOREVER,
                                               .is_stale = signers->target->is_stale};

    (void)snprintf(from, sizeof(from), ERAS_NUMBER_PREFIX "%llu", (unsigned long long)change->seq);
    return apm2_watch_records(signers->session, &options, &signers->records, nullptr);
}

/* Borrowed. nullptr: it did not come in time, or the watch has failed. */
static json_t *record_of(struct watch_signers *signers, const struct apm2_item *change)
{
    const struct apm2_item *item = nullptr;

    if (signers->record != nullptr && json_u64(signers->record, "seq") == change->seq)
        return signers->record; /* the changes of a transaction share it */
    json_decref(signers->record);
    signers->record = nullptr;
    if (signers->records == nullptr && !signers->has_failed)
        signers->has_failed = !begin(signers, change);
    while (!signers->has_failed) {
        signers->has_failed =
            !apm2_watch_next(signers->records, signers->timeout_ms, &item, nullptr) ||
            item == nullptr;
        if (signers->has_failed)
            tell_warning("note: the signers of the following changes could not be read");
        else if (item->seq == change->seq)
            return signers->record = json_loads(item->json, JSON_ALLOW_NUL, nullptr);
    }
    return nullptr;
}

char *watch_signers_add(struct watch_signers *signers, const struct apm2_item *change)
{
    json_t *json = json_loads(change->json, JSON_ALLOW_NUL, nullptr);
    json_t *record = change->kind == APM2_ITEM_PUT || change->kind == APM2_ITEM_DELETED
                         ? record_of(signers, change)
                         : nullptr;

    if (record != nullptr && step_json_is_step(record))
        (void)json_object_set(json, "step", json_object_get(record, "type"));
    (void)json_object_set(
        json, "vote",
        json_object_get(json_object_get(json_object_get(record, "event"), "payload"), "vote"));
    (void)json_object_set(json, "signer", json_object_get(record, "actor"));
    struct key_namer *namer = namer_for(signers, json);
    (void)key_namer_add(namer, json, "signer");
    key_namer_add_party(namer, record);
    (void)json_object_set(json, "party", json_object_get(record, "party"));
    char *text = json_show(json, JSON_COMPACT);
    json_decref(json);
    return text;
}

void watch_signers_release(struct watch_signers *signers)
{
    apm2_watch_close(&signers->records);
    json_decref(signers->record);
    key_namer_release(&signers->namer);
}
