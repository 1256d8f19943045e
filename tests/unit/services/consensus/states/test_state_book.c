/* state_book: certificates, differences, and which files stay. This node is validator 0 of 4. */
#include "services/consensus/states/state_book.h"

#include "tests/support/made_up_state.h"
#include "tests/support/unit.h"

enum claim { SAME, OTHER, FORGED };

static struct state_book book;
static struct validator_set set;

static void fixture(void)
{
    set = made_up_set(1);
}

static void cleanup(void)
{
    state_book_release(&book);
}

static struct state_count settle(void)
{
    const struct state_count count = state_book_count(&book, &set);
    struct saved_state *spare;

    while ((spare = state_book_spare(&book)) != nullptr)
        spare->has_file = false;
    return count;
}

static void sign(uint64_t height)
{
    struct saved_state *state = state_book_at(&book, height);
    const struct sig signature = made_up_signature(&set, 0, &state->manifest.id);

    state_book_sign(state, 0, &signature);
    (void)settle();
}

static void save(uint64_t height)
{
    struct made_up_state state = {.record = {.height = height, .size = 1}};

    state_book_add(&book, made_up_manifest(&state))->has_file = true;
    sign(height);
}

static struct state_count hear(uint32_t from, uint64_t height, enum claim claim)
{
    struct made_up_state state = {.record = {.height = height, .size = 1},
                                  .variant = claim == OTHER};
    const struct hash id = made_up_manifest(&state)->id;
    const struct wire_state_vote vote = {height, id,
                                         made_up_signature(&set, claim == FORGED ? 0 : from, &id)};
    uint8_t bytes[128];
    const struct span item =
        span_of(bytes, wire_encode(WIRE_state_vote, &vote, bytes, sizeof(bytes)));
    const struct wire_state_report report = {set.epoch, 1, {.n = 1, .items = &item}};

    ck_assert(state_book_hear(&book, from, &report));
    return settle();
}

static void save_certified(uint64_t height)
{
    save(height);
    (void)hear(1, height, SAME);
    (void)hear(2, height, SAME);
}

/* Their heights, as the digits of a number. */
static uint64_t files(void)
{
    uint64_t digits = 0;

    for (uint32_t i = 0; i < book.n; i++)
        if (book.states[i].has_file)
            digits = 10 * digits + book.states[i].manifest.height % 10;
    return digits;
}

static void assert_certified(uint64_t height)
{
    const struct saved_state *state = state_book_certified(&book, set.epoch);

    ck_assert(state != nullptr && state->manifest.height == height);
    ck_assert_int_eq(state_certificate_verify(&set, &state->certificate, &state->manifest),
                     CERT_OK);
}

START_TEST(a_quorum_certifies_and_a_repeated_report_costs_no_check)
{
    save(5);
    ck_assert_uint_eq(hear(1, 5, SAME).n_checks, 1);
    ck_assert_uint_eq(hear(1, 5, SAME).n_checks, 0);
    ck_assert_ptr_null(state_book_certified(&book, 0));
    ck_assert_uint_eq(hear(3, 5, SAME).certified, 1);
    assert_certified(5);
    ck_assert_uint_eq(hear(2, 5, SAME).certified, 0);
}
END_TEST

START_TEST(a_slow_node_counts_the_reports_that_came_first)
{
    (void)hear(1, 5, SAME);
    (void)hear(2, 5, SAME);
    save(5);
    assert_certified(5);
}
END_TEST

START_TEST(a_forged_signature_is_named_once_and_never_counts)
{
    save(5);
    (void)hear(1, 5, SAME);
    ck_assert_uint_eq(hear(2, 5, FORGED).forgers, 1u << 2);
    ck_assert_uint_eq(hear(2, 5, FORGED).n_checks, 0);
    ck_assert_ptr_null(state_book_certified(&book, 0));
    (void)hear(2, 5, SAME);
    assert_certified(5);
}
END_TEST

START_TEST(a_malformed_report_changes_nothing)
{
    const struct wire_state_vote vote = {.height = 5};
    uint8_t bytes[128];
    size_t size = wire_encode(WIRE_state_vote, &vote, bytes, sizeof(bytes));
    const struct span twice[] = {span_of(bytes, size), span_of(bytes, size)}, cut = {bytes, 9};

    (void)hear(1, 4, SAME);
    ck_assert(!state_book_hear(&book, 1, &(struct wire_state_report){.votes = {2, twice, {0}}}));
    ck_assert(!state_book_hear(&book, 1, &(struct wire_state_report){.votes = {1, &cut, {0}}}));
    ck_assert_ptr_nonnull(state_report_at(&book.reports[1], 4));
}
END_TEST

