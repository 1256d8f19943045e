/* etcd_choice: the way that each kind of request takes. */
#include "services/gateway/etcd/plan/etcd_choice.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

#define MIRROR .has_mirror = true
#define READS MIRROR, .whole = ETCD_TRIAL_ANSWERS
#define WRITES MIRROR, .whole = ETCD_TRIAL_WRITES
#define UNFIT MIRROR, .whole = ETCD_TRIAL_UNFIT
#define REORDERS WRITES, .reorders = true, .is_first_attempt = true

static const struct {
    struct etcd_facts facts;
    enum etcd_step step;
} cases[] = {
    {{.reads_first = true}, ETCD_STEP_FETCH},
    {{.is_loading = true}, ETCD_STEP_FETCH},
    {{.needs_more = true}, ETCD_STEP_FETCH},
    {{.is_loading = true, .needs_more = true}, ETCD_STEP_AWAIT_LOAD},
    {{MIRROR}, ETCD_STEP_TRY_WHOLE},
    {{MIRROR, .reads_first = true}, ETCD_STEP_SYNC},
    {{MIRROR, .reads_first = true, .may_be_stale = true}, ETCD_STEP_TRY_WHOLE},
    {{READS}, ETCD_STEP_SYNC},
    {{READS, .may_be_stale = true}, ETCD_STEP_ANSWER},
    {{READS, .is_synced = true, .is_loading = true}, ETCD_STEP_ANSWER},
    {{READS, .is_synced = true, .needs_more = true}, ETCD_STEP_ANSWER},
    {{READS, .is_synced = true, .needs_more = true, .is_loading = true}, ETCD_STEP_AWAIT_LOAD},
    {{WRITES, .is_first_attempt = true}, ETCD_STEP_WRITE_WHOLE},
    {{WRITES, .reorders = true}, ETCD_STEP_WRITE_WHOLE},
    {{REORDERS}, ETCD_STEP_TRY_ON_MIRROR},
    {{REORDERS, .on_mirror = ETCD_TRIAL_WRITES}, ETCD_STEP_WRITE_ON_MIRROR},
    {{REORDERS, .on_mirror = ETCD_TRIAL_ANSWERS}, ETCD_STEP_WRITE_WHOLE},
    {{UNFIT}, ETCD_STEP_TRY_ON_MIRROR},
    {{UNFIT, .on_mirror = ETCD_TRIAL_WRITES}, ETCD_STEP_WRITE_ON_MIRROR},
    {{UNFIT, .on_mirror = ETCD_TRIAL_ANSWERS}, ETCD_STEP_SYNC},
    {{UNFIT, .on_mirror = ETCD_TRIAL_ANSWERS, .is_synced = true}, ETCD_STEP_ANSWER},
};

START_TEST(each_request_takes_its_way)
{
    for (size_t i = 0; i < N_ELEMENTS(cases); i++)
        ck_assert_msg(etcd_choose(&cases[i].facts) == cases[i].step, "case %zu", i);
}
END_TEST

UNIT_MAIN("etcd_choice", nullptr, nullptr, { tcase_add_test(tc, each_request_takes_its_way); })
