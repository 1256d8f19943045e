#include "common/platform/service/health_report.h"
#include "common/platform/service/verdict_json.h"
#include "tests/support/unit.h"

static struct health_reports reports;
static struct verdict verdict;

static void setup(void)
{
    reports.n = 0;
}

/* As the reports reach consensus, and the verdict reaches the exporter. */
static void judge(void)
{
    static struct health_reports sent;
    const struct facts facts = {.is_consensus_up = true,
                                .n = 1,
                                .silence_ms = 2000,
                                .idle_ms = 6000,
                                .validators = {{.id = "n1", .hears = 1}},
                                .reports = &sent};
    json_t *list = reports_to_json(&reports), *body = json_object();

    sent.n = 0;
    reports_add_json(&sent, list, "anti-entropy");
    verdict_reach(&facts, &verdict);
    verdict_add_to_json(&verdict, body);
    verdict_from_json(body, &verdict);
    json_decref(list);
    json_decref(body);
}

/* The runbook's limits, on both sides of each. */
static const struct limit {
    enum metric metric;
    enum metric_label label;
    double value;
    enum health_level want;
    const char *text, *command; /* nullptr: no reason */
} limits[] = {
    {METRIC_evidence_unacknowledged, LABEL_replay, 1, LEVEL_CRITICAL,
     "1 piece of Byzantine evidence to look into", "list"},
    {METRIC_evidence_unacknowledged, LABEL_replay, 3, LEVEL_CRITICAL, "3 pieces of", "list"},
    {METRIC_merge_lag, LABEL_none, 10, LEVEL_HEALTHY, nullptr, nullptr},
    {METRIC_merge_lag, LABEL_none, 11, LEVEL_DEGRADED, "lags by 11 s on n1", "sync status"},
    {METRIC_anchor_overdue, LABEL_none, 120, LEVEL_HEALTHY, nullptr, nullptr},
    {METRIC_anchor_overdue, LABEL_none, 121, LEVEL_DEGRADED, "n1 has waited 121 s", "sync status"},
    {METRIC_shares_full, LABEL_none, 1, LEVEL_DEGRADED, "1 share for observations is full on n1",
     "sync status"},
    {METRIC_shares_full, LABEL_none, 2, LEVEL_DEGRADED, "2 shares for observations are full",
     "sync status"},
    {METRIC_damage_wait, LABEL_none, 10, LEVEL_HEALTHY, nullptr, nullptr},
    {METRIC_damage_wait, LABEL_none, 11, LEVEL_DEGRADED, "offered them for 11 s", "sync status"},
    {METRIC_conflicts_last_hour, LABEL_none, 100, LEVEL_HEALTHY, nullptr, nullptr},
    {METRIC_conflicts_last_hour, LABEL_none, 101, LEVEL_DEGRADED, "101 conflicts", "conflicts"},
    {METRIC_conflicts_last_hour, LABEL_none, 501, LEVEL_CRITICAL, "more than 500", "conflicts"},
};

START_TEST(each_limit_holds)
{
    const struct limit *limit = &limits[_i];
    struct metrics *metrics =
        metrics_new(&(struct metric_owner){.sets = ~UINT32_C(0), .node = "n1", .service = "any"});

    metric_set_for(metrics, limit->metric, limit->label, limit->value);
    health_report_limits(&reports, metrics);
    metrics_destroy(&metrics);
    judge();
    ck_assert_int_eq(verdict.level, limit->want);
    ck_assert_uint_eq(verdict.n, limit->text != nullptr);
    if (limit->text == nullptr)
        return;
    ck_assert_msg(strstr(verdict.reasons[0].text, limit->text) != nullptr, "%s",
                  verdict.reasons[0].text);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].command, limit->command));
}
END_TEST

START_TEST(a_report_names_its_service_and_its_validator)
{
    (void)health_report(&reports, HEALTH_service_not_ready, nullptr, "%s", "caf\xe9");
    (void)health_report(&reports, HEALTH_no_database, "n3", "%s", "");
    judge();
    ck_assert_uint_eq(verdict.n, 2);
    ck_assert_str_eq(verdict.reasons[0].text, "the service anti-entropy is not ready: caf?");
    ck_assert_str_eq(verdict.reasons[0].service, "anti-entropy");
    ck_assert_str_eq(verdict.reasons[0].validator, "n1");
    ck_assert_str_eq(verdict.reasons[1].id, "no_database");
    ck_assert_str_eq(verdict.reasons[1].command, "apm2 doctor  # on n3");
    ck_assert_str_eq(verdict.reasons[1].runbook, "apm2postgresdown");
}
END_TEST

START_TEST(a_row_of_a_newer_program_is_left_out)
{
    reports = (struct health_reports){1, {{.id = "of_a_later_release"}}};
    judge();
    ck_assert_int_eq(verdict.level, LEVEL_HEALTHY);
}
END_TEST

START_TEST(the_list_is_bounded)
{
    for (uint32_t i = 0; i < 2 * REPORTS_MAX; i++)
        (void)health_report(&reports, HEALTH_no_database, nullptr, "%u", i);
    ck_assert_uint_eq(reports.n, REPORTS_MAX);
    ck_assert_str_eq(reports.list[0].detail, "0");
}
END_TEST

UNIT_MAIN("health_report", setup, nullptr, {
    tcase_add_loop_test(tc, each_limit_holds, 0, N_ELEMENTS(limits));
    tcase_add_test(tc, a_report_names_its_service_and_its_validator);
    tcase_add_test(tc, a_row_of_a_newer_program_is_left_out);
    tcase_add_test(tc, the_list_is_bounded);
})
