#include "common/pure/read/vouched.h"
#include "services/libapm2/confirm/agreed_answer.h"
#include "tests/support/unit.h"

#define LEASE(details) "{'leases':[{'holder':'a','token':7," details "}]}"

/* JSON with single quotes, which is easier to read here. */
static char *json_of(const char *text)
{
    char *json = strdup(text);

    for (char *at = json; (at = strchr(at, '\'')) != nullptr;)
        *at = '"';
    return json;
}

static const struct {
    const char *verb, *error;
    const char *answers[3];
    const char *found; /* nullptr: the first two differ in their fact */
} cases[] = {
    /* The median, whichever way the liar errs. */
    {"leases",
     "OK",
     {LEASE("'expires_ms':10,'free_ms':11"), LEASE("'expires_ms':20,'free_ms':21"),
      LEASE("'expires_ms':99,'free_ms':0")},
     LEASE("'expires_ms':20,'free_ms':11")},
    /* Of two, the holder stops at the earlier end, and others wait for the later one. */
    {"leases",
     "OK",
     {LEASE("'state':'ending','expires_ms':10,'free_ms':11"),
      LEASE("'state':'held','expires_ms':20,'free_ms':21")},
     LEASE("'state':'held','expires_ms':10,'free_ms':21")},
    /* Members that one has made up, left out, or given another type. */
    {"leases",
     "OK",
     {LEASE("'members':9,'provisional':true,'x':[1],'ttl_ms':'long'"),
      LEASE("'ttl_ms':5,'renewals':1"), LEASE("'ttl_ms':6,'renewals':2")},
     LEASE("'ttl_ms':5,'renewals':1")},
    /* Two versions. */
    {"leases",
     "OK",
     {LEASE("'ttl_ms':5"), LEASE("'ttl_ms':5,'seq':7"), LEASE("'ttl_ms':5,'seq':7")},
     LEASE("'ttl_ms':5,'seq':7")},
    {"leases",
     "OK",
     {"{'leases':[],'queue':['z','c','b','a'],'next':1}", "{'leases':[],'queue':['a','b']}",
      "{'leases':[],'queue':['a','b','c']}"},
     "{'leases':[],'queue':['a','b','c']}"},
    {"leases", "OK", {LEASE("'id':'1'"), LEASE("'id':'2'")}, nullptr},
    {"leases", "OK", {LEASE("'id':'1'"), "{'leases':[]}"}, nullptr},
    {"capabilities",
     "OK",
     {"{'capabilities':[{'state':'live'}]}", "{'capabilities':[{'state':'revoked'}]}"},
     nullptr},
    {"event_get",
     "OK",
     {"{'state':'executed','events':[{'outcome':'X','reason':'new'}]}",
      "{'state':'ordered','events':[{'outcome':'X','reason':'old'}]}"},
     "{'state':'ordered','events':[{'outcome':'X'}]}"},
    {"event_get", "OK", {"{'height':1}", "{'height':2}"}, nullptr},
    {"event_get",
     "OK",
     {"{'events':[{'payload':{'reason':'a'}}]}", "{'events':[{'payload':{'reason':'b'}}]}"},
     nullptr},
    {"parameters",
     "OK",
     {"{'changes':1,'used':{'n':1}}", "{'changes':1,'used':{'n':900}}",
      "{'changes':1,'used':{'n':2}}"},
     "{'changes':1,'used':{'n':2}}"},
    {"event_get",
     "NOT_FOUND",
     {"{'message':'up to 1000'}", "{'message':'up to 99'}", "{'message':'?'}"},
     "{'message':'up to 99'}"},
};

START_TEST(answers_are_merged)
{
    const struct read_context context = {.rule = read_rule_for(cases[_i].verb)};
    struct agreeing agreeing = {.n_needed = 2};
    struct answer_digest digests[3];
    char *texts[3] = {nullptr};

    for (uint32_t i = 0; i < 3 && cases[_i].answers[i] != nullptr; i++, agreeing.n++) {
        texts[i] = json_of(cases[_i].answers[i]);
        agreeing.statements[i] = (struct statement){.error = cases[_i].error, .text = texts[i]};
        digests[i] = answer_digest_of(&context, &agreeing.statements[i]);
        agreeing.digests[i] = &digests[i];
        ck_assert(hash_eq(&digests[i].fact, &digests[0].fact) ==
                  (i == 0 || cases[_i].found != nullptr));
    }
    if (cases[_i].found != nullptr) {
        struct agreed_answer agreed = agreed_answer_of(&context, &agreeing);
        char *expected = json_of(cases[_i].found);
        ck_assert_str_eq(agreed.text, expected);
        free(expected);
        agreed_answer_release(&agreed);
    }
    for (uint32_t i = 0; i < 3; i++)
        free(texts[i]);
}
END_TEST

/* An actor has two details, and each number here is one byte. */
START_TEST(details_of_a_page_are_merged_row_by_row)
{
    const struct span details[] = {span_of("\1\5\2\6", 4), span_of("\2\4\2\7", 4),
                                   span_of("\0\177\0\0", 4)};
    uint8_t merged[8];
    struct writer writer = writer_of(merged, sizeof(merged));

    ck_assert(vouched_details_fit(ROWS_ACTORS, details[0], 2));
    ck_assert(!vouched_details_fit(ROWS_ACTORS, details[0], 1));
    ck_assert(!vouched_details_fit(ROWS_ACTORS, details[0], UINT64_C(1) << 63 | 2));
    ck_assert(!vouched_details_fit(ROWS_ACTORS, span_of("\1\xc0", 2), 1));
    vouched_details(ROWS_ACTORS, details, 3, 2, &writer);
    ck_assert_uint_eq(writer.size, 4);
    ck_assert_mem_eq(merged, "\1\5\2\6", 4);
}
END_TEST

UNIT_MAIN("agreed", nullptr, nullptr, {
    tcase_add_loop_test(tc, answers_are_merged, 0, N_ELEMENTS(cases));
    tcase_add_test(tc, details_of_a_page_are_merged_row_by_row);
})
