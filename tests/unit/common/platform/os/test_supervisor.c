/* What a process says of itself, and what it costs when the supervisor does not listen. */
#include "common/platform/os/supervisor.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/support/unit.h"

static int heard;

static void a_supervisor(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char name[64];
    int size = snprintf(name, sizeof(name), "@apm2-test.%d", (int)getpid());
    memcpy(address.sun_path + 1, name + 1, (size_t)size - 1);
    heard = socket(AF_UNIX, SOCK_DGRAM, 0);
    ck_assert_int_eq(bind(heard, (const struct sockaddr *)&address,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)size)),
                     0);
    ck_assert_int_eq(setenv("NOTIFY_SOCKET", name, 1), 0);
}

static void it_goes(void)
{
    close(heard);
}

START_TEST(words_arrive)
{
    char words[64] = "";
    ck_assert(supervisor_tell("STATUS=height %d", 7));
    ck_assert_int_eq(recv(heard, words, sizeof(words) - 1, 0), 15);
    ck_assert_str_eq(words, "STATUS=height 7");
}
END_TEST

START_TEST(a_supervisor_that_is_stopped_stops_nobody)
{
    int n = 0;
    while (n < 100000 && supervisor_tell("WATCHDOG=1"))
        n++;
    ck_assert_int_lt(n, 100000); /* its queue is full: the next one would have waited */
}
END_TEST

START_TEST(a_process_without_free_descriptors_is_still_heard)
{
    struct rlimit before, none;

    ck_assert(supervisor_tell("READY=1"));
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    none = (struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max};
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
    const bool is_heard = supervisor_tell("WATCHDOG=1");
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
    ck_assert(is_heard);
}
END_TEST

START_TEST(without_a_supervisor_nothing_is_said)
{
    ck_assert_int_eq(unsetenv("NOTIFY_SOCKET"), 0);
    ck_assert(!supervisor_tell("READY=1"));
}
END_TEST

UNIT_MAIN("supervisor", a_supervisor, it_goes, {
    tcase_add_test(tc, words_arrive);
    tcase_add_test(tc, a_supervisor_that_is_stopped_stops_nobody);
    tcase_add_test(tc, a_process_without_free_descriptors_is_still_heard);
    tcase_add_test(tc, without_a_supervisor_nothing_is_said);
})
