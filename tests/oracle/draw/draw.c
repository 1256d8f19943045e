/* Names, keys and times for all kinds of events. */
#include <stdarg.h>
#include <stdio.h>

#include "tests/oracle/draw/draw.h"
#include "tests/support/fake_sig.h"

#define KIND_ROW(name, crowd, ...) {draw_##name, crowd, {__VA_ARGS__}},
static const struct drawn_kind kinds[] = {DRAWN_KINDS(KIND_ROW)};

struct flavour flavour_draw(struct rng *rng)
{
    struct flavour flavour = {.seed = rng_next(rng)};

    flavour.theme = rng_below(rng, N_THEMES + 1) % N_THEMES;
    flavour.n_keys = (uint32_t)rng_between(rng, 3, 6);
    flavour.n_names = (uint32_t)rng_between(rng, 2, 10);
    flavour.n_ids = (uint32_t)rng_between(rng, 4, 24);
    flavour.n_types = (uint32_t)rng_between(rng, 1, 3);
    flavour.narrowness = (uint32_t)rng_between(rng, 2, 8);
    flavour.quotas = (uint32_t)rng_between(rng, 1, 4);
    flavour.sessions = (uint32_t)rng_between(rng, 2, 6);
    flavour.oddity = (uint32_t)rng_between(rng, 10, 100);
    flavour.floods_versions = flavour.seed % 6 == 0;
    return flavour;
}

/* Each flavour leaves out some kinds of events and favours others, which takes those deeper. */
const struct drawn_kind *flavour_draw_kind(const struct flavour *flavour, struct rng *rng)
{
    static const uint32_t factors[] = {0, 1, 1, 1, 1, 3};
    const struct drawn_kind *chosen = kinds;
    struct rng taste = {flavour->seed};
    uint32_t total = 0;

    for (const struct drawn_kind *kind = kinds; kind < kinds + N_ELEMENTS(kinds); kind++) {
        const uint32_t weight =
            kind->weights[flavour->theme] * factors[rng_below(&taste, N_ELEMENTS(factors))];
        total += weight;
        if (weight > 0 && rng_below(rng, total) < weight)
            chosen = kind;
    }
    return chosen;
}

void draw_begin(struct draw *draw, uint32_t space)
{
    const bool needs_all_rights = draw_one_in(draw, 2);
    const struct model_capability *held;

    draw->space = space;
    draw->space_name = draw->model->spaces.at[space].name;
    draw->signer = draw_key(draw);
    PICK(held, draw, capabilities, span_of(&it->subject, sizeof(it->subject)),
         it->state == ROW_LIVE && (!needs_all_rights || span_eq(it->rights, span_of_text("*/*"))));
    if (model_is_t0(&held->subject) && !draw_one_in(draw, 3)) /* which can send few types */
        PICK(held, draw, capabilities, it->id, it->state == ROW_LIVE);
    if (!draw_oddity(draw))
        draw->signer = held->subject;
}

bool draw_beats(const struct draw *draw, struct span name, uint64_t *best)
{
    const uint64_t score = fake_digest(draw->seed, name);

    if (score < *best)
        return false;
    *best = score;
    return true;
}

struct span text_of(const char *format, ...)
{
    static char text[EVENT_ENCODED_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    return model_copy(span_of_text(text));
}

struct key key_numbered(uint32_t number)
{
    return (struct key){{0xee, (uint8_t)number}};
}

struct key draw_key(struct draw *draw)
{
    const struct key key = key_numbered(draw_below(draw, draw->flavour->n_keys));

    if (!key_is_zero(&draw->seen_key) && draw_one_in(draw, 2))
        return draw->seen_key;
    return draw_oddity(draw) ? key : model_newest_key(draw->model, &key);
}

void draw_sign_as(struct draw *draw, const struct key *key)
{
    if (!draw_one_in(draw, draw->flavour->joint == JOINT_RIVALS ? 3 : 8) && key != nullptr)
        draw->signer = model_newest_key(draw->model, key);
}

uint64_t draw_duration(struct draw *draw)
{
    const uint32_t most = draw_one_in(draw, 8) ? 2000 : draw_one_in(draw, 2) ? 60 : 8;
    const uint64_t duration_ms = TICK_MS * (1 + draw_below(draw, most));

    return draw_one_in(draw, 10) ? duration_ms - 1 + draw_below(draw, 3) : duration_ms;
}

struct span draw_name(struct draw *draw)
{
    static const char *const names[] = {"a/1", "a/2", "b/1", "a/b/1", "a0",
                                        "a/",  "a~",  "b",   "~1",    "a~~1"};

    return span_of_text(names[draw_below(draw, draw->flavour->n_names)]);
}

struct span draw_prefix(struct draw *draw)
{
    return DRAW_TEXT(draw, "a", "a", "a/", "a/", "a/b/", "b", "a~", "~", "t", "t/");
}

struct span draw_type_prefix(struct draw *draw)
{
    const struct span usual = text_of("t/%u/", draw_below(draw, draw->flavour->n_types));

    return draw_oddity(draw) ? DRAW_TEXT(draw, "t/", "t/0/1", "a/b/", "b") : usual;
}

struct wire_event draw_encode(const struct draw *draw, enum event_type type,
                              const union event_payload *payload)
{
    static uint8_t bytes[EVENT_BYTES_MAX];

    return (struct wire_event){
        .type = span_of_text(event_info(type)->name),
        .schema = draw->model->parameters.schemas[type],
        .payload = span_of(bytes, event_payload_encode(type, payload, bytes, sizeof(bytes)))};
}
