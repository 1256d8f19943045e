/* Reads a definition's top level and its approvers. */
#include "common/pure/base/hash.h"
#include "common/pure/event/joint.h"
#include "common/pure/schema/compiler.h"

#define BAD(compiler, ...) COMPILER_FAIL(compiler, LIFE_CYCLE, __VA_ARGS__)

/* Only in lower case, so that a list of keys has one digest. */
static bool key_of(struct span value, struct key *ret_key)
{
    char digits[2 * sizeof(ret_key->b) + 1] = "";
    struct span text = {nullptr, 0};

    if (!value_as_text(value, &text) || text.size != sizeof(digits) - 1)
        return false;
    memcpy(digits, text.data, text.size);
    if (!hex_decode(digits, sizeof(ret_key->b), ret_key->b))
        return false;
    hex_encode(ret_key->b, sizeof(ret_key->b), digits);
    return value_is_text(text, digits);
}

static bool read_key(struct compiler *compiler, struct span value, struct key *keys, uint32_t i)
{
    if (!key_of(value, &keys[i]) || key_is_zero(&keys[i]))
        return BAD(compiler, "must be a public key of 64 hex digits; `apm2 key show` prints it");
    for (uint32_t j = 0; j < i; j++)
        if (key_eq(&keys[j], &keys[i]))
            return BAD(compiler, "is listed twice");
    return true;
}

/* The approvers that have been read so far. */
struct approver_list {
    uint32_t n;
    struct key keys[DEFINITION_APPROVERS_MAX];
    struct piece groups[DEFINITION_APPROVERS_MAX];
};

static bool read_keys(struct compiler *compiler, struct span value, struct approver_list *list)
{
    struct reader reader = reader_of(value);
    const uint32_t n = reader_array(&reader, DEFINITION_APPROVERS_MAX);

    if (n == 0)
        return BAD(compiler, "must be a list of 1 to %u public keys", DEFINITION_APPROVERS_MAX);
    if (n > DEFINITION_APPROVERS_MAX - list->n)
        return BAD(compiler, "all groups together may have at most %u keys",
                   DEFINITION_APPROVERS_MAX);
    for (uint32_t i = 0; i < n; i++)
        if (!read_key(compiler, value_take(&reader), list->keys, list->n++))
            return schema_fault_in_item(compiler->fault, i);
    return true;
}

static bool read_group(struct compiler *compiler, struct span name, struct span keys,
                       struct approver_list *list)
{
    const struct joint_name checked = joint_name_of(name);
    const uint32_t first = list->n;

    if (!joint_name_is_set(&checked))
        return COMPILER_FAIL(compiler, NAME, "a group's name has " JOINT_NAME_RULE);
    if (!read_keys(compiler, keys, list))
        return false;
    for (uint32_t i = first; i < list->n; i++) {
        list->groups[i] = piece_of(compiler->bytes, name);
        compiler->definition->group_bits[i] = (uint16_t)((1u << list->n) - (1u << first));
    }
    return true;
}

static bool read_groups(struct compiler *compiler, struct span value, struct approver_list *list)
{
    struct definition *definition = compiler->definition;
    struct reader reader = reader_of(value);

    definition->n_groups = reader_map(&reader, DEFINITION_APPROVERS_MAX);
    if (definition->n_groups == 0)
        return BAD(compiler, "must be an object of 1 to %u groups, such as {\"acme\": [KEY, KEY]}",
                   DEFINITION_APPROVERS_MAX);
    for (uint32_t i = 0; i < definition->n_groups; i++) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        if (!read_group(compiler, name, value_take(&reader), list))
            return schema_fault_in_field(compiler->fault, name);
    }
    memcpy(compiler_add(compiler, list->n, sizeof(struct piece), &definition->group_names),
           list->groups, list->n * sizeof(struct piece));
    return true;
}

/* What the member names is allowed unless it says false. */
static bool read_bar(struct compiler *compiler, struct span value, bool *ret_is_barred)
{
    bool is_allowed = true;

    if (value.size > 0 && !compiler_flag(compiler, value, &is_allowed))
        return false;
    compiler->definition->states_bars |= value.size > 0;
    *ret_is_barred = !is_allowed;
    return true;
}

