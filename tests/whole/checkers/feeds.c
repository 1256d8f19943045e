/* Turns stored records and anchors into the model's items, claims and stages. It uses the product's
 * codecs and hashes, and nothing of its merge. */
#include "tests/whole/checkers/feeds.h"

#include <inttypes.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/observe/cut.h"
#include "common/pure/observe/report.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"

#define PUSH(table)                                                                                \
    ((table).at = mem_resize((table).at, ((table).n + 1) * sizeof(*(table).at)),                   \
     &(table).at[(table).n++])

struct past_feeds past_feeds;

static json_t *places; /* of the ids */
static TABLE(struct model_actor) known_keys;

struct past_chunk *past_chunk_at(struct span root)
{
    struct past_chunk *chunk = past_feeds.newest;

    while (chunk != nullptr && !span_eq(chunk->root, root))
        chunk = chunk->older;
    return chunk;
}

const struct past_id *past_id_of(const char *id)
{
    return json_object_get(places, id) != nullptr ? &past_feeds.ids.at[number_at(places, id)]
                                                  : nullptr;
}

const struct expiring_key *past_expiring(const struct key *key)
{
    EACH (expiring, past_feeds.expiring)
        if (key_eq(&expiring->key, key))
            return expiring;
    return nullptr;
}

uint32_t past_anchor_of(uint64_t number)
{
    for (uint32_t i = 0; i <= past_feeds.n_anchors; i++)
        if (past_feeds.anchors[i].number == number)
            return i;
    violation("true anchors", "the ledger has no anchor %" PRIu64, number);
}

/* ---- records ---- */

static void add_item(const struct past_chunk *chunk, struct obs_item item, bool is_beside_once)
{
    const char *id = (const char *)model_copy(item.name.id).data;

    if (places == nullptr)
        places = json_object();
    if (past_id_of(id) == nullptr) {
        (void)json_object_set_new(places, id, json_integer(past_feeds.ids.n));
        *PUSH(past_feeds.ids) = (struct past_id){.id = id};
    }
    if (item.op != OBS_REMOVE && obs_rule_of(item.name.kind) == OBS_COUNTER) {
        struct reader reader = reader_of(item.value);
        item.amount = reader_u64(&reader);
    }
    item.place = most(item.place, item.stamp);
    item.carrier = (uint32_t)(chunk->author - run.sites);
    item.is_below_node = has_prefix(id, phrase("node/%s/", chunk->author->host->name).text);
    struct past_id *past = &past_feeds.ids.at[number_at(places, id)];
    *PUSH(past->items) = (struct past_item){item, chunk, is_beside_once};
}

static const struct model_actor *known_key(const struct key *key)
{
    EACH (known, known_keys)
        if (key_eq(&known->key, key))
            return known;
    return nullptr;
}

/* A key that the ledger has forgotten is its own origin. */
static void check_claim(const struct wire_author_claim *claim, bool is_of_report)
{
    const struct model_actor *known = known_key(&claim->key);
    const bool may_be_forgotten =
        !is_of_report && model_actor(history_model(), &claim->key) == nullptr;

    if ((known == nullptr || !key_eq(&claim->origin, &known->origin)) &&
        !(may_be_forgotten && key_eq(&claim->origin, &claim->key)))
        violation("true authors", "an honest node gives the key %s the origin %s",
                  hex_of(&claim->key, 4).text, hex_of(&claim->origin, 4).text);
}

static void add_claim(const struct past_chunk *chunk, struct span space,
                      const struct wire_author_claim *claim)
{
    *PUSH(past_feeds.claims) =
        (struct past_claim){{space, claim->key, claim->origin, hash_bytes(claim->accounts),
                             .carrier = (uint32_t)(chunk->author - run.sites)},
                            chunk};
    trace("claims origin %s and %zu accounts for %s", hex_of(&claim->origin, 4).text,
          claim->accounts.size / sizeof(uint64_t), hex_of(&claim->key, 4).text);
}

static struct hash hash_content(struct wire_signed_report report)
{
    static uint8_t bytes[SIGNED_REPORT_BYTES_MAX];

    report.actor = (struct key){{0}};
    return report_id(
        span_of(bytes, wire_encode(WIRE_signed_report, &report, bytes, sizeof(bytes))));
}

