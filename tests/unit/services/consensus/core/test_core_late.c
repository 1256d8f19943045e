/* What peers say at the wrong time: too early, too late, twice, of another epoch. */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

static void say_vote(uint32_t voter, struct rank rank, uint8_t block)
{
    struct input input = {.kind = INPUT_VOTE, .from = voter};

    input.vote = (struct wire_vote){.rank = rank, .block = {{block}}, .voter = voter};
    input.vote.parent_rank = (struct rank){1, 0, 0};
    solo_say(&input);
}

static void say_commit_vote(uint32_t voter, struct rank rank, uint8_t block)
{
    struct input input = {.kind = INPUT_COMMIT_VOTE, .from = voter};

    input.commit_vote = (struct wire_commit_vote){.rank = rank, .block = {{block}}, .voter = voter};
    solo_say(&input);
}

static void say_timeout(uint32_t voter, struct term term, const struct qc *high)
{
    struct input input = {.kind = INPUT_TIMEOUT, .from = voter};

    input.timeout.timeout = (struct wire_timeout){
        .epoch = term.epoch, .term = term.term, .high = high->rank, .voter = voter};
    input.timeout.high_qc = high;
    solo_say(&input);
}

static void enter_term(uint64_t term)
{
    struct entry entry = {.kind = ENTRY_TC, .tc.term = {1, term - 1}, .tc.signers = SOLO_QUORUM};
    struct input input = {.kind = INPUT_ENTRY, .from = 2, .entry = &entry};

    entry.tc.high_qc = qc_of_root(&solo.config.set);
    solo_say(&input);
    ck_assert_uint_eq(solo_look().term.term, term);
}

/* ---- votes ---- */

static const struct vote_row {
    const char *label;
    uint64_t cur; /* term */
    struct rank rank;
    bool counts;
} vote_rows[] = {
    {"of our term", 4, {1, 4, 1}, true},       {"of the last one", 4, {1, 3, 1}, true},
    {"of the next one", 4, {1, 5, 1}, true},   {"of one long ago", 4, {1, 2, 1}, true},
    {"of one far ahead", 4, {1, 60, 1}, true}, {"of another epoch", 4, {2, 4, 1}, false},
    {"a seq far ahead", 4, {1, 4, 50}, true},
};

START_TEST(votes_of_our_epoch_count)
{
    const struct vote_row *row = &vote_rows[_i];

    enter_term(row->cur);
    for (uint32_t voter = 1; voter < SOLO_N; voter++)
        say_vote(voter, row->rank, 0x21);
    bool counted = rank_eq(core_high_qc(solo.core)->rank, row->rank);
    ck_assert_msg(counted == row->counts, "%s", row->label);
}
END_TEST

/* Whatever one validator says, the votes of the others stay. */
START_TEST(nobody_displaces_the_votes_of_others)
{
    const struct rank rank = {1, 1, 1};

    say_vote(1, rank, 0x21);
    say_vote(2, rank, 0x21);
    for (uint64_t i = 1; i < 100; i++)
        say_vote(1, (struct rank){1, 1 + i % 7, 1 + i}, (uint8_t)i);
    say_vote(0, rank, 0x21);
    say_vote(3, rank, 0x21);
    ck_assert(rank_eq(core_high_qc(solo.core)->rank, rank));
}
END_TEST

START_TEST(commit_votes_of_another_epoch_do_not_count)
{
    for (uint32_t voter = 1; voter < SOLO_N; voter++) {
        say_commit_vote(voter, (struct rank){2, 1, 1}, 0x21);
        ck_assert_uint_eq(solo.n_log, 0);
    }
    for (uint32_t voter = 1; voter < SOLO_N; voter++)
        say_commit_vote(voter, (struct rank){1, 1, 1}, 0x21);
    ck_assert_ptr_nonnull(solo_seen(ACTION_NEED_BLOCK)); /* committed, and not here */
}
END_TEST

START_TEST(two_votes_of_one_rank_accuse)
{
    const struct rank rank = {1, 1, 1};

    say_vote(2, rank, 0x21);
    say_vote(2, rank, 0x22);
    ck_assert_int_eq(solo_seen(ACTION_ACCUSE)->accuse.what, INTENT_VOTE);
    say_commit_vote(3, rank, 0x21);
    say_commit_vote(3, rank, 0x22);
    ck_assert_int_eq(solo_seen(ACTION_ACCUSE)->accuse.what, INTENT_COMMIT_VOTE);
    ck_assert_uint_eq(solo_seen(ACTION_ACCUSE)->accuse.validator, 3);
}
END_TEST

