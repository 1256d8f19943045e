/* Random observations of every rule, in random orders, against a model that looks at each object
 * alone and knows nothing of slots. */
#include "common/pure/fold/fold.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/pure/base/hash.h"
#include "common/pure/feed/feed.h"
#include "common/pure/merkle/merkle.h"
#include "tests/support/fake_sig.h"
#include "tests/support/unit.h"

#define SAMPLES 60u
#define KINDS 4u
#define KEYS 2u

static const char *const kinds[KINDS] = {"Progress", "SessionCrashDetected", "counter:requests",
                                         "once:release"};
static const char *const keys[KEYS] = {"a", "b"};
static const char *const authors[] = {"n1", "n2", "n3"};

struct sample {
    uint32_t kind, key, author;
    uint64_t hlc;
    uint64_t ahead; /* of that: its place */
    uint8_t number; /* its payload */
    struct hash id;
    struct fold_version version;
};

static struct sample samples[SAMPLES];
static uint64_t seed;

static struct span text(const char *bytes)
{
    return span_of(bytes, strlen(bytes));
}

static void make(uint64_t from)
{
    seed = from + 1;
    for (uint32_t i = 0; i < SAMPLES; i++) {
        struct sample *sample = &samples[i];
        uint8_t bytes[512];
        *sample = (struct sample){
            .kind = (uint32_t)fake_below(&seed, KINDS),
            .key = (uint32_t)fake_below(&seed, KEYS),
            .author = (uint32_t)fake_below(&seed, 3),
            .hlc = feed_hlc(1000 + fake_below(&seed, 12), 0), /* many are equal */
            .ahead = fake_below(&seed, 4) == 0 ? fake_below(&seed, 9) << 16 : 0,
            .number = (uint8_t)fake_below(&seed, 5),
        };
        const struct wire_feed_record record = {
            .space = text("kernel"),
            .author = text(authors[sample->author]),
            .seq = i + 1,
            .hlc = sample->hlc,
            .place = sample->ahead > 0 ? sample->hlc + sample->ahead : 0,
            .kind = text(kinds[sample->kind]),
            .key = text(keys[sample->key]),
            .payload = span_of(&sample->number, 1), /* msgpack of a small number is its byte */
        };
        struct span as_sent =
            span_of(bytes, wire_encode(WIRE_feed_record, &record, bytes, sizeof(bytes)));
        sample->id = merkle_leaf(as_sent);
        ck_assert(fold_version_of(&record, as_sent, &sample->version));
        sample->version.record = sample;
    }
}

/* Is a younger than b? */
static bool is_after(const struct sample *a, const struct sample *b)
{
    /* Of the last kind the first one stays, so nothing takes a later place. */
    if (a->kind != KINDS - 1 && a->hlc + a->ahead != b->hlc + b->ahead)
        return a->hlc + a->ahead > b->hlc + b->ahead;
    return a->hlc != b->hlc ? a->hlc > b->hlc : memcmp(a->id.b, b->id.b, sizeof(a->id.b)) > 0;
}

/* ---- the model ---- */

struct expected {
    const struct sample *last, *first;
    uint64_t total;
    uint32_t n_different;
};

static struct expected expect(uint32_t kind, uint32_t key)
{
    struct expected expected = {.last = NULL};
    uint8_t highest[3] = {0};
    bool is_said[5] = {false};

    for (uint32_t i = 0; i < SAMPLES; i++) {
        const struct sample *sample = &samples[i];
        if (sample->kind != kind || sample->key != key)
            continue;
        if (expected.last == NULL || is_after(sample, expected.last))
            expected.last = sample;
        if (expected.first == NULL || is_after(expected.first, sample))
            expected.first = sample;
        if (sample->number > highest[sample->author])
            highest[sample->author] = sample->number;
        expected.n_different += !is_said[sample->number];
        is_said[sample->number] = true;
    }
    for (uint32_t i = 0; i < 3; i++)
        expected.total += highest[i];
    return expected;
}

static void compare(const struct fold_version *versions, uint32_t n)
{
    uint32_t n_objects = 0;

    for (uint32_t at = 0; at < n; n_objects++) {
        const struct fold_value value = fold_value_of(versions + at, n - at);
        const struct sample *winner = versions[at + value.winner].record;
        const struct expected expected = expect(winner->kind, winner->key);
        switch (versions[at].rule) {
        case FOLD_LWW:
            ck_assert_ptr_eq(winner, expected.last);
            ck_assert_uint_eq(value.n, 1);
            break;
        case FOLD_SET:
            ck_assert_uint_eq(value.n, expected.n_different);
            break;
        case FOLD_COUNTER:
            ck_assert_uint_eq(value.total, expected.total);
            break;
        case FOLD_ONCE:
            ck_assert_ptr_eq(winner, expected.first);
            ck_assert_uint_eq(value.n_defects, expected.n_different - 1);
            break;
        case FOLD_RULES_N:
            ck_abort();
        }
        at += value.n;
    }
    for (uint32_t i = 0; i < KINDS * KEYS; i++)
        n_objects -= expect(i / KEYS, i % KEYS).last != NULL;
    ck_assert_uint_eq(n_objects, 0);
}

