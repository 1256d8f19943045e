/* What one node cannot make a client believe about objects. */
#include "services/libapm2/confirm/object_pages.h"

#include "common/platform/os/log.h"
#include "common/pure/object/object_fact.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/confirm/agreed_answer.h"
#include "tests/support/unit.h"

/* One object for each letter, with the value "value". It borrows from static memory. */
static struct wire_page page_of(const char *letters, uint64_t n_following)
{
    static uint8_t facts[KIB];
    struct writer writer = writer_of(facts, sizeof(facts));

    for (const char *at = letters; *at != 0; at++)
        object_fact_write(&(struct object_fact){.name = span_of(at, 1),
                                                .revision = 5,
                                                .created = 5,
                                                .n_changes = 1,
                                                .value = log_text("value")},
                          &writer);
    return (struct wire_page){.n_records = 9,
                              .n_rows = strlen(letters),
                              .next = n_following,
                              .facts = span_of(facts, writer.size)};
}

/* The second page of a list whose first had "a" and "b". */
static const struct second_page {
    const char *letters;
    uint64_t n_following, limit, bytes_max;
    enum object_pages_verdict verdict;
} rows[] = {
    {"cd", 0, 0, 0, OBJECT_PAGES_DONE},       {"c", 1, 0, 0, OBJECT_PAGES_MORE},
    {"c", 1, 3, 0, OBJECT_PAGES_DONE},        {"cd", 0, 3, 0, OBJECT_PAGES_UNREADABLE},
    {"bc", 0, 0, 0, OBJECT_PAGES_UNREADABLE}, {"", 2, 0, 0, OBJECT_PAGES_UNREADABLE},
    {"cd", 0, 0, 24, OBJECT_PAGES_DONE},      {"cd", 0, 0, 23, OBJECT_PAGES_TOO_LARGE},
};

START_TEST(every_list_ends)
{
    const struct second_page *row = &rows[_i];
    struct object_pages *pages = object_pages_new(
        &(struct apm2_selection){.limit = row->limit, .bytes_max = row->bytes_max}, "kernel");
    struct wire_page page = page_of("ab", 2);

    ck_assert_int_eq(object_pages_take(pages, &page), OBJECT_PAGES_MORE);
    page = page_of(row->letters, row->n_following);
    ck_assert_int_eq(object_pages_take(pages, &page), row->verdict);
    object_pages_free(&pages);
}
END_TEST

static struct answer_digest testimony_at(enum answer_form form, uint64_t revision)
{
    struct wire_page page = page_of("", 0);

    page.n_records = revision;
    const struct statement statement = {"OK", nullptr,
                                        &(struct typed_reply){REPLY_PAGE, .page = page}};
    return answer_digest_of(&(struct read_context){.form = form}, &statement);
}

START_TEST(the_revision_of_a_list_is_a_fact)
{
    struct answer_digest old = testimony_at(PAGE_OF_OBJECTS, 1),
                         new = testimony_at(PAGE_OF_OBJECTS, 9);

    ck_assert(!hash_eq(&old.fact, &new.fact));
    old = testimony_at(PAGE_OF_PRESENT_OBJECT, 1);
    new = testimony_at(PAGE_OF_PRESENT_OBJECT, 9);
    ck_assert(hash_eq(&old.fact, &new.fact));
    /* An object may be absent twice, and present in between: that convicts nobody. */
    ck_assert(!new.is_present);
}
END_TEST

START_TEST(a_liar_cannot_move_the_position_of_a_list)
{
    const uint64_t lie = _i == 0 ? 0 : 9999;
    const struct typed_reply replies[] = {{REPLY_POSITION, .position = {0, lie, lie}},
                                          {REPLY_POSITION, .position = {0, 10, 500}},
                                          {REPLY_POSITION, .position = {0, 11, 501}}};
    struct agreeing agreeing = {.n = 3, .n_needed = 2};

    for (size_t i = 0; i < N_ELEMENTS(replies); i++)
        agreeing.statements[i] = (struct statement){"OK", nullptr, &replies[i]};
    const struct agreed_answer agreed =
        agreed_answer_of(&(struct read_context){.form = POSITION_OF_ROWS}, &agreeing);
    ck_assert_uint_eq(agreed.position.at_height, _i == 0 ? 10 : 11);
    ck_assert_uint_eq(agreed.position.time_ms, _i == 0 ? 500 : 501);
}
END_TEST

START_TEST(a_reply_of_another_kind_agrees_with_no_true_one)
{
    const struct read_context context = {.form = _i == 0 ? PAGE_OF_OBJECTS : POSITION_OF_OBJECTS};
    const struct typed_reply page = {.kind = REPLY_PAGE}, position = {.kind = REPLY_POSITION},
                             stream = {.kind = REPLY_STREAM};
    const struct typed_reply *replies[] = {&page, &position, &stream, nullptr};
    const struct answer_digest right =
        answer_digest_of(&context, &(struct statement){"OK", nullptr, replies[_i]});

    for (int i = 0; i < 4; i++) {
        const struct answer_digest told =
            answer_digest_of(&context, &(struct statement){"OK", nullptr, replies[i]});
        ck_assert(hash_eq(&told.fact, &right.fact) == (i == _i));
    }
}
END_TEST

START_TEST(a_refusal_is_never_a_failed_compare)
{
    struct apm2_error_detail why;

    refusal_read("REVISION_MISMATCH", "no", &why);
    ck_assert_str_eq(why.error, "REJECTED");
}
END_TEST

UNIT_MAIN("object_pages", nullptr, nullptr, {
    tcase_add_loop_test(tc, every_list_ends, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, the_revision_of_a_list_is_a_fact);
    tcase_add_loop_test(tc, a_liar_cannot_move_the_position_of_a_list, 0, 2);
    tcase_add_loop_test(tc, a_reply_of_another_kind_agrees_with_no_true_one, 0, 2);
    tcase_add_test(tc, a_refusal_is_never_a_failed_compare);
})
