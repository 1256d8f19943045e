#include "common/platform/service/observation_json.h"

#include "common/platform/json/msgpack_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/feed/feed.h"

static json_t *text_of(struct span text)
{
    return json_stringn((const char *)text.data, text.size);
}

static json_t *hash_json(const struct hash *hash)
{
    return json_string(hash_to_text(hash).text);
}

json_t *observation_to_json(const struct observation_record *observed)
{
    static const char *const held[] = {"no", "schema", "clock"};
    const struct wire_feed_record *record = &observed->record;
    json_t *payload = json_of_msgpack(record->payload);
    uint64_t is_held = observed->held < N_ELEMENTS(held) ? observed->held : 0;

    return json_pack("{s:I, s:o, s:I, s:o, s:o, s:o, s:o, s:I, s:s, s:o}", "cursor",
                     (json_int_t)observed->cursor, "feed", hash_json(&observed->feed), "seq",
                     (json_int_t)record->seq, "namespace", text_of(record->space), "author",
                     text_of(record->author), "kind", text_of(record->kind), "id",
                     text_of(record->key), "time_ms", (json_int_t)feed_hlc_ms(record->hlc), "held",
                     held[is_held], "payload", payload != nullptr ? payload : json_null());
}
