/* Catching up without anti-entropy: committed blocks by range, from one peer after another, until
 * offers arrive (offer.c). Certificates and hash links decide, never a peer's claims. */
#include "services/consensus/catchup/sync.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/query/query.h"

/* How long a committed block's bodies may be under way: over a long line that takes longer. */
constexpr unsigned FETCH_AFTER_MS = 100;
constexpr unsigned FETCH_AFTER_ROUND_TRIPS = 10;
/* How long small bodies may wait behind whatever else is arriving. */
constexpr unsigned BEHIND_OTHERS_MS = 2000;

static bool is_behind(struct syncer *sync)
{
    return (sync->fetch.tip > sync->driver->view.committed.height &&
            epochs_unknown_rules(sync->epochs) == 0) ||
           commit_log_lacks_bodies(sync->log);
}

/* The first height whose block or bodies are not here. */
static uint64_t wanted_height(struct syncer *sync)
{
    for (uint32_t i = 0; i < sync->log->n; i++) {
        const struct commit_entry *entry = commit_log_at(sync->log, i);
        if (entry->n_missing > 0)
            return entry->height;
    }
    return sync->driver->view.committed.height + 1;
}

static uint32_t furthest_peer(const struct syncer *sync)
{
    uint32_t n = sync->roster->members->n;
    uint32_t best = (sync->roster->self + 1) % n;

    for (uint32_t i = 0; i < n; i++)
        if (i != sync->roster->self && sync->driver->view.peers[i].committed_height >
                                           sync->driver->view.peers[best].committed_height)
            best = i;
    return best;
}

static uint64_t count_stored_blocks(const struct syncer *sync)
{
    return sync->driver->view.committed.height - store_floor(sync->store)->height;
}

static struct keeping keeping_of(const struct syncer *sync)
{
    const struct retention retention = conf_retention(sync->env->conf, SETTING_ledger_retention);
    uint64_t tip_ms = sync->driver->view.committed.time_ms;
    uint64_t now_ms = driver_confirmed_ms(sync->driver);

    return (struct keeping){
        .is_all = (retention.ms == 0 && retention.bytes == 0) ||
                  conf_str(sync->env->conf, SETTING_ledger_archive)[0] != 0,
        .retention_ms = retention.ms,
        .age_ms = now_ms > tip_ms ? now_ms - tip_ms : 0,
        .n_blocks = count_stored_blocks(sync),
        .began_empty = sync->began_empty,
    };
}

static struct supply supply_of(const struct syncer *sync, uint64_t height, uint64_t now_ms)
{
    const uint32_t n = sync->roster->members->n;
    const uint64_t pruned = sources_pruned(&sync->fetch.sources, height);
    struct supply supply = {.n_faulty = (n - 1) / 3,
                            .stalled_ms = now_ms > sync->moved_ms ? now_ms - sync->moved_ms : 0};

    for (uint32_t i = 0; i < n; i++) {
        if (i == sync->roster->self)
            continue;
        if ((pruned >> i & 1) != 0)
            supply.n_pruned++;
        else if ((sync->fetch.sources.heard >> i & 1) == 0)
            supply.n_unheard++;
        else
            supply.n_holders += sync->driver->view.peers[i].committed_height >= height;
    }
    return supply;
}

static bool is_line_slow(const struct syncer *sync, uint64_t now_ms)
{
    return sync->was_range_slow ||
           (sync->peers->inflow.sending != 0 && sources_n_open(&sync->fetch.sources) > 0 &&
            now_ms >= sync->asked_ms + RANGE_QUICK_MS);
}

static struct position position_of(struct syncer *sync, uint64_t now_ms)
{
    uint64_t tip = peers_tip_height(sync->peers), wanted = wanted_height(sync);

