/* The shortcut for etcd's values gives what jansson gives. */
#include "common/pure/base/ids.h"
#include "services/cli/etcd/etcd_answer.h"
#include "tests/support/unit.h"

static const char *const answers[] = {
    "{\"header\":{},\"kvs\":[{\"key\":\"YQ==\",\"value\":\"QQ==\"},{\"value\":\"a+/b\"}]}",
    "{\"kvs\":[{\"key\":\"YQ==\"},{\"value\":\"QQ==\"},{\"value\":\"\"},{\"value\":\"Qg==\"}]}",
    "{\"kvs\":[{\"value\": \"QQ==\"},{\"value\":\"Qg==\"}]}",
    "{\"kvs\":[{\"value\":\"a\\/bc\"},{\"value\":\"Qg==\"}]}",
    "{\"kvs\":[{\"value\":7},{\"value\":\"Qg==\"}]}",
    "{\"prev_kv\":{\"value\":\"QQ==\"},\"kvs\":[{\"value\":\"Qg==\"}]}",
    "{\"responses\":[{\"kvs\":[{\"value\":\"QQ==\"}]}]}",
    "{\"message\":\"it has \\\"value\\\":\\\"QQ==\\\"\"}",
    "{\"kvs\":[]}",
};

START_TEST(an_answer_is_what_jansson_reads)
{
    json_t *wanted = json_loads(answers[_i], 0, nullptr), *found = etcd_answer_parse(answers[_i]);

    ck_assert_ptr_nonnull(wanted);
    ck_assert(json_equal(found, wanted));
    json_decref(wanted);
    json_decref(found);
}
END_TEST

static const char *const broken[] = {"", "{\"kvs\":[{\"value\":\"QQ",
                                     "{\"kvs\":[{\"value\":\"QQ==\"}"};

START_TEST(a_broken_answer_is_refused)
{
    ck_assert_ptr_null(etcd_answer_parse(broken[_i]));
}
END_TEST

UNIT_MAIN("etcd_answer", nullptr, nullptr, {
    tcase_add_loop_test(tc, an_answer_is_what_jansson_reads, 0, N_ELEMENTS(answers));
    tcase_add_loop_test(tc, a_broken_answer_is_refused, 0, N_ELEMENTS(broken));
})
