#include "services/libapm2/watch/channel.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/watch/stream.h"
#include "services/libapm2/watch/watch_shared.h"

/* So many records are probably still in the nodes' memory. */
constexpr unsigned NEAR_RECORDS = 10000;
/* Of one namespace and kind. Further readers of old records share these, however far apart. */
constexpr unsigned BEHIND_MAX = 8;

struct channel {
    struct task task;
    struct list_link link;
    char space[ID_BYTES_MAX + 1];
    enum stream_kind kind;
    struct stream *stream;

    struct list subscriptions;
    uint32_t n_keys;
    uint64_t next; /* no subscription is before it */
    bool is_apart; /* no second subscription joins it */
    bool needs_aim;
    bool is_stepping; /* it must not be freed now */
};

static void step(struct task *task, uint64_t now_ms);

static struct subscription *subscription_of(struct list_link *link)
{
    return OWNER_OF(link, struct subscription, link);
}

static struct subscription *first_of(const struct channel *channel)
{
    return subscription_of(channel->subscriptions.first);
}

static struct subscription *after(const struct subscription *subscription)
{
    return subscription_of(subscription->link.next);
}

/* ---- joining and leaving ---- */

static struct channel *new_channel(const struct subscription *subscription)
{
    struct engine *engine = subscription->owner->engine;
    struct channel *channel = mem_new(1, sizeof(*channel));

    channel->task = (struct task){.engine = engine, .step = step};
    memcpy(channel->space, subscription->plan.space, sizeof(channel->space));
    channel->kind = subscription->plan.kind;
    channel->is_apart = subscription->plan.is_apart;
    channel->stream = stream_new(&channel->task, channel->space, channel->kind);
    channel->next = UINT64_MAX;
    list_append(&watches_of(engine)->channels, &channel->link);
    return channel;
}

static void free_if_unused(struct channel *channel)
{
    if (first_of(channel) != nullptr || channel->is_stepping)
        return;
    stream_free(&channel->stream);
    task_cancel(&channel->task);
    list_remove(&channel->link);
    free(channel);
}

/* Where reads are limited by prefix, all names of a stream have to lie below one capability's. */
static bool may_share(const struct channel *channel, const struct subscription *subscription)
{
    const struct subscription *first = first_of(channel);

    if (first == nullptr || !(first->shares_folder || subscription->shares_folder ||
                              stream_tells_prefix(channel->stream)))
        return true;
    return strncmp(first->plan.name, subscription->plan.name, strcspn(first->plan.name, "/") + 1) ==
           0;
}

/* For `n_keys` more, of this subscription or of others like it. */
static bool has_room(const struct channel *channel, const struct subscription *subscription,
                     uint32_t n_keys)
{
    return !channel->is_apart && channel->kind == subscription->plan.kind &&
           channel->n_keys + n_keys <= STREAM_KEYS_MAX &&
           strcmp(channel->space, subscription->plan.space) == 0 &&
           may_share(channel, subscription);
}

static bool is_at_tip(const struct channel *channel)
{
    return channel->next >= stream_position(channel->stream) && stream_is_at_tip(channel->stream);
}

static uint64_t distance(const struct channel *channel, uint64_t next)
{
    if (next < channel->next)
        return channel->next - next;
    return is_at_tip(channel) ? 0 : next - channel->next;
}

/* nullptr: it gets a new one. */
static struct channel *choose(const struct subscription *subscription)
{
    struct list_link *link = watches_of(subscription->owner->engine)->channels.first;
    struct channel *behind = nullptr;
    uint64_t next = subscription->cursor.next;
    uint32_t n_behind = 0;

    for (; link != nullptr; link = link->next) {
        struct channel *channel = OWNER_OF(link, struct channel, link);
        if (!has_room(channel, subscription, subscription_n_keys(subscription)))
            continue;
        if (distance(channel, next) <= NEAR_RECORDS)
            return channel;
        if (is_at_tip(channel))
            continue;
        n_behind++;
        if (behind == nullptr || distance(channel, next) < distance(behind, next))
            behind = channel;
    }
    return n_behind >= BEHIND_MAX ? behind : nullptr;
}

static void enter(struct channel *channel, struct subscription *subscription)
{
    subscription->channel = channel;
    subscription->is_covered = subscription->is_judged = false;
    list_append(&channel->subscriptions, &subscription->link);
    channel->n_keys += subscription_n_keys(subscription);
    channel->next = min_u64(channel->next, subscription->cursor.next);
    channel->needs_aim = true;
    task_soon(&channel->task);
}

void channel_join(struct subscription *subscription)
{
    struct channel *channel = subscription->plan.is_apart ? nullptr : choose(subscription);

    subscription->heard_ms = io_now_ms();
    enter(channel != nullptr ? channel : new_channel(subscription), subscription);
}

