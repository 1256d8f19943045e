#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/ids.h"
#include "services/libapm2/base/latch.h"
#include "services/libapm2/watch/large_item.h"
#include "tests/support/unit.h"

constexpr unsigned N = 500;

static void *wait_for_latch(void *latch)
{
    return latch_wait(latch, CLOCK_NEVER) ? latch : nullptr;
}

/* More latches than are woken after unlocking, and two waiters for the first one. */
START_TEST(unlocking_wakes_every_waiter_of_a_listed_latch)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    struct latch latches[N] = {0}, other = {0};
    struct list list = {0};
    pthread_t threads[N + 1];
    void *result;

    ck_assert_int_eq(pthread_mutex_lock(&mutex), 0);
    for (uint32_t i = 0; i <= N; i++) {
        struct latch *latch = &latches[i % N];
        list_append(&list, &latch->link);
        ck_assert_int_eq(pthread_create(&threads[i], nullptr, wait_for_latch, latch), 0);
    }
    for (uint32_t i = 0; i < N; i++)
        while (atomic_load(&latches[i].state) == 0)
            (void)usleep(1000);
    ck_assert(!latch_wait(&latches[0], 2));

    latches_open_and_unlock(&list, &mutex);
    for (uint32_t i = 0; i <= N; i++)
        ck_assert(pthread_join(threads[i], &result) == 0 && result == &latches[i % N]);
    ck_assert(list.first == nullptr && pthread_mutex_trylock(&mutex) == 0);
    ck_assert(latch_wait(&latches[0], 0) && !latch_wait(&other, 0));
}
END_TEST

START_TEST(large_items_are_shared_and_bounded)
{
    static uint8_t bytes[MIB];
    const struct span whole = span_of(bytes, sizeof(bytes));
    struct engine_watches shared = {.n = 0};
    struct large_item *items[131];

    for (; bytes[0] < 128; bytes[0]++)
        items[bytes[0]] = large_item_hold(&shared, whole, nullptr);
    ck_assert_ptr_null(large_item_hold(&shared, whole, nullptr));
    items[128] = large_item_hold(&shared, span_of(bytes, 128 * KIB), nullptr);
    bytes[0] = 7;
    items[129] = large_item_hold(&shared, whole, nullptr);
    items[130] = large_item_hold(&shared, whole, items[7]);
    ck_assert(items[129] == items[7] && items[130] == items[7]);
    for (size_t i = 0; i < N_ELEMENTS(items); i++) {
        ck_assert_ptr_nonnull(items[i]);
        large_item_release(items[i]);
    }
    ck_assert(shared.large_bytes == 0 && shared.large_items.first == nullptr);
}
END_TEST

UNIT_MAIN("engine_tables", nullptr, nullptr, {
    tcase_add_test(tc, unlocking_wakes_every_waiter_of_a_listed_latch);
    tcase_add_test(tc, large_items_are_shared_and_bounded);
})
