#include "tests/support/unit.h"

#include <errno.h>

#include "common/platform/os/listener.h"
#include "tests/support/old_kernel.h"

START_TEST(without_ipv6_all_addresses_are_those_of_ipv4)
{
    old_kernel_refuse(SYS_socket, AF_INET6, EAFNOSUPPORT);
    ck_assert_str_eq(listener_address("::"), "0.0.0.0");
    ck_assert_str_eq(listener_address("::1"), "::1");
}
END_TEST

START_TEST(a_passing_failure_does_not_turn_ipv6_off)
{
    old_kernel_refuse(SYS_socket, AF_INET6, EMFILE);
    ck_assert_str_eq(listener_address("::"), "::");
}
END_TEST

UNIT_MAIN("listener", nullptr, nullptr, {
    tcase_add_test(tc, without_ipv6_all_addresses_are_those_of_ipv4);
    tcase_add_test(tc, a_passing_failure_does_not_turn_ipv6_off);
})
