/* Gets the state of the ledger's newest anchor: by computing it if the records are here, and
 * otherwise from a peer. */
#include "common/platform/os/log.h"
#include "common/pure/cert/cert.h"
#include "services/anti-entropy/keeper/keeper.h"

#define QUERY_MS 1000u
#define QUERY_BUSY_MS 100u
#define FRESH_MS 5000u
#define SURVEY_MS 1000u
#define ENTRIES_MS 10000u
/* After so long, a state that no validator has counts as lost. */
#define LOST_MS 20000u
/* An honest page is full, unless it is the last. */
#define PAGE_BYTES_MIN (16u * KIB)

static bool is_fetching(const struct keeper *keeper)
{
    return keeper->fetch.target.bytes.size > 0;
}

/* This node may be ahead of its ledger, which is catching up or was cut by a recovery. */
bool follow_is_behind(const struct keeper *keeper)
{
    return keeper->ledger.is.number > 0 && keeper->ledger.is.number >= keeper->base.is.number &&
           !hash_eq(&keeper->ledger.is.manifest, &keeper->base.id);
}

bool follow_is_current(const struct keeper *keeper)
{
    const uint64_t now_ms = keeper_now_ms(keeper), fresh_ms = FRESH_MS + keeper->draft_ms;

    if (keeper->heard_ms == 0 || now_ms > keeper->heard_ms + fresh_ms || is_fetching(keeper) ||
        keeper->is_importing)
        return false;
    if (!follow_is_behind(keeper))
        return true;
    for (uint32_t i = 0; i < keeper->config.n; i++) {
        const struct keeper_peer *peer = &keeper->peers[i];
        if (i != keeper->config.self &&
            (peer->offered_ms == 0 || now_ms > peer->offered_ms + fresh_ms ||
             peer->offered_number > keeper->base.is.number ||
             hash_eq(&peer->offered, &keeper->ledger.is.manifest)))
            return false;
    }
    return now_ms > keeper->ledger.came_ms + LOST_MS;
}

void follow_news(struct keeper *keeper, const struct wire_anchor_news *news)
{
    keeper->heard_ms = keeper_now_ms(keeper);
    if (hash_eq(&news->manifest, &keeper->ledger.is.manifest))
        return;
    (void)anchor_copy_set(&keeper->ledger, news->anchor);
    keeper->ledger.came_ms = keeper->heard_ms;
    keeper->ledger_seq = news->seq;
    keeper->is_irreproducible = false;
}

/* ---- fetching: only the buckets that differ, each checked against its root ---- */

static bool is_wanted(const struct fetch *fetch, uint32_t bucket)
{
    return memcmp(&fetch->have[bucket], fetch->target.is.roots.data + bucket * sizeof(struct hash),
                  sizeof(struct hash)) != 0;
}

/* Begins the next bucket that needs rows, or adopts the state if there is none. */
static void begin_bucket(struct keeper *keeper)
{
    struct fetch *fetch = &keeper->fetch;

    merkle_frontier_init(&fetch->tree);
    fetch->size = fetch->last.size = 0;
    for (; fetch->bucket < ENTRY_BUCKETS; fetch->bucket++) {
        if (!is_wanted(fetch, fetch->bucket))
            continue;
        tables_blank(keeper->tables, fetch->bucket);
        fetch->have[fetch->bucket] = (struct hash){{0}};

        if (mark_at(fetch->target.is.sizes, fetch->bucket) > 0)
            return;
        fetch->have[fetch->bucket] = merkle_frontier_root(&fetch->tree);
    }
    memset(keeper->damaged, false, sizeof(keeper->damaged));
    base_adopt(keeper, &fetch->target, true);
    buf_release(&fetch->target.bytes);
}

