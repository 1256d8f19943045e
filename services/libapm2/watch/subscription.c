#include "services/libapm2/watch/subscription.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/libapm2/watch/channel.h"
#include "services/libapm2/watch/watch_shared.h"

/* Before each unread item. */
struct item_head {
    struct stream_cursor cursor;
    size_t size;
    struct large_item *large; /* nullptr: the bytes follow */
};

/* What is read is removed from the front only when that is half of the limit. */
#define BUFFER_BYTES_MAX (2u * SUBSCRIPTION_BYTES_MAX + LARGE_ITEM_BYTES_MIN)
constexpr unsigned BUFFER_KEPT_BYTES = 1024;

static struct engine_watches *shared(const struct subscription *subscription)
{
    return watches_of(subscription->owner->engine);
}

static size_t unread_bytes(const struct subscription *subscription)
{
    return subscription->unread.size - subscription->read_bytes + subscription->large_bytes;
}

static struct item_head first_head(const struct subscription *subscription)
{
    struct item_head head;

    memcpy(&head, subscription->unread.data + subscription->read_bytes, sizeof(head));
    return head;
}

/* A small item's bytes then end at `read_bytes`. */
static struct item_head pop(struct subscription *subscription)
{
    const struct item_head head = first_head(subscription);

    subscription->read_bytes += sizeof(head);
    if (head.large != nullptr)
        subscription->large_bytes -= head.size;
    else
        subscription->read_bytes += head.size;
    shared(subscription)->unread_bytes -= sizeof(head) + head.size;
    return head;
}

static void drop_unread(struct subscription *subscription)
{
    while (subscription_has_unread(subscription))
        large_item_release(pop(subscription).large);
    subscription->read_bytes = 0;
    buf_clear(&subscription->unread);
    if (subscription->unread.capacity <= BUFFER_KEPT_BYTES)
        return;
    buf_release(&subscription->unread);
    buf_init(&subscription->unread, BUFFER_BYTES_MAX);
}

struct subscription *subscription_new(struct task *owner, const struct subscription_plan *plan)
{
    struct subscription *subscription = mem_new(1, sizeof(*subscription));

    subscription->owner = owner;
    subscription->plan = *plan;
    subscription->cursor = plan->from;
    subscription->heard_ms = io_now_ms();
    buf_init(&subscription->unread, BUFFER_BYTES_MAX);
    channel_join(subscription);
    return subscription;
}

void subscription_free(struct subscription **subscription)
{
    struct subscription *self = *subscription;
    if (self == nullptr)
        return;

    channel_leave(self);
    drop_unread(self);
    buf_release(&self->unread);
    free(self);
    *subscription = nullptr;
}

/* ---- the reader's side ---- */

bool subscription_has_unread(const struct subscription *subscription)
{
    return unread_bytes(subscription) > 0;
}

bool subscription_has_failed(const struct subscription *subscription)
{
    return subscription->error.error[0] != 0;
}

static bool has_reached_end(const struct subscription *subscription)
{
    return subscription->has_begun && subscription->cursor.next >= subscription->plan.end;
}

bool subscription_is_complete(const struct subscription *subscription)
{
    return has_reached_end(subscription) && !subscription_has_unread(subscription) &&
           !subscription_has_failed(subscription);
}

struct stream_cursor subscription_cursor(const struct subscription *subscription)
{
    return subscription_has_unread(subscription) ? subscription->read : subscription->cursor;
}

uint64_t subscription_revision(const struct subscription *subscription)
{
    return max_u64(subscription->cursor.offset, subscription->next_offset) +
           subscription->cursor.next;
}

static bool has_room(const struct subscription *subscription, size_t bytes_max)
{
    return !subscription_has_unread(subscription) ||
           (unread_bytes(subscription) < bytes_max &&
            shared(subscription)->unread_bytes < SUBSCRIPTIONS_BYTES_MAX);
}

bool subscription_next_is_large(const struct subscription *subscription)
{
    return subscription_has_unread(subscription) && first_head(subscription).large != nullptr;
}

