#include "services/libapm2/engine/fanout.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned PAUSE_MIN_MS = 20;
constexpr unsigned PAUSE_MAX_MS = 1000;
constexpr unsigned PATIENCE_MAX_MS = 10000;
/* A link that comes up runs the owner, so these pauses only serve to notice a refusal. */
constexpr unsigned CONNECT_MIN_MS = 10;
constexpr unsigned CONNECT_MAX_MS = 400;

static const struct seats *seats_of(const struct fanout *fanout)
{
    return engine_seats(fanout->owner->engine);
}

struct fanout_query fanout_query_of(const char *verb, json_t *args)
{
    const struct fanout_query query = {verb, json_dumps(args, JSON_COMPACT), 0, nullptr};

    MUST(query.args != nullptr);
    json_decref(args);
    return query;
}

bool fanout_is_seated(const struct fanout *fanout)
{
    return fanout->generation == seats_of(fanout)->generation;
}

uint64_t fanout_travelling(const struct fanout *fanout)
{
    uint64_t seats = 0;

    for (uint32_t i = 0; i < fanout->n_seats && !fanout->is_urgent; i++) {
        const struct request *request = fanout->seats[i].request;
        if (request != nullptr && link_brings(seats_of(fanout)->seated[i], request->moved_bytes))
            seats |= seat_bit(i);
    }
    return seats;
}

void fanout_call(struct fanout *fanout, uint64_t seats, uint64_t at_ms)
{
    for (uint32_t i = 0; i < fanout->n_seats; i++) {
        struct fanout_seat *seat = &fanout->seats[i];
        fanout->called |= seats & seat_bit(i);
        if (seats_have(seats, i) && seat->request == nullptr && seat->ask_ms == CLOCK_NEVER)
            seat->ask_ms = at_ms;
    }
}

void fanout_widen(struct fanout *fanout, uint64_t seats)
{
    fanout_call(fanout, seats & ~fanout->called, 0);
}

void fanout_cancel(struct fanout *fanout, uint64_t seats)
{
    for (uint32_t i = 0; i < fanout->n_seats; i++) {
        if (!seats_have(seats, i))
            continue;
        request_free(&fanout->seats[i].request);
        fanout->seats[i].ask_ms = CLOCK_NEVER;
    }
    fanout->unsent &= ~seats;
}

void fanout_release(struct fanout *fanout)
{
    fanout_cancel(fanout, UINT64_MAX);
    list_remove(&fanout->on_seats.link);
    free(fanout->seats);
    *fanout = (struct fanout){
        .owner = fanout->owner, .rules = fanout->rules, .is_urgent = fanout->is_urgent};
}

void fanout_retry(struct fanout *fanout, uint32_t seat, uint64_t now_ms)
{
    struct fanout_seat *self = &fanout->seats[seat];

    fanout_cancel(fanout, seat_bit(seat));
    fanout->failing |= seat_bit(seat);
    self->ask_ms = now_ms + backoff_ms(PAUSE_MIN_MS, self->n_failures++, PAUSE_MAX_MS);
}

/* ---- in ---- */

static void take_seats(struct fanout *fanout, uint64_t now_ms)
{
    const struct seats *seats = seats_of(fanout);

    fanout_release(fanout);
    fanout->generation = seats->generation;
    fanout->n_seats = seats->n;
    fanout->n_needed = seats->n_needed;
    fanout->seats = mem_new(seats->n, sizeof(*fanout->seats));
    fanout_cancel(fanout, UINT64_MAX);
    fanout->on_seats.task = fanout->owner;
    list_append(&fanout->owner->engine->on_seats, &fanout->on_seats.link);
    fanout->rules->reset(fanout, now_ms);
}

/* A slow node gets more time for each repetition. A new connection has lost the query. */
static uint64_t due_ms(const struct fanout *fanout, uint32_t i)
{
    const struct fanout_seat *seat = &fanout->seats[i];
    const struct link *link = seats_of(fanout)->seated[i];
    const bool is_upload = fanout->report.size >= LARGE_COPY_BYTES_MIN;
    uint32_t n_timeouts = seats_have(fanout->silent, i) ? seat->n_failures : 0;

    if (link->client == nullptr || link->changed_ms > seat->asked_ms)
        return seat->asked_ms + CONNECT_MAX_MS;
    return max_u64(seat->asked_ms + seat->hold_ms, is_upload ? link->clogged_ms : 0) +
           seat_allowance_ms(seats_of(fanout), i) +
           retry_pause_ms(fanout->rules->patience_ms, n_timeouts, PATIENCE_MAX_MS);
}

