#include "services/cli/cluster/observed_state.h"

#include <stdlib.h>

#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/feed/feed.h"

#define CAPACITY_MIN 1024u

/* A record as its author signed it. */
struct kept {
    size_t size;
    uint8_t bytes[];
};

/* ---- reading ---- */

static void settle(struct observed_state *state)
{
    if (state->reading == OBSERVED_CLAIMS) {
        fold_sort(state->versions, state->n);
        return;
    }
    uint32_t n = fold_settle(state->versions, state->n);
    for (uint32_t i = n; i < state->n; i++)
        free(state->versions[i].record);
    state->n = n;
}

static void make_room(struct observed_state *state)
{
    if (state->n < state->capacity)
        return;
    if (state->reading == OBSERVED_STATE)
        settle(state);
    if (state->capacity > 0 && state->n <= state->capacity / 2)
        return;
    state->capacity = state->capacity == 0 ? CAPACITY_MIN : 2 * state->capacity;
    state->versions = mem_resize(state->versions, state->capacity * sizeof(*state->versions));
}

/* A claim that is held is kept, because it links the ones before it and after it. */
static bool read_version(enum observed_reading reading, const struct observation_record *observed,
                         struct span bytes, struct fold_version *ret_version)
{
    bool is_held = observed->held != FEED_NOT_HELD;

    if (reading == OBSERVED_STATE)
        return !is_held && fold_version_of(&observed->record, bytes, ret_version);
    if (!fold_claim_of(&observed->record, bytes, ret_version))
        return false;
    ret_version->is_held = is_held;
    return true;
}

static void take(void *context, const struct observation_record *observed, struct span bytes)
{
    struct observed_state *state = context;
    struct fold_version version;

    state->n_records++;
    if (!read_version(state->reading, observed, bytes, &version)) {
        state->n_held++;
        return;
    }
    struct kept *kept = mem_new(1, sizeof(*kept) + bytes.size);
    kept->size = bytes.size;
    memcpy(kept->bytes, bytes.data, bytes.size);
    version.record = kept;
    make_room(state);
    state->versions[state->n++] = version;
}

enum apm_err observed_state_read(const struct invocation *invocation,
                                 struct wire_observe_list *list, enum observed_reading reading,
                                 struct observed_state *ret_state, struct command_error *ret_error)
{
    const struct observation_visitor visitor = {.context = ret_state, .visit = take};

    *ret_state = (struct observed_state){.reading = reading};
    enum apm_err err = observation_each(invocation, list, &visitor, ret_error);
    settle(ret_state);
    return err;
}

void observed_state_release(struct observed_state *state)
{
    for (uint32_t i = 0; i < state->n; i++)
        free(state->versions[i].record);
    free(state->versions);
    *state = (struct observed_state){.n = 0};
}

/* ---- as JSON ---- */

static struct wire_feed_record record_of(const struct fold_version *version)
{
    const struct kept *kept = version->record;
    struct wire_feed_record record;

    MUST(wire_decode_as(WIRE_feed_record, span_of(kept->bytes, kept->size), &record) == WIRE_OK);
    return record;
}

static json_t *text_json(struct span text)
{
    return json_stringn((const char *)text.data, text.size);
}

static json_t *payload_json(const struct fold_version *version)
{
    json_t *payload = json_of_msgpack(record_of(version).payload);

    return payload != NULL ? payload : json_null();
}

static json_t *value_json(const struct fold_version *versions, const struct fold_value *value)
{
    json_t *all = NULL;

    switch (versions[0].rule) {
    case FOLD_LWW:
    case FOLD_ONCE:
        return payload_json(&versions[value->winner]);
    case FOLD_COUNTER:
        return json_integer((json_int_t)value->total);
    case FOLD_SET:
    case FOLD_RULES_N:
        break;
    }
    all = json_array();
    for (uint32_t i = 0; i < value->n; i++)
        json_array_append_new(all, payload_json(&versions[i]));
    return all;
}

