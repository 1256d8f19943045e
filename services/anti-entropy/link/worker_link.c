#include "services/anti-entropy/link/worker_link.h"

#include <poll.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/event/approval.h"
#include "common/pure/governance/rules.h"

constexpr unsigned CONFIG_MS = 500;
/* Neither heartbeats nor turns are further apart, unless their thread stands still. */
constexpr unsigned SILENCE_MAX_MS = 3000;
/* Of an anchor's event beside the feeds of its cut, and for each validator. */
constexpr unsigned ANCHOR_BYTES = 512;
#define SIGNER_BYTES (APPROVAL_BYTES + sizeof(uint64_t))

static_assert(GENESIS_SCHEMAS_MAX <= WORKER_SCHEMAS_MAX, "the worker knows all of them");

/* ---- to the worker ---- */

void worker_link_pass(struct worker_link *link, uint32_t from, struct span frame)
{
    channel_to_worker(link->channel,
                      &(struct to_worker){.kind = TO_WORKER_PEER, .peer = {from, frame}});
}

static void on_consensus(void *context, struct span frame)
{
    struct worker_link *link = context;
    struct wire_joint_news news;

    if (wire_decode_as(WIRE_joint_news, frame, &news) == WIRE_OK)
        link->roster->joint = space_set_of(news.joint);
    channel_to_worker(link->channel,
                      &(struct to_worker){.kind = TO_WORKER_CONSENSUS, .consensus = frame});
}

static void read_settings(const struct worker_link *link, struct worker_config *config)
{
    const struct conf *conf = link->env->conf;
    const struct retention retention = conf_retention(conf, SETTING_observation_retention);

    config->interval_ms = conf_ms(conf, SETTING_anchor_interval);
    config->horizon_ms = conf_ms(conf, SETTING_observation_horizon);
    config->share = conf_bytes(conf, SETTING_author_share);
    config->quota = conf_bytes(conf, SETTING_observation_quota);
    if (link->roster->genesis->rules_version < RULES_REPORTS &&
        strcmp(conf_origin(conf, SETTING_observation_retention), "default") == 0)
        return;
    config->keep_ms = retention.ms;
    config->keep_bytes = retention.bytes;
}

static void tell_config(struct worker_link *link)
{
    const struct membership *members = &link->roster->members.members;
    const struct genesis *genesis = link->roster->genesis;
    const uint64_t event_max = genesis_bundle_limits(genesis).event_bytes_max,
                   fixed = ANCHOR_BYTES + members->n * SIGNER_BYTES;
    const uint64_t room = event_max < EVENT_CUT_MAX ? event_max : EVENT_CUT_MAX;
    struct worker_config *config = mem_new(1, sizeof(*config));

    config->chain = genesis->chain;
    (void)snprintf(config->name, sizeof(config->name), "%s",
                   feed_roster_name_of(link->roster, link->roster->self));
    config->self = link->roster->self;
    config->epoch = members->set.epoch;
    config->rules = members->set.rules;
    config->has_anchors = feed_roster_has_reports(link->roster);
    config->feed_keys = members->ever;
    config->has_unlisted_key = members->has_unlisted_key;
    config->cut_bytes_max = room > fixed ? room - fixed : 0;
    config->senders = data_peers_senders(link->peers);
    config->fence = feed_store_fence(link->store);
    for (; config->n < members->n; config->n++) {
        const struct card *card = &members->cards[config->n];
        u64_list_set(config->validators, config->n, hash64_of(log_text(card->id)));
        config->signers[config->n] = card->key;
        feed_keys_add(&config->feed_keys, card->id, &card->feed);
    }
    for (; config->n_founders < genesis->n_validators; config->n_founders++)
        u64_list_set(config->founders, config->n_founders,
                     hash64_of(log_text(genesis->cards[config->n_founders].id)));
    for (; config->n_schemas < genesis->n_schemas; config->n_schemas++)
        config->schemas[config->n_schemas] = genesis->schemas[config->n_schemas].digest;
    for (uint32_t i = 0; config->rules >= RULES_JOINT && i < link->roster->ledgers->n; i++)
        space_set_add(&config->spaces, log_text(link->roster->ledgers->heads[i].space));
    read_settings(link, config);
    const struct span bytes = span_of(config, sizeof(*config));
    if (!span_eq(bytes, span_of(&link->config, bytes.size))) {
        memcpy(&link->config, config, sizeof(*config));
        channel_to_worker(link->channel,
                          &(struct to_worker){.kind = TO_WORKER_CONFIG, .config = config});
    }
    free(config);
}

