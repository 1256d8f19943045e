#include "services/anti-entropy/follow/follower.h"

#include "common/platform/os/log.h"
#include "common/pure/cert/cert.h"
#include "common/pure/governance/rules.h"
#include "services/anti-entropy/follow/unseal.h"
#include "services/anti-entropy/merged/base.h"
#include "services/anti-entropy/merged/draft.h"

constexpr unsigned QUERY_MS = 1000;
constexpr unsigned QUERY_BUSY_MS = 100;
constexpr unsigned FRESH_MS = 5000;
constexpr unsigned SURVEY_MS = 1000;
constexpr unsigned PROBE_MS = 2000;
constexpr unsigned PROBE_AT_START_MS = 250;
constexpr unsigned ENTRIES_MS = 10000;
/* After so long, a state that no validator has counts as lost. */
constexpr unsigned LOST_MS = 20000;
/* An honest page is full, unless it is the last. */
#define PAGE_BYTES_MIN (16u * KIB)

static bool is_fetching(const struct follower *follower)
{
    return follower->fetch.target.bytes.size > 0;
}

/* This node may be ahead of its ledger, which is catching up or was cut by a recovery. */
bool follower_is_behind(const struct follower *follower)
{
    return follower->ledger.is.number > 0 &&
           follower->ledger.is.number >= follower->state->base.is.number &&
           !hash_eq(&follower->ledger.is.manifest, &follower->state->base.id);
}

static bool is_fresh(const struct follower *follower, uint64_t heard_ms)
{
    return heard_ms != 0 &&
           merged_now_ms(follower->state) <= heard_ms + FRESH_MS + follower->state->draft_ms;
}

/* True if so many validators, this one included, have long been without the ledger's state. */
static bool is_lost_to(const struct follower *follower, uint32_t n_validators)
{
    const struct merged_state *state = follower->state;
    uint32_t n = 0;

    for (uint32_t i = 0; i < state->config.n; i++) {
        const struct follower_peer *peer = &follower->peers[i];
        n += i == state->config.self || (is_fresh(follower, peer->offered_ms) &&
                                         peer->offered_number <= state->base.is.number &&
                                         !hash_eq(&peer->offered, &follower->ledger.is.manifest));
    }
    return n >= n_validators && merged_now_ms(state) > follower->ledger.came_ms + LOST_MS;
}

bool follower_is_current(const struct follower *follower)
{
    if (!is_fresh(follower, follower->heard_ms) || is_fetching(follower) || follower->is_importing)
        return false;
    return !follower_is_behind(follower) || is_lost_to(follower, follower->state->config.n);
}

bool follower_hears_all(const struct follower *follower)
{
    for (uint32_t i = 0; i < follower->state->config.n; i++)
        if (i != follower->state->config.self && !is_fresh(follower, follower->peers[i].offered_ms))
            return false;
    return true;
}

bool follower_is_unfit_for_proofs(const struct follower *follower)
{
    return follower->is_pruned || (follower->ledger.is.number > 0 && !follower->ledger.is_sealed &&
                                   follower->state->config.rules >= RULES_LAWFUL_MERGE);
}

void follower_pruned(struct follower *follower, const struct wire_anchor_pruned *pruned)
{
    follower->is_pruned = hash_eq(&pruned->manifest, &follower->ledger.is.manifest);
}

void follower_news(struct follower *follower, const struct wire_anchor_news *news)
{
    follower->heard_ms = merged_now_ms(follower->state);
    if (hash_eq(&news->manifest, &follower->ledger.is.manifest))
        return;
    (void)anchor_copy_set(&follower->ledger, news->anchor);
    follower->ledger.came_ms = follower->heard_ms;
    follower->ledger_seq = news->seq;
    follower->is_irreproducible = follower->is_pruned = follower->lacks_records = false;
}

/* ---- fetching: only the buckets that differ, each checked against its root ---- */

static bool is_wanted(const struct fetch *fetch, uint32_t bucket)
{
    return memcmp(&fetch->have[bucket], fetch->target.is.roots.data + bucket * sizeof(struct hash),
                  sizeof(struct hash)) != 0;
}

