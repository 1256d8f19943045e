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

uint32_t definition_weight(const struct definition *definition)
{
    return definition->weight;
}

bool definition_is_extended(const struct definition *definition)
{
    return definition->is_extended;
}

uint32_t definition_rules(const struct definition *definition)
{
    if (definition->states_bars)
        return 6;
    if (definition->n_groups > 0)
        return 5;
    return definition->is_extended ? 4 : 3;
}

bool definition_is_retired(const struct definition *definition)
{
    return definition->is_retired;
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
    return (struct definition_approvers){
        definition->need,     definition->keys.n,    compiled_at(definition, definition->keys.at),
        definition->n_groups, definition->bars_veto, definition->bars_own_member};
}

uint32_t definition_find_approver(const struct definition *definition, const struct key *key)
{
    const struct definition_approvers approvers = definition_approvers(definition);

    for (uint32_t i = 0; i < approvers.n_keys; i++)
        if (key_eq(&approvers.keys[i], key))
            return i;
    return DEFINITION_UNKNOWN;
}

struct span definition_approver_group(const struct definition *definition, uint32_t approver)
{
    const struct piece *names = compiled_at(definition, definition->group_names.at);

    MUST(approver < definition->keys.n);
    return definition->n_groups > 0 ? compiled_piece(definition, names[approver]) : span_of("", 0);
}

uint32_t definition_group_bits(const struct definition *definition, uint32_t approver)
{
    MUST(approver < definition->keys.n);
    return definition->n_groups > 0 ? definition->group_bits[approver] : 1u << approver;
}

uint32_t definition_count_groups(const struct definition *definition, uint32_t approvers)
{
    uint32_t n = 0;

    for (; approvers != 0; n++)
        approvers &= ~definition_group_bits(definition, (uint32_t)__builtin_ctz(approvers));
    return n;
}

bool definition_has_same_policy(const struct definition *a, const struct definition *b)
{
    const struct definition_approvers one = definition_approvers(a),
                                      other = definition_approvers(b);
    bool is_same = one.need == other.need && one.n_keys == other.n_keys &&
                   one.bars_veto == other.bars_veto && one.bars_own_member == other.bars_own_member;

    for (uint32_t i = 0; is_same && i < one.n_keys; i++)
        is_same = key_eq(&one.keys[i], &other.keys[i]) &&
                  definition_group_bits(a, i) == definition_group_bits(b, i);
    return is_same;
}

bool definition_takes_votes(const struct definition *definition, uint32_t state)
{
    return (definition->voting & DEFINITION_BIT(state)) != 0;
}

uint32_t definition_reopened(const struct definition *definition, uint32_t state)
{
    if ((definition->awaiting_use & DEFINITION_BIT(state)) == 0)
        return DEFINITION_UNKNOWN;
    for (uint32_t i = 0; i < definition->steps.n; i++) {
        const struct compiled_step *step = compiled_step(definition, i);
        for (uint32_t from = 0; step->needs_approval && from < DEFINITION_NONE; from++)
            if (step->to[from] == DEFINITION_BIT(state))
                return from;
    }
    return DEFINITION_UNKNOWN;
}

uint32_t definition_passes(const struct definition *definition, uint32_t step)
{
    return compiled_node(definition, compiled_step(definition, step)->payload)->passes;
}

const struct node *compiled_node(const struct definition *definition, place at)
{
    static const struct node any = {.kinds = KIND_ALL,
                                    .passes = 1,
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

const struct property *compiled_search(const struct definition *definition, struct list properties,
                                       struct span name)
{
    for (uint32_t low = 0, high = properties.n; low < high;) {
        const struct property *all = compiled_at(definition, properties.at);
        const uint32_t middle = low + (high - low) / 2;
        const int order = value_compare(name, compiled_piece(definition, all[middle].name));
        if (order == 0)
            return &all[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return nullptr;
}

const struct property *compiled_property(const struct definition *definition,
                                         const struct node *node, struct span name)
{
    return compiled_search(definition, node->properties, name);
}

const struct applicators *compiled_applicators(const struct definition *definition,
                                               const struct node *node)
{
    static const struct applicators none = {.n_contained = {1, COUNT_ENDLESS}};

    return node->applicators == 0 ? &none : compiled_at(definition, node->applicators);
}

place compiled_item(const struct definition *definition, const struct node *node, uint32_t i)
{
    const struct list prefix = compiled_applicators(definition, node)->prefix_items;

    return i < prefix.n ? compiled_place(definition, prefix, i) : node->item;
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