START_TEST(a_new_epoch_needs_new_signatures)
{
    save_certified(5);
    set.epoch++;
    state_book_enter_epoch(&book);
    sign(5);
    (void)hear(3, 5, SAME);
    ck_assert_ptr_null(state_book_certified(&book, set.epoch));
    ck_assert_ptr_nonnull(state_book_certified(&book, 0));
    (void)hear(1, 5, SAME);
    assert_certified(5);
}
END_TEST

START_TEST(a_difference_shows_until_the_states_agree_again)
{
    uint64_t height;

    save(5);
    (void)hear(3, 5, OTHER);
    (void)hear(3, 6, OTHER); /* which this node has not saved yet */
    ck_assert_uint_eq(state_book_differing(&book, &height), 1u << 3);
    ck_assert_uint_eq(height, 5);
    (void)hear(2, 5, OTHER);
    ck_assert_uint_eq(files(), 5); /* two are no quorum */
    save(7);
    (void)hear(3, 7, SAME);
    ck_assert_uint_eq(state_book_differing(&book, &height), 1u << 2);
}
END_TEST

START_TEST(an_outvoted_node_keeps_only_certified_files)
{
    save_certified(1);
    save(2);
    save(3);
    for (uint32_t i = 1; i < set.n; i++)
        (void)hear(i, 3, OTHER);
    ck_assert_uint_eq(files(), 1);
    save(4);
    ck_assert_uint_eq(files(), 1);
}
END_TEST

START_TEST(the_files_are_bounded_whatever_gets_certified)
{
    for (uint64_t height = 1; height <= 21; height++)
        save(height);
    ck_assert_uint_eq(files(), 1); /* 20 and 21 */
    ck_assert(state_book_at(&book, 20)->has_file);
    save_certified(22);
    save_certified(23);
    ck_assert_uint_eq(files(), 23);
    save(24);
    ck_assert_uint_eq(files(), 234);
    for (uint64_t height = 25; height <= 46; height++)
        save(height);
    ck_assert_uint_eq(files(), 356);
    assert_certified(23);
    (void)hear(1, 45, SAME); /* from validators that lag by a point */
    (void)hear(2, 45, SAME);
    assert_certified(45);
}
END_TEST

START_TEST(the_base_is_offered_when_the_files_are_lost)
{
    save_certified(1);
    book.base_height = 1;
    for (uint64_t height = 2; height <= 30; height++)
        save_certified(height);
    for (uint64_t height = 30; height >= 29; height--) {
        ck_assert_uint_eq(state_book_offer(&book, set.epoch)->manifest.height, height);
        state_book_at(&book, height)->has_file = false;
    }
    ck_assert_ptr_nonnull(state_book_offer(&book, set.epoch));
    ck_assert_uint_eq(state_book_offer(&book, set.epoch)->manifest.height, 1);
    ck_assert_ptr_null(state_book_offer(&book, set.epoch + 1));
}
END_TEST

START_TEST(agreement_on_an_older_state_does_not_hide_a_difference)
{
    uint64_t height;

    save(1);
    save(5);
    (void)hear(3, 5, OTHER);
    (void)hear(3, 1, SAME);
    ck_assert_uint_eq(state_book_differing(&book, &height), 1u << 3);
    (void)hear(3, 5, SAME);
    ck_assert_uint_eq(state_book_differing(&book, &height), 0);
}
END_TEST

UNIT_MAIN("state_book", fixture, cleanup, {
    tcase_add_test(tc, the_base_is_offered_when_the_files_are_lost);
    tcase_add_test(tc, agreement_on_an_older_state_does_not_hide_a_difference);
    tcase_add_test(tc, a_quorum_certifies_and_a_repeated_report_costs_no_check);
    tcase_add_test(tc, a_slow_node_counts_the_reports_that_came_first);
    tcase_add_test(tc, a_forged_signature_is_named_once_and_never_counts);
    tcase_add_test(tc, a_malformed_report_changes_nothing);
    tcase_add_test(tc, a_new_epoch_needs_new_signatures);
    tcase_add_test(tc, a_difference_shows_until_the_states_agree_again);
    tcase_add_test(tc, an_outvoted_node_keeps_only_certified_files);
    tcase_add_test(tc, the_files_are_bounded_whatever_gets_certified);
})
