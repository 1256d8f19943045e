/*
 * How far a chain was checked survives the run that did it: an interrupted one for the next, a
 * complete one for --new only.
 */
#include "tests/support/unit.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/ledger/verify/verify_keep.h"

static char place[] = "/tmp/apm2-keep.XXXXXX";
static char dir[sizeof(place) + 8];
static const struct hash chain = {{7}};
static struct walk_position position, loaded;
static struct verify_keep keep;

static void setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(place));
    (void)snprintf(dir, sizeof(dir), "%s/apm2", place);
    verify_keep_open(&keep, dir, &chain, "n1", false);
    position = (struct walk_position){.height = 41, .parent = {{9}}};
}

static void teardown(void)
{
    (void)unlink(keep.path);
    ck_assert_int_eq(rmdir(dir), 0);
    ck_assert_int_eq(rmdir(place), 0);
}

static bool is_kept(bool is_new)
{
    loaded.height = 0;
    keep.is_new = is_new;
    bool is_good = verify_keep_load(&keep, &loaded);
    ck_assert(!is_good || (loaded.height == 41 && hash_eq(&loaded.parent, &position.parent)));
    return is_good;
}

START_TEST(an_interrupted_run_goes_on)
{
    verify_keep_block(&keep, &position);
    ck_assert(!is_kept(true)); /* not after each block */
    keep.saved_ms = 0;
    verify_keep_block(&keep, &position);
    ck_assert(is_kept(false));
    ck_assert(is_kept(true));
}
END_TEST

START_TEST(a_complete_run_counts_for_new_only)
{
    verify_keep_end(&keep, &position);
    ck_assert(!is_kept(false));
    ck_assert(is_kept(true));
    verify_keep_end(&keep, nullptr); /* damage was found */
    ck_assert(!is_kept(true));
}
END_TEST

START_TEST(a_damaged_file_counts_for_nothing)
{
    verify_keep_end(&keep, &position);
    FILE *file = fopen(keep.path, "r+");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fseek(file, (long)sizeof(struct walk_position) / 2, SEEK_SET), 0);
    ck_assert_int_eq(fputc(0x55, file), 0x55);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert(!is_kept(true));
}
END_TEST

UNIT_MAIN("verify_keep", setup, teardown, {
    tcase_add_test(tc, an_interrupted_run_goes_on);
    tcase_add_test(tc, a_complete_run_counts_for_new_only);
    tcase_add_test(tc, a_damaged_file_counts_for_nothing);
})
