/* The program's side of a watch. Items are formatted after the engine's mutex is released. */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/watch/watch.h"

/* False: the watch is inherited, and nothing is locked. */
static bool lock(const struct apm2_watch *watch)
{
    if (engine_is_inherited(watch->task.engine))
        return false;
    engine_lock(watch->task.engine);
    return true;
}

static struct stream_cursor_text text_of(const struct apm2_watch *watch,
                                         const struct stream_cursor *cursor)
{
    return stream_cursor_print(cursor, &watch->chain, watch->plan.subscription.space);
}

/* After what has been told. Only a whole record moves it. */
static struct stream_cursor place_of(const struct apm2_watch *watch)
{
    return watch->record != nullptr ? watch->record->before
                                    : subscription_cursor(watch->subscription);
}

/* Until all present holders or objects are told, a new watch has to list them again. While
 * the era of the start is not known, only the program's own `from` names that place. */
static struct stream_cursor_text cursor_of(const struct apm2_watch *watch)
{
    if (!watch->has_begun || watch->owes_present || subscription_assumes_era(watch->subscription))
        return watch->plan.from;
    const struct stream_cursor cursor = place_of(watch);
    return text_of(watch, &cursor);
}

/* Without the mutex. */
static void release_taken(const struct apm2_watch *watch, const struct taken_item *taken)
{
    if (taken->large != nullptr)
        engine_lock(watch->task.engine);
    taken_item_release(taken);
    if (taken->large != nullptr)
        engine_unlock(watch->task.engine);
}

/* False: nothing is unread. */
static bool take_record(struct apm2_watch *watch)
{
    if (!subscription_has_unread(watch->subscription))
        return false;
    struct record_in_hand *record = mem_resize(nullptr, sizeof(*record));
    struct object_changes *changes = &record->item.changes;
    uint32_t n_watched = 0;

    record->n_told = 0;
    record->before = place_of(watch);
    MUST(subscription_take(watch->subscription, &record->taken) &&
         stream_item_read(STREAM_OBJECTS, span_of(record->taken.bytes, record->taken.size),
                          &record->item));
    for (uint32_t i = 0; i < changes->n; i++)
        if (subscription_plan_covers(&watch->plan.subscription, changes->list[i].fact.name))
            changes->list[n_watched++] = changes->list[i];
    changes->n = n_watched;
    watch->record = record;
    return true;
}

/* The functions that tell are called with the mutex, and release it. */
static void tell_object_change(struct apm2_watch *watch)
{
    struct record_in_hand *record = watch->record;
    uint32_t i = record->n_told++;
    bool is_last = record->n_told == record->item.changes.n;

    if (is_last)
        watch->record = nullptr;
    engine_unlock(watch->task.engine);
    if (!watch->item.is_bare)
        watch->item.cursor = text_of(watch, is_last ? &record->taken.cursor : &record->before);
    watch_item_of_object_change(&watch->item, &record->item, i);
    if (!is_last)
        return;
    release_taken(watch, &record->taken);
    free(record);
}

static void tell_object(struct apm2_watch *watch)
{
    const struct subscription_plan *plan = &watch->plan.subscription;
    const struct apm2_objects *objects = watch->objects;
    size_t i = watch->n_present_told++;
    bool is_last = i == objects->n || !plan->is_prefix;

    watch->owes_present = !is_last;
    watch->item.cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    if (i < objects->n)
        watch_item_of_object(&watch->item, objects->list[i]);
    else
        watch_item_of_objects_end(&watch->item, objects, plan->name, plan->is_prefix);
    /* The last item of a single object borrows from the list, which therefore stays. */
    if (i == objects->n)
        apm2_objects_free(&watch->objects);
}

static void tell_holder(struct apm2_watch *watch)
{
    const struct subscription_plan *plan = &watch->plan.subscription;
    size_t i = watch->n_present_told++, n = watch->holders.n;
    bool is_last = i == n || !plan->is_prefix;

    watch->owes_present = !is_last;
    watch->item.cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    if (i == 0)
        holders_sort(&watch->holders);
    if (i < n)
        watch_item_of_holder(&watch->item, watch->holders.list[i]);
    else if (plan->is_prefix)
        watch_item_of_listed(&watch->item, plan->name, n);
    else
        watch_item_of_free(&watch->item, plan->name);
    if (is_last)
        holders_release(&watch->holders);
}

static void tell_item(struct apm2_watch *watch, const struct taken_item *taken)
{
    const struct span bytes = span_of(taken->bytes, taken->size);

    engine_unlock(watch->task.engine);
    watch->item.cursor = text_of(watch, &taken->cursor);
    if (watch->plan.subscription.kind == STREAM_CHANGES)
        watch_item_of_change(&watch->item, bytes, taken->cursor.offset);
    else
        watch_item_of_record(&watch->item, bytes);
    release_taken(watch, taken);
}

static void tell_end(struct apm2_watch *watch)
{
    watch->item.cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    watch_item_of_end(&watch->item);
}

