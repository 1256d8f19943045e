/* Three nodes write one value, each naming the newest that it knows: what was replaced stays so,
 * and what was lost is a conflict. */
#include "common/pure/fold/fold.h"

#include "common/pure/feed/feed.h"
#include "common/pure/merkle/merkle.h"
#include "tests/support/fake_sig.h"
#include "tests/support/unit.h"

#define WRITES 40u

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
    struct fold_version claim, version;
} writes[WRITES];

static const struct write *newest_known(uint32_t n, uint32_t node)
{
    const struct write *newest = NULL;

    for (uint32_t i = 0; i < n; i++)
        if ((writes[i].known_to >> node & 1) != 0 &&
            (newest == NULL || writes[i].place > newest->place))
            newest = &writes[i];
    return newest;
}

/* `cut`: a node learns of a write with one chance in so many, and of all in the end. `ahead_ms`:
 * how far each node's clock is ahead. */
static void write_all(uint64_t cut, const uint64_t ahead_ms[3])
{
    for (uint32_t i = 0; i < WRITES; i++) {
        uint8_t bytes[512], payload = (uint8_t)i;
        uint32_t node = (uint32_t)fake_below(&seed, 3);
        const struct write *replaced = newest_known(i, node);
        uint64_t hlc = feed_hlc(1000 + i + ahead_ms[node], 0);
        const struct wire_feed_record record = {
            .space = text("kernel"),
            .author = text(authors[node]),
            .seq = i + 1,
            .hlc = hlc,
            .place = fold_place_after(replaced != NULL ? replaced->place : 0, hlc),
            .kind = text("Progress"),
            .key = text("a"),
            .prev = replaced != NULL ? replaced->id : (struct hash){{0}},
            .payload = span_of(&payload, 1),
        };
        struct span sent =
            span_of(bytes, wire_encode(WIRE_feed_record, &record, bytes, sizeof(bytes)));
        writes[i] = (struct write){.known_to = UINT64_C(1) << node,
                                   .hlc = hlc,
                                   .replaced = replaced,
                                   .id = merkle_leaf(sent)};
        ck_assert(fold_claim_of(&record, sent, &writes[i].claim));
        ck_assert(fold_version_of(&record, sent, &writes[i].version));
        writes[i].version.record = &writes[i];
        writes[i].place = writes[i].version.place;
        for (uint32_t j = 0; j <= i; j++)
            for (uint32_t k = 0; k < 3; k++)
                writes[j].known_to |= (uint64_t)(fake_below(&seed, cut) == 0) << k;
    }
}

/* Each conflict loses one value, and the winner is the value of the state. */
static uint32_t count_conflicts(void)
{
    struct fold_version claims[WRITES], versions[WRITES];
    uint32_t n_lost = 0;

    for (uint32_t i = 0; i < WRITES; i++) {
        claims[i] = writes[i].claim;
        versions[i] = writes[i].version;
    }
    fold_sort(claims, WRITES);
    const struct fold_conflict conflict = fold_conflict_of(claims, WRITES);
    ck_assert_uint_eq(fold_settle(versions, WRITES), 1);
    ck_assert(hash_eq(&claims[conflict.winner].id, &versions[0].id));
    for (uint32_t i = 0; i < WRITES; i++)
        n_lost += claims[i].is_lost;
    ck_assert_uint_eq(n_lost, conflict.n_conflicts);
    return conflict.n_conflicts;
}

static const uint64_t right[3] = {0, 0, 0};

static bool is_followed_by(const struct write *old, const struct write *later)
{
    while (later != NULL && later != old)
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
    for (uint64_t now_ms = 1000; now_ms < 1100 + WRITES; now_ms++) {
        struct fold_version versions[WRITES];
        uint32_t n = 0;
        for (uint32_t i = 0; i < WRITES; i++)
            if (feed_hlc_ms(writes[i].hlc) <= now_ms)
                versions[n++] = writes[i].version;
        if (n == 0)
            continue;
        ck_assert_uint_eq(fold_settle(versions, n), 1);
        const struct write *winner = versions[0].record;
        uint32_t n_later = 0;
        for (uint32_t i = 0; i < WRITES; i++)
            n_later += &writes[i] != winner && feed_hlc_ms(writes[i].hlc) <= now_ms &&
                       is_followed_by(winner, &writes[i]);
        ck_assert_uint_eq(n_later, 0);
    }
}
END_TEST

