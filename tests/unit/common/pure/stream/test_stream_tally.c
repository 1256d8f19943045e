/* stream_tally: whatever f validators say, the items that come out are the true ones, all of them.
 */
#include "common/pure/stream/stream_tally.h"

#include "common/pure/stream/stream_digest.h"
#include "tests/support/unit.h"

constexpr unsigned N_POSITIONS = 400;
constexpr unsigned ITEM_BYTES = 64;

enum lie { HONEST, INVENTS, HIDES, REORDERS, ALTERS, STANDS_STILL, RUNS_AHEAD, N_LIES };

struct page {
    struct wire_stream_page wire;
    struct span items[N_POSITIONS];
    uint8_t bytes[N_POSITIONS][ITEM_BYTES];
};

static struct stream_tally tally;
static struct page pages[VALIDATORS_MAX];
static uint64_t random_state;
static uint64_t witnesses; /* these peers send digests */

static uint32_t draw(uint32_t n)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(random_state >> 33) % n;
}

static bool exists(uint64_t position)
{
    return position % 7 < 3;
}

static struct span encode(uint8_t *out, uint64_t position, uint64_t content)
{
    struct writer writer = writer_of(out, ITEM_BYTES);

    writer_array(&writer, 3);
    writer_u64(&writer, WIRE_stream_change);
    writer_u64(&writer, position);
    writer_u64(&writer, content);
    return span_of(out, writer.size);
}

static void add(struct page *page, uint64_t position, uint64_t content)
{
    uint32_t i = page->wire.items.n++;

    page->items[i] = encode(page->bytes[i], position, content);
    if ((witnesses >> (page - pages) & 1) != 0) {
        const struct wire_stream_digest digest = stream_digest_of(position, page->items[i]);
        page->items[i].size = wire_encode(WIRE_stream_digest, &digest, page->bytes[i], ITEM_BYTES);
    }
}

static struct page *begin_page(uint32_t peer, uint64_t end)
{
    pages[peer].wire = (struct wire_stream_page){.end = end, .items.items = pages[peer].items};
    return &pages[peer];
}

/* Liars of one kind tell the same lie, which is the worst case. */
static void answer(uint32_t peer, enum lie lie)
{
    uint64_t from = stream_tally_from(&tally, peer), end = from + draw(20);
    struct page *page = begin_page(peer, end < N_POSITIONS    ? end
                                         : from > N_POSITIONS ? from
                                                              : N_POSITIONS);

    if (lie == STANDS_STILL)
        page->wire.end = from;
    for (uint64_t at = from; at < page->wire.end; at++) {
        bool is_touched = at % 5 == 0;
        if (exists(at) ? !(lie == HIDES && is_touched) : lie == INVENTS && is_touched)
            add(page, at, lie == REORDERS ? at ^ 1 : lie == ALTERS && is_touched ? 0xbad : at);
    }
    if (lie == RUNS_AHEAD)
        page->wire.end = from + 1000;
    ck_assert(stream_page_is_sound(&page->wire, from));
    stream_tally_hear(&tally, peer, from, &page->wire);
}

static void expect_items(uint64_t *expected)
{
    uint8_t bytes[ITEM_BYTES];
    struct span item;

    while (stream_tally_next(&tally, &item)) {
        while (!exists(*expected))
            ++*expected;
        ck_assert_uint_eq(tally.next - 1, *expected);
        ck_assert(span_eq(item, encode(bytes, *expected, *expected)));
        ++*expected;
    }
    for (; *expected < tally.next; ++*expected)
        ck_assert_msg(!exists(*expected), "%llu was hidden", (unsigned long long)*expected);
}

START_TEST(f_liars_change_nothing_and_hold_up_nothing)
{
    static const uint32_t sizes[] = {4, 7, 10};
    const enum lie lie = (enum lie)(_i % N_LIES);
    const uint32_t n = sizes[_i / N_LIES % 3], f = (n - 1) / 3;
    uint64_t expected = 0, named = 0;

    random_state = (uint64_t)_i;
    stream_tally_begin(&tally, n, f + 1, 0);
    for (uint32_t step = 0; tally.next < N_POSITIONS; step++) {
        /* The first f lie, and answer more often. The last f are down. */
        uint32_t peer = draw(3) == 0 ? draw(f) : draw(n - f);
        ck_assert_uint_lt(step, 100000);
        witnesses = _i >= 6 * N_LIES ? draw(1u << n) : 0;
        if (!stream_tally_is_waiting(&tally, peer))
            answer(peer, peer < f ? lie : HONEST);
        witnesses = 0;
        expect_items(&expected);
        stream_tally_forget(&tally, stream_tally_missing(&tally).vouchers);
        named |= tally.contradictors;
        tally.contradictors = 0;
    }
    ck_assert_uint_eq(named >> f, 0);
    ck_assert((named != 0) == (lie != HONEST && lie != STANDS_STILL));
}
END_TEST

