/* Reports in joint namespaces: who pays for a lone copy, when it is listed, and what is forgotten.
 * test_merge_laws.c compares the values with the model. */
#include "tests/support/merge_rig.h"

#define AT(ms) feed_hlc(DRAW_BEGIN_MS + (ms), 0)

static struct drawn report_of(enum report_op op, const char *kind, uint64_t number, uint64_t stamp)
{
    return (struct drawn){.key = 1,
                          .writer = 1,
                          .stamp = stamp,
                          .carried = stamp,
                          .n = 1,
                          .items = {{op, "a", kind, number, false}}};
}

static void carry(struct drawn drawn, uint32_t node)
{
    drawn.node = node;
    rig_merge(&drawn, drawn.key != 0);
}

static void send(struct drawn drawn)
{
    carry(drawn, 0);
    carry(drawn, 1);
}

static const struct wire_state_entry *first_of(enum entry_range range)
{
    ck_assert_uint_gt(count_rows(range), 0);
    return &map.rows[map_place(span_of(&(uint8_t){(uint8_t)range}, 1))]->entry;
}

static void release_at(uint64_t ms)
{
    merge.now_ms = DRAW_BEGIN_MS + ms;
    merge.due_ms = UINT64_MAX;
    rig_release();
}

static void begin(void)
{
    rig_begin(true);
    rig_set_joint(true);
}

START_TEST(a_lone_copy_is_listed_after_ten_seconds_until_it_is_endorsed)
{
    struct drawn drawn = report_of(REPORT_PUT, "once:o", 7, AT(0));
    const uint64_t overdue_ms = _i == 1 ? 10000 : 13000; /* an anchor goes by the stamp */

    drawn.items[drawn.n++] = (struct drawn_item){REPORT_PUT, "a", "once:o", 8, true};
    merge.anchor = (uint64_t)_i;
    release_at(3000);
    carry(drawn, 3);
    ck_assert(merge.has_pending && merge.due_ms == DRAW_BEGIN_MS + overdue_ms);
    release_at(overdue_ms - 1);
    ck_assert(count_rows(RANGE_LATE) == 0 && merge.due_ms <= merge.now_ms + 2000);
    carry(drawn, 3);
    release_at(overdue_ms);
    release_at(overdue_ms);
    ck_assert(count_rows(RANGE_LATE) == 2 && merge.n_late == 2 && count_rows(RANGE_VALUE) == 0);
    ck_assert(span_eq(first_of(RANGE_LATE)->seen, text("unconfirmed")));
    ck_assert_uint_eq(feed_hlc_ms(first_of(RANGE_LATE)->stamp), DRAW_BEGIN_MS);
    rig_audit();
    carry(drawn, 1);
    ck_assert(count_rows(RANGE_LATE) == 0 && count_rows(RANGE_PENDING) == 0);
    ck_assert(span_eq(first_of(RANGE_VALUE)->value, text("\7")));
    rig_audit();
}
END_TEST

START_TEST(a_carrier_with_a_long_list_gets_one_entry_for_each_report)
{
    struct drawn drawn = report_of(REPORT_PUT, "State", 7, AT(0));
    struct entry_key usage;

    entry_key_usage(&usage, text("n3"), text(""));
    map_put(nullptr, entry_key_span(&usage), &(struct wire_state_entry){.count = 20000 - 2});
    drawn.items[drawn.n++] = drawn.items[0];
    for (uint32_t i = 0; i < 3; i++, drawn.stamp += 2)
        carry(drawn, i < 2 ? 3 : 2);
    release_at(10000);
    ck_assert_uint_eq(count_rows(RANGE_LATE), 2 + 1 + 2);
}
END_TEST

START_TEST(a_liar_charges_nothing_to_an_account)
{
    const struct drawn counted = report_of(REPORT_ADD, "counter:c", 1, AT(5));

    send(counted);
    const struct wire_state_entry before = *first_of(RANGE_ACCOUNT);
    ck_assert_uint_gt(before.count, 2 * 400); /* it pays for the memory of its own report */
    carry(counted, 3);
    carry(report_of(REPORT_PUT, "State", 1, AT(6)), 3);
    carry(report_of(REPORT_REMOVE, nullptr, 0, AT(7)), 3);
    merge.horizon_ms = DRAW_BEGIN_MS + 1;
    carry(report_of(REPORT_PUT, "State", 1, AT(0)), 3);
    release_at(20000);
    ck_assert(first_of(RANGE_ACCOUNT)->total == before.total &&
              first_of(RANGE_ACCOUNT)->count == before.count);
    ck_assert(count_rows(RANGE_LATE) == 3 && count_rows(RANGE_TOMBSTONE) == 0);
    rig_audit();
}
END_TEST

