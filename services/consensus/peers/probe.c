/* PROBE 1: every few seconds a validator writes its safety record anew and signs a probe with it,
 * so that the others see that its disk, its database and its signer still work where nothing is
 * being decided. Heartbeats carry the probe, and are passed on around a cut link (PROBE 2). */
#include "services/consensus/peers/peers.h"

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/pure/governance/rules.h"
#include "common/pure/health/work.h"

/* Answers beyond those that the protocol needs, so that everybody can measure everybody. */
constexpr unsigned ANSWER_PERIOD_MS = 2000;

static uint64_t period_ms(const struct peers *peers)
{
    return work_probe_period_ms(peers->driver->config.round_timeout_ms);
}

uint64_t peers_idle_ms(const struct peers *peers)
{
    return work_idle_ms(peers->driver->config.round_timeout_ms);
}

static void count_probe(struct peers *peers, uint32_t validator, uint64_t hears)
{
    const uint64_t now_ms = clock_mono_ms();
    uint64_t present = peers_heard_set(peers);

    for (uint32_t i = 0; i < peers->roster->members->n; i++)
        present |= peers_is_relayed(peers, i, now_ms) ? bit_u64(i) : 0;
    /* These probes have waited while this node stood still, so it cannot tell who was running. */
    if (peer_watch_awake_ms(&peers->watch, now_ms) < peers_silence_ms(peers))
        present = 0;
    watched_peer_take_probe(&peers->watch.peers[validator], hears, present, now_ms);
}

/* ---- our own ---- */

static bool may_probe(const struct peers *peers)
{
    return peers->driver->phase == NODE_RUNNING && peers->driver->view.is_admitted &&
           !peers->driver->view.is_observing && peers->driver->view.self != VALIDATOR_NONE &&
           !peers->prober.is_under_way;
}

static uint64_t next_probe_ms(const struct peers *peers)
{
    if (peers->prober.asked_ms == 0)
        return 0;
    return beat_next_ms(peers->roster->card.id, peers->prober.asked_ms, period_ms(peers));
}

bool probe_is_due(const struct peers *peers, uint64_t now_ms)
{
    return may_probe(peers) && now_ms >= next_probe_ms(peers);
}

void probe_asked(struct peers *peers, uint64_t now_ms, bool is_under_way)
{
    peers->prober.asked_ms = now_ms;
    peers->prober.is_under_way = is_under_way;
}

uint64_t probe_deadline(const struct peers *peers)
{
    return may_probe(peers) ? next_probe_ms(peers) : CLOCK_NEVER;
}

uint64_t probe_ask(struct peers *peers)
{
    peers->prober.hears = peers_heard_set(peers);
    return peers->prober.hears;
}

void probe_written(struct peers *peers, uint64_t number, const struct sig *signature)
{
    struct prober *prober = &peers->prober;

    prober->is_under_way = false;
    prober->number = number;
    prober->said_hears = prober->hears;
    prober->signature = *signature;
    count_probe(peers, peers->roster->self, prober->hears);
}

/* ---- heartbeats ---- */

/* Programs before version 3 of the rules would count the message as malformed. */
static void send_wall_clock(struct peers *peers, uint32_t to, uint64_t sent_ms)
{
    const struct wire_wall_clock message = {.sent_ms = sent_ms, .wall_ms = clock_wall_ms()};

    if (steady_clock_step_ms(&peers->driver->clock) != 0 && to < VALIDATORS_MAX &&
        peers->watch.peers[to].rules >= RULES_TIME)
        peers_send(peers, to, WIRE_wall_clock, &message);
}

void probe_send_heartbeat(struct peers *peers, uint32_t to, const struct wire_heartbeat *heartbeat,
                          enum duty duty)
{
    const struct prober *prober = &peers->prober;
    struct wire_heartbeat *beat = &peers->beat;

    *beat = *heartbeat;
    beat->stamp_ms = clock_mono_ms();
    beat->sent_ms = steady_clock_own(&peers->driver->clock, clock_boot_ms());
    if (heartbeat_is(beat, HEARTBEAT_ANSWER)) {
        beat->stamp_ms = to < VALIDATORS_MAX ? peers->watch.peers[to].stamp_ms : 0;
        send_wall_clock(peers, to, beat->sent_ms);
    } else {
        echo_watch_sent(&peers->echoes, beat->stamp_ms);
    }
    beat->duty = duty;
    beat->rules = rules_known;
    beat->probe = prober->number;
    beat->hears = prober->said_hears;
    beat->signature = prober->signature;
    peers_send(peers, to, WIRE_heartbeat, beat);
}

void probe_answer(struct peers *peers, uint32_t to, enum duty duty)
{
    struct watched_peer *peer = &peers->watch.peers[to];
    struct wire_heartbeat beat = peers->beat;
    uint64_t now_ms = clock_mono_ms();

    /* Of two machines with one key both are answered, so that the original learns of the other. */
    if (peer->answered_ms != 0 && now_ms < peer->answered_ms + ANSWER_PERIOD_MS &&
        !peer_watch_is_double(&peers->watch, to, now_ms))
        return;
    peer->answered_ms = now_ms;
    if (beat.epoch == 0)
        return; /* none was sent yet */
    beat.reply = HEARTBEAT_ANSWER | (beat.reply & HEARTBEAT_COLD);
    probe_send_heartbeat(peers, to, &beat, duty);
}

