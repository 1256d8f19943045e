/*
 * merge_rig - a merge on merge_map.h, and an audit that derives all usage, files and sizes anew.
 */
#ifndef APM2_SUPPORT_MERGE_RIG_H
#define APM2_SUPPORT_MERGE_RIG_H

#include "common/pure/observe/claim.h"
#include "common/pure/observe/merge.h"
#include "common/pure/observe/merge_upkeep.h"
#include "common/pure/observe/witness.h"
#include "tests/support/merge_map.h"
#include "tests/support/unit.h"

static struct merge merge;
static struct rng slicing; /* changes no result */

static inline void map_walk(void *context, enum entry_range range, const struct entry_walk *walk)
{
    (void)context;
    for (uint32_t at = map_place(span_of(&(uint8_t){(uint8_t)range}, 1));
         at < map.n && map.rows[at]->key.data[0] == range;) {
        const struct map_row *row = map.rows[at];
        walk->prefetch(walk->context, row->key, &row->entry);
        walk->visit(walk->context, row->key, &row->entry);
        at = map_after(row->key);
    }
}

static inline enum entry_search map_search(void *context, struct span prefix, uint64_t stamp,
                                           struct entry_key *key)
{
    (void)context;
    if (rng_chance(&slicing, 100))
        return SEARCH_UNFINISHED;
    for (uint32_t at = map_place(prefix); at < map.n && span_begins_with(map.rows[at]->key, prefix);
         at++) {
        const struct map_row *row = map.rows[at];
        size_t sizes[3];
        for (size_t i = merge_prefixes(row->key, sizes); i-- > 0;) {
            MUST(sizes[i] <= row->key.size);
            if (sizes[i] != prefix.size || entry_key_cmp(row->key, entry_key_span(key)) <= 0 ||
                merge_due_stamp(merge.uses_rules_5, row->key, &row->entry) > stamp)
                continue;
            entry_key_set(key, row->key);
            return SEARCH_FOUND;
        }
    }
    return SEARCH_ENDED;
}

static inline void map_expect(void *context, struct span key)
{
    (void)context, (void)key;
}

static inline void rig_begin(bool uses_rules_5)
{
    static uint8_t marks[4 * sizeof(uint64_t)];

    for (size_t i = 0; i < 4; i++)
        u64_list_set(marks, i, hash64_of(text(draw_nodes[i])));
    map_clear();
    merge = (struct merge){
        .map = {nullptr, map_get, map_put, map_walk, map_search, map_expect, map_expect},
        .now_ms = DRAW_BEGIN_MS,
        .due_ms = UINT64_MAX,
        .validators = {span_of(marks, sizeof(marks)), span_of(marks, sizeof(marks))}};
    if (uses_rules_5)
        merge_convert(&merge);
}

struct job {
    struct encoded encoded;
    struct carried carried;
    struct merge_progress progress;
};

/* With an origin, the record has a claim. Its accounts are 1, and 10 plus the origin. */
static inline void job_begin(struct job *job, const struct drawn *drawn, uint32_t origin)
{
    struct encoded *out = &job->encoded;
    uint8_t accounts[16], bytes[CLAIM_BYTES_MAX];

    job->progress = (struct merge_progress){.index = 0};
    encode_drawn(drawn, out);
    u64_list_set(accounts, 0, 1);
    u64_list_set(accounts, 1, 10 + origin);
    const struct span claim =
        claim_encode(&(struct wire_author_claim){key_numbered(drawn->key), key_numbered(origin),
                                                 span_of(accounts, 16)},
                     bytes);
    const struct wire_attested_report attested = {.claims = {.n = 1, .items = &claim},
                                                  .report = drawn->n > 0 ? out->report : text("")};
    if (origin != 0)
        out->record.payload.size =
            wire_encode(WIRE_attested_report, &attested, out->payload, sizeof(out->payload));
    MUST(drawn->is_record || carried_decode(&out->record, &job->carried));
}

static inline bool job_step(struct job *job, int64_t budget)
{
    const struct encoded *in = &job->encoded;

    merge.budget = budget;
    return feed_is_report(in->record.kind)
               ? merge_report(&merge, &in->record, &job->carried, &job->progress)
               : merge_record(&merge, &in->record, &in->id, true);
}

static inline void rig_merge(const struct drawn *drawn, uint32_t origin)
{
    static struct job job;

    job_begin(&job, drawn, origin);
    for (uint32_t n = 0; !job_step(&job, 1 + rng_below(&slicing, 6)); n++)
        MUST(n < 100000);
}

static inline void rig_release(void)
{
    struct entry_key at = {.size = 0};
    uint32_t n = 0;

    do {
        merge.budget = 1 + rng_below(&slicing, 3);
        MUST(n++ < 100000);
    } while (!merge_release_waiting(&merge, &at));
}

