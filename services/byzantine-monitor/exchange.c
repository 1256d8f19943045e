#include "services/byzantine-monitor/monitor.h"

#include <stdlib.h>

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

/* How often the evidence of other nodes is fetched, and how often a connection is tried again. */
constexpr unsigned POLL_MS = 1000;
/* Between pages with messages that cost others' signature checks. */
constexpr unsigned HEARD_PAGE_MS = 250;
constexpr unsigned RETRY_MS = 2000;

/* One page of others' evidence, copied. */
struct exchange_page {
    uint32_t n;
    struct store_row rows[REPORT_ITEMS_MAX];
    struct evidence_bytes records[REPORT_ITEMS_MAX];
    uint32_t n_lost;
    struct span lost[REPORT_ITEMS_MAX];
    uint8_t lost_bytes[REPORT_ITEMS_MAX][SIGNED_MESSAGE_BYTES_MAX];
};

/* ---- ours to others ---- */

static bool is_heard(const struct exchange *exchange, const struct hash *id)
{
    for (uint32_t i = 0; i < EXCHANGE_HEARD && i < exchange->n_heard; i++) {
        if (hash_eq(&exchange->heard[i], id))
            return true;
    }
    return false;
}

static void drop_lost(struct exchange *exchange)
{
    exchange->n_lost--;
    memmove(&exchange->lost[0], &exchange->lost[1], exchange->n_lost * sizeof(exchange->lost[0]));
}

void exchange_lost(struct monitor *monitor, struct span message)
{
    struct exchange *exchange = &monitor->exchange;
    bool is_under_way = exchange->put != 0 && exchange->is_lost_put;

    if (message.size > SIGNED_MESSAGE_BYTES_MAX ||
        (exchange->n_lost == EXCHANGE_LOST_MAX && is_under_way))
        return;
    if (exchange->n_lost == EXCHANGE_LOST_MAX)
        drop_lost(exchange);
    memcpy(exchange->lost[exchange->n_lost].bytes, message.data, message.size);
    exchange->lost[exchange->n_lost++].size = message.size;
}

static void on_put(void *context, uint64_t request, enum apm_err err, const struct hash *, uint64_t)
{
    struct monitor *monitor = context;
    struct exchange *exchange = &monitor->exchange;

    if (request != exchange->put)
        return;
    exchange->put = 0;
    if (err == APM_OK && exchange->is_lost_put)
        drop_lost(exchange);
    else if (err == APM_OK)
        exchange->published = exchange->candidate;
    else
        exchange->put_ms = clock_mono_ms() + RETRY_MS;
}

static void on_next(void *context, const struct store_row *row)
{
    struct monitor *monitor = context;
    struct exchange *exchange = &monitor->exchange;
    struct hash_text id = hash_to_text(&row->id);
    const struct observation observation = {
        .space = log_text(EXCHANGE_SPACE),
        .kind = log_text(EXCHANGE_PROOF),
        .key = log_text(id.text),
        .payload = row->record,
        .once = true,
    };

    exchange->candidate = row->number;
    if (is_heard(exchange, &row->id)) {
        exchange->published = row->number;
        return;
    }
    exchange->is_lost_put = false;
    exchange->put = observation_client_put(exchange->observe, &observation);
    if (exchange->put == 0)
        exchange->put_ms = clock_mono_ms() + RETRY_MS;
}

static void on_found(void *context, enum apm_err err)
{
    struct monitor *monitor = context;

    monitor->exchange.is_finding = false;
    if (err != APM_OK || monitor->exchange.candidate == 0)
        monitor->exchange.put_ms = clock_mono_ms() + RETRY_MS;
}