/* What was said beside the value that counts. */
static json_t *defects_json(const struct fold_version *versions, const struct fold_value *value)
{
    json_t *defects = json_array();

    for (uint32_t i = 0; value->n_defects > 0 && i < value->n; i++) {
        const struct wire_feed_record record = record_of(&versions[i]);
        if (i != value->winner)
            json_array_append_new(defects,
                                  json_pack("{s:o, s:o, s:I}", "value", payload_json(&versions[i]),
                                            "author", text_json(record.author), "time_ms",
                                            (json_int_t)feed_hlc_ms(record.hlc)));
    }
    return defects;
}

json_t *observed_state_json(const struct observed_state *state)
{
    json_t *all = json_array();

    for (uint32_t at = 0; at < state->n;) {
        const struct fold_version *versions = state->versions + at;
        const struct fold_value value = fold_value_of(versions, state->n - at);
        const struct wire_feed_record record = record_of(&versions[value.winner]);
        json_array_append_new(
            all, json_pack("{s:o, s:o, s:o, s:s, s:o, s:o, s:I, s:o}", "namespace",
                           text_json(record.space), "kind", text_json(record.kind), "id",
                           text_json(record.key), "rule", fold_rule_name(versions[0].rule), "value",
                           value_json(versions, &value), "author", text_json(record.author),
                           "time_ms", (json_int_t)feed_hlc_ms(record.hlc), "defects",
                           defects_json(versions, &value)));
        at += value.n;
    }
    return all;
}

/* ---- conflicts ---- */

static int by_age(const void *a, const void *b)
{
    return fold_age_cmp(a, b);
}

/* Of claims in the order of their age. A value for good loses when it is said, another one when the
 * next is said. */
static uint64_t lost_at_ms(const struct fold_version *claims, uint32_t n, uint32_t i)
{
    bool is_passed = claims[i].rule == FOLD_LWW && i + 1 < n && claims[i + 1].hlc > claims[i].hlc;

    return feed_hlc_ms(claims[is_passed ? i + 1 : i].hlc);
}

static json_t *side_json(const struct fold_version *side)
{
    return json_pack("{s:o, s:I, s:o, s:b}", "author", text_json(record_of(side).author), "time_ms",
                     (json_int_t)feed_hlc_ms(side->hlc), "value", payload_json(side), "won",
                     !side->is_lost);
}

/* Appends nothing if the winner is the only side. */
static void add_conflict(json_t *all, struct fold_version *claims,
                         const struct fold_conflict *conflict, uint64_t since_ms)
{
    const struct fold_version winner = claims[conflict->winner];
    const struct wire_feed_record record = record_of(&winner);
    json_t *sides = json_array();

    qsort(claims, conflict->n, sizeof(*claims), by_age);
    for (uint32_t i = 0; i < conflict->n; i++)
        if (claims[i].record == winner.record ||
            (claims[i].is_lost && lost_at_ms(claims, conflict->n, i) >= since_ms))
            json_array_append_new(sides, side_json(&claims[i]));
    if (json_array_size(sides) > 1)
        json_array_append_new(all, json_pack("{s:o, s:o, s:o, s:s, s:O}", "namespace",
                                             text_json(record.space), "kind",
                                             text_json(record.kind), "id", text_json(record.key),
                                             "rule", fold_rule_name(winner.rule), "sides", sides));
    json_decref(sides);
}

json_t *observed_conflicts_json(const struct observed_state *state, uint64_t since_ms)
{
    json_t *all = json_array();

    for (uint32_t at = 0; at < state->n;) {
        const struct fold_conflict conflict = fold_conflict_of(state->versions + at, state->n - at);
        if (conflict.n_conflicts > 0 && conflict.winner < conflict.n)
            add_conflict(all, state->versions + at, &conflict, since_ms);
        at += conflict.n;
    }
    return all;
}
