/* stream_cursor, eras: a cursor names its place for ever, or is refused. */
#include "common/pure/stream/stream_cursor.h"

#include "common/pure/stream/eras.h"
#include "tests/support/unit.h"

static const struct hash chain = {{1}}, other_chain = {{2}};
/* Recoveries went on from record 100, and later from 150. */
static const struct eras eras = {3, {{0, 0}, {5000, 100}, {9000, 150}}};

START_TEST(a_cursor_is_read_as_it_was_printed)
{
    const struct stream_cursor largest = {INT64_MAX, INT64_MAX, INT64_MAX};
    struct stream_cursor read;

    ck_assert_int_eq(stream_cursor_read(stream_cursor_print(&largest, &chain, "kernel").text,
                                        &chain, "kernel", &read),
                     CURSOR_OK);
    ck_assert_mem_eq(&read, &largest, sizeof(read));
    ck_assert_int_eq(stream_cursor_read("17", &chain, "kernel", &read), CURSOR_NUMBER);
    ck_assert_uint_eq(read.next, 17);
}
END_TEST

START_TEST(a_cursor_in_the_wrong_place_or_damaged_is_refused)
{
    static const char *const malformed[] = {"",
                                            "-1",
                                            "1-",
                                            "1-2-3",
                                            "1-2-3-",
                                            "1-2-3-abc",
                                            "1 ",
                                            "+1",
                                            "0x10",
                                            "9223372036854775808",
                                            "1--2-3-01234567"};
    struct stream_cursor_text text =
        stream_cursor_print(&(struct stream_cursor){3, 42, 0}, &chain, "kernel");
    struct stream_cursor read;

    ck_assert_int_eq(stream_cursor_read(text.text, &other_chain, "kernel", &read), CURSOR_FOREIGN);
    ck_assert_int_eq(stream_cursor_read(text.text, &chain, "team", &read), CURSOR_FOREIGN);
    text.text[2] = '5';
    ck_assert_int_eq(stream_cursor_read(text.text, &chain, "kernel", &read), CURSOR_FOREIGN);
    for (size_t i = 0; i < N_ELEMENTS(malformed); i++)
        ck_assert_msg(stream_cursor_read(malformed[i], &chain, "kernel", &read) == CURSOR_MALFORMED,
                      "\"%s\"", malformed[i]);
}
END_TEST

START_TEST(only_a_reader_beyond_the_cut_is_refused)
{
    static const struct {
        const char *label;
        uint64_t offset, n_records;
        enum era_verdict verdict;
    } rows[] = {
        {"nothing read", 0, 0, ERA_KEPT},
        {"up to the cut", 0, 100, ERA_KEPT},
        {"one beyond", 0, 101, ERA_CUT},
        {"up to the second cut", 5000, 150, ERA_KEPT},
        {"one beyond that", 5000, 151, ERA_CUT},
        {"a recovery that was cut itself", 7000, 120, ERA_CUT},
        {"the present", 9000, 100000, ERA_KEPT},
        {"a later recovery", 9001, 120, ERA_UNKNOWN},
    };

    for (size_t i = 0; i < N_ELEMENTS(rows); i++)
        ck_assert_msg(eras_judge(&eras, rows[i].offset, rows[i].n_records) == rows[i].verdict, "%s",
                      rows[i].label);
}
END_TEST

START_TEST(records_and_tokens_find_their_era)
{
    ck_assert_uint_eq(eras_offset_of(&eras, 99), 0);
    ck_assert_uint_eq(eras_offset_of(&eras, 100), 5000);
    ck_assert_uint_eq(eras_offset_of(&eras, 150), 9000);

    /* A token, its era's offset, and its record. The recoveries have skipped 5099 and 9000. */
    const uint64_t rows[][3] = {{99, 0, 99},       {5099, 5000, 100}, {5100, 5000, 100},
                                {5101, 5000, 101}, {9000, 9000, 150}, {9150, 9000, 150}};
    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        ck_assert_uint_eq(eras_find_token(&eras, rows[i][0]).offset, rows[i][1]);
        ck_assert_uint_eq(eras_find_token(&eras, rows[i][0]).first_seq, rows[i][2]);
    }
}
END_TEST