START_TEST(only_another_validators_open_report_is_wanted)
{
    const struct drawn drawn = report_of(REPORT_PUT, "State", 1, AT(0));

    merge.self = hash64_of(text("n0"));
    carry(drawn, 4); /* which is no validator */
    const struct hash id = first_of(RANGE_PENDING)->source;
    struct witness_status status = witness_status(&merge, AT(0), &id);
    ck_assert(status.is_wanted && !status.is_shown &&
              !witness_status(&merge, AT(1), &id).is_wanted);
    carry(drawn, 0);
    status = witness_status(&merge, AT(0), &id);
    ck_assert(!status.is_wanted && status.is_shown && count_rows(RANGE_PENDING) == 2);
    carry(drawn, 1);
    merge.self = hash64_of(text("n2"));
    ck_assert(!witness_status(&merge, AT(0), &id).is_wanted && count_rows(RANGE_PENDING) == 0);
}
END_TEST

START_TEST(an_old_copy_gets_on_although_judging_it_takes_a_whole_slice)
{
    const struct drawn drawn = report_of(REPORT_PUT, "State", 1, AT(0));
    static struct job job;

    merge.self = hash64_of(text("n0"));
    release_at(700000);
    job_begin(&job, &drawn, 1);
    for (uint32_t n = 0; !job_step(&job, 1); n++)
        ck_assert_uint_lt(n, 5);
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 1);
}
END_TEST

START_TEST(an_own_copy_is_shown_again_after_an_unfinished_removal)
{
    const struct drawn removal = report_of(REPORT_REMOVE, nullptr, 0, AT(50));
    struct entry_key at = {.size = 0};
    static struct job job;

    for (uint64_t i = 1; i <= 20; i++)
        send(report_of(REPORT_PUT, "set:s", i, AT(i)));
    carry(report_of(REPORT_PUT, "State", 1, AT(60)), 2);
    carry(removal, 1);
    job_begin(&job, &removal, 1);
    ck_assert(!job_step(&job, 3));
    merge.self = hash64_of(text("n2"));
    for (uint32_t n = 0; n < 10; n++) {
        merge.budget = 100;
        ck_assert(!pending_show_own(&merge, &at) && at.size == 0);
    }
    while (!job_step(&job, 100))
        continue;
    rig_show_own();
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 1);
}
END_TEST

START_TEST(an_unconfirmed_removal_helps_no_other_after_a_hand_back)
{
    send(report_of(REPORT_PUT, "State", 1, AT(0)));
    carry(report_of(REPORT_REMOVE, nullptr, 0, AT(1)), 0);
    rig_set_joint(false);
    merge.self = hash64_of(text("n0"));
    rig_show_own();
    carry(report_of(REPORT_REMOVE, nullptr, 0, AT(2)), 3);
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 1);
}
END_TEST

START_TEST(a_validator_that_has_left_is_no_witness)
{
    const struct drawn drawn = report_of(REPORT_PUT, "State", 1, AT(0));
    uint8_t marks[4 * sizeof(uint64_t)];

    carry(drawn, 0);
    for (size_t i = 0; i < 4; i++)
        u64_list_set(marks, i, hash64_of(text(draw_nodes[i + 1])));
    merge.validators[0] = merge.validators[1] = span_of(marks, sizeof(marks));
    carry(drawn, 4);
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 0);
}
END_TEST

START_TEST(an_addition_that_is_signed_again_counts_once)
{
    struct drawn drawn = report_of(REPORT_ADD, "counter:c", 5, AT(0));

    send(drawn);
    drawn.key = 2;
    send(drawn);
    ck_assert_uint_eq(first_of(RANGE_VALUE)->total, 5);
    drawn.writer = 3; /* another process */
    send(drawn);
    drawn.items[0].number = 6;
    send(drawn);
    ck_assert_uint_eq(first_of(RANGE_VALUE)->total, 16);
}
END_TEST

START_TEST(a_replaced_value_is_forgotten_after_ten_minutes_and_its_replay_ignored)
{
    const char *kind = _i == 0 ? "State" : "counter:c";
    struct drawn drawn = report_of(REPORT_PUT, kind, 5, AT(1));

    drawn.key = 2;
    send(drawn);
    send(report_of(REPORT_PUT, "set:s", 5, AT(1)));
    for (uint32_t past = 0; past < 2; past++) {
        release_at(600001 + past);
        merge_expire(&merge, 0);
        ck_assert_uint_eq(count_rows(RANGE_REPORT), 2 - past);
    }
    release_at(700000);
    carry(drawn, 3);
    ck_assert_uint_eq(count_rows(RANGE_PENDING), 0);
    carry(report_of(REPORT_PUT, kind, 6, AT(_i == 0 ? 2 : 0)), 3);
    carry(report_of(REPORT_PUT, "Other", 5, AT(0)), 3);
    carry(report_of(REPORT_PUT, "set:s", 5, AT(0)), 3);
    ck_assert_uint_eq(count_rows(RANGE_PENDING), 3);
    rig_audit();
}
END_TEST