void taken_item_release(const struct taken_item *item)
{
    if (item->large != nullptr)
        large_item_release(item->large);
    else
        free(item->bytes);
}

bool subscription_take(struct subscription *subscription, struct taken_item *ret_item)
{
    if (!subscription_has_unread(subscription))
        return false;
    const struct item_head head = pop(subscription);
    const uint8_t *end = subscription->unread.data + subscription->read_bytes;
    uint8_t *bytes = head.large != nullptr
                         ? head.large->bytes
                         : memcpy(mem_new(1, head.size), end - head.size, head.size);
    *ret_item = (struct taken_item){head.large, bytes, head.size, head.cursor};
    subscription->read = head.cursor;
    if (!subscription_has_unread(subscription)) {
        subscription->behind_ms = 0; /* whatever is missing now, the reader is not the cause */
        drop_unread(subscription);
    }
    if (subscription->channel == nullptr && !subscription_has_failed(subscription) &&
        !has_reached_end(subscription) && has_room(subscription, SUBSCRIPTION_BYTES_MAX / 4))
        channel_join(subscription);
    return true;
}

void subscription_fail(struct subscription *subscription, const struct apm2_error_detail *why,
                       bool keeps_unread)
{
    if (!keeps_unread) {
        subscription->cursor = subscription_cursor(subscription);
        drop_unread(subscription);
    }
    subscription->error = *why;
    channel_leave(subscription);
    task_soon(subscription->owner);
}

void subscription_check_lag(struct subscription *subscription, uint64_t now_ms)
{
    uint64_t until_ms = after_ms(subscription->behind_ms, subscription->plan.lag_max_ms);
    struct apm2_error_detail why;

    if (subscription->behind_ms == 0 || subscription_has_failed(subscription))
        return;
    if (now_ms < until_ms) {
        task_at(subscription->owner, until_ms);
        return;
    }
    (void)apm2_fail(&why, APM_ERR_FELL_BEHIND,
                    "the items come faster than they are read; go on from the cursor");
    subscription_fail(subscription, &why, false);
}

/* ---- the channel's side ---- */

static struct span name_of(const struct subscription *subscription)
{
    return span_of(subscription->plan.name, strlen(subscription->plan.name));
}

uint32_t subscription_n_keys(const struct subscription *subscription)
{
    const struct subscription_plan *plan = &subscription->plan;

    if (plan->n_prefixes > 0)
        return plan->n_prefixes;
    return plan->name[0] != 0 ? 1 : event_set_count(&plan->types);
}

void subscription_add_keys(const struct subscription *subscription, struct stream_filter *filter)
{
    const struct subscription_plan *plan = &subscription->plan;
    const struct span name = name_of(subscription);

    for (uint32_t i = 0; i < plan->n_prefixes; i++)
        stream_filter_add_prefix(filter, span_of_text(plan->prefixes[i]));
    if (plan->n_prefixes > 0)
        return;
    if (name.size > 0 && plan->is_prefix)
        stream_filter_add_prefix(filter, name);
    else if (name.size > 0)
        stream_filter_add(filter, stream_key_of_resource(name));
    for (enum event_type type = 0; name.size == 0 && type <= EVENT_NONE; type++)
        if (event_set_has(&plan->types, type))
            stream_filter_add(filter, stream_key_of_type(type));
}

bool subscription_plan_covers(const struct subscription_plan *plan, struct span name)
{
    const struct span wanted = span_of(plan->name, strlen(plan->name));

    for (uint32_t i = 0; i < plan->n_prefixes; i++)
        if (span_begins_with(name, span_of_text(plan->prefixes[i])))
            return true;
    if (plan->is_prefix && name.size > wanted.size)
        name.size = wanted.size;
    return plan->n_prefixes == 0 && (wanted.size == 0 || span_eq(wanted, name));
}

uint64_t subscription_step_key(struct span name)
{
    const struct hash hash = hash_bytes(name);
    uint64_t key;

    memcpy(&key, hash.b, sizeof(key));
    return key;
}

