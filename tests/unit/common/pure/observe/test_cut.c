/* The forms of open and sealed cuts and of manifests, and the bounds of a horizon. */

#include "common/pure/observe/cut.h"
#include "tests/support/anchor_rig.h"

static uint8_t frame[64 * KIB], listed[2][CUT_FEED_BYTES_MAX];
static struct span items[2];
static const struct blobs both = {.n = 2, .items = items};

static struct span encode(enum wire_id id, const void *message)
{
    return span_of(frame, wire_encode(id, message, frame, sizeof(frame)));
}

/* Two feeds in the order of their ids. */
static void list(uint64_t flags, bool is_sealed)
{
    rig_reset();
    add_feed(0, 0, 1);
    add_feed(1, 0, 1);
    for (uint32_t i = 0; i < 2; i++)
        items[feed_id_cmp(&feeds[i].id, &feeds[1 - i].id) > 0] =
            span_of(listed[i], cut_feed_encode(feeds[i].head, flags, is_sealed, listed[i]));
}

static bool decodes(bool is_sealed, size_t n_mark_bytes, size_t n_trailing)
{
    struct wire_feed_cut open = {.validators = span_of(marks, n_mark_bytes), .feeds = both};
    struct wire_sealed_cut sealed = {.validators = open.validators, .feeds = both};
    struct span bytes = is_sealed ? encode(WIRE_sealed_cut, &sealed) : encode(WIRE_feed_cut, &open);

    bytes.size += n_trailing;
    return is_sealed ? sealed_cut_decode(bytes, &sealed) : cut_decode(bytes, &open);
}

static void check_form(bool is_sealed)
{
    list(7, is_sealed);
    ck_assert(decodes(is_sealed, 8, 0));
    ck_assert(!decodes(!is_sealed, 8, 0));
    ck_assert(!decodes(is_sealed, 8, 1));
    ck_assert(!decodes(is_sealed, 0, 0));
    ck_assert(!decodes(is_sealed, 9, 0));
    items[1].size++;
    ck_assert(!decodes(is_sealed, 8, 0));
    items[1] = items[0];
    ck_assert(!decodes(is_sealed, 8, 0));
    list(8, is_sealed);
    ck_assert(!decodes(is_sealed, 8, 0));
}

START_TEST(malformed_cuts_are_refused)
{
    check_form(false);
    check_form(true);
}
END_TEST

START_TEST(malformed_feeds_are_refused)
{
    struct wire_anchored_feed open = {.head = add_feed(0, 0, 1)->head};
    struct anchored feed;
    struct sealed sealed;

    ck_assert(anchored_decode(encode(WIRE_anchored_feed, &open), &feed));
    items[0] = encode(WIRE_sealed_feed, &(struct wire_sealed_feed){.head = open.head});
    ck_assert(!sealed_next(&both, &(size_t){0}, &sealed)); /* it names its namespace */
    items[0] = encode(WIRE_sealed_feed, &(struct wire_sealed_feed){.head = text("x")});
    ck_assert(!sealed_next(&both, &(size_t){0}, &sealed));
    open.size = 1; /* without an edge */
    ck_assert(!anchored_decode(encode(WIRE_anchored_feed, &open), &feed));
    open = (struct wire_anchored_feed){.head = text("x")};
    ck_assert(!anchored_decode(encode(WIRE_anchored_feed, &open), &feed));
}
END_TEST

