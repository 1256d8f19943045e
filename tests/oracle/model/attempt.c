/* Keeps the states, compares derived records, and searches the choices that the manual allows. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "tests/oracle/model/attempt.h"

constexpr unsigned ATTEMPTS_MAX = 50000;

/* The path of a depth-first search. */
struct choices {
    uint32_t n_fixed, n_made;
    struct {
        uint32_t taken, n;
    } path[MODEL_ENTRIES_MAX];
};

uint32_t attempt_choose(struct attempt *attempt, uint32_t n)
{
    struct choices *choices = attempt->choices;

    if (n <= 1 || attempt->difference != nullptr)
        return 0;
    const uint32_t i = attempt_grow(&choices->n_made);
    if (i >= choices->n_fixed)
        choices->path[i].taken = 0;
    choices->path[i].n = n;
    return choices->path[i].taken;
}

static bool try_other_choices(struct choices *choices)
{
    uint32_t n = choices->n_made;

    while (n > 0 && ++choices->path[n - 1].taken == choices->path[n - 1].n)
        n--;
    choices->n_fixed = n;
    choices->n_made = 0;
    return n > 0;
}

void attempt_differ(struct attempt *attempt, const char *format, ...)
{
    char text[2048];
    va_list arguments;

    if (attempt->difference != nullptr)
        return;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    attempt->difference = mem_strdup(text);
    attempt->n_agreed = attempt->model->records.n;
}

/* ---- derived records ---- */

struct told_record attempt_peek(const struct attempt *attempt)
{
    struct told_record told = {.type = EVENT_NONE};
    size_t cursor = attempt->cursor;
    struct outcomes_derived derived;
    struct wire_event event;

    if (!outcomes_next(&attempt->outcomes, &cursor, &derived) || derived.after > attempt->n_events)
        return told;
    MUST(wire_decode_as(WIRE_event, derived.event, &event) == WIRE_OK);
    told.type = event_type_of(event.type);
    told.space = model_space(attempt->model, derived.space);
    told.bytes = event.payload;
    MUST(hash_eq(&event.schema, &attempt->model->parameters.schemas[told.type]));
    MUST(event_payload_decode(told.type, event.payload, &told.payload).verdict == PAYLOAD_OK);
    return told;
}

static const char *describe(enum event_type type, struct span payload)
{
    return type == EVENT_NONE ? "nothing"
                              : model_describe(span_of_text(event_info(type)->name), payload);
}

uint64_t attempt_derive(struct attempt *attempt, uint32_t space, enum event_type type,
                        const union event_payload *payload)
{
    static uint8_t memory[EVENT_BYTES_MAX];
    const struct span bytes =
        span_of(memory, event_payload_encode(type, payload, memory, sizeof(memory)));
    const struct told_record told = attempt_peek(attempt);
    const uint64_t seq = attempt->model->spaces.at[space].n_records++;

    if (told.type == type && told.space == space && span_eq(told.bytes, bytes))
        (void)outcomes_next(&attempt->outcomes, &attempt->cursor, &(struct outcomes_derived){0});
    else if (attempt->difference == nullptr)
        attempt_differ(attempt, "after %u events the model derives %s, and the product %s",
                       attempt->n_events, describe(type, bytes), describe(told.type, told.bytes));
    *APPEND(attempt->model->records) = (struct model_record){
        .space = space, .seq = seq, .type = span_of_text(event_info(type)->name)};
    return seq;
}

void attempt_expect_no_record(struct attempt *attempt)
{
    const struct told_record told = attempt_peek(attempt);

    if (told.type != EVENT_NONE && attempt->difference == nullptr)
        attempt_differ(attempt, "after %u events the model derives nothing, and the product %s",
                       attempt->n_events, describe(told.type, told.bytes));
}

/* ---- states ---- */

struct span model_copy(struct span bytes)
{
    uint8_t *copy = mem_new(bytes.size + 1, 1);

    if (bytes.size > 0)
        memcpy(copy, bytes.data, bytes.size);
    return span_of(copy, bytes.size);
}

