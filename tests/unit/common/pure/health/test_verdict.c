#include "common/pure/health/verdict.h"
#include "tests/support/unit.h"

static struct facts facts;
static struct verdict verdict;

static const char *const ids[] = {"n1", "n2", "n3",  "n4",  "n5",  "n6", "n7",
                                  "n8", "n9", "n10", "n11", "n12", "n13"};

static void well_with(uint32_t n)
{
    facts = (struct facts){.is_consensus_up = true,
                           .n = n,
                           .silence_ms = 2000,
                           .idle_ms = 6000,
                           .committed_ms = AGE_NEVER,
                           .stall_ms = 2000};
    for (uint32_t i = 0; i < n; i++)
        facts.validators[i] = (struct validator_facts){.id = ids[i],
                                                       .host = "10.0.0.9",
                                                       .port = 9090,
                                                       .heard_age_ms = 500,
                                                       .work_age_ms = 2500,
                                                       .hears = (UINT64_C(1) << n) - 1,
                                                       .is_clock_known = i > 0};
}

static void well(void)
{
    well_with(4);
}

static void silent(void)
{
    facts.validators[2].heard_age_ms = 2000;
}

static void never_heard(void)
{
    facts.validators[2].heard_age_ms = AGE_NEVER;
}

static void idle(void)
{
    facts.validators[2].work_age_ms = 6000;
}

/* Signs probes, and no blocks. */
static void voting_for_nothing(void)
{
    facts.committed_ms = 100;
    facts.validators[2].n_unvoted = 50;
    facts.validators[2].vote_age_ms = 6000;
}

/* All blocks were decided before it came back. */
static void back_since(void)
{
    voting_for_nothing();
    facts.committed_ms = 60001;
}

static void voting_late(void)
{
    voting_for_nothing();
    facts.validators[2].vote_age_ms = 5999;
}

static void observing(void)
{
    facts.validators[2].duty = DUTY_OBSERVES;
}

static void itself_observing(void)
{
    facts.validators[0].duty = DUTY_OBSERVES;
    facts.observing = "the file is missing";
}

static void without_database(void)
{
    facts.validators[2].duty = DUTY_NO_DATABASE;
}

static void itself_without_database(void)
{
    facts.validators[0].duty = DUTY_NO_DATABASE;
    facts.database = "refused";
}

static void without_signer(void)
{
    facts.validators[2].duty = DUTY_NO_SIGNER;
}

static void asking(void)
{
    facts.validators[2].duty = DUTY_STARTS;
}

static void catching_up(void)
{
    facts.validators[2].duty = DUTY_CATCHES_UP;
}

static void deaf(void)
{
    facts.validators[2].hears = 1 << 2;
}

static void says_deaf(void)
{
    facts.validators[2].duty = DUTY_HEARS_FEW;
    facts.validators[2].work_age_ms = AGE_NEVER;
}

/* As a validator of version 0.5.0 does while it lacks the bodies of a few blocks. */
static void behind_without_saying_so(void)
{
    facts.validators[2].is_behind = true;
}

static void refusing(void)
{
    facts.validators[2].duty = DUTY_CASTS_NO_VOTES;
}

static void cut(void)
{
    facts.validators[1].hears &= ~(facts.validators[1].deaf_to = 1 << 3);
    facts.validators[3].hears &= ~(facts.validators[3].deaf_to = 1 << 1);
}

static void cut_one_way(void)
{
    facts.validators[3].hears &= ~(facts.validators[3].deaf_to = 1 << 1);
}

static void just_started(void)
{
    facts.validators[3].hears &= ~UINT64_C(2);
}

static void flapping(void)
{
    facts.validators[2].n_flaps = 5;
}

static void itself_flapping(void)
{
    for (uint32_t i = 1; i < facts.n; i++)
        facts.validators[i].n_flaps = 4;
}

static void fetching_slowly(void)
{
    catching_up();
    facts.validators[2].line = (struct line_facts){.bytes_per_s = 250000, .left_ms = 40000};
}