/* A raise by 10 after 100 records, one to 5000 after 150, and a recovery that has kept 200. */
START_TEST(a_small_raise_cuts_no_token)
{
    const struct eras raised = {4, {{0, 0}, {10, 100}, {5000, 150}, {ERAS_FAR, 200}}};
    const uint64_t rows[][3] = {{50, 0, 50},       {99, 0, 99},       {105, 10, 100},
                                {111, 10, 101},    {159, 10, 149},    {161, 5000, 150},
                                {5151, 5000, 151}, {5300, 5000, 300}, {ERAS_FAR, ERAS_FAR, 200}};

    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        const struct era found = eras_find_token(&raised, rows[i][0]);
        ck_assert_uint_eq(found.offset, rows[i][1]);
        ck_assert_uint_eq(found.first_seq, rows[i][2]);
        ck_assert_int_eq(eras_judge(&raised, found.offset, found.first_seq),
                         rows[i][0] == 5300 ? ERA_CUT : ERA_KEPT);
    }
}
END_TEST

/* After a recovery, a leap by 10 that follows 100 records. */
START_TEST(a_short_leap_hides_no_record)
{
    const struct eras leapt = {3, {{0, 0}, {ERAS_FAR, 5}, {ERAS_FAR + 10, 100}}};

    ck_assert_uint_eq(eras_find_token(&leapt, ERAS_FAR + 50).first_seq, 50);
    ck_assert_uint_eq(eras_find_token(&leapt, ERAS_FAR + 100).first_seq, 100);
    ck_assert_uint_eq(eras_find_token(&leapt, ERAS_FAR + 111).first_seq, 101);
}
END_TEST

START_TEST(a_cursor_of_lost_records_is_no_token)
{
    const struct eras leapt = {2, {{0, 0}, {ERAS_FAR / 4, 100}}};

    ck_assert(!eras_cursor_has_token(&leapt, 150));
    ck_assert_int_eq(eras_judge(&leapt, 0, 150), ERA_CUT);
    ck_assert(eras_cursor_has_token(&leapt, ERAS_FAR / 4 + 100));
}
END_TEST

START_TEST(eras_travel_whole_and_in_order)
{
    const struct eras backwards = {2, {{5000, 100}, {0, 0}}}, older = {1, {{0, 0}}};
    uint8_t bytes[ERAS_BYTES_MAX];
    struct eras read;
    size_t size = eras_encode(&eras, bytes);

    ck_assert(eras_decode(span_of(bytes, size), &read) && eras_eq(&read, &eras));
    ck_assert(!eras_decode(span_of(bytes, size - 1), &read));
    ck_assert(!eras_decode(span_of(bytes, 0), &read));
    ck_assert(!eras_decode(span_of(bytes, eras_encode(&backwards, bytes)), &read));
    memset(bytes, 0, sizeof(bytes));
    ck_assert(!eras_decode(span_of(bytes, 2 * (ERAS_MAX + 1)), &read));
    ck_assert(eras_are_newer(&eras, &older) && !eras_are_newer(&older, &eras));
}
END_TEST

UNIT_MAIN("stream_cursor", nullptr, nullptr, {
    tcase_add_test(tc, a_cursor_is_read_as_it_was_printed);
    tcase_add_test(tc, a_cursor_in_the_wrong_place_or_damaged_is_refused);
    tcase_add_test(tc, only_a_reader_beyond_the_cut_is_refused);
    tcase_add_test(tc, records_and_tokens_find_their_era);
    tcase_add_test(tc, a_small_raise_cuts_no_token);
    tcase_add_test(tc, a_short_leap_hides_no_record);
    tcase_add_test(tc, a_cursor_of_lost_records_is_no_token);
    tcase_add_test(tc, eras_travel_whole_and_in_order);
})