static void begin_fetch(struct keeper *keeper, struct span manifest)
{
    struct fetch *fetch = &keeper->fetch;

    if (!is_fetching(keeper)) {
        keeper->drafted_content = (struct hash){{0}};
        tables_clear(keeper->tables, LAYER_DRAFT);
        memcpy(fetch->have, keeper->base.is.roots.data, sizeof(fetch->have));
    }
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++)
        if (keeper->damaged[i])
            fetch->have[i] = (struct hash){{0}};
    fetch->bucket = 0;
    fetch->deadline_ms = 0;
    fetch->request++;
    if (manifest_set(&fetch->target, manifest))
        begin_bucket(keeper);
    tables_commit(keeper->tables);
}

static bool take_row(struct fetch *fetch, const struct table_row *row)
{
    fetch->size += row->key.size + row->bytes.size;
    if (row->bucket != fetch->bucket || row->bytes.size == 0 ||
        entry_key_cmp(entry_key_span(&fetch->last), row->key) >= 0 ||
        fetch->size > mark_at(fetch->target.is.sizes, fetch->bucket))
        return false;
    entry_key_set(&fetch->last, row->key);
    merkle_frontier_append(&fetch->tree, &row->leaf);
    if (fetch->size < mark_at(fetch->target.is.sizes, fetch->bucket))
        return true;
    const struct hash root = merkle_frontier_root(&fetch->tree);
    fetch->have[fetch->bucket] = root;
    return !is_wanted(fetch, fetch->bucket);
}

bool follow_take_rows(struct keeper *keeper, struct span rows)
{
    struct fetch *fetch = &keeper->fetch;
    struct reader reader = reader_of(rows);
    UNCLEARED struct table_row batch[256];
    bool is_good = true;
    uint32_t n = 0;

    while (is_good && is_fetching(keeper) && !reader_is_done(&reader)) {
        struct table_row *row = &batch[n];
        row->key = reader_bin(&reader, ENTRY_KEY_BYTES_MAX - 1);
        row->bytes = reader_bin(&reader, CHUNK_ROOM_BYTES);
        row->bucket = entry_bucket(row->key);
        row->leaf = entry_leaf(row->key, row->bytes);
        if (reader.verdict == WIRE_OK && keeper->is_importing && row->bucket < fetch->bucket)
            continue; /* a backup has all buckets */
        is_good = reader.verdict == WIRE_OK && take_row(fetch, row);
        const bool is_whole = is_good && !is_wanted(fetch, fetch->bucket);
        if (is_good && (++n == N_ELEMENTS(batch) || is_whole || reader_is_done(&reader))) {
            tables_put(keeper->tables, LAYER_DRAFT, batch, n);
            n = 0;
        }
        if (is_whole || !is_good)
            begin_bucket(keeper);
    }
    tables_commit(keeper->tables);
    return is_good;
}

static void ask_for_entries(struct keeper *keeper)
{
    struct fetch *fetch = &keeper->fetch;
    uint8_t buckets[ENTRY_BUCKETS / 8] = {0};

    for (uint32_t i = fetch->bucket; i < ENTRY_BUCKETS; i++)
        buckets[i / 8] |= (uint8_t)(is_wanted(fetch, i) << i % 8);
    fetch->deadline_ms = keeper_now_ms(keeper) + ENTRIES_MS;
    keeper_send(keeper, fetch->peer, WIRE_entries_request,
                &(struct wire_entries_request){++fetch->request, fetch->target.id,
                                               span_of(buckets, sizeof(buckets)),
                                               entry_key_span(&fetch->last)});
}

/* A bucket comes from one peer, so a wrong root shows who lied. */
static void turn_to_next_peer(struct keeper *keeper)
{
    struct fetch *fetch = &keeper->fetch;

    for (uint32_t i = 0; i < keeper->config.n; i++) {
        fetch->peer = (fetch->peer + 1) % keeper->config.n;
        if (!hash_eq(&keeper->peers[fetch->peer].offered, &fetch->target.id))
            continue;
        keeper->peers[fetch->peer].offered = (struct hash){{0}};
        begin_bucket(keeper);
        tables_commit(keeper->tables);
        ask_for_entries(keeper);
        return;
    }
    follow_survey(keeper);
}

