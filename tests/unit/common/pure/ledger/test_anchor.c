/* anchor: a ledger that goes on from a decoded anchor has the roots of one that never stopped. */
#include "common/pure/ledger/anchor.h"

#include "common/pure/base/hash.h"
#include "tests/support/unit.h"

static struct anchor made, back;
static uint8_t bytes[ANCHOR_BYTES_MAX];

static void append(struct ledger *ledger, const char *space, uint64_t height)
{
    const struct ledger_record record = {.subject = {{(uint8_t)height}}};
    uint8_t encoded[LEDGER_RECORD_BYTES];

    ledger_record_encode(&record, encoded);
    ledger_append(ledger_head_of(ledger, span_of(space, strlen(space))), height,
                  span_of(encoded, sizeof(encoded)));
}

static void make(uint64_t n_blocks)
{
    made = (struct anchor){.height = n_blocks + 1, .block = {{1}}, .authority_root = {{2}}};
    ledger_head_of(&made.ledger, span_of("idle", 4))->made_at = 1;
    for (uint64_t height = 1; height <= n_blocks; height++)
        append(&made.ledger, "kernel", height);
}

static struct span encoded(void)
{
    return span_of(bytes, anchor_encode(&made, bytes));
}

START_TEST(a_ledger_goes_on_from_it)
{
    make((uint64_t)_i);
    ck_assert(anchor_decode(encoded(), &back));
    ck_assert_uint_eq(anchor_first_seq(&back, span_of("kernel", 6)), (uint64_t)_i);
    ck_assert_uint_eq(anchor_first_seq(&back, span_of("later", 5)), 0);
    ck_assert_uint_eq(back.ledger.heads[0].made_at, 1);
    for (uint64_t height = 100; height < 140; height++) {
        append(&made.ledger, "kernel", height);
        append(&back.ledger, "kernel", height);
        const struct hash wanted = anchor_state_root(&made), got = anchor_state_root(&back);
        ck_assert(hash_eq(&wanted, &got));
    }
}
END_TEST

START_TEST(no_other_length_is_an_anchor)
{
    make(11);
    const size_t size = encoded().size;
    for (size_t other = 0; other <= size + 1; other++)
        ck_assert(anchor_decode(span_of(bytes, other), &back) == (other == size));
}
END_TEST

START_TEST(heads_out_of_order_or_of_the_future_are_refused)
{
    make(3);
    memcpy(made.ledger.heads[0].space, "late", 4);
    ck_assert(!anchor_decode(encoded(), &back));
    memcpy(made.ledger.heads[0].space, "kernel", 6);
    ck_assert(!anchor_decode(encoded(), &back));
    make(3);
    made.ledger.heads[0].made_at = made.height + 1;
    ck_assert(!anchor_decode(encoded(), &back));
}
END_TEST

START_TEST(the_largest_fits)
{
    char name[ID_BYTES_MAX];

    made = (struct anchor){.height = INT64_MAX - 1, .time_ms = UINT64_MAX};
    for (uint32_t i = 0; i < NAMESPACES_MAX; i++) {
        memset(name, '0' + (int)i, sizeof(name));
        struct ledger_head *head = ledger_head_of(&made.ledger, span_of(name, sizeof(name)));
        head->n_records = head->tree.n = INT64_MAX;
        head->made_at = made.height;
    }
    ck_assert(anchor_decode(encoded(), &back));
}
END_TEST

UNIT_MAIN("anchor", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_ledger_goes_on_from_it, 0, 18);
    tcase_add_test(tc, no_other_length_is_an_anchor);
    tcase_add_test(tc, heads_out_of_order_or_of_the_future_are_refused);
    tcase_add_test(tc, the_largest_fits);
})
