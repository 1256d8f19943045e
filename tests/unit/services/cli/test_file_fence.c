/* The fence of a directory says when its lock cannot be trusted. */
#include "tests/support/unit.h"

#include <linux/magic.h>
#include <stdio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "services/cli/lease/file_fence.h"

static const struct {
    unsigned type;
    const char *warning;
} rows[] = {
    {EXT4_SUPER_MAGIC, nullptr},
    {OVERLAYFS_SUPER_MAGIC, nullptr},
    {NFS_SUPER_MAGIC, "is on NFS"},
    {SMB2_SUPER_MAGIC, "is on SMB"},
};
static unsigned type;

/* Takes the place of libc's, because a test cannot mount these file systems. */
int fstatfs(int, struct statfs *ret_status)
{
    *ret_status = (struct statfs){.f_type = type};
    return 0;
}

START_TEST(a_network_file_system_gets_a_warning)
{
    char dir[] = "/tmp/apm2-test-fence-XXXXXX", said[512] = "";
    struct command_error error = {0};
    FILE *log = tmpfile();

    ck_assert(mkdtemp(dir) != nullptr && log != nullptr && dup2(fileno(log), STDERR_FILENO) >= 0);
    type = rows[_i].type;
    ck_assert_int_eq(file_fence_enter(dir, 7, &error), APM_OK);
    ck_assert_int_ge(pread(STDERR_FILENO, said, sizeof(said) - 1, 0), 0);
    ck_assert(chdir(dir) == 0 && unlink(".apm2-fence") == 0 && rmdir(dir) == 0);
    (void)fclose(log);
    if (rows[_i].warning == nullptr)
        ck_assert_str_eq(said, "");
    else
        ck_assert_msg(strstr(said, rows[_i].warning) != nullptr, "%s", said);
}
END_TEST

UNIT_MAIN("file_fence", nullptr, nullptr,
          { tcase_add_loop_test(tc, a_network_file_system_gets_a_warning, 0, N_ELEMENTS(rows)); })
