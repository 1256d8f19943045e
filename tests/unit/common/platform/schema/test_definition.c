/* The definition language, from JSON to verdicts. tests/schema compares it with JSON Schema. */
#include "common/platform/schema/definition_json.h"

#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_diff.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/event.h"
#include "common/pure/schema/value.h"
#include "tests/support/unit.h"
#include "common/platform/schema/definition_file.h"

/* In this file's JSON, ' stands for ". */
#define HEX62 "00000000000000000000000000000000000000000000000000000000000000"
#define APPROVERS "'approvers': {'need': 2, 'keys': ['" HEX62 "0a', '" HEX62 "0b']}"
#define MAKE "'t.Make': {'to': 'a'}"
#define TYPE(states, steps) "{'type': 't', 'states': {" states "}, 'steps': {" steps "}}"
#define STEP(members) TYPE("'a': {}, 'b': {}, 'c': {}", MAKE ", 't.Go': {" members "}")
#define LAPSE(members) TYPE("'a': {'lapse': {" members "}}, 'b': {}", MAKE)
#define FIELD(schema) STEP("'from': 'a', 'payload': {'properties': {'v': " schema "}}")
#define VOTE "'t.Vote': {'from': 'a', 'to': 'yes', 'approval': {'denied': 'none'}}"
#define VOTED(states, steps)                                                                       \
    "{'type': 't', " APPROVERS ", 'states': {'a': {'lapse': {'after': '1h', 'to': 'none'}}, "      \
    "'yes': {}" states "}, 'steps': {" MAKE ", " steps "}}"
#define ITEMS(inner) "{'items': " inner "}"

static struct error_detail detail;

static json_t *json_of(const char *text)
{
    char *copy = mem_strdup(text);

    for (char *quote = strchr(copy, '\''); quote != nullptr; quote = strchr(quote, '\''))
        *quote = '"';
    json_t *json = json_loads(copy, JSON_DECODE_ANY, nullptr);
    ck_assert_msg(json != nullptr, "not JSON: %s", copy);
    free(copy);
    return json;
}

/* nullptr: refused, and `detail` says why. */
static struct definition *try_with(const char *text, const struct definition_options *options)
{
    struct definition *definition = nullptr;
    json_t *json = json_of(text);
    const enum apm_err err = definition_of_json(json, options, &definition, &detail);

    json_decref(json);
    return err == APM_OK ? definition : nullptr;
}

static struct definition *compiled(const char *text)
{
    struct definition *definition = try_with(text, nullptr);

    ck_assert_msg(definition != nullptr, "%s: %s", text, detail.text);
    return definition;
}

static void assert_told(const char *told, const char *expected)
{
    ck_assert_msg(strstr(told, expected) != nullptr, "\"%s\" lacks \"%s\"", told, expected);
}

static struct span text_of(const char *text)
{
    return span_of(text, strlen(text));
}