/* A report without a claim says that its key is its own origin. */
static void add_report(const struct past_chunk *chunk, struct span bytes,
                       const struct wire_author_claim *claim)
{
    const struct hash id = report_id(bytes);
    struct wire_signed_report report;
    struct wire_reported item;
    size_t cursor = 0;

    MUST(wire_decode_as(WIRE_signed_report, bytes, &report) == WIRE_OK);
    const struct wire_author_claim implied = {.key = report.actor, .origin = report.actor};
    if (claim == nullptr && !key_is_zero(&report.actor))
        add_claim(chunk, report.space, &implied);
    claim = claim != nullptr ? claim : &implied;
    if (report.writer == FORGED_WRITER && !chunk->author->is_faulty)
        violation("rights", "an honest node carries a report of %s, which has no right",
                  hex_of(&report.actor, 4).text);
    const struct hash content = hash_content(report), accounts = hash_bytes(claim->accounts);
    const bool has_once = memmem(bytes.data, bytes.size, "once:", strlen("once:")) != nullptr;
    for (uint32_t i = 0; report_next(&report, &cursor, &item); i++) {
        struct obs_item copy = {.op = (enum obs_op)item.op,
                                .name = {report.space, item.id, item.kind},
                                .value = item.value,
                                .has_file = item.file.size > 0,
                                .stamp = report.stamp + i,
                                .source = id,
                                .key = report.actor,
                                .instance = report.instance,
                                .has_request_id = report.writer % 2 == 0,
                                .request_id = report.writer,
                                .index = i,
                                .claimed = claim->origin,
                                .accounts = accounts,
                                .content = content};
        copy.source.b[0] ^= (uint8_t)(i >> 8);
        copy.source.b[1] ^= (uint8_t)i;
        add_item(chunk, copy, has_once);
    }
}

static void add_record(const struct past_chunk *chunk, struct span bytes)
{
    struct wire_attested_report attested;
    struct wire_carried_report carried;
    struct wire_author_claim claim;
    struct wire_feed_record record;

    MUST(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK);
    if (!span_eq(record.space, span_of_text(run.observing.space)))
        return;
    if (!feed_is_report(record.kind)) {
        add_item(chunk,
                 (struct obs_item){.name = {record.space, record.key, record.kind},
                                   .value = record.payload,
                                   .is_record = true,
                                   .stamp = record.hlc,
                                   .place = record.place,
                                   .source = merkle_leaf(bytes)},
                 false);
        return;
    }
    if (wire_decode_as(WIRE_carried_report, record.payload, &carried) == WIRE_OK) {
        add_report(chunk, carried.report, nullptr);
        return;
    }
    MUST(wire_decode_as(WIRE_attested_report, record.payload, &attested) == WIRE_OK);
    for (size_t cursor = 0; blobs_next(&attested.claims, &cursor, &bytes);) {
        MUST(wire_decode_as(WIRE_author_claim, bytes, &claim) == WIRE_OK);
        add_claim(chunk, record.space, &claim);
        if (!chunk->author->has_lied)
            check_claim(&claim, attested.report.size > 0);
    }
    if (attested.report.size > 0)
        add_report(chunk, attested.report, &claim);
}

/* `before` is the feed's previous head, or a row of NULLs. */
static void add_chunk(const struct tables *tables, const struct span *before,
                      const struct span *head)
{
    const struct tuples records = tables_range(
        tables, T_RECORD, head[H_FEED], cell_number(before[H_SIZE]) + 1, cell_number(head[H_SIZE]));
    struct past_chunk *chunk = mem_new(1, sizeof(*chunk));

    MUST(records.n == cell_number(head[H_SIZE]) - cell_number(before[H_SIZE]));
    *chunk = (struct past_chunk){head[H_ROOT], past_chunk_at(before[H_ROOT]), past_feeds.newest,
                                 site_of(this_host()), .n_wipes = server_of(this_host())->n_wipes};
    past_feeds.newest = chunk;
    trace("stores its feed %s up to %" PRIu64, hex_of(head[H_FEED].data, 4).text,
          cell_number(head[H_SIZE]));
    EACH_ROW (row, records)
        add_record(chunk, (*row)->at[R_RECORD]);
}

void note_stored_feeds(const struct tables *tables)
{
    EACH_ROW (row, tables->of[T_FEED]) {
        const struct span *feed = (*row)->at;
        if (past_chunk_at(feed[FEED_ROOT]) != nullptr)
            continue;
        if (!span_eq(feed[FEED_AUTHOR], span_of_text(this_host()->name)))
            violation("true authors", "it stores records that %.*s has never stored",
                      SPAN_ARGS(feed[FEED_AUTHOR]));
        const struct tuples heads =
            tables_range(tables, T_HEAD, feed[FEED_ID], 0, cell_number(feed[FEED_SIZE]));
        uint32_t i = heads.n;
        while (i > 0 && past_chunk_at(heads.list[i - 1]->at[H_ROOT]) == nullptr)
            i--;
        for (; i < heads.n; i++)
            add_chunk(tables, (i > 0 ? heads.list[i - 1] : &sql_nulls)->at, heads.list[i]->at);
    }
}

/* ---- anchors ---- */