    return (struct position){
        .now_ms = now_ms,
        .started_ms = sync->fetch.started_ms,
        .committed = sync->driver->view.committed.height,
        .wanted = wanted,
        .tip = tip > sync->fetch.tip ? tip : sync->fetch.tip,
        .is_busy = commit_log_is_busy(sync->log),
        .has_asked = sync->request_answered || sync->fetch.n_failures > 0,
        .is_line_slow = is_line_slow(sync, now_ms),
        .keeping = keeping_of(sync),
        .supply = supply_of(sync, wanted, now_ms),
        .is_state_allowed = sync->is_state_allowed,
        .is_state_chosen = state_intake_has_chosen(sync->intake),
        .polled_ms = sync->offers.polled_ms,
        .fed_ms = sync->offers.fed_ms,
        .is_offer_held = sync->offers.frame != nullptr,
    };
}

bool sync_wants_offers(struct syncer *sync)
{
    if (!sync->fetch.is_active)
        return !planner_is_wide(sync->driver->view.committed.height, peers_tip_height(sync->peers));
    const struct position position = position_of(sync, clock_mono_ms());
    return planner_wants_offers(&position);
}

/* The machine, with the present time. */
static struct block_fetch *fetch_now(struct syncer *sync)
{
    sync->fetch.now_ms = clock_mono_ms();
    return &sync->fetch;
}

static void ask(struct syncer *sync, struct range_slot *slot, uint32_t peer)
{
    const struct wire_range_request range = block_fetch_ask(fetch_now(sync), slot, peer);
    const struct wire_outline_request outline = {range.request, range.from_height,
                                                 range.max_blocks};

    sync->asked_ms = sync->fetch.now_ms;
    (void)bus_send(sync->peers->bus, peer,
                   sync->fetch.is_outline
                       ? peers_encode(sync->peers, WIRE_outline_request, &outline)
                       : peers_encode(sync->peers, WIRE_range_request, &range));
}

void sync_enter_epoch(struct syncer *sync)
{
    const struct block_fetch_config config = {BLOCK_FETCH_LAST_RESORT, &sync->strikes,
                                              sync->roster->self, sync->roster->members->n};

    sync->strikes = (struct strikes){.peers = {{0}}};
    block_fetch_init(&sync->fetch, &config);
    state_intake_enter_epoch(sync->intake);
}

void sync_begin(struct syncer *sync, uint32_t peer)
{
    if (sync->fetch.is_active || epochs_unknown_rules(sync->epochs) != 0)
        return;
    block_fetch_begin(fetch_now(sync), sync->driver->view.committed.height);
    sync->request_answered = sync->was_range_slow = false;
    if (peer >= sync->roster->members->n || peer == sync->roster->self)
        peer = furthest_peer(sync);
    if (sync->moved_ms == 0) {
        sync->moved_ms = sync->fetch.started_ms;
        sync->began_empty = count_stored_blocks(sync) == 0;
    }
    sync->fetch.sources.next = peer;
    sync->fetch.tip = sync->driver->view.peers[peer].committed_height;
}

static uint64_t count_arrived_bytes(const struct syncer *sync)
{
    uint64_t n = 0;

    for (uint32_t i = 0; i < sync->roster->members->n; i++)
        n += sync->peers->inflow.peers[i].arrived_bytes;
    return n;
}

/* The block that execution waits for may lack only what is arriving, or what waits behind that. */
static bool are_bodies_arriving(struct syncer *sync)
{
    const struct commit_entry *entry = nullptr;

    for (uint32_t i = sync->log->n; i-- > 0;)
        entry = commit_log_at(sync->log, i)->n_missing > 0 ? commit_log_at(sync->log, i) : entry;
    if (entry == nullptr || line_inflow(sync->peers)->delivering == 0)
        return false;
    if (sync->bodies_height != entry->height) {
        sync->bodies_height = entry->height;
        sync->bodies_bytes = count_arrived_bytes(sync);
    }
    if (count_arrived_bytes(sync) > sync->bodies_bytes + BUS_BULK_BYTES_MAX)
        return false;
    for (uint32_t i = 0; i < entry->n_bundles; i++) {
        const struct hash id = hashes_at(entry->ids, i);
        if (entry->bodies[i] == nullptr && line_is_bringing(sync->peers, &id))
            return true;
    }
    return clock_mono_ms() < entry->committed_ms + BEHIND_OTHERS_MS;
}

