/*
 * Core and signer agree however the core's writes are merged, split and cut off by crashes:
 * every short run of a core, with every way in which its statements can reach the disk.
 */
#include "tests/support/unit.h"

#include <stddef.h>

#include "services/consensus/core/safety_start.h"
#include "services/consensus/core/safety_step.h"

static struct hash block_id(uint8_t byte)
{
    return (struct hash){{byte}};
}

static void born(struct safety_record *record)
{
    const struct hash instance = block_id('i');
    const struct qc root = {.rank = {1, 0, 0}, .block = block_id('r')};

    safety_init(record, &instance, &root);
}

/* ---- any statements: where one write ends makes no difference ---- */

static const struct intent any[] = {
    {.kind = INTENT_VOTE,
     .vote = {.rank = {1, 1, 1}, .block = {{'A'}}, .parent = {{'r'}}, .parent_rank = {1, 0, 0}}},
    {.kind = INTENT_VOTE,
     .vote = {.rank = {1, 1, 2}, .block = {{'B'}}, .parent = {{'A'}}, .parent_rank = {1, 1, 1}}},
    {.kind = INTENT_VOTE,
     .vote = {.rank = {1, 1, 2}, .block = {{'C'}}, .parent = {{'A'}}, .parent_rank = {1, 1, 1}}},
    {.kind = INTENT_VOTE,
     .vote = {.rank = {1, 2, 1}, .block = {{'D'}}, .parent = {{'r'}}, .parent_rank = {1, 0, 0}}},
    {.kind = INTENT_PROPOSAL, .proposal = {.rank = {1, 1, 2}, .block = {{'B'}}}},
    {.kind = INTENT_COMMIT_VOTE, .commit_vote = {.rank = {1, 1, 1}, .block = {{'A'}}}},
    {.kind = INTENT_COMMIT_VOTE, .commit_vote = {.rank = {1, 1, 2}, .block = {{'B'}}}},
    {.kind = INTENT_COMMIT_VOTE, .commit_vote = {.rank = {1, 1, 2}, .block = {{'C'}}}},
    {.kind = INTENT_TIMEOUT, .timeout = {.epoch = 1, .term = 1, .high = {1, 0, 0}}},
    {.kind = INTENT_TIMEOUT, .timeout = {.epoch = 1, .term = 1, .high = {1, 1, 1}}},
    {.kind = INTENT_TIMEOUT, .timeout = {.epoch = 1, .term = 2, .high = {1, 1, 1}}},
    {.kind = INTENT_CHECKPOINT, .checkpoint = {.height = 1, .block = {{'A'}}}},
    {.kind = INTENT_CHECKPOINT, .checkpoint = {.height = 1, .block = {{'B'}}}},
    {.kind = INTENT_CHECKPOINT, .checkpoint = {.height = 2, .block = {{'B'}}}},
};

constexpr unsigned ANY_LENGTH = 4;

struct outcome {
    enum safety_verdict verdict;
    uint32_t refused; /* which of all, from 1 */
};

/* `ends`: bit i, a write ends after statement i. */
static struct outcome write_all(const struct intent *intents, uint32_t ends)
{
    static struct safety_record record, proposed;
    uint32_t first = 0;

    born(&record);
    born(&proposed);
    proposed.high_qc.rank = (struct rank){1, 9, 9}; /* the core has seen much since */
    for (uint32_t i = 0; i < ANY_LENGTH; i++) {
        if (i + 1 < ANY_LENGTH && (ends >> i & 1) == 0)
            continue;
        struct safety_step step = {
            .proposed = &proposed, .intents = intents + first, .n_intents = i + 1 - first};
        uint32_t refused = 0;
        proposed.counter = record.counter + 1;
        enum safety_verdict verdict = safety_step(&record, &step, &refused);
        if (verdict != SAFETY_OK)
            return (struct outcome){verdict, first + refused};
        first = i + 1;
    }
    return (struct outcome){SAFETY_OK, 0};
}