/* Its keys stay in the filter until the next change, unless it wanted everything. A prefix that
 * is told to the nodes has to follow at once, because they may deny the shorter one. */
static void take_out(struct channel *channel, struct subscription *subscription)
{
    subscription->channel = nullptr;
    list_remove(&subscription->link);
    channel->n_keys -= subscription_n_keys(subscription);
    channel->needs_aim |=
        subscription_n_keys(subscription) == 0 || stream_tells_prefix(channel->stream);
}

void channel_leave(struct subscription *subscription)
{
    struct channel *channel = subscription->channel;
    if (channel == nullptr)
        return;

    take_out(channel, subscription);
    free_if_unused(channel);
}

void channel_hurry(struct subscription *subscription, uint64_t revision)
{
    subscription->hurry_revision = revision;
    if (subscription->channel != nullptr && revision != 0)
        task_soon(&subscription->channel->task);
}

void channel_explain(const struct subscription *subscription, struct apm2_error_detail *ret_detail)
{
    const struct stream *stream = subscription->channel->stream;

    if (stream_eras(stream) != nullptr && !subscription->is_judged && !subscription->awaits_start)
        (void)apm2_fail(ret_detail, APM_ERR_NOT_CURRENT,
                        "the cursor is from a later epoch than the validators that answer");
    else
        stream_explain(stream, subscription->cursor.next, ret_detail);
}

/* ---- a step ---- */

static void judge_cursors(struct channel *channel, const struct eras *eras, bool are_eras_new)
{
    for (struct subscription *at = first_of(channel), *next; at != nullptr; at = next) {
        next = after(at);
        if (at->is_judged && !are_eras_new)
            continue;
        at->n_records = stream_n_records(channel->stream);
        at->n_in_eras = stream_n_records_in_eras(channel->stream);
        at->is_judged = subscription_judge(at, eras);
        /* The stream has passed it while it waited, or its token has become a number. */
        uint64_t passed = at->is_covered ? stream_position(channel->stream) : channel->next;
        if (at->is_judged && at->cursor.next < passed) {
            channel_leave(at);
            channel_join(at);
        }
    }
}

static bool is_served(const struct subscription *subscription)
{
    return subscription->is_covered && subscription->is_judged;
}

static void fail_all(struct channel *channel, const struct apm2_error_detail *why)
{
    while (first_of(channel) != nullptr)
        subscription_fail(first_of(channel), why, true);
}

static void deliver(struct channel *channel, struct span bytes, const struct eras *eras)
{
    uint64_t next = stream_position(channel->stream);
    struct stream_cursor cursor = {.next = next, .offset = eras_offset_of(eras, next - 1)};
    struct apm2_error_detail why;
    struct large_item *large = nullptr;
    UNCLEARED struct stream_item item;

    if (!stream_item_read(channel->kind, bytes, &item)) {
        (void)apm2_fail(&why, APM_ERR_CORRUPT, "the nodes have sent an item that cannot be read");
        fail_all(channel, &why);
        return;
    }
    cursor.epoch = item.epoch;
    for (struct subscription *at = first_of(channel), *following; at != nullptr; at = following) {
        following = after(at);
        if (is_served(at) && next > at->cursor.next && next <= at->plan.end &&
            subscription_wants(at, &item))
            subscription_put(at, bytes, &cursor, &large);
    }
}

static void note_progress(struct channel *channel, const struct eras *eras)
{
    uint64_t next = stream_position(channel->stream), heard_ms = stream_heard_ms(channel->stream);
    uint64_t n_records = stream_n_records(channel->stream);
    uint64_t n_in_eras = stream_n_records_in_eras(channel->stream);
    bool at_tip = stream_is_at_tip(channel->stream);

    if (!channel->needs_aim)
        channel->next = next;
    for (struct subscription *at = first_of(channel), *following; at != nullptr; at = following) {
        following = after(at);
        at->n_records = n_records;
        if (!is_served(at))
            continue;
        at->heard_ms = heard_ms > at->heard_ms ? heard_ms : at->heard_ms;
        at->is_era_assumed &= n_in_eras < at->first;
        at->was_at_tip |= at_tip && at->plan.end == UINT64_MAX;
        at->behind_ms = at_tip ? 0 : at->behind_ms;
        subscription_advance(at, next, eras);
    }
}

static void pass_pruned(struct channel *channel, uint64_t first_seq)
{
    uint64_t revision = stream_floor_revision(channel->stream);
    bool is_in_revisions = channel->kind == STREAM_OBJECTS;
    struct apm2_error_detail why;
    char text[160];

    (void)snprintf(text, sizeof(text),
                   "the validators have pruned the %s below %llu; begin there or later",
                   is_in_revisions ? "revisions" : "records",
                   (unsigned long long)(is_in_revisions ? revision : first_seq));
    (void)apm2_fail(&why, APM_ERR_PRUNED, text);
    for (struct subscription *at = first_of(channel), *next; at != nullptr; at = next) {
        next = after(at);
        if (at->cursor.next >= first_seq)
            continue;
        if (!at->plan.skips_pruned || (at->has_begun && at->cursor.next > at->first)) {
            at->oldest_revision = revision;
            subscription_fail(at, &why, true);
            continue;
        }
        at->cursor.next = first_seq;
        at->plan.start = START_AT_RECORD;
        at->has_begun = at->is_judged = false;
    }
    channel->needs_aim = true;
}