static bool is_genuine(const struct peers *peers, const struct wire_relayed_heartbeat *said)
{
    const struct validator_set *set = core_set(peers->driver->core);
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_probe(&set->chain, said->probe, said->hears, statement);

    return said->validator < set->n &&
           set->check(&set->keys[said->validator], span_of(statement, size), &said->signature);
}

/* Only a higher number than ever before counts, so that nobody lives on an old probe. */
static void take_probe(struct peers *peers, uint32_t from,
                       const struct wire_relayed_heartbeat *said)
{
    struct watched_peer *peer = &peers->watch.peers[said->validator];

    if (said->probe <= peer->probe || !check_budget_allows(&peers->checks, from, clock_mono_ms()))
        return;
    peers_checked(peers, from);
    if (!is_genuine(peers, said)) {
        peers_refuse(peers, from, LABEL_bad_signature, "probe");
        return;
    }
    peer->probe = said->probe;
    count_probe(peers, (uint32_t)said->validator, said->hears);
}

/* To each validator whose last probe says that it does not hear the sender. The leader sends more
 * heartbeats than that needs. */
static void pass_on(struct peers *peers, const struct wire_relayed_heartbeat *said)
{
    struct watched_peer *sender = &peers->watch.peers[said->validator];
    const uint64_t now_ms = clock_mono_ms();

    if (now_ms < sender->passed_on_ms + peers->driver->config.round_timeout_ms / 3 ||
        said->probe != sender->probe || said->hears != sender->hears)
        return;
    sender->passed_on_ms = now_ms;
    for (uint32_t i = 0; i < peers->roster->members->n; i++) {
        const struct watched_peer *peer = &peers->watch.peers[i];
        if (i != peers->roster->self && i != said->validator && peer->rules >= RULES_LINES_KNOWN &&
            now_ms < peer->worked_ms + peers_idle_ms(peers) &&
            (peer->hears & bit_u64((uint32_t)said->validator)) == 0)
            peers_send(peers, i, WIRE_relayed_heartbeat, said);
    }
}

/* The sender may lie about the duty and the height, but it cannot make up a probe. */
void probe_take_relayed(struct peers *peers, uint32_t from,
                        const struct wire_relayed_heartbeat *relayed)
{
    const uint32_t n = peers->roster->members->n;
    const uint64_t now_ms = clock_mono_ms();

    if (from >= n || relayed->validator >= n || relayed->validator == peers->roster->self ||
        relayed->epoch != core_set(peers->driver->core)->epoch ||
        peers_is_heard(peers, (uint32_t)relayed->validator, now_ms))
        return;
    struct watched_peer *peer = &peers->watch.peers[relayed->validator];
    take_probe(peers, from, relayed);
    if (now_ms >= peer->worked_ms + peers_idle_ms(peers))
        return;
    peer->relayed_ms = now_ms;
    peer->duty = relayed->duty;
    peer->executed_height = relayed->executed_height;
}

static void measure(struct peers *peers, uint32_t from, const struct wire_heartbeat *message)
{
    const struct watched_peer *peer = &peers->watch.peers[from];
    const struct answer_times times = {.stamp_ms = message->stamp_ms,
                                       .now_ms = clock_mono_ms(),
                                       .sent_ms = peer->wall_clock.sent_ms == message->sent_ms
                                                      ? peer->wall_clock.wall_ms
                                                      : message->sent_ms,
                                       .wall_ms = clock_wall_ms()};

    if (from >= peers->roster->members->n)
        return;
    /* An answer to a copy of this node says nothing about the way or the clocks. */
    if (!echo_watch_answered(&peers->echoes, from, times.stamp_ms, times.now_ms) &&
        echo_watch_is_copied(&peers->echoes, peers->roster->members->n, times.now_ms))
        return;
    if (peer_watch_measure(&peers->watch, from, &times)) {
        const struct clock_report report = {clock_boot_ms() - peer->rtt_ms / 2, message->sent_ms,
                                            times.sent_ms};
        steady_clock_hear(&peers->driver->clock, from, &report);
    }
    if (peer->is_measured)
        metric_set_at(peers->metrics, METRIC_peer_rtt, from, (double)peer->rtt_ms / 1e3);
    if (peer->is_clock_known)
        metric_set_at(peers->metrics, METRIC_clock_offset, from,
                      (double)peer->clock_offset_ms / 1e3);
}

void probe_received(struct peers *peers, uint32_t from, const struct wire_heartbeat *heartbeat)
{
    if (heartbeat_is(heartbeat, HEARTBEAT_ANSWER))
        measure(peers, from, heartbeat);
    else
        peers->watch.peers[from].stamp_ms = heartbeat->stamp_ms;
    if (from >= peers->roster->members->n)
        return;
    peers->watch.peers[from].duty = heartbeat->duty;
    peers->watch.peers[from].rules = heartbeat->rules;
    peers->watch.peers[from].executed_height = heartbeat->executed_height;
    peer_watch_probe(&peers->watch, from, heartbeat->probe, clock_mono_ms());
    if (heartbeat->epoch != core_set(peers->driver->core)->epoch)
        return;
    const struct wire_relayed_heartbeat said = {.validator = from,
                                                .epoch = heartbeat->epoch,
                                                .executed_height = heartbeat->executed_height,
                                                .duty = heartbeat->duty,
                                                .probe = heartbeat->probe,
                                                .hears = heartbeat->hears,
                                                .signature = heartbeat->signature};
    take_probe(peers, from, &said);
    pass_on(peers, &said);
}
