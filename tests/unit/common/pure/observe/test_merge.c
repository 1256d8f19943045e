/* What the merge does beside computing values: its work, its lists, and what it forgets. */
#include "tests/support/merge_rig.h"

#define AT(ms) feed_hlc(DRAW_BEGIN_MS + (ms), 0)

static struct drawn report_of(enum report_op op, const char *kind, uint64_t number, uint64_t stamp)
{
    return (struct drawn){.key = 1,
                          .writer = op == REPORT_REMOVE ? 3 : 1,
                          .stamp = stamp,
                          .carried = stamp,
                          .n = 1,
                          .items = {{op, "a", kind, number, false}}};
}

/* Two validators carry it. */
static void send(struct drawn drawn)
{
    for (drawn.node = 0; drawn.node < 2; drawn.node++)
        rig_merge(&drawn, merge.uses_rules_5 ? drawn.key : 0);
}

static void remove_at(uint64_t stamp)
{
    send(report_of(REPORT_REMOVE, nullptr, 0, stamp));
}

static const struct wire_state_entry *first_of(enum entry_range range)
{
    ck_assert_uint_gt(count_rows(range), 0);
    return &map.rows[map_place(span_of(&(uint8_t){(uint8_t)range}, 1))]->entry;
}

static void begin(void)
{
    rig_begin(true);
}

static const struct {
    enum report_op op;
    const char *kind;
} shapes[] = {{REPORT_PUT, "set:s"},  {REPORT_ADD, "counter:c"},      {REPORT_PUT, "counter:c"},
              {REPORT_PUT, "once:o"}, {REPORT_SUBTRACT, "counter:c"}, {REPORT_PUT, "State"}};

START_TEST(a_removal_reads_only_what_it_deletes)
{
    for (uint64_t i = 0; i < 300; i++)
        send(report_of(shapes[_i].op, shapes[_i].kind, 1000 - i, AT(i)));
    map.n_reads = 0;
    for (uint64_t i = 0; i < 100; i++)
        remove_at(AT(i));
    ck_assert_uint_lt(map.n_reads, 100 * 60);
    rig_audit();
}
END_TEST

START_TEST(a_large_removal_runs_in_slices_and_holds_back_only_its_id)
{
    static struct job removal, other;
    struct drawn drawn = report_of(REPORT_REMOVE, nullptr, 0, AT(500));

    rig_begin(_i == 1);
    for (uint64_t i = 1; i <= 100; i++)
        send(report_of(REPORT_PUT, "set:s", i, AT(i)));
    rig_merge(&drawn, 0);
    drawn.node = 1;
    job_begin(&removal, &drawn, 0);
    ck_assert(!job_step(&removal, 3));
    drawn = report_of(REPORT_PUT, "State", 1, AT(600));
    job_begin(&other, &drawn, 0);
    ck_assert(!job_step(&other, 10));
    drawn.items[0].id = "ab";
    for (uint32_t i = 0; i < 2; i++, drawn.is_record = true) {
        job_begin(&other, &drawn, 0);
        ck_assert(!job_step(&other, 0) && job_step(&other, 1));
    }
    merge.validators[0].size = merge.validators[1].size = 8; /* its carrier leaves meanwhile */
    for (uint32_t n = 101, is_done = false; !is_done; n = count_rows(RANGE_VALUE)) {
        is_done = job_step(&removal, 3);
        ck_assert_uint_le(n - count_rows(RANGE_VALUE), 6);
    }
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 1);
    rig_audit();
}
END_TEST

START_TEST(a_write_from_a_slow_clock_after_a_removal_is_listed)
{
    struct drawn slow = report_of(shapes[_i / 2].op, shapes[_i / 2].kind, 7, AT(10));
    struct drawn older = report_of(REPORT_REMOVE, nullptr, 0, AT(5));

    slow.carried = AT(21);
    older.carried = AT(30);
    if (_i % 2 == 0)
        send(slow);
    remove_at(AT(20));
    send(older);
    if (_i % 2 == 1)
        send(slow);
    ck_assert(span_eq(first_of(RANGE_LATE)->seen, text("removed")));
    ck_assert(span_eq(first_of(RANGE_LATE)->value, text("\7")));
    slow.writer = 3; /* the remover's own, earlier write */
    send(slow);
    slow.writer = 5;
    slow.carried = AT(20); /* accepted before the removal */
    send(slow);
    ck_assert(count_rows(RANGE_LATE) == 1 && count_rows(RANGE_VALUE) == 0 && merge.n_late == 0);
    rig_audit();
}
END_TEST

