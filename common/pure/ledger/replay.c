#include "common/pure/ledger/replay.h"

#include "common/pure/base/must.h"
#include "common/pure/event/event.h"
#include "common/pure/wire/wire_quick.h"

static struct span kernel_span(void)
{
    return span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1);
}

bool ledger_start(struct ledger *ledger, const struct span *spaces, uint32_t n_spaces)
{
    ledger_init(ledger);
    bool fits = ledger_head_of(ledger, kernel_span()) != nullptr;
    for (uint32_t i = 0; i < n_spaces && fits; i++)
        fits = ledger_head_of(ledger, spaces[i]) != nullptr;
    return fits;
}

/* `n_before` is by the heads' places, which a new one moves. */
static struct ledger_head *head_of(struct ledger *ledger, uint64_t height, struct span space,
                                   uint64_t *n_before)
{
    uint32_t n = ledger->n;
    struct ledger_head *head = ledger_head_of(ledger, space);

    MUST(head != nullptr);
    if (ledger->n > n) {
        size_t at = (size_t)(head - ledger->heads);
        memmove(&n_before[at + 1], &n_before[at], (n - at) * sizeof(n_before[0]));
        n_before[at] = 0;
        head->made_at = height;
    }
    return head;
}

/* The subject stands first in a record. */
static void fill_in_subjects(struct replay *replay)
{
    UNCLEARED struct hash subjects[LEDGER_LEAF_RECORDS];

    ledger_derived_subjects(replay->derived, replay->n_derived, subjects);
    for (uint32_t i = 0; i < replay->n_derived; i++)
        memcpy(&replay->leaf[replay->derived_at[i] * LEDGER_RECORD_BYTES], &subjects[i],
               sizeof(subjects[i]));
    replay->n_derived = 0;
}

static void end_leaf(struct replay *replay)
{
    fill_in_subjects(replay);
    if (replay->n_in_leaf > 0)
        ledger_append(replay->head, replay->records.block->height,
                      span_of(replay->leaf, replay->n_in_leaf * LEDGER_RECORD_BYTES));
    replay->n_in_leaf = 0;
}

static bool goes_on(const struct replay *replay, struct span space)
{
    /* A name has no zero byte, and the head has room for any name and one more. */
    return replay->n_in_leaf > 0 && replay->n_in_leaf < LEDGER_LEAF_RECORDS &&
           replay->head->space[space.size] == 0 &&
           quick_eq(space, span_of(replay->head->space, space.size));
}

static void append(struct replay *replay, const struct record *record)
{
    struct ledger_record entry = {
        .index = record->index, .position = record->position, .code = record->code};

    if (!goes_on(replay, record->space)) {
        end_leaf(replay);
        replay->head =
            head_of(replay->ledger, replay->records.block->height, record->space, replay->n_before);
    }
    if (record->bundle != nullptr) {
        entry.subject = record->bundle->id;
    } else {
        replay->derived[replay->n_derived] = record->event;
        replay->derived_at[replay->n_derived++] = (uint8_t)replay->n_in_leaf;
    }
    ledger_record_encode(&entry, &replay->leaf[replay->n_in_leaf++ * LEDGER_RECORD_BYTES]);
}

/* The namespaces that grew since `n_before`. */
static void collect(const struct ledger *ledger, const uint64_t *n_before,
                    struct ledger_segments *ret_segments)
{
    ret_segments->n = 0;
    for (uint32_t i = 0; i < ledger->n; i++) {
        const struct ledger_head *head = &ledger->heads[i];
        if (head->n_records == n_before[i])
            continue;
        ret_segments->list[ret_segments->n++] = (struct ledger_segment){
            .head = head,
            .first_seq = n_before[i],
            .n_records = (uint32_t)(head->n_records - n_before[i]),
            .tree_root = merkle_frontier_root(&head->tree),
        };
    }
}

enum records_verdict replay_begin(struct replay *replay, struct ledger *ledger,
                                  const struct ledger_block *block, struct span outcomes)
{
    enum records_verdict verdict = records_begin(&replay->records, ledger, block, outcomes);
    if (verdict != RECORDS_OK)
        return verdict;

    MUST(ledger_find(ledger, kernel_span()) != nullptr);
    replay->ledger = ledger;
    replay->n_in_leaf = replay->n_derived = 0;
    memset(replay->n_before, 0, sizeof(replay->n_before));
    for (uint32_t i = 0; i < ledger->n; i++)
        replay->n_before[i] = ledger->heads[i].n_records;
    return RECORDS_OK;
}

bool replay_go_on(struct replay *replay, uint32_t n_records)
{
    struct record record;

    for (; n_records > 0; n_records--) {
        if (!records_next(&replay->records, &record)) {
            end_leaf(replay);
            return false;
        }
        append(replay, &record);
    }
    return true;
}

void replay_end(const struct replay *replay, struct ledger_segments *ret_segments)
{
    collect(replay->ledger, replay->n_before, ret_segments);
}

enum records_verdict ledger_replay(struct ledger *ledger, const struct ledger_block *block,
                                   struct span outcomes, struct ledger_segments *ret_segments)
{
    struct replay replay;

    enum records_verdict verdict = replay_begin(&replay, ledger, block, outcomes);
    if (verdict != RECORDS_OK)
        return verdict;
    while (replay_go_on(&replay, UINT32_MAX))
        continue;
    replay_end(&replay, ret_segments);
    return RECORDS_OK;
}
