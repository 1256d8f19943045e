/* What a compiled definition tells. */
#include "common/pure/schema/definition.h"

#include <stdio.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/schema/compiled.h"

#define NONE_NAME "none"

size_t definition_size(const struct definition *definition)
{
    return definition->size;
}

struct span definition_bytes(const struct definition *definition)
{
    return span_of(compiled_at(definition, definition->bytes.at), definition->bytes.n);
}

struct hash definition_digest(struct span bytes)
{
    return hash_tagged("apm2/definition/1", &bytes, 1);
}

struct span definition_name(const struct definition *definition)
{
    return compiled_piece(definition, definition->name);
}

uint32_t definition_n_states(const struct definition *definition)
{
    return definition->states.n;
}

struct definition_state definition_state(const struct definition *definition, uint32_t state)
{
    const struct compiled_state *states = compiled_at(definition, definition->states.at);

    if (state == DEFINITION_NONE)
        return (struct definition_state){.name = span_of(NONE_NAME, strlen(NONE_NAME)),
                                         .lapse_to = DEFINITION_NONE};
    MUST(state < definition->states.n);
    return (struct definition_state){.name = compiled_piece(definition, states[state].name),
                                     .lapse_ms = states[state].lapse_ms,
                                     .lapses_with_lease = states[state].lapses_with_lease,
                                     .lapse_to = states[state].lapse_to};
}

uint32_t definition_find_state(const struct definition *definition, struct span name)
{
    const struct compiled_state *states = compiled_at(definition, definition->states.at);

    for (uint32_t i = 0; i < definition->states.n; i++)
        if (span_eq(name, compiled_piece(definition, states[i].name)))
            return i;
    return value_is_text(name, NONE_NAME) ? DEFINITION_NONE : DEFINITION_UNKNOWN;
}

uint32_t definition_n_steps(const struct definition *definition)
{
    return definition->steps.n;
}

const struct compiled_step *compiled_step(const struct definition *definition, uint32_t step)
{
    const struct compiled_step *steps = compiled_at(definition, definition->steps.at);

    MUST(step < definition->steps.n);
    return &steps[step];
}

struct definition_step definition_step(const struct definition *definition, uint32_t step)
{
    const struct compiled_step *compiled = compiled_step(definition, step);
    struct definition_step result = {
        .name = compiled_piece(definition, compiled->name),
        .right = span_of(compiled_at(definition, compiled->right.at), compiled->right.n),
        .only_target = DEFINITION_UNKNOWN,
        .stays = compiled->stays,
        .is_creator_only = compiled->is_creator_only,
        .stores_payload = compiled->stores_payload,
        .needs_approval = compiled->needs_approval,
        .denied = compiled->denied};
    uint32_t targets = 0;

    for (uint32_t state = 0; state <= DEFINITION_NONE; state++) {
        result.to[state] = compiled->to[state];
        result.from |= compiled->to[state] != 0 ? DEFINITION_BIT(state) : 0;
        targets |= compiled->to[state];
    }
    if (targets != 0 && (targets & (targets - 1)) == 0)
        result.only_target = (uint32_t)__builtin_ctz(targets);
    return result;
}

uint32_t definition_find_step(const struct definition *definition, struct span name)
{
    for (uint32_t i = 0; i < definition->steps.n; i++)
        if (span_eq(name, compiled_piece(definition, compiled_step(definition, i)->name)))
            return i;
    return DEFINITION_UNKNOWN;
}

struct definition_approvers definition_approvers(const struct definition *definition)
{
    return (struct definition_approvers){definition->need, definition->keys.n,
                                         compiled_at(definition, definition->keys.at)};
}

const struct node *compiled_node(const struct definition *definition, place at)
{
    static const struct node any = {.kinds = KIND_ALL,
                                    .length = {0, COUNT_ENDLESS},
                                    .n_items = {0, COUNT_ENDLESS},
                                    .n_members = {0, COUNT_ENDLESS}};

    return at == NODE_ANY ? &any : compiled_at(definition, at);
}

struct value_number compiled_number(const struct definition *definition, struct piece piece)
{
    struct reader reader = reader_of(compiled_piece(definition, piece));

    return value_read_number(&reader);
}

const struct property *compiled_property(const struct definition *definition,
                                         const struct node *node, struct span name)
{
    for (uint32_t low = 0, high = node->properties.n; low < high;) {
        const struct property *properties = compiled_at(definition, node->properties.at);
        const uint32_t middle = low + (high - low) / 2;
        const int order = value_compare(name, compiled_piece(definition, properties[middle].name));
        if (order == 0)
            return &properties[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

struct kinds_text kinds_text(unsigned kinds)
{
    static const struct {
        unsigned kinds;
        const char *text;
    } names[] = {{KIND_OBJECT, "an object"},   {KIND_ARRAY, "an array"},
                 {KIND_STRING, "a string"},    {KIND_NUMBER, "a number"},
                 {KIND_INTEGER, "an integer"}, {KIND_FRACTION, "a fraction"},
                 {KIND_BOOLEAN, "a boolean"},  {KIND_NULL, "null"}};
    struct kinds_text result = {""};

    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        const size_t size = strlen(result.text);
        if ((kinds & names[i].kinds) != names[i].kinds)
            continue;
        kinds &= ~names[i].kinds;
        const char *before = kinds == 0 ? " or " : ", ";
        (void)snprintf(result.text + size, sizeof(result.text) - size, "%s%s",
                       size > 0 ? before : "", names[i].text);
    }
    return result;
}
