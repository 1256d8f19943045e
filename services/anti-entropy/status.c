/* What operators ask over the local socket. */
#include "services/anti-entropy/anti_entropy.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"

/* An author who lies can fork all its feeds. The others are only counted. */
constexpr unsigned FORKS_NAMED_MAX = 16;

static void put_peer(const struct anti_entropy *entropy, uint32_t i, uint64_t now_ms,
                     struct buf *body)
{
    static const char *const states[] = {
        [PULL_IDLE] = "idle", [PULL_ASKED] = "asked", [PULL_FETCHING] = "fetching"};
    const struct strike_card *card = &entropy->peers.strikes->peers[i];

    buf_text(body, "{\"peer\":");
    buf_json_string(body, log_text(feed_roster_name_of(&entropy->roster, i)));
    buf_printf(body, ",\"port\":\"%s\"", port_cause_word(data_peers_port(&entropy->peers, i)));
    buf_printf(body,
               ",\"state\":\"%s\",\"strikes\":%llu,\"last_strike\":\"%s\",\"left_alone_ms\":%llu}",
               states[entropy->replicator.exchange.pulls[i].state], (unsigned long long)card->total,
               strike_text(card->last),
               (unsigned long long)(card->until_ms > now_ms ? card->until_ms - now_ms : 0));
}

static void put_catch_up(const struct catch_up *run, struct buf *body)
{
    buf_printf(body,
               "{\"is_active\":%s,\"height\":%llu,\"tip\":%llu,\"last\":{\"blocks\":%llu,"
               "\"bytes\":%llu,\"took_ms\":%llu}}",
               run->fetch.is_active ? "true" : "false", (unsigned long long)run->committed,
               (unsigned long long)run->fetch.tip, (unsigned long long)run->last.blocks,
               (unsigned long long)run->last.bytes, (unsigned long long)run->last.took_ms);
}

/* How far this node's own records reach into the future: its clock was ahead. */
static uint64_t stamped_ahead_ms(const struct anti_entropy *entropy)
{
    const char *self = feed_roster_name_of(&entropy->roster, entropy->roster.self);
    uint64_t now_ms = clock_wall_ms() + HLC_AHEAD_MAX_MS, newest_ms = now_ms;

    for (uint32_t i = 0; i < entropy->replicator.exchange.feeds.n; i++) {
        const struct feed *feed = entropy->replicator.exchange.feeds.by_id[i];
        if (strcmp(feed->author, self) == 0 && feed_hlc_ms(feed->durable_hlc) > newest_ms)
            newest_ms = feed_hlc_ms(feed->durable_hlc);
    }
    return newest_ms - now_ms;
}

/* One of those of whom no more is fetched; "": there is none. */
static const char *author_beyond_share(const struct feeds *feeds)
{
    for (uint32_t i = 0; i < feeds->n; i++)
        if (feeds->by_id[i]->is_beyond_share)
            return feeds->by_id[i]->author;
    return "";
}

static void put_full_shares(const struct anti_entropy *entropy, struct buf *body)
{
    uint32_t n = 0;

    buf_text(body, ",\"full_shares\":[");
    for (uint32_t i = 0; i < entropy->roster.members.members.n; i++) {
        for (enum feed_share share = 0; share < SHARE_END; share++) {
            if (!shares_is_full(&entropy->shares, i, share))
                continue;
            buf_text(body, n++ > 0 ? ",{\"author\":" : "{\"author\":");
            buf_json_string(body, log_text(feed_roster_name_of(&entropy->roster, i)));
            buf_printf(body, ",\"share\":\"%s\"}", feed_share_name(share));
        }
    }
    buf_char(body, ']');
}

/* The history of these two is never dropped, so they only grow. */
static void put_lasting_shares(const struct anti_entropy *entropy, struct buf *body)
{
    static const enum feed_share lasting[] = {SHARE_EVIDENCE, SHARE_GOVERNANCE};

    buf_text(body, ",\"share_percent\":");
    for (size_t k = 0; k < N_ELEMENTS(lasting); k++) {
        uint64_t percent = 0;
        for (uint32_t i = 0; i < entropy->roster.members.members.n; i++)
            percent =
                max_u64(percent, (uint64_t)(100 * shares_fill(&entropy->shares, i, lasting[k])));
        buf_printf(body, "%c\"%s\":%llu", k == 0 ? '{' : ',', feed_share_name(lasting[k]),
                   (unsigned long long)percent);
    }
    buf_char(body, '}');
}

static void put_forked(const struct feeds *feeds, struct buf *body)
{
    uint32_t n = 0;

    buf_text(body, ",\"forked\":[");
    for (uint32_t i = 0; i < feeds->n; i++) {
        const struct feed *feed = feeds->by_id[i];
        if (feed->durable.fork_at == 0 || ++n > FORKS_NAMED_MAX)
            continue;
        buf_text(body, n > 1 ? ",{\"author\":" : "{\"author\":");
        buf_json_string(body, log_text(feed->author));
        buf_text(body, ",\"namespace\":");
        buf_json_string(body, log_text(feed->space));
        buf_printf(body, ",\"incarnation\":%llu,\"size\":%llu}",
                   (unsigned long long)feed->incarnation,
                   (unsigned long long)feed->durable.fork_at);
    }
    buf_printf(body, "],\"forks\":%u", n);
}

