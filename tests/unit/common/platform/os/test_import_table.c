#include "tests/support/unit.h"

#include <unistd.h>

#include "common/platform/os/import_table.h"
#include "tests/unit/common/platform/os/importer.h"

static pid_t no_parent(void)
{
    return -7;
}

START_TEST(every_entry_of_that_library_alone_is_replaced)
{
    pid_t parent = getppid();

    ck_assert_int_eq(importer_call(), parent);
    ck_assert_int_eq(import_table_replace(importer_address(), "getppid", (void *)no_parent),
                     IMPORT_REPLACED);
    ck_assert_int_eq(importer_call(), -7);
    ck_assert_int_eq(importer_call_pointer(), -7);
    ck_assert_int_eq(getppid(), parent);
}
END_TEST

START_TEST(a_name_that_is_not_imported_is_missing)
{
    ck_assert_int_eq(import_table_replace(importer_address(), "getpp", (void *)no_parent),
                     IMPORT_MISSING);
}
END_TEST

START_TEST(a_library_has_a_soname_and_a_program_has_none)
{
    ck_assert_ptr_nonnull(strstr(import_table_soname(importer_address()), "libimporter_"));
    ck_assert_str_eq(import_table_soname("inside the program"), "");
}
END_TEST

UNIT_MAIN("import_table", nullptr, nullptr, {
    tcase_add_test(tc, every_entry_of_that_library_alone_is_replaced);
    tcase_add_test(tc, a_name_that_is_not_imported_is_missing);
    tcase_add_test(tc, a_library_has_a_soname_and_a_program_has_none);
})
