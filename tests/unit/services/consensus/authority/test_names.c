/* names: texts keep their bytes, take little room, and never need more lines than there are texts.
 */
#include "services/consensus/authority/base/names.h"

#include "tests/support/unit.h"

constexpr unsigned N = 300;
constexpr unsigned LINE = 512;

static uint8_t bytes[N * LINE];
static uint32_t used[N];
static struct ring_link links[N];

static struct names names_new(void)
{
    struct names names = {.bytes = bytes, .used = used, .links = links, .line_size = LINE};

    memset(used, 0, sizeof(used));
    names_init(&names);
    return names;
}

/* In two parts, of which the first may be empty. */
static uint32_t add(struct names *names, uint32_t size, uint8_t filling)
{
    uint8_t text[LINE];

    memset(text, filling, size);
    const struct span parts[] = {span_of(text, size / 2), span_of(text, size - size / 2)};
    return names_add(names, parts, N_ELEMENTS(parts));
}

START_TEST(texts_of_any_size_come_and_go)
{
    struct names names = names_new();
    uint32_t offsets[N], sizes[N] = {0}, random = 1;
    uint8_t expected[LINE];

    for (uint32_t step = 0; step < 50000; step++) {
        random = random * 1664525 + 1013904223;
        uint32_t i = (random >> 8) % N;
        if (sizes[i] > 0) {
            memset(expected, (uint8_t)i, sizes[i]);
            if (!span_eq(names_span(&names, offsets[i], sizes[i]), span_of(expected, sizes[i])))
                ck_abort_msg("step %u: a text was overwritten", step);
            names_remove(&names, offsets[i], sizes[i]);
        }
        sizes[i] = 1 + (random >> 20) % (LINE >> step / 2000 % 7);
        offsets[i] = add(&names, sizes[i], (uint8_t)i);
    }
    ck_assert_uint_le(names.n_touched, N);
}
END_TEST

START_TEST(short_texts_share_lines_and_leave_them_to_other_sizes)
{
    struct names names = names_new();
    uint32_t offsets[160];

    for (uint32_t i = 0; i < N_ELEMENTS(offsets); i++)
        offsets[i] = add(&names, 30, 1);
    ck_assert_uint_eq(names.n_touched, 10);
    for (uint32_t i = 0; i < N_ELEMENTS(offsets); i++)
        names_remove(&names, offsets[i], 30);
    for (uint32_t i = 0; i < 10; i++)
        (void)add(&names, LINE, 2);
    ck_assert_uint_eq(names.n_touched, 10);
}
END_TEST

UNIT_MAIN("names", nullptr, nullptr, {
    tcase_add_test(tc, texts_of_any_size_come_and_go);
    tcase_add_test(tc, short_texts_share_lines_and_leave_them_to_other_sizes);
})
