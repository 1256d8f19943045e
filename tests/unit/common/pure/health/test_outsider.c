/* Nodes that nobody speaks with, and keys that two machines use: no failure of the cluster. */
#include "common/pure/health/verdict.h"
#include "tests/support/unit.h"

static struct facts facts;
static struct verdict verdict;

static void well(void)
{
    static const char *const ids[] = {"n1", "n2", "n3", "n4"};

    facts = (struct facts){.is_consensus_up = true,
                           .n = 4,
                           .silence_ms = 2000,
                           .idle_ms = 6000,
                           .committed_ms = AGE_NEVER,
                           .stall_ms = 2000};
    for (uint32_t i = 0; i < facts.n; i++)
        facts.validators[i] = (struct validator_facts){.id = ids[i],
                                                       .host = "10.0.0.9",
                                                       .heard_age_ms = 500,
                                                       .work_age_ms = 2500,
                                                       .hears = 15};
}

static void leave(enum node_role role)
{
    facts.role = role;
    facts.self = VALIDATORS_MAX - 1;
    facts.validators[facts.self] = facts.validators[0];
    facts.validators[facts.self].id = "n5";
    for (uint32_t i = 0; i < facts.n; i++)
        facts.validators[i].heard_age_ms = AGE_NEVER;
}

static void removed(void)
{
    leave(NODE_ROLE_REMOVED);
    facts.removed_height = 13;
}

static void not_approved(void)
{
    leave(NODE_ROLE_NONE);
}

/* Its own ledger does not know yet, and the others have let it in. */
static void just_approved(void)
{
    leave(NODE_ROLE_NONE);
    for (uint32_t i = 0; i < facts.n; i++)
        facts.validators[i].heard_age_ms = 100;
}

static void taken_for_another(void)
{
    for (uint32_t i = 1; i < facts.n; i++)
        facts.validators[i].heard_age_ms = AGE_NEVER;
    facts.elsewhere = "10.0.0.66";
}

/* One of the two machines starts again and again to ask its peers. */
static void twice_there(void)
{
    facts.validators[2].is_double = true;
    facts.validators[2].duty = DUTY_STARTS;
    facts.validators[2].hears = 1 << 2;
}

static void with_rival(void)
{
    facts.has_rival = true;
}

static void left_out(void)
{
    for (uint32_t i = 1; i < facts.n; i++)
        facts.validators[i].heard_age_ms = AGE_NEVER;
    facts.is_on_dead_branch = facts.is_left_out = true;
}

static void all_left_out(void)
{
    facts.has_rival = facts.is_left_out = true;
}

static void with_outcasts(void)
{
    facts.have_outcasts_quorum = true;
}

static void restored(void)
{
    leave(NODE_ROLE_OTHER_KEY);
    facts.is_paused = facts.is_restored = true;
}

/* Its votes are not missed. */
static void to_be_removed(void)
{
    facts.validators[3].is_ignored = true;
    facts.validators[3].n_unvoted = 1000;
    facts.validators[3].vote_age_ms = 60000;
    facts.committed_ms = 0;
}

static const struct row {
    const char *label;
    void (*happens)(void);
    enum health_level want;
    const char *part, *command; /* of the only reason; nullptr: there is none */
} rows[] = {
    {"removed", removed, LEVEL_DEGRADED, "n5 was removed at height 13", "node join"},
    {"not approved", not_approved, LEVEL_DEGRADED, "T0 has not approved n5", "governance list"},
    {"just approved", just_approved, LEVEL_HEALTHY, nullptr, nullptr},
    {"elsewhere", taken_for_another, LEVEL_DEGRADED, "n1 at 10.0.0.66", "change-address"},
    {"two machines", twice_there, LEVEL_DEGRADED, "two machines use the key of n3", "rotate"},
    {"a rival", with_rival, LEVEL_CRITICAL, "somebody follows a recovery", "validators"},
    {"left out", left_out, LEVEL_CRITICAL, "n1 was left out", "ledger export"},
    {"all left out", all_left_out, LEVEL_CRITICAL, "recovered this cluster elsewhere", "n1"},
    {"outcasts", with_outcasts, LEVEL_DEGRADED, "the recovery left out are running", "stop"},
    {"restored", restored, LEVEL_CRITICAL, "n5 was restored from a backup", "recover"},
    {"ignored", to_be_removed, LEVEL_DEGRADED, "votes from n4, whose removal", "governance list"},
};

