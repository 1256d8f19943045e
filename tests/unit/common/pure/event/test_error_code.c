#include "common/pure/event/error_code.h"

#include "common/pure/event/refusal.h"
#include "common/pure/observe/report.h"
#include "tests/support/unit.h"

static const struct {
    const char *name;
    struct error_code code;
} names[] = {
    {"PRUNED", {APM_ERR_PRUNED, OUTCOME_APPLIED}},
    {"FAILED", {APM_ERR_FAILED, OUTCOME_APPLIED}},
    {"NO_RIGHT", {APM_ERR_END, OUTCOME_NO_RIGHT}},
    {"LEASE_LOST", {APM_ERR_LEASE_LOST, OUTCOME_LEASE_LOST}},
    {"OF_A_LATER_VERSION", {APM_ERR_END, OUTCOME_APPLIED}},
    {"NO_RIGHTS", {APM_ERR_END, OUTCOME_APPLIED}},
    {"", {APM_ERR_END, OUTCOME_APPLIED}},
};

START_TEST(a_name_gives_its_codes)
{
    const struct error_code code = error_code_of(names[_i].name);

    ck_assert_int_eq(code.err, names[_i].code.err);
    ck_assert_int_eq(code.outcome, names[_i].code.outcome);
}
END_TEST

/* As released programs send them. The last rows are other refusals that look alike. */
static const struct {
    const char *error, *text;
    enum refusal_kind kind;
} sentences[] = {
    {"USAGE", "unknown query \"observations\"", REFUSAL_UNKNOWN_VERB},      /* 0.1.0 to 0.2.0 */
    {"BAD_INPUT", "op: this node knows no such query", REFUSAL_UNKNOWN_OP}, /* 0.3.0: usage */
    {"BAD_INPUT", "op: must be put, add or remove", REFUSAL_UNKNOWN_OP},    /* 0.3.0: a decrease */
    {"DENIED", "this question is answered only on the node's host, whatever key is given",
     REFUSAL_UNKNOWN_QUERY},
    {"BAD_INPUT", "after: is not the `next` of an earlier page", REFUSAL_OTHER},
    {"NOT_FOUND", "op: is the id of no observation", REFUSAL_OTHER},
    {"NOT_FOUND", "unknown query \"observations\"", REFUSAL_OTHER},
};

START_TEST(a_released_sentence_gives_its_kind)
{
    ck_assert_int_eq(refusal_decode(sentences[_i].error, sentences[_i].text).kind,
                     sentences[_i].kind);
}
END_TEST

/* Later clients will depend on it, as this one depends on the sentence of 0.3.0. */
START_TEST(a_report_of_a_later_version_is_refused_likewise)
{
    const char *flaw = report_item_flaw(&(struct wire_reported){.op = REPORT_OPS});

    ck_assert_int_eq(refusal_decode("BAD_INPUT", flaw).kind, REFUSAL_UNKNOWN_OP);
}
END_TEST

UNIT_MAIN("error_code", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_name_gives_its_codes, 0, N_ELEMENTS(names));
    tcase_add_loop_test(tc, a_released_sentence_gives_its_kind, 0, N_ELEMENTS(sentences));
    tcase_add_test(tc, a_report_of_a_later_version_is_refused_likewise);
})