static inline void rig_show_own(void)
{
    struct entry_key at = {.size = 0};
    uint32_t n = 0;

    do {
        merge.budget = 1;
        MUST(n++ < 100000);
    } while (!pending_show_own(&merge, &at));
}

/* Of both namespaces. */
static inline void rig_set_joint(bool is_joint)
{
    struct space_set joint = {.size = 0};

    for (size_t i = 0; is_joint && i < 2; i++)
        space_set_add(&joint, text(draw_spaces[i]));
    merge_switch_joint(&merge, &joint);
}

static inline struct wire_state_entry row_at(const struct entry_key *key)
{
    struct wire_state_entry row = {.op = 0};

    (void)map_get(nullptr, entry_key_span(key), &row);
    return row;
}

static inline uint32_t count_rows(enum entry_range range)
{
    return map_place(span_of(&(uint8_t){(uint8_t)(range + 1)}, 1)) -
           map_place(span_of(&(uint8_t){(uint8_t)range}, 1));
}

/* ---- the audit ---- */

static uint64_t derived[N_ELEMENTS(map.rows)][2];

static inline void derive(const struct entry_key *key, uint64_t total, uint64_t count)
{
    const uint32_t at = map_place(entry_key_span(key));

    if (total + count != 0 && !map_has(at, entry_key_span(key)))
        ck_abort_msg("a row of the range %c is missing", key->bytes[0]);
    derived[at][0] += total;
    derived[at][1] += count;
}

static inline void derive_quota(const struct wire_state_entry *entry, struct span actor,
                                uint8_t range)
{
    const uint64_t mark = entry->place >> 63 != 0 ? entry->place : 0;
    const uint64_t room = 400 + entry->id.size + entry->value.size + entry->file_size;
    const uint64_t quota = range == RANGE_VALUE || (range == RANGE_KEPT && mark != 0) ? room : 0;
    struct wire_author_claim claim = {.accounts.size = 0};
    struct entry_key key;

    if (mark != 0) {
        entry_key_numbered(&key, RANGE_CLAIM, entry->space, mark);
        derive(&key, quota, room - quota);
        MUST(claim_decode(row_at(&key).value, &claim));
        actor = span_of(claim.key.b, sizeof(claim.key.b));
        key.bytes[0] = RANGE_UNCONFIRMED;
        claim.accounts.size = row_at(&key).value.size > 0 ? 0 : claim.accounts.size;
    }
    for (size_t i = 0; i < claim.accounts.size / 8; i++) {
        entry_key_numbered(&key, RANGE_ACCOUNT, entry->space, u64_list_get(claim.accounts, i));
        derive(&key, quota, room - quota);
    }
    entry_key_usage(&key, entry->space, actor);
    derive(&key, claim.accounts.size == 0 ? quota : 0, 0);
}

static inline void derive_from(const struct map_row *row)
{
    const struct wire_state_entry *entry = &row->entry;
    struct wire_sum_state payer = {.actor = entry->actor, .carrier = entry->carrier};
    const uint8_t range = row->key.data[0];
    struct entry_key key;

    MUST(entry->carrier.size > 0 || wire_decode_as(WIRE_sum_state, entry->seen, &payer) == WIRE_OK);
    entry_key_usage(&key, payer.carrier, text(""));
    derive(&key, entry_charged_bytes(entry), range == RANGE_LATE);
    entry_key_usage(&key, entry->space, payer.actor);
    if (payer.actor.size > 0) {
        derive(&key, 0, range == RANGE_LATE);
        derive_quota(entry, payer.actor, range);
    }
    entry_key_start(&key, RANGE_FILE);
    entry_key_add(&key, entry->file);
    derive(&key, 0, entry->file.size > 0);
    MUST(row_at(&key).value.size == entry->file_size);
    entry_key_object(&key, RANGE_SIZE, entry);
    if (merge.uses_rules_5 && merge.anchor != 0 && range == RANGE_VALUE &&
        entry_key_part(row->key) != PART_UNUSABLE)
        derive(&key, 0, entry->kind.data[0] == 's' || entry->kind.data[0] == 'c');
}

static inline void rig_audit(void)
{
    memset(derived, 0, (map.n + 1) * sizeof(derived[0]));
    MUST(count_rows(RANGE_SURVIVOR) == 0 && merge.unfinished == nullptr);
    for (uint32_t i = 0; i < map.n; i++)
        if (strchr("abcdhltvw", map.rows[i]->key.data[0]) != nullptr)
            derive_from(map.rows[i]);
    for (uint32_t i = 0; i < map.n; i++) {
        const struct map_row *row = map.rows[i];
        if (strchr(merge.anchor != 0 ? "cfnqu" : "cfqu", row->key.data[0]) == nullptr)
            continue;
        MUST(row->entry.total == derived[i][0] && row->entry.count == derived[i][1]);
        MUST(row->key.data[0] == RANGE_CLAIM || derived[i][0] + derived[i][1] > 0);
    }
}

#endif