static void standing_still(void)
{
    catching_up();
    facts.validators[2].line.stalled_ms = 25000;
}

static void narrow(void)
{
    facts.validators[2].line =
        (struct line_facts){.bytes_per_s = 62500, .load_per_s = 250000, .is_narrow = true};
}

static void awaiting_long_packets(void)
{
    facts.validators[3].line.awaits_long = 1 << 1;
}

static void sending_no_long_packets(void)
{
    for (uint32_t i = 0; i < 3; i++)
        facts.validators[i].line.loses_long = 1 << 3;
}

static void clock_ahead(void)
{
    facts.validators[2].clock_ahead_ms = 1400;
}

static void clock_far_behind(void)
{
    facts.validators[2].clock_ahead_ms = -7000;
}

static void own_clock_behind(void)
{
    for (uint32_t i = 1; i < facts.n; i++)
        facts.validators[i].clock_ahead_ms = 3000 + i;
}

static void own_clock_unheard(void)
{
    own_clock_behind();
    facts.validators[2].is_clock_known = facts.validators[3].is_clock_known = false;
    facts.validators[1].clock_ahead_ms = 900;
}

static void no_room(void)
{
    static const struct health_reports full = {
        .n = 1, .list = {{.id = "disk_is_full", .detail = "/var/lib/postgresql"}}};

    facts.own_reports = &full;
}

static void paused(void)
{
    facts.is_paused = true;
}

static void after_expired_recovery(void)
{
    facts.has_expired_recovery = true;
}

static void without_journal(void)
{
    facts.lacks_journal = true;
}

static void one_state_differs(void)
{
    facts.differing = 1u << 3;
    facts.differing_height = 70;
}

static void two_states_differ(void)
{
    facts.differing = 3u << 1;
}

static void crashed_thrice(void)
{
    facts.crashes[0] = (struct crash_facts){.service = "consensus", .n_in_a_row = 3};
}

static void crash_loop(void)
{
    facts.crashes[1] = (struct crash_facts){.service = "anti-entropy", .n_in_a_row = 4};
}

static void service_unready(void)
{
    facts.services[facts.n_services++] =
        (struct service_facts){"anti-entropy", true, false, "database: refused"};
}

static void service_gone(void)
{
    service_unready();
    facts.services[0].is_up = false;
}

static void key_replaced(void)
{
    facts.role = NODE_ROLE_OTHER_KEY;
}

/* Whoever does not work takes this cluster to its quorum, which is a reason of its own. */
#define LAST "if one more fails"