START_TEST(where_a_write_ends_changes_no_verdict)
{
    uint32_t n_taken = 0;

    for (uint32_t number = 0;; number++) {
        struct intent intents[ANY_LENGTH];
        uint32_t rest = number;
        for (uint32_t i = 0; i < ANY_LENGTH; i++, rest /= (uint32_t)N_ELEMENTS(any))
            intents[i] = any[rest % N_ELEMENTS(any)];
        if (rest != 0)
            break;
        struct outcome merged = write_all(intents, 0);
        n_taken += merged.verdict == SAFETY_OK;
        for (uint32_t ends = 1; ends < 1u << (ANY_LENGTH - 1); ends++) {
            struct outcome split = write_all(intents, ends);
            ck_assert_msg(split.verdict == merged.verdict && split.refused == merged.refused,
                          "sequence %u: %s at %u in one write, %s at %u when split %x", number,
                          safety_verdict_text(merged.verdict), merged.refused,
                          safety_verdict_text(split.verdict), split.refused, ends);
        }
    }
    ck_assert_uint_gt(n_taken, 100);
}
END_TEST

/* ---- an honest core: nothing it signs is refused, whatever the disk does ---- */

enum event { VOTE, CERTIFY, COMMIT_VOTE, TIME_OUT, NEXT_TERM, CHECKPOINT, SAVE, EVENT_END };
constexpr unsigned RUN_LENGTH = 5;

/* A core by what it signs: its record, and each write that it asked for. */
static struct run {
    struct safety_record record;
    uint64_t term, height;
    struct rank newest; /* block voted for */
    uint8_t block;
    uint32_t n;
    struct intent intents[RUN_LENGTH]; /* kind 0: a record without a statement */
    struct safety_record asked[RUN_LENGTH];
} run;

static void ask(const struct intent *intent)
{
    if (intent->kind != 0) {
        enum safety_verdict verdict = safety_approve(&run.record, intent);
        ck_assert_msg(verdict == SAFETY_OK, "the core's own record: %s",
                      safety_verdict_text(verdict));
    }
    run.intents[run.n] = *intent;
    run.asked[run.n++] = run.record;
}

static bool is_muted(void)
{
    return run.record.timed_out.term >= run.term;
}

static bool vote(void)
{
    struct intent intent = {.kind = INTENT_VOTE, .carries_entry = run.newest.term < run.term};
    const struct qc *high = &run.record.high_qc;
    bool is_next = run.newest.term < run.term || rank_eq(high->rank, run.newest);

    if (is_muted() || !is_next)
        return false;
    run.newest = (struct rank){1, run.term, intent.carries_entry ? 1 : run.newest.seq + 1};
    run.block++;
    intent.vote = (struct wire_vote){.rank = run.newest,
                                     .block = block_id(run.block),
                                     .parent = high->block,
                                     .parent_rank = high->rank};
    ask(&intent);
    return true;
}

static bool certify(void)
{
    struct qc *high = &run.record.high_qc;

    if (rank_cmp(run.newest, high->rank) <= 0)
        return false;
    high->rank = run.newest;
    high->block = block_id(run.block);
    return true;
}

static bool commit_vote(void)
{
    struct intent intent = {.kind = INTENT_COMMIT_VOTE};

    intent.commit_vote.rank = run.record.high_qc.rank;
    intent.commit_vote.block = run.record.high_qc.block;
    if (is_muted() || intent.commit_vote.rank.term != run.term)
        return false;
    ask(&intent);
    return true;
}

static bool time_out(void)
{
    struct intent intent = {.kind = INTENT_TIMEOUT};

    if (is_muted())
        return false;
    run.record.timeout_qc = run.record.high_qc;
    intent.timeout.epoch = 1;
    intent.timeout.term = run.term;
    intent.timeout.high = run.record.high_qc.rank;
    ask(&intent);
    return true;
}

static bool happens(enum event event)
{
    struct intent intent = {.kind = (enum intent_kind)0};

    switch (event) {
    case VOTE:
        return vote();
    case CERTIFY:
        return certify();
    case COMMIT_VOTE:
        return commit_vote();
    case TIME_OUT:
        return time_out();
    case NEXT_TERM:
        run.term++;
        return true;
    case CHECKPOINT:
        intent.kind = INTENT_CHECKPOINT;
        intent.checkpoint = (struct wire_checkpoint){.height = ++run.height, .block = {{'c'}}};
        break;
    case SAVE:
        break;
    case EVENT_END:
        return false;
    }
    ask(&intent);
    return true;
}

