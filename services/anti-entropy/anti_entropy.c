/* Start, turns, drain and stop of the service, and what all its files use. */
#include "services/anti-entropy/anti_entropy.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file_note.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

const char *anti_entropy_name_of(const struct anti_entropy *entropy, uint32_t validator)
{
    return validator < VALIDATORS_MAX ? entropy->members.members.cards[validator].id : "?";
}

uint32_t anti_entropy_index_of(const struct anti_entropy *entropy, struct span name)
{
    uint32_t n = entropy->members.members.n;

    for (uint32_t i = 0; i < n; i++)
        if (span_eq(log_text(entropy->members.members.cards[i].id), name))
            return i;
    return n;
}

struct span anti_entropy_encode(struct anti_entropy *entropy, enum wire_id id, const void *message)
{
    size_t size = wire_encode(id, message, entropy->frame, FRAME_BYTES_MAX);

    MUST(size > 0);
    return span_of(entropy->frame, size);
}

bool anti_entropy_send(struct anti_entropy *entropy, uint32_t to, enum wire_id id,
                       const void *message)
{
    /* All on one connection: a short last chunk must not overtake those before it. */
    return bus_send_bulk(entropy->bus, UINT64_C(1) << to,
                         anti_entropy_encode(entropy, id, message)) != 0;
}

void anti_entropy_count_in(struct anti_entropy *entropy, uint64_t bytes)
{
    entropy->counts.bytes_in += bytes;
    metric_add(entropy->env->metrics, METRIC_sync_events_total, LABEL_pull, 1);
    metric_add(entropy->env->metrics, METRIC_sync_bytes_total, LABEL_pull, bytes);
}

void anti_entropy_count_out(struct anti_entropy *entropy, uint64_t bytes)
{
    entropy->counts.bytes_out += bytes;
    metric_add(entropy->env->metrics, METRIC_sync_events_total, LABEL_push, 1);
    metric_add(entropy->env->metrics, METRIC_sync_bytes_total, LABEL_push, bytes);
}

void anti_entropy_strike(struct anti_entropy *entropy, uint32_t peer, enum strike_reason reason,
                         const char *what)
{
    strikes_add(&entropy->exchange.strikes, peer, reason, clock_mono_ms());
    anti_entropy_report_strike(entropy, peer, reason, what);
}

void anti_entropy_report_strike(struct anti_entropy *entropy, uint32_t peer,
                                enum strike_reason reason, const char *what)
{
    metric_add_at(entropy->env->metrics, METRIC_strikes_total, peer, 1);
    LOG_WARN("peer_struck", F_STR("peer", anti_entropy_name_of(entropy, peer)),
             F_STR("reason", strike_text(reason)), F_STR("what", what),
             F_U64("strikes", entropy->exchange.strikes.peers[peer].total));
}

static char *conflicts_path(const struct anti_entropy *entropy)
{
    return mem_printf("%s/anti-entropy.conflicts", conf_str(entropy->env->conf, SETTING_data_dir));
}

static void show_conflicts(struct anti_entropy *entropy)
{
    metric_set(entropy->env->metrics, METRIC_conflicts_last_hour,
               (double)hour_tally_sum(&entropy->conflicts, clock_wall_ms()));
}

void anti_entropy_recall_conflicts(struct anti_entropy *entropy)
{
    char *path = conflicts_path(entropy);

    if (!file_note_read(path, &entropy->conflicts, sizeof(entropy->conflicts)))
        entropy->conflicts = (struct hour_tally){0};
    free(path);
    show_conflicts(entropy);
}

void anti_entropy_add_conflicts(struct anti_entropy *entropy, enum metric_label kind, uint64_t n)
{
    char *path = conflicts_path(entropy);

    metric_add(entropy->env->metrics, METRIC_conflicts_total, kind, n);
    hour_tally_add(&entropy->conflicts, n, clock_wall_ms());
    file_note_write(path, &entropy->conflicts, sizeof(entropy->conflicts));
    free(path);
    show_conflicts(entropy);
}

void anti_entropy_count_conflicts(struct anti_entropy *entropy, const struct batch *batch)
{
    for (enum metric_label i = 0; i < LABEL_END; i++)
        if (batch->n_conflicts[i] > 0)
            anti_entropy_add_conflicts(entropy, i, batch->n_conflicts[i]);
}

/* Stamps rise within a feed. So when the wall clock was set back, whatever this feed still gets
 * would be held back until the time has come again: perhaps for years. */
static bool is_ahead(const struct anti_entropy *entropy, const struct feed *feed, uint64_t now_ms)
{
    return feed->moving == NULL && feed_hlc_ms(feed->edge.hlc_max) > now_ms + OWN_AHEAD_MAX_MS &&
           feeds_of(&entropy->exchange.feeds, feed_name_of(feed).author) < FEEDS_RECLOCKED_MAX;
}

struct feed *anti_entropy_own_feed(struct anti_entropy *entropy, struct span space)
{
    struct feeds *feeds = &entropy->exchange.feeds;
    struct feed *old = feeds_own(feeds, space);
    uint64_t now_ms = clock_wall_ms();
    struct feed_name name = {space, log_text(anti_entropy_name_of(entropy, entropy->self)), now_ms};

    if (old != NULL && !is_ahead(entropy, old, now_ms))
        return old;
    name.incarnation = feeds_next_incarnation(feeds, &name);
    struct feed *feed = feeds_add(feeds, &name);
    if (feed == NULL)
        return old;
    feed->is_own = true;
    if (old != NULL) {
        old->is_own = false;
        LOG_WARN("clock_was_ahead", F_STR("namespace", old->space),
                 F_U64("ahead_ms", feed_hlc_ms(old->edge.hlc_max) - now_ms),
                 F_STR("meaning", "what was observed then is held back until its time"));
    }
    return feed;
}

