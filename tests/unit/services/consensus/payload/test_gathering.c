#include "tests/support/unit.h"

#include "services/consensus/payload/gathering.h"
#include "common/pure/base/ids.h"

#define BUILT_MS 5000u
#define NEVER UINT64_MAX

/* Times count from the last block. */
static const struct row {
    const char *label;
    uint32_t n_bundles;
    uint64_t round_trip_ms, certified_ms, enough_ms, ends_ms;
} rows[] = {
    {"a few clients", GATHERING_CROWD - 1, 0, 4, NEVER, 0},
    {"a crowd", GATHERING_CROWD, 0, 4, NEVER, 8},
    {"idle machines", 50, 0, 0, NEVER, 0},
    {"busy machines", 50, 0, 90, NEVER, 90 + GATHERING_MAX_MS},
    {"distance is no work", 50, 100, 102, NEVER, 104},
    {"the block fills", 50, 0, 10, 13, 13},
    {"no certificate", 50, 0, NEVER, NEVER, GATHERING_UNCERTIFIED_MS},
};

START_TEST(the_wait_ends_when_it_should)
{
    const struct row *row = &rows[_i];
    struct gathering gathering = gathering_after(row->n_bundles, row->round_trip_ms, BUILT_MS);
    uint64_t ms = 0;

    while (gathering_goes_on(
        &gathering,
        &(struct gathering_facts){BUILT_MS + ms, ms >= row->certified_ms, ms >= row->enough_ms}))
        ms++;
    ck_assert_msg(ms == row->ends_ms, "%s: %llu ms", row->label, (unsigned long long)ms);
    ck_assert(
        !gathering_goes_on(&gathering, &(struct gathering_facts){BUILT_MS + ms, true, false}));
}
END_TEST

UNIT_MAIN("gathering", NULL, NULL,
          { tcase_add_loop_test(tc, the_wait_ends_when_it_should, 0, N_ELEMENTS(rows)); })