/* In a large set votes reach the leader, and it alone passes on what they make. */
START_TEST(in_a_large_set_the_leader_alone_spreads_certificates)
{
    const uint32_t n = VOTE_FANOUT_ALL_MAX + 2;
    struct safety_record record;

    solo_configure(n);
    solo.config.self = _i == 0 ? 0 : 1; /* the leader of term 1 */
    record = solo_record();
    solo_boot(&record);
    solo_admit();
    bool sent_qc = false, sent_cc = false;
    for (uint32_t voter = 2; voter < n; voter++) {
        say_vote(voter, (struct rank){1, 1, 1}, 0x21);
        sent_qc |= solo_sent(SEND_QC) != nullptr;
        sent_cc |= solo_sent(SEND_CC) != nullptr; /* with the leader's own */
        say_commit_vote(voter, (struct rank){1, 1, 1}, 0x21);
        sent_cc |= solo_sent(SEND_CC) != nullptr;
    }
    ck_assert(rank_eq(core_high_qc(solo.core)->rank, (struct rank){1, 1, 1}));
    ck_assert(sent_qc == (_i == 1));
    ck_assert(sent_cc == (_i == 1));
}
END_TEST

/* A certificate of no block: there is no such vote, and none is given. */
START_TEST(a_commit_vote_needs_a_block)
{
    struct proposal none = solo_first();

    none.header.rank.seq = 0;
    solo_seal(&none);
    solo_certify(&none);
    ck_assert_ptr_null(solo_signed(INTENT_COMMIT_VOTE));
    none.header.rank.seq = 1;
    solo_seal(&none);
    solo_certify(&none);
    ck_assert_ptr_nonnull(solo_signed(INTENT_COMMIT_VOTE));
}
END_TEST

/* ---- timeouts ---- */

START_TEST(a_timeout_of_another_epoch_does_not_count)
{
    const struct qc root = qc_of_root(&solo.config.set);

    for (uint32_t voter = 1; voter < SOLO_N; voter++)
        say_timeout(voter, (struct term){2, 1}, &root);
    ck_assert_uint_eq(solo_look().term.term, 1);
    ck_assert_ptr_null(solo_signed(INTENT_TIMEOUT));
    for (uint32_t voter = 1; voter < SOLO_N; voter++)
        say_timeout(voter, (struct term){1, 1}, &root);
    ck_assert_uint_eq(solo_look().term.term, 2);
}
END_TEST

START_TEST(two_timeouts_of_one_term_accuse)
{
    struct proposal first = solo_first();
    struct qc root = qc_of_root(&solo.config.set), qc = solo_qc(&first);

    say_timeout(2, (struct term){1, 1}, &root);
    say_timeout(2, (struct term){1, 1}, &root);
    ck_assert_ptr_null(solo_seen(ACTION_ACCUSE)); /* said again */
    say_timeout(2, (struct term){1, 2}, &qc);
    ck_assert_ptr_null(solo_seen(ACTION_ACCUSE)); /* of another term */
    say_timeout(2, (struct term){1, 2}, &root);
    ck_assert_int_eq(solo_seen(ACTION_ACCUSE)->accuse.what, INTENT_TIMEOUT);
}
END_TEST

/* A node that ended more terms than the others would sign nothing in those. */
START_TEST(a_transfer_away_from_a_silent_leader_ends_the_present_term_alone)
{
    struct input transfer = {.kind = INPUT_OPERATOR_TRANSFER, .from = VALIDATOR_NONE};

    solo_tick(SOLO_PATIENCE_MS - 1);
    solo.now_ms += 1; /* the leader is not heard any more, and not yet called silent */
    transfer.transfer_to = 0;
    solo_say(&transfer);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_OPERATOR);
    ck_assert_uint_eq(solo_signed(INTENT_TIMEOUT)->timeout.term, 1);
}
END_TEST

/* ---- what waits ---- */

START_TEST(what_waits_is_counted_for_its_rank_and_block_alone)
{
    struct proposal first = solo_first();
    struct core_waiting waiting;
    struct input vote = {.kind = INPUT_VOTE, .from = 2};

    solo_give(&first);
    say_vote(3, first.header.rank, 0x29); /* another block of that rank */
    say_vote(3, (struct rank){1, 1, 2}, 0x29);
    vote.vote = (struct wire_vote){.rank = first.header.rank, .block = first.id, .voter = 2};
    vote.vote.parent = first.header.parent;
    vote.vote.parent_rank = (struct rank){1, 0, 0};
    solo_say(&vote);
    core_snapshot_waiting(solo.core, &waiting);
    ck_assert(hash_eq(&waiting.block, &first.id));
    ck_assert_uint_eq(waiting.voted, 1u << 0 | 1u << 2);
}
END_TEST