struct worker_delays worker_link_delays(const struct worker_link *link)
{
    struct worker_delays delays = link->delays;

    if (link->silent_ms > SILENCE_MAX_MS)
        delays.merge_lag_ms += link->silent_ms;
    return delays;
}

static void watch_delays(struct worker_link *link, uint64_t passed_ms)
{
    if (passed_ms <= SILENCE_MAX_MS && feed_store_is_up(link->store))
        link->silent_ms += passed_ms;
    const struct worker_delays delays = worker_link_delays(link);
    metric_set(link->env->metrics, METRIC_merge_lag, (double)delays.merge_lag_ms / 1000);
    metric_set(link->env->metrics, METRIC_anchor_overdue, (double)delays.anchor_overdue_ms / 1000);
}

void worker_link_turn(struct worker_link *link, uint64_t now_ms)
{
    const uint64_t news_ms = link->status.news_ms;

    if (now_ms < link->config_ms)
        return;
    watch_delays(link, now_ms + CONFIG_MS - link->config_ms);
    link->config_ms = now_ms + CONFIG_MS;
    tell_config(link);
    metric_set(link->env->metrics, METRIC_unanchored,
               news_ms != 0 && now_ms > news_ms ? (double)(now_ms - news_ms) / 1000 : 0);
}

/* ---- from the worker ---- */

static void align(struct worker_link *link, struct alignment alignment, struct span other_head)
{
    struct feed *feed = exchange_align(&link->replicator->exchange, &alignment);

    if (feed == nullptr)
        return;
    if (alignment.move == ALIGN_FORKED) {
        replicator_report_fork(link->replicator, feed, other_head);
        return;
    }
    LOG_INFO(alignment.move == ALIGN_RETIRE ? "feed_retired" : "feed_follows_anchor",
             F_STR("author", feed->author), F_STR("namespace", feed->space),
             F_U64("had", alignment.size), F_U64("size", feed->durable.size));
    feed_audit_leave(link->audit, feed);
    feed->is_frozen = alignment.move == ALIGN_RETIRE;
    if (alignment.move == ALIGN_JUMP)
        replicator_amend(link->replicator, BATCH_GAP, nullptr);
    replicator_amend(link->replicator, alignment.move == ALIGN_RETIRE ? BATCH_RETIRE : BATCH_RESET,
                     feed);
}

static void take_floor(struct worker_link *link, const struct raised_floor *floor)
{
    struct feed *feed = feeds_find(&link->replicator->exchange.feeds, &floor->feed);
    struct wire_feed_head head;

    feed_store_note_dropped(link->store, floor->arrival);
    if (feed != nullptr && feed_head_decode(floor->head, &head) == FEED_OK &&
        head.size > feed->floor.tree.n)
        (void)feed_edge_decode(head.size, head.hlc_max, floor->edge, &feed->floor);
}

static void take_freed(struct worker_link *link, const struct freed_history *freed)
{
    struct feed *feed = feeds_find(&link->replicator->exchange.feeds, &freed->feed);

    if (feed == nullptr)
        return;
    relayed_forgive(link->relayed, feed, freed->bytes);
    feed->bytes -= freed->bytes < feed->bytes ? freed->bytes : feed->bytes;
}

static void take_status(struct worker_link *link, const struct worker_status *figures,
                        struct span json)
{
    link->status = *figures;
    memcpy(link->replicator->exchange.feeds.loads, link->status.loads, sizeof(link->status.loads));
    free(link->status_json);
    link->status_json = mem_printf("%.*s", (int)json.size, (const char *)json.data);
    metric_set(link->env->metrics, METRIC_anchor_number, (double)link->status.anchor);
    metric_set(link->env->metrics, METRIC_late_observations, (double)link->status.n_late);
}