START_TEST(nobody_takes_the_last_place_for_ever)
{
    uint64_t hlc = feed_hlc(1000, 0);

    ck_assert_uint_eq(fold_place_after(hlc - 1, hlc), 0);
    ck_assert_uint_eq(fold_place_after(hlc, hlc), hlc + 1);
    ck_assert_uint_eq(fold_place_after(INT64_MAX, hlc), INT64_MAX);
    const struct fold_version first = {.place = INT64_MAX, .hlc = hlc};
    const struct fold_version second = {.place = INT64_MAX, .hlc = hlc + 1};
    ck_assert_int_lt(fold_age_cmp(&first, &second), 0);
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
    uint32_t n_conflicts;
} stories[] = {
    {"the side that began goes on", "Note", "abc", "--0", ".LW", 1},
    {"both begin alike", "Note", "ssab", "--01", "..LW", 1},
    {"a value comes back from the other side", "Note", "sas", "-0-", ".LW", 1},
    {"both say the same", "Note", "ss", "--", ".W", 0},
    {"who knows both goes on", "Note", "ssa", "--1", "..W", 0},
    {"a link is held", "Note", "xabc", "--12", "L.hW", 1},
    {"the last one is held", "Note", "abc", "--0", ".Wh", 1},
    {"a link has not arrived", "Note", "abc", "-01", ".?W", 0},
    {"a value for good", "once:x", "abab", "----", "WL..", 1},
};

static uint32_t tell(const struct story *story, struct fold_version *ret_claims)
{
    uint32_t n = 0;

    for (uint32_t i = 0; story->values[i] != 0; i++) {
        uint8_t bytes[512];
        struct wire_feed_record record = {
            .space = text("kernel"),
            .author = text("n1"),
            .hlc = feed_hlc(1000 + i, 0),
            .kind = text(story->kind),
            .key = text("a"),
            .payload = span_of(&story->values[i], 1),
        };
        if (story->replaced[i] != '-')
            record.prev = writes[story->replaced[i] - '0'].claim.id;
        size_t size = wire_encode(WIRE_feed_record, &record, bytes, sizeof(bytes));
        ck_assert(fold_claim_of(&record, span_of(bytes, size), &writes[i].claim));
        writes[i].claim.is_held = story->fates[i] == 'h';
        if (story->fates[i] != '?')
            ret_claims[n++] = writes[i].claim;
    }
    return n;
}

START_TEST(the_ends_of_branches_win_and_lose)
{
    const struct story *story = &stories[_i];
    struct fold_version claims[WRITES];
    uint32_t n = tell(story, claims);

    fold_sort(claims, n);
    const struct fold_conflict conflict = fold_conflict_of(claims, n);
    ck_assert_msg(conflict.n_conflicts == story->n_conflicts, "%s: the count", story->label);
    for (uint32_t i = 0; i < n; i++) {
        char fate = story->fates[feed_hlc_ms(claims[i].hlc) - 1000];
        ck_assert_msg((i == conflict.winner) == (fate == 'W'), "%s: the winner", story->label);
        ck_assert_msg(claims[i].is_lost == (fate == 'L'), "%s: what is lost", story->label);
    }
}
END_TEST

UNIT_MAIN("fold_writers", NULL, NULL, {
    tcase_add_loop_test(tc, what_was_replaced_never_comes_back, 0, 200);
    tcase_add_test(tc, nobody_takes_the_last_place_for_ever);
    tcase_add_loop_test(tc, who_knows_all_conflicts_with_nobody, 0, 20);
    tcase_add_loop_test(tc, each_lost_branch_is_one_conflict, 0, 200);
    tcase_add_loop_test(tc, the_ends_of_branches_win_and_lose, 0, N_ELEMENTS(stories));
})
