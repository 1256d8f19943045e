/* archive_list: only our own names count, in the order of their blocks. */
#include "common/platform/ledger/file/archive_list.h"

#include <stdio.h>
#include <unistd.h>

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

static const char *const names[] = {
    "blocks-000000000021-000000000030.apm2",
    "blocks-000000000001-000000000010.apm2",
    "blocks-000000000005-000000000012.apm2",
    /* None of these fills the hole. */
    "blocks-000000000013-000000000020.apm2.gz",
    "blocks-13-20.apm2",
    "blocks-000000000020-000000000013.apm2",
    "blocks-000000000000-000000000020.apm2",
    "blocks-000000000013-99999999999999999999.apm2",
    "blocks-",
    "blocks.next",
};

START_TEST(other_names_are_ignored)
{
    char folder[] = "/tmp/test-archive-XXXXXX", path[128];
    struct archive_list list;
    struct ledger_error error;

    ck_assert_ptr_nonnull(mkdtemp(folder));
    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        (void)snprintf(path, sizeof(path), "%s/%s", folder, names[i]);
        ck_assert_int_eq(symlink("nowhere", path), 0);
    }
    ck_assert_int_eq(archive_list_read(folder, &list, &error), APM_OK);
    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        (void)snprintf(path, sizeof(path), "%s/%s", folder, names[i]);
        ck_assert_int_eq(unlink(path), 0);
    }
    ck_assert_int_eq(rmdir(folder), 0);
    ck_assert_uint_eq(list.n, 3);
    ck_assert_uint_eq(list.files[2].first, 21);
    ck_assert_uint_eq(archive_list_reach(&list), 12);
    archive_list_release(&list);

    ck_assert_int_eq(archive_list_read(folder, &list, &error), APM_ERR_NOT_FOUND);
    ck_assert_int_eq(error.cause, LEDGER_CAUSE_ARCHIVE_FOLDER);
}
END_TEST

UNIT_MAIN("archive_list", nullptr, nullptr, { tcase_add_test(tc, other_names_are_ignored); })