START_TEST(only_its_namespace_restores_a_sealed_feed)
{
    uint32_t n = 0;
    struct sealed sealed;
    struct anchored feed;

    list(ANCHORED_CLOSED, true);
    ck_assert(memmem(items[0].data, items[0].size, "acme", 4) == nullptr);
    ck_assert(items[0].size + 3 <= feeds[0].head.size - 4 + CUT_FEED_EXTRA_BYTES);
    for (size_t cursor = 0; sealed_next(&both, &cursor, &sealed); n++) {
        ck_assert(
            anchored_decode(span_of(frame, sealed_restore(&sealed, text("acme"), frame)), &feed));
        ck_assert(span_eq(feed.head_bytes, feeds[feed.head.incarnation].head));
        ck_assert_uint_eq(feed.flags, ANCHORED_CLOSED);
        ck_assert_uint_eq(sealed_restore(&sealed, text("other"), frame), 0);
        sealed.head.size = 0;
        ck_assert_uint_eq(sealed_restore(&sealed, text("acme"), frame), 0);
    }
    ck_assert_uint_eq(n, 2);
}
END_TEST

START_TEST(a_manifest_has_all_buckets)
{
    static struct hash roots[ENTRY_BUCKETS + 1] = {{{1}}, {{2}}};
    struct wire_feed_manifest read, manifest = {.validators = view.validators,
                                                .feeds = both,
                                                .roots = span_of(roots, 32 * ENTRY_BUCKETS),
                                                .sizes = span_of(roots, 8 * ENTRY_BUCKETS)};
    size_t *const sizes[] = {&manifest.validators.size, &manifest.roots.size, &manifest.sizes.size,
                             &items[1].size};
    const struct hash state = manifest_state(&manifest);

    for (size_t n = ENTRY_BUCKETS / 2; n > 0; n /= 2)
        for (size_t i = 0; i < n; i++)
            roots[i] = merkle_node(&roots[2 * i], &roots[2 * i + 1]);
    ck_assert(hash_eq(&state, &roots[0]));
    list(0, false);
    const struct span whole = encode(WIRE_feed_manifest, &manifest);
    ck_assert(manifest_decode(whole, &read));
    ck_assert(!manifest_decode(span_of(whole.data, whole.size + 1), &read));
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++) {
        *sizes[i] -= 32;
        ck_assert(!manifest_decode(encode(WIRE_feed_manifest, &manifest), &read));
        *sizes[i] += 32;
    }
}
END_TEST

START_TEST(horizons)
{
    static const struct {
        uint64_t number, began_s, last_s, patience_s, left_s; /* at 10,000 s */
        uint64_t lowest_s, by_quorum_s, by_all_s;
    } cases[] = {
        {1, 10, 20, 1000, 99999, 20, 9000, 9640},
        {1, 10, 20, 1000, 5000, 20, 9000, 4640},
        {1, 10, 20, 20000, 100, 20, 20, 20},
        {0, 0, 0, 1000, 99999, 0, 0, 0},
        {1, 9000, 0, 1000, 99999, 0, 0, 9640},
        {1, 10, 9500, 1000, 99999, 9500, 9500, 9640},
        {1, 10, 10000, 1000, 99999, 10000, 10000, 10000},
        {1, 10, 10001, 1000, 99999, 9940, 10000, 10000},
    };

    for (size_t i = 0; i < N_ELEMENTS(cases); i++) {
        base = (struct wire_feed_manifest){.number = cases[i].number,
                                           .began_ms = 1000 * cases[i].began_s,
                                           .horizon_ms = 1000 * cases[i].last_s};
        const struct horizon_facts facts = {&base, 10000000, 1000 * cases[i].patience_s,
                                            1000 * cases[i].left_s};
        ck_assert_uint_eq(horizon_lowest_ms(&facts), 1000 * cases[i].lowest_s);
        ck_assert_uint_eq(horizon_highest_ms(&facts, false), 1000 * cases[i].by_quorum_s);
        ck_assert_uint_eq(horizon_highest_ms(&facts, true), 1000 * cases[i].by_all_s);
    }
}
END_TEST

UNIT_MAIN("cut", rig_reset, nullptr, {
    tcase_add_test(tc, malformed_cuts_are_refused);
    tcase_add_test(tc, malformed_feeds_are_refused);
    tcase_add_test(tc, only_its_namespace_restores_a_sealed_feed);
    tcase_add_test(tc, a_manifest_has_all_buckets);
    tcase_add_test(tc, horizons);
})