START_TEST(the_horizon_ends_a_copy_and_tells_if_it_had_no_chance)
{
    merge.anchor = 1;
    release_at(3600000);
    carry(report_of(REPORT_ADD, "counter:c", 5, AT(0)), 3);
    rig_release();
    merge_expire(&merge, DRAW_BEGIN_MS);
    ck_assert(count_rows(RANGE_PENDING) == 1 && !merge.has_cut_short);
    merge_expire(&merge, merge.now_ms + (uint64_t)_i);
    ck_assert(merge.has_cut_short == (_i == 0) && count_rows(RANGE_LATE) == 1);
    ck_assert_uint_eq(count_rows(RANGE_PENDING) + count_rows(RANGE_REPORT) + count_rows(RANGE_FILE),
                      0);
    rig_audit();
}
END_TEST

START_TEST(a_node_writes_only_below_its_own_prefix)
{
    static const char *const refused[] = {"a", "node/n1", "node/n10/a", "node/n2/a", "anode/n1/a"};
    struct drawn drawn = report_of(REPORT_PUT, "once:o", 1, AT(0));

    drawn.key = 0;
    drawn.is_record = _i == 1;
    for (size_t i = 0; i < N_ELEMENTS(refused); i++) {
        drawn.items[0].id = refused[i];
        carry(drawn, 1);
    }
    drawn.items[0].kind = "GovernanceProposal";
    carry(drawn, 1);
    ck_assert(count_rows(RANGE_VALUE) == 0 && count_rows(RANGE_LATE) == N_ELEMENTS(refused));
    ck_assert(span_eq(first_of(RANGE_LATE)->seen, text("refused")));
    drawn.items[0].id = "node/n1/a";
    carry(drawn, 1);
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 1);
}
END_TEST

START_TEST(the_state_remembers_which_namespaces_are_or_were_joint)
{
    struct space_set founded = {.size = 0};

    rig_set_joint(false);
    space_set_add(&founded, text("new"));
    merge_add_founded_joint(&merge, &founded);
    struct merge loaded = {.map = merge.map};
    merge_load_joint(&loaded);
    ck_assert(space_set_has(&loaded.joint, text("new")) &&
              !space_set_has(&loaded.joint, text(draw_spaces[0])));
    ck_assert(space_set_has(&loaded.ever_joint, text(draw_spaces[0])));
    ck_assert(!space_set_unite(&loaded.ever_joint, space_set_span(&founded)));
    for (uint8_t name = 0; name < 70; name++)
        space_set_add(&founded, span_of(&name, 1));
    ck_assert_uint_eq(founded.size, 64 * 8);
}
END_TEST

UNIT_MAIN("merge_witness", begin, map_clear, {
    tcase_add_loop_test(tc, a_lone_copy_is_listed_after_ten_seconds_until_it_is_endorsed, 0, 2);
    tcase_add_test(tc, a_carrier_with_a_long_list_gets_one_entry_for_each_report);
    tcase_add_test(tc, a_liar_charges_nothing_to_an_account);
    tcase_add_test(tc, only_another_validators_open_report_is_wanted);
    tcase_add_test(tc, an_old_copy_gets_on_although_judging_it_takes_a_whole_slice);
    tcase_add_test(tc, an_own_copy_is_shown_again_after_an_unfinished_removal);
    tcase_add_test(tc, an_unconfirmed_removal_helps_no_other_after_a_hand_back);
    tcase_add_test(tc, a_validator_that_has_left_is_no_witness);
    tcase_add_test(tc, an_addition_that_is_signed_again_counts_once);
    tcase_add_loop_test(tc, a_replaced_value_is_forgotten_after_ten_minutes_and_its_replay_ignored,
                        0, 2);
    tcase_add_loop_test(tc, the_horizon_ends_a_copy_and_tells_if_it_had_no_chance, 0, 2);
    tcase_add_loop_test(tc, a_node_writes_only_below_its_own_prefix, 0, 2);
    tcase_add_test(tc, the_state_remembers_which_namespaces_are_or_were_joint);
})
