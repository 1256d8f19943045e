/* How well this node's lines serve it: the progress of catching up, and lost long packets. It tells
 * the other validators, so that every status can name a fault of any line. */
#include "services/consensus/status/status.h"

#include "common/platform/os/clock.h"
#include "common/pure/governance/rules.h"

constexpr unsigned SAMPLE_MS = 1000;
/* A node asks about two peers in each second for a long packet. In a small set, a loss then shows
 * within the time that `node can-stop` watches. */
constexpr unsigned TEST_SPACING_MS = 400;
/* No peer is believed beyond this, so that sums and products cannot overflow. */
constexpr uint64_t SAID_MAX = UINT64_C(1) << 48;

/* ---- what a peer lacks ---- */

void lines_tell_backlog(struct status *status, uint32_t to, const struct wire_heartbeat *heartbeat)
{
    struct meter *load = &status->peers->watch.peers[to].told_load;
    const uint64_t now_ms = clock_mono_ms();

    if (heartbeat->rules < RULES_LINES_KNOWN || now_ms < load->last.at_ms + SAMPLE_MS ||
        heartbeat->executed_height >=
            peers_due_height(status->peers, to, peers_silence_ms(status->peers)))
        return;
    meter_note(load, status->log->executed_bytes, now_ms);
    const struct wire_backlog backlog = {
        .bytes = chain_sizes_above(&status->lines.sizes, heartbeat->executed_height),
        .load_per_s = meter_bytes_per_s(load)};
    if (backlog.bytes > 0)
        peers_send(status->peers, to, WIRE_backlog, &backlog);
}

void lines_take_backlog(struct status *status, uint32_t from, const struct wire_backlog *backlog)
{
    struct watched_peer *peer = &status->peers->watch.peers[from];

    peer->backlog = (struct wire_backlog){.bytes = min_u64(backlog->bytes, SAID_MAX),
                                          .load_per_s = min_u64(backlog->load_per_s, SAID_MAX)};
    peer->backlog_ms = clock_mono_ms();
}

/* The median of what the peers say, so that one liar does not choose it. */
static struct wire_backlog agreed_backlog(const struct status *status, uint64_t now_ms)
{
    struct wire_backlog sorted[VALIDATORS_MAX] = {};
    uint32_t n = 0;

