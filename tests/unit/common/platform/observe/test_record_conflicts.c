/* Three nodes write one value, each naming the newest that it knows: what was replaced stays so,
 * and what was lost is a conflict. */
#include "common/platform/observe/record_merge.h"

#include "common/platform/json/json_field.h"
#include "common/pure/feed/feed.h"
#include "common/pure/fold/fold.h"
#include "common/pure/merkle/merkle.h"
#include "tests/support/fake_sig.h"
#include "tests/support/unit.h"

constexpr unsigned WRITES = 40;

static const char *const authors[] = {"n1", "n2", "n3"};
static uint64_t seed;

static struct span text(const char *bytes)
{
    return span_of(bytes, strlen(bytes));
}

static struct write {
    uint64_t known_to; /* a bit for each node */
    uint64_t hlc, place;
    const struct write *replaced;
    struct hash id;
    uint8_t bytes[512];
    size_t size;
} writes[WRITES];

static void encode(struct write *write, const struct wire_feed_record *record)
{
    write->size = wire_encode(WIRE_feed_record, record, write->bytes, sizeof(write->bytes));
    write->id = merkle_leaf(span_of(write->bytes, write->size));
}

static void add(struct record_merge *merge, const struct write *write, bool is_held)
{
    const struct span bytes = span_of(write->bytes, write->size);
    struct wire_feed_record record;

    ck_assert(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK);
    (void)record_merge_add(merge, &record, bytes, is_held);
}

static uint64_t of_winner(const struct record_merge *merge, const char *member)
{
    json_t *values = record_merge_values(merge);
    const uint64_t number = json_u64(json_array_get(values, 0), member);

    ck_assert_uint_eq(json_array_size(values), 1);
    json_decref(values);
    return number;
}

/* Returns a bit for each lost write. Write i is stamped 1000 + i. */
static uint64_t lost_since(const struct record_merge *merge, uint64_t since_ms)
{
    json_t *conflicts = record_merge_conflicts(merge, since_ms);
    const json_t *sides = json_object_get(json_array_get(conflicts, 0), "sides");
    uint64_t lost = 0;

    for (size_t i = 0; i < json_array_size(sides); i++) {
        const json_t *side = json_array_get(sides, i);
        if (json_flag(side, "won"))
            ck_assert_uint_eq(json_u64(side, "time_ms"), of_winner(merge, "time_ms"));
        else
            lost |= UINT64_C(1) << (json_u64(side, "time_ms") - 1000);
    }
    json_decref(conflicts);
    return lost;
}

static const struct write *newest_known(uint32_t n, uint32_t node)
{
    const struct write *newest = nullptr;

    for (uint32_t i = 0; i < n; i++)
        if ((writes[i].known_to >> node & 1) != 0 &&
            (newest == nullptr || writes[i].place > newest->place))
            newest = &writes[i];
    return newest;
}

/* `cut`: a node learns of a write with one chance in so many, and of all in the end. `ahead_ms`:
 * how far each node's clock is ahead. */
static void write_all(uint64_t cut, const uint64_t ahead_ms[3])
{
    for (uint32_t i = 0; i < WRITES; i++) {
        uint8_t payload = (uint8_t)i;
        uint32_t node = (uint32_t)fake_below(&seed, 3);
        const struct write *replaced = newest_known(i, node);
        uint64_t hlc = feed_hlc(1000 + i + ahead_ms[node], 0);
        const struct wire_feed_record record = {
            .space = text("kernel"),
            .author = text(authors[node]),
            .seq = i + 1,
            .hlc = hlc,
            .place = fold_place_after(replaced != nullptr ? replaced->place : 0, hlc),
            .kind = text("Progress"),
            .key = text("a"),
            .prev = replaced != nullptr ? replaced->id : (struct hash){{0}},
            .payload = span_of(&payload, 1),
        };
        writes[i] = (struct write){.known_to = UINT64_C(1) << node,
                                   .hlc = hlc,
                                   .place = record.place > hlc ? record.place : hlc,
                                   .replaced = replaced};
        encode(&writes[i], &record);
        for (uint32_t j = 0; j <= i; j++)
            for (uint32_t k = 0; k < 3; k++)
                writes[j].known_to |= (uint64_t)(fake_below(&seed, cut) == 0) << k;
    }
}

/* The writes arrive in a random order. */
static uint32_t count_conflicts(void)
{
    struct record_merge *merge = record_merge_new(true);
    uint32_t left[WRITES];

    for (uint32_t i = 0; i < WRITES; i++)
        left[i] = i;
    for (uint32_t n = WRITES; n > 0; n--) {
        const uint64_t i = fake_below(&seed, n);
        add(merge, &writes[left[i]], false);
        left[i] = left[n - 1];
    }
    const uint64_t lost = lost_since(merge, 0);
    record_merge_destroy(&merge);
    return (uint32_t)__builtin_popcountll(lost);
}

static const uint64_t right[3] = {0, 0, 0};

