#include "services/consensus/payload/kept_aside.h"

#include "tests/support/unit.h"

static struct kept_aside kept;

static void release(void)
{
    kept_aside_release(&kept);
}

static struct hash id_of(uint32_t number)
{
    struct hash id = {{0}};

    memcpy(id.b, &number, sizeof(number));
    return id;
}

static uint32_t put(uint32_t number, size_t size)
{
    static uint8_t bytes[BUNDLE_BYTES_MAX];
    const struct kept_bundle bundle = {.id = id_of(number), .body = body_new(span_of(bytes, size))};

    return kept_aside_put(&kept, &bundle);
}

static bool has(uint32_t number)
{
    const struct hash id = id_of(number);

    return kept_aside_has(&kept, &id);
}

START_TEST(the_newest_push_out_the_oldest)
{
    for (uint32_t i = 0; i < KEPT_ASIDE_MAX + 2; i++)
        ck_assert_uint_eq(put(i, 10), i >= KEPT_ASIDE_MAX);
    ck_assert(!has(1) && has(2) && has(KEPT_ASIDE_MAX + 1));

    struct kept_bundle oldest = kept_aside_take(&kept);
    ck_assert(!has(2) && has(3));
    body_unref(&oldest.body);
}
END_TEST

START_TEST(large_ones_are_limited_by_their_bytes)
{
    const uint32_t n_fit = KEPT_ASIDE_BYTES_MAX / BUNDLE_BYTES_MAX;

    for (uint32_t i = 0; i <= n_fit; i++)
        ck_assert_uint_eq(put(i, BUNDLE_BYTES_MAX), i == n_fit);
    ck_assert(!has(0) && has(1));
}
END_TEST

UNIT_MAIN("kept_aside", nullptr, release, {
    tcase_add_test(tc, the_newest_push_out_the_oldest);
    tcase_add_test(tc, large_ones_are_limited_by_their_bytes);
})