/* Bodies that peers have dropped since can only come as part of the committed block. */
void sync_fetch_bodies(struct syncer *sync, uint64_t now_ms)
{
    if (!commit_log_lacks_bodies(sync->log))
        return;
    uint64_t nearest_ms = peer_watch_nearest_ms(&sync->peers->watch, sync->roster->members->n);
    uint64_t patience_ms = FETCH_AFTER_MS + FETCH_AFTER_ROUND_TRIPS * nearest_ms;
    if (!sync->fetch.is_active &&
        now_ms >= commit_log_at(sync->log, 0)->committed_ms + patience_ms &&
        !are_bodies_arriving(sync))
        sync_begin(sync, VALIDATOR_NONE);
}

static void end(struct syncer *sync, uint64_t now_ms)
{
    uint64_t n = sync->driver->view.committed.height - sync->fetch.started_height;

    block_fetch_end(&sync->fetch);
    if (n > CHAIN_WINDOW)
        LOG_INFO("caught_up", F_U64("height", sync->driver->view.committed.height),
                 F_U64("blocks", n), F_U64("took_ms", now_ms - sync->fetch.started_ms));
}

/* If all have pruned, nobody is to blame, and the planner decides. */
static void ask_next(struct syncer *sync, const struct position *position)
{
    uint32_t peer;

    (void)block_fetch_want(&sync->fetch, position->wanted, planner_n_blocks(position));
    struct range_slot *slot = block_fetch_choose(&sync->fetch, &peer);
    if (slot != nullptr)
        ask(sync, slot, peer);
    else if (position->supply.n_pruned == 0 && sources_n_open(&sync->fetch.sources) == 0)
        block_fetch_fail(&sync->fetch, SOURCE_NONE);
}

/* A peer's answer has shown that nothing is missing, and no honest peer claims more. */
static bool is_level(struct syncer *sync, const struct position *position)
{
    return sync->fetch.n_failures == 0 && sync->request_answered && !is_behind(sync) &&
           (planner_need(position) == NEED_NO_STATE ||
            peers_tip_height(sync->peers) <= position->committed);
}

static void forget_absence(struct syncer *sync)
{
    sync->moved_ms = 0;
    sync->is_state_allowed = false;
    state_intake_end(sync->intake);
}

static void watch_progress(struct syncer *sync, uint64_t now_ms)
{
    sync->fetch.now_ms = now_ms;
    sources_hear(&sync->fetch.sources, peers_heard_set(sync->peers));
    sources_watch(&sync->fetch.sources, line_inflow(sync->peers));
    (void)block_fetch_expire(&sync->fetch); /* the last resort strikes nobody */
    if (sync->peers->inflow.delivering != 0 && sources_n_awaited(&sync->fetch.sources) > 0 &&
        sync->fetch.n_failures == 0)
        sync->moved_ms = now_ms;
    if (sync->moved_height != wanted_height(sync)) {
        sync->moved_height = wanted_height(sync);
        sync->moved_ms = now_ms;
    }
}