static void publish_lost(struct exchange *exchange)
{
    struct span bytes = span_of(exchange->lost[0].bytes, exchange->lost[0].size);
    struct hash digest = hash_bytes(bytes);
    struct hash_text key = hash_to_text(&digest);
    const struct observation observation = {
        .space = log_text(EXCHANGE_SPACE),
        .kind = log_text(EXCHANGE_LOST),
        .key = log_text(key.text),
        .payload = bytes,
        .once = true,
    };

    exchange->is_lost_put = true;
    exchange->put = observation_client_put(exchange->observe, &observation);
    if (exchange->put == 0)
        exchange->put_ms = clock_mono_ms() + RETRY_MS;
}

static bool has_lost(const struct exchange *exchange)
{
    return exchange->n_lost > 0 && exchange->put == 0 && !exchange->is_finding;
}

static bool has_unpublished(const struct monitor *monitor)
{
    const struct exchange *exchange = &monitor->exchange;

    return monitor->is_loaded && exchange->put == 0 && !exchange->is_finding &&
           exchange->published < monitor->counts.newest_proof;
}

static void publish(struct monitor *monitor)
{
    struct exchange *exchange = &monitor->exchange;
    const struct store_reader reader = {monitor, on_next, on_found};

    exchange->candidate = 0;
    enum apm_err err = store_next_proof(monitor->store, exchange->published, &reader);
    exchange->is_finding = err == APM_OK;
    if (err != APM_OK)
        exchange->put_ms = clock_mono_ms() + RETRY_MS;
}

/* ---- theirs to us ---- */

static void hear(const struct monitor *monitor, struct exchange_page *page, struct span message)
{
    struct signed_message read;
    const struct validator_set *set = &monitor->members.members.set;

    if (page->n_lost == REPORT_ITEMS_MAX || message.size > SIGNED_MESSAGE_BYTES_MAX ||
        signed_message_read(set, message, &read) != CERT_OK)
        return;
    uint8_t *copy = page->lost_bytes[page->n_lost];
    memcpy(copy, message.data, message.size);
    page->lost[page->n_lost++] = span_of(copy, message.size);
}

static void defer(struct monitor *monitor)
{
    if (!monitor->exchange.has_deferred)
        monitor->exchange.deferred_cursor = monitor->cursor;
    monitor->exchange.has_deferred = true;
}

void exchange_reconsider(struct monitor *monitor)
{
    monitor->exchange.knows_more = true;
}

static void on_record(void *context, uint64_t request, const struct observation_record *observed)
{
    struct monitor *monitor = context;
    struct exchange *exchange = &monitor->exchange;
    struct exchange_page *page = exchange->page;
    struct span record = observed->record.payload;

    if (request == exchange->list && span_eq(observed->record.kind, log_text(EXCHANGE_LOST)))
        hear(monitor, page, record);
    if (request != exchange->list || page->n == REPORT_ITEMS_MAX ||
        !span_eq(observed->record.kind, log_text(EXCHANGE_PROOF)) ||
        record.size > EVIDENCE_BYTES_MAX)
        return;
    struct evidence_bytes *copy = &page->records[page->n];
    memcpy(copy->data, record.data, record.size);
    copy->size = record.size;
    struct store_row *row = &page->rows[page->n];
    const struct claim claim = {span_of(copy->data, copy->size), 1, clock_wall_ms()};
    enum judgement judgement = monitor_judge(monitor, &claim, row);
    if (judgement == JUDGEMENT_TOO_EARLY) {
        defer(monitor);
        return;
    }
    if (judgement == JUDGEMENT_REFUSED || !row->is_attributable) {
        LOG_WARN("evidence_refused", F_SPAN("from", observed->record.author));
        return;
    }
    page->n++;
    if (!is_heard(exchange, &row->id))
        exchange->heard[exchange->n_heard++ % EXCHANGE_HEARD] = row->id;
}

static void on_kept(void *context, enum apm_err err)
{
    struct monitor *monitor = context;
    struct exchange *exchange = &monitor->exchange;

    exchange->is_keeping = false;
    if (err == APM_ERR_FENCED)
        service_fail(monitor->env, err);
    if (err == APM_OK)
        monitor->cursor = monitor->next_cursor;
    else
        exchange->list_ms = clock_mono_ms() + RETRY_MS;
}

