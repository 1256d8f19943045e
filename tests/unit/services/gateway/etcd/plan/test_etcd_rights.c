/* "Share keys between callers" in docs/etcd.md. */
#include "services/gateway/etcd/plan/etcd_rights.h"
#include "tests/support/unit.h"

#define PREFIX "p/"

static const struct key_rights rights = {3, {{"b", true}, {"a", false}, {"d", true}}};
static const struct key_rights reader_of_all = {1, {{"", false}}}, unconfined;

static struct etcd_range range_of(const char *key, const char *end)
{
    static struct etcd_name rooms[8][2];
    static size_t n;

    return etcd_range_of(PREFIX, span_of_text(key), span_of_text(end), rooms[n++ % 8]);
}

static const struct {
    const char *key, *end;
    bool may_read, may_write;
} cases[] = {
    {"a1", "", true, false},  {"b", "", true, true},    {"c", "", false, false},
    {"b", "c", true, true},   {"a", "c", true, false},  {"b", "c0", false, false},
    {"b", "e", false, false}, {"0", "b", false, false}, {"z", "y", true, true},
};

START_TEST(a_range_lies_wholly_within_the_rights)
{
    const struct etcd_range range = range_of(cases[_i].key, cases[_i].end);

    ck_assert(etcd_rights_cover(&rights, PREFIX, &range, false) == cases[_i].may_read);
    ck_assert(etcd_rights_cover(&rights, PREFIX, &range, true) == cases[_i].may_write);
    ck_assert(etcd_rights_cover(&reader_of_all, PREFIX, &range, false));
    ck_assert(etcd_rights_cover(&unconfined, PREFIX, &range, true));
}
END_TEST

START_TEST(a_transaction_needs_the_rights_for_both_branches)
{
    struct etcd_compare compare = {.range = range_of("a", "")};
    struct etcd_op get = {.kind = ETCD_OP_GET, .range = range_of("a", "")};
    struct etcd_op put = {.kind = ETCD_OP_PUT, .range = range_of("b", "")};
    const struct etcd_op txn = {.kind = ETCD_OP_TXN,
                                .range.kind = ETCD_RANGE_EMPTY,
                                .txn = {&compare, 1, {&get, 1}, {&put, 1}}};
    struct etcd_range *const ranges[] = {&compare.range, &get.range, &put.range};

    ck_assert(etcd_rights_allow(&rights, PREFIX, &txn));
    *ranges[_i] = range_of(_i == 2 ? "a" : "c", "");
    ck_assert(!etcd_rights_allow(&rights, PREFIX, &txn));
}
END_TEST

START_TEST(validators_know_the_names_of_leases_and_compactions)
{
    struct etcd_name lease;

    ck_assert(etcd_name_of_lease(PREFIX, 7, &lease));
    ck_assert(etcd_name_is_of_lease(span_of_text(lease.text)));
    ck_assert(!etcd_name_is_of_compaction(span_of_text(lease.text)));
    ck_assert(etcd_name_is_of_compaction(span_of_text(ETCD_COMPACTED_NAME)));
    ck_assert(!etcd_name_is_of_lease(span_of_text(ETCD_COMPACTED_NAME)));
    ck_assert(!etcd_name_is_of_compaction(span_of_text(ETCD_COMPACTED_NAME "x")));
}
END_TEST

UNIT_MAIN("etcd_rights", nullptr, nullptr, {
    tcase_add_test(tc, validators_know_the_names_of_leases_and_compactions);
    tcase_add_loop_test(tc, a_range_lies_wholly_within_the_rights, 0, N_ELEMENTS(cases));
    tcase_add_loop_test(tc, a_transaction_needs_the_rights_for_both_branches, 0, 3);
})
