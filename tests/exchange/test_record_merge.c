/* Random observations of every rule, in random orders, against a model that looks at each object
 * alone and knows nothing of slots. */
#include "tests/exchange/record_merge.h"
#include "common/platform/observe/values_digest.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/feed/feed.h"
#include "common/pure/merkle/merkle.h"
#include "tests/support/fake_sig.h"
#include "tests/support/unit.h"

constexpr unsigned SAMPLES = 60;
constexpr unsigned KINDS = 4;
constexpr unsigned KEYS = 2;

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
    struct wire_feed_record record;
    uint8_t bytes[512];
    size_t size;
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
        sample->record = record;
        sample->size = wire_encode(WIRE_feed_record, &record, sample->bytes, sizeof(sample->bytes));
        sample->id = merkle_leaf(span_of(sample->bytes, sample->size));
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
    struct expected expected = {.last = nullptr};
    uint8_t highest[3] = {0};
    bool is_said[5] = {false};

    for (uint32_t i = 0; i < SAMPLES; i++) {
        const struct sample *sample = &samples[i];
        if (sample->kind != kind || sample->key != key)
            continue;
        if (expected.last == nullptr || is_after(sample, expected.last))
            expected.last = sample;
        if (expected.first == nullptr || is_after(expected.first, sample))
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

static const json_t *find(const json_t *values, uint32_t kind, uint32_t key)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_array_get(values, i);
        if (strcmp(json_text(value, "kind"), kinds[kind]) == 0 &&
            strcmp(json_text(value, "id"), keys[key]) == 0)
            return value;
    }
    return nullptr;
}

static bool shows(const json_t *value, const struct sample *sample)
{
    const json_t *id = json_object_iter_value(json_object_iter(json_object_get(value, "versions")));

    return json_u64(value, "value") == sample->number &&
           strcmp(json_text(value, "author"), authors[sample->author]) == 0 &&
           strcmp(json_string_value(id), hash_to_text(&sample->id).text) == 0;
}

static bool is_expected(const json_t *values, uint32_t kind, uint32_t key)
{
    const struct expected expected = expect(kind, key);
    const json_t *value = find(values, kind, key);

    if (expected.last == nullptr || value == nullptr)
        return expected.last == nullptr && value == nullptr;
    if (kind == 0)
        return shows(value, expected.last);
    if (kind == 1)
        return json_array_size(json_object_get(value, "value")) == expected.n_different;
    if (kind == 2)
        return json_u64(value, "value") == expected.total;
    return shows(value, expected.first) &&
           json_array_size(json_object_get(value, "defects")) == expected.n_different - 1;
}

/* Merges them in a random order, some of them twice. */
static struct hash merge_and_compare(void)
{
    struct record_merge *merge = record_merge_new();
    const struct sample *left[2 * SAMPLES];
    uint32_t n = 0;

    for (uint32_t i = 0; i < SAMPLES; i++)
        for (uint64_t times = 1 + fake_below(&seed, 2); times > 0; times--)
            left[n++] = &samples[i];
    while (n > 0) {
        const uint64_t i = fake_below(&seed, n);
        (void)record_merge_add(merge, &left[i]->record, span_of(left[i]->bytes, left[i]->size),
                               false);
        left[i] = left[--n];
    }
    json_t *values = record_merge_values(merge);
    for (uint32_t i = 0; i < KINDS * KEYS; i++)
        ck_assert_msg(is_expected(values, i / KEYS, i % KEYS), "%s", kinds[i / KEYS]);
    const struct hash digest = values_digest(values);
    json_decref(values);
    record_merge_destroy(&merge);
    return digest;
}

START_TEST(any_order_and_repetition_give_the_state_of_the_model)
{
    make((uint64_t)_i);
    const struct hash first = merge_and_compare();
    for (uint32_t round = 1; round < 20; round++) {
        const struct hash digest = merge_and_compare();
        ck_assert(hash_eq(&digest, &first));
    }
}
END_TEST

/* The merge of version 0.2.0 gave this digest for these samples. */
START_TEST(the_digest_is_that_of_released_versions)
{
    make(3);
    const struct hash digest = merge_and_compare();
    const struct hash_text shown = hash_to_text(&digest);
    ck_assert_str_eq(shown.text,
                     "8bb3d62161bd9f3a3be0bfc66323ef35e782d679f540993dc8d6eff312827220");
}
END_TEST

START_TEST(a_counter_skips_text_and_stops_at_the_largest_sum)
{
    static const char *const totals[] = {"\x05", "\xcf\x7f\xff\xff\xff\xff\xff\xff\xff", "\xa1x"};
    struct record_merge *merge = record_merge_new();

    for (uint32_t i = 0; i < 3; i++) {
        const struct wire_feed_record record = {.space = text("kernel"),
                                                .author = text(authors[i]),
                                                .hlc = 1,
                                                .kind = text("counter:x"),
                                                .payload = text(totals[i])};
        ck_assert_int_eq(record_merge_add(merge, &record, record.payload, false), i < 2);
    }
    json_t *values = record_merge_values(merge);
    ck_assert_uint_eq(json_u64(json_array_get(values, 0), "value"), INT64_MAX);
    json_decref(values);
    record_merge_destroy(&merge);
}
END_TEST

UNIT_MAIN("record_merge", nullptr, nullptr, {
    tcase_add_loop_test(tc, any_order_and_repetition_give_the_state_of_the_model, 0, 200);
    tcase_add_test(tc, the_digest_is_that_of_released_versions);
    tcase_add_test(tc, a_counter_skips_text_and_stops_at_the_largest_sum);
})