    for (uint32_t i = 0; i < status->roster->members->n; i++) {
        const struct watched_peer *peer = &status->peers->watch.peers[i];
        if (peer->backlog_ms == 0 || now_ms >= peer->backlog_ms + peers_idle_ms(status->peers))
            continue;
        uint32_t at = n++;
        for (; at > 0 && sorted[at - 1].bytes > peer->backlog.bytes; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = peer->backlog;
    }
    return sorted[n / 2];
}

/* ---- this node's progress ---- */

static struct progress_sample take_sample(const struct status *status,
                                          const struct state_facts *state, uint64_t now_ms)
{
    const struct wire_backlog backlog = agreed_backlog(status, now_ms);
    const struct commit_log *log = status->log;
    struct progress_sample sample = {
        .executed_bytes = log->executed_bytes,
        .position = status->driver->view.executed_height + state->n_here,
        .lacking_bytes = backlog.bytes,
        .load_per_s = backlog.load_per_s,
        .is_receiving =
            status->lines.has_received || status->sync->offers.fed_ms >= status->lines.sampled_ms,
        .is_busy = log->running.views != nullptr || (log->n > 0 && !commit_log_lacks_bodies(log)) ||
                   log->n_rows_sent > 0 || state->step == STATE_STEP_INSTALL};

    for (uint32_t i = 0; i < status->roster->members->n; i++)
        sample.arrived_bytes += status->peers->inflow.peers[i].arrived_bytes;
    if (state->step == STATE_STEP_FETCH && state->n_pieces > 0)
        sample.lacking_bytes = state->bytes / state->n_pieces * (state->n_pieces - state->n_here);
    return sample;
}

/* A line that carries the load on average is still too narrow if the node falls behind again and
 * again while blocks are arriving. */
static void watch_progress(struct status *status, uint64_t now_ms)
{
    struct lines *lines = &status->lines;
    const struct state_facts state = state_intake_facts(status->sync->intake);
    const bool is_behind = status_lags(status, status->roster->self, peers_idle_ms(status->peers));

    if (is_behind && !lines->was_behind && lines->has_received)
        flaps_note_return(&lines->lags, now_ms);
    lines->was_behind = is_behind;
    if (status_is_behind(status) || state.step != STATE_STEP_NONE ||
        status_lags(status, status->roster->self, peers_silence_ms(status->peers))) {
        const struct progress_sample sample = take_sample(status, &state, now_ms);
        progress_note(&lines->progress, &sample, now_ms);
    } else {
        lines->progress = (struct progress){.began_ms = 0};
    }
    progress_describe(&lines->progress, now_ms, &lines->own);
    if (lines->own.bytes_per_s > 0)
        lines->last_bytes_per_s = lines->own.bytes_per_s;
    if (flaps_count(&lines->lags, now_ms) > 0 && lines->own.stalled_ms == 0) {
        lines->own.is_narrow = true;
        lines->own.bytes_per_s = lines->last_bytes_per_s;
    }
}

/* ---- long packets ---- */

void lines_saw_frame(struct status *status, uint32_t from, enum wire_id id, size_t size)
{
    struct long_packets *watch = &status->peers->watch.peers[from].long_packets;

    if (size >= LONG_MESSAGE_BYTES)
        long_packets_arrived(watch);
    else if (id == WIRE_bundles)
        long_packets_passed(watch, size);
}

/* A node that cannot store what it has takes no tests, and soon hears nobody either. */
static bool would_answer(const struct status *status, uint32_t i, uint64_t now_ms)
{
    const struct watched_peer *peer = &status->peers->watch.peers[i];

    return (line_knowers(status->peers) & bit_u64(i)) != 0 &&
           peers_is_heard(status->peers, i, now_ms) &&
           now_ms < peer->worked_ms + peers_idle_ms(status->peers) &&
           (peer->hears & bit_u64(status->roster->self)) != 0;
}

static void test_long_packets(struct status *status, uint64_t now_ms)
{
    const uint32_t n = status->roster->members->n;
    const uint64_t period_ms = (uint64_t)n * TEST_SPACING_MS;
    struct line_facts *own = &status->lines.own;

    own->awaits_long = own->loses_long = 0;
    for (uint32_t i = 0; i < n && status->roster->self < n; i++) {
        struct long_packets *watch = &status->peers->watch.peers[i].long_packets;
        if (!would_answer(status, i, now_ms) || (status->peers->inflow.sending & bit_u64(i)) != 0)
            long_packets_arrived(watch);
        else if (long_packets_turn(watch, period_ms, now_ms))
            peers_send(status->peers, i, WIRE_line_test,
                       &(struct wire_line_test){.n_bytes = LONG_MESSAGE_BYTES});
        own->awaits_long |= long_packets_are_overdue(watch, now_ms) ? bit_u64(i) : 0;
        own->loses_long |= long_packets_are_lost(watch, now_ms) ? bit_u64(i) : 0;
    }
}

/* ---- reports ---- */

/* Nothing is sent while all is well, after one report that says so. */
static void report(struct status *status)
{
    const struct line_facts *own = &status->lines.own;
    const struct wire_line_report message = {.epoch = status->driver->view.term.epoch,
                                             .awaits_long = own->awaits_long,
                                             .loses_long = own->loses_long,
                                             .bytes_per_s = own->bytes_per_s,
                                             .load_per_s = own->load_per_s,
                                             .left_ms = own->left_ms,
                                             .stalled_ms = own->stalled_ms,
                                             .is_narrow = own->is_narrow};
    const bool has_news = own->awaits_long != 0 || own->bytes_per_s != 0 || own->stalled_ms != 0;

    if (has_news || status->lines.had_news)
        for (uint64_t to = line_knowers(status->peers); to != 0; to &= to - 1)
            peers_send(status->peers, (uint32_t)__builtin_ctzll(to), WIRE_line_report, &message);
    status->lines.had_news = has_news;
}

void lines_take_report(struct status *status, uint32_t from, const struct wire_line_report *report)
{
    struct watched_peer *peer = &status->peers->watch.peers[from];

    if (report->epoch != status->driver->view.term.epoch)
        return;
    peer->line = (struct line_facts){.awaits_long = report->awaits_long,
                                     .loses_long = report->loses_long,
                                     .bytes_per_s = min_u64(report->bytes_per_s, SAID_MAX),
                                     .load_per_s = min_u64(report->load_per_s, SAID_MAX),
                                     .left_ms = min_u64(report->left_ms, SAID_MAX),
                                     .stalled_ms = min_u64(report->stalled_ms, SAID_MAX),
                                     .is_narrow = report->is_narrow != 0};
    peer->reported_ms = clock_mono_ms();
}

struct line_facts lines_describe(const struct status *status, uint32_t i, uint64_t now_ms)
{
    const struct watched_peer *peer = &status->peers->watch.peers[i];

    if (i == status->roster->self)
        return status->lines.own;
    return now_ms < peer->reported_ms + peers_idle_ms(status->peers) ? peer->line
                                                                     : (struct line_facts){};
}

json_t *lines_json(const struct status *status)
{
    const struct line_facts *own = &status->lines.own;

    if (status->lines.progress.began_ms == 0)
        return json_null();
    return json_pack("{s:I, s:I, s:o, s:I}", "bytes_per_s", (json_int_t)own->bytes_per_s,
                     "load_bytes_per_s", (json_int_t)own->load_per_s, "left_ms",
                     own->left_ms > 0 ? json_integer((json_int_t)own->left_ms) : json_null(),
                     "stalled_ms", (json_int_t)own->stalled_ms);
}

void lines_turn(struct status *status, uint64_t now_ms)
{
    struct lines *lines = &status->lines;

    if (status->driver->phase != NODE_RUNNING)
        return;
    chain_sizes_note(&lines->sizes, status->driver->view.executed_height,
                     status->log->executed_bytes);
    lines->has_received |= status->peers->inflow.sending != 0;
    if (now_ms < lines->sampled_ms + SAMPLE_MS)
        return;
    watch_progress(status, now_ms);
    test_long_packets(status, now_ms);
    report(status);
    lines->sampled_ms = now_ms;
    lines->has_received = false;
}