static bool has_type(const struct subscription_plan *plan, const struct stream_item *item)
{
    if (event_set_count(&plan->types) == 0)
        return true;
    if (item->topic.type != EVENT_NONE)
        return event_set_has(&plan->types, item->topic.type);
    const uint64_t key = plan->n_steps > 0 ? subscription_step_key(item->type_name) : 0;
    for (uint32_t i = 0; i < plan->n_steps; i++)
        if (plan->steps[i] == key)
            return true;
    return false;
}

bool subscription_wants(const struct subscription *subscription, const struct stream_item *item)
{
    const struct subscription_plan *plan = &subscription->plan;

    if (plan->kind != STREAM_OBJECTS)
        return has_type(plan, item) &&
               (subscription_plan_covers(plan, item->topic.resource) ||
                stream_topic_has_object(&item->topic, name_of(subscription), plan->is_prefix));
    for (uint32_t i = 0; i < item->changes.n; i++)
        if (subscription_plan_covers(plan, item->changes.list[i].fact.name))
            return true;
    return false;
}

static void move_to(struct subscription *subscription, uint64_t next, const struct eras *eras)
{
    subscription->cursor.next = next;
    subscription->cursor.offset = next > 0 ? eras_offset_of(eras, next - 1) : 0;
}

static void fail_as_cut(struct subscription *subscription)
{
    struct apm2_error_detail why;

    (void)apm2_fail(&why, APM_ERR_HISTORY_CUT,
                    "a restore or a recovery has cut records that this reader has passed; discard "
                    "what it has concluded from them, and begin anew");
    subscription_fail(subscription, &why, false);
}

static void fail_as_ambiguous(struct subscription *subscription, uint64_t of_token)
{
    struct apm2_error_detail why;
    char text[sizeof(why.text)];

    (void)snprintf(text, sizeof(text), ERAS_AMBIGUOUS_TEXT,
                   (unsigned long long)subscription->plan.from.next, (unsigned long long)of_token);
    (void)apm2_fail(&why, APM_ERR_BAD_INPUT, text);
    subscription_fail(subscription, &why, false);
}

/* Whether the token that a user has given is also the number of a record, or of the next one. A
 * watch of leases always takes it for a token, which is the earlier place. */
static bool is_ambiguous(const struct subscription *subscription)
{
    return subscription->plan.kind == STREAM_RECORDS &&
           subscription->plan.start == START_AT_NUMBER && !subscription->has_begun &&
           subscription->plan.from.next <= subscription->n_records;
}

static bool starts_at_token(const struct subscription *subscription, const struct eras *eras)
{
    const struct subscription_plan *plan = &subscription->plan;
    const uint64_t number = plan->from.next;

    if (plan->start == START_AT_CURSOR)
        return plan->from.offset == 0 && eras_cursor_has_token(eras, number);
    if (plan->start != START_AT_NUMBER || subscription->has_begun)
        return plan->start == START_AT_TOKEN;
    const struct era rest = eras_find_token(eras, number);
    return number >= ERAS_FAR || (rest.offset > 0 && rest.offset + rest.first_seq == number);
}

bool subscription_assumes_era(const struct subscription *subscription)
{
    return subscription->is_era_assumed && subscription->cursor.next == subscription->first;
}