static uint64_t timeout_ms(const struct fanout *fanout, uint32_t i)
{
    return max_u64(due_ms(fanout, i), fanout->seats[i].excused_until_ms);
}

static void hear(struct fanout *fanout, uint32_t i, uint64_t now_ms)
{
    struct fanout_seat *seat = &fanout->seats[i];
    struct request *reply = seat->request;

    seat->request = nullptr;
    fanout->silent &= ~seat_bit(i);
    fanout->failing &= ~seat_bit(i);
    if (fanout->rules->hear(fanout, i, &reply, now_ms) == FANOUT_RETRY)
        fanout_retry(fanout, i, now_ms);
    else
        seat->n_failures = 0;
    request_free(&reply);
}

/* A repetition keeps its number, so a late answer still counts. A query that waits at the node is
 * replaced, because times in its answer count from its beginning. */
static void time_out(struct fanout *fanout, uint32_t i, uint64_t now_ms)
{
    const struct link *link = seats_of(fanout)->seated[i];
    struct fanout_seat *seat = &fanout->seats[i];

    fanout->failing |= seat_bit(i) & ~fanout_travelling(fanout);
    if (link_is_transferring(link) && !(fanout->is_urgent && link_express(link) != nullptr)) {
        seat->excused_until_ms = now_ms + LINK_TRANSFER_POLL_MS;
        return;
    }
    seat->n_failures = seats_have(fanout->silent, i) ? seat->n_failures + 1 : 1;
    fanout->silent |= seat_bit(i);
    seats_probe(seats_of(fanout));
    fanout->owner->engine->failover.is_failing |= fanout->n_seats == 1;
    if (seat->hold_ms == 0 && request_send(seat->request)) {
        seat->asked_ms = io_now_ms();
        return;
    }
    request_free(&seat->request);
    seat->ask_ms = now_ms;
}

void fanout_collect(struct fanout *fanout, uint64_t now_ms)
{
    if (!fanout_is_seated(fanout))
        take_seats(fanout, now_ms);
    for (uint32_t i = 0; i < fanout->n_seats; i++) {
        const struct link *link = seats_of(fanout)->seated[i];
        if (request_is_done(fanout->seats[i].request))
            hear(fanout, i, now_ms);
        else if (fanout->seats[i].request != nullptr && now_ms >= timeout_ms(fanout, i))
            time_out(fanout, i, now_ms);
        else if (seats_have(fanout->unsent, i) && link_is_failing(link))
            fanout->failing |= seat_bit(i);
    }
}

/* ---- out ---- */

static void ask(struct fanout *fanout, uint32_t i, uint64_t now_ms)
{
    const struct fanout_query query = fanout->rules->query(fanout, i);
    struct fanout_seat *seat = &fanout->seats[i];
    bool was_unsent = seats_have(fanout->unsent, i);

    seat->request = request_for_seat(fanout->owner, i, query.verb, query.args);
    seat->request->flags |= fanout->is_urgent ? REQUEST_URGENT : 0;
    seat->request->report = fanout->report;
    seat->request->read = query.read;
    if (!request_send(seat->request)) {
        request_free(&seat->request);
        fanout->unsent |= seat_bit(i);
        seat->ask_ms = now_ms + backoff_ms(CONNECT_MIN_MS, seat->n_failures++, CONNECT_MAX_MS);
        if (!was_unsent)
            task_soon(fanout->owner); /* it may want to ask another */
        return;
    }
    *seat = (struct fanout_seat){seat->request,
                                 CLOCK_NEVER,
                                 io_now_ms(),
                                 query.hold_ms,
                                 was_unsent ? 0 : seat->n_failures,
                                 0};
    fanout->unsent &= ~seat_bit(i);
    fanout->reached |= seat_bit(i);
}

void fanout_send(struct fanout *fanout, uint64_t now_ms)
{
    for (uint32_t i = 0; i < fanout->n_seats; i++) {
        const struct fanout_seat *seat = &fanout->seats[i];
        if (now_ms >= seat->ask_ms ||
            (seats_have(fanout->unsent, i) && link_is_up(seats_of(fanout)->seated[i])))
            ask(fanout, i, now_ms);
        task_at(fanout->owner, seat->request != nullptr ? timeout_ms(fanout, i) : seat->ask_ms);
    }
}