uint64_t anti_entropy_share_used(const struct anti_entropy *entropy, uint32_t validator,
                                 enum feed_share share)
{
    const struct span author = log_text(anti_entropy_name_of(entropy, validator));
    const uint64_t history = feeds_share_used(&entropy->exchange.feeds, author, share);
    const uint64_t state = feeds_load_of(&entropy->exchange.feeds, author).state_bytes;
    const uint64_t of_others = feeds_share_used(&entropy->exchange.feeds, author, SHARE_EVIDENCE) +
                               feeds_share_used(&entropy->exchange.feeds, author, SHARE_GOVERNANCE);

    return share == SHARE_TELEMETRY && state > history + of_others ? state - of_others : history;
}

bool anti_entropy_is_share_full(const struct anti_entropy *entropy, uint32_t validator,
                                enum feed_share share)
{
    return anti_entropy_share_used(entropy, validator, share) + OBSERVATION_BYTES_MAX >
           feed_share_bytes(share, conf_bytes(entropy->env->conf, SETTING_author_share));
}

/* ---- turns ---- */

#define SHARES_PERIOD_MS 1000u

static void watch_database(struct anti_entropy *entropy)
{
    bool is_up = store_is_up(entropy->store);

    metric_set(entropy->env->metrics, METRIC_pg_up, is_up);
    if (is_up == entropy->was_up)
        return;
    entropy->was_up = is_up;
    if (is_up && entropy->is_loaded)
        LOG_INFO("database_up");
    else
        LOG_WARN("database_down", F_STR("detail", store_detail(entropy->store)));
}

static void watch_shares(struct anti_entropy *entropy, uint64_t now_ms)
{
    const uint64_t max = conf_bytes(entropy->env->conf, SETTING_author_share);
    uint32_t n_full = 0;
    double fullest = 0;

    if (now_ms < entropy->shares_ms + SHARES_PERIOD_MS)
        return;
    entropy->shares_ms = now_ms;
    for (uint32_t i = 0; i < entropy->members.members.n; i++)
        for (enum feed_share share = 0; share < SHARE_END; share++) {
            const double fill = (double)anti_entropy_share_used(entropy, i, share) /
                                (double)feed_share_bytes(share, max);
            fullest = fill > fullest ? fill : fullest;
            n_full += anti_entropy_is_share_full(entropy, i, share);
        }
    metric_set(entropy->env->metrics, METRIC_share_fill, fullest);
    metric_set(entropy->env->metrics, METRIC_shares_full, n_full);
}

void anti_entropy_turn(void *state, uint64_t now_ms)
{
    struct anti_entropy *entropy = state;

    if (membership_has_changed(&entropy->members, now_ms))
        anti_entropy_follow(entropy);
    watch_database(entropy);
    show_conflicts(entropy);
    (void)bus_turn(entropy->bus, now_ms);
    registry_relay_turn(entropy, now_ms);
    if (!entropy->is_loaded)
        return;
    observation_writer_turn(entropy);
    exchange_take(entropy, &(struct exchange_input){.kind = EXCHANGE_TICK});
    block_fetcher_turn(entropy);
    range_turn(entropy, now_ms);
    ledger_diff_turn(entropy, now_ms);
    ledger_copy_turn(entropy, now_ms);
    feed_audit_turn(entropy, now_ms);
    keeper_link_turn(entropy, now_ms);
    watch_shares(entropy, now_ms);
}

uint64_t anti_entropy_deadline_ms(void *state)
{
    const struct anti_entropy *entropy = state;
    uint64_t first = exchange_deadline_ms(&entropy->exchange, store_is_up(entropy->store));

    if (!entropy->is_loaded)
        return bus_deadline_ms(entropy->bus);
    uint64_t others[] = {catch_up_deadline_ms(&entropy->fetcher.run),
                         ledger_diff_deadline_ms(entropy),
                         ledger_copy_deadline_ms(entropy),
                         registry_relay_deadline_ms(entropy),
                         feed_audit_deadline_ms(entropy),
                         range_deadline_ms(entropy),
                         bus_deadline_ms(entropy->bus)};
    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        first = others[i] < first ? others[i] : first;
    return first;
}

/* ---- the end ---- */

/* What was accepted is written; requests that still wait elsewhere are left. */
bool anti_entropy_drain(void *state)
{
    struct anti_entropy *entropy = state;

    if (!entropy->is_loaded)
        return true;
    observation_writer_turn(entropy);
    return entropy->writer.n == 0 && entropy->writer.n_looking == 0 &&
           store_is_idle(entropy->store);
}

void anti_entropy_stop(void *state)
{
    struct anti_entropy *entropy = state;

    if (entropy->store != NULL)
        loop_remove_socket(entropy->env->loop, bus_socket(entropy->bus));
    block_fetcher_stop(entropy);
    registry_relay_stop(entropy);
    keeper_link_stop(entropy);
    relayed_release(&entropy->relayed);
    store_destroy(&entropy->store);
    bus_destroy(&entropy->bus);
    zap_destroy(&entropy->zap);
    observation_writer_release(&entropy->writer);
    sign_pair_wipe(&entropy->feed_key);
    free(entropy->frame);
    free(entropy->ledgers);
    genesis_destroy(&entropy->genesis);
}

void anti_entropy_health(void *state, struct health *health)
{
    const struct anti_entropy *entropy = state;
    bool is_up = store_is_up(entropy->store);

    health_add(health, "database", is_up, "%s", is_up ? "up" : store_detail(entropy->store));
    health_add(health, "feeds", entropy->is_loaded, "%u", entropy->exchange.feeds.n);
}
