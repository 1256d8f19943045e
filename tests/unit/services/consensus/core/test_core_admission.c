/* What a validator asks its peers after a start, and what it learns from their answers. */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

static const struct answer_row {
    const char *label;
    bool has_vote, has_commit_vote, has_timeout;
    struct rank rank; /* of the timeout the term */
    uint8_t block;
    bool observes;
} answer_rows[] = {
    {"nothing", false, false, false, {1, 9, 9}, 1, false},
    {"a vote above", true, false, false, {1, 2, 4}, 1, true},
    {"that very vote", true, false, false, {1, 2, 3}, 1, false},
    {"another of its rank", true, false, false, {1, 2, 3}, 2, true},
    {"a vote below", true, false, false, {1, 2, 2}, 2, false},
    {"a commit vote above the high QC", false, true, false, {1, 2, 3}, 1, true},
    {"a commit vote at the high QC", false, true, false, {1, 2, 2}, 1, false},
    {"a later timeout", false, false, true, {1, 2, 0}, 1, true},
    {"that very timeout", false, false, true, {1, 1, 0}, 1, false},
};

START_TEST(newer_signatures_make_an_observer)
{
    const struct answer_row *row = &answer_rows[_i];
    struct safety_record record = solo_record();
    struct input answer = {.kind = INPUT_RANK_ANSWER, .from = 2};

    record.last_vote = (struct rank){1, 2, 3};
    record.last_vote_id = (struct hash){{1}};
    record.high_qc.rank = (struct rank){1, 2, 2};
    record.timed_out = (struct term){1, 1};
    solo_boot(&record);
    answer.rank_answer.nonce = solo.config.nonce;
    answer.rank_answer.has_vote = row->has_vote;
    answer.rank_answer.vote = (struct wire_vote){.rank = row->rank, .block = {{row->block}}};
    answer.rank_answer.has_commit_vote = row->has_commit_vote;
    answer.rank_answer.commit_vote.rank = row->rank;
    answer.rank_answer.has_timeout = row->has_timeout;
    answer.rank_answer.timeout.epoch = row->rank.epoch;
    answer.rank_answer.timeout.term = row->rank.term;
    solo_say(&answer);
    ck_assert_msg(solo_look().is_observing == row->observes, "%s", row->label);
    ck_assert((solo_seen(ACTION_PERSIST) != nullptr) == row->observes); /* the mark is durable */

    answer.from = 3;
    solo_say(&answer);
    ck_assert_int_eq(solo_noted(NOTE_OBSERVING), REASON_END); /* said once */
}
END_TEST

/* A network that comes up late, and a record that may have been restored from a backup. */
START_TEST(silence_is_no_consent)
{
    struct safety_record record = solo_record();
    struct input answer = {.kind = INPUT_RANK_ANSWER, .from = 3};

    solo_boot(&record);
    for (uint32_t i = 0; i < 50; i++) {
        solo_tick(SOLO_PATIENCE_MS);
        ck_assert(solo_sent(SEND_RANK_QUERY) != nullptr);
        ck_assert(solo_seen(ACTION_PERSIST) == nullptr);
    }
    answer.rank_answer.nonce = solo.config.nonce;
    solo_say(&answer);
    solo_say(&answer); /* the same one again */
    ck_assert(!solo_look().is_admitted);
    ck_assert_uint_eq(solo_look().admission_answers, 1u << 3);
    answer.from = 1;
    solo_say(&answer);
    ck_assert(solo_look().is_admitted);
    ck_assert_uint_eq(solo_seen(ACTION_NOTE)->note.answers, 1u << 1 | 1u << 3);
}
END_TEST

/* A backup from before the last change of the validators. */
START_TEST(answers_from_a_later_epoch_admit_nobody)
{
    struct safety_record record = solo_record();
    struct input answer = {.kind = INPUT_RANK_ANSWER};

    solo_boot(&record);
    answer.rank_answer.nonce = solo.config.nonce;
    answer.rank_answer.epoch = solo.config.set.epoch + 1;
    for (answer.from = 1; answer.from < 4; answer.from++)
        solo_say(&answer);
    ck_assert(!solo_look().is_admitted);
}
END_TEST

/* A peer that has just started heard nobody yet: its stored certificates answer. */
START_TEST(certificates_remember_who_signed)
{
    struct safety_record record = solo_record();
    struct input query = {.kind = INPUT_RANK_QUERY, .nonce = 5};

    record.high_qc.rank = (struct rank){1, 2, 3};
    record.high_qc.block = (struct hash){{7}};
    record.high_qc.signers = 1u << 0 | 1u << 1 | 1u << 3;
    record.entry.kind = ENTRY_TC;
    record.entry.tc.term = (struct term){1, 1};
    record.entry.tc.signers = 1u << 2;
    record.entry.tc.timeouts[2].term = 4;
    solo_boot(&record);
    query.from = 3;
    solo_say(&query);
    const struct action *answer = solo_sent(SEND_RANK_ANSWER);
    ck_assert(rank_eq(answer->send.rank_answer.vote->rank, record.high_qc.rank));
    ck_assert(hash_eq(&answer->send.rank_answer.vote->block, &record.high_qc.block));
    ck_assert(answer->send.rank_answer.timeout == nullptr);
    query.from = 2;
    solo_say(&query);
    answer = solo_sent(SEND_RANK_ANSWER);
    ck_assert(answer->send.rank_answer.vote == nullptr);
    ck_assert_uint_eq(answer->send.rank_answer.timeout->term, 4);
}
END_TEST

/* Born for an epoch to come: of this one it knows the root and no more. */
START_TEST(a_record_without_certificates_starts_at_the_root)
{
    struct safety_record record = {.counter = 1, .epoch = 0};

    solo_boot(&record);
    struct qc root = qc_of_root(&solo.config.set);
    ck_assert(rank_eq(core_high_qc(solo.core)->rank, root.rank));
    ck_assert(hash_eq(&core_high_qc(solo.core)->block, &root.block));
    ck_assert_uint_eq(solo_look().term.term, 1);
}
END_TEST

UNIT_MAIN("core_admission", solo_start, solo_end, {
    tcase_add_test(tc, silence_is_no_consent);
    tcase_add_test(tc, answers_from_a_later_epoch_admit_nobody);
    tcase_add_test(tc, certificates_remember_who_signed);
    tcase_add_loop_test(tc, newer_signatures_make_an_observer, 0, N_ELEMENTS(answer_rows));
    tcase_add_test(tc, a_record_without_certificates_starts_at_the_root);
})