static void anchor_feed(struct span bytes)
{
    struct wire_anchored_feed listed;
    struct wire_sealed_feed sealed;
    struct wire_feed_head head;

    if (wire_decode_as(WIRE_sealed_feed, bytes, &sealed) == WIRE_OK)
        listed = (struct wire_anchored_feed){.head = sealed.head, .flags = sealed.flags};
    else
        MUST(wire_decode_as(WIRE_anchored_feed, bytes, &listed) == WIRE_OK);
    MUST(wire_decode_as(WIRE_feed_head, listed.head, &head) == WIRE_OK);
    struct past_chunk *chunk = past_chunk_at(hash_span(&head.root));
    if (chunk == nullptr)
        violation("true anchors", "a cut has a head that %.*s has never stored",
                  SPAN_ARGS(head.author));
    for (; (listed.flags & ANCHORED_UNMOVED) == 0 && chunk != nullptr &&
           chunk->anchor == OBS_UNANCHORED;
         chunk = chunk->parent)
        chunk->anchor = past_feeds.n_anchors;
}

static uint64_t sites_of(struct span marks)
{
    uint64_t sites = 0;

    for (size_t i = 0; i < marks.size / sizeof(uint64_t); i++)
        for (uint32_t site = 0; site < run.n_sites; site++)
            if (u64_list_get(marks, i) == hash64_of(span_of_text(run.sites[site].host->name)))
                sites |= UINT64_C(1) << site;
    return sites;
}

static bool names_observed_space(struct span marks)
{
    for (size_t i = 0; i < marks.size / sizeof(uint64_t); i++)
        if (u64_list_get(marks, i) == hash64_of(span_of_text(run.observing.space)))
            return true;
    return false;
}

static void add_anchor(const struct payload_ObservationsAnchored *event, uint64_t rules)
{
    const struct past_anchor *last = &past_feeds.anchors[past_feeds.n_anchors++];
    struct wire_sealed_cut sealed;
    struct wire_feed_cut cut;
    struct span feed;

    MUST(past_feeds.n_anchors + 1 < ANCHORS_MAX);
    const bool is_sealed = wire_decode_as(WIRE_sealed_cut, event->cut, &sealed) == WIRE_OK;
    if (is_sealed)
        cut =
            (struct wire_feed_cut){sealed.base, sealed.horizon_ms, sealed.validators, sealed.feeds};
    else
        MUST(wire_decode_as(WIRE_feed_cut, event->cut, &cut) == WIRE_OK);
    if (rules >= 5 && memmem(event->cut.data, event->cut.size, NAMESPACE_KERNEL,
                             strlen(NAMESPACE_KERNEL)) != nullptr)
        violation("true anchors", "the cut of anchor %" PRIu64 " names a namespace", event->number);
    /* Honest clocks are less than a second off. */
    if (event->unanimous == 0 &&
        cut.horizon_ms >
            most(last->horizon_ms, true_wall_ms() - (run.observing.horizon_s - 1ull) * 1000))
        violation("true anchors", "anchor %" PRIu64 " moves the horizon too far", event->number);
    past_feeds.anchors[past_feeds.n_anchors] = (struct past_anchor){
        event->number,
        sites_of(cut.validators),
        event->time_ms,
        cut.horizon_ms,
        event->unanimous == 0 && cut.horizon_ms != last->horizon_ms ? cut.horizon_ms
                                                                    : last->node_horizon_ms,
        is_sealed,
        is_sealed && names_observed_space(sealed.joint)};
    trace("  anchor %" PRIu64 " has %u feeds and the horizon %" PRIu64, event->number, cut.feeds.n,
          cut.horizon_ms);
    trace_count("anchor", is_sealed ? "under rules 5" : "under rules 4");
    for (size_t cursor = 0; blobs_next(&cut.feeds, &cursor, &feed);)
        anchor_feed(feed);
}

void note_ledger(const struct model *model, const struct bundle_view *bundles, uint32_t n_bundles)
{
    union event_payload payload;
    struct wire_event event;
    struct span bytes;

    EACH (actor, model->actors)
        if (known_key(&actor->key) == nullptr)
            *PUSH(known_keys) = *actor;
    EACH (capability, model->capabilities)
        if (run.observing.has_hand_overs && capability->expires_ms != 0 &&
            past_expiring(&capability->subject) == nullptr &&
            capability->space == model_space(model, span_of_text(run.observing.space)))
            *PUSH(past_feeds.expiring) =
                (struct expiring_key){capability->subject, capability->expires_ms};
    EACH (record, model->records) {
        if (event_type_of(record->type) != EVENT_ObservationsAnchored ||
            record->outcome != OUTCOME_APPLIED)
            continue;
        const struct bundle_view *bundle = bundles;
        while (!hash_eq(&bundle->id, &record->bundle))
            bundle++;
        MUST(bundle < bundles + n_bundles && blobs_next(&bundle->events, &(size_t){0}, &bytes) &&
             wire_decode_as(WIRE_event, bytes, &event) == WIRE_OK &&
             event_payload_decode(EVENT_ObservationsAnchored, event.payload, &payload).verdict ==
                 PAYLOAD_OK);
        add_anchor(&payload.ObservationsAnchored, model->rules);
    }
}
