/* move_plan, move_snapshot and move_scope: what a move writes, and what it refuses to touch. */
#include "services/cli/ops/etcd/move_plan.h"

#include <stdio.h>

#include "common/platform/os/log.h"
#include "services/cli/ops/etcd/move_scope.h"
#include "tests/support/unit.h"

/* A side is a list of keys, each as its name, value, lease, creation and last change, in one
 * character each: "ax012". Lease 9 has run out. */
static struct move_snapshot side_of(const char *keys)
{
    struct move_snapshot side = {.depth = MOVE_DIGESTS};

    for (int64_t id = 1; id < 9; id++)
        move_snapshot_add_lease(&side, (struct move_lease){.id = id, .ttl_s = 5});
    for (const char *at = keys; *at != 0; at += at[5] == ' ' ? 6 : 5)
        move_snapshot_add_key(&side,
                              (struct move_key){.lease = at[2] - '0',
                                                .created = (uint64_t)(at[3] - '0'),
                                                .modified = (uint64_t)(at[4] - '0')},
                              "", (struct span[]){span_of(at, 1), span_of(at + 1, 1)});
    move_snapshot_complete(&side, "");
    return side;
}

enum { OTHER_MARK = 1, LATE_LEASES = 2 };

static const struct row {
    const char *source, *target;
    uint64_t mark; /* its revision */
    int flags;
    const char *steps;   /* - deletes, + creates, = replaces */
    const char *foreign; /* nullptr: there is none */
} rows[] = {
    {"ax033 bx011 cx022", "", 0, 0, "+b+c+a", nullptr},
    {"ax033 bx011 cx022", "bx055", 5, 0, "+c+a", nullptr},
    {"ax033 bx011 cx022", "ax077 bx055 cx066", 7, 0, "", nullptr},
    /* A gap, or a wrong order, costs all later keys. */
    {"ax011 bx022 cx033", "ax055 cx077", 7, 0, "-c+b+c", nullptr},
    {"ax011 bx022 cx033", "ax055 bx077 cx066", 7, 0, "-c+c", nullptr},
    {"ax011 bx022", "ax055 bx055", 5, 0, "-b+b", nullptr},
    {"ax011 bx011", "ax055 bx055", 5, 0, "", nullptr},
    /* The source has changed since the first attempt. */
    {"ay014 cx033", "ax055 bx066 cx077", 7, 0, "-b=a", nullptr},
    {"ax214", "ax155", 5, 0, "=a", nullptr},
    {"ax211", "ax055", 5, 0, "=a", nullptr},
    {"ax211", "ax055", 5, LATE_LEASES, "", nullptr},
    {"ax011 bx022", "ax955 bx066", 6, 0, "-b+a+b", nullptr},
    {"ax016", "ax055", 5, 0, "=a", nullptr},
    {"ax066", "ax055", 5, 0, "-a+a", nullptr},
    /* Somebody else has written. */
    {"ax011", "ax055", 0, 0, nullptr, "a"},
    {"ax011", "ax055", 5, OTHER_MARK, nullptr, "a"},
    {"ax011", "ay056", 5, 0, nullptr, "a"},
    {"ax011", "ax055 bx066", 5, 0, nullptr, "b"},
    {"ax011 bx022", "ax055 bx066", 5, 0, "", nullptr},
};

START_TEST(the_plan_has_just_the_missing_steps)
{
    const struct row *row = &rows[_i];
    struct move_snapshot source = side_of(row->source), target = side_of(row->target);
    const struct move_rules rules = {.mark = hash_bytes(log_text("mine")),
                                     .attaches_leases = row->flags & LATE_LEASES};
    char steps[40] = "";

    target.mark = (struct move_mark){
        row->mark, hash_bytes(log_text(row->flags & OTHER_MARK ? "other" : "mine"))};
    struct move_plan plan = move_plan_of(&source, &target, &rules);
    for (size_t i = 0; i < plan.n_steps; i++) {
        const struct move_step step = plan.steps[i];
        const char *put = step.copy == nullptr ? "+" : "=";
        (void)snprintf(steps + 2 * i, 3, "%s%s", step.key == nullptr ? "-" : put,
                       (step.key != nullptr ? step.key : step.copy)->name);
    }
    ck_assert_pstr_eq(plan.foreign, row->foreign);
    if (row->foreign == nullptr)
        ck_assert_str_eq(steps, row->steps);
    move_plan_release(&plan);
    move_snapshot_release(&source);
    move_snapshot_release(&target);
}
END_TEST

static const struct change {
    const char *after, *changed;
} changes[] = {
    {"bx011 cx122 dx233", nullptr},
    {"bx014 cx122 dx233", "b"},
    {"cx122 dx233", "b"},
    {"bx011 dx233", "c"},
    {"ax044 bx011 cx122 dx233", "a"},
    {"bx011 cx122 dx233 ex044", "e"},
    {"bx011 cx122", nullptr},
};

START_TEST(only_the_end_of_a_lease_is_no_change)
{
    struct move_snapshot before = side_of("bx011 cx122 dx233"), after = side_of(changes[_i].after);

    after.n_leases = 1;
    ck_assert_pstr_eq(move_snapshot_find_change(&before, &after), changes[_i].changed);
    move_snapshot_release(&before);
    move_snapshot_release(&after);
}
END_TEST

START_TEST(overlapping_prefixes_become_ranges_in_order)
{
    static const char *const prefixes[] = {"/b/x", "/a", "/b/", "/a", "/b", ""};
    static struct move_scope scope;
    struct word_list given = {prefixes, 5};
    struct command_error error = {0};

    ck_assert_int_eq(move_scope_parse(given, &scope, &error), APM_OK);
    ck_assert(scope.n == 2 && !scope.is_whole);
    ck_assert_mem_eq(scope.ranges[1].from, "/b", 2);
    ck_assert_mem_eq(scope.ranges[1].end, "/c", 2);
    ck_assert(move_scope_has(&scope, log_text("/a/1")) && !move_scope_has(&scope, log_text("/")));
    given.n++;
    ck_assert_int_eq(move_scope_parse(given, &scope, &error), APM_OK);
    ck_assert(scope.n == 1 && scope.is_whole && scope.ranges[0].size == 1);
    ck_assert(scope.ranges[0].from[0] == 0 && scope.ranges[0].end[0] == 0);
}
END_TEST

UNIT_MAIN("move_plan", nullptr, nullptr, {
    tcase_add_loop_test(tc, the_plan_has_just_the_missing_steps, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, only_the_end_of_a_lease_is_no_change, 0, N_ELEMENTS(changes));
    tcase_add_test(tc, overlapping_prefixes_become_ranges_in_order);
})
