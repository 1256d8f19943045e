/* Under the rules 4 the merge gives the bytes of version 0.3.0, and its conversion keeps values. */
#include "tests/support/merge_rig.h"

/* Three anchors of drawn records. */
static void play(uint64_t seed, struct hash *digest)
{
    struct rng rng = {seed};

    rig_begin(false);
    for (merge.anchor = 1; merge.anchor <= 3; merge.anchor++) {
        const uint64_t from_ms = DRAW_BEGIN_MS + merge.anchor * 3 * DRAW_STEP_MS;
        merge.now_ms = from_ms + 5 * DRAW_STEP_MS;
        rig_release();
        for (uint32_t i = 0; i < 12; i++) {
            struct drawn drawn = draw_record(&rng, from_ms, seed % 4);
            do {
                rig_merge(&drawn, 0);
                drawn.node = rng_below(&rng, 5);
            } while (rng_chance(&rng, 600));
        }
        const uint64_t horizon_ms = from_ms + (uint64_t)DRAW_STEP_MS * rng_below(&rng, 6);
        merge_expire(&merge, horizon_ms);
        merge.horizon_ms = horizon_ms > merge.horizon_ms ? horizon_ms : merge.horizon_ms;
        merge.node_horizon_ms = rng_chance(&rng, 500) ? merge.horizon_ms : merge.node_horizon_ms;
        map_digest(digest);
    }
}

/* The digest is that of `play` with common/pure/observe of version 0.3.0. */
START_TEST(anchors_have_the_released_bytes)
{
    struct hash digest = {{0}};

    for (uint64_t seed = 1; seed <= 1000; seed++)
        play(seed, &digest);
    const struct hash_text found = hash_to_text(&digest);
    ck_assert_str_eq(found.text,
                     "18e188006c22fe09146a31563e5c28b42faefa07b7b05c9df4dd9634e1b07ccb");
}
END_TEST

/* Of the rows that proofs show. */
static struct hash digest_of_values(void)
{
    struct hash digest = {{0}};
    struct entry_key own;

    for (uint32_t i = 0; i < map.n; i++) {
        const struct wire_state_entry *entry = &map.rows[i]->entry;
        entry_key_value(&own, entry);
        if (!span_eq(map.rows[i]->key, entry_key_span(&own)))
            continue;
        entry_key_number(&own, entry->total);
        entry_key_add(&own, entry->op == REPORT_ADD ? text("") : entry->value);
        digest = entry_leaf(entry_key_span(&own), hash_span(&digest));
    }
    return digest;
}

static void remove_all(uint64_t stamp)
{
    for (uint32_t i = 0; i < 4; i++)
        rig_merge(&(struct drawn){.space = i / 2,
                                  .node = i % 2,
                                  .key = 1,
                                  .writer = 1,
                                  .stamp = stamp,
                                  .n = 2,
                                  .items = {{.op = REPORT_REMOVE, .id = "a"},
                                            {.op = REPORT_REMOVE, .id = "ab"}}},
                  0);
}

/* A removal must also uncover the same totals and members, and leave the same sums. */
START_TEST(the_conversion_keeps_all_values)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct hash before[2], after[2], ignored = {{0}};
        for (uint32_t converts = 0; converts < 2; converts++) {
            play(seed, &ignored);
            if (converts)
                merge_convert(&merge);
            MUST(merge_is_converted(&merge) == converts);
            before[converts] = digest_of_values();
            rig_audit();
            remove_all(feed_hlc(merge.now_ms + DRAW_STEP_MS, 0));
            after[converts] = digest_of_values();
            rig_audit();
        }
        ck_assert_msg(hash_eq(&before[0], &before[1]), "seed %u", (unsigned)seed);
        /* The rules 4 have no fixed order among the losers of once:, the fourth kind. */
        ck_assert_msg(seed % 4 == 3 || hash_eq(&after[0], &after[1]), "seed %u, after",
                      (unsigned)seed);
    }
}
END_TEST

START_TEST(records_of_the_rules_5_are_ignored)
{
    struct drawn drawn = {.key = 1,
                          .writer = 1,
                          .stamp = 1,
                          .n = 1,
                          .items = {{REPORT_ADD, "a", "counter:c", 1, false}}};

    rig_begin(false);
    rig_merge(&drawn, 1);
    drawn.items[0].op = REPORT_SUBTRACT;
    rig_merge(&drawn, 0);
    ck_assert_uint_eq(map.n, 0);
}
END_TEST

UNIT_MAIN("merge_rules_4", nullptr, map_clear, {
    tcase_add_test(tc, anchors_have_the_released_bytes);
    tcase_add_test(tc, the_conversion_keeps_all_values);
    tcase_add_test(tc, records_of_the_rules_5_are_ignored);
})