static const struct row {
    const char *label;
    void (*happens)(void);
    enum health_level want;
    const char *parts[2]; /* of some reason; nullptr: no more are expected */
    const char *command;
} rows[] = {
    {"silent", silent, LEVEL_DEGRADED, {LAST, "n3 is not heard from"}, "systemctl status apm2d"},
    {"never heard", never_heard, LEVEL_DEGRADED, {LAST, "n3 is not heard from"}, "# on n3"},
    {"talks only", idle, LEVEL_DEGRADED, {LAST, "n3 is connected and signs nothing"}, "# on n3"},
    {"never votes", voting_for_nothing, LEVEL_DEGRADED, {LAST, "of the last 50"}, "journalctl"},
    {"back since", back_since, LEVEL_HEALTHY, {nullptr}, nullptr},
    {"votes late", voting_late, LEVEL_HEALTHY, {nullptr}, nullptr},
    {"observes", observing, LEVEL_DEGRADED, {LAST, "n3 observes: it signs nothing"}, "# on n3"},
    {"itself observes", itself_observing, LEVEL_DEGRADED, {LAST, "because the file is"}, "# on n1"},
    {"no database", without_database, LEVEL_DEGRADED, {LAST, "its database"}, "doctor  # on n3"},
    {"itself without", itself_without_database, LEVEL_DEGRADED, {LAST, ": refused"}, "doctor"},
    {"no signer", without_signer, LEVEL_DEGRADED, {LAST, "its disk or its signer"}, "status"},
    {"asks its peers", asking, LEVEL_DEGRADED, {LAST, "n3 has started"}, "why"},
    {"catches up", catching_up, LEVEL_DEGRADED, {LAST, "n3 lacks blocks"}, "sync status"},
    {"is behind", behind_without_saying_so, LEVEL_DEGRADED, {LAST, "n3 lacks blocks"}, "sync"},
    {"rate",
     fetching_slowly,
     LEVEL_DEGRADED,
     {LAST, "at 2.0 Mbit/s, with about 40 s left"},
     "sync"},
    {"stalled", standing_still, LEVEL_DEGRADED, {LAST, "n3 is behind and stands still"}, "sync"},
    {"narrow",
     narrow,
     LEVEL_DEGRADED,
     {"500 kbit/s arrive, and the chain grows by 2.0 Mbit/s"},
     "# on n3"},
    {"a late test", awaiting_long_packets, LEVEL_HEALTHY, {nullptr}, nullptr},
    {"long packets",
     sending_no_long_packets,
     LEVEL_DEGRADED,
     {"between n4 and n1, n2, n3"},
     "ping"},
    {"refuses", refusing, LEVEL_DEGRADED, {LAST, "none of the last blocks"}, "journalctl"},
    {"cut", cut, LEVEL_DEGRADED, {"between n2 and n4 is cut in both directions"}, "# on n2"},
    {"cut one way", cut_one_way, LEVEL_DEGRADED, {"one direction: n4 does not hear n2"}, "# on n4"},
    {"not yet cut", just_started, LEVEL_HEALTHY, {nullptr}, nullptr},
    {"flaps",
     flapping,
     LEVEL_DEGRADED,
     {"n3 keeps dropping out: n1 has lost and regained it 5"},
     "# on n3"},
    {"itself flaps", itself_flapping, LEVEL_DEGRADED, {"n1 keeps dropping out"}, "# on n1"},
    {"deaf",
     deaf,
     LEVEL_DEGRADED,
     {LAST, "n3 hears too few of the others"},
     "nc -zv 10.0.0.9 9090"},
    {"says it is deaf", says_deaf, LEVEL_DEGRADED, {LAST, "n3 hears too few"}, "nc -zv"},
    {"a clock", clock_ahead, LEVEL_DEGRADED, {"n3 is 1 s ahead of the others'"}, "chronyc"},
    {"a clock far off", clock_far_behind, LEVEL_CRITICAL, {"n3 is 7 s behind"}, "# on n3"},
    {"this clock", own_clock_behind, LEVEL_DEGRADED, {"n1 is 3 s behind"}, "# on n1"},
    {"two clocks", own_clock_unheard, LEVEL_HEALTHY, {nullptr}, nullptr},
    {"no room", no_room, LEVEL_DEGRADED, {"the disk of n1 is full"}, "doctor"},
    {"paused", paused, LEVEL_CRITICAL, {"n1 is paused"}, "recover"},
    {"expired", after_expired_recovery, LEVEL_CRITICAL, {"recovery that expired"}, "recover"},
    {"no journal", without_journal, LEVEL_DEGRADED, {"n1 cannot write its journal"}, "journalctl"},
    {"a state",
     one_state_differs,
     LEVEL_DEGRADED,
     {"70 the state of n1 differs from that of n4"},
     "ledger states"},
    {"two states", two_states_differ, LEVEL_CRITICAL, {"n2 and 1 more"}, "ledger states"},
    {"a few crashes", crashed_thrice, LEVEL_HEALTHY, {nullptr}, nullptr},
    {"crash loop", crash_loop, LEVEL_DEGRADED, {"restarted 4 times"}, "-t apm2-anti-entropy"},
    {"another key", key_replaced, LEVEL_DEGRADED, {"registered another key"}, "rotate-key"},
    {"a service gone", service_gone, LEVEL_DEGRADED, {"anti-entropy does not"}, "service list"},
    {"not ready", service_unready, LEVEL_DEGRADED, {"not ready: database"}, "-t apm2-anti-entropy"},
};