static bool tell_failure(const struct apm2_watch *watch, struct apm2_error_detail *ret_detail)
{
    struct apm2_error_detail why =
        watch->phase == WATCH_ENDED ? watch->error : watch->subscription->error;
    size_t size = strlen(why.text);

    if (apm_err_named(why.error) == APM_ERR_FELL_BEHIND)
        (void)snprintf(why.text + size, sizeof(why.text) - size, " %s", cursor_of(watch).text);
    engine_unlock(watch->task.engine);
    return apm2_pass_on(ret_detail, &why);
}

void apm2_watch_drop_item(struct apm2_watch *watch)
{
    watch_item_release(&watch->item);
    if (watch->n_present_told > 0 && !watch->owes_present)
        apm2_objects_free(&watch->objects);
}

static bool next_is_large(const struct apm2_watch *watch)
{
    const struct apm2_objects *objects = watch->objects;

    if (watch->owes_present)
        return objects != nullptr && watch->n_present_told < objects->n &&
               objects->list[watch->n_present_told]->value_size >= LARGE_ITEM_BYTES_MIN;
    return watch->record != nullptr ? watch->record->taken.large != nullptr
                                    : subscription_next_is_large(watch->subscription);
}

bool apm2_watch_next_is_large(struct apm2_watch *watch)
{
    engine_lock(watch->task.engine);
    bool is_large = watch->phase == WATCH_FOLLOWING && next_is_large(watch);
    engine_unlock(watch->task.engine);
    return is_large;
}

bool apm2_watch_next(struct apm2_watch *watch, uint64_t wait_ms, const struct apm2_item **ret_item,
                     struct apm2_error_detail *ret_detail)
{
    uint64_t until_ms = after_ms(io_now_ms(), wait_ms);
    struct taken_item taken;

    if (!lock(watch))
        return apm2_fail_forked(ret_detail);
    while (!watch_is_ready(watch) && wait_ms > 0 &&
           engine_wait(watch->task.engine, &watch->ready, until_ms))
        continue;
    if (!watch_is_ready(watch)) {
        engine_unlock(watch->task.engine);
        *ret_item = nullptr;
        return true;
    }
    if (watch->phase == WATCH_ENDED)
        return tell_failure(watch, ret_detail);
    bool is_of_objects = watch->plan.subscription.kind == STREAM_OBJECTS;
    if (watch->owes_present)
        (is_of_objects ? tell_object : tell_holder)(watch);
    else if (is_of_objects && (watch->record != nullptr || take_record(watch)))
        tell_object_change(watch);
    else if (subscription_take(watch->subscription, &taken))
        tell_item(watch, &taken);
    else if (subscription_is_complete(watch->subscription))
        tell_end(watch);
    else
        return tell_failure(watch, ret_detail);
    *ret_item = &watch->item.shown;
    return true;
}

const char *apm2_watch_cursor(struct apm2_watch *watch)
{
    if (!lock(watch))
        return watch->item.cursor.text[0] != 0 ? watch->item.cursor.text : watch->plan.from.text;
    watch->cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    return watch->cursor.text;
}

uint64_t apm2_watch_revision(struct apm2_watch *watch)
{
    if (!lock(watch))
        return 0;
    const struct stream_cursor place =
        watch->has_begun ? place_of(watch) : (struct stream_cursor){0};
    engine_unlock(watch->task.engine);
    return place.offset + place.next;
}

void apm2_watch_make_bare(struct apm2_watch *watch)
{
    watch->item.is_bare = true;
}

uint64_t apm2_watch_oldest_revision(struct apm2_watch *watch)
{
    if (!lock(watch))
        return 0;
    uint64_t revision = watch->subscription != nullptr ? watch->subscription->oldest_revision : 0;
    engine_unlock(watch->task.engine);
    return revision;
}

uint64_t apm2_watch_silence_ms(struct apm2_watch *watch)
{
    if (!lock(watch))
        return APM2_FOREVER;
    uint64_t silence_ms = watch_silence_ms(watch, io_now_ms());
    engine_unlock(watch->task.engine);
    return silence_ms;
}

static void name_doubted(const struct apm2_cluster *cluster, char *ret_text, size_t capacity)
{
    for (uint32_t i = 0; i < cluster->members.n; i++) {
        size_t size = strlen(ret_text);
        if (cluster->is_doubted[i])
            (void)snprintf(ret_text + size, capacity - size, "%s%s", size > 0 ? " " : "",
                           cluster->members.cards[i].id);
    }
}

struct apm2_watch_progress apm2_watch_progress(struct apm2_watch *watch)
{
    struct apm2_watch_progress progress = {.has_begun = false};

    engine_lock(watch->task.engine);
    const struct subscription *subscription = watch->subscription;
    if (watch->phase == WATCH_FOLLOWING)
        progress = (struct apm2_watch_progress){
            .first = subscription->first,
            .next = subscription_cursor(subscription).next,
            .n_records = subscription->n_records,
            .present_bytes = watch->owes_present ? watch->present_bytes : 0,
            .has_begun = true,
            .has_skipped = subscription->first > subscription->plan.from.next,
        };
    name_doubted(watch->task.engine->cluster, progress.doubted, sizeof(progress.doubted));
    engine_unlock(watch->task.engine);
    return progress;
}