void sync_turn(struct syncer *sync, uint64_t now_ms)
{
    if (!sync->fetch.is_active && sync->moved_ms != 0 && sync->driver->view.is_caught_up)
        forget_absence(sync);
    if (!sync->fetch.is_active)
        return;
    watch_progress(sync, now_ms);
    const struct position position = position_of(sync, now_ms);
    const enum state_need need = planner_need(&position);
    const enum way way = planner_way(&position);
    state_intake_want(sync->intake, need, planner_state_height(&position));
    if (sources_n_awaited(&sync->fetch.sources) > 0 || way == WAY_PAUSE || way == WAY_STATE)
        return;
    if (is_level(sync, &position)) {
        forget_absence(sync);
        end(sync, now_ms);
    } else if (block_fetch_is_stuck(&sync->fetch) && need == NEED_NO_STATE &&
               sources_n_open(&sync->fetch.sources) == 0) {
        end(sync, now_ms); /* the core begins another run if it still lacks blocks */
    } else if (way == WAY_BLOCKS &&
               (sources_n_open(&sync->fetch.sources) > 0 || !are_bodies_arriving(sync))) {
        ask_next(sync, &position);
    }
}

uint64_t sync_deadline(const struct syncer *sync)
{
    return sync->fetch.is_active ? sources_deadline_ms(&sync->fetch.sources) : CLOCK_NEVER;
}

/* ---- what comes back ---- */

/* A header names its bundles by the hash of all their bytes: those who voted for the block
 * checked these very signatures. */
static bool are_bodies_right(const struct syncer *sync, const struct staged_block *staged)
{
    size_t cursor = 0;
    struct span bytes;
    uint32_t i = 0;

    if (staged->bundles.n != staged->n_bundles)
        return false;
    while (blobs_next(&staged->bundles, &cursor, &bytes)) {
        struct bundle_view view;
        struct hash id;
        memcpy(&id, staged->ids.data + i * sizeof(id), sizeof(id));
        if (bundle_parse(bytes, &sync->roster->genesis->chain, &view) != BUNDLE_OK ||
            !hash_eq(&view.id, &id))
            return false;
        i++;
    }
    return true;
}

static bool stage(struct syncer *sync, struct span bytes, bool is_outline,
                  struct staged_block *ret_staged)
{
    struct wire_sync_block block;
    struct wire_proposal message;
    struct proposal proposal;

    if (wire_decode_as(WIRE_sync_block, bytes, &block) != WIRE_OK ||
        wire_decode_as(WIRE_proposal, block.proposal, &message) != WIRE_OK ||
        !verify_proposal_form(sync->verifier, &message, &proposal))
        return false;
    /* The certificate covers the header alone, and what is stored is audited whole. */
    if (proposal.header.height > sync->driver->view.committed.height &&
        !verify_author_later(sync->verifier, &message, &proposal))
        return false;
    *ret_staged = (struct staged_block){
        .id = proposal.id,
        .header = proposal.header,
        .proposal = block.proposal,
        .ids = message.bundles,
        .n_bundles = (uint32_t)(message.bundles.size / sizeof(struct hash)),
        .bundles = block.bundles,
    };
    return is_outline ? block.bundles.n == 0 : are_bodies_right(sync, ret_staged);
}

/* An honest peer may send such a range. This node can check it only after entering that epoch. */
static bool is_of_later_epoch(const struct syncer *sync, const struct wire_range *range)
{
    struct wire_sync_block block;
    struct wire_proposal proposal;
    struct wire_header header;
    size_t cursor = 0;
    struct span bytes;

    return blobs_next(&range->blocks, &cursor, &bytes) &&
           wire_decode_as(WIRE_sync_block, bytes, &block) == WIRE_OK &&
           wire_decode_as(WIRE_proposal, block.proposal, &proposal) == WIRE_OK &&
           wire_decode_as(WIRE_header, proposal.header, &header) == WIRE_OK &&
           header.rank.epoch > core_set(sync->driver->core)->epoch;
}

struct offer {
    struct wire_header *headers;
    struct hash *ids;
    uint32_t n;
    bool is_outline;
};

static void give_range(struct syncer *sync, uint32_t from, const struct offer *offer,
                       const struct commit_proof *proof)
{
    struct input input = {.kind = INPUT_RANGE, .from = from};

    input.range.headers = offer->headers;
    input.range.ids = offer->ids;
    input.range.n = offer->n;
    input.range.is_outline = offer->is_outline;
    input.range.proof = proof;
    driver_input(sync->driver, &input);
}