static void import(struct worker_link *link, struct span chunks)
{
    struct reader reader = reader_of(chunks);
    struct wire_chunk chunk;

    while (reader.verdict == WIRE_OK && !reader_is_done(&reader)) {
        if (wire_decode_as(WIRE_chunk, reader_bin(&reader, FRAME_BYTES_MAX), &chunk) != WIRE_OK)
            continue;
        const struct feed *feed = feeds_find(&link->replicator->exchange.feeds, &chunk.feed);
        if (feed != nullptr && (feed->is_asked || feed->is_frozen)) {
            channel_to_worker(link->channel, &(struct to_worker){.kind = TO_WORKER_IMPORTED,
                                                                 .is_imported = false});
            return;
        }
        replicator_take(link->replicator,
                        &(struct exchange_input){.kind = EXCHANGE_IMPORT, .chunk = &chunk});
    }
    replicator_amend(link->replicator, BATCH_BARRIER, nullptr);
}

static void send_to_peer(struct worker_link *link, const struct peer_frame *to)
{
    struct wire_message message;

    if (to->peer == EXCHANGE_TO_ALL)
        (void)bus_send_all(link->peers->bus, to->frame);
    else if (wire_decode(to->frame, &message) == WIRE_OK)
        (void)data_peers_send_frame(link->peers, to->peer, message.id, to->frame);
}

static void take(struct worker_link *link, const struct to_loop *message)
{
    switch (message->kind) {
    case TO_LOOP_PEER:
        send_to_peer(link, &message->peer);
        break;
    case TO_LOOP_CONSENSUS:
        (void)sibling_send(link->consensus, message->consensus);
        break;
    case TO_LOOP_ALIGN:
        align(link, message->align.alignment, message->align.other_head);
        break;
    case TO_LOOP_HURRY:
        replicator_take(link->replicator, &(struct exchange_input){.kind = EXCHANGE_HURRY});
        break;
    case TO_LOOP_GAP:
        replicator_amend(link->replicator, BATCH_GAP, nullptr);
        break;
    case TO_LOOP_STRIKE:
        data_peers_strike(link->peers, message->strike.peer, STRIKE_BAD_RECORDS,
                          message->strike.what);
        break;
    case TO_LOOP_CONFLICT:
        conflict_tally_change(link->conflicts, message->conflict.kind, message->conflict.change,
                              clock_mono_ms());
        break;
    case TO_LOOP_REPLY:
        relayed_reply(link->relayed, &message->reply);
        break;
    case TO_LOOP_ADMITTED:
        relayed_write(link->relayed, &message->admitted);
        break;
    case TO_LOOP_ENDORSE:
        relayed_endorse(link->relayed, message->endorse.space, message->endorse.claim);
        break;
    case TO_LOOP_STATUS:
        take_status(link, message->status.figures, message->status.json);
        break;
    case TO_LOOP_HEARTBEAT:
        link->delays = message->heartbeat;
        link->silent_ms = 0;
        break;
    case TO_LOOP_FLOOR:
        take_floor(link, &message->floor);
        break;
    case TO_LOOP_FREED:
        take_freed(link, &message->freed);
        break;
    case TO_LOOP_IMPORT:
        import(link, message->import);
        break;
    }
}

static bool on_messages(void *context, short)
{
    struct worker_link *link = context;
    struct list messages = {nullptr, nullptr};

    channel_take_for_loop(link->channel, &messages);
    while (messages.first != nullptr) {
        struct to_loop *at = OWNER_OF(list_take(&messages), struct to_loop, link);
        take(link, at);
        free(at);
    }
    return false;
}

/* ---- life ---- */

enum apm_err worker_link_start(struct worker_link *link)
{
    const struct service_env *env = link->env;
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config config = {.zmq = env->zmq,
                                          .loop = env->loop,
                                          .path = path,
                                          .queue_max = 16,
                                          .reconnect_ms = 200,
                                          .received = on_consensus,
                                          .arg = link};
    enum apm_err err = admin_path(env->run_dir, "apm2-consensus", path);

    if (err == APM_OK)
        err = sibling_open(&config, &link->consensus);
    if (err != APM_OK)
        return err;
    loop_add_fd(env->loop, channel_fd(link->channel), POLLIN, (struct loop_fn){on_messages, link});
    return APM_OK;
}

void worker_link_stop(struct worker_link *link)
{
    if (link->consensus != nullptr)
        loop_remove_fd(link->env->loop, channel_fd(link->channel));
    sibling_close(&link->consensus);
    free(link->status_json);
}