static const char *const bad_definitions[][2] = {
    {"[]", "one JSON object"},
    {"{'type': 'object', 'properties': {}}", "this is a JSON Schema"},
    {"{'steps': {}}", "type: is required"},
    {"{'type': 'LeaseIssued'}", "type: LeaseIssued is a built-in name"},
    {"{'type': 'a b'}", "type: must be a name"},
    {"{'type': 't', 'stats': {}}", "stats: is an unknown keyword; known here are type, states"},
    {"{'type': 't', 'description': 1}", "description: must be a string"},
    {"{'type': 't', 'states': ['a']}", "states: must be an object"},
    {TYPE("", ""), "steps: must be an object with at least one step"},
    {TYPE("'none': {}", MAKE), "states.none: is built in"},
    {TYPE("'a': {}", "'Made': {'to': 'a'}"), "steps.Made: has no dot"},
    {TYPE("'a': {}", "'LeaseIssued': {'to': 'a'}"), "steps.LeaseIssued: is a built-in name"},
    {TYPE("'a': {}", "'LeaseExpired': {'to': 'a'}"), "steps.LeaseExpired: is a built-in name"},
    {TYPE("'a': {}", "'ActorRetired': {'to': 'a'}"), "steps.ActorRetired: is a retired name"},
    {TYPE("'a': {}", "'t.\\u001b[2J': {'to': 'a'}"), "steps.t.?[2J: must be a name"},
    {TYPE("'a': {}", "'t.Go': {'from': 'a'}"), "no step creates an object"},
    {STEP(""), "steps.t.Go: needs `to`"},
    {STEP("'to': 'd'"), "steps.t.Go.to: \"d\" is neither listed"},
    {STEP("'from': [], 'to': 'a'"), "from: must name at least one state"},
    {STEP("'from': ['a', 'a']"), "from: names a state twice"},
    {STEP("'from': 'a', 'moves': {'a': 'b'}"), "either `moves`"},
    {STEP("'moves': {'d': 'b'}"), "moves.d: \"d\" is neither"},
    {STEP("'from': 'a', 'right': 'order/*'"), "right: must be one right"},
    {STEP("'from': 'a', 'right': 'a/b c/d'"), "right: must be one right"},
    {STEP("'from': 'a', 'right': 'order'"), "right: must be one right"},
    {STEP("'from': 'a', 'by': 'owner'"), "by: must be \"creator\""},
    {STEP("'to': 'a', 'store': false"), "store: cannot be false"},
    {STEP("'from': 'a', 'payload': {'type': 'string'}"), "payload: must accept an object"},
    {LAPSE("'to': 'b'"), "lapse: needs a duration"},
    {LAPSE("'after': '1h'"), "lapse.to: must be the name of a state"},
    {LAPSE("'after': 60, 'to': 'b'"), "states.a.lapse.after: must be a duration"},
    {LAPSE("'after': '60', 'to': 'b'"), "a number has no unit"},
    {LAPSE("'after': '366d', 'to': 'b'"), "must be from 1ms to 365d"},
    {LAPSE("'after_ms': 31536000001, 'to': 'b'"), "after_ms: must be an integer from 1"},
    {LAPSE("'after': '1s', 'after_ms': 5, 'to': 'b'"), "cannot stand beside after_ms"},
    {LAPSE("'after': '1s', 'to': 'a'"), "states.a.lapse: leads into a cycle"},
    {TYPE("'a': {'lapse': {'after': '1s', 'to': 'b'}}, 'b': {'lapse': {'lease': true, 'to': "
          "'none'}}",
          MAKE),
     "states.a.lapse: cannot lead to a state that lapses with a lease"},
    {FIELD("{'anyOf': []}"), "properties.v.anyOf: must be a list of at least one"},
    {FIELD("{'format': 'email'}"), "format: is not a supported keyword"},
    {FIELD("'string'"), "properties.v: must be a schema"},
    {FIELD("{'type': 'text'}"), "v.type: must be object, array"},
    {FIELD("{'type': ['null', 'null']}"), "without repetition"},
    {FIELD("{'required': true}"), "v.required: must be a list"},
    {FIELD("{'required': ['a', 'b', 'a']}"), "v.required: must be a list of distinct"},
    {FIELD("{'minLength': -1}"), "minLength: must be an integer"},
    {FIELD("{'maxItems': 1.5}"), "maxItems: must be an integer"},
    {FIELD("{'exclusiveMinimum': true}"), "exclusiveMinimum: must be a number"},
    {FIELD("{'multipleOf': 0}"), "multipleOf: must be a positive integer"},
    {FIELD("{'items': [true]}"), "items: must be one schema"},
    {FIELD("{'$schema': 'http://json-schema.org/draft-04/schema#'}"), "$schema: must name"},
    {FIELD("{'pattern': '^[ab$'}"), "ends within a class"},
    {FIELD("{'pattern': '^[b-a]$'}"), "a range must"},
    {FIELD("{'pattern': '^a{2,1}$'}"), "a count must"},
    {FIELD("{'pattern': '^a{4294967297}$'}"), "too many states"},
    {FIELD("{'pattern': '(?<=a)b'}"), "look-behind"},
    {FIELD("{'$ref': '#/$defs/a'}"), "v.$ref: must be"},
    {"{'type': 't', '$defs': {'a': {'not': {'$ref': '#/$defs/a'}}}, 'steps': {'t.t': {'to': "
     "'none'}}}",
     "$defs.a.not.$ref: is a cyclic reference"},
    {VOTED("", "'t.Go': {'from': 'a'}"), "approvers: are listed, but no step"},
    {TYPE("'a': {'lapse': {'after': '1h', 'to': 'none'}}, 'yes': {}", MAKE ", " VOTE),
     "approvers: are required"},
    {VOTED("", VOTE ", 't.Skip': {'from': 'a', 'to': 'yes'}"),
     "t.Skip: leads to the state \"yes\""},
    {VOTED("", VOTE ", 't.Skip': {'moves': {'none': ['a', 'yes']}}"), "only an approval may"},
    {VOTED("", VOTE ", 't.Again': {'from': 'yes', 'to': 'yes'}"), "only an approval may"},
    {VOTED(", 'b': {'lapse': {'after': '1s', 'to': 'yes'}}", VOTE), "only an approval may"},
    {VOTED(", 'b': {'lapse': {'after': '1s', 'to': 'a'}}", VOTE), "a request needs a requester"},
    {VOTED("", VOTE ", 't.Edit': {'from': 'a', 'store': true}"), "would change a request"},
    {VOTED("", VOTE ", 't.Edit': {'from': 'yes', 'store': true}"), "would change a request"},
    {VOTED("", VOTE ", 't.W': {'from': 'a', 'to': 'none', 'approval': {'denied': 'yes'}}"),
     "another step already takes votes"},
    {VOTED("", "'t.V': {'from': 'yes', 'to': 'a', 'approval': {'denied': 'none'}}"),
     "a request must expire"},
    {VOTED("", "'t.V': {'to': 'yes', 'approval': {'denied': 'a'}}"), "needs `from`"},
    {VOTED("", "'t.V': {'from': 'a', 'to': 'yes', 'approval': {'denied': 'yes'}}"), "another in"},
    {VOTED("", "'t.V': {'from': 'a', 'to': 'yes', 'by': 'creator', 'approval': {}}"), "excludes"},
    {VOTED(", 'b': {'lapse': {'lease': true, 'to': 'none'}}",
           "'t.V': {'from': 'a', 'to': 'b', 'approval': {'denied': 'none'}}"),
     "since a vote has none"},
};

