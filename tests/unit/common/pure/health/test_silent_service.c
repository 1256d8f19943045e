/* Why a service does not answer, and what to do about it. */
#include "common/pure/health/verdict.h"

#include "tests/support/unit.h"

static struct facts facts;
static struct verdict verdict;

/* A node that loads does not judge the cluster. */
static void fixture(void)
{
    facts = (struct facts){.is_consensus_up = true,
                           .is_loading = true,
                           .n = 1,
                           .validators = {{.id = "n1"}},
                           .n_services = 1,
                           .services = {{.name = "anti-entropy"}},
                           .crashes = {{.service = "consensus"}, {.service = "anti-entropy"}}};
}

static uint32_t count_advice(const char *id, const char *part)
{
    uint32_t n = 0;

    verdict_reach(&facts, &verdict);
    for (uint32_t i = 0; i < verdict.n; i++)
        n += (id == nullptr || strcmp(verdict.reasons[i].id, id) == 0) &&
             strstr(verdict.reasons[i].command, part) != nullptr;
    return n;
}

START_TEST(stopped_and_hanging_have_their_own_advice)
{
    ck_assert_uint_eq(count_advice("service_silent", "service list"), 1);
    facts.crashes[1].is_alive = true;
    ck_assert_uint_eq(count_advice("service_hangs", "service restart anti-entropy"), 1);
    facts.crashes[1] = (struct crash_facts){.service = "anti-entropy", .was_stopped = true};
    ck_assert_uint_eq(count_advice("service_stopped", "service start anti-entropy"), 1);
}
END_TEST

START_TEST(nothing_is_to_be_restarted_while_a_disk_may_hang)
{
    static const struct health_reports disk = {.n = 1, .list = {{.id = "disk_hangs"}}};

    facts.crashes[0].is_alive = facts.crashes[1].is_alive = true;
    facts.own_reports = &disk;
    ck_assert_uint_eq(count_advice(nullptr, "restart"), 0);
    facts.own_reports = nullptr;
    facts.is_consensus_up = false;
    ck_assert_uint_eq(count_advice(nullptr, "restart"), 0);
    ck_assert_uint_eq(count_advice("service_stuck", "doctor"), 2);
}
END_TEST

START_TEST(the_reason_for_an_end_outlasts_the_process)
{
    facts.is_consensus_up = false;
    facts.crashes[0].is_alive = true; /* it is starting again */
    facts.crashes[0].end = (struct health_report){.id = "signer_dead"};
    ck_assert_uint_eq(count_advice("signer_dead", "apm2-consensus"), 1);
    ck_assert_uint_eq(count_advice("service_stuck", ""), 0);
}
END_TEST

START_TEST(a_fault_of_the_database_is_named_once)
{
    static const struct health_reports reports = {
        .n = 2,
        .list = {{.id = "database_lock", .detail = "for 7 s", .extra = "77"},
                 {.id = "database_lock", .detail = "for 8 s", .extra = "77"}}};

    facts.reports = &reports;
    ck_assert_uint_eq(count_advice("database_lock", "pg_terminate_backend(77)"), 1);
}
END_TEST

UNIT_MAIN("silent_service", fixture, nullptr, {
    tcase_add_test(tc, stopped_and_hanging_have_their_own_advice);
    tcase_add_test(tc, nothing_is_to_be_restarted_while_a_disk_may_hang);
    tcase_add_test(tc, the_reason_for_an_end_outlasts_the_process);
    tcase_add_test(tc, a_fault_of_the_database_is_named_once);
})