static void on_page(void *context, uint64_t request, enum apm_err err, uint64_t next, bool is_end)
{
    struct monitor *monitor = context;
    struct exchange *exchange = &monitor->exchange;

    if (request != exchange->list)
        return;
    exchange->list = 0;
    if (err != APM_OK)
        exchange->list_ms = clock_mono_ms() + RETRY_MS;
    else if (is_end)
        exchange->list_ms = beat_next_ms(monitor->env->node, clock_mono_ms(), POLL_MS);
    if (err == APM_ERR_HISTORY_CUT)
        monitor->cursor = 0; /* the observations were restored; evidence counts only once */
    if (err != APM_OK || next == monitor->cursor)
        return;
    if (exchange->page->n_lost > 0) {
        intake_tell(monitor, exchange->page->lost, exchange->page->n_lost);
        exchange->list_ms = clock_mono_ms() + HEARD_PAGE_MS;
    }
    monitor->next_cursor = next;
    if (is_end && exchange->page->n == 0) {
        monitor->cursor = next; /* nothing would be lost, so it need not be written */
        return;
    }
    const struct store_batch batch = {.origin = STORE_FROM_CURSOR,
                                      .number =
                                          exchange->has_deferred ? exchange->deferred_cursor : next,
                                      .rows = exchange->page->rows,
                                      .n = exchange->page->n};
    exchange->is_keeping = store_keep(monitor->store, &batch, on_kept, monitor) == APM_OK;
    if (!exchange->is_keeping)
        exchange->list_ms = clock_mono_ms() + RETRY_MS;
}

static void look(struct monitor *monitor, uint64_t now_ms)
{
    struct exchange *exchange = &monitor->exchange;
    const struct observation_filter filter = {.space = log_text(EXCHANGE_SPACE)};

    if (exchange->knows_more && exchange->has_deferred) {
        monitor->cursor = exchange->deferred_cursor;
        exchange->has_deferred = false;
    }
    exchange->knows_more = false;
    exchange->page->n = exchange->page->n_lost = 0;
    exchange->list =
        observation_client_list(exchange->observe, &filter, monitor->cursor, REPORT_ITEMS_MAX);
    if (exchange->list == 0)
        exchange->list_ms = now_ms + RETRY_MS;
}

/* ---- life ---- */

enum apm_err exchange_start(struct monitor *monitor)
{
    const struct observation_client_events events = {monitor, on_put, on_record, on_page};

    monitor->exchange.page = mem_new(1, sizeof(*monitor->exchange.page));
    monitor->exchange.observe = observation_client_new(monitor->env->zmq, monitor->env->loop,
                                                       monitor->env->run_dir, &events);
    return monitor->exchange.observe != nullptr ? APM_OK : APM_ERR_NO_DESCRIPTORS;
}

void exchange_stop(struct monitor *monitor)
{
    observation_client_destroy(&monitor->exchange.observe);
    free(monitor->exchange.page);
}

static bool may_look(const struct monitor *monitor)
{
    return monitor->is_loaded && monitor->exchange.list == 0 && !monitor->exchange.is_keeping;
}

void exchange_turn(struct monitor *monitor, uint64_t now_ms)
{
    if (has_lost(&monitor->exchange) && now_ms >= monitor->exchange.put_ms)
        publish_lost(&monitor->exchange);
    if (has_unpublished(monitor) && now_ms >= monitor->exchange.put_ms)
        publish(monitor);
    if (may_look(monitor) && now_ms >= monitor->exchange.list_ms)
        look(monitor, now_ms);
}

uint64_t exchange_deadline_ms(const struct monitor *monitor)
{
    uint64_t deadline = may_look(monitor) ? monitor->exchange.list_ms : CLOCK_NEVER;

    if ((has_unpublished(monitor) || has_lost(&monitor->exchange)) &&
        monitor->exchange.put_ms < deadline)
        deadline = monitor->exchange.put_ms;
    return deadline;
}
