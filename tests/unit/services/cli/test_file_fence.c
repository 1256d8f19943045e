/* The fence of a directory refuses tokens that it cannot compare, and hosts that it cannot lock. */
#include "tests/support/unit.h"

#include <linux/magic.h>
#include <stdio.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "services/cli/ops/lease/fence_host.h"
#include "services/cli/ops/lease/file_fence.h"

#define FILE_NAME ".apm2-fence"
#define SEVEN "00000000000000000007 00000000000000000007\n"

static char dir[32];
static unsigned type;

/* Takes the place of libc's, because a test cannot mount these file systems. */
int fstatfs(int, struct statfs *ret_status)
{
    *ret_status = (struct statfs){.f_type = type};
    return 0;
}

static void setup(void)
{
    (void)snprintf(dir, sizeof(dir), "/tmp/apm2-test-fence-XXXXXX");
    ck_assert(mkdtemp(dir) != nullptr && chdir(dir) == 0);
    type = EXT4_SUPER_MAGIC;
}

static void teardown(void)
{
    (void)unlink(FILE_NAME);
    ck_assert_int_eq(rmdir(dir), 0);
}

/* In a process of its own, whose end frees the lock. An empty text is not supplied. */
static enum apm_err enter(uint64_t token, const char *resource, const char *space,
                          const char *cluster)
{
    const pid_t pid = fork();
    int status = 0;

    if (pid == 0) {
        (void)setenv("APM2_LEASE_RESOURCE", resource, 1);
        (void)setenv("APM2_LEASE_NAMESPACE", space, 1);
        (void)setenv("APM2_LEASE_CLUSTER", cluster, 1);
        _exit((int)file_fence_enter(dir, token, &(struct command_error){0}));
    }
    ck_assert(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
    return (enum apm_err)WEXITSTATUS(status);
}

static enum apm_err enter_bare(uint64_t token)
{
    return enter(token, "", "", "");
}

static void store(const char *bytes, size_t size)
{
    FILE *file = fopen(FILE_NAME, "we");

    ck_assert(file != nullptr && fwrite(bytes, 1, size, file) == size && fclose(file) == 0);
}
#define STORE(literal) store(literal, sizeof(literal) - 1)

START_TEST(a_token_of_other_leases_is_refused_and_changes_nothing)
{
    ck_assert_int_eq(enter(0, "r", "shop", "c1"), APM_OK);
    ck_assert_int_eq(enter(90, "r", "other", "c1"), APM_ERR_REJECTED);
    ck_assert_int_eq(enter_bare(7), APM_OK);
    ck_assert_int_eq(enter(90, "s", "shop", "c1"), APM_ERR_REJECTED);
    ck_assert_int_eq(enter(90, "r", "other", "c1"), APM_ERR_REJECTED);
    ck_assert_int_eq(enter(7, "r", "shop", "c2"), APM_ERR_REJECTED);
    ck_assert_int_eq(enter(8, "r", "shop", "c1"), APM_OK);
    ck_assert_int_eq(enter_bare(7), APM_ERR_LEASE_LOST);
}
END_TEST

START_TEST(a_file_of_release_0_5_goes_on)
{
    type = NFS_SUPER_MAGIC;
    STORE(SEVEN "r");
    ck_assert_int_eq(enter(6, "r", "other", "c2"), APM_ERR_LEASE_LOST);
    ck_assert_int_eq(enter(8, "s", "shop", "c1"), APM_ERR_REJECTED);
    ck_assert_int_eq(enter(7, "r", "shop", "c1"), APM_OK);
    ck_assert_int_eq(enter(8, "r", "other", "c1"), APM_ERR_REJECTED);
    STORE(SEVEN);
    ck_assert_int_eq(enter(8, "r", "shop", "c1"), APM_OK);
}
END_TEST

START_TEST(a_second_host_is_refused_on_a_network)
{
    ck_assert_int_eq(setenv("APM2_FENCE_HOST", "here", 1), 0);
    STORE(SEVEN "\0\0\0another boot\0there\0");
    type = NFS_SUPER_MAGIC;
    ck_assert_int_eq(enter_bare(8), APM_ERR_REJECTED);
    ck_assert_int_eq(enter_bare(7), APM_ERR_REJECTED);
    STORE(SEVEN "\0\0\0another boot\0here\0NFS");
    ck_assert_int_eq(enter_bare(8), APM_OK);
    ck_assert_int_eq(setenv("APM2_FENCE_HOST", "a container", 1), 0);
    ck_assert_int_eq(enter_bare(9), APM_OK);
}
END_TEST

static const struct {
    struct fence_host earlier, host;
    bool may_follow;
} hosts[] = {
    {{"b1", "one", "NFS"}, {"b2", "two", "NFS"}, false},
    {{"b1", "one", "NFS"}, {"b2", "server", ""}, false},
    {{"b1", "server", ""}, {"b2", "two", "SMB"}, false},
    {{"b1", "", "NFS"}, {"b2", "", "NFS"}, false},      /* containers without a lasting name */
    {{"b1", "one", "NFS"}, {"b1", "two", "NFS"}, true}, /* containers of one host */
    {{"b1", "one", "NFS"}, {"b2", "one", "NFS"}, true}, /* a reboot */
    {{"b1", "one", ""}, {"b2", "two", ""}, true},       /* a disk that has moved */
};

START_TEST(hosts_are_told_apart)
{
    ck_assert(fence_host_may_follow(&hosts[_i].host, &hosts[_i].earlier) == hosts[_i].may_follow);
}
END_TEST

UNIT_MAIN("file_fence", setup, teardown, {
    tcase_add_test(tc, a_token_of_other_leases_is_refused_and_changes_nothing);
    tcase_add_test(tc, a_file_of_release_0_5_goes_on);
    tcase_add_test(tc, a_second_host_is_refused_on_a_network);
    tcase_add_loop_test(tc, hosts_are_told_apart, 0, N_ELEMENTS(hosts));
})
