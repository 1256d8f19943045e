#include "services/libapm2/observe/canvass.h"

#include <stdlib.h>

#include "common/platform/json/json_read.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/base/failure.h"

/* After so long another node is asked too, and after PATIENT times that fewer answers will do. */
constexpr unsigned SLOW_MS = 1000;
constexpr unsigned PATIENT = 3;
/* A node that was silent is asked last for a while, and is hardly waited for. */
constexpr unsigned SUSPECT_MS = 15000;
constexpr unsigned SUSPECT_SLOW_MS = 50;

struct suspects {
    uint64_t until_ms[VALIDATORS_MAX];
};

static uint64_t *suspicion_of(const struct canvass *canvass, uint32_t seat)
{
    static const struct engine_part part = {.size = sizeof(struct suspects)};

    return &((struct suspects *)engine_part(canvass->fanout.owner->engine, &part))->until_ms[seat];
}

static const struct seats *seats_of(const struct canvass *canvass)
{
    return engine_seats(canvass->fanout.owner->engine);
}

const char *canvass_node(const struct canvass *canvass, uint32_t seat)
{
    return seats_of(canvass)->seated[seat]->node;
}

static void forget(struct canvass *canvass)
{
    for (; canvass->known != 0; canvass->known &= canvass->known - 1)
        json_decref(canvass->seats[seats_first(canvass->known)].answer);
    free(canvass->seats);
    canvass->seats = nullptr;
    canvass->answered = canvass->refused = canvass->busy = canvass->unsure = 0;
}

static void reset(struct fanout *fanout, uint64_t)
{
    struct canvass *canvass = OWNER_OF(fanout, struct canvass, fanout);

    canvass->was_reseated |= canvass->report.size > 0 && (canvass->answered | canvass->unsure) != 0;
    forget(canvass);
    canvass->seats = mem_new(fanout->n_seats, sizeof(*canvass->seats));
}

static struct fanout_query query(struct fanout *fanout, uint32_t)
{
    const struct canvass *canvass = OWNER_OF(fanout, struct canvass, fanout);

    fanout->report = canvass->report;
    return (struct fanout_query){"observations",
                                 canvass->args != nullptr ? json_dumps(canvass->args, JSON_COMPACT)
                                                          : nullptr,
                                 canvass->hold_ms, nullptr};
}

/* This allows more than answer_read: a full page may end with a value and a defect that each
 * consist of 65,000 empty objects. */
static json_t *read_answer(const char *text)
{
    struct error_detail detail;

    return json_check_cost(log_text(text), 96u * MIB, &detail) == APM_OK
               ? json_loads(text, JSON_ALLOW_NUL, nullptr)
               : nullptr;
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t seat, struct request **reply,
                                uint64_t now_ms)
{
    struct canvass *canvass = OWNER_OF(fanout, struct canvass, fanout);
    struct canvass_seat *own = &canvass->seats[seat];

    own->heard_ms = now_ms;
    *suspicion_of(canvass, seat) = 0;
    canvass->busy &= ~seat_bit(seat);
    canvass->refused &= ~seat_bit(seat);
    if (fanout->seats[seat].n_failures == 0 || own->why.error[0] != 0)
        canvass->unsure &= ~seat_bit(seat);
    if (seats_have(canvass->known, seat))
        json_decref(own->answer);
    canvass->known &= ~seat_bit(seat);
    own->answer = (*reply)->answer != nullptr ? read_answer((*reply)->answer) : nullptr;
    if (json_is_object(own->answer)) {
        canvass->answered |= seat_bit(seat);
        canvass->known |= seat_bit(seat);
        return FANOUT_HEARD;
    }
    json_decref(own->answer);
    own->why = (*reply)->receipt.detail;
    if ((*reply)->answer != nullptr)
        (void)apm2_fail(&own->why, APM_ERR_FAILED, "a node sent an unreadable answer");
    const struct refusal refusal = refusal_in(&own->why);
    if (refusal.kind == REFUSAL_UNKNOWN_QUERY)
        (void)apm2_fail(&own->why, APM_ERR_REJECTED,
                        "the node's version serves observations only on its own host: upgrade it");
    canvass->busy |= refusal.err == APM_ERR_BUSY ? seat_bit(seat) : 0;
    if (refusal.is_transient || refusal.err == APM_ERR_UNREACHABLE ||
        refusal.err == APM_ERR_DB_UNREACHABLE) {
        fanout->owner->engine->failover.is_failing |= fanout->n_seats == 1;
        return FANOUT_RETRY;
    }
    canvass->refused |= seat_bit(seat);
    return FANOUT_HEARD;
}

void canvass_begin(struct canvass *canvass, struct task *owner)
{
    static const struct fanout_rules rules = {RETRY_PATIENCE_MS, reset, query, hear};

    forget(canvass);
    fanout_release(&canvass->fanout);
    canvass->fanout = (struct fanout){.owner = owner, .rules = &rules};
}

void canvass_repeat(struct canvass *canvass)
{
    canvass->fanout.called &= ~(canvass->answered | canvass->refused);
    canvass->answered = canvass->refused = 0;
}

void canvass_release(struct canvass *canvass)
{
    canvass_begin(canvass, canvass->fanout.owner);
    json_decref(canvass->args);
    canvass->args = nullptr;
}

