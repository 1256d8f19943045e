#include "tests/support/unit.h"

#include "common/pure/base/hash.h"
#include "common/pure/ledger/ledger.h"

static struct ledger ledger;
static struct ledger_record record;
static uint64_t height;

static struct span named(const char *name)
{
    return span_of(name, strlen(name));
}

static void one_namespace(void)
{
    ledger_init(&ledger);
    ck_assert(ledger_head_of(&ledger, named("kernel")) != nullptr);
    height = 3;
    record = (struct ledger_record){.index = 1};
    record.subject = ledger_derived_subject(named("event"));
}

static void append(struct ledger_head *head)
{
    uint8_t bytes[LEDGER_RECORD_BYTES];

    ledger_record_encode(&record, bytes);
    ledger_append(head, height, span_of(bytes, sizeof(bytes)));
}

START_TEST(heads_stay_sorted_and_are_found)
{
    static const char *const names[] = {"kernel", "b", "a", "kern", "kernels", "z", "Z"};
    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        ck_assert(ledger_head_of(&ledger, named(names[i])) != nullptr);

    ck_assert_uint_eq(ledger.n, N_ELEMENTS(names));
    for (uint32_t i = 1; i < ledger.n; i++)
        ck_assert_int_lt(strcmp(ledger.heads[i - 1].space, ledger.heads[i].space), 0);
    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        ck_assert_str_eq(ledger_find(&ledger, named(names[i]))->space, names[i]);
    ck_assert_ptr_null(ledger_find(&ledger, named("kerne")));
}
END_TEST

START_TEST(names_that_cannot_be_told_apart_are_refused)
{
    char long_name[ID_BYTES_MAX + 1];
    memset(long_name, 'n', sizeof(long_name));

    ck_assert_ptr_null(ledger_head_of(&ledger, span_of("", 0)));
    ck_assert_ptr_null(ledger_head_of(&ledger, span_of("a\0b", 3)));
    ck_assert_ptr_null(ledger_head_of(&ledger, span_of("kernel\0", 7)));
    ck_assert_ptr_null(ledger_head_of(&ledger, span_of(long_name, sizeof(long_name))));
    ck_assert_ptr_nonnull(ledger_head_of(&ledger, span_of(long_name, ID_BYTES_MAX)));
}
END_TEST

START_TEST(namespaces_end_at_the_limit)
{
    char name[8];
    for (unsigned int i = 1; i < NAMESPACES_MAX; i++) {
        int size = snprintf(name, sizeof(name), "n%02u", i);
        ck_assert_ptr_nonnull(ledger_head_of(&ledger, span_of(name, (size_t)size)));
    }
    ck_assert_ptr_null(ledger_head_of(&ledger, named("one-more")));
    ck_assert_ptr_nonnull(ledger_head_of(&ledger, named("kernel")));
}
END_TEST

/* As the header says, by other means. */
static struct hash leaf_of(const struct ledger_head *head, const uint8_t *records, size_t n)
{
    const uint8_t numbers[16] = {[7] = (uint8_t)head->n_records, [15] = (uint8_t)height};
    const struct span parts[] = {span_of("apm2/records/1", 15), span_of("\6kernel", 7),
                                 span_of(numbers, 16), span_of(records, n * LEDGER_RECORD_BYTES)};

    return hash_tagged("", parts, N_ELEMENTS(parts));
}