START_TEST(a_bad_definition_is_refused_at_its_place)
{
    for (size_t i = 0; i < N_ELEMENTS(bad_definitions); i++) {
        ck_assert_msg(try_with(bad_definitions[i][0], nullptr) == nullptr, "%s",
                      bad_definitions[i][0]);
        assert_told(detail.text, bad_definitions[i][1]);
    }
}
END_TEST

/* Frees it. */
static void assert_only_extended(struct definition *definition)
{
    static struct definition_room room;

    ck_assert_msg(definition != nullptr, "%s", detail.text);
    ck_assert(definition_is_extended(definition));
    ck_assert_ptr_null(definition_read_basic(definition_bytes(definition), &room, nullptr));
    definition_free(definition);
}

START_TEST(the_basic_language_stays_as_it_was_released)
{
    static const char *const extended[] = {
        FIELD("{'multipleOf': 0.01}"),
        FIELD("{'pattern': 'a+'}"),
        FIELD("{'pattern': '^a\\\\$'}"),
        FIELD("{'pattern': '^a|b$'}"),
        FIELD("{'pattern': '^.$'}"),
        FIELD("{'pattern': '^a+?$'}"),
        FIELD("{'pattern': '^[a-\\\\d]$'}"),
        FIELD("{'pattern': '^[ab]*c?a$'}"),
        FIELD(ITEMS(ITEMS(ITEMS(ITEMS(ITEMS(ITEMS(ITEMS("{'type': 'null'}")))))))),
        FIELD("{'anyOf': [true]}"),
        FIELD("{'minContains': 0}"),
    };

    for (size_t i = 0; i < N_ELEMENTS(extended); i++)
        assert_only_extended(try_with(extended[i], nullptr));
}
END_TEST

/* `form` has a %s for n members, which `member` makes from their numbers. */
static struct definition *try_many(const char *form, const char *member, uint32_t n)
{
    const char *gap = strstr(form, "%s"), *number = strchr(member, '#');
    struct buf text;

    buf_init(&text, MIB);
    (void)buf_append(&text, form, (size_t)(gap - form));
    for (uint32_t i = 0; i < n; i++)
        (void)buf_printf(&text, "%s%.*s%u%s", i > 0 ? "," : "", (int)(number - member), member, i,
                         number + 1);
    (void)buf_text(&text, gap + 2);
    struct definition *definition = try_with(buf_str(&text), nullptr);
    buf_release(&text);
    return definition;
}

