#include "tests/support/unit.h"

#include "services/consensus/clients/awaited.h"

static struct awaited *awaited;

static void begin(void)
{
    awaited = awaited_new(&(struct slot_seed){{1}});
}

static void end(void)
{
    awaited_destroy(&awaited);
}

static void add(uint32_t bundle, uint64_t request)
{
    awaited_add(awaited, &(struct hash){{(uint8_t)bundle, (uint8_t)(bundle >> 8)}},
                &(struct client_ref){.kind = CLIENT_REMOTE, .request = request});
}

/* Returns the client's request, or 0. */
static uint64_t claim(uint32_t bundle)
{
    const struct hash id = {{(uint8_t)bundle, (uint8_t)(bundle >> 8)}};
    struct client_ref client;

    return awaited_claim(awaited, &id, &client) ? client.request : 0;
}

START_TEST(the_first_client_of_a_bundle_is_told_once)
{
    add(1, 10);
    add(1, 11);
    ck_assert_uint_eq(claim(2), 0);
    ck_assert_uint_eq(claim(1), 10);
    ck_assert_uint_eq(claim(1), 0);
}
END_TEST

START_TEST(only_the_newest_entries_are_kept)
{
    for (uint32_t i = 1; i <= 10 * AWAITED_MAX; i++) {
        add(i, i);
        if (i % 3 == 0)
            ck_assert_uint_eq(claim(i), i);
    }
    for (uint32_t i = 1; i <= 10 * AWAITED_MAX; i++)
        ck_assert_uint_eq(claim(i), i > 9 * AWAITED_MAX && i % 3 != 0 ? i : 0);
}
END_TEST

UNIT_MAIN("awaited", begin, end, {
    tcase_add_test(tc, the_first_client_of_a_bundle_is_told_once);
    tcase_add_test(tc, only_the_newest_entries_are_kept);
})
