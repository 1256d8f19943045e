/* What approvers are shown, and what binds a request's id to it. */
#include "services/cli/front/approval_text.h"

#include "common/platform/os/log.h"
#include "common/platform/schema/definition_json.h"
#include "services/libapm2/api/approval_policy.h"
#include "tests/support/unit.h"
#include "common/platform/schema/definition_file.h"

static const struct {
    const char *request, *shown;
} requests[] = {
    {"{\"action\": {\"command\": [\"rm\", \"a\", \"b\"]}}", "action.command=rm a b"},
    {"{\"action\": {\"command\": [\"rm\", \"a b\"]}}", "action.command=rm 'a b'"},
    {"{\"action\": {\"command\": [\"rm\", \"\", \"*\", \"$x\"]}}", "action.command=rm '' '*' '$x'"},
    {"{\"action\": {\"command\": [\"a' 'b\"]}}", "action.command=$'a\\' \\'b'"},
    {"{\"action\": {\"command\": [\"a\\\\n\", \"a\\\\\\n\"]}}",
     "action.command='a\\n' $'a\\\\\\n'"},
    {"{\"action\": {\"command\": [\"\\u001b[2K\\r\\u007f\"]}}",
     "action.command=$'\\x1b[2K\\x0d\\x7f'"},
    {"{\"action\": {\"command\": [\"p\\u0430y\\u202e\"]}}",
     "action.command=$'p\xd0\xb0y\\xe2\\x80\\xae'"},
    {"{\"action\": {\"command\": [\"\\u06cc\\u200c\\u062e\", \"a\\u200cb\"]}}",
     "action.command='\xdb\x8c\xe2\x80\x8c\xd8\xae' $'a\\xe2\\x80\\x8cb'"},
    {"{\"action\": {\"command\": [\"a   b\"]}}", "action.command=$'a \\x20\\x20b'"},
    {"{\"action\": {\"command\": [\"a\\u0000b\"]}}", "action.command=$'a\\x00b'"},
    {"{\"action\": {\"command\": [{\"hex\": \"61ff\"}]}}", "action.command=$'a\\xff'"},
    /* These only resemble a command. */
    {"{\"action\": {\"command\": [{\"hex\": \"61\"}]}}", "action.command[0].hex='61'"},
    {"{\"action\": {\"command\": [{\"hex\": \"ff\", \"more\": 1}]}}",
     "action.command[0].hex='ff' action.command[0].more=1"},
    {"{\"action\": {\"command\": [\"ls\", 1]}}", "action.command[0]='ls' action.command[1]=1"},
    {"{\"action\": {\"command\": \"ls\"}}", "action.command='ls'"},
    {"{\"action.command\": [\"ls\"]}", "'action.command'[0]='ls'"},
    {"{\"action\": {\"command\": [\"ls\"], \"x\\n\": [{}, [], null, \"1\", 1.5]}}",
     "action.command=ls action.$'x\\n'[0]={} action.$'x\\n'[1]=[] action.$'x\\n'[2]=null "
     "action.$'x\\n'[3]='1' action.$'x\\n'[4]=1.5"},
};

/* The lines "  name   value" as "name=value name=value". */
static void join_lines(const char *lines, struct buf *ret_text)
{
    while (*lines != 0) {
        const char *name = lines + 2, *gap = name + strcspn(name, " ");
        const char *value = gap + strspn(gap, " "), *end = strchr(value, '\n');
        ck_assert(buf_printf(ret_text, "%s%.*s=%.*s", ret_text->size > 0 ? " " : "",
                             (int)(gap - name), name, (int)(end - value), value));
        lines = end + 1;
    }
}

START_TEST(a_request_is_shown_whole_and_unambiguously)
{
    json_t *request = json_loads(requests[_i].request, JSON_ALLOW_NUL, nullptr);
    struct buf lines, joined;

    ck_assert_ptr_nonnull(request);
    buf_init(&lines, 4096);
    buf_init(&joined, 4096);
    approval_request_text(request, &lines);
    join_lines(buf_str(&lines), &joined);
    ck_assert_str_eq(buf_str(&joined), requests[_i].shown);
    buf_release(&lines);
    buf_release(&joined);
    json_decref(request);
}
END_TEST

START_TEST(an_id_fits_one_requester_and_content)
{
    const struct key alice = {{1}}, bob = {{2}};
    const struct hash digest = approval_digest(&alice, log_text("ls"));
    const struct hash of_bob = approval_digest(&bob, log_text("ls"));
    const struct hash of_more = approval_digest(&alice, log_text("ls /"));
    char name[APPROVAL_NAME_DIGITS + 1], again[APPROVAL_NAME_DIGITS + 1];

    approval_name(&digest, log_text("r1"), name);
    ck_assert(approval_name_is_bound(log_text(name), &digest));
    ck_assert(!approval_name_is_bound(log_text(name), &of_bob));
    ck_assert(!approval_name_is_bound(log_text(name), &of_more));
    ck_assert(!approval_name_is_bound(log_text(name + 1), &digest));
    approval_name(&digest, log_text("r1"), again);
    ck_assert_str_eq(name, again);
    approval_name(&digest, log_text("r2"), again);
    ck_assert_str_ne(name, again);
}
END_TEST

static bool is_step(const struct definition *definition, uint32_t step, const char *name)
{
    return step == definition_find_step(definition, log_text(name));
}

START_TEST(steps_are_found_by_what_they_do)
{
    const struct key key = {{1}};
    const struct definition_options options = {.approvers = &key, .n_approvers = 1, .need = 1};
    struct definition *definition = nullptr, *other = nullptr;
    struct approval_policy policy;

    ck_assert_int_eq(definition_load("tool", &options, &definition, nullptr), APM_OK);
    ck_assert(approval_policy_of(definition, &policy));
    ck_assert(is_step(definition, policy.request, "ToolRequested"));
    ck_assert(is_step(definition, policy.vote, "tool.Vote"));
    ck_assert(is_step(definition, policy.use, "tool.Used"));
    ck_assert(is_step(definition, policy.withdraw, "tool.Withdrawn"));

    /* A second way out of `approved` might be the use, or a cancellation. */
    json_t *json = definition_json(definition);
    (void)json_object_set_new(json_object_get(json, "steps"), "tool.Dropped",
                              json_pack("{s:s, s:s}", "from", "approved", "to", "withdrawn"));
    ck_assert_int_eq(definition_of_json(json, nullptr, &other, nullptr), APM_OK);
    ck_assert(approval_policy_of(other, &policy));
    ck_assert_uint_eq(policy.use, DEFINITION_UNKNOWN);
    json_decref(json);
    definition_free(other);
    definition_free(definition);

    ck_assert_int_eq(definition_load("work", nullptr, &definition, nullptr), APM_OK);
    ck_assert(!approval_policy_of(definition, &policy));
    definition_free(definition);
}
END_TEST

UNIT_MAIN("approval_text", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_request_is_shown_whole_and_unambiguously, 0, N_ELEMENTS(requests));
    tcase_add_test(tc, an_id_fits_one_requester_and_content);
    tcase_add_test(tc, steps_are_found_by_what_they_do);
})
