/* A caller gets no name beyond its prefixes. */
#include "services/gateway/native/confine.h"
#include "services/gateway/native/operations.h"
#include "tests/support/unit.h"

static const struct caller_grants grants = {.list = {{.prefix = "a/"}, {.prefix = "b/"}}, 2};

/* With ' for ". */
static json_t *parse(const char *text)
{
    char copy[512] = "";

    for (size_t i = 0; text[i] != 0; i++)
        copy[i] = text[i] == '\'' ? '"' : text[i];
    json_t *json = json_loads(copy, 0, nullptr);
    ck_assert_msg(json != nullptr, "%s", copy);
    return json;
}

static const struct {
    const struct operation *operation;
    const char *input;
    enum shape_verdict verdict;
} inputs[] = {
    {&op_lease_get, "{'resource': 'a/x'}", SHAPE_FITS},
    {&op_lease_get, "{'resource': 'b/'}", SHAPE_FITS},
    {&op_lease_get, "{'resource': 'b'}", SHAPE_FOREIGN},
    {&op_lease_get, "{'resource': 'c/a/x'}", SHAPE_FOREIGN},
    {&op_lease_acquire, "{'resource': 'a/x', 'holder': 'c/x'}", SHAPE_FITS},
    {&op_lease_acquire, "{'resource': 'c/x'}", SHAPE_FOREIGN},
    {&op_lease_acquire, "{'resource': 'c/x', 'ttl_ms': 0}", SHAPE_MALFORMED},
    {&op_object_get, "{'name': 'b/x'}", SHAPE_FITS},
    {&op_object_get, "{'name': 'c/x'}", SHAPE_FOREIGN},
    {&op_object_put, "{'name': 'c/x'}", SHAPE_FOREIGN},
    {&op_object_delete, "{'name': 'c/x'}", SHAPE_FOREIGN},
    {&op_watch_lease, "{'resource': 'c/x'}", SHAPE_FOREIGN},
    {&op_watch_object, "{'name': 'c/x'}", SHAPE_FOREIGN},
    {&op_proof_lease, "{'resource': 'c/x'}", SHAPE_FOREIGN},
    {&op_proof_object, "{'name': 'c/x'}", SHAPE_FOREIGN},
    {&op_type_get, "{'object': 'c/x'}", SHAPE_FOREIGN},
};

START_TEST(a_request_names_only_the_callers_own)
{
    json_t *input = parse(inputs[_i].input);
    struct error_detail detail = {""};

    ck_assert_int_eq(shape_check(inputs[_i].operation->input, input, &grants, &detail),
                     inputs[_i].verdict);
    if (inputs[_i].verdict == SHAPE_FOREIGN)
        ck_assert_ptr_nonnull(strstr(detail.text, "begin with \"a/\" or \"b/\""));
    json_decref(input);
}
END_TEST

static const struct {
    const char *events;
    bool is_allowed;
} bundles[] = {
    {"[]", false},
    {"[{'payload': {'resource': 'a/x'}}, {'payload': {'resource': 'b/x'}}]", true},
    {"[{'payload': {'resource': 'a/x'}}, {'payload': {'resource': 'c/x'}}]", false},
    {"[{'payload': {'resource': 'c/x'}}, {'payload': {'resource': 'a/x'}}]", false},
    {"[{'payload': {'capability_id': 'a/x'}}]", false},
    {"[{'payload': {'changes': []}}]", false},
    {"[{'payload': {'changes': [{'name': 'a/x'}]}}]", true},
    {"[{'payload': {'changes': [{'name': 'a/x'}, {'name': 'c/x'}]}}]", false},
    {"[{'payload': {'changes': [{}, {'name': 'a/x'}], 'resource': 'a/x'}}]", false},
    {"[{'type': 'ObjectExpired', 'payload': {'name': 'a/x'}}]", true},
    {"[{'type': 'ObjectExpired', 'payload': {'name': 'c/x'}}]", false},
    {"[{'type': 'KeyNamed', 'payload': {'name': 'a/x'}}]", false},
};

START_TEST(a_bundle_is_shown_only_if_all_its_names_are_the_callers)
{
    json_t *events = parse(bundles[_i].events);

    ck_assert(confine_allows_events(&grants, events) == bundles[_i].is_allowed);
    json_decref(events);
}
END_TEST

START_TEST(a_record_loses_the_changes_of_others)
{
    json_t *record =
        parse("{'event': {'payload': {'changes': [{'name': 'c/1'}, {}, {'name': 'a/1'}, "
              "{'name': 'b/1'}, {'name': 'c/2'}]}}}");
    json_t *wanted =
        parse("{'event': {'payload': {'changes': [{'name': 'a/1'}, {'name': 'b/1'}]}}}");

    confine_record(&grants, record);
    ck_assert(json_equal(record, wanted));
    json_decref(record);
    json_decref(wanted);
}
END_TEST

UNIT_MAIN("confinement", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_request_names_only_the_callers_own, 0, N_ELEMENTS(inputs));
    tcase_add_loop_test(tc, a_bundle_is_shown_only_if_all_its_names_are_the_callers, 0,
                        N_ELEMENTS(bundles));
    tcase_add_test(tc, a_record_loses_the_changes_of_others);
})