/* The denial may be about only some of the names, or about their mixture. They try again by their
 * first folders, and then each alone. */
static void split(struct channel *channel)
{
    channel->is_apart = true;
    for (struct subscription *at; (at = first_of(channel)) != nullptr;) {
        take_out(channel, at);
        at->plan.is_apart = at->shares_folder;
        at->shares_folder = true;
        channel_join(at);
    }
}

/* A node that is busy, loading or without its database refuses only for a while. */
static void pass_refusal(struct channel *channel, uint64_t now_ms)
{
    uint64_t first_seq = 0;
    enum apm_err err = stream_refusal(channel->stream, now_ms, &first_seq);
    bool is_lasting = err == APM_ERR_DENIED || err == APM_ERR_NOT_FOUND ||
                      err == APM_ERR_BAD_INPUT || err == APM_ERR_CORRUPT;
    struct apm2_error_detail why;

    if (err == APM_ERR_PRUNED) {
        pass_pruned(channel, first_seq);
    } else if (err == APM_ERR_DENIED && first_of(channel) != nullptr &&
               after(first_of(channel)) != nullptr) {
        split(channel);
    } else if (is_lasting || (stream_eras(channel->stream) == nullptr && err == APM_ERR_BUSY)) {
        stream_explain(channel->stream, channel->next, &why);
        fail_all(channel, &why);
    }
}

static void merge_if_possible(struct channel *channel)
{
    struct list_link *link = watches_of(channel->task.engine)->channels.first;

    for (; link != nullptr && first_of(channel) != nullptr; link = link->next) {
        struct channel *other = OWNER_OF(link, struct channel, link);
        if (other == channel || !has_room(other, first_of(channel), channel->n_keys) ||
            distance(other, channel->next) > NEAR_RECORDS || !is_at_tip(other) ||
            !is_at_tip(channel))
            continue;
        for (struct subscription *at; (at = first_of(channel)) != nullptr;) {
            take_out(channel, at);
            enter(other, at);
        }
    }
}

static struct span common_prefix(const struct channel *channel)
{
    struct span prefix = span_of("", 0);

    for (const struct subscription *at = first_of(channel); at != nullptr; at = after(at)) {
        const struct span name = span_of(at->plan.name, strlen(at->plan.name));
        if (at == first_of(channel))
            prefix = name;
        while (!span_begins_with(name, prefix))
            prefix.size--;
    }
    return prefix;
}

static void aim(struct channel *channel)
{
    struct stream_filter filter = {.n = 0};
    bool wants_all = false;

    channel->next = UINT64_MAX;
    for (struct subscription *at = first_of(channel); at != nullptr; at = after(at)) {
        subscription_add_keys(at, &filter);
        wants_all |= subscription_n_keys(at) == 0;
        channel->next = min_u64(channel->next, at->cursor.next);
        at->is_covered = true;
    }
    stream_aim(channel->stream, channel->next,
               wants_all ? &(const struct stream_filter){.n = 0} : &filter, common_prefix(channel));
    channel->needs_aim = false;
}

static bool is_hurried(const struct channel *channel)
{
    for (const struct subscription *at = first_of(channel); at != nullptr; at = after(at))
        if (at->plan.end != UINT64_MAX || at->hurry_revision != 0 || at->awaits_start)
            return true;
    return false;
}

static void take_news(struct channel *channel, uint64_t now_ms)
{
    bool are_eras_new = stream_hear(channel->stream, now_ms);
    const struct eras *eras = stream_eras(channel->stream);
    struct span item;

    if (eras == nullptr)
        return;
    judge_cursors(channel, eras, are_eras_new);
    while (first_of(channel) != nullptr && stream_next(channel->stream, &item))
        deliver(channel, item, eras);
    note_progress(channel, eras);
}

static void step(struct task *task, uint64_t now_ms)
{
    struct channel *channel = OWNER_OF(task, struct channel, task);

    channel->is_stepping = true;
    take_news(channel, now_ms);
    pass_refusal(channel, now_ms);
    if (!channel->is_apart)
        merge_if_possible(channel);
    channel->is_stepping = false;
    if (first_of(channel) == nullptr) {
        free_if_unused(channel);
        return;
    }
    if (channel->needs_aim)
        aim(channel);
    stream_ask(channel->stream, is_hurried(channel), now_ms);
}