bool subscription_judge(struct subscription *subscription, const struct eras *eras)
{
    struct stream_cursor *cursor = &subscription->cursor;
    bool has_era = subscription->has_begun || subscription->plan.start == START_AT_CURSOR;
    /* A token that is still ahead may belong to an era that the stream learns only now. */
    const bool is_at_start = !subscription->has_begun || cursor->next == subscription->first;
    const uint64_t newest_offset = eras->list[eras->n - 1].offset;

    /* It has moved to a stream that has yet to hear of a leap, and would misread its token. */
    if (newest_offset < subscription->newest_offset)
        return false;
    subscription->newest_offset = newest_offset;
    if (is_at_start && starts_at_token(subscription, eras)) {
        const struct era rest = eras_find_token(eras, subscription->plan.from.next);
        if (is_ambiguous(subscription)) {
            fail_as_ambiguous(subscription, rest.first_seq);
            return false;
        }
        cursor->offset = rest.offset;
        cursor->next = subscription->first = rest.first_seq;
        has_era = true;
    }
    /* A leap may lie between the stream's records and the present. A cursor would then name the
     * wrong era, and a token would stand for the wrong record. */
    subscription->awaits_start = subscription->plan.is_from_now && !subscription->has_begun &&
                                 cursor->next > subscription->n_in_eras;
    if (subscription->awaits_start) {
        task_soon(subscription->owner);
        return false;
    }
    /* Any other start may lie in the future, so it cannot wait. A leap before it cuts nothing that
     * this reader has passed. */
    if (!subscription->has_begun && subscription->plan.start != START_AT_CURSOR)
        subscription->is_era_assumed = cursor->next > subscription->n_in_eras;
    else if (subscription_assumes_era(subscription) &&
             eras_offset_of(eras, cursor->next) < ERAS_FAR)
        has_era = false;
    enum era_verdict verdict = has_era ? eras_judge(eras, cursor->offset, cursor->next) : ERA_KEPT;
    if (verdict == ERA_CUT)
        fail_as_cut(subscription);
    /* The keys of validators that have left could confirm anything. */
    if (verdict != ERA_KEPT ||
        (!subscription->has_begun && cursor->epoch > subscription->owner->engine->cluster->epoch))
        return false;
    move_to(subscription, cursor->next, eras);
    if (!subscription->has_begun) {
        subscription->has_begun = true;
        subscription->first = cursor->next;
        task_soon(subscription->owner);
    }
    return true;
}

static void append(struct subscription *subscription, struct span item,
                   const struct stream_cursor *cursor, struct large_item *large)
{
    const struct item_head head = {*cursor, item.size, large};

    if (subscription->read_bytes >= SUBSCRIPTION_BYTES_MAX / 2) {
        buf_consume(&subscription->unread, subscription->read_bytes);
        subscription->read_bytes = 0;
    }
    MUST(buf_append(&subscription->unread, &head, sizeof(head)));
    if (large != nullptr)
        subscription->large_bytes += item.size;
    else
        MUST(buf_append_span(&subscription->unread, item));
    shared(subscription)->unread_bytes += sizeof(head) + head.size;
}

static void fail_as_full(struct subscription *subscription)
{
    struct apm2_error_detail why;

    (void)apm2_fail(&why, APM_ERR_FELL_BEHIND,
                    "this key's watches have too many large items unread; read them, and go on "
                    "from the cursor");
    subscription_fail(subscription, &why, true);
}

void subscription_put(struct subscription *subscription, struct span item,
                      const struct stream_cursor *cursor, struct large_item **large)
{
    if (item.size >= LARGE_ITEM_BYTES_MIN) {
        *large = large_item_hold(shared(subscription), item, *large);
        if (*large == nullptr) {
            fail_as_full(subscription);
            return;
        }
    }
    if (!subscription_has_unread(subscription)) {
        subscription->read = subscription->cursor;
        task_soon(subscription->owner);
    }
    append(subscription, item, cursor, *large);
    subscription->cursor = *cursor;
    if (has_room(subscription, SUBSCRIPTION_BYTES_MAX))
        return;
    channel_leave(subscription);
    if (subscription->was_at_tip && subscription->behind_ms == 0) {
        subscription->behind_ms = io_now_ms();
        task_soon(subscription->owner);
    }
}

void subscription_advance(struct subscription *subscription, uint64_t next, const struct eras *eras)
{
    if (next > subscription->plan.end)
        next = subscription->plan.end;
    if (next > subscription->cursor.next)
        move_to(subscription, next, eras);
    subscription->next_offset = eras_offset_of(eras, subscription->cursor.next);
    if (subscription->hurry_revision != 0 &&
        subscription_revision(subscription) >= subscription->hurry_revision) {
        subscription->hurry_revision = 0;
        task_soon(subscription->owner);
    }
    if (!has_reached_end(subscription))
        return;
    channel_leave(subscription);
    task_soon(subscription->owner);
}