/* No statement of the same kind and place, but for another block, passes after `signed_one`. */
static void assert_remembers(const struct safety_record *record, const struct intent *signed_one)
{
    static struct safety_record after;
    struct intent other = *signed_one;

    if (other.kind == INTENT_VOTE)
        other.vote.block = block_id('x');
    else if (other.kind == INTENT_COMMIT_VOTE)
        other.commit_vote.block = block_id('x');
    else if (other.kind == INTENT_CHECKPOINT)
        other.checkpoint.block = block_id('x');
    else
        return;
    memcpy(&after, record, offsetof(struct safety_record, high_qc));
    ck_assert_int_ne(safety_approve(&after, &other), SAFETY_OK);
}

/* The power goes while this write is under way: either half of it may have landed. */
static void crash(const struct safety_record *file, const struct safety_record *store,
                  uint32_t n_signed)
{
    struct safety_found found = {
        .file_state = SAFETY_FILE_GOOD, .file = file, .store = store, .instance = file->instance};
    static struct safety_record record;
    enum safety_start_reason reason;

    ck_assert_int_ne(safety_reconcile(&found, &record, &reason), SAFETY_START_OBSERVE);
    ck_assert(rank_cmp(record.high_qc.rank, record.lock) >= 0);
    for (uint32_t i = 0; i < n_signed; i++)
        assert_remembers(&record, &run.intents[i]);
}

/* Writes what was asked for from `first` on, in every way. `newest`: the record of the write
 * before was that of this request. */
static void write_from(const struct safety_record *file, const struct safety_record *store,
                       uint32_t first, uint32_t newest)
{
    static struct safety_record signers[RUN_LENGTH], all_proposed[RUN_LENGTH];
    struct safety_record *signer = &signers[first], *proposed = &all_proposed[first];

    for (uint32_t end = first + 1; end <= run.n; end++)
        for (uint32_t at = newest > end - 1 ? newest : end - 1; at < run.n; at++) {
            struct intent intents[RUN_LENGTH];
            struct safety_step step = {.proposed = proposed, .intents = intents};
            uint32_t refused = 0;
            for (uint32_t i = first; i < end; i++)
                if (run.intents[i].kind != 0)
                    intents[step.n_intents++] = run.intents[i];
            *signer = *file;
            *proposed = run.asked[at];
            proposed->counter = file->counter + 1;
            enum safety_verdict verdict = safety_step(signer, &step, &refused);
            ck_assert_msg(verdict == SAFETY_OK, "requests %u to %u of %u, record of %u: %s",
                          first + 1, end, run.n, at + 1, safety_verdict_text(verdict));
            crash(signer, store, first);
            crash(file, proposed, first);
            if (end < run.n)
                write_from(signer, proposed, end, at);
        }
}

static uint32_t play(uint32_t number)
{
    static struct safety_record start;
    uint32_t n_events = 0;

    memset(&run, 0, offsetof(struct run, asked));
    born(&start);
    run.record = start;
    run.term = 1;
    run.newest = (struct rank){1, 0, 0};
    for (uint32_t i = 0; i < RUN_LENGTH; i++, number /= EVENT_END)
        n_events += happens((enum event)(number % EVENT_END));
    if (n_events < RUN_LENGTH)
        return 0; /* a shorter run, played under another number */
    write_from(&start, &start, 0, 0);
    return 1;
}

START_TEST(an_honest_core_is_never_refused)
{
    uint32_t n_runs = 0, n_numbers = 1;

    for (uint32_t i = 0; i < RUN_LENGTH; i++)
        n_numbers *= EVENT_END;
    for (uint32_t number = 0; number < n_numbers; number++)
        n_runs += play(number);
    ck_assert_uint_gt(n_runs, 1000);
}
END_TEST

UNIT_MAIN("safety_order", nullptr, nullptr, {
    tcase_add_test(tc, where_a_write_ends_changes_no_verdict);
    tcase_add_test(tc, an_honest_core_is_never_refused);
})