/* 150 neighbours, a gap, and 10 more: leaves of 64, 64, 22 and 10. */
START_TEST(chain_and_tree_follow_the_definition)
{
    static const uint32_t sizes[] = {64, 64, 22, 10};
    static uint8_t bytes[160 * LEDGER_RECORD_BYTES];
    struct ledger_head *head = ledger_head_of(&ledger, named("kernel"));
    struct ledger_head want = *head;
    const uint8_t *at = bytes;

    for (uint32_t i = 0; i < 160; i++) {
        record.index = i < 150 ? i : i + 1;
        ledger_record_encode(&record, &bytes[i * LEDGER_RECORD_BYTES]);
    }
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++) {
        struct hash leaf = leaf_of(&want, at, sizes[i]);
        struct span parts[] = {span_of(want.chain.b, 32), span_of(leaf.b, 32)};
        want.chain = hash_tagged("apm2/chain/1", parts, 2);
        merkle_frontier_append(&want.tree, &leaf);
        want.n_records += sizes[i];
        at += sizes[i] * LEDGER_RECORD_BYTES;
    }
    ledger_append(head, height, span_of(bytes, sizeof(bytes)));
    ck_assert_uint_eq(head->n_records, 160);
    ck_assert(hash_eq(&head->chain, &want.chain));
    struct hash got_root = merkle_frontier_root(&head->tree);
    struct hash want_root = merkle_frontier_root(&want.tree);
    ck_assert(hash_eq(&got_root, &want_root));
}
END_TEST

static void other_height(void)
{
    height++;
}
static void other_index(void)
{
    record.index++;
}
static void other_position(void)
{
    record.position++;
}
static void other_code(void)
{
    record.code++;
}
static void other_subject(void)
{
    record.subject.b[0] ^= 1;
}

static void (*const changes[])(void) = {other_height, other_index, other_position, other_code,
                                        other_subject};

/* The chain of a copy with the record. */
static struct hash chain_with_it(const struct ledger_head *head)
{
    struct ledger_head copy = *head;

    append(&copy);
    return copy.chain;
}

START_TEST(every_field_of_a_record_counts)
{
    const struct ledger_head *head = ledger_find(&ledger, named("kernel"));
    struct hash before = chain_with_it(head);

    changes[_i]();
    struct hash after = chain_with_it(head);
    ck_assert(!hash_eq(&before, &after));
}
END_TEST

START_TEST(a_record_is_bound_to_its_place)
{
    struct ledger_head head = *ledger_find(&ledger, named("kernel"));
    struct hash first = chain_with_it(&head);
    head.n_records++;
    struct hash second = chain_with_it(&head);
    struct hash elsewhere = chain_with_it(ledger_head_of(&ledger, named("kerne")));

    ck_assert(!hash_eq(&first, &second));
    ck_assert(!hash_eq(&first, &elsewhere));
}
END_TEST

START_TEST(the_root_binds_every_namespace)
{
    struct hash before = ledger_root(&ledger);
    struct ledger_head *head = ledger_head_of(&ledger, named("other"));
    struct hash named_only = ledger_root(&ledger);
    append(head);
    struct hash appended = ledger_root(&ledger);

    ck_assert(!hash_eq(&before, &named_only));
    ck_assert(!hash_eq(&named_only, &appended));

    struct hash state = state_root_of(&before, &appended);
    struct hash swapped = state_root_of(&appended, &before);
    ck_assert(!hash_eq(&state, &swapped));
}
END_TEST

START_TEST(the_order_of_namespaces_leaves_no_trace)
{
    struct hash one;

    ck_assert_ptr_nonnull(ledger_head_of(&ledger, named("a")));
    append(ledger_head_of(&ledger, named("z")));
    one = ledger_root(&ledger);

    ledger_init(&ledger);
    append(ledger_head_of(&ledger, named("z")));
    ck_assert_ptr_nonnull(ledger_head_of(&ledger, named("kernel")));
    ck_assert_ptr_nonnull(ledger_head_of(&ledger, named("a")));
    struct hash two = ledger_root(&ledger);
    ck_assert(hash_eq(&one, &two));
}
END_TEST

UNIT_MAIN("ledger", one_namespace, nullptr, {
    tcase_add_test(tc, heads_stay_sorted_and_are_found);
    tcase_add_test(tc, names_that_cannot_be_told_apart_are_refused);
    tcase_add_test(tc, namespaces_end_at_the_limit);
    tcase_add_test(tc, chain_and_tree_follow_the_definition);
    tcase_add_loop_test(tc, every_field_of_a_record_counts, 0, N_ELEMENTS(changes));
    tcase_add_test(tc, a_record_is_bound_to_its_place);
    tcase_add_test(tc, the_root_binds_every_namespace);
    tcase_add_test(tc, the_order_of_namespaces_leaves_no_trace);
})
