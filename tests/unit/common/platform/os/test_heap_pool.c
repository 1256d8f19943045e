/* Whether large buffers are reused, as glibc's own count of mappings shows. */
#include "tests/support/unit.h"

#include <malloc.h>

#include "common/platform/os/heap_pool.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/ids.h"

static struct heap_pool pool;
static uint64_t now_ms, received_bytes;

static void receive(uint64_t bytes, uint64_t within_ms)
{
    received_bytes += bytes;
    now_ms += within_ms;
    heap_pool_turn(&pool, received_bytes, now_ms);
}

START_TEST(it_is_open_only_while_much_arrives)
{
    receive(10 * KIB, 100);
    ck_assert(!pool.is_open);
    receive(2 * MIB, 100);
    receive(0, 1900);
    ck_assert(pool.is_open);
    receive(0, 100);
    ck_assert(!pool.is_open);
}
END_TEST

/* The address sanitizer has a heap of its own. */
static bool has_glibc_heap(void)
{
    return mallinfo2().arena > 0;
}

START_TEST(it_closes_when_it_holds_too_much)
{
    void *buffers[HEAP_POOL_BYTES_MAX / MIB + 2];
    const size_t n_mapped = mallinfo2().hblks;

    receive(2 * MIB, 100);
    for (size_t i = 0; i < N_ELEMENTS(buffers); i++)
        buffers[i] = mem_resize(nullptr, MIB);
    ck_assert_uint_eq(mallinfo2().hblks, n_mapped);
    /* The last one keeps the heap from shrinking. */
    for (size_t i = 0; i + 1 < N_ELEMENTS(buffers); i++)
        free(buffers[i]);
    receive(2 * MIB, 100);
    ck_assert(!pool.is_open);
    free(buffers[N_ELEMENTS(buffers) - 1]);
}
END_TEST

UNIT_MAIN("heap_pool", heap_pool_set_thresholds, nullptr, {
    tcase_add_test(tc, it_is_open_only_while_much_arrives);
    if (has_glibc_heap())
        tcase_add_test(tc, it_closes_when_it_holds_too_much);
})