void canvass_collect(struct canvass *canvass, uint64_t now_ms)
{
    fanout_collect(&canvass->fanout, now_ms);
    if (canvass->report.size > 0 && canvass->report.size < CANVASS_SMALL_BYTES)
        return; /* it only waits behind a transfer, so another node should get it */
    const uint64_t travelling = fanout_travelling(&canvass->fanout);
    for (uint64_t left = travelling; left != 0; left &= left - 1)
        canvass->seats[seats_first(left)].moved_ms = now_ms;
    if (travelling != 0)
        task_at(canvass->fanout.owner, now_ms + LINK_TRANSFER_POLL_MS);
}

/* The seats that may still answer within `patience` times the usual. */
static uint64_t find_awaited(const struct canvass *canvass, uint32_t patience, uint64_t now_ms)
{
    const struct fanout *fanout = &canvass->fanout;
    uint64_t awaited = fanout->called & ~canvass->answered & ~canvass->refused &
                       (~fanout->failing | canvass->busy);

    for (uint32_t i = 0; i < fanout->n_seats; i++) {
        const struct fanout_seat *seat = &fanout->seats[i];
        const bool is_sent = seat->request != nullptr && !seats_have(canvass->busy, i);
        const uint64_t since_ms =
            is_sent ? max_u64(seat->asked_ms + seat->hold_ms, canvass->seats[i].moved_ms)
                    : canvass->seats[i].called_ms;
        const bool is_suspect = now_ms < *suspicion_of(canvass, i);
        const uint64_t until_ms = since_ms + patience * ((is_suspect ? SUSPECT_SLOW_MS : SLOW_MS) +
                                                         seats_of(canvass)->allowance_ms);
        if (seats_have(awaited, i) && now_ms < until_ms)
            task_at(fanout->owner, until_ms);
        else
            awaited &= ~seat_bit(i);
    }
    return awaited;
}

/* A node that does not know of its removal answers with values that never change. */
static bool has_left_the_validators(const struct link *link)
{
    const struct membership *members = &link->cluster->newest->members;

    return member_index(members, link->node) == members->n;
}

static uint64_t choose_next(const struct canvass *canvass, uint64_t now_ms)
{
    const struct seats *seats = seats_of(canvass);
    const uint64_t left = seats_all(seats) & ~canvass->fanout.called & ~canvass->shunned;
    uint64_t good = left & ~seats_where(seats, link_is_of_little_use) &
                    ~seats_where(seats, has_left_the_validators);

    for (uint32_t i = 0; i < seats->n; i++) {
        if (seats_have(good, i) && strcmp(canvass_node(canvass, i), canvass->preferred) == 0)
            return seat_bit(i);
        if (now_ms < *suspicion_of(canvass, i))
            good &= ~seat_bit(i);
    }
    return seats_fill(seats, 0, good != 0 ? good : left, 1);
}

bool canvass_gather(struct canvass *canvass, uint32_t n_wanted, uint64_t now_ms)
{
    struct fanout *fanout = &canvass->fanout;
    uint64_t counted = canvass->answered | find_awaited(canvass, 1, now_ms), next = 0;

    while (seats_count(counted) < n_wanted && (next = choose_next(canvass, now_ms)) != 0) {
        canvass->seats[seats_first(next)].called_ms = now_ms;
        fanout_widen(fanout, next);
        counted |= next;
    }
    if (seats_count(canvass->answered) < n_wanted) {
        fanout_send(fanout, now_ms);
        for (uint32_t i = 0; i < fanout->n_seats; i++)
            canvass->unsure |= fanout->seats[i].request != nullptr ? seat_bit(i) : 0;
        if ((find_awaited(canvass, 1, now_ms) | find_awaited(canvass, PATIENT, now_ms)) != 0)
            return false;
    }
    for (uint32_t i = 0; i < fanout->n_seats && canvass->answered != 0; i++)
        if (seats_have(fanout->called & ~counted, i) && canvass->seats[i].why.error[0] == 0 &&
            now_ms >= *suspicion_of(canvass, i))
            *suspicion_of(canvass, i) = now_ms + SUSPECT_MS;
    return true;
}

bool canvass_has_busy_node(const struct canvass *canvass, uint64_t now_ms)
{
    const uint64_t patience_ms =
        RETRY_PATIENCE_MS + canvass->hold_ms + seats_of(canvass)->allowance_ms;

    for (uint64_t left = canvass->busy; left != 0; left &= left - 1)
        if (now_ms < canvass->seats[seats_first(left)].heard_ms + patience_ms)
            return true;
    /* The link to a node that has no free connection pauses for longer than that. */
    return (canvass->busy & seats_where(seats_of(canvass), link_is_over_limit)) != 0;
}

uint32_t canvass_explain(const struct canvass *canvass, struct apm2_error_detail *ret_detail)
{
    const uint32_t n = canvass->fanout.n_seats;
    uint32_t most = 0;

    if (canvass->fanout.reached == 0)
        seats_explain_unsent(seats_of(canvass), ret_detail);
    else
        seats_fail(seats_of(canvass), APM_ERR_TIMED_OUT, NO_ANSWER_TEXT, ret_detail);
    for (uint32_t i = 0; i < n; i++) {
        const struct apm2_error_detail *why = &canvass->seats[i].why;
        uint32_t n_alike = 0;
        for (uint32_t k = 0; k < n; k++)
            n_alike += seats_have(canvass->refused, k) &&
                       strcmp(canvass->seats[k].why.error, why->error) == 0;
        if (why->error[0] != 0 && !seats_have(canvass->answered, i) && n_alike >= most) {
            *ret_detail = *why;
            most = n_alike;
        }
    }
    return most;
}