static bool is_followed_by(const struct write *old, const struct write *later)
{
    while (later != nullptr && later != old)
        later = later->replaced;
    return later == old;
}

/* Whatever the clocks were, and whichever records are held back until their time. */
START_TEST(what_was_replaced_never_comes_back)
{
    seed = (uint64_t)_i;
    const uint64_t ahead_ms[3] = {fake_below(&seed, 100), fake_below(&seed, 100),
                                  fake_below(&seed, 3)};
    write_all(1 + fake_below(&seed, 4), ahead_ms);
    struct record_merge *merge = record_merge_new(false);
    for (uint64_t now_ms = 1000; now_ms < 1100 + WRITES; now_ms++) {
        uint32_t n = 0;
        for (uint32_t i = 0; i < WRITES; i++) {
            if (feed_hlc_ms(writes[i].hlc) != now_ms)
                continue;
            add(merge, &writes[i], false);
            n++;
        }
        if (n == 0)
            continue;
        const struct write *winner = &writes[of_winner(merge, "value")];
        uint32_t n_later = 0;
        for (uint32_t i = 0; i < WRITES; i++)
            n_later += &writes[i] != winner && feed_hlc_ms(writes[i].hlc) <= now_ms &&
                       is_followed_by(winner, &writes[i]);
        ck_assert_uint_eq(n_later, 0);
    }
    record_merge_destroy(&merge);
}
END_TEST

START_TEST(who_knows_all_conflicts_with_nobody)
{
    seed = (uint64_t)_i;
    write_all(1, right);
    ck_assert_uint_eq(count_conflicts(), 0);
}
END_TEST

/* Every version but the last is replaced, or lost to another one: each loss is one conflict. */
START_TEST(each_lost_branch_is_one_conflict)
{
    uint32_t n_ends = 0;

    seed = (uint64_t)_i;
    write_all(8, right);
    for (uint32_t i = 0; i < WRITES; i++) {
        bool is_replaced = false;
        for (uint32_t j = 0; j < WRITES; j++)
            is_replaced = is_replaced || writes[j].replaced == &writes[i];
        n_ends += !is_replaced;
    }
    ck_assert_uint_eq(count_conflicts(), n_ends - 1);
}
END_TEST

/* A letter for each write, in the order of time. */
static const struct story {
    const char *label;
    const char *kind;
    const char *values;
    const char *replaced; /* the number of an earlier write; -: none */
    const char *fates;    /* Won, Lost, neither (.); and given: held (h), not here (?) */
} stories[] = {
    {"the side that began goes on", "Note", "abc", "--0", ".LW"},
    {"both begin alike", "Note", "ssab", "--01", "..LW"},
    {"a value comes back from the other side", "Note", "sas", "-0-", ".LW"},
    {"both say the same", "Note", "ss", "--", ".W"},
    {"who knows both goes on", "Note", "ssa", "--1", "..W"},
    {"a link is held", "Note", "xabc", "--12", "L.hW"},
    {"the last one is held", "Note", "abc", "--0", ".Wh"},
    {"until a link arrives, its predecessor is an end", "Note", "abc", "-01", "L?W"},
    {"a value for good", "once:x", "abab", "----", "WL.."},
};

static void tell(const struct story *story, struct record_merge *merge)
{
    for (uint32_t i = 0; story->values[i] != 0; i++) {
        struct wire_feed_record record = {
            .space = text("kernel"),
            .author = text("n1"),
            .hlc = feed_hlc(1000 + i, 0),
            .kind = text(story->kind),
            .key = text("a"),
            .payload = span_of(&story->values[i], 1),
        };
        if (story->replaced[i] != '-')
            record.prev = writes[story->replaced[i] - '0'].id;
        encode(&writes[i], &record);
        if (story->fates[i] != '?')
            add(merge, &writes[i], story->fates[i] == 'h');
    }
}

START_TEST(the_ends_of_branches_win_and_lose)
{
    const struct story *story = &stories[_i];
    struct record_merge *merge = record_merge_new(true);

    tell(story, merge);
    for (uint32_t i = 0; story->fates[i] != 0; i++) {
        const char fate = story->fates[i];
        ck_assert_msg((of_winner(merge, "time_ms") == 1000 + i) == (fate == 'W'), "%s: the winner",
                      story->label);
        ck_assert_msg((lost_since(merge, 0) >> i & 1) == (fate == 'L'), "%s: what is lost",
                      story->label);
    }
    ck_assert_uint_eq(lost_since(merge, 1004), 0);
    record_merge_destroy(&merge);
}
END_TEST

UNIT_MAIN("record_conflicts", nullptr, nullptr, {
    tcase_add_loop_test(tc, what_was_replaced_never_comes_back, 0, 200);
    tcase_add_loop_test(tc, who_knows_all_conflicts_with_nobody, 0, 20);
    tcase_add_loop_test(tc, each_lost_branch_is_one_conflict, 0, 200);
    tcase_add_loop_test(tc, the_ends_of_branches_win_and_lose, 0, N_ELEMENTS(stories));
})