static const struct {
    const char *form, *member;
    uint32_t most;
    const char *told; /* nullptr: it is a limit of the basic language */
} limits[] = {
    {TYPE("'a': {}, %s", MAKE), "'s#': {}", 15, "at most 16 states"},
    {TYPE("'a': {}", "%s"), "'t.#': {'to': 'a'}", 32, "at most 32 steps"},
    {FIELD("{'properties': {%s}}"), "'#': {'$id': ''}", 510, nullptr},
    {FIELD("{'enum': [%s]}"), "#", 2047, nullptr},
    {FIELD("{'properties': {%s}}"), "'#': {'pattern': '^abcdefgh$'}", 32, nullptr},
    {FIELD("{'default': [%s]}"), "#", 5558, nullptr},
    {FIELD("{'properties': {%s}}"), "'#': {'not': false}", 2046, "at most 2048 schemas"},
    {FIELD("{'enum': [%s]}"), "#", 8191, "at most 8192 entries"},
    {FIELD("{'allOf': [%s]}"), "{'minimum': #}", 31, "checked 33 times"},
    {FIELD("{'default': [%s]}"), "#", 16481, "takes more than 49152 bytes"},
};

START_TEST(each_limit_can_be_reached_but_not_passed)
{
    struct definition *largest = try_many(limits[_i].form, limits[_i].member, limits[_i].most);

    ck_assert_msg(largest != nullptr, "%s", detail.text);
    ck_assert_uint_le(definition_size(largest), DEFINITION_SIZE_OF(definition_weight(largest)));
    ck_assert(definition_is_compatible(largest, largest, nullptr));
    struct definition *larger = try_many(limits[_i].form, limits[_i].member, limits[_i].most + 1);
    if (limits[_i].told == nullptr) {
        ck_assert(!definition_is_extended(largest));
        assert_only_extended(larger);
    } else {
        ck_assert_ptr_null(larger);
        assert_told(detail.text, limits[_i].told);
    }
    definition_free(largest);
}
END_TEST

START_TEST(a_comparison_has_bounded_work)
{
    struct definition *older =
        try_many(FIELD("{'additionalProperties': {'enum': [%s]}}"), "#", 2000);
    struct definition *newer = try_many(FIELD("{'properties': {%s}}"), "'#': {'minimum': 0}", 500);
    struct schema_fault fault;

    ck_assert(!definition_is_compatible(older, newer, &fault));
    assert_told(fault.why, "too costly");
    definition_free(older);
    definition_free(newer);
}
END_TEST

START_TEST(states_and_steps_are_read)
{
    struct definition *definition = compiled(
        TYPE("'b': {'lapse': {'after': '1h30m', 'lease': true, 'to': 'a'}}, 'a': {}",
             "'WorkOpened': {'to': 'b'}, 't.Note': {'from': ['a', 'b'], 'by': 'creator'}, "
             "'t.Turn': {'moves': {'a': ['b', 'none'], 'b': 'a'}, 'store': true, 'right': 'x/y'}"));
    const struct definition_state b = definition_state(definition, 1);
    const struct definition_step open = definition_step(definition, 0);
    const struct definition_step note = definition_step(definition, 1);
    const struct definition_step turn = definition_step(definition, 2);

    ck_assert(b.lapse_ms == 5400000 && b.lapses_with_lease && b.lapse_to == 0);
    ck_assert(open.from == DEFINITION_BIT(DEFINITION_NONE) && open.only_target == 1);
    ck_assert(open.stores_payload && !open.stays && span_eq(open.right, text_of("work/open")));
    ck_assert(note.from == 3 && note.to[0] == 1 && note.to[1] == 2 && note.stays);
    ck_assert(note.is_creator_only && !note.stores_payload);
    ck_assert(span_eq(note.right, text_of("object/write")));
    ck_assert(turn.to[0] == (2 | DEFINITION_BIT(DEFINITION_NONE)) && turn.to[1] == 1);
    ck_assert(turn.only_target == DEFINITION_UNKNOWN && turn.stores_payload);
    ck_assert(span_eq(turn.right, text_of("x/y")));
    ck_assert_uint_eq(definition_find_state(definition, text_of("none")), DEFINITION_NONE);
    ck_assert_uint_eq(definition_find_step(definition, text_of("t.Not")), DEFINITION_UNKNOWN);
    definition_free(definition);
}
END_TEST