static bool read_approvers(struct compiler *compiler, struct span value)
{
    enum { NEED, KEYS, GROUPS, VETO, OWN_MEMBER, N_MEMBERS };
    static const char *const names[] = {"need", "keys", "groups", "veto", "own_member", nullptr};
    struct definition *definition = compiler->definition;
    struct approver_list list = {.n = 0};
    struct span members[N_MEMBERS];
    uint64_t need = 0;

    if (!compiler_members(compiler, value, names, members))
        return false;
    const bool has_groups = members[GROUPS].size > 0;
    const char *counted = names[has_groups ? GROUPS : KEYS];
    if (has_groups && members[KEYS].size > 0)
        return BAD(compiler, "must have either `keys` or `groups`; put each key into a group");
    if (has_groups ? !read_groups(compiler, members[GROUPS], &list)
                   : !read_keys(compiler, members[KEYS], &list))
        return schema_fault_in(compiler->fault, counted);
    memcpy(compiler_add(compiler, list.n, sizeof(struct key), &definition->keys), list.keys,
           list.n * sizeof(struct key));
    if (members[NEED].size == 0)
        return BAD(compiler, "must say how many of the %s have to approve: `need`, or --need K",
                   counted);
    if (!compiler_integer(compiler, members[NEED], has_groups ? definition->n_groups : list.n,
                          &need))
        return schema_fault_in(compiler->fault, names[NEED]);
    definition->need = (uint32_t)need;
    if (!read_bar(compiler, members[VETO], &definition->bars_veto))
        return schema_fault_in(compiler->fault, names[VETO]);
    return read_bar(compiler, members[OWN_MEMBER], &definition->bars_own_member) ||
           schema_fault_in(compiler->fault, names[OWN_MEMBER]);
}

static bool is_bare_schema(struct span document)
{
    return value_member(document, "properties").size > 0 &&
           value_member(document, "steps").size == 0;
}

static bool read_document(struct compiler *compiler, struct span document)
{
    enum { TYPE, STATES, STEPS, APPROVERS, SHARED, RETIRED, N_MEMBERS };
    static const char *const names[] = {"type",  "states",  "steps", "approvers",
                                        "$defs", "retired", nullptr};
    struct span members[N_MEMBERS];

    if (!compiler_members(compiler, document, names, members))
        return is_bare_schema(document) &&
               COMPILER_FAIL(compiler, KEYWORD,
                             "this is a JSON Schema, not a definition; make it the payload of a "
                             "step, as `apm2 help schema check` shows");
    if (!compiler_type_name(compiler, members[TYPE]))
        return schema_fault_in(compiler->fault, names[TYPE]);
    if (members[STATES].size > 0 && !compiler_states(compiler, members[STATES]))
        return schema_fault_in(compiler->fault, names[STATES]);
    if (members[RETIRED].size > 0 &&
        (!compiler_extend(compiler) ||
         !compiler_flag(compiler, members[RETIRED], &compiler->definition->is_retired)))
        return schema_fault_in(compiler->fault, names[RETIRED]);
    if (members[SHARED].size > 0 && !compiler_shared(compiler, members[SHARED]))
        return schema_fault_in(compiler->fault, names[SHARED]);
    if (!compiler_steps(compiler, members[STEPS]))
        return schema_fault_in(compiler->fault, names[STEPS]);
    if (!compiler_unused(compiler))
        return schema_fault_in(compiler->fault, names[SHARED]);
    if (members[APPROVERS].size > 0 && !read_approvers(compiler, members[APPROVERS]))
        return schema_fault_in(compiler->fault, names[APPROVERS]);
    return compiler_check_life(compiler->definition, compiler->fault);
}

static const struct definition *compile(struct span bytes, struct definition_room *room,
                                        struct compiler_scratch *scratch,
                                        struct schema_fault *ret_fault)
{
    struct compiler compiler = {
        .definition = (void *)room->bytes, .scratch = scratch, .fault = ret_fault};
    struct definition *definition = compiler.definition;
    const uint32_t head_size = (sizeof(*definition) + PLACE_BYTES - 1) / PLACE_BYTES * PLACE_BYTES;

    if (bytes.size > DEFINITION_BYTES_MAX) {
        (void)COMPILER_FAIL(&compiler, TOO_LARGE,
                            "the definition takes %zu bytes, but may take at most %u; shorten its "
                            "descriptions, or split the type",
                            bytes.size, DEFINITION_BYTES_MAX);
        return nullptr;
    }
    if (!value_check_document(bytes, ret_fault))
        return nullptr;
    memset(room->bytes, 0, head_size);
    definition->size = head_size;
    uint8_t *copy = compiler_add(&compiler, (uint32_t)bytes.size, 1, &definition->bytes);
    compiler.bytes = memcpy(copy, bytes.data, bytes.size);
    if (!read_document(&compiler, span_of(copy, bytes.size)) ||
        (bytes.size > DEFINITION_BASIC_BYTES_MAX && !compiler_extend(&compiler)))
        return nullptr;
    /* Work counts too, because a node compiles all versions when it starts. */
    definition->weight += (uint32_t)bytes.size + compiler.automata.n_cells / 4 +
                          compiler.automata.work / 64 + compiler.tag_work / 8;
    return definition;
}

const struct definition *definition_read(struct span bytes, struct definition_room *room,
                                         struct schema_fault *ret_fault)
{
    return compile(bytes, room, (void *)room->scratch, ret_fault);
}

const struct definition *definition_read_basic(struct span bytes, struct definition_room *room,
                                               struct schema_fault *ret_fault)
{
    return compile(bytes, room, nullptr, ret_fault);
}
