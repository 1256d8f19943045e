/* From what a probe saw to its cause, from causes over time to a fault, and from faults to reasons.
 */
#include <stdio.h>

#include "common/pure/health/verdict.h"
#include "tests/support/unit.h"

static const struct {
    struct port_sighting sighting;
    enum port_cause want;
} sightings[] = {
    {{PORT_STEP_ADDRESS, PORT_END_DENIED}, PORT_NO_NAME},
    {{PORT_STEP_ADDRESS, PORT_END_TIMEOUT}, PORT_NO_NAME_SERVER},
    {{PORT_STEP_CONNECTION, PORT_END_NOT_TRIED}, PORT_UNKNOWN},
    {{PORT_STEP_CONNECTION, PORT_END_NO_ROUTE}, PORT_NO_ROUTE},
    {{PORT_STEP_CONNECTION, PORT_END_TIMEOUT}, PORT_DROPPED},
    {{PORT_STEP_CONNECTION, PORT_END_RESET}, PORT_CLOSED},
    {{PORT_STEP_PROTOCOL, PORT_END_TIMEOUT}, PORT_HANGS},
    {{PORT_STEP_PROTOCOL, PORT_END_CLOSED}, PORT_HANGS_UP},
    {{PORT_STEP_PROTOCOL, PORT_END_NONSENSE}, PORT_STRANGER},
    {{PORT_STEP_PROTOCOL, PORT_END_DENIED}, PORT_OTHER_KEY},
    {{PORT_STEP_KEY, PORT_END_CLOSED}, PORT_OTHER_KEY},
    {{PORT_STEP_KEY, PORT_END_RESET}, PORT_HANGS_UP},
    {{PORT_STEP_ADMISSION, PORT_END_TIMEOUT}, PORT_HANGS},
    {{PORT_STEP_ADMISSION, PORT_END_DENIED}, PORT_REFUSES_KEY},
    {{PORT_STEP_ADMISSION, PORT_END_DONE}, PORT_WORKS},
};

START_TEST(each_sighting_has_its_cause)
{
    ck_assert_int_eq(port_cause_of(sightings[_i].sighting), sightings[_i].want);
}
END_TEST

START_TEST(a_fault_counts_after_three_failures_and_eight_seconds)
{
    struct port_record quick = {0}, rare = {0};

    port_record_add(&quick, PORT_WORKS, 500);
    for (uint64_t now_ms = 1000; now_ms < 9000; now_ms += 1000)
        port_record_add(&quick, PORT_CLOSED, now_ms);
    ck_assert(quick.cause == PORT_WORKS && port_record_is_in_doubt(&quick));
    port_record_add(&quick, PORT_CLOSED, 9000);
    ck_assert(quick.cause == PORT_CLOSED && quick.has_worked && !port_record_is_in_doubt(&quick));

    port_record_add(&rare, PORT_HANGS, 1000);
    port_record_add(&rare, PORT_HANGS, 60000);
    ck_assert_int_eq(rare.cause, PORT_UNKNOWN);
    port_record_add(&rare, PORT_DROPPED, 61000);
    ck_assert(rare.cause == PORT_DROPPED && !rare.has_worked);
}
END_TEST

START_TEST(one_success_ends_a_fault_and_one_odd_failure_does_not_rename_it)
{
    struct port_record record = {0};

    for (uint64_t now_ms = 0; now_ms <= 8000; now_ms += 4000)
        port_record_add(&record, PORT_CLOSED, now_ms);
    port_record_add(&record, PORT_STRANGER, 10000);
    ck_assert_int_eq(record.cause, PORT_CLOSED);
    port_record_add(&record, PORT_STRANGER, 12000);
    ck_assert_int_eq(record.cause, PORT_STRANGER);
    port_record_add(&record, PORT_WORKS, 14000);
    port_record_add(&record, PORT_CLOSED, 34000);
    ck_assert_int_eq(record.cause, PORT_WORKS);
}
END_TEST

/* ---- the verdict ---- */

static struct facts facts;
static struct verdict verdict;

static void begin(uint32_t n)
{
    static const uint16_t numbers[PORT_KINDS] = {9090, 9091, 9096, 9097};
    static char ids[VALIDATORS_MAX][8];

    facts = (struct facts){.is_consensus_up = true,
                           .n = n,
                           .silence_ms = 2000,
                           .idle_ms = 6000,
                           .committed_ms = AGE_NEVER,
                           .stall_ms = 2000};
    for (uint32_t i = 0; i < n; i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "n%u", (uint8_t)(i + 1));
        facts.validators[i] =
            (struct validator_facts){.id = ids[i], .host = "host", .hears = UINT64_MAX};
        for (enum port_kind kind = 0; kind < PORT_KINDS; kind++)
            facts.validators[i].ports[kind] = (struct port_state){PORT_WORKS, numbers[kind]};
    }
}

constexpr unsigned N1 = 1;
constexpr unsigned N2 = 2;
constexpr unsigned N7 = 64;
#define OTHERS (UINT64_MAX - 1)
#define KIND(name) (1u << PORT_##name)

