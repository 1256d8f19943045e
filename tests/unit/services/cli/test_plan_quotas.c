/* Quotas and limits of the ttl in a consortium's file. The numbers are those of the manual. */
#include "services/cli/ops/consortium/consortium_file_export.h"
#include "tests/support/plan_rig.h"

#define LIMITED(time) ONE "shared: {prefix: l/, rights: lease/*, lease_ttl_max: " time "}"
#define HELD(ms) .terms = {"l/", "lease/*", 0, 0, ms}
#define QUOTAS(rights, fields) TWO "shared: {prefix: l/, rights: [" rights "], " fields "}"
#define BOTH .acts = "+@a:l=1 +@b:l=2 "

static const struct quota_row {
    struct row row;
    bool exceeds;
    struct snapshot_limit leases; /* of the cluster, but for the value */
} rows[] = {
    {.row = {LIMITED("30s"), .acts = "+@a:l=1 ~@a:l{'lease_ttl_max_ms':30000} ",
             .said = "lease_ttl_max 30s"}},
    {.row = {LIMITED("30s"), {{A, HELD(30000)}}, .acts = ""}},
    {.row = {LIMITED("30s"),
             {{A, HELD(0), .n_below = 1}, {BELOW("A", "w", 3), HELD(0)}},
             .acts = "~A{'descendants_max':4000,'lease_ttl_max_ms':30000} ",
             .said = "\"loses\": \"lease-ttl\""}},
    {.row = {LIMITED("59s"),
             {{A, HELD(0)}},
             .lease = "l/y",
             .acts = "~A{'descendants_max':4000,'lease_ttl_max_ms':59000} ",
             .said = "\"unrenewable_leases\": [{\"resource\": \"l/y\""}},
    {.row = {LIMITED("1m"),
             {{A, HELD(0)}},
             .lease = "l/y",
             .acts = "~A{'descendants_max':4000,'lease_ttl_max_ms':60000} ",
             .said = "\"unrenewable_leases\": []"}},
    {.row = {ONE "shared: {prefix: l/, rights: lease/*}",
             {{A, HELD(30000)}},
             .acts = "~A{'reset':['lease_ttl_max_ms']} "}},
    /* Half of each limit can be promised. */
    {.row = {QUOTAS("lease/*", "leases_max: 16384"), BOTH}},
    {.row = {QUOTAS("lease/*", "leases_max: 16385"), BOTH,
             .said = "set-parameter leases_max=65540"},
     .exceeds = true},
    {.row = {QUOTAS("object/write", "leases_max: 1024"), BOTH}},
    {.row = {QUOTAS("object/write", "leases_max: 1025"), BOTH, .said = "add up to 32800 objects"},
     .exceeds = true},
    {.row = {QUOTAS("capability/*", "actors_max: 1024"), BOTH}},
    {.row = {QUOTAS("capability/*", "actors_max: 1025"), BOTH, .said = "actors_max=4100"},
     .exceeds = true},
    {.row = {QUOTAS("lease/*", "actors_max: 1025"), BOTH}},
    {.row = {QUOTAS("lease/*", "leases_max: 16384"), BOTH, .said = "other namespaces"},
     true,
     {.n_promised = 1}},
    {.row = {QUOTAS("lease/*", "leases_max: 10"), BOTH}, false, {.n_used = 65516}},
    {.row = {QUOTAS("lease/*", "leases_max: 10"), BOTH, .said = "only 19 are free"},
     true,
     {.n_used = 65517}},
    /* The present quotas are replaced, not added to. */
    {.row = {ONE "shared: {prefix: l/, rights: lease/*, leases_max: 32768}",
             {{A, .terms = {"l/", "lease/*", 32768, 0, 0}}},
             .acts = ""},
     false,
     {.n_promised = 32768, .n_unused = 32768}},
    {.row = {ONE "policies: {p: {need: 1, approvers: $3, leases_max: 2049, actors_max: 7}}",
             .acts = "+@:p.vote=3 +@a:p=1 SchemaRegistered ",
             .said = "\"leases_max\": 2049, \"actors_max\": 7"},
     .exceeds = true},
};

START_TEST(a_plan_sets_limits_and_checks_the_room)
{
    const struct quota_row *it = &rows[_i];
    struct command_error error = {0};
    struct consortium_file *file = parse(it->row.file, &error);
    struct snapshot snapshot = snapshot_of(&it->row);
    struct plan plan = {file, &snapshot, .options = &(struct plan_options){.lost.n = 0}};

    ck_assert_msg(file != nullptr, "%s", error.message);
    snapshot.limits[LIMIT_leases_max] = it->leases;
    for (enum limit limit = 0; limit < LIMITS; limit++)
        snapshot.limits[limit].value = limit_info(limit)->fallback;
    ck_assert(plan_make(&plan) == (it->row.acts != nullptr));
    if (it->row.acts != nullptr)
        assert_report(&plan, &it->row);
    else
        assert_says(plan.error.message, it->row.said);
    char *warnings = json_show(plan.warnings, 0);
    ck_assert_msg((strstr(warnings, "the quotas exceed") != nullptr) == it->exceeds, "%s",
                  warnings);
    free(warnings);
    plan_release(&plan);
    snapshot_release(&snapshot);
    consortium_file_destroy(&file);
}
END_TEST

START_TEST(a_bad_limit_is_refused_with_its_place)
{
    static const char *const files[] = {LIMITED("30"), LIMITED("0s"), LIMITED("366d"),
                                        LIMITED("[]")};
    struct command_error error = {0};

    ck_assert_ptr_null(parse(files[_i], &error));
    assert_says(error.message, "shared.lease_ttl_max: must be a duration");
}
END_TEST

UNIT_MAIN("plan_quotas", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_plan_sets_limits_and_checks_the_room, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, a_bad_limit_is_refused_with_its_place, 0, 4);
})