START_TEST(each_says_what_it_is)
{
    const struct row *row = &rows[_i];

    row->happens();
    verdict_reach(&facts, &verdict);
    ck_assert_msg(verdict.level == row->want, "%s: %s", row->label, health_word(verdict.level));
    ck_assert_msg(verdict.n == (row->part != nullptr), "%s: %u reasons", row->label, verdict.n);
    if (row->part == nullptr)
        return;
    ck_assert_msg(strstr(verdict.reasons[0].text, row->part) != nullptr, "%s: %s", row->label,
                  verdict.reasons[0].text);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].command, row->command));
}
END_TEST

/* A wrong setting alone cuts nobody off: the node may listen at all of its addresses. */
START_TEST(a_node_that_moved_is_told_to_say_so)
{
    facts.moved_to = "10.0.0.77";
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 0);
    for (uint32_t i = 1; i < facts.n; i++)
        facts.validators[i].heard_age_ms = AGE_NEVER;
    verdict_reach(&facts, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[1].text, "its settings say 10.0.0.77"));
    ck_assert_ptr_nonnull(strstr(verdict.reasons[1].command, "consensus change-address"));

    facts.validators[facts.self].port = 9090;
    facts.moved_port = 30090;
    verdict_reach(&facts, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[1].text, "say 10.0.0.77 port 30090"));
    facts.moved_to = nullptr;
    facts.validators[facts.self].host = "a.test";
    verdict_reach(&facts, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[1].text,
                                 "at a.test port 9090, but its settings say a.test port 30090"));
}
END_TEST

static const struct {
    struct state_facts state;
    enum health_level level;
    const char *text;
} states[] = {
    {{.step = STATE_STEP_CONSENT}, LEVEL_CRITICAL, "its peers have pruned block 1"},
    {{.step = STATE_STEP_SEEK, .needed_ms = 900}, LEVEL_DEGRADED, "looks for a certified state"},
    {{.step = STATE_STEP_SEEK, .needed_ms = 30000}, LEVEL_CRITICAL, "offered one for 30 s"},
    {{.step = STATE_STEP_SEEK, .unknown_rules = 9}, LEVEL_CRITICAL, "follows the rules 9"},
    {{.step = STATE_STEP_SEEK, .trouble = "disk full"}, LEVEL_CRITICAL, "needs: disk full"},
    {{.step = STATE_STEP_FETCH, .n_here = 2, .n_pieces = 7}, LEVEL_DEGRADED, "2 of 7 pieces"},
    {{.step = STATE_STEP_INSTALL, .height = 80}, LEVEL_DEGRADED, "state at height 80"},
};

/* The others' probes are those of a later epoch, so none of them seems to work. */
START_TEST(a_node_that_needs_a_state_does_not_blame_the_cluster)
{
    well();
    for (uint32_t i = 0; i < facts.n; i++)
        facts.validators[i].work_age_ms = AGE_NEVER;
    facts.state = states[_i].state;
    facts.state.is_epoch_over = true;
    verdict_reach(&facts, &verdict);
    ck_assert_uint_eq(verdict.n, 1);
    ck_assert_int_eq(verdict.level, states[_i].level);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, states[_i].text));
}
END_TEST

/* It can judge no proposal, and fetches no block. */
START_TEST(a_node_that_needs_a_state_names_no_false_cause)
{
    well();
    facts.state = states[_i].state;
    facts.validators[facts.self].duty = DUTY_CATCHES_UP;
    facts.validators[facts.self].work_age_ms = AGE_NEVER;
    facts.n_late = 28;
    verdict_reach(&facts, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.reasons[0].text, states[_i].text));
    for (uint32_t i = 0; i < verdict.n; i++) {
        ck_assert_ptr_null(strstr(verdict.reasons[i].text, "lacks blocks"));
        ck_assert_ptr_null(strstr(verdict.reasons[i].text, "proposals"));
    }
}
END_TEST

UNIT_MAIN("outsider", well, nullptr, {
    tcase_add_loop_test(tc, each_says_what_it_is, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, a_node_that_moved_is_told_to_say_so);
    tcase_add_loop_test(tc, a_node_that_needs_a_state_names_no_false_cause, 0, N_ELEMENTS(states));
    tcase_add_loop_test(tc, a_node_that_needs_a_state_does_not_blame_the_cluster, 0,
                        N_ELEMENTS(states));
})
