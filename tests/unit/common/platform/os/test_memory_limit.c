/* The files are those of the kernel's cgroup-v2.rst, for a unit within a slice. */
#include "common/platform/os/memory_limit.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

#define SLICE "sys/fs/cgroup/slice"

static const char *const folders[] = {"proc",          "proc/self", "sys",          "sys/fs",
                                      "sys/fs/cgroup", SLICE,       (SLICE "/unit")};
static const char *const files[] = {"proc/self/cgroup", SLICE "/unit/memory.max",
                                    SLICE "/unit/memory.high", SLICE "/memory.high"};

static const struct {
    const char *texts[N_ELEMENTS(files)];
    uint64_t limit;
} cases[] = {
    {{"0::/slice/unit", "max", "max", "max"}, 0},   {{"0::/slice/unit", "900", "max", "max"}, 900},
    {{"0::/slice/unit", "max", "800", "max"}, 800}, {{"0::/slice/unit", "900", "800", "700"}, 700},
    {{"0::/slice/unit", "600", "800", "900"}, 600}, {{"0::/other", "900", "800", "700"}, 0},
};

START_TEST(the_lowest_limit_counts)
{
    char root[] = "/tmp/memory-limit-XXXXXX";

    ck_assert(mkdtemp(root) != nullptr && chdir(root) == 0);
    for (size_t i = 0; i < N_ELEMENTS(folders); i++)
        ck_assert_int_eq(mkdir(folders[i], 0700), 0);
    for (size_t i = 0; i < N_ELEMENTS(files); i++) {
        FILE *file = fopen(files[i], "we");
        ck_assert(fprintf(file, "%s\n", cases[_i].texts[i]) > 0 && fclose(file) == 0);
    }
    const uint64_t limit = memory_limit_below(root);
    for (size_t i = 0; i < N_ELEMENTS(files); i++)
        (void)unlink(files[i]);
    for (size_t i = N_ELEMENTS(folders); i-- > 0;)
        (void)rmdir(folders[i]);
    (void)rmdir(root);
    ck_assert_uint_eq(limit, cases[_i].limit);
}
END_TEST

UNIT_MAIN("memory_limit", nullptr, nullptr,
          { tcase_add_loop_test(tc, the_lowest_limit_counts, 0, N_ELEMENTS(cases)); })
