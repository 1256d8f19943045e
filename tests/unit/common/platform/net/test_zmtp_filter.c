/* zmtp_filter: what may follow the greeting, however the bytes are split. */
#include "tests/support/unit.h"

#include "common/platform/net/zmtp_filter.h"

#define HELLO "\004\006\005HELLO"
#define INITIATE "\006\0\0\0\0\0\0\0\011\010INITIATE"
#define WELCOME "\004\010\007WELCOME"
#define READY "\004\006\005READY"
#define MESSAGE "\0\010\007MESSAGE"
#define ROW(is_allowed, bytes) {is_allowed, bytes, sizeof(bytes) - 1}

static const uint8_t greeting[64] = "\377\0\0\0\0\0\0\0\001\177\003\001CURVE";

static const struct row {
    bool is_allowed;
    const char *bytes;
    size_t size;
} rows[] = {
    ROW(true, HELLO INITIATE MESSAGE MESSAGE),
    ROW(true, WELCOME READY "\002\0\0\0\0\0\0\0\003\001\004\005" MESSAGE),
    ROW(true, WELCOME "\004\006\005ERROR"),
    ROW(false, READY),
    ROW(false, MESSAGE),
    ROW(false, WELCOME WELCOME),
    ROW(false, "\004\003\001\0\0"),
    ROW(false, "\004\001\0"),
    ROW(false, "\005\006\005HELLO"),
    ROW(false, "\006\0\0\0\0\0\0\002\001"),
    ROW(false, HELLO INITIATE MESSAGE "\001\010\007MESSAGE"),
    ROW(false, HELLO INITIATE MESSAGE "\004\010\007MESSAGE" MESSAGE),
    ROW(false, HELLO INITIATE "\0\0" MESSAGE),
};

START_TEST(the_verdict_does_not_depend_on_the_split)
{
    const struct row *row = &rows[_i];

    for (size_t split = 0; split <= row->size; split++) {
        struct zmtp_filter filter = {0};
        ck_assert(zmtp_filter_allows(&filter, span_of(greeting, sizeof(greeting))));
        (void)zmtp_filter_allows(&filter, span_of(row->bytes, split));
        ck_assert(zmtp_filter_allows(&filter, span_of(row->bytes + split, row->size - split)) ==
                  row->is_allowed);
    }
}
END_TEST

START_TEST(other_versions_and_mechanisms_are_refused)
{
    static const size_t places[] = {0, 9, 10, 12, 16, 17};

    for (size_t i = 0; i < N_ELEMENTS(places); i++) {
        struct zmtp_filter filter = {0};
        uint8_t other[sizeof(greeting)];
        memcpy(other, greeting, sizeof(other));
        other[places[i]] ^= 1;
        ck_assert(!zmtp_filter_allows(&filter, span_of(other, sizeof(other))));
    }
}
END_TEST

UNIT_MAIN("zmtp_filter", nullptr, nullptr, {
    tcase_add_loop_test(tc, the_verdict_does_not_depend_on_the_split, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, other_versions_and_mechanisms_are_refused);
})
