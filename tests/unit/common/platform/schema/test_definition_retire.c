/* A definition of the largest size can be retired, and loses a check only if nothing else helps. */
#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_retire.h"
#include "tests/support/unit.h"

static const struct {
    const char *top, *step, *payload;
    bool checks, is_looser;
} rows[] = {
    {"'description':'',", "'from':'s',", "", true, false},
    {"", "'from':'s',", "'title':'Order',", true, false},
    {"", "'from':'s',", "'type':'object',", true, false},
    {"", "", "", false, false}, /* a retired type never takes this step */
    {"", "'from':'s',", "", false, true},
};

static struct definition *padded(int row, size_t padding)
{
    char *text = mem_printf("{%s'type':'t','states':{'s':{}},'steps':{'t.New':{'to':'s'},"
                            "'t.Put':{%s'to':'s','payload':{%s'required':['a'],"
                            "'properties':{'a':{'enum':['%030000d','%0*d']}}}}}}",
                            rows[row].top, rows[row].step, rows[row].payload, 0, (int)padding, 1);
    struct error_detail detail = {""};
    struct definition *definition = nullptr;

    for (char *quote = text; (quote = strchr(quote, '\'')) != nullptr;)
        *quote = '"';
    json_t *json = json_loads(text, 0, nullptr);
    ck_assert_msg(definition_of_json(json, nullptr, &definition, &detail) == APM_OK, "%s",
                  detail.text);
    json_decref(json);
    free(text);
    return definition;
}

START_TEST(the_largest_definition_is_retired)
{
    struct definition *small = padded(_i, 1000);
    struct definition *largest =
        padded(_i, 1000 + DEFINITION_BYTES_MAX - definition_bytes(small).size);
    struct retirement made;

    ck_assert_int_eq(definition_retire(small, &made, nullptr), APM_OK);
    ck_assert_uint_eq(definition_bytes(made.definition).size, definition_bytes(small).size + 9);
    definition_free(made.definition);

    ck_assert_int_eq(definition_retire(largest, &made, nullptr), APM_OK);
    ck_assert(definition_is_retired(made.definition));
    ck_assert(definition_is_compatible(largest, made.definition, nullptr));
    ck_assert_int_eq(made.is_looser, rows[_i].is_looser);
    ck_assert_int_eq(!definition_check_payload(made.definition, 1, span_of("\x80", 1), nullptr),
                     rows[_i].checks);
    definition_free(made.definition);
    definition_free(largest);
    definition_free(small);
}
END_TEST

UNIT_MAIN("definition_retire", nullptr, nullptr,
          { tcase_add_loop_test(tc, the_largest_definition_is_retired, 0, (int)N_ELEMENTS(rows)); })