/* The last block of an epoch may have no certificate of its own: the next epoch's proof names it.
 */
static bool is_next_root(const struct syncer *sync, const struct hash *block)
{
    const struct kept_proof *kept = epochs_after(sync->epochs, core_set(sync->driver->core)->epoch);
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct hash root = {{0}};

    if (kept != nullptr && epoch_proof_decode(span_of(kept->bytes, kept->size), proof) == CERT_OK)
        root = epoch_proof_root(proof);
    free(proof);
    return hash_eq(&root, block);
}

static bool offer_staged(struct syncer *sync, uint32_t from, const struct offer *offer,
                         struct span proof_bytes)
{
    struct commit_proof proof;

    if (proof_bytes.size == 0) {
        if (is_next_root(sync, &offer->ids[offer->n - 1]))
            give_range(sync, from, offer, nullptr);
        return true;
    }
    if (!verify_cert(sync->verifier, from, commit_proof_decode(proof_bytes, &proof),
                     "range proof") ||
        !verify_cert(sync->verifier, from,
                     commit_proof_verify(core_set(sync->driver->core), &proof), "range proof"))
        return false;
    struct hash proven = commit_proof_block(&proof);
    if (!hash_eq(&proven, &offer->ids[offer->n - 1])) {
        peers_refuse(sync->peers, from, LABEL_bad_certificate, "range proof of another block");
        return false;
    }
    give_range(sync, from, offer, &proof);
    return true;
}

bool sync_take(struct syncer *sync, uint32_t from, const struct wire_range *range, bool is_outline)
{
    if (is_of_later_epoch(sync, range))
        return true;
    struct offer offer = {mem_new(RANGE_ASKED, sizeof(*offer.headers)),
                          mem_new(RANGE_ASKED, sizeof(*offer.ids)), 0, is_outline};
    size_t cursor = 0;
    struct span bytes;
    bool is_good = true;

    sync->n_staged = 0;
    while (is_good && blobs_next(&range->blocks, &cursor, &bytes)) {
        struct staged_block staged;
        is_good = sync->n_staged < RANGE_ASKED && stage(sync, bytes, is_outline, &staged);
        if (is_good && staged.header.height <= sync->driver->view.committed.height) {
            commit_fill(sync->committer, &staged);
        } else if (is_good) {
            sync->staged[sync->n_staged++] = staged;
            offer.headers[offer.n] = staged.header;
            offer.ids[offer.n++] = staged.id;
        }
    }
    is_good = verify_authors_now(sync->verifier) && is_good;
    if (!is_good)
        peers_refuse(sync->peers, from, LABEL_malformed, "block of a range");
    if (is_good && offer.n > 0)
        is_good = offer_staged(sync, from, &offer, range->proof);
    sync->n_staged = 0;
    free(offer.headers);
    free(offer.ids);
    return is_good;
}

/* The peer reads the next range while this one is checked. */
static void ask_ahead(struct syncer *sync, uint32_t from, const struct wire_range *range,
                      uint64_t asked_ms)
{
    const struct position position = position_of(sync, clock_mono_ms());
    uint64_t next = planner_next_height(&position, range, asked_ms);

    if (next != 0 && sources_n_awaited(&sync->fetch.sources) == 0)
        ask(sync, block_fetch_want(&sync->fetch, next, RANGE_ASKED), from);
}

static void keep_unproven(struct syncer *sync, struct range_slot *slot,
                          const struct wire_range *range)
{
    const struct span frame = peers_encode(sync->peers, WIRE_range, range);

    sync->unproven = mem_resize(sync->unproven, frame.size);
    sync->unproven_size = frame.size;
    sync->unproven_from = slot->peer;
    memcpy(sync->unproven, frame.data, frame.size);
    block_fetch_settle(&sync->fetch, slot, RANGE_UNPROVEN);
}