/* Begins the next bucket that needs rows, or adopts the state if there is none. */
static void begin_bucket(struct follower *follower)
{
    struct merged_state *state = follower->state;
    struct fetch *fetch = &follower->fetch;

    merkle_frontier_init(&fetch->tree);
    fetch->size = fetch->last.size = 0;
    for (; fetch->bucket < ENTRY_BUCKETS; fetch->bucket++) {
        if (!is_wanted(fetch, fetch->bucket))
            continue;
        tables_blank(state->tables, fetch->bucket);
        fetch->have[fetch->bucket] = (struct hash){{0}};

        if (u64_list_get(fetch->target.is.sizes, fetch->bucket) > 0)
            return;
        fetch->have[fetch->bucket] = merkle_frontier_root(&fetch->tree);
    }
    memset(state->damaged, false, sizeof(state->damaged));
    base_adopt(state, &fetch->target, true);
    follower->is_irreproducible = false;
    buf_release(&fetch->target.bytes);
}

static void begin_fetch(struct follower *follower, struct span manifest)
{
    struct merged_state *state = follower->state;
    struct fetch *fetch = &follower->fetch;

    if (!is_fetching(follower)) {
        state->drafted_content = (struct hash){{0}};
        merged_clear(state, LAYER_DRAFT);
        memcpy(fetch->have, state->base.is.roots.data, sizeof(fetch->have));
    }
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++)
        if (state->damaged[i])
            fetch->have[i] = (struct hash){{0}};
    fetch->bucket = 0;
    fetch->deadline_ms = 0;
    fetch->request++;
    if (manifest_set(&fetch->target, manifest))
        begin_bucket(follower);
    tables_commit(state->tables);
}

static bool take_row(struct fetch *fetch, const struct table_row *row)
{
    fetch->size += row->key.size + row->bytes.size;
    if (row->bucket != fetch->bucket || row->bytes.size == 0 ||
        entry_key_cmp(entry_key_span(&fetch->last), row->key) >= 0 ||
        fetch->size > u64_list_get(fetch->target.is.sizes, fetch->bucket))
        return false;
    entry_key_set(&fetch->last, row->key);
    merkle_frontier_append(&fetch->tree, &row->leaf);
    if (fetch->size < u64_list_get(fetch->target.is.sizes, fetch->bucket))
        return true;
    const struct hash root = merkle_frontier_root(&fetch->tree);
    fetch->have[fetch->bucket] = root;
    return !is_wanted(fetch, fetch->bucket);
}

bool follower_take_rows(struct follower *follower, struct span rows)
{
    struct fetch *fetch = &follower->fetch;
    struct reader reader = reader_of(rows);
    UNCLEARED struct table_row batch[256];
    bool is_good = true;
    uint32_t n = 0;

    while (is_good && is_fetching(follower) && !reader_is_done(&reader)) {
        struct table_row *row = &batch[n];
        row->key = reader_bin(&reader, ENTRY_KEY_BYTES_MAX - 1);
        row->bytes = reader_bin(&reader, CHUNK_ROOM_BYTES);
        row->bucket = entry_bucket(row->key);
        row->leaf = entry_leaf(row->key, row->bytes);
        if (reader.verdict == WIRE_OK && follower->is_importing && row->bucket < fetch->bucket)
            continue; /* a backup has all buckets */
        is_good = reader.verdict == WIRE_OK && take_row(fetch, row);
        const bool is_whole = is_good && !is_wanted(fetch, fetch->bucket);
        if (is_good && (++n == N_ELEMENTS(batch) || is_whole || reader_is_done(&reader))) {
            tables_put(follower->state->tables, LAYER_DRAFT, batch, n);
            n = 0;
        }
        if (is_whole || !is_good)
            begin_bucket(follower);
    }
    tables_commit(follower->state->tables);
    return is_good;
}

static void ask_for_entries(struct follower *follower)
{
    struct fetch *fetch = &follower->fetch;
    uint8_t buckets[ENTRY_BUCKETS / 8] = {0};

    for (uint32_t i = fetch->bucket; i < ENTRY_BUCKETS; i++)
        buckets[i / 8] |= (uint8_t)(is_wanted(fetch, i) << i % 8);
    fetch->requested_ms = merged_now_ms(follower->state);
    fetch->deadline_ms = fetch->requested_ms + ENTRIES_MS;
    merged_send(follower->state, fetch->peer, WIRE_entries_request,
                &(struct wire_entries_request){++fetch->request, fetch->target.id,
                                               span_of(buckets, sizeof(buckets)),
                                               entry_key_span(&fetch->last)});
}