START_TEST(each_fact_weighs)
{
    const struct row *row = &rows[_i];
    uint32_t n = row->parts[0] == nullptr ? 0 : row->parts[1] == nullptr ? 1 : 2;

    row->happens();
    verdict_reach(&facts, &verdict);
    ck_assert_msg(verdict.level == row->want, "%s: %s", row->label, health_word(verdict.level));
    ck_assert_msg(verdict.n == n, "%s: %u reasons", row->label, verdict.n);
    for (uint32_t i = 0; i < n; i++)
        ck_assert_msg(strstr(verdict.reasons[i].text, row->parts[i]) != nullptr, "%s: %s",
                      row->label, verdict.reasons[i].text);
    if (n > 0)
        ck_assert_msg(strstr(verdict.reasons[n - 1].command, row->command) != nullptr, "%s: %s",
                      row->label, verdict.reasons[n - 1].command);
}
END_TEST

START_TEST(a_low_count_is_not_always_a_lost_quorum)
{
    facts.validators[2].heard_age_ms = facts.validators[3].heard_age_ms = AGE_NEVER;
    facts.is_advancing = _i == 1;
    facts.has_just_woken = _i == 2;
    verdict_reach(&facts, &verdict);
    ck_assert_str_eq(verdict.reasons[0].id, _i == 0 ? "no_quorum" : "not_heard");
    ck_assert_uint_eq(verdict.spare, 0);
}
END_TEST

#define IS(field, value) {offsetof(struct facts, field), (value)}

/* The runbook's limits, on both sides of each. */
static const struct limit {
    const char *label;
    struct {
        size_t field; /* a uint64_t */
        uint64_t value;
    } facts[3];
    enum health_level want;
    const char *part, *command; /* nullptr: no reason */
} limits[] = {
    {"all is well", {{0}}, LEVEL_HEALTHY, nullptr, nullptr},
    {"nearly there", {IS(tip_height, CHAIN_WINDOW)}, LEVEL_HEALTHY, nullptr, nullptr},
    {"behind", {IS(tip_height, 99)}, LEVEL_DEGRADED, "n1 is behind: at height 0 of 99", "sync"},
    {"waits", {IS(n_waiting, 1), IS(waiting_ms, 2000)}, LEVEL_HEALTHY, nullptr, nullptr},
    {"waits long", {IS(n_waiting, 1), IS(waiting_ms, 2001)}, LEVEL_DEGRADED, "1 bundle w", "why"},
    {"a queue moves",
     {IS(n_waiting, 9), IS(waiting_ms, 60000), IS(committed_ms, 10)},
     LEVEL_DEGRADED,
     "9 bundles wait for a decision, the oldest for 60 s",
     "why"},
    {"stuck", {IS(n_waiting, 1), IS(waiting_ms, 6001)}, LEVEL_CRITICAL, "nothing is being", "why"},
    {"lacks a block", {IS(lacking_ms, 10001)}, LEVEL_CRITICAL, "n1 lacks the newest", "recover"},
    {"chain time", {IS(chain_ahead_ms, 5999)}, LEVEL_HEALTHY, nullptr, nullptr},
    {"chain time an hour ahead",
     {IS(chain_ahead_ms, 3600000)},
     LEVEL_CRITICAL,
     "block time is 60 min ahead of the validators' clocks",
     "apm2 governance rewind-time"},
    {"block time ahead, and the clocks back",
     {IS(chain_ahead_ms, 31536000000), IS(clock_step_ms, 31536000000)},
     LEVEL_CRITICAL,
     "365 days ahead",
     "rewind-time"},
    {"all clocks have jumped back",
     {IS(chain_ahead_ms, 3600000), IS(clock_step_ms, (uint64_t)-3600000)},
     LEVEL_CRITICAL,
     "the clock of n1 has jumped 60 min back, and block time is 60 min ahead",
     "chronyc tracking"},
    {"all clocks have jumped",
     {IS(clock_step_ms, 10800000), IS(clock_wait_ms, 45000)},
     LEVEL_DEGRADED,
     "the clock of n1 has jumped 3 h ahead, and block time does not follow it for another 45 s",
     "apm2 consensus accept-clock"},
    {"recoveries", {IS(other_recovery, 4)}, LEVEL_CRITICAL, "epoch 4, so two", "validators"},
    {"one connection left",
     {IS(n_connections, 511), IS(connections_max, 512)},
     LEVEL_HEALTHY,
     nullptr,
     nullptr},
    {"no connection left",
     {IS(n_connections, 512), IS(connections_max, 512)},
     LEVEL_DEGRADED,
     "client_connections_max",
     "config show"},
    {"5 elections", {IS(n_elections, 5)}, LEVEL_HEALTHY, nullptr, nullptr},
    {"6 elections", {IS(n_elections, 6)}, LEVEL_DEGRADED, "6 leaders were replaced", "--verbose"},
    {"11 elections", {IS(n_elections, 11)}, LEVEL_CRITICAL, "11 leaders", "--verbose"},
    {"5%", {IS(n_committed, 950), IS(n_rejected, 50)}, LEVEL_HEALTHY, nullptr, nullptr},
    {"5.1%", {IS(n_committed, 949), IS(n_rejected, 51)}, LEVEL_DEGRADED, "51 of 1000", "grep"},
    {"too slow", {IS(n_committed, 949), IS(n_late, 51)}, LEVEL_DEGRADED, "in time", "grep -i time"},
    {"10.1%", {IS(n_committed, 899), IS(n_rejected, 101)}, LEVEL_CRITICAL, "more than 10%", "grep"},
    {"too few", {IS(n_committed, 1), IS(n_rejected, 18)}, LEVEL_HEALTHY, nullptr, nullptr},
};

