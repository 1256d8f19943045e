/* Catching up without anti-entropy: committed blocks by range, from one peer after another, until
 * offers arrive (offer.c). Certificates and hash links decide, never a peer's claims. */
#include "services/consensus/catchup/sync.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

/* How long a committed block's bodies may be under way: over a long line that takes longer. */
#define FETCH_AFTER_MS 100u
#define FETCH_AFTER_ROUND_TRIPS 10u

static bool is_behind(struct syncer *sync)
{
    return (sync->tip_height > sync->driver->view.committed.height &&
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

/* Peers take turns. Silent ones are skipped, unless all are silent. */
static uint32_t next_peer(const struct syncer *sync)
{
    uint32_t n = sync->roster->members->n, next = (sync->peer + 1) % n;
    uint64_t now_ms = clock_mono_ms();

    for (uint32_t i = 0; i < n; i++)
        if ((next + i) % n != sync->roster->self &&
            peers_is_heard(sync->peers, (next + i) % n, now_ms))
            return (next + i) % n;
    return next != sync->roster->self ? next : (next + 1) % n;
}

static void ask(struct syncer *sync, uint64_t from_height, uint64_t n_blocks, uint64_t now_ms)
{
    const struct wire_range_request range = {++sync->request, from_height, n_blocks};
    const struct wire_outline_request outline = {sync->request, from_height, n_blocks};

    sync->is_waiting = true;
    sync->asked_ms = now_ms;
    sync->asked_height = from_height + n_blocks - 1;
    (void)bus_send(sync->peers->bus, sync->peer,
                   sync->is_outline ? peers_encode(sync->peers, WIRE_outline_request, &outline)
                                    : peers_encode(sync->peers, WIRE_range_request, &range));
}

/* The node always asks for the bodies that execution waits for: offers do not bring them, and a
 * busy log stays busy without them. */
static void ask_next(struct syncer *sync, uint64_t now_ms)
{
    uint64_t height = wanted_height(sync),
             n_committed = sync->driver->view.committed.height + 1 - height;

    if (!commit_log_is_busy(sync->log) && !offer_is_fed(sync, now_ms))
        ask(sync, height, RANGE_ASKED, now_ms);
    else if (commit_log_lacks_bodies(sync->log))
        ask(sync, height, n_committed < RANGE_ASKED ? n_committed : RANGE_ASKED, now_ms);
}

void sync_enter_epoch(struct syncer *sync)
{
    sync->is_waiting = false;
}

void sync_begin(struct syncer *sync, uint32_t peer)
{
    if (sync->is_active || epochs_unknown_rules(sync->epochs) != 0)
        return;
    sync->is_active = true;
    sync->is_waiting = false;
    sync->is_outline = false;
    sync->request_answered = false;
    sync->n_failures = 0;
    sync->patience_ms = sync_next_patience_ms(sync->patience_ms, 0);
    sync->started_ms = clock_mono_ms();
    sync->started_height = sync->driver->view.committed.height;
    sync->peer =
        peer < sync->roster->members->n && peer != sync->roster->self ? peer : furthest_peer(sync);
    sync->tip_height = sync->driver->view.peers[sync->peer].committed_height;
}

/* Bodies that peers have dropped since can only come as part of the committed block. */
void sync_fetch_bodies(struct syncer *sync, uint64_t now_ms)
{
    if (!commit_log_lacks_bodies(sync->log))
        return;
    uint64_t nearest_ms = peer_watch_nearest_ms(&sync->peers->watch, sync->roster->members->n);
    uint64_t patience_ms = FETCH_AFTER_MS + FETCH_AFTER_ROUND_TRIPS * nearest_ms;
    if (now_ms >= commit_log_at(sync->log, 0)->committed_ms + patience_ms)
        sync_begin(sync, VALIDATOR_NONE);
}

static void fail(struct syncer *sync)
{
    sync->is_waiting = false;
    sync->is_outline = false;
    sync->n_failures++;
    sync->peer = next_peer(sync);
}

static void succeed(struct syncer *sync)
{
    sync->n_failures = 0;
    if (!sync->is_waiting)
        sync->peer = next_peer(sync);
}

/* The answer of a peer that is heard may be on its way over a slow line. */
static uint64_t overdue_ms(const struct syncer *sync)
{
    bool is_heard = peers_is_heard(sync->peers, sync->peer, clock_mono_ms());

    return sync->asked_ms + (is_heard ? sync->patience_ms : SYNC_PATIENCE_MIN_MS);
}

static void give_up(struct syncer *sync, uint64_t now_ms)
{
    if (peers_is_heard(sync->peers, sync->peer, now_ms))
        sync->patience_ms = sync_next_patience_ms(sync->patience_ms, now_ms - sync->asked_ms);
    fail(sync);
}

static void end(struct syncer *sync, uint64_t now_ms)
{
    uint64_t n = sync->driver->view.committed.height - sync->started_height;

    sync->is_active = false;
    if (n > CHAIN_WINDOW)
        LOG_INFO("caught_up", F_U64("height", sync->driver->view.committed.height),
                 F_U64("blocks", n), F_U64("took_ms", now_ms - sync->started_ms));
}

void sync_turn(struct syncer *sync, uint64_t now_ms)
{
    if (!sync->is_active)
        return;
    if (sync->is_waiting && now_ms >= overdue_ms(sync))
        give_up(sync, now_ms);
    if (sync->is_waiting || (commit_log_is_busy(sync->log) && !commit_log_lacks_bodies(sync->log)))
        return;
    if (sync->n_failures > 2 * sync->roster->members->n ||
        (sync->n_failures == 0 && sync->request_answered && !is_behind(sync)))
        end(sync, now_ms);
    else
        ask_next(sync, now_ms);
}

uint64_t sync_deadline(const struct syncer *sync)
{
    return sync->is_active && sync->is_waiting ? overdue_ms(sync) : CLOCK_NEVER;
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

    if (kept != NULL && epoch_proof_decode(span_of(kept->bytes, kept->size), proof) == CERT_OK)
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
            give_range(sync, from, offer, NULL);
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
static void ask_ahead(struct syncer *sync, const struct wire_range *range)
{
    uint64_t next = sync_next_height(range);
    uint64_t now_ms = clock_mono_ms();

    if (next != 0 && now_ms < sync->asked_ms + SYNC_PATIENCE_MIN_MS &&
        !commit_log_is_busy(sync->log) && !offer_is_fed(sync, now_ms))
        ask(sync, next, RANGE_ASKED, now_ms);
}

void sync_on_range(struct syncer *sync, uint32_t from, const struct wire_range *range)
{
    uint64_t before = sync->driver->view.committed.height;
    uint64_t wanted = wanted_height(sync);
    bool is_outline = sync->is_outline, wants_blocks = !is_outline && wanted > before;
    struct wire_range taken = *range;

    if (!sync->is_waiting || from != sync->peer || range->request != sync->request)
        return;
    sync->is_waiting = false;
    sync->request_answered = true;
    sync->is_outline = false;
    sync->patience_ms = sync_next_patience_ms(sync->patience_ms, clock_mono_ms() - sync->asked_ms);
    if (sync->asked_height <= before)
        taken.proof.size = 0; /* the log may have no room for blocks that were not asked for */
    if (wants_blocks && range->proof.size > 0)
        ask_ahead(sync, range);
    if (!sync_take(sync, from, &taken, is_outline)) {
        fail(sync);
        return;
    }
    bool is_progress = sync->driver->view.committed.height > before || wanted_height(sync) > wanted;
    if (range->tip_height > sync->tip_height || is_progress)
        sync->tip_height = range->tip_height;
    if (is_progress || !is_behind(sync))
        succeed(sync);
    else if (wants_blocks && range->blocks.n > 0 && range->proof.size == 0)
        sync->is_outline = true; /* the block with their proof does not fit into the frame */
    else
        fail(sync); /* it has nothing for us: ask another */
}

const struct staged_block *sync_staged(const struct syncer *sync, const struct hash *id)
{
    for (uint32_t i = 0; i < sync->n_staged; i++)
        if (hash_eq(&sync->staged[i].id, id))
            return &sync->staged[i];
    return NULL;
}