/* The outline has committed the blocks, so their bundles need not cross the line again. */
static void fill_unproven(struct syncer *sync, const struct range_slot *slot)
{
    struct wire_range range;

    if (sync->unproven != nullptr && slot->is_outline && slot->peer == sync->unproven_from) {
        MUST(wire_decode_as(WIRE_range, span_of(sync->unproven, sync->unproven_size), &range) ==
             WIRE_OK);
        (void)sync_take(sync, slot->peer, &range, false);
    }
    free(sync->unproven);
    sync->unproven = nullptr;
}

void sync_stop(struct syncer *sync)
{
    offer_stop(sync);
    free(sync->unproven);
    sync->unproven = nullptr;
}

void sync_on_range(struct syncer *sync, uint32_t from, const struct wire_range *range)
{
    struct block_fetch *fetch = fetch_now(sync);
    struct range_slot *slot = block_fetch_take(fetch, from, range);

    if (slot == nullptr)
        return;
    const uint64_t before = sync->driver->view.committed.height, wanted = wanted_height(sync);
    const bool wants_blocks = !slot->is_outline && wanted > before;
    struct wire_range taken = *range;
    sync->request_answered = true;
    sync->was_range_slow = fetch->now_ms >= slot->asked_ms + RANGE_QUICK_MS;
    if (slot->to <= before)
        taken.proof.size = 0; /* the log may have no room for blocks that were not asked for */
    if (wants_blocks && range->proof.size > 0)
        ask_ahead(sync, from, range, slot->asked_ms);
    if (!sync_take(sync, from, &taken, slot->is_outline)) {
        block_fetch_refuse(fetch, slot, STRIKE_BAD_BLOCKS);
        return;
    }
    fill_unproven(sync, slot);
    bool is_progress = sync->driver->view.committed.height > before || wanted_height(sync) > wanted;
    if (is_progress)
        sources_note_floor(&fetch->sources, from, 0, clock_mono_ms());
    if (range->tip_height > fetch->tip || is_progress)
        fetch->tip = range->tip_height;
    if (is_progress || !is_behind(sync))
        block_fetch_settle(fetch, slot, RANGE_USED);
    else if (wants_blocks && range->blocks.n > 0 && range->proof.size == 0)
        keep_unproven(sync, slot, range);
    else
        block_fetch_settle(fetch, slot, RANGE_USELESS);
}

void sync_on_pruned(struct syncer *sync, uint32_t from, const struct wire_pruned *pruned)
{
    block_fetch_pruned(fetch_now(sync), from, pruned);
}

enum apm_err query_from_state(struct syncer *sync, struct query_args *args, struct buf *ret_body)
{
    const uint64_t height = sync->driver->view.committed.height;

    if (query_finds_it_loading(sync->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    if (!sync->fetch.is_active && !planner_is_wide(height, peers_tip_height(sync->peers))) {
        admin_error_body(ret_body, "this node is not behind its peers, so no state can help it",
                         "apm2 consensus status");
        return APM_ERR_REJECTED;
    }
    if (query_flag(args, "is_meant")) {
        LOG_WARN("state_allowed", F_STR("by", "operator"), F_U64("height", height));
        sync_begin(sync, VALIDATOR_NONE);
        sync->is_state_allowed = true;
    }
    return admin_body(json_pack("{s:I, s:I, s:I}", "height", (json_int_t)height, "blocks",
                                (json_int_t)count_stored_blocks(sync), "tip_height",
                                (json_int_t)peers_tip_height(sync->peers)),
                      ret_body);
}

const struct staged_block *sync_staged(const struct syncer *sync, const struct hash *id)
{
    for (uint32_t i = 0; i < sync->n_staged; i++)
        if (hash_eq(&sync->staged[i].id, id))
            return &sync->staged[i];
    return nullptr;
}
