/* db_holder: a second process is refused, and the service's own earlier session is not one. */
#include "common/pure/health/db_holder.h"

#include "tests/support/unit.h"

constexpr unsigned PID = 4711;

static const struct db_holder idle = {
    .pid = PID, .is_namesake = true, .awaits_client = true, .is_idle = true};
static const struct db_holder committing = {.pid = PID, .is_namesake = true};
static const struct db_holder half_fed = {.pid = PID, .is_namesake = true, .awaits_client = true};

struct decision {
    enum db_holder_move move;
    uint64_t after_s;
};

/* Looks once a second until something is to be done. `period_s`: of its requests; 0: it has none.
 */
static struct decision watch(struct db_lock_wait wait, struct db_holder holder, uint64_t period_s,
                             uint64_t limit_s)
{
    struct decision decision = {DB_HOLDER_AWAIT, 0};

    for (; decision.after_s < limit_s; decision.after_s++) {
        const uint64_t silent_s = period_s != 0 ? decision.after_s % period_s : decision.after_s;
        holder.changed_us = (decision.after_s - silent_s) * 1000000;
        holder.silent_ms = silent_s * 1000;
        decision.move = db_holder_judge(&wait, &holder, 1 + decision.after_s * 1000);
        if (decision.move != DB_HOLDER_AWAIT)
            break;
    }
    return decision;
}

static const struct db_lock_wait starting = {.has_epoch = false};
static const struct db_lock_wait running = {.has_epoch = true, .own_pid = PID};

START_TEST(a_living_process_is_another_one)
{
    ck_assert_int_eq(watch(starting, idle, 5, 6).move, DB_HOLDER_IS_OTHER);
    ck_assert_int_eq(watch(starting, committing, 1, 6).move, DB_HOLDER_IS_OTHER);
    ck_assert_int_eq(watch(starting, (struct db_holder){.pid = PID}, 0, 6).move,
                     DB_HOLDER_IS_OTHER);
}
END_TEST

START_TEST(a_hanging_commit_is_neither_blamed_nor_ended)
{
    ck_assert_int_eq(watch(starting, committing, 0, 3600).move, DB_HOLDER_AWAIT);
    ck_assert_int_eq(watch(running, committing, 0, 3600).move, DB_HOLDER_AWAIT);
}
END_TEST

START_TEST(a_commit_that_ends_behind_a_proxy_is_no_sign_of_life)
{
    struct db_lock_wait wait = starting;
    struct db_holder after = idle;

    after.changed_us = 7;
    ck_assert_int_eq(db_holder_judge(&wait, &committing, 1000), DB_HOLDER_AWAIT);
    ck_assert_int_eq(db_holder_judge(&wait, &after, 9000), DB_HOLDER_AWAIT);
    ck_assert_int_eq(db_holder_judge(&wait, &after, 19000), DB_HOLDER_AWAIT);
}
END_TEST

START_TEST(a_start_leaves_an_idle_session_to_the_server)
{
    const struct decision decision = watch(starting, idle, 0, 3600);

    /* One that the server does not end belongs to another program. */
    ck_assert_int_eq(decision.move, DB_HOLDER_IS_OTHER);
    ck_assert_uint_gt(decision.after_s, 30);
}
END_TEST

START_TEST(its_own_session_is_ended_once_it_is_silent)
{
    struct db_holder reused = idle;

    ck_assert_int_eq(watch(running, idle, 0, 11).move, DB_HOLDER_END);
    ck_assert_int_eq(watch(starting, half_fed, 0, 31).move, DB_HOLDER_END);
    /* A copy of this process uses the session, or a stranger has its number after a failover. */
    ck_assert_int_eq(watch(running, idle, 8, 3600).move, DB_HOLDER_AWAIT);
    reused.is_namesake = false;
    ck_assert_int_eq(watch(running, reused, 0, 3600).move, DB_HOLDER_AWAIT);
}
END_TEST

UNIT_MAIN("db_holder", nullptr, nullptr, {
    tcase_add_test(tc, a_living_process_is_another_one);
    tcase_add_test(tc, a_hanging_commit_is_neither_blamed_nor_ended);
    tcase_add_test(tc, a_commit_that_ends_behind_a_proxy_is_no_sign_of_life);
    tcase_add_test(tc, a_start_leaves_an_idle_session_to_the_server);
    tcase_add_test(tc, its_own_session_is_ended_once_it_is_silent);
})