/* Ledgers name this digest, so it never changes. */
START_TEST(spelling_does_not_change_the_digest)
{
    struct definition *one = compiled(VOTED("", VOTE));
    struct definition *other = compiled(
        "{'steps': {" VOTE ", " MAKE "}, 'states': {'yes': {}, 'a': {'lapse': {'to': 'none', "
        "'after': '60 min'}}}, 'approvers': {'keys': ['0x" HEX62 "0A', '" HEX62 "0B'], "
        "'need': 2.0}, 'type': 't'}");
    const struct hash digest = definition_digest(definition_bytes(one));
    const struct hash_text digits = hash_to_text(&digest);

    ck_assert(span_eq(definition_bytes(one), definition_bytes(other)));
    ck_assert_str_eq(digits.text,
                     "011f703be32f2bf06d0da915da8c8431b3fa6c1fa759b91c3d840a6f4b72e6ec");
    definition_free(one);
    definition_free(other);
}
END_TEST

START_TEST(options_fill_in_approvers)
{
    struct key keys[] = {{{1}}, {{2}}, {{3}}};
    struct definition_options options = {keys, 3, 2, .expires_ms = 5000};
    struct definition *definition = nullptr;

    ck_assert_int_eq(definition_load("adjudication", &options, &definition, &detail), APM_OK);
    const struct definition_approvers approvers = definition_approvers(definition);
    ck_assert(approvers.need == 2 && approvers.n_keys == 3 && key_eq(&approvers.keys[2], &keys[2]));
    for (uint32_t i = 0; i < definition_n_states(definition); i++) {
        const struct definition_state state = definition_state(definition, i);
        ck_assert((state.lapse_ms == 5000) == span_eq(state.name, text_of("pending")));
    }
    definition_free(definition);

    const struct {
        const char *source;
        struct definition_options options;
        const char *told;
    } refused[] = {
        {"adjudication", {0}, "--approver KEY"},
        {"adjudication", {keys, 3, 0, .expires_ms = 0}, "--need K"},
        {"adjudication", {keys, 2, 3, .expires_ms = 0}, "need: must be an integer from 1 to 2"},
        {"tool", {(struct key[]){{{1}}, {{1}}}, 2, 1, .expires_ms = 0}, "keys[1]: is listed twice"},
        {"tool", {(struct key[]){{{0}}}, 1, 1, .expires_ms = 0}, "keys[0]: must be a public key"},
        {"work", {.expires_ms = 1}, "no request that could expire"},
        {"wrok", {0}, "not a shipped definition (adjudication, "}};
    for (size_t i = 0; i < N_ELEMENTS(refused); i++) {
        ck_assert(definition_load(refused[i].source, &refused[i].options, &definition, &detail) !=
                  APM_OK);
        assert_told(detail.text, refused[i].told);
    }
}
END_TEST

START_TEST(each_reserved_name_is_a_step_of_one_shipped_definition)
{
    static const struct key keys[] = {{{1}}};
    uint32_t n_uses[EVENT_NONE + 1] = {0};

    for (uint32_t i = 0; i < n_shipped_definitions; i++) {
        const char *name = shipped_definitions[i].name;
        struct definition *definition = nullptr;
        if (definition_load(name, nullptr, &definition, nullptr) != APM_OK)
            ck_assert_int_eq(definition_load(name, &(struct definition_options){keys, 1, .need = 1},
                                             &definition, &detail),
                             APM_OK);
        for (uint32_t step = 0; step < definition_n_steps(definition); step++)
            n_uses[event_type_of(definition_step(definition, step).name)]++;
        definition_free(definition);
    }
    for (unsigned type = 0; type < EVENT_NONE; type++) {
        const struct event_info *info = event_info((enum event_type)type);
        ck_assert_msg(n_uses[type] == (info->status == EVENT_LATER), "%s", info->name);
    }
}
END_TEST

