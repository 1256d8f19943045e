#include "common/platform/service/observation_client.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/sibling.h"
#include "common/pure/base/must.h"

#define PUT_BYTES_MAX (OBSERVATION_BYTES_MAX + 4u * KIB)

/* A request that is owed its callback. */
struct asked {
    uint64_t number; /* 0: free */
    uint64_t deadline_ms;
    bool is_put;
};

struct observation_client {
    struct sibling_client *sibling;
    struct loop *loop;
    struct observation_client_events events;
    uint64_t last_number;
    struct asked asked[OBSERVATION_CLIENT_REQUESTS_MAX];
    uint8_t out[PUT_BYTES_MAX];
};

/* ---- answers ---- */

static void finish_put(struct observation_client *observe, uint64_t number, enum apm_err err,
                       const struct wire_observe_put_reply *reply)
{
    static const struct hash none = {{0}};

    if (observe->events.put != nullptr)
        observe->events.put(observe->events.context, number, err,
                            reply != nullptr ? &reply->feed : &none,
                            reply != nullptr ? reply->seq : 0);
}

bool observation_record_decode(struct span bytes, struct observation_record *ret_observed)
{
    struct wire_observed item;

    if (wire_decode_as(WIRE_observed, bytes, &item) != WIRE_OK ||
        wire_decode_as(WIRE_feed_record, item.record, &ret_observed->record) != WIRE_OK)
        return false;
    ret_observed->cursor = item.cursor;
    ret_observed->feed = item.feed;
    ret_observed->held = item.held;
    return true;
}

static void finish_page(struct observation_client *observe, uint64_t number, enum apm_err err,
                        const struct wire_observe_page *page)
{
    size_t cursor = 0;
    struct span bytes;

    while (page != nullptr && blobs_next(&page->records, &cursor, &bytes)) {
        struct observation_record observed;
        if (observation_record_decode(bytes, &observed) && observe->events.record != nullptr)
            observe->events.record(observe->events.context, number, &observed);
    }
    if (observe->events.page != nullptr)
        observe->events.page(observe->events.context, number, err, page != nullptr ? page->next : 0,
                             page != nullptr && page->is_end != 0);
}

/* Frees the request before its callback, which may ask for more. */
static bool settle(struct observation_client *observe, uint64_t number, bool is_put)
{
    for (uint32_t i = 0; i < OBSERVATION_CLIENT_REQUESTS_MAX; i++) {
        struct asked *asked = &observe->asked[i];
        if (asked->number == 0 || asked->number != number || asked->is_put != is_put)
            continue;
        asked->number = 0;
        return true;
    }
    return false;
}

static void take(void *arg, struct span frame)
{
    struct observation_client *observe = arg;
    struct wire_message message;

    if (wire_decode(frame, &message) != WIRE_OK)
        return;
    if (message.id == WIRE_observe_put_reply) {
        const struct wire_observe_put_reply *reply = &message.observe_put_reply;
        if (settle(observe, reply->request, true))
            finish_put(observe, reply->request, admin_err_named(reply->error), reply);
    } else if (message.id == WIRE_observe_page) {
        const struct wire_observe_page *page = &message.observe_page;
        if (settle(observe, page->request, false))
            finish_page(observe, page->request, admin_err_named(page->error), page);
    }
}

/* ---- time ---- */

static void give_up(struct observation_client *observe, struct asked *asked)
{
    struct asked gone = *asked;

    asked->number = 0;
    if (gone.is_put)
        finish_put(observe, gone.number, APM_ERR_TIMED_OUT, nullptr);
    else
        finish_page(observe, gone.number, APM_ERR_TIMED_OUT, nullptr);
}

static void turn(void *arg, uint64_t now_ms)
{
    struct observation_client *observe = arg;

    for (uint32_t i = 0; i < OBSERVATION_CLIENT_REQUESTS_MAX; i++)
        if (observe->asked[i].number != 0 && observe->asked[i].deadline_ms <= now_ms)
            give_up(observe, &observe->asked[i]);
}

static uint64_t deadline_ms(void *arg)
{
    const struct observation_client *observe = arg;
    uint64_t first = CLOCK_NEVER;

    for (uint32_t i = 0; i < OBSERVATION_CLIENT_REQUESTS_MAX; i++)
        if (observe->asked[i].number != 0 && observe->asked[i].deadline_ms < first)
            first = observe->asked[i].deadline_ms;
    return first;
}

/* ---- questions ---- */

static struct asked *free_place(struct observation_client *observe)
{
    for (uint32_t i = 0; i < OBSERVATION_CLIENT_REQUESTS_MAX; i++)
        if (observe->asked[i].number == 0)
            return &observe->asked[i];
    return nullptr;
}

/* The message already names the number `last_number + 1`. */
static uint64_t send(struct observation_client *observe, enum wire_id id, const void *message)
{
    struct asked *asked = free_place(observe);
    size_t size =
        asked == nullptr ? 0 : wire_encode(id, message, observe->out, sizeof(observe->out));

    /* Without a connection this fails at once: nothing waits in a queue
     * that its writer has given up. */
    if (size == 0 || !sibling_send(observe->sibling, span_of(observe->out, size)))
        return 0;
    *asked = (struct asked){++observe->last_number, clock_mono_ms() + OBSERVATION_CLIENT_TIMEOUT_MS,
                            id == WIRE_observe_put};
    return asked->number;
}

uint64_t observation_client_put(struct observation_client *observe,
                                const struct observation *observation)
{
    const struct wire_observe_put put = {
        .request = observe->last_number + 1,
        .space = observation->space,
        .kind = observation->kind,
        .key = observation->key,
        .schema = observation->schema,
        .payload = observation->payload,
        .once = observation->once,
    };
    return send(observe, WIRE_observe_put, &put);
}

uint64_t observation_client_list(struct observation_client *observe,
                                 const struct observation_filter *filter, uint64_t after,
                                 uint64_t limit)
{
    const struct wire_observe_list list = {
        .request = observe->last_number + 1,
        .after = after,
        .limit = limit,
        .space = filter->space,
        .kind = filter->kind,
        .key = filter->key,
    };
    return send(observe, WIRE_observe_list, &list);
}

/* ---- life ---- */

struct observation_client *observation_client_new(void *zmq, struct loop *loop, const char *run_dir,
                                                  const struct observation_client_events *events)
{
    struct observation_client *observe = mem_new(1, sizeof(*observe));
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config config = {
        .zmq = zmq,
        .loop = loop,
        .path = path,
        .reconnect_ms = 200,
        .reconnect_max_ms = 2000,
        .received = take,
        .arg = observe,
    };

    observe->loop = loop;
    observe->events = *events;
    /* The bound on run_dir leaves room for this socket's name. */
    MUST(admin_path(run_dir, "apm2-anti-entropy", path) == APM_OK);
    if (sibling_open(&config, &observe->sibling) != APM_OK) {
        free(observe);
        return nullptr;
    }
    loop_add_hook(loop, (struct loop_hook){turn, deadline_ms, observe});
    return observe;
}

void observation_client_destroy(struct observation_client **observe)
{
    if (*observe == nullptr)
        return;
    loop_remove_hook((*observe)->loop, *observe);
    sibling_close(&(*observe)->sibling);
    free(*observe);
    *observe = nullptr;
}
