/* feeds: whose records take up how much. */
#include "tests/support/unit.h"

#include "services/anti-entropy/core/feeds.h"

static struct feeds feeds;

static struct span text(const char *of)
{
    return span_of(of, strlen(of));
}

static void add(const char *space, const char *author, uint64_t incarnation, uint64_t bytes)
{
    const struct feed_name name = {text(space), text(author), incarnation};
    struct feed *feed = feeds_add(&feeds, &name);

    ck_assert_ptr_nonnull(feed);
    feed->bytes = bytes;
}

static uint64_t used(const char *author, const char *space)
{
    return feeds_share_used(&feeds, text(author), feed_share_of(text(space)));
}

START_TEST(all_feeds_of_an_author_count_for_its_share)
{
    add("kernel", "n1", 1, 100);
    add("kernel", "n1", 2, 20); /* began again after its database was restored */
    add("billing", "n1", 1, 3);
    add("kernel", "n2", 1, 7000);
    ck_assert_uint_eq(used("n1", "kernel"), 123);
    ck_assert_uint_eq(used("n1", "a new one"), 123);
    ck_assert_uint_eq(used("n2", "kernel"), 7000);
    ck_assert_uint_eq(used("n3", "kernel"), 0);
}
END_TEST

/* Who has filled the one can still accuse. */
START_TEST(evidence_has_a_share_of_its_own)
{
    add("kernel", "n1", 1, 100);
    add(FEEDS_EVIDENCE, "n1", 1, 5);
    ck_assert_uint_eq(used("n1", FEEDS_EVIDENCE), 5);
    ck_assert_uint_eq(used("n1", "kernel"), 100);
}
END_TEST

START_TEST(governance_has_a_small_share_of_its_own)
{
    add("kernel", "n1", 1, 100);
    add(FEEDS_EVIDENCE, "n1", 1, 5);
    add(FEEDS_GOVERNANCE, "n1", 1, 7);
    ck_assert_uint_eq(used("n1", FEEDS_GOVERNANCE), 7);
    ck_assert_uint_eq(used("n1", FEEDS_EVIDENCE), 5);
    ck_assert_uint_eq(used("n1", "kernel"), 100);
    ck_assert_uint_eq(feed_share_bytes(SHARE_GOVERNANCE, MIB), MIB);
    ck_assert_uint_eq(feed_share_bytes(SHARE_GOVERNANCE, 4096ull * MIB), 256ull * MIB);
}
END_TEST

/* One of them was begun while the clock was ahead. */
START_TEST(a_feed_that_takes_the_place_of_others_has_the_highest_name)
{
    const struct feed_name next = {text("kernel"), text("n1"), 50};

    add("kernel", "n1", 10, 0);
    ck_assert_uint_eq(feeds_next_incarnation(&feeds, &next), 50);
    add("kernel", "n1", 9000, 0);
    add("kernel", "n2", 12000, 0);
    add("billing", "n1", 13000, 0);
    ck_assert_uint_eq(feeds_next_incarnation(&feeds, &next), 9001);
    ck_assert_uint_eq(feeds_of(&feeds, text("n1")), 3);
}
END_TEST

UNIT_MAIN("feeds", nullptr, nullptr, {
    tcase_add_test(tc, a_feed_that_takes_the_place_of_others_has_the_highest_name);
    tcase_add_test(tc, all_feeds_of_an_author_count_for_its_share);
    tcase_add_test(tc, evidence_has_a_share_of_its_own);
    tcase_add_test(tc, governance_has_a_small_share_of_its_own);
})
