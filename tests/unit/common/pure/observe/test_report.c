/* Which reports and claims are well formed, and the keys of entries. */
#include "tests/support/merge_rig.h"

static const struct {
    uint64_t op;
    const char *kind, *id, *value, *file, *flaw;
} items[] = {
    {REPORT_PUT, "State", "a", "\1", "file", nullptr},
    {REPORT_OPS, "counter:c", "a", "\1", "", "op:"},
    {REPORT_PUT, "State", "", "\1", "", "id:"},
    {REPORT_PUT, "State", "a b", "\1", "", "id:"},
    {REPORT_PUT, "", "a", "\1", "", "kind:"},
    {REPORT_PUT, "State", "a", "", "", "value: is missing"},
    {REPORT_PUT, "counter:c", "a", "\1", "file", "file:"},
    {REPORT_PUT, "counter:c", "a", "\xff", "", "value: a counter"},
    {REPORT_ADD, "State", "a", "\1", "", "kind: only a counter"},
    {REPORT_SUBTRACT, "set:s", "a", "\1", "", "kind: only a counter"},
    {REPORT_SUBTRACT, "counter:c", "a", "\1", "", nullptr},
    {REPORT_REMOVE, "", "a", "", "", nullptr},
    {REPORT_REMOVE, "set:s", "a", "\1", "", nullptr},
    {REPORT_REMOVE, "State", "a", "\1", "", "only a set's"},
    {REPORT_REMOVE, "State", "a", "", "file", "file:"},
};

START_TEST(a_flaw_of_an_item_is_named)
{
    const char *flaw = report_item_flaw(
        &(struct wire_reported){items[_i].op, text(items[_i].kind), text(items[_i].id),
                                text(items[_i].value), text(items[_i].file)});

    ck_assert((flaw == nullptr) == (items[_i].flaw == nullptr));
    ck_assert(span_begins_with(text(flaw), text(items[_i].flaw)));
    ck_assert_str_eq(report_right(items[_i].op),
                     items[_i].op == REPORT_REMOVE ? "observe/remove" : "observe/put");
}
END_TEST

static const struct drawn sample = {.key = 1,
                                    .stamp = INT64_MAX / 2,
                                    .n = 4,
                                    .items = {{REPORT_PUT, "m", "State", 1, false},
                                              {REPORT_REMOVE, "z", nullptr, 0, false},
                                              {REPORT_PUT, "b", "State", 1, false},
                                              {REPORT_PUT, "c", "State", 1, false}}};
static struct job job;

START_TEST(a_flawed_report_is_refused)
{
    struct wire_signed_report flawed[9];
    uint8_t bytes[512];

    job_begin(&job, &sample, 1);
    const struct report_summary *summary = &job.carried.summary;
    ck_assert(summary->removes && !summary->subtracts && !summary->has_once);
    ck_assert(span_eq(summary->first_id, text("b")) && span_eq(summary->last_id, text("z")));
    for (size_t i = 0; i < N_ELEMENTS(flawed); i++)
        flawed[i] = job.carried.report;
    const struct span junk = text("junk"),
                      bare = span_of(bytes + 400,
                                     wire_encode(WIRE_reported, &(struct wire_reported){.op = 0},
                                                 bytes + 400, 100));
    flawed[0].stamp = 0;
    flawed[1].stamp++;
    flawed[2].items = (struct blobs){.n = 0};
    flawed[3].space = text("");
    flawed[4].space = text("kernel/governance");
    flawed[5].instance = text("a b");
    flawed[6].actor = key_numbered(0);
    flawed[7].items = (struct blobs){.n = 1, .items = &junk};
    flawed[8].items = (struct blobs){.n = 1, .items = &bare};
    for (size_t i = 0; i < N_ELEMENTS(flawed); i++)
        ck_assert_ptr_nonnull(report_decode(
            span_of(bytes, wire_encode(WIRE_signed_report, &flawed[i], bytes, 400)), &flawed[i]));
    ck_assert_ptr_nonnull(report_decode(junk, flawed));
}
END_TEST

static const struct {
    uint64_t second_account;
    size_t accounts_size;
    uint32_t key, n_claims;
    bool has_report, is_good;
} carryings[] = {
    {6, 16, 1, 1, true, true},  {6, 16, 2, 2, false, true},  {6, 16, 2, 1, true, false},
    {6, 16, 1, 2, true, false}, {6, 16, 1, 0, true, false},  {6, 16, 0, 1, false, false},
    {5, 16, 1, 1, true, false}, {4, 16, 1, 1, false, false}, {6, 12, 1, 1, true, false},
};

START_TEST(a_report_has_one_claim_about_its_own_key)
{
    uint8_t accounts[16], bytes[CLAIM_BYTES_MAX];
    struct wire_feed_record *record = &job.encoded.record;

    job_begin(&job, &sample, 0);
    u64_list_set(accounts, 0, 5);
    u64_list_set(accounts, 1, carryings[_i].second_account);
    const struct span claim =
        claim_encode(&(struct wire_author_claim){key_numbered(carryings[_i].key), key_numbered(1),
                                                 span_of(accounts, carryings[_i].accounts_size)},
                     bytes);
    const struct wire_attested_report attested = {
        .claims = {.n = carryings[_i].n_claims, .items = (struct span[]){claim, claim}},
        .report = carryings[_i].has_report ? job.encoded.report : text("")};
    record->payload.size = wire_encode(WIRE_attested_report, &attested, job.encoded.payload, KIB);
    ck_assert(carried_decode(record, &job.carried) == carryings[_i].is_good);
    record->space = text("other");
    ck_assert(!carryings[_i].has_report || !carried_decode(record, &job.carried));
    record->payload.size =
        wire_encode(WIRE_carried_report, &(struct wire_carried_report){.seen = claim},
                    job.encoded.payload, KIB);
    ck_assert(!carried_decode(record, &job.carried));
}
END_TEST

START_TEST(a_signature_is_for_one_report_and_one_chain)
{
    const struct hash chain = {{1}}, id = {{2}};
    uint8_t secret[crypto_sign_SECRETKEYBYTES], statement[REPORT_STATEMENT_BYTES];
    struct wire_signed_report report = {.stamp = 1};

    ck_assert(report_verify(&chain, &id, &report));
    (void)crypto_sign_keypair(report.actor.b, secret);
    report_statement(&chain, &id, statement);
    (void)crypto_sign_detached(report.signature.b, nullptr, statement, sizeof(statement), secret);
    ck_assert(report_verify(&chain, &id, &report));
    ck_assert(!report_verify(&id, &id, &report) && !report_verify(&chain, &chain, &report));
}
END_TEST

START_TEST(the_successor_of_a_key_ends_its_range)
{
    struct entry_key key = {4, "va\xff\xff"};
    struct wire_state_entry names;

    entry_key_successor(&key);
    ck_assert(span_eq(entry_key_span(&key), text("vb")));
    for (size_t size = 0; size <= 8; size++)
        ck_assert_uint_eq(entry_key_names(span_of("vs\0i\0k\0\1", size), &names), size < 7 ? 0 : 7);
}
END_TEST

UNIT_MAIN("report", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_flaw_of_an_item_is_named, 0, N_ELEMENTS(items));
    tcase_add_test(tc, a_flawed_report_is_refused);
    tcase_add_loop_test(tc, a_report_has_one_claim_about_its_own_key, 0, N_ELEMENTS(carryings));
    tcase_add_test(tc, a_signature_is_for_one_report_and_one_chain);
    tcase_add_test(tc, the_successor_of_a_key_ends_its_range);
})