static const char *const payloads[][3] = {
    {FIELD("{'maximum': 9}"), "{'v': 10}", "data.v: must be at most 9"},
    {FIELD("{'exclusiveMinimum': 0.5}"), "{'v': 0.5}", "data.v: must be above 0.5"},
    {FIELD("{'type': ['integer', 'null']}"), "{'v': 1.5}", "an integer or null, not a fraction"},
    {FIELD("{'enum': ['a', 1]}"), "{'v': 'b'}", "data.v: must be one of 1, \"a\""},
    {FIELD("{'maxLength': 1}"), "{'v': 'ab'}", "must have at most 1 character, not 2"},
    {FIELD("{'pattern': '^a$'}"), "{'v': 'a\\n'}", "data.v: must match ^a$"},
    {FIELD("{'items': {'required': ['b', 'a', 'c']}}"), "{'v': [1, {'a': 0, 'c': 0}]}",
     "data.v[1].b: is required"},
    {FIELD("{'uniqueItems': true}"), "{'v': [{'a': 1, 'b': 2}, 0, {'b': 2.0, 'a': 1}]}", "twice"},
    {FIELD("{'propertyNames': {'enum': ['a']}}"), "{'v': {'b': 0}}", "v.b.(its name): must be"},
    {FIELD("{'x-apm2-bytes': {'min': 2, 'max': 2}}"), "{'v': '0aF1'}", nullptr},
    {FIELD("{'x-apm2-bytes': {'min': 2, 'max': 2}}"), "{'v': '0a'}", "4 hex digits, not 2"},
    {FIELD("{'x-apm2-bytes': {}}"), "{'v': '0a1'}", "pairs of hex digits"},
    {FIELD("{'x-apm2-bytes': {}}"), "{'v': '0g'}", "pairs of hex digits"},
    {FIELD("{'x-apm2-bytes': {}}"), "{'v': 10}", "must be a string"},
    {FIELD("{}"), "[]", "data: must be an object, not an array"},
    {FIELD("{}"), "{'v': [[[[[[[[[[[[[[[]]]]]]]]]]]]]]]}", nullptr},
    {FIELD("{}"), "{'v': [[[[[[[[[[[[[[[0]]]]]]]]]]]]]]]}", "more than 16 levels"},
    {STEP("'from': 'a'"), "{}", nullptr},
    {STEP("'from': 'a'"), "{'\\u001b': 1}", "data.?: is an unknown field"},
    {TYPE("'a': {}", MAKE), "{}", "t.Go is not a step of t, which has t.Make"},
};

START_TEST(a_refused_payload_names_its_field)
{
    for (size_t i = 0; i < N_ELEMENTS(payloads); i++) {
        struct definition *definition = compiled(payloads[i][0]);
        json_t *json = json_of(payloads[i][1]);
        struct buf bytes;
        buf_init(&bytes, EVENT_BYTES_MAX);
        const enum apm_err err =
            definition_payload_of_json(definition, "t.Go", json, &bytes, &detail);
        json_t *again = json_of_value(buf_span(&bytes));
        ck_assert_msg((err == APM_OK) == (payloads[i][2] == nullptr), "%s", payloads[i][1]);
        if (err == APM_OK)
            ck_assert(json_equal(json, again));
        else
            assert_told(detail.text, payloads[i][2]);
        json_decref(again);
        json_decref(json);
        buf_release(&bytes);
        definition_free(definition);
    }
}
END_TEST

START_TEST(a_value_has_one_form)
{
    static const char *const others[] = {
        "82a16101a16102",     /* a key twice */
        "82a16201a16102",     /* keys out of order */
        "810102",             /* a key that is no string */
        "cc01",               /* 1 in two bytes */
        "cb3ff0000000000000", /* 1.0 */
        "cb8000000000000000", /* -0.0 */
        "ca3f000000",         /* 0.5 as float 32 */
        "cb7ff0000000000000", /* infinity */
        "cb7ff8000000000000", /* not a number */
        "cf8000000000000000", /* 2^63 as an integer */
        "c40100",             /* bin */
        "d40000",             /* ext */
        "a1ff",               /* not UTF-8 */
        "9201",               /* cut off */
        "0101",               /* two values */
        "",
    };
    struct schema_fault fault;
    uint8_t bytes[16];

    for (size_t i = 0; i < N_ELEMENTS(others); i++) {
        const struct span value = span_of(bytes, strlen(others[i]) / 2);
        ck_assert(hex_decode(others[i], value.size, bytes));
        ck_assert_msg(!value_check(value, &fault), "%s", others[i]);
        ck_assert_int_eq(fault.flaw, SCHEMA_FLAW_MALFORMED);
        ck_assert_ptr_null(json_of_value(value));
    }
    ck_assert(hex_decode("82a161cb3fe0000000000000a162c0", 15, bytes));
    ck_assert(value_check(span_of(bytes, 15), nullptr));
}
END_TEST

