#include "common/platform/net/port_watch.h"

#include <stdlib.h>

#include "common/platform/net/port_round.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned TURN_MS = 400;
#define PLACES (VALIDATORS_MAX * PORT_KINDS)
/* A port that does not answer holds up its round, so a second one may run beside it. */
constexpr unsigned ROUNDS_MAX = 2;

struct place {
    struct port_target target;
    enum port_need need;
    bool is_set;        /* since the last turn */
    uint64_t round;     /* the number of the round that probes it now; 0: none */
    uint64_t probed_ms; /* when its last result came; 0: it is due at once */
    struct port_record record;
};

struct running {
    struct port_round *round; /* nullptr: free */
    uint64_t number;
    uint32_t n, places[PORT_PROBES_MAX];
};

struct port_watch {
    enum port_kind own_kind;
    struct curve_pair own;
    uint64_t turned_ms, n_rounds;
    uint32_t next; /* the place at which the next round begins to look */
    struct running running[ROUNDS_MAX];
    struct place places[PLACES];
};

struct port_watch *port_watch_new(enum port_kind own_kind, const struct curve_pair *own)
{
    struct port_watch *watch = mem_new(1, sizeof(*watch));

    watch->own_kind = own_kind;
    watch->own = *own;
    return watch;
}

void port_watch_destroy(struct port_watch **watch)
{
    if (*watch == nullptr)
        return;
    for (uint32_t i = 0; i < ROUNDS_MAX; i++)
        port_round_end(&(*watch)->running[i].round);
    curve_pair_wipe(&(*watch)->own);
    free(*watch);
    *watch = nullptr;
}

static uint32_t index_of(uint32_t validator, enum port_kind kind)
{
    MUST(validator < VALIDATORS_MAX);
    return validator * PORT_KINDS + kind;
}

const struct port_record *port_watch_record(const struct port_watch *watch, uint32_t validator,
                                            enum port_kind kind)
{
    return &watch->places[index_of(validator, kind)].record;
}

const struct port_target *port_watch_target(const struct port_watch *watch, uint32_t validator,
                                            enum port_kind kind)
{
    return &watch->places[index_of(validator, kind)].target;
}

static void forget(struct place *place)
{
    place->record = (struct port_record){.cause = PORT_UNKNOWN};
    place->round = place->probed_ms = 0;
}

void port_watch_forget(struct port_watch *watch, uint32_t validator, enum port_kind kind)
{
    forget(&watch->places[index_of(validator, kind)]);
}

void port_watch_set(struct port_watch *watch, uint32_t validator, const struct port_target *target,
                    enum port_need need)
{
    struct place *place = &watch->places[index_of(validator, target->kind)];

    if (!port_target_eq(&place->target, target)) {
        forget(place);
        place->target = *target;
    }
    place->need = target->port != 0 ? need : PORT_NEED_NONE;
    place->is_set = true;
}

bool port_watch_is_due(const struct port_watch *watch, uint64_t now_ms)
{
    return now_ms >= watch->turned_ms + TURN_MS;
}

/* ---- results ---- */

/* A port that fails again and again for a moment causes no more probes than a suspect one. */
static void probe_others_soon(struct port_watch *watch, uint64_t now_ms)
{
    for (uint32_t i = 0; i < PLACES; i++) {
        struct place *place = &watch->places[i];
        if (place->record.cause == PORT_WORKS && now_ms >= place->probed_ms + PORT_FAILING_MS / 2)
            place->probed_ms = 0;
    }
}

static void collect(struct port_watch *watch, struct running *running, uint64_t now_ms)
{
    const struct port_probe *results = port_round_results(running->round);
    bool has_news = false;

    if (results == nullptr)
        return;
    for (uint32_t i = 0; i < running->n; i++) {
        struct place *place = &watch->places[running->places[i]];
        if (place->round != running->number)
            continue;
        has_news |= place->record.last == PORT_WORKS && port_cause_is_fault(results[i].cause);
        port_record_add(&place->record, results[i].cause, now_ms);
        place->round = 0;
        place->probed_ms = now_ms;
    }
    port_round_end(&running->round);
    if (has_news)
        probe_others_soon(watch, now_ms);
}

/* ---- probes ---- */

/* A peer's greeting port that has never answered is probably not meant for this node. */
static bool is_urgent(const struct place *place)
{
    const bool is_expected =
        place->target.kind != PORT_GREETING || place->target.is_own || place->record.has_worked;

    return place->need == PORT_NEED_SUSPECT || port_record_is_in_doubt(&place->record) ||
           (port_cause_is_fault(place->record.last) && is_expected);
}

static bool is_due(const struct place *place, uint32_t validator, uint64_t now_ms)
{
    /* The golden ratio spreads any number of validators well over the period. */
    const uint64_t shift_ms = (uint64_t)validator * (PORT_WATCH_PERIOD_MS * 382 / 1000);

    if (place->need == PORT_NEED_NONE || place->round != 0)
        return false;
    if (place->probed_ms == 0)
        return true;
    if (is_urgent(place))
        return now_ms >= place->probed_ms + PORT_WATCH_AGAIN_MS;
    return (now_ms + shift_ms) / PORT_WATCH_PERIOD_MS >
           (place->probed_ms + shift_ms) / PORT_WATCH_PERIOD_MS;
}

static void start_round(struct port_watch *watch, struct running *running, uint64_t now_ms)
{
    UNCLEARED struct port_probe probes[PORT_PROBES_MAX];
    const uint32_t first = watch->next;

    running->n = 0;
    for (uint32_t k = 0; k < PLACES && running->n < PORT_PROBES_MAX; k++) {
        const uint32_t i = (first + k) % PLACES;
        const struct port_target *target = &watch->places[i].target;
        if (!is_due(&watch->places[i], i / PORT_KINDS, now_ms))
            continue;
        const bool asks_admission = target->kind == watch->own_kind && !target->is_own;
        probes[running->n] =
            (struct port_probe){.target = *target, .own = asks_admission ? &watch->own : nullptr};
        running->places[running->n++] = i;
        watch->next = i + 1;
    }
    running->round = running->n > 0 ? port_round_start(probes, running->n) : nullptr;
    running->number = ++watch->n_rounds;
    for (uint32_t i = 0; running->round != nullptr && i < running->n; i++)
        watch->places[running->places[i]].round = running->number;
}

void port_watch_turn(struct port_watch *watch, uint64_t now_ms)
{
    struct running *free_one = nullptr;

    watch->turned_ms = now_ms;
    for (uint32_t i = 0; i < PLACES; i++) {
        struct place *place = &watch->places[i];
        if (!place->is_set)
            place->need = PORT_NEED_NONE;
        if (place->need == PORT_NEED_NONE)
            forget(place);
        place->is_set = false;
    }
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        if (watch->running[i].round != nullptr)
            collect(watch, &watch->running[i], now_ms);
        if (watch->running[i].round == nullptr)
            free_one = &watch->running[i];
    }
    if (free_one != nullptr)
        start_round(watch, free_one, now_ms);
}