/* Some of them twice, in a random order. */
static uint32_t shuffle(struct fold_version *versions)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < SAMPLES; i++)
        for (uint64_t times = 1 + fake_below(&seed, 2); times > 0; times--)
            versions[n++] = samples[i].version;
    for (uint32_t i = n; i > 1; i--) {
        uint64_t j = fake_below(&seed, i);
        const struct fold_version kept = versions[i - 1];
        versions[i - 1] = versions[j];
        versions[j] = kept;
    }
    return n;
}

/* ---- tests ---- */

START_TEST(any_order_and_repetition_give_the_state_of_the_model)
{
    struct fold_version versions[2 * SAMPLES];
    struct hash first = {{0}};

    make((uint64_t)_i);
    for (uint32_t round = 0; round < 20; round++) {
        uint32_t n = fold_settle(versions, shuffle(versions));
        const struct hash digest = fold_digest(versions, n);
        compare(versions, n);
        ck_assert(round == 0 || hash_eq(&digest, &first));
        first = digest;
    }
}
END_TEST

START_TEST(two_states_together_are_the_state_of_all)
{
    struct fold_version all[2 * SAMPLES], parts[2 * SAMPLES];

    make((uint64_t)_i);
    uint32_t n = shuffle(all);
    memcpy(parts, all, sizeof(all));
    uint32_t half = (uint32_t)fake_below(&seed, n);
    uint32_t n_first = fold_settle(parts, half);
    uint32_t n_second = fold_settle(parts + half, n - half);
    memmove(parts + n_first, parts + half, n_second * sizeof(*parts));
    uint32_t n_merged = fold_settle(parts, n_first + n_second);
    n = fold_settle(all, n);
    const struct hash merged = fold_digest(parts, n_merged), whole = fold_digest(all, n);
    ck_assert(hash_eq(&merged, &whole));
}
END_TEST

START_TEST(another_state_has_another_digest)
{
    struct fold_version versions[SAMPLES];
    struct hash digests[2];

    make(3);
    for (uint32_t k = 0; k < 2; k++) {
        for (uint32_t i = 0; i < SAMPLES; i++)
            versions[i] = samples[i].version;
        uint32_t n = fold_settle(versions, SAMPLES);
        versions[n / 2].id.b[0] ^= (uint8_t)k;
        digests[k] = fold_digest(versions, n);
    }
    ck_assert(!hash_eq(&digests[0], &digests[1]));
}
END_TEST

/* The ones that gave way are all there: their owner frees them. */
START_TEST(nothing_is_lost)
{
    struct fold_version versions[SAMPLES];
    bool is_seen[SAMPLES] = {false};

    make(4);
    for (uint32_t i = 0; i < SAMPLES; i++)
        versions[i] = samples[i].version;
    (void)fold_settle(versions, SAMPLES);
    for (uint32_t i = 0; i < SAMPLES; i++) {
        size_t at = (size_t)((struct sample *)versions[i].record - samples);
        ck_assert(!is_seen[at]);
        is_seen[at] = true;
    }
}
END_TEST

START_TEST(a_kind_says_its_rule)
{
    static const struct row {
        const char *kind;
        enum fold_rule rule;
    } rows[] = {
        {"Note", FOLD_LWW},          {"EvidencePublished", FOLD_SET}, {"set:members", FOLD_SET},
        {"counter:x", FOLD_COUNTER}, {"once:x", FOLD_ONCE},           {"counter:", FOLD_LWW},
        {"counters", FOLD_LWW},
    };
    ck_assert_int_eq(fold_rule_of(text(rows[_i].kind)), rows[_i].rule);
}
END_TEST

START_TEST(a_counter_counts_numbers_only)
{
    struct fold_version version;
    const struct wire_feed_record record = {
        .space = text("kernel"), .kind = text("counter:x"), .payload = text("\xa1x")};

    ck_assert(!fold_version_of(&record, text("bytes"), &version));
}
END_TEST

START_TEST(a_sum_too_large_stays_the_largest)
{
    const struct fold_version totals[] = {{.rule = FOLD_COUNTER, .total = 5},
                                          {.rule = FOLD_COUNTER, .total = INT64_MAX},
                                          {.rule = FOLD_COUNTER, .total = 7}};

    ck_assert_uint_eq(fold_value_of(totals, 3).total, INT64_MAX);
    ck_assert(fold_takes(text("counter:x"), text("\x05")));
    ck_assert(!fold_takes(text("counter:x"), text("\xff"))); /* -1 */
    ck_assert(fold_takes(text("Note"), text("\xff")));
}
END_TEST

UNIT_MAIN("fold", NULL, NULL, {
    tcase_add_loop_test(tc, any_order_and_repetition_give_the_state_of_the_model, 0, 200);
    tcase_add_loop_test(tc, two_states_together_are_the_state_of_all, 0, 200);
    tcase_add_test(tc, another_state_has_another_digest);
    tcase_add_test(tc, nothing_is_lost);
    tcase_add_loop_test(tc, a_kind_says_its_rule, 0, 7);
    tcase_add_test(tc, a_counter_counts_numbers_only);
    tcase_add_test(tc, a_sum_too_large_stays_the_largest);
})