START_TEST(the_highest_block_is_what_waits)
{
    struct proposal first = solo_first();
    struct proposal second = solo_child(&first);
    struct core_waiting waiting;

    solo_give(_i == 0 ? &first : &second);
    solo_give(_i == 0 ? &second : &first);
    core_snapshot_waiting(solo.core, &waiting);
    ck_assert(hash_eq(&waiting.block, &second.id));
    ck_assert_uint_eq(waiting.height, 2);
}
END_TEST

/* A term that was left: its timeouts call for nothing any more. */
START_TEST(timeouts_of_terms_left_are_not_waited_for)
{
    struct core_waiting waiting;
    const struct qc root = qc_of_root(&solo.config.set);

    say_timeout(2, (struct term){1, 1}, &root);
    solo_tick(SOLO_PATIENCE_MS);
    ck_assert_ptr_nonnull(solo_signed(INTENT_TIMEOUT));
    core_snapshot_waiting(solo.core, &waiting);
    ck_assert_uint_eq(waiting.timed_out, 1u << 0 | 1u << 2);
    enter_term(3);
    core_snapshot_waiting(solo.core, &waiting);
    ck_assert_uint_eq(waiting.timed_out, 0);
}
END_TEST

/* ---- helping ---- */

START_TEST(a_number_that_is_nobody_s_is_not_helped)
{
    struct input other = {.kind = INPUT_OTHER_EPOCH, .epoch = 9};

    other.from = SOLO_N + 2;
    solo_say(&other);
    ck_assert_uint_eq(solo.n_log, 0);
    other.from = OUTSIDER(OUTSIDERS_MAX);
    solo_say(&other);
    ck_assert_uint_eq(solo.n_log, 0);
    other.from = OUTSIDER(3);
    other.epoch = 1; /* ours: nothing to say */
    solo_say(&other);
    ck_assert_uint_eq(solo.n_log, 0);
    other.epoch = 9;
    solo_say(&other);
    ck_assert_uint_eq(solo_sent(SEND_HEARTBEAT)->send.to, OUTSIDER(3));
}
END_TEST

START_TEST(an_outsider_s_answer_is_not_answered)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = OUTSIDER(1)};

    beat.heartbeat = (struct wire_heartbeat){.reply = HEARTBEAT_ANSWER, .epoch = 1, .term = 1};
    beat.heartbeat.high = beat.heartbeat.committed = (struct rank){1, 0, 0};
    solo_say(&beat);
    ck_assert_ptr_null(solo_sent(SEND_HEARTBEAT));
    beat.heartbeat.reply = HEARTBEAT_PRESENCE;
    solo_say(&beat);
    ck_assert_uint_eq(solo_sent(SEND_HEARTBEAT)->send.to, OUTSIDER(1));
}
END_TEST

static const struct lack_row {
    const char *label;
    uint64_t height, checkpoints;
    bool is_sent;
} lack_rows[] = {
    {"it lacks ours", 1, 0, true},  {"it has others' only", 1, 0xe, true},
    {"it has ours", 1, 0x1, false}, {"it is behind", 0, 0, false},
    {"it is ahead", 2, 0, false},
};

/* However often the peer speaks, and although the checkpoint never becomes stable. */
START_TEST(a_checkpoint_goes_to_who_lacks_it)
{
    const struct lack_row *row = &lack_rows[_i];
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = 2};
    struct proposal first = solo_first();

    solo_give(&first);
    solo_certify(&first);
    solo_commit(&first);
    solo_tick(SOLO_BEAT_MS);
    ck_assert_uint_eq(solo_look().checkpoint_height, 0);
    beat.heartbeat = (struct wire_heartbeat){.reply = HEARTBEAT_ANSWER, .epoch = 1, .term = 1};
    beat.heartbeat.high = beat.heartbeat.committed = solo_look().high_qc;
    beat.heartbeat.committed_height = row->height;
    beat.heartbeat.checkpoints = row->checkpoints;
    solo_say(&beat);
    ck_assert_msg((solo_sent(SEND_CHECKPOINT) != nullptr) == row->is_sent, "%s", row->label);
}
END_TEST

