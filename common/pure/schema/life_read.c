/* Reads a definition's life cycle: its states and its steps, each by itself. */
#include <stdio.h>

#include "common/pure/event/rights.h"
#include "common/pure/schema/compiler.h"

#define BAD(compiler, ...) COMPILER_FAIL(compiler, LIFE_CYCLE, __VA_ARGS__)
#define BAD_NAME(compiler, ...) COMPILER_FAIL(compiler, NAME, __VA_ARGS__)
#define NONE_BIT DEFINITION_BIT(DEFINITION_NONE)
#define DEFAULT_RIGHT "object/write"
/* The events of later rules reserve no names, because released ledgers may have types with them. */
constexpr unsigned RESERVING_RULES = 4;

static bool check_spelling(struct compiler *compiler, struct span name, uint32_t max)
{
    bool is_good = name.size > 0 && name.size <= max;

    for (size_t i = 0; is_good && i < name.size; i++) {
        const uint8_t c = name.data[i];
        is_good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                  (i > 0 && ((c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.'));
    }
    return is_good || BAD_NAME(compiler,
                               "must be a name that begins with a letter and has at most %u ASCII "
                               "letters, digits, '.', '-' and '_'",
                               max);
}

bool compiler_type_name(struct compiler *compiler, struct span value)
{
    struct span name = {nullptr, 0};

    if (value.size == 0)
        return BAD_NAME(compiler, "is required: the name of the type, such as \"shop.order\"");
    (void)value_as_text(value, &name);
    if (!check_spelling(compiler, name, DEFINITION_NAME_MAX))
        return false;
    if (event_type_of(name) != EVENT_NONE && event_rules(event_type_of(name)) <= RESERVING_RULES)
        return BAD_NAME(compiler, "%.*s is a built-in name; choose another, such as \"shop.order\"",
                        SCHEMA_NAME(name));
    compiler->definition->name = piece_of(compiler->bytes, name);
    return true;
}

static bool find_state(struct compiler *compiler, struct span name, uint8_t *ret_state)
{
    const uint32_t state = definition_find_state(compiler->definition, name);

    if (state == DEFINITION_UNKNOWN)
        return BAD(compiler, "\"%.*s\" is neither listed in `states` nor \"none\"",
                   (int)(name.size < DEFINITION_NAME_MAX ? name.size : DEFINITION_NAME_MAX),
                   (const char *)name.data);
    *ret_state = (uint8_t)state;
    return true;
}

static bool read_one_state(struct compiler *compiler, struct span value, uint8_t *ret_state)
{
    struct span name;

    if (!value_as_text(value, &name))
        return BAD(compiler, "must be the name of a state, or \"none\" for no object");
    return find_state(compiler, name, ret_state);
}

/* A name, or a list of names. */
static bool read_state_set(struct compiler *compiler, struct span value, uint32_t *ret_set)
{
    struct reader reader = reader_of(value);
    uint32_t n = value_kind(value) == READER_ARRAY ? reader_array(&reader, UINT32_MAX) : 1;
    uint32_t set = 0;

    if (n == 0)
        return BAD(compiler, "must name at least one state");
    for (; n > 0; n--) {
        uint8_t state = 0;
        if (!read_one_state(compiler, value_take(&reader), &state))
            return false;
        if ((set & DEFINITION_BIT(state)) != 0)
            return BAD(compiler, "names a state twice");
        set |= DEFINITION_BIT(state);
    }
    *ret_set = set;
    return true;
}

static bool read_lapse(struct compiler *compiler, struct span value, struct compiled_state *state)
{
    enum { AFTER, AFTER_MS, LEASE, TO, N_MEMBERS };
    static const char *const names[] = {"after", "after_ms", "lease", "to", nullptr};
    struct span members[N_MEMBERS];

    if (!compiler_members(compiler, value, names, members))
        return false;
    if (members[AFTER].size > 0) /* a file's spelling, which its reader converts */
        return BAD(compiler, "has `after`, which must be converted to after_ms");
    if (members[AFTER_MS].size > 0 &&
        !compiler_integer(compiler, members[AFTER_MS], DEFINITION_LAPSE_MAX_MS, &state->lapse_ms))
        return schema_fault_in(compiler->fault, names[AFTER_MS]);
    if (members[LEASE].size > 0 &&
        !compiler_flag(compiler, members[LEASE], &state->lapses_with_lease))
        return schema_fault_in(compiler->fault, names[LEASE]);
    if (state->lapse_ms == 0 && !state->lapses_with_lease)
        return BAD(compiler, "needs a duration in `after`, or \"lease\": true");
    return read_one_state(compiler, members[TO], &state->lapse_to) ||
           schema_fault_in(compiler->fault, names[TO]);
}

static bool read_state(struct compiler *compiler, struct span value, struct compiled_state *state)
{
    static const char *const names[] = {"lapse", nullptr};
    struct span lapse;

    state->lapse_to = DEFINITION_NONE;
    if (!compiler_members(compiler, value, names, &lapse))
        return false;
    return lapse.size == 0 || read_lapse(compiler, lapse, state) ||
           schema_fault_in(compiler->fault, names[0]);
}

static bool check_state_name(struct compiler *compiler, struct span name)
{
    if (value_is_text(name, "none"))
        return BAD_NAME(compiler, "is built in and means that there is no object; do not list it");
    return check_spelling(compiler, name, DEFINITION_STATE_NAME_MAX);
}

bool compiler_states(struct compiler *compiler, struct span states)
{
    struct reader reader = reader_of(states);
    const uint32_t n = reader_map(&reader, UINT32_MAX);
    struct span values[DEFINITION_STATES_MAX];

    if (reader.verdict != WIRE_OK)
        return BAD(compiler, "must be an object, such as {\"open\": {}, \"paid\": {}}");
    if (n > DEFINITION_STATES_MAX)
        return COMPILER_FAIL(compiler, TOO_LARGE, "a type may have at most %u states, not %u",
                             DEFINITION_STATES_MAX, n);
    struct compiled_state *all =
        compiler_add(compiler, n, sizeof(*all), &compiler->definition->states);
    for (uint32_t i = 0; i < n; i++) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        if (!check_state_name(compiler, name))
            return schema_fault_in_field(compiler->fault, name);
        all[i].name = piece_of(compiler->bytes, name);
        values[i] = value_take(&reader);
    }
    for (uint32_t i = 0; i < n; i++)
        if (!read_state(compiler, values[i], &all[i]))
            return schema_fault_in_field(compiler->fault, piece_span(compiler->bytes, all[i].name));
    return true;
}

enum { FROM, TO, MOVES, RIGHT, BY, STORE, APPROVAL, PAYLOAD, N_STEP_MEMBERS };
static const char *const step_members[] = {"from",  "to",       "moves",   "right", "by",
                                           "store", "approval", "payload", nullptr};

static bool read_moves(struct compiler *compiler, struct span moves, struct compiled_step *step)
{
    struct reader reader = reader_of(moves);
    uint32_t n = reader_map(&reader, UINT32_MAX);

    if (n == 0)
        return BAD(compiler,
                   "must give targets by state, such as {\"open\": [\"paid\", \"void\"]}");
    for (; n > 0; n--) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        uint8_t from = 0;
        if (!find_state(compiler, name, &from) ||
            !read_state_set(compiler, value_take(&reader), &step->to[from]))
            return schema_fault_in_field(compiler->fault, name);
    }
    return true;
}

static bool read_ways(struct compiler *compiler, const struct span *members,
                      struct compiled_step *step)
{
    uint32_t from = NONE_BIT, to = 0;

    if (members[MOVES].size > 0 && members[FROM].size + members[TO].size > 0)
        return BAD(compiler, "may have either `moves`, or `from` and `to`");
    if (members[MOVES].size > 0)
        return read_moves(compiler, members[MOVES], step) ||
               schema_fault_in(compiler->fault, step_members[MOVES]);
    if (members[FROM].size > 0 && !read_state_set(compiler, members[FROM], &from))
        return schema_fault_in(compiler->fault, step_members[FROM]);
    if (members[TO].size > 0 && !read_state_set(compiler, members[TO], &to))
        return schema_fault_in(compiler->fault, step_members[TO]);
    step->stays = to == 0;
    if (step->stays && (from & NONE_BIT) != 0)
        return BAD(compiler, "needs `to`: the state of the new object, or \"none\" to store "
                             "nothing; a step on an existing object needs `from`");
    for (uint32_t state = 0; state <= DEFINITION_NONE; state++)
        if ((from & DEFINITION_BIT(state)) != 0)
            step->to[state] = step->stays ? DEFINITION_BIT(state) : to;
    return true;
}

static bool is_one_right(struct span text)
{
    struct rights rights;

    return text.size > 0 && text.size <= DEFINITION_NAME_MAX &&
           memchr(text.data, '*', text.size) == nullptr &&
           memchr(text.data, ' ', text.size) == nullptr && rights_from_text(text, &rights);
}

static bool read_right(struct compiler *compiler, struct span value, struct compiled_step *step)
{
    const enum event_type reserved = event_type_of(piece_span(compiler->bytes, step->name));
    char usual[DEFINITION_NAME_MAX + 1] = DEFAULT_RIGHT;

    if (reserved != EVENT_NONE)
        (void)snprintf(usual, sizeof(usual), "%s/%s", event_info(reserved)->family,
                       event_info(reserved)->verb);
    struct span right = span_of(usual, strlen(usual));
    if (value.size > 0 && (!value_as_text(value, &right) || !is_one_right(right)))
        return BAD(compiler, "must be one right such as \"order/place\": two words of a to z, "
                             "digits and '_', without a star");
    memcpy(compiler_add(compiler, (uint32_t)right.size, 1, &step->right), right.data, right.size);
    return true;
}

static bool read_by(struct compiler *compiler, struct span value, struct compiled_step *step)
{
    struct span text = {nullptr, 0};

    (void)value_as_text(value, &text);
    step->is_creator_only = value_is_text(text, "creator");
    return step->is_creator_only ||
           BAD(compiler, "must be \"creator\"; leave it out to allow everybody with the right");
}

static bool read_store(struct compiler *compiler, struct span value, struct compiled_step *step)
{
    const bool creates = step->to[DEFINITION_NONE] != 0;

    step->stores_payload = creates;
    if (value.size > 0 && !compiler_flag(compiler, value, &step->stores_payload))
        return false;
    return step->stores_payload || !creates ||
           BAD(compiler, "cannot be false, since a new object's value is the payload");
}

static bool read_approval(struct compiler *compiler, const struct span *members,
                          struct compiled_step *step)
{
    static const char *const names[] = {"denied", nullptr};
    struct span denied;

    if (members[RIGHT].size + members[BY].size + members[STORE].size > 0)
        return BAD(compiler, "excludes `right`, `by` and `store`: only the approvers vote, and a "
                             "vote does not change the request");
    if (!compiler_members(compiler, members[APPROVAL], names, &denied))
        return false;
    step->needs_approval = true;
    return read_one_state(compiler, denied, &step->denied) ||
           schema_fault_in(compiler->fault, names[0]);
}

static bool read_step(struct compiler *compiler, struct span value, struct compiled_step *step)
{
    struct span members[N_STEP_MEMBERS];

    step->denied = DEFINITION_NONE;
    if (!compiler_members(compiler, value, step_members, members) ||
        !read_ways(compiler, members, step))
        return false;
    if (members[APPROVAL].size > 0 && !read_approval(compiler, members, step))
        return schema_fault_in(compiler->fault, step_members[APPROVAL]);
    if (!step->needs_approval && !read_right(compiler, members[RIGHT], step))
        return schema_fault_in(compiler->fault, step_members[RIGHT]);
    if (members[BY].size > 0 && !read_by(compiler, members[BY], step))
        return schema_fault_in(compiler->fault, step_members[BY]);
    if (!read_store(compiler, members[STORE], step))
        return schema_fault_in(compiler->fault, step_members[STORE]);
    if (members[PAYLOAD].size > 0)
        step->schema = piece_of(compiler->bytes, members[PAYLOAD]);
    return compiler_payload(compiler, members[PAYLOAD], &step->payload) ||
           schema_fault_in(compiler->fault, step_members[PAYLOAD]);
}

/* A dot keeps users' names apart from all that a later version may build in. */
static bool check_step_name(struct compiler *compiler, struct span name)
{
    const enum event_type type = event_type_of(name);

    if (!check_spelling(compiler, name, DEFINITION_NAME_MAX))
        return false;
    if (memchr(name.data, '.', name.size) != nullptr ||
        (type != EVENT_NONE && event_info(type)->status == EVENT_LATER))
        return true;

    const char *cause = type == EVENT_NONE ? "has no dot" : "is a built-in name";
    if (type != EVENT_NONE && event_info(type)->status == EVENT_RETIRED)
        cause = "is a retired name";
    return BAD_NAME(compiler, "%s; give the step a name of your own, such as \"shop.%.*s\"", cause,
                    SCHEMA_NAME(name));
}

bool compiler_steps(struct compiler *compiler, struct span steps)
{
    struct reader reader = reader_of(steps);
    const uint32_t n = reader_map(&reader, UINT32_MAX);

    if (n == 0)
        return BAD(compiler, "must be an object with at least one step, such as "
                             "{\"shop.Placed\": {\"to\": \"open\"}}");
    if (n > DEFINITION_STEPS_MAX)
        return COMPILER_FAIL(compiler, TOO_LARGE, "a type may have at most %u steps, not %u",
                             DEFINITION_STEPS_MAX, n);
    struct compiled_step *all =
        compiler_add(compiler, n, sizeof(*all), &compiler->definition->steps);
    for (uint32_t i = 0; i < n; i++) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        all[i].name = piece_of(compiler->bytes, name);
        if (!check_step_name(compiler, name) || !read_step(compiler, value_take(&reader), &all[i]))
            return schema_fault_in_field(compiler->fault, name);
    }
    return true;
}