static void take_entries(struct keeper *keeper, uint32_t peer, const struct wire_entries *entries)
{
    struct fetch *fetch = &keeper->fetch;

    if (!is_fetching(keeper) || keeper->is_importing || peer != fetch->peer ||
        entries->request != fetch->request)
        return;
    fetch->deadline_ms = 0;
    fetch->request++;
    if (!follow_take_rows(keeper, entries->rows))
        keeper_strike(keeper, peer, "entries that are not those of the anchor");
    else if (is_fetching(keeper) && entries->rows.size >= PAGE_BYTES_MIN)
        ask_for_entries(keeper);
}

/* The ledger vouches for its anchor's state, and for the one that this was computed from. */
static bool is_vouched(const struct keeper *keeper, const struct hash *id)
{
    return follow_is_behind(keeper) && !hash_eq(id, &keeper->base.id) &&
           (hash_eq(id, &keeper->ledger.is.manifest) ||
            (hash_eq(id, &keeper->ledger.cut.base) && !is_fetching(keeper)));
}

bool follow_import_manifest(struct keeper *keeper, struct span bytes)
{
    const struct hash id = manifest_id(bytes);

    if (!is_vouched(keeper, &id))
        return false;
    begin_fetch(keeper, bytes);
    return true;
}

static void take_offer(struct keeper *keeper, uint32_t from,
                       const struct wire_manifest_offer *offer)
{
    struct keeper_peer *peer = &keeper->peers[from];
    const struct manifest *aim = is_fetching(keeper) ? &keeper->fetch.target : &keeper->base;
    struct wire_feed_manifest manifest;
    uint32_t n_alike = 0;

    peer->offered_ms = keeper_now_ms(keeper);
    peer->offered_number = offer->number;
    peer->offered = manifest_id(offer->manifest);
    if (keeper->is_importing || peer->offered_ms > keeper->fetch.ask_ms + FRESH_MS ||
        hash_eq(&peer->offered, &aim->id) || !manifest_decode(offer->manifest, &manifest) ||
        manifest.number < aim->is.number)
        return;
    for (uint32_t i = 0; i < keeper->config.n; i++)
        n_alike += hash_eq(&keeper->peers[i].offered, &peer->offered);
    /* An honest node has only states that a ledger has anchored. */
    if (is_vouched(keeper, &peer->offered) ||
        (n_alike > faulty_max(keeper->config.n) && manifest.number > aim->is.number))
        begin_fetch(keeper, offer->manifest);
}

void follow_survey(struct keeper *keeper)
{
    if (keeper_now_ms(keeper) < keeper->fetch.ask_ms)
        return;
    keeper->fetch.ask_ms = keeper_now_ms(keeper) + SURVEY_MS;
    keeper_send(keeper, EXCHANGE_TO_ALL, WIRE_manifest_request,
                &(struct wire_manifest_request){keeper->base.is.number});
}

/* ---- serving ---- */

static void offer(struct keeper *keeper, uint32_t to, uint64_t their_number)
{
    const struct manifest *base = &keeper->base;

    if (keeper_now_ms(keeper) < keeper->peers[to].offer_ms)
        return;
    keeper->peers[to].offer_ms = keeper_now_ms(keeper) + SURVEY_MS / 2;
    keeper_send(keeper, to, WIRE_manifest_offer,
                &(struct wire_manifest_offer){
                    base->is.number,
                    span_of(base->bytes.data, base->is.number > 0 && base->is.number >= their_number
                                                  ? base->bytes.size
                                                  : 0)});
}