#define TABLE_BYTES(table) span_of((table).at, (table).n * sizeof(*(table).at))

/* A copy that can be changed, until the next call. */
static struct model thaw(const struct model *state)
{
    struct model model = *state;

    model.records.n = model.changes.n = 0;
#define THAW(name, entry)                                                                          \
    static entry name[MODEL_ENTRIES_MAX];                                                          \
    model.name.at = name;                                                                          \
    if (model.name.n > 0)                                                                          \
        memcpy(name, state->name.at, model.name.n * sizeof(entry));
    MODEL_TABLES(THAW)
    return model;
}

/* Tables that have not changed are shared with the state before. */
static const struct model *freeze(const struct model *model, const struct model *before)
{
    struct model *state = mem_new(1, sizeof(*state));

    *state = *model;
#define FREEZE(name, entry)                                                                        \
    state->name.at = span_eq(TABLE_BYTES(model->name), TABLE_BYTES(before->name))                  \
                         ? before->name.at                                                         \
                         : (void *)(uintptr_t)model_copy(TABLE_BYTES(model->name)).data;
    MODEL_TABLES(FREEZE)
    return state;
}

const struct model *model_new(const struct model_parameters *parameters,
                              const struct model_root *roots, uint32_t n_roots)
{
    const struct model empty = {.parameters = *parameters,
                                .pace_offset = REVISIONS_END / 10,
                                .pace_ms = parameters->created_ms};
    struct model model = thaw(&empty);

    *APPEND(model.spaces) = (struct model_space){.name = span_of_text(NAMESPACE_KERNEL)};
    for (const struct model_root *root = roots; root < roots + n_roots; root++) {
        if (model_space(&model, root->space) == MODEL_NONE)
            *APPEND(model.spaces) = (struct model_space){.name = root->space};
        model_add_actor(&model, &root->owner);
        *APPEND(model.capabilities) =
            (struct model_capability){.space = model_space(&model, root->space),
                                      .parent = MODEL_NONE,
                                      .id = root->id,
                                      .rights = root->rights,
                                      .subject = root->owner,
                                      .granter = root->owner};
    }
    return freeze(&model, &empty);
}

/* The state borrows its names and values from these copies of the events. */
static struct bundle_view *copy_bundles(const struct model_block *block)
{
    struct bundle_view *bundles = mem_new(block->n_bundles + 1, sizeof(*bundles));

    for (uint32_t i = 0; i < block->n_bundles; i++) {
        struct span *events = mem_new(block->bundles[i].events.n, sizeof(*events)), event;
        bundles[i] = block->bundles[i];
        bundles[i].events.items = events;
        for (size_t cursor = 0; blobs_next(&block->bundles[i].events, &cursor, &event);)
            *events++ = model_copy(event);
    }
    return bundles;
}

const struct model *model_apply(const struct model *before, const struct model_block *block,
                                const char **ret_difference)
{
    static struct choices choices;
    struct model_block own = *block;
    struct attempt best = {.difference = nullptr};
    uint32_t n_attempts = 0;

    own.bundles = copy_bundles(block);
    choices.n_fixed = choices.n_made = 0;
    do {
        struct model model = thaw(before);
        struct attempt attempt = {.model = &model, .block = &own, .choices = &choices};
        MUST(outcomes_parse(block->outcomes, &attempt.outcomes));
        model_execute(&attempt);
        if (attempt.difference == nullptr) {
            attempt.difference = block->compare(&model, block->context);
            attempt.n_agreed = UINT32_MAX;
        }
        if (attempt.difference == nullptr)
            return freeze(&model, before);
        if (best.difference == nullptr || attempt.n_agreed > best.n_agreed)
            best = attempt;
    } while (++n_attempts < ATTEMPTS_MAX && try_other_choices(&choices));
    *ret_difference = n_attempts < ATTEMPTS_MAX
                          ? best.difference
                          : mem_printf("%s (not all choices were tried)", best.difference);
    return nullptr;
}