static void tell(uint32_t peer, uint64_t content, bool is_witness)
{
    witnesses = is_witness ? UINT64_MAX : 0;
    add(begin_page(peer, 1), 0, content);
    witnesses = 0;
    ck_assert(stream_page_has_digests(&pages[peer].wire) == is_witness);
    stream_tally_hear(&tally, peer, 0, &pages[peer].wire);
}

START_TEST(a_digest_confirms_a_body_and_a_false_one_delays_nothing)
{
    uint64_t expected = 0;

    stream_tally_begin(&tally, 4, 2, 0);
    tell(0, 9, true);
    tell(1, 0, false);
    expect_items(&expected);
    ck_assert_uint_eq(expected, 0);
    ck_assert_uint_eq(stream_tally_missing(&tally).vouchers, 0);
    tell(2, 0, true);
    expect_items(&expected);
    ck_assert_uint_eq(expected, 1);
    ck_assert_uint_eq(tally.contradictors, 1);
}
END_TEST

START_TEST(a_false_or_absent_body_is_asked_for_again)
{
    const bool has_lied = _i == 1;
    uint64_t expected = 0;

    stream_tally_begin(&tally, 4, 2, 0);
    if (has_lied)
        tell(0, 9, false);
    tell(1, 0, true);
    tell(2, 0, true);
    expect_items(&expected);
    ck_assert_uint_eq(expected, 0);
    ck_assert_uint_eq(stream_tally_missing(&tally).vouchers, 6);
    stream_tally_forget(&tally, 6);
    tell(1, 0, false);
    tell(2, 0, false);
    expect_items(&expected);
    ck_assert_uint_eq(expected, 1);
    ck_assert_uint_eq(tally.contradictors, has_lied);
}
END_TEST

START_TEST(one_validator_confirms_nothing)
{
    struct span item;

    stream_tally_begin(&tally, 4, 2, 10);
    add(begin_page(0, 20), 15, 15);
    stream_tally_hear(&tally, 0, 10, &pages[0].wire);
    ck_assert(!stream_tally_next(&tally, &item));
    ck_assert_uint_eq(tally.next, 10);

    /* Both say that nothing lies before 15, and there they differ. */
    stream_tally_hear(&tally, 1, 10, &begin_page(1, 20)->wire);
    ck_assert(!stream_tally_next(&tally, &item));
    ck_assert_uint_eq(tally.next, 15);
    ck_assert_uint_eq(tally.contradictors, 0);
}
END_TEST

START_TEST(a_page_that_leaves_a_gap_is_ignored)
{
    struct span item;

    stream_tally_begin(&tally, 1, 1, 10);
    stream_tally_hear(&tally, 0, 11, &begin_page(0, 20)->wire);
    ck_assert(!stream_tally_next(&tally, &item));
    ck_assert_uint_eq(tally.next, 10);
}
END_TEST

START_TEST(unsound_pages_are_known)
{
    static const struct {
        const char *label;
        uint64_t first, second, end;
    } rows[] = {{"before the question", 9, 12, 20},
                {"descending", 13, 12, 20},
                {"twice", 12, 12, 20},
                {"at the end", 12, 20, 20},
                {"an end that no question can name", 12, 13, UINT64_MAX}};

    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        add(begin_page(0, rows[i].end), rows[i].first, 0);
        add(&pages[0], rows[i].second, 0);
        ck_assert_msg(!stream_page_is_sound(&pages[0].wire, 10), "%s", rows[i].label);
    }
    ck_assert(!stream_page_is_sound(&begin_page(0, 9)->wire, 10));
    add(begin_page(0, 20), 12, 0);
    pages[0].items[0].size = 0;
    ck_assert(!stream_page_is_sound(&pages[0].wire, 10));
}
END_TEST

UNIT_MAIN("stream_tally", nullptr, nullptr, {
    tcase_add_loop_test(tc, f_liars_change_nothing_and_hold_up_nothing, 0, 12 * N_LIES);
    tcase_add_test(tc, a_digest_confirms_a_body_and_a_false_one_delays_nothing);
    tcase_add_loop_test(tc, a_false_or_absent_body_is_asked_for_again, 0, 2);
    tcase_add_test(tc, one_validator_confirms_nothing);
    tcase_add_test(tc, a_page_that_leaves_a_gap_is_ignored);
    tcase_add_test(tc, unsound_pages_are_known);
})
