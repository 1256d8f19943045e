/* Which names the prefixes of a caller allow, and how its file keeps them and its credentials. */
#include <stdio.h>
#include <unistd.h>

#include "common/platform/keys/caller_file.h"
#include "tests/support/unit.h"

/* With commas between the prefixes. */
static struct caller_grants grants_of(const char *prefixes)
{
    struct caller_grants grants = {.n = 0};

    for (const char *at = prefixes;; at += strcspn(at, ",") + 1) {
        memcpy(grants.list[grants.n++].prefix, at, strcspn(at, ","));
        if (strchr(at, ',') == nullptr)
            return grants;
    }
}

static const struct {
    const char *prefixes, *asked;
    bool is_covered;
    enum prefix_fit fit;
    const char *narrowed;
} questions[] = {
    {"a/", "a/", true, PREFIX_FITS, "a/"},
    {"a/", "a/x", true, PREFIX_FITS, "a/x"},
    {"a/", "a", false, PREFIX_FITS, "a/"},
    {"a/", "", false, PREFIX_FITS, "a/"},
    {"a/", "ab", false, PREFIX_FOREIGN, nullptr},
    {"a/", "A/", false, PREFIX_FOREIGN, nullptr},
    {"a/", "xa/", false, PREFIX_FOREIGN, nullptr},
    {"", "", true, PREFIX_FITS, ""},
    {"", "x", true, PREFIX_FITS, "x"},
    {"a/,b/", "a/x", true, PREFIX_FITS, "a/x"},
    {"a/,b/", "b/x", true, PREFIX_FITS, "b/x"},
    {"a/,b/", "a", false, PREFIX_FITS, "a/"},
    {"a/,b/", "b", false, PREFIX_FITS, "b/"},
    {"a/,b/", "c/", false, PREFIX_FOREIGN, nullptr},
    {"a/,b/", "", false, PREFIX_SPANS, nullptr},
    {"a/x/,a/yy/", "a/", false, PREFIX_SPANS, nullptr},
    {"a/xx/,a/y/", "a/", false, PREFIX_SPANS, nullptr},
    {"a/x/,a/", "", false, PREFIX_FITS, "a/"},
    {"a/,a/x/", "", false, PREFIX_FITS, "a/"},
    {"a/x/,a/y/,a/", "a", false, PREFIX_FITS, "a/"},
    {"a/x/,a/y/,a/", "a/", true, PREFIX_FITS, "a/"},
    {"a/,", "", true, PREFIX_FITS, ""},
    {"1,2,3,4,5,6,7,8", "8", true, PREFIX_FITS, "8"},
};

START_TEST(a_name_needs_one_prefix_and_a_list_exactly_one)
{
    const struct caller_grants grants = grants_of(questions[_i].prefixes);
    const char *asked = questions[_i].asked, *narrowed = nullptr;

    ck_assert(caller_grants_cover(&grants, asked) == questions[_i].is_covered);
    ck_assert(caller_grants_touch(&grants, asked) == (questions[_i].fit != PREFIX_FOREIGN));
    ck_assert_int_eq(caller_grants_narrow(&grants, asked, &narrowed), questions[_i].fit);
    ck_assert_pstr_eq(narrowed, questions[_i].narrowed);
}
END_TEST

START_TEST(a_session_lies_where_leases_are_allowed)
{
    struct caller_grants grants = {.list = {{"a/", "", "object/*", "one"},
                                            {"", "b/", "lease/issue", "two"},
                                            {"c/", "", "*/*", "three"}},
                                   3};
    json_t *list = caller_grants_json(&grants);
    char *json = json_dumps(json_array_get(list, 1), JSON_COMPACT);

    ck_assert_str_eq(json, "{\"prefix\":\"b/\",\"rights\":\"lease/issue\",\"capability\":\"two\"}");
    ck_assert_str_eq(caller_grants_session_prefix(&grants), "b/");
    grants.n = 1;
    ck_assert_str_eq(caller_grants_session_prefix(&grants), "a/");
    ck_assert_uint_eq(json_array_size(list), 3);
    json_decref(list);
    free(json);
}
END_TEST

START_TEST(a_message_lists_all_prefixes)
{
    static const char *const rows[][2] = {
        {"a", "\"a\""}, {"a,b", "\"a\" or \"b\""}, {"a,b,c", "\"a\", \"b\" or \"c\""}};
    const struct caller_grants grants = grants_of(rows[_i][0]);
    const struct prefix_words words = caller_grants_words(&grants);

    ck_assert_str_eq(words.text, rows[_i][1]);
}
END_TEST

/* ---- the file ---- */

static struct caller_file file;

/* Returns the field that is refused, or "". */
static const char *read_text(const char *text)
{
    static struct error_detail detail;
    char path[] = "/tmp/apm2-caller-XXXXXX";
    const int fd = mkstemp(path);

    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    const enum apm_err err = caller_file_read(path, "ci", &file, &detail);
    (void)close(fd);
    (void)unlink(path);
    if (err == APM_OK)
        return "";
    *strrchr(detail.text, '"') = 0;
    return strchr(detail.text, '"') + 1;
}

#define HASH(digit) digit digit digit digit digit digit digit digit
#define ONES HASH("11111111")
#define TWOS HASH("22222222")
#define GRANT "\"capability\": \"c\", \"rights\": \"a/b\""
#define MORE "{\"prefix\": \"b/\", " GRANT "}"
#define BEGINNING "{\"namespace\": \"n\", \"token_hash\": \"" ONES "\", "
#define USUAL BEGINNING "\"prefix\": \"a/\", " GRANT
#define RULE "{\"issuer\": \"i\", \"audience\": \"a\", \"jwks\": \"/k\", \"claims\": [\"sub=x\"]}"