static const struct row {
    uint32_t n;
    uint64_t faulty, silent;
    unsigned kinds;
    enum port_cause cause;
    const char *id, *text; /* of the only reason beside the quorum's */
} rows[] = {
    {7, N2, 0, KIND(ANTI_ENTROPY), PORT_CLOSED, "port_blocked",
     "port 9091 (anti-entropy) of n2 at host is closed"},
    {4, UINT64_MAX, 0, KIND(ANTI_ENTROPY), PORT_DROPPED, "port_blocked",
     "port 9091 (anti-entropy) of n1, n2, n3 and n4 gives no answer"},
    {VALIDATORS_MAX, UINT64_MAX, 0, KIND(CLIENTS) | KIND(GREETING), PORT_HANGS, "port_hangs",
     "each of the ports 9096 (clients) and 9097 (greeting) of n1, n2, n3, n4 and 60 more accepts"},
    {7, N1, 0, KIND(GREETING), PORT_STRANGER, "port_taken", "9097 (greeting) of n1 at host is an"},
    {7, N7, N7, 15, PORT_CLOSED, "not_heard",
     "n7 is not heard from: port 9090 (consensus) of n7 at host is closed"},
    {7, N7, N7, 15, PORT_HANGS, "not_heard", "gives no answer to the handshake"},
    {7, N7, N7, 15, PORT_UNKNOWN, "not_heard", "n7 is not heard from"},
    {7, N7, N7, 15, PORT_WORKS, "reached_but_silent", "n7 is not heard from, although"},
    {7, N7, N7, 15, PORT_OTHER_KEY, "port_taken", "of n7 at host is answered with another key"},
    {7, N2, 0, 15, PORT_NO_NAME, "name_unresolved", "the name host of n2 does not resolve"},
    {7, OTHERS, OTHERS, 15, PORT_NO_NAME_SERVER, "name_unresolved", "and 2 more does not resolve"},
    {4, OTHERS, OTHERS, 15, PORT_REFUSES_KEY, "key_refused", "n3 and n4 refuses the key of n1"},
    {4, OTHERS, OTHERS, 15, PORT_CLOSED, "reaches_nobody", "of n2, n3 and n4 is closed"},
    {4, N1, OTHERS, KIND(CONSENSUS), PORT_DROPPED, "port_blocked", "(consensus) of n1 at host"},
    {4, UINT64_MAX, OTHERS, KIND(CONSENSUS), PORT_DROPPED, "port_blocked", "of n1, n2, n3 and n4"},
    {4, 0, OTHERS, 0, PORT_WORKS, "hears_nobody", "n1 hears none of the others"},
};

START_TEST(one_fault_is_one_reason)
{
    const struct row *row = &rows[_i];

    begin(row->n);
    for (uint32_t i = 0; i < row->n; i++) {
        if ((row->silent & bit_u64(i)) != 0)
            facts.validators[i].heard_age_ms = AGE_NEVER;
        for (enum port_kind kind = 0; kind < PORT_KINDS; kind++)
            if ((row->faulty & bit_u64(i)) != 0 && (row->kinds & (1u << kind)) != 0)
                facts.validators[i].ports[kind].cause = row->cause;
    }
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, row->silent == OTHERS ? 2 : 1);
    const struct reason *reason = &verdict.reasons[verdict.n - 1];
    ck_assert_str_eq(reason->id, row->id);
    ck_assert_msg(strstr(reason->text, row->text) != nullptr, "%s", reason->text);
}
END_TEST

START_TEST(a_port_that_is_blocked_explains_why_its_validator_hears_too_few)
{
    begin(7);
    facts.validators[3].duty = DUTY_HEARS_FEW;
    facts.validators[3].hears = 1 << 3;
    facts.validators[3].ports[PORT_CONSENSUS].cause = PORT_DROPPED;
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 1);
    ck_assert_str_eq(verdict.reasons[0].id, "port_blocked");
    ck_assert_str_eq(verdict.reasons[0].validator, "n4");
    ck_assert_uint_eq(verdict.n_working, 6);
}
END_TEST

START_TEST(different_faults_are_not_mixed)
{
    begin(7);
    facts.validators[1].ports[PORT_CLIENTS].cause = PORT_CLOSED;
    facts.validators[2].ports[PORT_ANTI_ENTROPY].cause = PORT_CLOSED;
    facts.validators[3].ports[PORT_CLIENTS].cause = PORT_STRANGER;
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 3);
    ck_assert_ptr_nonnull(
        strstr(verdict.reasons[0].text, "9096 (clients) of n2 at host is closed"));
    ck_assert_ptr_nonnull(strstr(verdict.reasons[1].text, "9091 (anti-entropy) of n3 at"));
    ck_assert_ptr_nonnull(strstr(verdict.reasons[2].text, "9096 (clients) of n4 at host is answ"));
    ck_assert_uint_eq(verdict.n_working, 7);
}
END_TEST

START_TEST(a_service_that_is_down_explains_its_own_port)
{
    begin(4);
    facts.services[facts.n_services++] = (struct service_facts){.name = "anti-entropy"};
    facts.validators[0].ports[PORT_ANTI_ENTROPY].cause = PORT_CLOSED;
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 1);
    ck_assert_str_eq(verdict.reasons[0].service, "anti-entropy");
}
END_TEST

START_TEST(the_original_names_its_copy)
{
    begin(4);
    facts.validators[0].is_copied = true;
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 1);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "two machines use the key of n1"));
}
END_TEST

UNIT_MAIN("ports", nullptr, nullptr, {
    tcase_add_loop_test(tc, each_sighting_has_its_cause, 0, N_ELEMENTS(sightings));
    tcase_add_test(tc, a_fault_counts_after_three_failures_and_eight_seconds);
    tcase_add_test(tc, one_success_ends_a_fault_and_one_odd_failure_does_not_rename_it);
    tcase_add_loop_test(tc, one_fault_is_one_reason, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, a_port_that_is_blocked_explains_why_its_validator_hears_too_few);
    tcase_add_test(tc, different_faults_are_not_mixed);
    tcase_add_test(tc, a_service_that_is_down_explains_its_own_port);
    tcase_add_test(tc, the_original_names_its_copy);
})
