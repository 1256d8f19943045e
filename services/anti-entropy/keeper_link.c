#include "services/anti-entropy/keeper_link.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"
#include "services/anti-entropy/anti_entropy.h"

#define CONFIG_MS 500u
/* Of an anchor's event beside the feeds of its cut, and for each validator. */
#define ANCHOR_BYTES 512u
#define SIGNER_BYTES (APPROVAL_BYTES + sizeof(uint64_t))

_Static_assert(GENESIS_SCHEMAS_MAX <= KEEPER_SCHEMAS_MAX, "the keeper knows all of them");

/* ---- to the keeper ---- */

void keeper_link_feed(struct anti_entropy *entropy, const struct feed *feed)
{
    server_tell(entropy->link.server,
                &(struct note){.kind = NOTE_FEED,
                               .id = feed->id,
                               .number = feed->durable.fork_at,
                               .bytes = span_of(feed->head, feed->head_size)});
}

#define PASS_ON(name)                                                                              \
    void on_##name(struct anti_entropy *entropy, uint32_t from, const struct wire_##name *message) \
    {                                                                                              \
        server_tell(entropy->link.server,                                                          \
                    &(struct note){.kind = NOTE_PEER,                                              \
                                   .number = from,                                                 \
                                   .bytes = anti_entropy_encode(entropy, WIRE_##name, message)});  \
    }
PASS_ON(anchor_call)
PASS_ON(anchor_proposal)
PASS_ON(anchor_vote)
PASS_ON(manifest_request)
PASS_ON(manifest_offer)
PASS_ON(entries_request)
PASS_ON(entries)

static void on_consensus(void *arg, struct span frame)
{
    server_tell(((struct anti_entropy *)arg)->link.server,
                &(struct note){.kind = NOTE_CONSENSUS, .bytes = frame});
}

static void read_settings(const struct anti_entropy *entropy, struct keeper_config *config)
{
    const struct conf *conf = entropy->env->conf;
    const struct retention retention = conf_retention(conf, SETTING_observation_retention);

    config->interval_ms = conf_ms(conf, SETTING_anchor_interval);
    config->horizon_ms = conf_ms(conf, SETTING_observation_horizon);
    config->share = conf_bytes(conf, SETTING_author_share);
    config->quota = conf_bytes(conf, SETTING_observation_quota);
    if (entropy->genesis->rules_version < RULES_REPORTS &&
        strcmp(conf_origin(conf, SETTING_observation_retention), "default") == 0)
        return;
    config->keep_ms = retention.ms;
    config->keep_bytes = retention.bytes;
}

static void tell_config(struct anti_entropy *entropy)
{
    const struct membership *members = &entropy->members.members;
    const struct genesis *genesis = entropy->genesis;
    const uint64_t event_max = genesis_bundle_limits(genesis).event_bytes_max,
                   fixed = ANCHOR_BYTES + members->n * SIGNER_BYTES;
    const uint64_t room = event_max < EVENT_CUT_MAX ? event_max : EVENT_CUT_MAX;
    struct keeper_config *config = mem_new(1, sizeof(*config));

    config->chain = genesis->chain;
    config->self = entropy->self;
    config->has_anchors = entropy->exchange.config.has_reports;
    config->feed_keys = members->ever;
    config->cut_bytes_max = room > fixed ? room - fixed : 0;
    config->fence = store_fence(entropy->store);
    for (; config->n < members->n; config->n++) {
        const struct card *card = &members->cards[config->n];
        mark_put(config->validators, config->n, mark_of(log_text(card->id)));
        config->signers[config->n] = card->key;
        feed_keys_add(&config->feed_keys, card->id, &card->feed);
    }
    for (; config->n_founders < genesis->n_validators; config->n_founders++)
        mark_put(config->founders, config->n_founders,
                 mark_of(log_text(genesis->cards[config->n_founders].id)));
    for (; config->n_schemas < genesis->n_schemas; config->n_schemas++)
        config->schemas[config->n_schemas] = genesis->schemas[config->n_schemas].digest;
    read_settings(entropy, config);
    const struct span bytes = span_of(config, sizeof(*config));
    if (!span_eq(bytes, span_of(&entropy->link.config, bytes.size))) {
        memcpy(&entropy->link.config, config, sizeof(*config));
        server_tell(entropy->link.server, &(struct note){.kind = NOTE_CONFIG, .bytes = bytes});
    }
    free(config);
}

void keeper_link_turn(struct anti_entropy *entropy, uint64_t now_ms)
{
    struct keeper_link *link = &entropy->link;
    const uint64_t news_ms = link->status.news_ms;

    if (now_ms < link->config_ms)
        return;
    link->config_ms = now_ms + CONFIG_MS;
    tell_config(entropy);
    metric_set(entropy->env->metrics, METRIC_unanchored,
               news_ms != 0 && now_ms > news_ms ? (double)(now_ms - news_ms) / 1000 : 0);
}

/* ---- from the keeper ---- */

static void on_amended(void *context, struct batch *batch)
{
    struct anti_entropy *entropy = context;

    if (batch->kind == BATCH_BARRIER) {
        server_tell(entropy->link.server, &(struct note){.kind = NOTE_IMPORTED, .number = 1});
    } else if (batch->kind == BATCH_RETIRE) {
        server_tell(entropy->link.server,
                    &(struct note){.kind = NOTE_RETIRED, .id = batch->feed->id});
        feeds_remove(&entropy->exchange.feeds, batch->feed);
    } else if (batch->kind == BATCH_RESET) {
        keeper_link_feed(entropy, batch->feed);
    }
    batch_destroy(&batch);
}

void keeper_link_amend(struct anti_entropy *entropy, enum batch_kind kind, struct feed *feed)
{
    struct batch *batch = batch_of_change(kind, feed);

    batch->done = on_amended;
    batch->context = entropy;
    if (kind == BATCH_RETIRE)
        feed->moving = batch;
    store_put(entropy->store, batch);
}

static void align(struct anti_entropy *entropy, const struct note *note)
{
    const struct alignment alignment = {(enum align_move)note->number, note->id, note->size,
                                        note->bytes};
    struct feed *feed = exchange_align(&entropy->exchange, &alignment);

    if (feed == NULL)
        return;
    if (alignment.move == ALIGN_FORKED) {
        anti_entropy_report_fork(entropy, feed, note->other);
        return;
    }
    LOG_INFO(alignment.move == ALIGN_RETIRE ? "feed_retired" : "feed_follows_anchor",
             F_STR("author", feed->author), F_STR("namespace", feed->space),
             F_U64("had", note->size), F_U64("size", feed->durable.size));
    feed_audit_leave(&entropy->audit, feed);
    feed->is_frozen = alignment.move == ALIGN_RETIRE;
    if (alignment.move == ALIGN_JUMP)
        keeper_link_amend(entropy, BATCH_GAP, NULL);
    keeper_link_amend(entropy, alignment.move == ALIGN_RETIRE ? BATCH_RETIRE : BATCH_RESET, feed);
}

static void take_pruned(struct anti_entropy *entropy, const struct note *note)
{
    struct feed *feed = feeds_find(&entropy->exchange.feeds, &note->id);
    struct wire_feed_head head;

    store_note_dropped(entropy->store, note->number);
    if (feed == NULL)
        return;
    if (note->kind == NOTE_FREED) {
        relayed_forgive(entropy, feed, note->size);
        feed->bytes -= note->size < feed->bytes ? note->size : feed->bytes;
    } else if (feed_head_decode(note->bytes, &head) == FEED_OK && head.size > feed->floor.tree.n) {
        (void)feed_edge_decode(head.size, head.hlc_max, note->other, &feed->floor);
    }
}

static void take_status(struct anti_entropy *entropy, const struct note *note)
{
    struct keeper_link *link = &entropy->link;

    memcpy(&link->status, note->other.data, sizeof(link->status));
    memcpy(entropy->exchange.feeds.loads, link->status.loads, sizeof(link->status.loads));
    free(link->status_json);
    link->status_json = mem_printf("%.*s", (int)note->bytes.size, (const char *)note->bytes.data);
    metric_set(entropy->env->metrics, METRIC_anchor_number, (double)link->status.anchor);
    metric_set(entropy->env->metrics, METRIC_late_observations, (double)link->status.n_late);
}

static void import(struct anti_entropy *entropy, const struct note *note)
{
    struct reader reader = reader_of(note->bytes);
    struct wire_chunk chunk;

    while (reader.verdict == WIRE_OK && !reader_is_done(&reader)) {
        if (wire_decode_as(WIRE_chunk, reader_bin(&reader, FRAME_BYTES_MAX), &chunk) != WIRE_OK)
            continue;
        const struct feed *feed = feeds_find(&entropy->exchange.feeds, &chunk.feed);
        if (feed != NULL && (feed->is_asked || feed->is_frozen)) {
            server_tell(entropy->link.server, &(struct note){.kind = NOTE_IMPORTED});
            return;
        }
        exchange_take(entropy, &(struct exchange_input){.kind = EXCHANGE_IMPORT, .chunk = &chunk});
    }
    keeper_link_amend(entropy, BATCH_BARRIER, NULL);
}

static void send_to_peer(struct anti_entropy *entropy, const struct note *note)
{
    if (note->number == EXCHANGE_TO_ALL)
        (void)bus_send_all(entropy->bus, note->bytes);
    else
        (void)bus_send_bulk(entropy->bus, UINT64_C(1) << note->number, note->bytes);
}

static void send_to_consensus(struct anti_entropy *entropy, const struct note *note)
{
    (void)sibling_send(entropy->link.consensus, note->bytes);
}

static void hurry(struct anti_entropy *entropy, const struct note *note)
{
    (void)note;
    exchange_take(entropy, &(struct exchange_input){.kind = EXCHANGE_HURRY});
}

static void note_gap(struct anti_entropy *entropy, const struct note *note)
{
    (void)note;
    keeper_link_amend(entropy, BATCH_GAP, NULL);
}

static void strike(struct anti_entropy *entropy, const struct note *note)
{
    anti_entropy_strike(entropy, (uint32_t)note->number, STRIKE_BAD_RECORDS,
                        (const char *)note->bytes.data);
}

static void count_conflict(struct anti_entropy *entropy, const struct note *note)
{
    anti_entropy_add_conflicts(
        entropy, metric_pair_label(fold_rule_name(fold_rule_of(note->bytes)), note->bytes), 1);
}

static void take(void *entropy, const struct note *note)
{
    static void (*const takers[])(struct anti_entropy *, const struct note *) = {
        [NOTE_PEER] = send_to_peer,
        [NOTE_CONSENSUS] = send_to_consensus,
        [NOTE_ALIGN] = align,
        [NOTE_HURRY] = hurry,
        [NOTE_GAP] = note_gap,
        [NOTE_STRIKE] = strike,
        [NOTE_CONFLICT] = count_conflict,
        [NOTE_ANSWER] = relayed_answer,
        [NOTE_CARRY] = relayed_carry,
        [NOTE_STATUS] = take_status,
        [NOTE_FLOOR] = take_pruned,
        [NOTE_FREED] = take_pruned,
        [NOTE_IMPORT] = import,
    };

    takers[note->kind](entropy, note);
}

static bool on_notes(void *entropy, short revents)
{
    (void)revents;
    server_hear(((struct anti_entropy *)entropy)->link.server, take, entropy);
    return false;
}

/* ---- life ---- */

enum apm_err keeper_link_start(struct anti_entropy *entropy)
{
    const struct service_env *env = entropy->env;
    struct keeper_link *link = &entropy->link;
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config config = {.zmq = env->zmq,
                                          .loop = env->loop,
                                          .path = path,
                                          .queue_max = 16,
                                          .reconnect_ms = 200,
                                          .received = on_consensus,
                                          .arg = entropy};
    enum apm_err err = admin_path(env->run_dir, "apm2-consensus", path);

    if (err == APM_OK)
        err = sibling_open(&config, &link->consensus);
    if (err != APM_OK)
        return err;
    link->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (link->fd >= 0)
        link->server = server_start(conf_str(env->conf, SETTING_database), env->node, link->fd);
    if (link->server == NULL)
        return APM_ERR_NO_DESCRIPTORS;
    loop_add_fd(env->loop, link->fd, POLLIN, (struct loop_fn){on_notes, entropy});
    return APM_OK;
}

void keeper_link_stop(struct anti_entropy *entropy)
{
    struct keeper_link *link = &entropy->link;

    sibling_close(&link->consensus);
    free(link->status_json);
    if (link->server == NULL)
        return;
    loop_remove_fd(entropy->env->loop, link->fd);
    server_stop(&link->server);
    (void)close(link->fd);
}
