#include "common/pure/governance/electorate.h"

#include "tests/support/unit.h"

/* T0: keys 1 to 5, three of them decide. Validators: keys 5 to 8, so one person is both. */
static const struct t0_set t0 = {
    .n = 5, .threshold = 3, .keys = {{{1}}, {{2}}, {{3}}, {{4}}, {{5}}}};
static const struct key validators[] = {{{5}}, {{6}}, {{7}}, {{8}}};
static const struct electorate electorate = {
    .t0 = &t0, .validators = validators, .n_validators = N_ELEMENTS(validators)};

static const struct vote_row {
    const char *label;
    enum event_type type;
    const char *keys; /* one digit for each approval */
    bool is_enough;
} rows[] = {
    {"nobody", EVENT_ValidatorRemoved, "", false},
    {"two of T0", EVENT_ValidatorAdded, "12", false},
    {"three of T0", EVENT_ValidatorAdded, "135", true},
    {"strangers do not count", EVENT_ValidatorAdded, "129", false},
    {"all validators cannot take in somebody", EVENT_ValidatorAdded, "5678", false},
    {"two validators", EVENT_ValidatorRemoved, "67", false},
    {"a quorum of validators removes", EVENT_ValidatorRemoved, "678", true},
    {"and reinstates", EVENT_ValidatorReinstated, "567", true},
    {"and replaces a key", EVENT_ValidatorKeyRotated, "568", true},
    {"T0 removes, too", EVENT_ValidatorRemoved, "234", true},
    {"two of each kind are neither", EVENT_ValidatorRemoved, "1267", false},
};

START_TEST(only_a_whole_majority_of_one_kind_decides)
{
    const struct vote_row *row = &rows[_i];
    struct approvals list = {0};

    for (const char *key = row->keys; *key != '\0'; key++) {
        const struct approval approval = {.key = {{(uint8_t)(*key - '0')}}};
        ck_assert(approvals_add(&list, &approval));
    }
    struct support support = electorate_count(&electorate, row->type, approvals_bytes(&list));
    ck_assert_msg(support_suffices(&support) == row->is_enough, "%s", row->label);
}
END_TEST

/* Whoever names new T0 keys has to show that they are there. */
START_TEST(new_t0_keys_approve_themselves_too)
{
    const struct t0_set next = {.n = 2, .threshold = 2, .keys = {{{1}}, {{9}}}};
    struct electorate both = electorate;
    struct approvals list = {0};
    both.next = &next;

    for (uint8_t i = 1; i <= 3; i++)
        ck_assert(approvals_add(&list, &(struct approval){.key = {{i}}}));
    struct support support = electorate_count(&both, EVENT_RootSetChanged, approvals_bytes(&list));
    ck_assert(!support_suffices(&support));
    ck_assert(approvals_add(&list, &(struct approval){.key = {{9}}}));
    support = electorate_count(&both, EVENT_RootSetChanged, approvals_bytes(&list));
    ck_assert(support_suffices(&support));
}
END_TEST

/* By approving they say that their programs know them: nobody can say that for them. */
START_TEST(only_validators_approve_new_rules)
{
    struct electorate about_rules = electorate;
    struct approvals list = {0};
    about_rules.is_about_rules = true;

    for (uint8_t i = 1; i <= 7; i++) {
        struct support support =
            electorate_count(&about_rules, EVENT_ParameterChanged, approvals_bytes(&list));
        ck_assert(!support_suffices(&support));
        ck_assert(approvals_add(&list, &(struct approval){.key = {{i}}}));
    }
    struct support support =
        electorate_count(&about_rules, EVENT_ParameterChanged, approvals_bytes(&list));
    ck_assert(support_suffices(&support));
}
END_TEST

START_TEST(a_cluster_without_t0_keys_is_not_open_to_all)
{
    const struct t0_set none = {0};
    const struct electorate nobody = {.t0 = &none};
    struct support support = electorate_count(&nobody, EVENT_ValidatorAdded, span_of(nullptr, 0));

    ck_assert(!support_suffices(&support));
}
END_TEST

UNIT_MAIN("electorate", nullptr, nullptr, {
    tcase_add_loop_test(tc, only_a_whole_majority_of_one_kind_decides, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, new_t0_keys_approve_themselves_too);
    tcase_add_test(tc, only_validators_approve_new_rules);
    tcase_add_test(tc, a_cluster_without_t0_keys_is_not_open_to_all);
})