static enum apm_err query_status(void *state, struct span, struct buf *ret_body)
{
    struct anti_entropy *entropy = state;
    const struct traffic *counts = &entropy->peers.counts;
    uint64_t now_ms = clock_mono_ms();
    uint32_t n_feeds = 0;
    const struct feed_position *positions =
        feeds_positions(&entropy->replicator.exchange.feeds, &n_feeds);
    uint64_t n_records = 0;
    struct hash digest = feed_digest(positions, n_feeds);
    struct hash_text digest_text = hash_to_text(&digest);

    for (uint32_t i = 0; i < n_feeds; i++)
        n_records += positions[i].size;
    buf_text(ret_body, "{\"node\":");
    buf_json_string(ret_body,
                    log_text(feed_roster_name_of(&entropy->roster, entropy->roster.self)));
    buf_printf(ret_body,
               ",\"feeds\":%u,\"records\":%llu,\"digest\":\"%s\",\"records_in\":%llu,"
               "\"records_out\":%llu,\"bytes_in\":%llu,\"bytes_out\":%llu,\"peers\":[",
               n_feeds, (unsigned long long)n_records, digest_text.text,
               (unsigned long long)counts->records_in, (unsigned long long)counts->records_out,
               (unsigned long long)counts->bytes_in, (unsigned long long)counts->bytes_out);
    for (uint32_t i = 0, n = 0; i < entropy->roster.members.members.n; i++) {
        if (i == entropy->roster.self)
            continue;
        buf_text(ret_body, n++ > 0 ? "," : "");
        put_peer(entropy, i, now_ms, ret_body);
    }
    buf_printf(ret_body, "],\"stamped_ahead_ms\":%llu,\"damaged\":%llu,\"healing\":%s",
               (unsigned long long)stamped_ahead_ms(entropy),
               (unsigned long long)entropy->audit.n_damaged,
               entropy->audit.damaged != nullptr ? "true" : "false");
    put_forked(&entropy->replicator.exchange.feeds, ret_body);
    buf_text(ret_body, ",\"share_full\":");
    buf_json_string(ret_body, log_text(author_beyond_share(&entropy->replicator.exchange.feeds)));
    put_full_shares(entropy, ret_body);
    put_lasting_shares(entropy, ret_body);
    const struct worker_delays delays = worker_link_delays(&entropy->link);
    buf_printf(ret_body, ",\"merge_lag_ms\":%llu,\"anchor_overdue_ms\":%llu",
               (unsigned long long)delays.merge_lag_ms,
               (unsigned long long)delays.anchor_overdue_ms);
    if (entropy->link.status_json != nullptr)
        buf_printf(ret_body, ",\"anchor\":%s", entropy->link.status_json);
    buf_text(ret_body, ",\"catch_up\":");
    put_catch_up(&entropy->fetcher.run, ret_body);
    buf_char(ret_body, '}');
    return APM_OK;
}

static enum apm_err query_namespaces(void *state, struct span, struct buf *ret_body)
{
    const struct ledger *ledgers = ((const struct anti_entropy *)state)->roster.ledgers;

    buf_text(ret_body, "{\"namespaces\":[");
    for (uint32_t i = 0; i < ledgers->n; i++) {
        buf_text(ret_body, i > 0 ? "," : "");
        buf_json_string(ret_body, log_text(ledgers->heads[i].space));
    }
    buf_text(ret_body, "]}");
    return APM_OK;
}

/* Peers do not acknowledge records, so the question also makes the node compare feeds soon. */
static enum apm_err query_copies(void *state, struct span text, struct buf *ret_body)
{
    struct anti_entropy *entropy = state;
    struct exchange *exchange = &entropy->replicator.exchange;
    json_t *args = admin_args(text);
    struct hash id = {{0}};
    uint32_t n_nodes = 1;

    (void)json_field_hex(args, "feed", sizeof(id), &id);
    const struct feed *feed = feeds_find(&exchange->feeds, &id);
    for (uint32_t i = 0; feed != nullptr && i < exchange->config.n; i++)
        n_nodes += i != exchange->config.self && feed->peer_sizes[i] >= json_u64(args, "seq");
    json_decref(args);
    buf_printf(ret_body, "{\"nodes\":%u,\"validators\":%u}", n_nodes, exchange->config.n);
    replicator_take(&entropy->replicator, &(struct exchange_input){.kind = EXCHANGE_HURRY});
    return APM_OK;
}

static void query_observations(void *state, uint64_t ticket, struct span args)
{
    relayed_query(&((struct anti_entropy *)state)->relayed, ticket, args);
}

static void query_diff(void *state, uint64_t ticket, struct span args)
{
    ledger_diff_begin(&((struct anti_entropy *)state)->diff, ticket, args);
}

static void query_copy(void *state, uint64_t ticket, struct span args)
{
    ledger_copy_begin(&((struct anti_entropy *)state)->copy, ticket, args);
}

static void query_registry(void *state, uint64_t ticket, struct span args)
{
    registry_relay_begin(&((struct anti_entropy *)state)->relay, ticket, args);
}

const struct admin_query anti_entropy_queries[] = {
    {"status", "feeds, records and peers", query_status, nullptr},
    {"observations", "values, conflicts and proofs of the merged state", nullptr,
     query_observations},
    {"copies", "how many nodes store a record of this node", query_copies, nullptr},
    {"diff", "compares the ledger with a peer's", nullptr, query_diff},
    {"copy", "whether a peer has a range of blocks intact", nullptr, query_copy},
    {"namespaces", "the names of the ledgers that `diff` compares", query_namespaces, nullptr},
    {"registry", "asks the schema registry of a peer", nullptr, query_registry},
    {nullptr, nullptr, nullptr, nullptr},
};
