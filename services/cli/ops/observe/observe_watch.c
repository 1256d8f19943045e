#include "services/cli/ops/observe/observe_watch.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/observe/entry.h"

constexpr unsigned WAIT_MS = 5000;
/* When the list begins again, only what differs from the earlier values is news. */
struct watch {
    struct observer *observer;
    json_t *shown;    /* "KIND ID": a mark of the value */
    json_t *unlisted; /* those that a new list has not named yet */
    uint64_t n_left;
};

static void note(struct watch *watch, json_t *value, json_t *news)
{
    char *name = mem_printf("%s %s", json_text(value, "kind"), json_text(value, "id"));
    char *text = observer_text(json_object_get(value, "value"));
    const uint64_t mark = (hash64_of(log_text(text)) ^ (json_u64(value, "time_ms") << 2) ^
                           (json_flag(value, "provisional") ? 2 : 0)) &
                          INT64_MAX;
    const bool is_news = json_flag(value, "removed")
                             ? json_object_del(watch->shown, name) == 0
                             : json_u64(watch->shown, name) != mark || json_flag(value, "partial");

    if (!json_flag(value, "removed"))
        json_object_set_new(watch->shown, name, json_integer((json_int_t)mark));
    json_object_del(watch->unlisted, name);
    json_object_set_new(value, "nodes", json_integer(1));
    if (is_news && json_array_size(news) < watch->n_left)
        json_array_append(news, value);
    free(text);
    free(name);
}

/* Returns the news as a new array. */
static json_t *take_page(struct watch *watch, const json_t *page)
{
    const json_t *values = json_object_get(page, "values");
    json_t *news = json_array();

    if (json_flag(page, "reset"))
        json_object_update(watch->unlisted, watch->shown);
    for (size_t i = 0; i < json_array_size(values); i++)
        note(watch, json_array_get(values, i), news);
    while (!json_flag(page, "listing") && json_object_size(watch->unlisted) > 0) {
        const char *name = json_object_iter_key(json_object_iter(watch->unlisted));
        const size_t size = strcspn(name, " ");
        json_t *gone = json_pack("{s:s, s:s%, s:s, s:b}", "namespace", watch->observer->query.space,
                                 "kind", name, size, "id", name + size + 1, "removed", 1);
        note(watch, gone, news);
        json_decref(gone);
    }
    watch->n_left -= json_array_size(news);
    return news;
}

void observe_watch(struct observer *observer, uint64_t limit, observe_news *take, void *context)
{
    struct watch watch = {observer, json_object(), json_object(), limit};
    struct command_error *error = &observer->error;

    observer->query.wait_ms = WAIT_MS;
    for (bool goes_on = true; goes_on && watch.n_left > 0;) {
        json_t *page = observer_read(observer);
        if (page != nullptr) {
            json_t *news = take_page(&watch, page);
            goes_on = take(context, observer, news);
            json_decref(news);
            json_decref(page);
            continue;
        }
        const bool may_pass = error->err == APM_ERR_UNREACHABLE ||
                              error->err == APM_ERR_TIMED_OUT || error->err == APM_ERR_BUSY ||
                              error->err == APM_ERR_DB_UNREACHABLE ||
                              error->err == APM_ERR_NOT_CURRENT;
        if (!may_pass || observer->after == nullptr)
            break;
        tell_warning("%s; still trying", error->message);
        *error = (struct command_error){0};
    }
    json_decref(watch.shown);
    json_decref(watch.unlisted);
}