START_TEST(each_limit_holds)
{
    const struct limit *limit = &limits[_i];

    for (size_t i = 0; i < N_ELEMENTS(limit->facts) && limit->facts[i].field != 0; i++)
        memcpy((char *)&facts + limit->facts[i].field, &limit->facts[i].value, sizeof(uint64_t));
    verdict_reach(&facts, &verdict);
    ck_assert_msg(verdict.level == limit->want, "%s: %s", limit->label, health_word(verdict.level));
    ck_assert_msg((verdict.n == 0) == (limit->part == nullptr), "%s: %u", limit->label, verdict.n);
    if (limit->part == nullptr)
        return;
    ck_assert_msg(strstr(verdict.reasons[0].text, limit->part) != nullptr, "%s: %s", limit->label,
                  verdict.reasons[0].text);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].command, limit->command));
}
END_TEST

START_TEST(many_elections_name_who_was_replaced)
{
    facts.n_elections = 6;
    facts.last_replaced = "n3, because it was silent";
    verdict_reach(&facts, &verdict);
    ck_assert_str_eq(verdict.reasons[0].text,
                     "6 leaders were replaced within a minute; more than 5 are too many; the last "
                     "was n3, because it was silent");
}
END_TEST

START_TEST(a_node_that_starts_or_is_gone_says_only_that)
{
    facts.is_loading = true;
    verdict_reach(&facts, &verdict);
    ck_assert_int_eq(verdict.level, LEVEL_DEGRADED);
    ck_assert_uint_eq(verdict.n, 1);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "n1 is starting"));
    facts = (struct facts){.is_consensus_up = false};
    verdict_reach(&facts, &verdict);
    ck_assert_int_eq(verdict.level, LEVEL_UNKNOWN);
    ck_assert_uint_eq(verdict.n, 1);
}
END_TEST

