/* Adds amounts to a counter's sums, decides which repeat of a request counts, and takes amounts out
 * again for removals. */
#include "common/pure/observe/sum.h"

#include <stdckdint.h>

#include "common/pure/observe/merge_rows.h"
#include "common/pure/observe/register.h"

/* A sum's row, decoded. */
struct sum {
    struct wire_state_entry newest; /* the newest amount, with its author */
    struct wire_sum_state state;
};

static struct sum sum_of(const struct wire_state_entry *row)
{
    struct sum sum = {.newest = *row};

    (void)wire_decode_as(WIRE_sum_state, row->seen, &sum.state);
    sum.newest.actor = sum.state.actor;
    sum.newest.carrier = sum.state.carrier;
    return sum;
}

/* Returns the sum to which the amount belongs, or an empty one. */
static struct sum load(const struct merge *merge, const struct wire_state_entry *amount)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry row;

    entry_key_value(&key, amount);
    return merge_get(merge, &key, &row) ? sum_of(&row) : (struct sum){.newest = *amount};
}

static void save(struct merge *merge, struct sum *sum)
{
    struct wire_state_entry row = sum->newest;
    uint8_t state[192], value[16];
    struct writer writer = writer_of(value, sizeof(value));
    UNCLEARED struct entry_key key;

    sum->state.actor = row.actor;
    sum->state.carrier = row.carrier;
    row.seen = span_of(state, wire_encode(WIRE_sum_state, &sum->state, state, sizeof(state)));
    /* The visible total saturates at INT64_MAX. */
    row.total = sum->state.high != 0 ? INT64_MAX : entry_sum(sum->state.settled, sum->state.low);
    if (row.op == REPORT_SUBTRACT)
        writer_i64(&writer, -(int64_t)row.total);
    row.value = span_of(value, writer.size);
    if (row.op == REPORT_SUBTRACT || sum->state.shared_stamp != 0)
        row.actor = row.carrier = row.instance = span_of(nullptr, 0);
    entry_key_value(&key, &row);
    merge_store(merge, &key, &row);
}

/* `high` and `low` form a 128-bit number. ckd_add and ckd_sub return the carry and the borrow. */
static void raise_kept(struct wire_sum_state *state, uint64_t amount)
{
    state->high += ckd_add(&state->low, state->low, amount);
}

static void lower_kept(struct wire_sum_state *state, uint64_t amount)
{
    state->high -= ckd_sub(&state->low, state->low, amount);
}

void sum_change(struct merge *merge, const struct wire_state_entry *amount, enum sum_change change)
{
    struct sum sum = load(merge, amount);

    switch (change) {
    case SUM_REMOVED:
        lower_kept(&sum.state, amount->total);
        sum.newest.anchor = merge->anchor;
        break;
    case SUM_PROMOTED:
        raise_kept(&sum.state, amount->total);
        sum.newest.anchor = merge->anchor;
        break;
    case SUM_SETTLED:
        lower_kept(&sum.state, amount->total);
        sum.state.settled = entry_sum(sum.state.settled, amount->total);
        break;
    case SUM_UNSETTLED:
        /* Under rules 4, a repeat did not update the sum's stamp. */
        if (amount->stamp > sum.newest.stamp)
            sum.state.shared_stamp = sum.newest.stamp = sum.newest.place = amount->stamp;
        raise_kept(&sum.state, amount->total);
        sum.state.settled -= amount->total < sum.state.settled ? amount->total : sum.state.settled;
        break;
    }
    save(merge, &sum);
}

static bool have_one_author(const struct wire_state_entry *a, const struct wire_state_entry *b)
{
    return span_eq(a->actor, b->actor) && (a->actor.size > 0 || span_eq(a->carrier, b->carrier));
}

bool sum_is_counted(struct span key)
{
    struct wire_state_entry names;

    return key.size == entry_key_names(key, &names) + sizeof(struct hash);
}

void sum_skip_repeats(struct entry_key *key, uint64_t up_to)
{
    entry_key_number(key, up_to + 1);
}

/* The suffix sorts the repeats in the order of repeat_cmp: the earliest stamp first, then a
 * decrease before an increase, then the larger amount. */
void sum_repeat_key(struct entry_key *key, const struct wire_state_entry *repeat)
{
    entry_key_source(key, RANGE_KEPT, repeat);
    entry_key_number(key, repeat->stamp);
    entry_key_byte(key, repeat->op == REPORT_ADD);
    entry_key_number(key, ~repeat->total);
}

/* Returns a positive number if `a` counts in place of `b`. */
static int repeat_cmp(const struct wire_state_entry *a, const struct wire_state_entry *b)
{
    if (a->stamp != b->stamp)
        return u64_cmp(b->stamp, a->stamp);
    return a->op != b->op ? u64_cmp(a->op, b->op) : u64_cmp(a->total, b->total);
}

/* A repeat that loses still updates the sum's stamp and author, so that the result does not depend
 * on which version arrived first. */
void sum_add(struct merge *merge, const struct wire_state_entry *amount)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry counted;

    entry_key_source(&key, RANGE_KEPT, amount);
    const bool is_repeat = merge_get(merge, &key, &counted);
    const int order = is_repeat ? repeat_cmp(amount, &counted) : 1;
    const struct wire_state_entry *winner = order > 0 ? amount : &counted,
                                  *loser = order > 0 ? &counted : amount;
    /* Another copy of the counted amount changes nothing. */
    if (order == 0 && have_one_author(amount, &counted))
        return;
    if (order > 0 && is_repeat)
        sum_change(merge, &counted, SUM_REMOVED);
    if (loser->stamp > winner->stamp) {
        UNCLEARED struct entry_key runner_up;
        sum_repeat_key(&runner_up, loser);
        merge_store(merge, &runner_up, loser);
    }
    register_store(merge, &key, *winner, entry_newest_stamp(loser), is_repeat ? &counted : nullptr);
    struct sum sum = load(merge, amount);
    if (order > 0)
        raise_kept(&sum.state, amount->total);
    /* If this amount and the newest one have different authors, the older of the two is by "another
     * author", and may raise `shared_stamp`. */
    const bool is_newest = entry_age_cmp(amount, &sum.newest) > 0;
    const uint64_t older_stamp = is_newest ? sum.newest.stamp : amount->stamp;
    if (!have_one_author(amount, &sum.newest) && older_stamp > sum.state.shared_stamp)
        sum.state.shared_stamp = older_stamp;
    if (is_newest)
        sum.newest = *amount;
    sum.newest.anchor = merge->anchor;
    save(merge, &sum);
}

uint64_t sum_due_stamp(const struct wire_state_entry *row)
{
    const struct sum sum = sum_of(row);

    if (sum.state.settled != 0)
        return 0;
    return sum.state.shared_stamp != 0 ? sum.state.shared_stamp : row->stamp;
}

void sum_remove_settled(struct merge *merge, const struct wire_state_entry *row, uint64_t up_to)
{
    struct sum sum = sum_of(row);

    sum.state.settled = 0;
    if (sum.state.shared_stamp <= up_to)
        sum.state.shared_stamp = 0;
    sum.newest.anchor = merge->anchor;
    save(merge, &sum);
}

void sum_convert(struct merge *merge, const struct wire_state_entry *row)
{
    struct sum sum = {*row, {.settled = row->total, .shared_stamp = row->stamp}};

    save(merge, &sum);
}