START_TEST(a_sum_has_an_author_only_while_it_is_not_shared)
{
    struct drawn others = report_of(REPORT_ADD, "counter:c", 1000, AT(1));

    send(report_of(REPORT_ADD, "counter:c", 1, AT(2)));
    send(report_of(REPORT_ADD, "counter:c", 1, AT(3)));
    ck_assert_uint_eq(first_of(RANGE_VALUE)->actor.size, 32);
    others.key = 3;
    send(others);
    ck_assert_uint_eq(first_of(RANGE_VALUE)->actor.size + first_of(RANGE_VALUE)->carrier.size, 0);
    ck_assert_uint_eq(count_rows(RANGE_SIZE), 0);
    remove_at(AT(1));
    ck_assert(first_of(RANGE_VALUE)->actor.size == 32 && first_of(RANGE_VALUE)->total == 2);
    merge.anchor = 9;
    send(report_of(REPORT_ADD, "counter:c", 1, AT(3)));
    ck_assert_uint_eq(first_of(RANGE_VALUE)->anchor, 0);
}
END_TEST

START_TEST(decreases_look_like_a_negative_total_of_nobody)
{
    struct entry_key as_total;

    send(report_of(REPORT_SUBTRACT, "counter:c", 3, AT(1)));
    struct wire_state_entry row = *first_of(RANGE_VALUE);
    row.op = REPORT_PUT;
    entry_key_value(&as_total, &row);
    ck_assert(span_eq(row_at(&as_total).value, text("\xfd")));
}
END_TEST

START_TEST(sums_beyond_64_bits_come_back_after_a_removal)
{
    for (uint64_t i = 1; i <= 4; i++)
        send(report_of(REPORT_ADD, "counter:c", i < 3 ? INT64_MAX : 5, AT(i)));
    ck_assert_uint_eq(first_of(RANGE_VALUE)->total, INT64_MAX);
    remove_at(AT(2));
    ck_assert_uint_eq(first_of(RANGE_VALUE)->total, 10);
}
END_TEST

START_TEST(only_a_later_loser_is_kept_and_only_until_the_horizon)
{
    send(report_of(REPORT_PUT, "counter:c", 9, AT(5)));
    send(report_of(REPORT_PUT, "counter:c", 8, AT(5)));
    send(report_of(REPORT_PUT, "counter:c", 8, AT(4)));
    ck_assert_uint_eq(count_rows(RANGE_KEPT), 0);
    send(report_of(REPORT_PUT, "counter:c", 8, AT(6)));
    rig_release();
    merge_expire(&merge, DRAW_BEGIN_MS + 6);
    ck_assert_uint_eq(count_rows(RANGE_KEPT), 1);
    merge_expire(&merge, DRAW_BEGIN_MS + 7);
    ck_assert_uint_eq(count_rows(RANGE_KEPT), 0);
    ck_assert_uint_eq(entry_newest_stamp(first_of(RANGE_VALUE)), AT(6));
    remove_at(AT(8));
    merge_expire(&merge, DRAW_BEGIN_MS + 9);
    ck_assert(map.n == 1 && merge_is_converted(&merge));
}
END_TEST

START_TEST(a_total_waits_for_its_origin_until_the_horizon)
{
    static struct job job;
    const struct drawn total = report_of(REPORT_PUT, "counter:c", 9, AT(5));

    job_begin(&job, &total, 1);
    ck_assert(job_step(&job, 10) && job.progress.has_waiting && merge.has_unconfirmed);
    rig_merge(&total, 1);
    rig_release();
    ck_assert(count_rows(RANGE_VALUE) == 0 && merge.due_ms == UINT64_MAX);
    if (_i == 0) {
        rig_merge(&(struct drawn){.key = 1, .node = 2}, 1);
        ck_assert_uint_eq(merge.due_ms, 0);
        rig_release();
        ck_assert(first_of(RANGE_VALUE)->total == 9 && count_rows(RANGE_WAITING) == 0);
        job_begin(&job, &total, 1);
        ck_assert(job_step(&job, 10) && !job.progress.has_waiting);
        return;
    }
    merge_expire(&merge, merge.now_ms + 6);
    ck_assert(first_of(RANGE_LATE)->total == 9 && merge.n_late == 1);
    merge.now_ms += 7 * 86400000ull;
    merge_expire(&merge, merge.now_ms);
    ck_assert_uint_eq(count_rows(RANGE_LATE), 1);
    merge.now_ms++;
    merge_expire(&merge, DRAW_BEGIN_MS + 7);
    ck_assert_uint_eq(map.n, 1);
}
END_TEST