/* A bucket comes from one peer, so a wrong root shows who lied. */
static void turn_to_next_peer(struct follower *follower)
{
    struct merged_state *state = follower->state;
    struct fetch *fetch = &follower->fetch;

    for (uint32_t i = 0; i < state->config.n; i++) {
        fetch->peer = (fetch->peer + 1) % state->config.n;
        if (!hash_eq(&follower->peers[fetch->peer].offered, &fetch->target.id))
            continue;
        follower->peers[fetch->peer].offered = (struct hash){{0}};
        begin_bucket(follower);
        tables_commit(state->tables);
        ask_for_entries(follower);
        return;
    }
    follower_survey(follower);
}

static void take_entries(struct follower *follower, uint32_t peer,
                         const struct wire_entries *entries)
{
    struct fetch *fetch = &follower->fetch;

    if (!is_fetching(follower) || follower->is_importing || peer != fetch->peer ||
        entries->request != fetch->request)
        return;
    fetch->deadline_ms = 0;
    fetch->request++;
    if (!follower_take_rows(follower, entries->rows))
        merged_strike(follower->state, peer, "entries that are not those of the anchor");
    else if (is_fetching(follower) && entries->rows.size >= PAGE_BYTES_MIN)
        ask_for_entries(follower);
}

/* The ledger vouches for its anchor's state, and for the one that this was computed from. */
static bool is_vouched(const struct follower *follower, const struct hash *id)
{
    return follower_is_behind(follower) && !hash_eq(id, &follower->state->base.id) &&
           (hash_eq(id, &follower->ledger.is.manifest) ||
            (hash_eq(id, &follower->ledger.cut.base) && !is_fetching(follower)));
}

bool follower_import_manifest(struct follower *follower, struct span bytes)
{
    const struct hash id = manifest_id(bytes);

    if (!is_vouched(follower, &id))
        return false;
    begin_fetch(follower, bytes);
    return true;
}

static void take_offer(struct follower *follower, uint32_t from,
                       const struct wire_manifest_offer *offer)
{
    struct merged_state *state = follower->state;
    struct follower_peer *peer = &follower->peers[from];
    const struct manifest *aim = is_fetching(follower) ? &follower->fetch.target : &state->base;
    struct wire_feed_manifest manifest;
    uint32_t n_alike = 0;

    peer->offered_ms = merged_now_ms(state);
    peer->offered_number = offer->number;
    peer->offered = manifest_id(offer->manifest);
    if (follower->is_importing || peer->offered_ms > follower->fetch.ask_ms + FRESH_MS ||
        hash_eq(&peer->offered, &aim->id) || !manifest_decode(offer->manifest, &manifest) ||
        manifest.number < aim->is.number)
        return;
    for (uint32_t i = 0; i < state->config.n; i++)
        n_alike += hash_eq(&follower->peers[i].offered, &peer->offered);
    /* An honest node has only states that a ledger has anchored. */
    if (is_vouched(follower, &peer->offered) ||
        (n_alike > faulty_max(state->config.n) && manifest.number > aim->is.number))
        begin_fetch(follower, offer->manifest);
}

void follower_survey(struct follower *follower)
{
    struct merged_state *state = follower->state;

    if (merged_now_ms(state) < follower->fetch.ask_ms)
        return;
    follower->fetch.ask_ms = merged_now_ms(state) + SURVEY_MS;
    merged_send(state, EXCHANGE_TO_ALL, WIRE_manifest_request,
                &(struct wire_manifest_request){state->base.is.number});
}

/* Peers offer no manifest below the number in the request. They limit their answers, so a probe
 * gives way to surveys. */
void follower_probe(struct follower *follower)
{
    const uint64_t now_ms = merged_now_ms(follower->state);

    if (now_ms < follower->probe_ms || now_ms < follower->fetch.ask_ms || is_fetching(follower) ||
        follower_is_behind(follower))
        return;
    follower->probe_ms =
        now_ms + (follower->start.verdict == START_UNSURE ? PROBE_AT_START_MS : PROBE_MS);
    merged_send(follower->state, EXCHANGE_TO_ALL, WIRE_manifest_request,
                &(struct wire_manifest_request){UINT64_MAX});
}

/* ---- serving ---- */

