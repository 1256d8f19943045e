/* Which rights each prefix of `gateway add` gets, as docs/gateway.md describes it. */
#include <stdio.h>

#include "services/cli/line/grant_options.h"
#include "tests/support/unit.h"

static struct grant_plan plan;
static struct command_error error;

/* A word that ends in `=` is a --prefix, and so is the first that ends in a colon. Later ones with
 * a colon are an --and-prefix, as is each with `+`, and any other is a right. */
static bool read_plan(const char *words)
{
    static struct invocation invocation;
    static char copy[2048];
    char *rest = copy;
    bool has_prefix = false;

    (void)snprintf(copy, sizeof(copy), "%s", words);
    invocation.n_repeats = 1;
    invocation.repeats[0].option = OPTION_namespace;
    for (char *word; words[0] != 0 && (word = strsep(&rest, ",")) != nullptr;) {
        char *mark = strpbrk(word, ":=+");
        enum option option = OPTION_right;
        if (mark != nullptr) {
            option =
                *mark == '=' || (*mark == ':' && !has_prefix) ? OPTION_prefix : OPTION_and_prefix;
            has_prefix = true;
            *mark = 0;
        }
        invocation.repeats[invocation.n_repeats].option = option;
        invocation.repeats[invocation.n_repeats++].value = word;
    }
    return grant_plan_read(&invocation, &(struct grant_defaults){"own/", "l/* o/*"}, &plan,
                           &error) == APM_OK;
}

static void expect_plan(const char *wanted)
{
    char text[2048] = "";

    for (uint32_t i = 0; i < plan.grants.n; i++)
        (void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%s: %s%s%s",
                       i > 0 ? "; " : "", plan.grants.list[i].prefix, plan.grants.list[i].rights,
                       plan.left_out[i][0] != 0 ? " without " : "", plan.left_out[i]);
    ck_assert_str_eq(text, wanted);
}

static const char *const lines[][2] = {
    {"", "own/: l/* o/*"},
    {":", ": l/* o/*"},
    {"x/1,x/2,x/1", "own/: x/1 x/2"},
    {"x/1,a:,x/2", "a: x/1 x/2"},
    {"a=,b=", "b: l/* o/*"},
    {"a=,x/1,a=,b=,x/2", "b: x/1 x/2"},
    {"a=,b=,x/1,c+,x/2", "b: x/1; c: x/2"},
    {"a:,b:", "a: l/* o/*; b: l/* o/*"},
    {"a:,x/1,b:,x/2,x/3", "a: x/1; b: x/2 x/3"},
    {"a:,x/1,b:", "a: x/1; b: l/* o/*"},
    {"a:,b:,x/1,c:,d:,x/2", "a: x/1; b: x/1; c: x/2; d: x/2"},
    {"x/1,a:,x/2,b:", "a: x/1 x/2; b: x/1"},
    {"x/1,1:,2:,3:,4:,5:,6:,7:,8:",
     "1: x/1; 2: x/1; 3: x/1; 4: x/1; 5: x/1; 6: x/1; 7: x/1; 8: x/1"},
};

START_TEST(a_right_belongs_to_the_prefixes_before_it)
{
    ck_assert(read_plan(lines[_i][0]));
    expect_plan(lines[_i][1]);
}
END_TEST

static const char *const mistakes[][2] = {
    {"a:,x/1,a:", "twice"},
    {"a+", "first prefix with --prefix"},
    {"a=,b+,c=", "first prefix with --prefix"},
    {"1:,2:,3:,4:,5:,6:,7:,8:,9:", "at most 8 prefixes"},
    {"a:,x/1 x/2", "one right"},
    {"a:,", "one right"},
};

START_TEST(a_mistake_is_refused)
{
    ck_assert(!read_plan(mistakes[_i][0]));
    ck_assert_ptr_nonnull(strstr(error.message, mistakes[_i][1]));
}
END_TEST

START_TEST(what_is_too_long_is_refused_and_not_cut)
{
    char line[1024];

    (void)snprintf(line, sizeof(line), "%0*d:", EVENT_RESOURCE_MAX + _i, 0);
    ck_assert(read_plan(line) == (_i == 0));
    (void)snprintf(line, sizeof(line), "x/1,%0*d", (int)RIGHTS_BYTES_MAX - 5 + _i, 0);
    ck_assert(read_plan(line) == (_i == 0));
}
END_TEST

static const char *const narrowings[][2] = {
    {"locks/:,deploy/:,l/*,ask/it", "locks/: l/* without ask/it; deploy/: ask/it without l/*"},
    {"locks/x:,acme/:", "locks/x: l/* without o/*; acme/: l/* o/*"},
    {"o/*,:,locks/:,l/*,ask/it", ": o/* l/* ask/it; locks/: l/* without o/* ask/it"},
    {"l/*,acme/:,locks/:,o/*", "acme/: l/* o/*; locks/: l/* without o/*"},
    {"deploy/:,gateway/read,locks/:,acme/:",
     "deploy/: gateway/read; locks/: l/* without o/*; acme/: l/* o/*"},
    /* A right with a star shrinks to what the grantor has of it. */
    {"conf/:", "conf/: l/* o/write"},
    {"locks/:,conf/:", "locks/: l/* without o/*; conf/: l/* o/write"},
    {"conf/all/:", "conf/all/: l/* o/*"},
    /* The validators refuse the rest. */
    {"conf/:,o/*", "conf/: o/*"},
    {"locks/:", "locks/: l/* o/*"},
    {"l/*,locks/:,o/*,acme/:,o/*", "locks/: l/* o/*; acme/: l/* o/*"},
    {"locks/:,deploy/:,l/*,ask/it,o/*", "locks/: l/* ask/it o/*; deploy/: l/* ask/it o/*"},
    {"locks/:,acme/:,lock:", "locks/: l/* o/*; acme/: l/* o/*; lock: l/* o/*"},
};

START_TEST(only_shared_rights_give_way_to_what_the_grantor_has)
{
    json_t *held = json_loads("[{\"resource_prefix\": \"acme/\", \"rights\": \"l/*\"},"
                              "{\"resource_prefix\": \"locks/\", \"rights\": \"l/*\"},"
                              "{\"resource_prefix\": \"acme/\", \"rights\": \"*/*\"},"
                              "{\"resource_prefix\": \"conf/\", \"rights\": \"l/* o/write\"},"
                              "{\"resource_prefix\": \"conf/all/\", \"rights\": \"*/*\"},"
                              "{\"resource_prefix\": \"deploy/\", \"rights\": \"ask/it\"}]",
                              0, nullptr);

    ck_assert(read_plan(narrowings[_i][0]));
    grant_plan_narrow(&plan, held);
    expect_plan(narrowings[_i][1]);
    json_decref(held);
}
END_TEST

UNIT_MAIN("grant_plan", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_right_belongs_to_the_prefixes_before_it, 0, N_ELEMENTS(lines));
    tcase_add_loop_test(tc, a_mistake_is_refused, 0, N_ELEMENTS(mistakes));
    tcase_add_loop_test(tc, what_is_too_long_is_refused_and_not_cut, 0, 2);
    tcase_add_loop_test(tc, only_shared_rights_give_way_to_what_the_grantor_has, 0,
                        N_ELEMENTS(narrowings));
})