/* Whatever keeps two of four from working, nothing can be decided, and all the others say so in
 * the same words. */
START_TEST(two_of_four_are_no_quorum)
{
    static void (*const happens[])(void) = {silent,           idle,           voting_for_nothing,
                                            observing,        deaf,           says_deaf,
                                            without_database, without_signer, asking};
    char said[REASON_BYTES] = "";

    for (size_t i = 0; i < N_ELEMENTS(happens); i++) {
        well();
        happens[i]();
        facts.validators[3] = facts.validators[2];
        facts.validators[3].id = "n4";
        for (facts.self = 0; facts.self < 2; facts.self++) {
            verdict_reach(&facts, &verdict);
            ck_assert_int_eq(verdict.level, LEVEL_CRITICAL);
            ck_assert_uint_eq(verdict.working, 3);
            ck_assert_uint_eq(verdict.n, 3);
            ck_assert(said[0] == 0 || strcmp(said, verdict.reasons[0].text) == 0);
            memcpy(said, verdict.reasons[0].text, sizeof(said));
        }
    }
    ck_assert_ptr_nonnull(strstr(said, "no quorum: 2 of 4 validators work, 3 are needed"));
}
END_TEST

/* Where most are silent, those that are left hear few: that is not their fault. */
START_TEST(nobody_is_deaf_among_the_silent)
{
    for (uint32_t i = 2; i < 4; i++)
        facts.validators[i].heard_age_ms = AGE_NEVER;
    for (uint32_t i = 0; i < 2; i++) {
        facts.validators[i].hears = 3;
        facts.validators[i].duty = DUTY_HEARS_FEW;
    }
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.working, 3);
}
END_TEST

/* Whoever hears nobody looks for the fault at home first. */
START_TEST(a_node_that_is_cut_off_blames_nobody)
{
    for (uint32_t i = 1; i < 4; i++)
        facts.validators[i].heard_age_ms = AGE_NEVER;
    verdict_reach(&facts, &verdict);
    ck_assert_int_eq(verdict.level, LEVEL_CRITICAL);
    ck_assert_uint_eq(verdict.n, 2);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[1].text, "n1 hears none of the others"));
    ck_assert_str_eq(verdict.reasons[1].command, "nc -zv 10.0.0.9 9090  # on another node");
}
END_TEST

START_TEST(the_heaviest_comes_first)
{
    static const struct health_reports evidence = {1, {{.id = "evidence_open", .detail = "1"}}};

    service_gone();
    facts.reports = &evidence;
    silent();
    verdict_reach(&facts, &verdict);
    ck_assert_int_eq(verdict.level, LEVEL_CRITICAL);
    ck_assert_uint_eq(verdict.n, 4);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, "evidence"));
    ck_assert_ptr_nonnull(strstr(verdict.reasons[3].text, "anti-entropy"));
}
END_TEST

START_TEST(words_are_levels)
{
    for (enum health_level level = LEVEL_HEALTHY; level <= LEVEL_UNKNOWN; level++)
        ck_assert_int_eq(health_level_of(health_word(level)), level);
    ck_assert_int_eq(health_level_of("fine"), LEVEL_UNKNOWN);
}
END_TEST

UNIT_MAIN("verdict", well, nullptr, {
    tcase_add_loop_test(tc, a_low_count_is_not_always_a_lost_quorum, 0, 3);
    tcase_add_loop_test(tc, each_fact_weighs, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, each_limit_holds, 0, N_ELEMENTS(limits));
    tcase_add_test(tc, many_elections_name_who_was_replaced);
    tcase_add_test(tc, a_node_that_starts_or_is_gone_says_only_that);
    tcase_add_test(tc, two_of_four_are_no_quorum);
    tcase_add_test(tc, nobody_is_deaf_among_the_silent);
    tcase_add_test(tc, a_node_that_is_cut_off_blames_nobody);
    tcase_add_test(tc, the_heaviest_comes_first);
    tcase_add_test(tc, words_are_levels);
})