static void offer(struct follower *follower, uint32_t to, uint64_t their_number)
{
    struct merged_state *state = follower->state;
    const struct manifest *base = &state->base;

    if (merged_now_ms(state) < follower->peers[to].offer_ms)
        return;
    follower->peers[to].offer_ms = merged_now_ms(state) + SURVEY_MS / 2;
    merged_send(state, to, WIRE_manifest_offer,
                &(struct wire_manifest_offer){
                    base->is.number,
                    span_of(base->bytes.data, base->is.number > 0 && base->is.number >= their_number
                                                  ? base->bytes.size
                                                  : 0)});
}

/* A peer gets at most half of the worker's time. */
static void serve(struct follower *follower, uint32_t to)
{
    struct merged_state *state = follower->state;
    struct follower_peer *peer = &follower->peers[to];
    const uint64_t began_ms = merged_now_ms(state);
    struct wire_entries_request request;
    uint32_t buckets[ENTRY_BUCKETS], n = 0;
    struct buf out;

    if (peer->request.size == 0 || began_ms < peer->serve_ms ||
        wire_decode_as(WIRE_entries_request, buf_span(&peer->request), &request) != WIRE_OK)
        return;
    for (uint32_t i = 0;
         i < 8 * request.buckets.size && hash_eq(&request.manifest, &state->base.id); i++)
        if ((request.buckets.data[i / 8] >> i % 8 & 1) != 0)
            buckets[n++] = i;
    struct table_rows rows = tables_buckets(state->tables, buckets, n, request.after);
    buf_init(&out, 4u * MIB);
    struct writer writer = writer_of(buf_reserve(&out, out.max), out.max);
    for (uint32_t i = 0; i < rows.n; i++) {
        writer_bin(&writer, rows.at[i].key);
        writer_bin(&writer, rows.at[i].bytes);
    }
    merged_send(state, to, WIRE_entries,
                &(struct wire_entries){request.request,
                                       span_of(writer.out, writer.overflow ? 0 : writer.size)});
    table_rows_release(&rows);
    buf_release(&out);
    buf_release(&peer->request);
    peer->serve_ms = 2 * merged_now_ms(state) - began_ms;
}

void follower_take(struct follower *follower, uint32_t peer, const struct wire_message *message,
                   struct span bytes)
{
    struct buf *request = &follower->peers[peer].request;

    if (message->id == WIRE_manifest_request) {
        offer(follower, peer, message->manifest_request.number);
    } else if (message->id == WIRE_manifest_offer) {
        take_offer(follower, peer, &message->manifest_offer);
    } else if (message->id == WIRE_entries) {
        take_entries(follower, peer, &message->entries);
    } else if (message->id == WIRE_entries_request) {
        buf_release(request);
        buf_init(request, bytes.size);
        (void)buf_append_span(request, bytes);
    }
}

/* ---- the turn ---- */

/* Returns false if the state has to be fetched. */
static bool reproduce(struct follower *follower)
{
    struct merged_state *state = follower->state;
    uint64_t author = 0;
    bool may_come = false;

    if (follower->is_irreproducible || !hash_eq(&follower->ledger.cut.base, &state->base.id))
        return false;
    follower->lacks_records = cut_lacks(state, &follower->ledger, &may_come) != 0;
    if (follower->lacks_records) {
        const bool waits = may_come && merged_may_still_come(state, follower->ledger.came_ms);
        if (waits)
            merged_emit(state, (struct to_loop){.kind = TO_LOOP_HURRY});
        return waits;
    }
    follower->is_irreproducible = !draft_confirms(state, &follower->ledger, &author);
    if (!follower->is_irreproducible)
        base_adopt(state, &state->drafted, false);
    else if (author == 0)
        state->scrub_ms = 0;
    return !follower->is_irreproducible;
}

/* The ledger gets a moment to name the missing anchor, which may then be computed. */
static void check_start(struct follower *follower)
{
    const struct merged_state *state = follower->state;
    struct start_facts facts = {.now_ms = merged_now_ms(state),
                                .n = state->config.n,
                                .knows_ledger = follower->heard_ms != 0,
                                .is_empty = state->n_feeds == 0 && state->base.is.number == 0};
    const bool has_waited = facts.is_empty || facts.now_ms >= follower->start.until_ms;

    for (uint32_t i = 0; i < facts.n; i++) {
        if (follower->peers[i].offered_number > state->base.is.number)
            facts.n_ahead++;
        else if (follower->peers[i].offered_ms != 0)
            facts.n_level++;
    }
    start_check_update(&follower->start, &facts);
    if (follower->start.verdict == START_UNSURE || follower->start.verdict == START_ASSUMED)
        follower_probe(follower);
    else if (follower->start.verdict == START_BEHIND && has_waited && !is_fetching(follower) &&
             !follower_is_behind(follower))
        follower_survey(follower);
}