/* A peer gets at most half of the keeper's time. */
static void serve(struct keeper *keeper, uint32_t to)
{
    struct keeper_peer *peer = &keeper->peers[to];
    const uint64_t began_ms = keeper_now_ms(keeper);
    struct wire_entries_request request;
    uint32_t buckets[ENTRY_BUCKETS], n = 0;
    struct buf out;

    if (peer->request.size == 0 || began_ms < peer->serve_ms ||
        wire_decode_as(WIRE_entries_request, buf_span(&peer->request), &request) != WIRE_OK)
        return;
    for (uint32_t i = 0;
         i < 8 * request.buckets.size && hash_eq(&request.manifest, &keeper->base.id); i++)
        if ((request.buckets.data[i / 8] >> i % 8 & 1) != 0)
            buckets[n++] = i;
    struct table_rows rows = tables_buckets(keeper->tables, buckets, n, request.after);
    buf_init(&out, 4u * MIB);
    struct writer writer = writer_of(buf_reserve(&out, out.max), out.max);
    for (uint32_t i = 0; i < rows.n; i++) {
        writer_bin(&writer, rows.at[i].key);
        writer_bin(&writer, rows.at[i].bytes);
    }
    keeper_send(keeper, to, WIRE_entries,
                &(struct wire_entries){request.request,
                                       span_of(writer.out, writer.overflow ? 0 : writer.size)});
    table_rows_release(&rows);
    buf_release(&out);
    buf_release(&peer->request);
    peer->serve_ms = 2 * keeper_now_ms(keeper) - began_ms;
}

void follow_take(struct keeper *keeper, uint32_t peer, const struct wire_message *message,
                 struct span bytes)
{
    struct buf *request = &keeper->peers[peer].request;

    if (message->id == WIRE_manifest_request) {
        offer(keeper, peer, message->manifest_request.number);
    } else if (message->id == WIRE_manifest_offer) {
        take_offer(keeper, peer, &message->manifest_offer);
    } else if (message->id == WIRE_entries) {
        take_entries(keeper, peer, &message->entries);
    } else if (message->id == WIRE_entries_request) {
        buf_release(request);
        buf_init(request, bytes.size);
        (void)buf_append_span(request, bytes);
    }
}

/* ---- the turn ---- */

/* Returns false if the state has to be fetched. */
static bool reproduce(struct keeper *keeper)
{
    uint64_t author = 0;
    bool may_come = false;

    if (keeper->is_irreproducible || !hash_eq(&keeper->ledger.cut.base, &keeper->base.id))
        return false;
    if (draft_lacks(keeper, &keeper->ledger.cut, &may_come) != 0) {
        const bool waits =
            may_come && keeper_now_ms(keeper) < keeper->ledger.came_ms + KEEPER_LACK_MS;
        if (waits)
            keeper_emit(keeper, (struct note){.kind = NOTE_HURRY});
        return waits;
    }
    keeper->is_irreproducible = !draft_confirms(keeper, &keeper->ledger, &author);
    if (!keeper->is_irreproducible)
        base_adopt(keeper, &keeper->drafted, false);
    else if (author == 0)
        keeper->scrub_ms = 0;
    return !keeper->is_irreproducible;
}

void follow_turn(struct keeper *keeper)
{
    const uint64_t now_ms = keeper_now_ms(keeper);

    if (now_ms >= keeper->query_ms + (keeper->round.quorum_ms != 0 ? QUERY_BUSY_MS : QUERY_MS)) {
        keeper->query_ms = now_ms;
        keeper_send(keeper, KEEPER_TO_CONSENSUS, WIRE_anchor_query,
                    &(struct wire_anchor_query){keeper->ledger.is.manifest});
    }
    for (uint32_t i = 0; i < keeper->config.n; i++)
        serve(keeper, i);
    if (is_fetching(keeper)) {
        if (now_ms >= keeper->fetch.deadline_ms && !keeper->is_importing)
            turn_to_next_peer(keeper);
    } else if (follow_is_behind(keeper)) {
        if (!reproduce(keeper))
            follow_survey(keeper);
    } else if (memchr(keeper->damaged, true, sizeof(keeper->damaged)) != NULL) {
        LOG_WARN("anchored_state_damaged",
                 F_STR("meaning", "the damaged parts are fetched from a peer"));
        begin_fetch(keeper, buf_span(&keeper->base.bytes));
    }
}
