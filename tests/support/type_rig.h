/*
 * type_rig - registrations and steps for a world.
 *
 * JSON is written with single quotes. Every event goes past the door first, and a refusal there has
 * to be the outcome of its execution.
 */
#ifndef APM2_TESTS_TYPE_RIG_H
#define APM2_TESTS_TYPE_RIG_H

#include "common/platform/schema/value_json.h"
#include "common/pure/schema/definition.h"
#include "common/pure/step/step.h"
#include "services/consensus/authority/query/type_query.h"
#include "tests/support/object_rig.h"

#define EXPECT(call, outcome)                                                                      \
    ck_assert_str_eq(outcome_name((uint8_t)(call)), outcome_name(OUTCOME_##outcome))

/* What the door said of the newest event, and the node's note on its outcome. */
static struct {
    enum outcome code;
    char text[400];
    char note[STEP_NOTE_BYTES_MAX];
} door;

/* Valid for the next seven calls. */
static inline struct span canonical(const char *quoted)
{
    static uint8_t memory[8][2 * DEFINITION_BYTES_MAX];
    static char json_text[2 * DEFINITION_BYTES_MAX];
    static unsigned int n_calls;
    uint8_t *out = memory[n_calls++ % N_ELEMENTS(memory)];
    struct error_detail detail;
    struct buf bytes;

    ck_assert_uint_lt(strlen(quoted), sizeof(json_text));
    for (size_t i = 0; i <= strlen(quoted); i += strcspn(quoted + i, "'") + 1) {
        size_t size = strcspn(quoted + i, "'");
        memcpy(json_text + i, quoted + i, size);
        json_text[i + size] = quoted[i + size] != 0 ? '"' : 0;
    }
    json_t *json = json_loads(json_text, 0, nullptr);
    ck_assert_msg(json != nullptr, "not JSON: %.200s", json_text);
    buf_init(&bytes, sizeof(memory[0]));
    ck_assert_int_eq(value_of_json_document(json, &bytes, &detail), APM_OK);
    size_t size = bytes.size;
    memcpy(out, buf_span(&bytes).data, size);
    buf_release(&bytes);
    json_decref(json);
    return span_of(out, size);
}

static inline struct hash digest_of(const char *definition)
{
    return definition_digest(canonical(definition));
}

/* All zero if no type governs the name. */
static inline struct version_view version_for(const struct world *world, const char *name)
{
    const struct version_choice choice = {.space = text("kernel"), .name = text(name)};
    struct version_view version = {.number = 0};

    (void)authority_find_version(world->authority, &choice, &version);
    return version;
}

/* Executes a block of one bundle with one event. */
static inline enum outcome apply_judged(struct world *world)
{
    const struct span event = world->events[0];
    const struct authority_refusal refusal =
        authority_admit(world->authority, &world->bundles[0], world->height + 1);

    door.code = refusal.code;
    ck_assert_int_gt(snprintf(door.text, sizeof(door.text), "%s %s", refusal.field, refusal.reason),
                     0);
    enum outcome outcome = (enum outcome)world_apply(world)->codes.data[0];
    ck_assert_msg(door.code == OUTCOME_APPLIED || door.code == outcome,
                  "the door says %s, and execution %s", outcome_name((uint8_t)door.code),
                  outcome_name((uint8_t)outcome));
    if (!authority_explain(world->authority, text("kernel"), event, outcome, door.note))
        door.note[0] = 0;
    return outcome;
}

static inline void add_registration(struct world *world, const char *prefix, struct span definition,
                                    struct hash replaces)
{
    static uint8_t bytes[EVENT_BYTES_MAX];
    const struct event_head head = {EVENT_SchemaRegistered, schema_digest(EVENT_SchemaRegistered),
                                    world->time_ms, 0};
    const union event_payload payload = {.SchemaRegistered = {text(prefix), definition, replaces}};

    world_raw(world, span_of(bytes, event_encode(&head, &payload, bytes, sizeof(bytes))));
}

/* In place of the version that has exactly this prefix, if there is one. */
static inline enum outcome do_register(struct world *world, unsigned int actor, const char *prefix,
                                       const char *definition)
{
    const struct version_view present = version_for(world, prefix);

    if (world->height == 0)
        (void)world_apply(world); /* it brings the rules */
    (void)world_bundle(world, actor);
    add_registration(world, prefix, canonical(definition),
                     span_eq(present.prefix, text(prefix)) ? present.digest : (struct hash){{0}});
    return apply_judged(world);
}

/* A SchemaDefined in place of the version in force, in a new bundle. `flags` has the rest. */
static inline void add_definition(struct world *world, unsigned int actor, const char *prefix,
                                  const char *definition, struct payload_SchemaDefined flags)
{
    static uint8_t bytes[EVENT_BYTES_MAX];
    const struct event_head head = {EVENT_SchemaDefined, schema_digest(EVENT_SchemaDefined),
                                    world->time_ms, 0};
    const union event_payload payload = {.SchemaDefined = {text(prefix), canonical(definition),
                                                           version_for(world, prefix).digest,
                                                           flags.breaking, flags.proposal}};

    (void)world_bundle(world, actor);
    world_raw(world, span_of(bytes, event_encode(&head, &payload, bytes, sizeof(bytes))));
}

#define DEFINE(world, prefix, definition, ...)                                                     \
    (add_definition(world, 0, prefix, definition,                                                  \
                    (struct payload_SchemaDefined){.replaces = {{0}}, __VA_ARGS__}),               \
     apply_judged(world))

struct step_wish {
    const char *name, *object;
    const char *data;   /* nullptr: none */
    struct hash digest; /* zero: that of the version in force, or an unknown one */
    struct step_envelope with;
};

/* To the newest bundle. */
static inline void add_step(struct world *world, struct step_wish wish)
{
    static uint8_t payload[EVENT_BYTES_MAX], bytes[EVENT_BYTES_MAX];
    struct step_head head = {text(wish.name), wish.digest, world->time_ms, 0};

    if (hash_is_zero(&head.digest))
        head.digest = version_for(world, wish.object).digest;
    head.digest.b[0] |= hash_is_zero(&head.digest);
    wish.with.resource = text(wish.object);
    if (wish.data != nullptr)
        wish.with.data = canonical(wish.data);
    size_t size = step_envelope_encode(&wish.with, payload, sizeof(payload));
    world_raw(world, span_of(bytes, step_event_encode(&head, span_of(payload, size), bytes,
                                                      sizeof(bytes))));
}

static inline enum outcome do_step(struct world *world, unsigned int actor, struct step_wish wish)
{
    (void)world_bundle(world, actor);
    add_step(world, wish);
    return apply_judged(world);
}

#define STEP(world, actor, step, ...)                                                              \
    do_step(world, actor, (struct step_wish){.name = (step), .object = __VA_ARGS__})

/* "none" if there is no such object. Valid until the next call. */
static inline const char *state_of(const struct world *world, const char *name)
{
    static char state[ID_BYTES_MAX + 1];
    const struct object_fact fact = object_of(world, text(name));

    ck_assert_int_gt(snprintf(state, sizeof(state), "%.*s",
                              SCHEMA_NAME(fact.revision != 0 ? fact.typed.state : text("none"))),
                     0);
    return state;
}

/* The types of the newest block's derived records, with a blank after each. */
static inline const char *derived_types(const struct world *world)
{
    static char names[512];
    struct outcomes_derived derived;
    struct outcomes_view view;
    struct wire_event event;
    size_t cursor = 0, size = 0;

    names[0] = 0;
    ck_assert(outcomes_parse(world->executed.outcomes, &view));
    while (outcomes_next(&view, &cursor, &derived) && size + ID_BYTES_MAX + 2 < sizeof(names)) {
        ck_assert_int_eq(wire_decode_as(WIRE_event, derived.event, &event), WIRE_OK);
        size +=
            (size_t)snprintf(names + size, sizeof(names) - size, "%.*s ", SCHEMA_NAME(event.type));
    }
    return names;
}

/* The payload of the newest block's last derived record. */
static inline union event_payload last_derived(const struct world *world)
{
    struct outcomes_derived derived = {.after = 0};
    union event_payload payload;
    struct outcomes_view view;
    struct wire_event event;
    size_t cursor = 0;

    ck_assert(outcomes_parse(world->executed.outcomes, &view));
    while (outcomes_next(&view, &cursor, &derived))
        continue;
    ck_assert_int_eq(wire_decode_as(WIRE_event, derived.event, &event), WIRE_OK);
    ck_assert_int_eq(
        event_payload_decode(event_type_of(event.type), event.payload, &payload).verdict,
        PAYLOAD_OK);
    return payload;
}

static inline void pass_time(struct world *world, uint64_t ms)
{
    world->time_ms += ms;
    (void)world_apply(world);
}

/* `more_states` and `more_steps` end with a comma, or are empty. */
#define ORDER_WITH(cents_max, more_states, more_steps)                                             \
    "{'type':'shop.order','states':{" more_states                                                  \
    "'open':{'lapse':{'after_ms':1000,'to':'stale'}},'paid':{},"                                   \
    "'stale':{'lapse':{'after_ms':5000,'to':'none'}}},'steps':{" more_steps                        \
    "'shop.Placed':{'to':'open','right':'order/place','payload':{'properties':{"                   \
    "'cents':{'type':'integer','minimum':1,'maximum':" #cents_max "}},"                            \
    "'required':['cents'],'additionalProperties':false}},"                                         \
    "'shop.Paid':{'from':'open','to':'paid','right':'order/pay'},"                                 \
    "'shop.Cancelled':{'from':'open','to':'none','right':'order/place','by':'creator'}}}"
#define ORDER ORDER_WITH(100, "", "")
#define CENTS(n) .data = "{'cents':" #n "}"

#endif