static bool has_other_offer(const struct follower *follower)
{
    for (uint32_t i = 0; i < follower->state->config.n; i++)
        if (i != follower->fetch.peer &&
            hash_eq(&follower->peers[i].offered, &follower->fetch.target.id))
            return true;
    return false;
}

/* A page that may be arriving is waited for, unless another peer could send it much faster. */
static void await_entries(struct follower *follower, uint64_t now_ms)
{
    const struct senders *senders = &follower->state->config.senders;
    struct fetch *fetch = &follower->fetch;
    const uint64_t peer = bit_u64(fetch->peer);

    if (fetch->deadline_ms == 0 || (senders->all & peer) == 0 || follower->is_importing ||
        now_ms > fetch->requested_ms + SENDER_MAX_MS)
        return;
    if ((senders->delivering & peer) == 0) {
        if (has_other_offer(follower)) {
            fetch->deadline_ms = 0;
            return;
        }
        follower_survey(follower);
    }
    fetch->deadline_ms = max_u64(fetch->deadline_ms, now_ms + ENTRIES_MS / 2);
}

void follower_turn(struct follower *follower, bool is_anchor_near)
{
    struct merged_state *state = follower->state;
    const uint64_t now_ms = merged_now_ms(state);

    if (now_ms >= follower->query_ms + (is_anchor_near ? QUERY_BUSY_MS : QUERY_MS)) {
        follower->query_ms = now_ms;
        merged_send(state, MERGED_TO_CONSENSUS, WIRE_anchor_query,
                    &(struct wire_anchor_query){follower->ledger.is.manifest});
    }
    for (uint32_t i = 0; i < state->config.n; i++)
        serve(follower, i);
    if (is_fetching(follower)) {
        await_entries(follower, now_ms);
        if (now_ms >= follower->fetch.deadline_ms && !follower->is_importing)
            turn_to_next_peer(follower);
    } else if (follower_is_behind(follower)) {
        if (!reproduce(follower))
            follower_survey(follower);
    } else if (memchr(state->damaged, true, sizeof(state->damaged)) != nullptr) {
        LOG_WARN("anchored_state_damaged",
                 F_STR("meaning", "the damaged parts are fetched from a peer"));
        begin_fetch(follower, buf_span(&state->base.bytes));
    }
    check_start(follower);
}

bool follower_is_busy(const struct follower *follower)
{
    for (uint32_t i = 0; i < follower->state->config.n; i++)
        if (follower->peers[i].request.size > 0)
            return true;
    return follower_is_behind(follower);
}

/* A node that has all records of the next anchor shows their values before it has adopted it. */
static bool lacks_anchored_values(const struct follower *follower)
{
    const struct merged_state *state = follower->state;

    return follower_is_behind(follower) &&
           (follower->lacks_records || !hash_eq(&follower->ledger.cut.base, &state->base.id)) &&
           !is_lost_to(follower, quorum_size(state->config.n));
}

/* A node that is behind would deny final values, and show removed ones. */
const char *follower_hindrance(const struct follower *follower)
{
    const struct merged_state *state = follower->state;
    const struct fetch *fetch = &follower->fetch;

    if (!state->config.has_anchors)
        return nullptr;
    if (is_fetching(follower) &&
        (fetch->target.is.number > state->base.is.number ||
         fetch->deadline_ms > merged_now_ms(state) || follower->is_importing))
        return "this node is fetching the anchored observations";
    if (follower->start.verdict == START_BEHIND || lacks_anchored_values(follower))
        return "this node lacks the anchored observations: ask another node, or see apm2 sync "
               "status";
    if (follower->start.verdict == START_UNSURE)
        return "this node has not heard from its peers since its start, and may lack observations: "
               "ask another node";
    return nullptr;
}

void follower_reset(struct follower *follower)
{
    buf_release(&follower->fetch.target.bytes);
    follower->is_irreproducible = false;
}

void follower_release(struct follower *follower)
{
    anchor_copy_release(&follower->ledger);
    buf_release(&follower->fetch.target.bytes);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        buf_release(&follower->peers[i].request);
}