static bool fits(bool is_text, uint32_t n)
{
    static uint8_t bytes[2 * VALUE_BYTES_MAX], zeros[VALUE_BYTES_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    if (is_text)
        writer_str(&writer, span_of(zeros, n));
    else
        writer_array(&writer, n);
    for (uint32_t i = 0; i < n && !is_text; i++)
        writer_nil(&writer);
    return value_check(span_of(bytes, writer.size), nullptr);
}

START_TEST(a_payload_is_bounded)
{
    ck_assert(fits(true, VALUE_BYTES_MAX - 3) && !fits(true, VALUE_BYTES_MAX - 2));
    ck_assert(fits(false, VALUE_COUNT_MAX - 1) && !fits(false, VALUE_COUNT_MAX));
}
END_TEST

#define CLOSED(fields) FIELD("{'properties': {" fields "}, 'additionalProperties': false}")

/* Older, newer, and why they are not compatible. */
static const char *const versions[][3] = {
    {TYPE("'b': {}", "'t.Make': {'to': 'b'}"),
     TYPE("'a': {}, 'b': {}", "'t.Make': {'to': 'b'}, 't.Go': {'from': 'b', 'to': 'a'}"), nullptr},
    {STEP("'from': 'a', 'to': 'b', 'by': 'creator'"), STEP("'from': ['a', 'c'], 'to': 'b'"),
     nullptr},
    {STEP("'from': 'a', 'to': ['a', 'b']"), STEP("'moves': {'a': ['a', 'b', 'c']}"), nullptr},
    {LAPSE("'after': '1h', 'to': 'b'"), LAPSE("'after': '1s', 'to': 'b'"), nullptr},
    {CLOSED(""), CLOSED("'n': {'type': 'string'}"), nullptr},
    {FIELD("{'type': 'integer', 'exclusiveMinimum': 0}"), FIELD("{'minimum': 1}"), nullptr},
    {FIELD("{'type': 'boolean'}"), FIELD("{'enum': [true, false]}"), nullptr},
    {FIELD("{'enum': ['ab']}"), FIELD("{'pattern': '^[a-z]+$'}"), nullptr},
    {FIELD("{'pattern': '^a-[0-9]{2}$'}"), FIELD("{'pattern': '^[ab]-\\\\d+x?$'}"), nullptr},
    {STEP("'from': 'a'"), STEP("'from': 'a', 'payload': {'type': 'object'}"), nullptr},
    {TYPE("'a': {}", MAKE), "{'type': 'u', 'states': {'a': {}}, 'steps': {" MAKE "}}",
     "type: must stay \"t\""},
    {TYPE("'a': {}, 'b': {}", MAKE), TYPE("'a': {}", MAKE), "states.b: is missing"},
    {STEP("'from': 'a'"), TYPE("'a': {}, 'b': {}, 'c': {}", MAKE), "steps.t.Go: is missing"},
    {STEP("'from': ['a', 'b']"), STEP("'from': 'a'"), "t.Go: no longer starts from \"b\""},
    {STEP("'to': 'b'"), STEP("'to': 'c'"), "no longer leads from \"none\" to \"b\""},
    {STEP("'to': 'b'"), STEP("'to': ['b', 'c']"), "now has several targets"},
    {STEP("'from': 'a'"), STEP("'from': 'a', 'to': 'a'"), "neither gain nor lose `to`"},
    {STEP("'from': 'a'"), STEP("'from': 'a', 'store': true"), "now also stores"},
    {STEP("'from': 'a'"), STEP("'from': 'a', 'by': 'creator'"), "only by the creator"},
    {STEP("'from': 'a'"), STEP("'from': 'a', 'right': 'a/b'"), "a/b instead of object/write"},
    {LAPSE("'after': '1h', 'to': 'b'"), LAPSE("'after': '1h', 'to': 'none'"), "states.a.lapse: "},
    {LAPSE("'after': '1h', 'to': 'b'"), LAPSE("'after': '1h', 'lease': true, 'to': 'b'"), "lapse"},
    {TYPE("'a': {}, 'b': {}", MAKE), LAPSE("'after': '1h', 'to': 'none'"), "states.a.lapse: "},
    {VOTED("", VOTE),
     TYPE("'a': {'lapse': {'after': '1h', 'to': 'none'}}, 'yes': {}",
          MAKE ", 't.Vote': {'from': 'a', 'to': 'yes'}"),
     "t.Vote: no longer needs approval"},
    {VOTED(", 'no': {}", VOTE),
     VOTED(", 'no': {}", "'t.Vote': {'from': 'a', 'to': 'yes', 'approval': {'denied': 'no'}}"),
     "another state when it is denied"},
    {FIELD("{'maximum': 9}"), FIELD("{'maximum': 8}"), "t.Go.payload.v: must now be at most 8"},
    {FIELD("{}"), FIELD("{'required': ['n']}"), "payload.v.n: is now required"},
    {CLOSED("'n': {}"), CLOSED(""), "payload.v.n: is no longer allowed"},
    {FIELD("{}"), FIELD("{'properties': {'n': {'type': 'null'}}}"), "v.n: could have any value"},
    {FIELD(ITEMS("{'enum': [1, 2]}")), FIELD(ITEMS("{'enum': [1]}")), "v[]: no longer lists 2"},
    {FIELD("{'enum': [1, 2]}"), FIELD("{'maximum': 1}"), "accepts 2; now it must be at most 1"},
    {FIELD("{'type': 'number'}"), FIELD("{'type': 'integer'}"), "may no longer be a fraction"},
    {FIELD("{'type': 'string'}"), FIELD("{'x-apm2-bytes': {}}"), "must now be bytes"},
};

START_TEST(an_incompatible_version_names_what_breaks)
{
    for (size_t i = 0; i < N_ELEMENTS(versions); i++) {
        struct definition *older = compiled(versions[i][0]), *newer = compiled(versions[i][1]);
        struct schema_fault fault = {0};
        const bool is_compatible = definition_is_compatible(older, newer, &fault);
        const struct schema_fault_text told = schema_fault_text(&fault);
        ck_assert_msg(is_compatible == (versions[i][2] == nullptr), "%zu: %s", i, told.text);
        if (!is_compatible)
            assert_told(told.text, versions[i][2]);
        definition_free(older);
        definition_free(newer);
    }
}
END_TEST

START_TEST(a_diff_has_a_line_for_each_change)
{
    struct definition *older = compiled(FIELD("{'maximum': 0.1, 'enum': [0, 1], 'title': 'x'}"));
    struct definition *newer = compiled(FIELD("{'maximum': 2, 'enum': [0, 2], 'default': null}"));
    json_t *changes = definition_diff(older, newer), *none = definition_diff(older, older);
    struct buf text;

    buf_init(&text, KIB);
    definition_diff_text(changes, &text);
    ck_assert_str_eq(buf_str(&text), "- steps.t.Go.payload.properties.v.title: \"x\"\n"
                                     "- steps.t.Go.payload.properties.v.enum: 1\n"
                                     "+ steps.t.Go.payload.properties.v.enum: 2\n"
                                     "~ steps.t.Go.payload.properties.v.maximum: 0.1 -> 2\n"
                                     "+ steps.t.Go.payload.properties.v.default: null\n");
    ck_assert_uint_eq(json_array_size(none), 0);
    buf_release(&text);
    json_decref(changes);
    json_decref(none);
    definition_free(older);
    definition_free(newer);
}
END_TEST

UNIT_MAIN("definition", nullptr, nullptr, {
    tcase_add_test(tc, a_bad_definition_is_refused_at_its_place);
    tcase_add_test(tc, the_basic_language_stays_as_it_was_released);
    tcase_add_loop_test(tc, each_limit_can_be_reached_but_not_passed, 0, N_ELEMENTS(limits));
    tcase_add_test(tc, a_comparison_has_bounded_work);
    tcase_add_test(tc, states_and_steps_are_read);
    tcase_add_test(tc, spelling_does_not_change_the_digest);
    tcase_add_test(tc, options_fill_in_approvers);
    tcase_add_test(tc, each_reserved_name_is_a_step_of_one_shipped_definition);
    tcase_add_test(tc, a_refused_payload_names_its_field);
    tcase_add_test(tc, a_value_has_one_form);
    tcase_add_test(tc, a_payload_is_bounded);
    tcase_add_test(tc, an_incompatible_version_names_what_breaks);
    tcase_add_test(tc, a_diff_has_a_line_for_each_change);
})