/* Nobody has to check their signatures, if they say exactly what is certified. */
START_TEST(what_a_certificate_says_is_known)
{
    struct proposal first = solo_first(), child = solo_child(&first);
    struct wire_vote vote = {.rank = first.header.rank,
                             .block = first.id,
                             .parent = first.header.parent,
                             .parent_rank = first.justify.rank};
    struct wire_commit_vote promise = {.rank = first.header.rank, .block = first.id};

    solo_give(&first);
    ck_assert(!core_knows_vote(solo.core, &vote));
    solo_certify(&first);
    ck_assert(core_knows_vote(solo.core, &vote));
    vote.parent_rank.term++;
    ck_assert(!core_knows_vote(solo.core, &vote));
    vote.parent.b[0]++;
    ck_assert(!core_knows_vote(solo.core, &vote));
    vote.block = child.id;
    ck_assert(!core_knows_vote(solo.core, &vote));

    ck_assert(!core_knows_commit_vote(solo.core, &promise));
    solo_commit(&first);
    ck_assert(core_knows_commit_vote(solo.core, &promise));
    promise.block = child.id;
    ck_assert(!core_knows_commit_vote(solo.core, &promise));
}
END_TEST

/* The node drops such a QC unverified, so the core must have no use for it. */
static void expect_outgrown(const struct qc *qc)
{
    const struct input input = {.kind = INPUT_QC, .from = VALIDATOR_NONE, .qc = qc};
    uint8_t *before = malloc(core_size());

    ck_assert(core_has_outgrown(solo.core, qc));
    solo_tick(0);
    memcpy(before, solo.core, core_size());
    solo_say(&input);
    ck_assert_uint_eq(solo.n_log, 0);
    ck_assert(memcmp(before, solo.core, core_size()) == 0);
    free(before);
}

START_TEST(a_qc_is_outgrown_once_it_can_change_nothing)
{
    struct proposal first = solo_first(), child = solo_child(&first);
    struct qc of_first = solo_qc(&first), of_child = solo_qc(&child);

    solo_give(&first);
    solo_commit(&first);
    ck_assert(!core_has_outgrown(solo.core, &of_first)); /* it would become the highest */
    solo_certify(&first);
    expect_outgrown(&of_first);

    solo_give(&child);
    solo_certify(&child);
    ck_assert(!core_has_outgrown(solo.core, &of_child));
    solo_commit(&child);
    expect_outgrown(&of_child);
    expect_outgrown(&of_first);

    struct qc rival = of_first, of_other_epoch = of_first;
    rival.block.b[0]++;
    expect_outgrown(&rival);
    of_other_epoch.rank.epoch--; /* its sender has to be told of this epoch */
    ck_assert(!core_has_outgrown(solo.core, &of_other_epoch));
}
END_TEST

START_TEST(a_certified_block_that_is_not_here_is_missed)
{
    struct proposal first = solo_first(), child = solo_child(&first);

    solo_give(&first);
    solo_certify(&first);
    ck_assert(!solo_look().lacks_high_block);
    solo_certify(&child);
    ck_assert(solo_look().lacks_high_block);
    solo_give(&child);
    ck_assert(!solo_look().lacks_high_block);
}
END_TEST

UNIT_MAIN("core_late", solo_start, solo_end, {
    tcase_add_loop_test(tc, votes_of_our_epoch_count, 0, N_ELEMENTS(vote_rows));
    tcase_add_test(tc, nobody_displaces_the_votes_of_others);
    tcase_add_test(tc, commit_votes_of_another_epoch_do_not_count);
    tcase_add_test(tc, two_votes_of_one_rank_accuse);
    tcase_add_loop_test(tc, in_a_large_set_the_leader_alone_spreads_certificates, 0, 2);
    tcase_add_test(tc, a_commit_vote_needs_a_block);
    tcase_add_test(tc, a_timeout_of_another_epoch_does_not_count);
    tcase_add_test(tc, two_timeouts_of_one_term_accuse);
    tcase_add_test(tc, a_transfer_away_from_a_silent_leader_ends_the_present_term_alone);
    tcase_add_test(tc, what_waits_is_counted_for_its_rank_and_block_alone);
    tcase_add_loop_test(tc, the_highest_block_is_what_waits, 0, 2);
    tcase_add_test(tc, timeouts_of_terms_left_are_not_waited_for);
    tcase_add_test(tc, a_number_that_is_nobody_s_is_not_helped);
    tcase_add_test(tc, an_outsider_s_answer_is_not_answered);
    tcase_add_loop_test(tc, a_checkpoint_goes_to_who_lacks_it, 0, N_ELEMENTS(lack_rows));
    tcase_add_test(tc, what_a_certificate_says_is_known);
    tcase_add_test(tc, a_qc_is_outgrown_once_it_can_change_nothing);
    tcase_add_test(tc, a_certified_block_that_is_not_here_is_missed);
})