static const char *const texts[][2] = {
    {USUAL "}", ""},
    {BEGINNING "\"prefix\": \"\", " GRANT "}", ""},
    {BEGINNING GRANT "}", "prefix"},
    {BEGINNING "\"prefix\": null, " GRANT "}", "prefix"},
    {BEGINNING "\"prefix\": \"a\", \"rights\": \"a/b\"}", "capability"},
    {BEGINNING "\"prefix\": \"a\", \"capability\": \"c\"}", "rights"},
    {USUAL ", \"inherited_prefix\": 1}", "inherited_prefix"},
    {USUAL ", \"more_prefixes\": " MORE "}", "more_prefixes"},
    {USUAL ", \"more_prefixes\": [{" GRANT "}]}", "more_prefixes"},
    {USUAL ", \"more_prefixes\": [" MORE "," MORE "," MORE "," MORE "," MORE "," MORE "," MORE "]}",
     ""},
    {USUAL ", \"more_prefixes\": [" MORE "," MORE "," MORE "," MORE "," MORE "," MORE "," MORE
           "," MORE "]}",
     "more_prefixes"},
    {USUAL ", \"added_ms\": -1}", "added_ms"},
    {USUAL ", \"login_max_ms\": \"1h\"}", "login_max_ms"},
    {USUAL ", \"previous\": {\"until_ms\": 1, \"token_hash\": \"" TWOS "\", \"oidc\": {}}}",
     "previous"},
    {USUAL ", \"previous\": {\"token_hash\": \"" TWOS "\"}}", "previous"},
    {USUAL ", \"etcd_read\": []}", "etcd_read"},
    {USUAL ", \"etcd_write\": []}", "etcd_read"},
    {USUAL ", \"etcd_write\": [\"x\"]}", "key_space"},
    {BEGINNING "\"key_space\": \"a/\", " GRANT "}", "etcd_read"},
    {BEGINNING "\"key_space\": \"a/\", \"etcd_read\": [\"x\"], " GRANT "}", ""},
    {USUAL ", \"former_capabilities\": [1]}", "former_capabilities"},
};

START_TEST(a_file_that_says_too_little_allows_nothing)
{
    const char *refused = read_text(texts[_i][0]);

    ck_assert_str_eq(refused, texts[_i][1]);
}
END_TEST

START_TEST(a_file_is_written_as_it_was_read)
{
    static const char text[] =
        "{\"namespace\": \"n\", \"prefix\": \"\", \"inherited_prefix\": \"a/\", " GRANT
        ", \"more_prefixes\": [" MORE ", {\"prefix\": \"c/\", " GRANT "}], \"added_ms\": 5, "
        "\"login_max_ms\": 6, \"login\": true, \"oidc\": " RULE ", \"previous\": {\"until_ms\": 7, "
        "\"token_hash\": \"" TWOS "\", \"oidc\": " RULE "}, \"former_capabilities\": [\"f\"]}";

    ck_assert(read_text(text)[0] == 0);
    ck_assert(file.grants.n == 3 && file.added_ms == 5 && file.login_max_ms == 6);
    char *written = caller_file_text(&file);
    json_t *before = json_loads(text, 0, nullptr), *after = json_loads(written, 0, nullptr);
    ck_assert_msg(json_equal(before, after), "%s", written);
    json_decref(before);
    json_decref(after);
    free(written);
}
END_TEST

static uint64_t accepts_until(bool is_certificate, uint8_t byte)
{
    struct caller_credential credential = {.is_certificate = is_certificate};

    memset(credential.hash.b, byte, sizeof(credential.hash.b));
    return caller_file_accepts_until(&file, &credential);
}

START_TEST(an_old_credential_lasts_for_the_overlap_and_keeps_its_kind)
{
    ck_assert(read_text(USUAL ", \"previous\": {\"until_ms\": 7, \"certificate_sha256\": \"" TWOS
                              "\"}}")[0] == 0);
    ck_assert(accepts_until(false, 0x11) == UINT64_MAX && accepts_until(true, 0x22) == 7);
    ck_assert(accepts_until(true, 0x11) == 0 && accepts_until(false, 0x22) == 0);
    ck_assert(accepts_until(true, 0x33) == 0 && accepts_until(false, 0) == 0);
}
END_TEST

START_TEST(a_name_is_safe_in_a_path)
{
    ck_assert(caller_name_is_valid("a") && caller_name_is_valid("7_a-Z"));
    ck_assert(caller_name_is_valid(HASH("abcde")) && !caller_name_is_valid(HASH("abcde") "f"));
    ck_assert(!caller_name_is_valid("") && !caller_name_is_valid("-a") &&
              !caller_name_is_valid("_"));
    ck_assert(!caller_name_is_valid("a/b") && !caller_name_is_valid("a.b"));
}
END_TEST

UNIT_MAIN("caller_grants", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_name_needs_one_prefix_and_a_list_exactly_one, 0,
                        N_ELEMENTS(questions));
    tcase_add_test(tc, a_session_lies_where_leases_are_allowed);
    tcase_add_loop_test(tc, a_message_lists_all_prefixes, 0, 3);
    tcase_add_loop_test(tc, a_file_that_says_too_little_allows_nothing, 0, N_ELEMENTS(texts));
    tcase_add_test(tc, a_file_is_written_as_it_was_read);
    tcase_add_test(tc, an_old_credential_lasts_for_the_overlap_and_keeps_its_kind);
    tcase_add_test(tc, a_name_is_safe_in_a_path);
})
