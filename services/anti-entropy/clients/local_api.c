#include "services/anti-entropy/clients/local_api.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define PAGE_BYTES_MAX (1u * MIB)

/* A page under construction for one reader. */
struct page {
    struct list_link link;
    struct local_api *api;
    struct asker asker;
    uint64_t limit;
    uint64_t arrived; /* when it was asked for: nothing durable by then stands behind its end */
    uint64_t next;
    uint32_t n;
    struct store_filter filter; /* its texts are in `names` */
    char names[3][OBSERVATION_ID_BYTES_MAX + 1];
    struct span items[PAGE_RECORDS_MAX]; /* owned */
};

static void send_page(struct page *page, enum apm_err err, const char *detail, bool is_end)
{
    const struct wire_observe_page message = {
        .request = page->asker.request,
        .error = log_text(apm_err_name(err)),
        .detail = log_text(detail),
        .records = {.n = page->n, .items = page->items},
        .next = page->next,
        .is_end = is_end,
    };
    struct span frame = data_peers_encode(page->api->peers, WIRE_observe_page, &message);

    (void)admin_send(page->api->env->admin, span_of(page->asker.route, page->asker.route_size),
                     frame);
}

static void page_destroy(struct page *page)
{
    for (uint32_t i = 0; i < page->n; i++)
        free((void *)(uintptr_t)page->items[i].data);
    list_remove(&page->link);
    free(page);
}

void local_api_release(struct local_api *api)
{
    while (api->pages.first != nullptr)
        page_destroy(OWNER_OF(list_take(&api->pages), struct page, link));
}

static void on_record(void *context, const struct store_record *row)
{
    struct page *page = context;
    uint64_t ahead_ms = clock_wall_ms() + HLC_AHEAD_MAX_MS;
    const struct wire_observed item = {
        .cursor = row->arrival,
        .feed = row->feed,
        .held = row->held != FEED_NOT_HELD         ? row->held
                : feed_hlc_ms(row->hlc) > ahead_ms ? FEED_HELD_CLOCK
                                                   : FEED_NOT_HELD,
        .record = row->record,
    };
    size_t max = wire_encoded_max(WIRE_observed, &item);

    MUST(page->n < PAGE_RECORDS_MAX);
    uint8_t *out = mem_new(1, max);
    page->items[page->n++] = span_of(out, wire_encode(WIRE_observed, &item, out, max));
    page->next = row->arrival;
}

static void on_listed(void *context, enum apm_err err, uint32_t n)
{
    struct page *page = context;
    bool is_end = err == APM_OK && n == 0;

    /* Nothing matched up to here, so the next request need not look at it again. */
    if (is_end && page->next < page->arrived)
        page->next = page->arrived;
    char dropped[24] = "";
    if (feed_store_dropped(page->api->store) > 0 &&
        feed_share_of(page->filter.space) == SHARE_TELEMETRY)
        (void)snprintf(dropped, sizeof(dropped), "%" PRIu64, feed_store_dropped(page->api->store));
    send_page(page, err, err == APM_OK ? dropped : "the database connection was lost: try again",
              is_end);
    page_destroy(page);
}

static void on_got(void *context, enum apm_err err, uint32_t n)
{
    struct page *page = context;

    if (err == APM_OK && n == 0)
        send_page(page, APM_ERR_NOT_FOUND, "this node has no such record", true);
    else
        send_page(page, err, err == APM_OK ? "" : "the database connection was lost: try again",
                  true);
    page_destroy(page);
}

static struct page *page_new(struct local_api *api, const struct asker *asker)
{
    struct page *page = mem_new(1, sizeof(*page));

    page->api = api;
    page->asker = *asker;
    page->arrived = feed_store_arrived(api->store);
    list_append(&api->pages, &page->link);
    return page;
}

static void finish_start(struct page *page, enum apm_err err)
{
    if (err == APM_OK)
        return;
    send_page(page, err,
              err == APM_ERR_BUSY ? "too many reads are in progress"
                                  : "this node's database does not answer",
              false);
    page_destroy(page);
}

static struct span keep_name(char *out, struct span name)
{
    if (name.size > 0)
        memcpy(out, name.data, name.size);
    return span_of(out, name.size);
}

static void pass_over(void *context, const struct store_record *row)
{
    (void)context, (void)row;
}

static void on_cursor_found(void *context, enum apm_err err, uint32_t n)
{
    struct page *page = context;
    const struct store_reader reader = {page, on_record, on_listed};

    if (err != APM_OK || n > 0) {
        finish_start(
            page, err != APM_OK ? err : feed_store_list(page->api->store, &page->filter, &reader));
        return;
    }
    send_page(page, APM_ERR_HISTORY_CUT,
              "this cursor is another node's, or from before this node's database was restored: "
              "list again without it",
              false);
    page_destroy(page);
}

static void list(struct local_api *api, const struct asker *asker,
                 const struct wire_observe_list *list)
{
    struct page *page = page_new(api, asker);
    page->filter = (struct store_filter){
        .after = list->after,
        .limit =
            list->limit == 0 || list->limit > PAGE_RECORDS_MAX ? PAGE_RECORDS_MAX : list->limit,
        .max_bytes = PAGE_BYTES_MAX,
        .space = keep_name(page->names[0], list->space),
        .kind = keep_name(page->names[1], list->kind),
        .key = keep_name(page->names[2], list->key),
    };
    const struct store_reader reader = {page, pass_over, on_cursor_found};

    page->next = list->after;
    /* The monitor asks every second, and mostly nothing has arrived. */
    if (list->after == page->arrived && feed_store_is_up(api->store) &&
        feed_store_is_idle(api->store)) {
        on_listed(page, APM_OK, 0);
        return;
    }
    if (feed_store_knows_cursor(api->store, list->after))
        on_cursor_found(page, APM_OK, 1);
    else
        finish_start(page, list->after > INT64_MAX
                               ? APM_ERR_BAD_INPUT
                               : feed_store_find_arrival(api->store, list->after, &reader));
}

static void get(struct local_api *api, const struct asker *asker,
                const struct wire_observe_get *get)
{
    struct page *page = page_new(api, asker);
    const struct store_reader reader = {page, on_record, on_got};

    finish_start(page, get->seq > INT64_MAX
                           ? APM_ERR_BAD_INPUT
                           : feed_store_get(api->store, &get->feed, get->seq, &reader));
}

void local_api_take(struct local_api *api, struct span from, struct span frame)
{
    struct asker asker = {.route_size = (uint8_t)from.size};
    struct wire_message message;

    if (wire_decode(frame, &message) != WIRE_OK || from.size > ROUTE_BYTES_MAX)
        return;
    memcpy(asker.route, from.data, from.size);
    if (message.id == WIRE_observe_put) {
        asker.request = message.observe_put.request;
        observation_writer_take(api->writer, &asker, &message.observe_put);
    } else if (message.id == WIRE_observe_list) {
        asker.request = message.observe_list.request;
        list(api, &asker, &message.observe_list);
    } else if (message.id == WIRE_observe_get) {
        asker.request = message.observe_get.request;
        get(api, &asker, &message.observe_get);
    } else if (message.id == WIRE_observe_relay || message.id == WIRE_claimed_relay) {
        relayed_take(api->relayed, &asker, frame);
    } else {
        LOG_WARN("admin_unexpected_message", F_STR("message", wire_name(message.id)));
    }
}