START_TEST(a_key_keeps_its_origin_when_it_is_granted_again)
{
    for (uint32_t i = 0; i < 4; i++) {
        struct drawn total = report_of(REPORT_PUT, "counter:c", 9, AT(i));
        total.key = 2;
        total.node = i % 2;
        rig_merge(&total, 1 + i / 2);
        ck_assert(merge.has_dispute == (i == 3));
    }
    ck_assert(count_rows(RANGE_VALUE) == 1 && first_of(RANGE_VALUE)->actor.data[0] == 1);
}
END_TEST

START_TEST(the_caller_learns_when_a_held_entry_is_due)
{
    for (uint64_t i = 0; i < 3; i++)
        send(report_of(REPORT_PUT, "State", i, AT(10000 + 7 * i)));
    ck_assert(count_rows(RANGE_HELD) == 2 && merge.due_ms == 0);
    merge.due_ms = UINT64_MAX;
    rig_release();
    send(report_of(REPORT_PUT, "State", 1, AT(20000)));
    ck_assert_uint_eq(merge.due_ms, DRAW_BEGIN_MS + 7);
}
END_TEST

static void count_displaced(void *n, const struct wire_state_entry *winner,
                            const struct wire_state_entry *loser)
{
    ck_assert(!span_eq(winner->value, loser->value));
    ++*(uint32_t *)n;
}

START_TEST(different_values_are_reported_and_records_are_counted)
{
    uint32_t n = 0;

    rig_begin(_i % 2 == 1);
    merge.displaced = count_displaced;
    merge.context = &n;
    for (uint64_t i = 0; i < 4; i++) {
        struct drawn drawn = report_of(REPORT_PUT, draw_kinds[_i / 2], i == 3 ? 1 : 2, AT(i));
        drawn.is_record = true;
        rig_merge(&drawn, 0);
    }
    ck_assert(_i / 2 == 1 || first_of(RANGE_VALUE)->count == 4);
    remove_at(AT(0));
    ck_assert_uint_eq(n, _i / 2 == 0 || _i / 2 == 3);
}
END_TEST

START_TEST(unusable_records_are_only_counted)
{
    struct wire_feed_record record = {.space = text("kernel"),
                                      .author = text("n0"),
                                      .hlc = AT(1),
                                      .key = text("a"),
                                      .kind = text("counter:c"),
                                      .payload = text("\1")};

    merge.anchor = 1;
    merge.budget = 9;
    ck_assert(merge_record(&merge, &record, &(struct hash){{1}}, false));
    record.payload = text("\xc0");
    ck_assert(merge_record(&merge, &record, &(struct hash){{2}}, true));
    ck_assert(count_rows(RANGE_VALUE) == 1 && first_of(RANGE_VALUE)->count == 2);
    ck_assert_uint_eq(first_of(RANGE_VALUE)->value.size, 0);
    rig_audit();
    remove_at(AT(1));
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 0);
}
END_TEST

START_TEST(a_node_knows_the_removals_that_it_has_carried)
{
    struct drawn removal = report_of(REPORT_REMOVE, _i == 0 ? nullptr : "once:o", 0, AT(4));

    send(report_of(REPORT_PUT, "once:o", 1, AT(5)));
    rig_merge(&removal, 1);
    removal.node = 1;
    removal.stamp = AT(5);
    rig_merge(&removal, 1);
    for (uint32_t i = 0; i < 3; i++)
        ck_assert(merge_has_carried_removal(merge.map, first_of(RANGE_VALUE),
                                            hash64_of(text(draw_nodes[i]))) == (i == 1));
}
END_TEST

/* Either set of validators may carry, and the smaller one says how many have to. */
START_TEST(witnesses_count_across_a_change_of_validators)
{
    struct drawn removal = report_of(REPORT_REMOVE, nullptr, 0, AT(9));

    send(report_of(REPORT_PUT, "State", 1, AT(5)));
    merge.validators[_i].size -= sizeof(uint64_t);
    removal.node = 3;
    rig_merge(&removal, 1);
    ck_assert_uint_eq(count_rows(RANGE_VALUE), 0);
}
END_TEST

/* ---- a plan names what is read, so that a node needs one query for a slice ---- */

static struct {
    uint64_t marks[64];
    uint32_t n;
} planned;

static void note_planned(void *, struct span key)
{
    planned.marks[planned.n++ % 64] = hash64_of(key);
}

static void demand_planned(struct span key)
{
    const uint64_t mark = hash64_of(key);

    ck_assert(memmem(planned.marks, planned.n * sizeof(mark), &mark, sizeof(mark)) != nullptr);
}

static bool get_planned(void *context, struct span key, struct wire_state_entry *ret_entry)
{
    if (strchr("antv", key.data[0]) != nullptr)
        demand_planned(key);
    return map_get(context, key, ret_entry);
}

static enum entry_search search_planned(void *context, struct span prefix, uint64_t stamp,
                                        struct entry_key *key)
{
    (void)context, (void)stamp, (void)key;
    demand_planned(prefix);
    return SEARCH_ENDED;
}

START_TEST(a_plan_names_the_rows_that_are_read)
{
    static const struct {
        enum report_op op;
        const char *kind;
        uint32_t n_keys;
    } cases[] = {{REPORT_PUT, "State", 3},
                 {REPORT_PUT, "set:s", 6},
                 {REPORT_PUT, "counter:c", 5},
                 {REPORT_ADD, "counter:c", 6},
                 {REPORT_REMOVE, "set:s", 3}};
    static struct job job;

    merge.map = (struct entry_map){nullptr,        get_planned,  map_put,     map_walk,
                                   search_planned, note_planned, note_planned};
    merge.anchor = 1;
    for (uint32_t i = 0; i < 3; i++) {
        struct drawn drawn = report_of(cases[_i].op, cases[_i].kind, 1, AT(i));
        drawn.writer = drawn.key = drawn.n = 2;
        drawn.items[1] = drawn.items[0];
        drawn.node = i;
        job_begin(&job, &drawn, 1);
        planned.n = 0;
        merge.budget = 1;
        merge_prefetch_report(&merge, &job.encoded.record, &job.carried, &job.progress);
        ck_assert_uint_eq(planned.n, cases[_i].n_keys);
        ck_assert(!job_step(&job, 1) && job.progress.index == 1);
    }
    planned.n = 0;
    merge_expire(&merge, DRAW_BEGIN_MS + 9);
    ck_assert(cases[_i].op == REPORT_ADD || planned.n == 0);
}
END_TEST

START_TEST(a_file_takes_more_of_the_budget)
{
    static struct job job;
    struct drawn drawn = report_of(REPORT_PUT, "State", 1, AT(1));

    drawn.items[0].has_file = _i == 1;
    job_begin(&job, &drawn, 1);
    ck_assert(job_step(&job, 100));
    ck_assert(_i == 1 ? merge.budget < 90 : merge.budget == 99);
}
END_TEST

UNIT_MAIN("merge", begin, map_clear, {
    tcase_add_loop_test(tc, a_removal_reads_only_what_it_deletes, 0, 6);
    tcase_add_loop_test(tc, a_large_removal_runs_in_slices_and_holds_back_only_its_id, 0, 2);
    tcase_add_loop_test(tc, a_write_from_a_slow_clock_after_a_removal_is_listed, 0, 12);
    tcase_add_test(tc, a_sum_has_an_author_only_while_it_is_not_shared);
    tcase_add_test(tc, decreases_look_like_a_negative_total_of_nobody);
    tcase_add_test(tc, sums_beyond_64_bits_come_back_after_a_removal);
    tcase_add_test(tc, only_a_later_loser_is_kept_and_only_until_the_horizon);
    tcase_add_loop_test(tc, a_total_waits_for_its_origin_until_the_horizon, 0, 2);
    tcase_add_test(tc, a_key_keeps_its_origin_when_it_is_granted_again);
    tcase_add_test(tc, the_caller_learns_when_a_held_entry_is_due);
    tcase_add_loop_test(tc, different_values_are_reported_and_records_are_counted, 0, 8);
    tcase_add_test(tc, unusable_records_are_only_counted);
    tcase_add_loop_test(tc, a_node_knows_the_removals_that_it_has_carried, 0, 2);
    tcase_add_loop_test(tc, witnesses_count_across_a_change_of_validators, 0, 2);
    tcase_add_loop_test(tc, a_plan_names_the_rows_that_are_read, 0, 5);
    tcase_add_loop_test(tc, a_file_takes_more_of_the_budget, 0, 2);
})
