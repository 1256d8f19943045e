/* Catching up without anti-entropy: committed blocks by range, from one peer after another, until
 * offers arrive (offer.c). Certificates and hash links decide, never a peer's claims. */
#include "services/consensus/node.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

static bool is_behind(struct node *node)
{
    return (node->sync.tip_height > node->view.committed.height &&
            epochs_unknown_rules(node) == 0) ||
           commit_log_lacks_bodies(&node->log);
}

/* The first height whose block or bodies are not here. */
static uint64_t wanted_height(struct node *node)
{
    for (uint32_t i = 0; i < node->log.n; i++) {
        const struct commit_entry *entry = commit_log_at(&node->log, i);
        if (entry->n_missing > 0)
            return entry->height;
    }
    return node->view.committed.height + 1;
}

static uint32_t furthest_peer(const struct node *node)
{
    uint32_t n = node->members->n;
    uint32_t best = (node->self + 1) % n;

    for (uint32_t i = 0; i < n; i++)
        if (i != node->self &&
            node->view.peers[i].committed_height > node->view.peers[best].committed_height)
            best = i;
    return best;
}

/* Peers take turns. Silent ones are skipped, unless all are silent. */
static uint32_t next_peer(const struct node *node)
{
    uint32_t n = node->members->n, next = (node->sync.peer + 1) % n;
    uint64_t now_ms = clock_mono_ms();

    for (uint32_t i = 0; i < n; i++)
        if ((next + i) % n != node->self && node_is_heard(node, (next + i) % n, now_ms))
            return (next + i) % n;
    return next != node->self ? next : (next + 1) % n;
}

static void ask(struct node *node, uint64_t from_height, uint64_t n_blocks, uint64_t now_ms)
{
    struct syncer *sync = &node->sync;
    const struct wire_range_request range = {++sync->request, from_height, n_blocks};
    const struct wire_outline_request outline = {sync->request, from_height, n_blocks};

    sync->is_waiting = true;
    sync->asked_ms = now_ms;
    sync->asked_height = from_height + n_blocks - 1;
    (void)bus_send(node->bus, sync->peer,
                   sync->is_outline ? act_encode(node, WIRE_outline_request, &outline)
                                    : act_encode(node, WIRE_range_request, &range));
}

/* The node always asks for the bodies that execution waits for: offers do not bring them, and a
 * busy log stays busy without them. */
static void ask_next(struct node *node, uint64_t now_ms)
{
    uint64_t height = wanted_height(node), n_committed = node->view.committed.height + 1 - height;

    if (!commit_log_is_busy(&node->log) && !offer_is_fed(node, now_ms))
        ask(node, height, RANGE_ASKED, now_ms);
    else if (commit_log_lacks_bodies(&node->log))
        ask(node, height, n_committed < RANGE_ASKED ? n_committed : RANGE_ASKED, now_ms);
}

void sync_begin(struct node *node, uint32_t peer, uint64_t signers)
{
    struct syncer *sync = &node->sync;

    (void)signers;
    if (sync->is_active || epochs_unknown_rules(node) != 0)
        return;
    sync->is_active = true;
    sync->is_waiting = false;
    sync->is_outline = false;
    sync->request_answered = false;
    sync->n_failures = 0;
    sync->patience_ms = sync_next_patience_ms(sync->patience_ms, 0);
    sync->started_ms = clock_mono_ms();
    sync->started_height = node->view.committed.height;
    sync->peer = peer < node->members->n && peer != node->self ? peer : furthest_peer(node);
    sync->tip_height = node->view.peers[sync->peer].committed_height;
}

static void fail(struct node *node)
{
    node->sync.is_waiting = false;
    node->sync.is_outline = false;
    node->sync.n_failures++;
    node->sync.peer = next_peer(node);
}

static void succeed(struct node *node)
{
    node->sync.n_failures = 0;
    if (!node->sync.is_waiting)
        node->sync.peer = next_peer(node);
}

/* The answer of a peer that is heard may be on its way over a slow line. */
static uint64_t overdue_ms(const struct node *node)
{
    const struct syncer *sync = &node->sync;
    bool is_heard = node_is_heard(node, sync->peer, clock_mono_ms());

    return sync->asked_ms + (is_heard ? sync->patience_ms : SYNC_PATIENCE_MIN_MS);
}

static void give_up(struct node *node, uint64_t now_ms)
{
    struct syncer *sync = &node->sync;

    if (node_is_heard(node, sync->peer, now_ms))
        sync->patience_ms = sync_next_patience_ms(sync->patience_ms, now_ms - sync->asked_ms);
    fail(node);
}

static void end(struct node *node, uint64_t now_ms)
{
    uint64_t n = node->view.committed.height - node->sync.started_height;

    node->sync.is_active = false;
    if (n > CHAIN_WINDOW)
        LOG_INFO("caught_up", F_U64("height", node->view.committed.height), F_U64("blocks", n),
                 F_U64("took_ms", now_ms - node->sync.started_ms));
}

void sync_turn(struct node *node, uint64_t now_ms)
{
    struct syncer *sync = &node->sync;

    if (!sync->is_active)
        return;
    if (sync->is_waiting && now_ms >= overdue_ms(node))
        give_up(node, now_ms);
    if (sync->is_waiting ||
        (commit_log_is_busy(&node->log) && !commit_log_lacks_bodies(&node->log)))
        return;
    if (sync->n_failures > 2 * node->members->n ||
        (sync->n_failures == 0 && sync->request_answered && !is_behind(node)))
        end(node, now_ms);
    else
        ask_next(node, now_ms);
}

uint64_t sync_deadline(const struct node *node)
{
    return node->sync.is_active && node->sync.is_waiting ? overdue_ms(node) : CLOCK_NEVER;
}

/* ---- what comes back ---- */

/* A header names its bundles by the hash of all their bytes: those who voted for the block
 * checked these very signatures. */
static bool are_bodies_right(const struct node *node, const struct staged_block *staged)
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
        if (bundle_parse(bytes, &node->genesis->chain, &view) != BUNDLE_OK ||
            !hash_eq(&view.id, &id))
            return false;
        i++;
    }
    return true;
}

static bool stage(struct node *node, struct span bytes, bool is_outline,
                  struct staged_block *ret_staged)
{
    struct wire_sync_block block;
    struct wire_proposal message;
    struct proposal proposal;

    if (wire_decode_as(WIRE_sync_block, bytes, &block) != WIRE_OK ||
        wire_decode_as(WIRE_proposal, block.proposal, &message) != WIRE_OK ||
        !verify_proposal_form(node, &message, &proposal))
        return false;
    /* The certificate covers the header alone, and what is stored is audited whole. */
    if (proposal.header.height > node->view.committed.height &&
        !verify_author_later(node, &message, &proposal))
        return false;
    *ret_staged = (struct staged_block){
        .id = proposal.id,
        .header = proposal.header,
        .proposal = block.proposal,
        .ids = message.bundles,
        .n_bundles = (uint32_t)(message.bundles.size / sizeof(struct hash)),
        .bundles = block.bundles,
    };
    return is_outline ? block.bundles.n == 0 : are_bodies_right(node, ret_staged);
}

/* An honest peer may send such a range. This node can check it only after entering that epoch. */
static bool is_of_later_epoch(const struct node *node, const struct wire_range *range)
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
           header.rank.epoch > core_set(node->core)->epoch;
}

/* Blocks that are committed already but whose bodies are missing: the id is the proof. */
static void fill_known(struct node *node, const struct staged_block *staged)
{
    struct commit_entry *entry = commit_log_find(&node->log, staged->header.height);

    if (entry != NULL && hash_eq(&entry->id, &staged->id) && entry->n_missing > 0)
        commit_fill(node, entry, &staged->bundles);
}

struct offer {
    struct wire_header *headers;
    struct hash *ids;
    uint32_t n;
    bool is_outline;
};

static void give_range(struct node *node, uint32_t from, const struct offer *offer,
                       const struct commit_proof *proof)
{
    struct input input = {.kind = INPUT_RANGE, .from = from};

    input.range.headers = offer->headers;
    input.range.ids = offer->ids;
    input.range.n = offer->n;
    input.range.is_outline = offer->is_outline;
    input.range.proof = proof;
    act_input(node, &input);
}

/* The last block of an epoch may have no certificate of its own: the next epoch's proof names it.
 */
static bool is_next_root(const struct node *node, const struct hash *block)
{
    const struct kept_proof *kept = epochs_after(&node->epochs, core_set(node->core)->epoch);
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct hash root = {{0}};

    if (kept != NULL && epoch_proof_decode(span_of(kept->bytes, kept->size), proof) == CERT_OK)
        root = epoch_proof_root(proof);
    free(proof);
    return hash_eq(&root, block);
}

static bool offer_staged(struct node *node, uint32_t from, const struct offer *offer,
                         struct span proof_bytes)
{
    struct commit_proof proof;

    if (proof_bytes.size == 0) {
        if (is_next_root(node, &offer->ids[offer->n - 1]))
            give_range(node, from, offer, NULL);
        return true;
    }
    if (!verify_cert(node, from, commit_proof_decode(proof_bytes, &proof), "range proof") ||
        !verify_cert(node, from, commit_proof_verify(core_set(node->core), &proof), "range proof"))
        return false;
    struct hash proven = commit_proof_block(&proof);
    if (!hash_eq(&proven, &offer->ids[offer->n - 1])) {
        peer_refuse(node, from, LABEL_bad_certificate, "range proof of another block");
        return false;
    }
    give_range(node, from, offer, &proof);
    return true;
}

bool sync_take(struct node *node, uint32_t from, const struct wire_range *range, bool is_outline)
{
    if (is_of_later_epoch(node, range))
        return true;
    struct offer offer = {mem_new(RANGE_ASKED, sizeof(*offer.headers)),
                          mem_new(RANGE_ASKED, sizeof(*offer.ids)), 0, is_outline};
    size_t cursor = 0;
    struct span bytes;
    bool is_good = true;

    node->n_staged = 0;
    while (is_good && blobs_next(&range->blocks, &cursor, &bytes)) {
        struct staged_block staged;
        is_good = node->n_staged < RANGE_ASKED && stage(node, bytes, is_outline, &staged);
        if (is_good && staged.header.height <= node->view.committed.height) {
            fill_known(node, &staged);
        } else if (is_good) {
            node->staged[node->n_staged++] = staged;
            offer.headers[offer.n] = staged.header;
            offer.ids[offer.n++] = staged.id;
        }
    }
    is_good = author_checks_finish(node->author_checks) && is_good;
    if (!is_good)
        peer_refuse(node, from, LABEL_malformed, "block of a range");
    if (is_good && offer.n > 0)
        is_good = offer_staged(node, from, &offer, range->proof);
    node->n_staged = 0;
    free(offer.headers);
    free(offer.ids);
    return is_good;
}

/* The peer reads the next range while this one is checked. */
static void ask_ahead(struct node *node, const struct wire_range *range)
{
    uint64_t next = sync_next_height(range);
    uint64_t now_ms = clock_mono_ms();

    if (next != 0 && now_ms < node->sync.asked_ms + SYNC_PATIENCE_MIN_MS &&
        !commit_log_is_busy(&node->log) && !offer_is_fed(node, now_ms))
        ask(node, next, RANGE_ASKED, now_ms);
}

void sync_on_range(struct node *node, uint32_t from, const struct wire_range *range)
{
    struct syncer *sync = &node->sync;
    uint64_t before = node->view.committed.height;
    uint64_t wanted = wanted_height(node);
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
        ask_ahead(node, range);
    if (!sync_take(node, from, &taken, is_outline)) {
        fail(node);
        return;
    }
    bool is_progress = node->view.committed.height > before || wanted_height(node) > wanted;
    if (range->tip_height > sync->tip_height || is_progress)
        sync->tip_height = range->tip_height;
    if (is_progress || !is_behind(node))
        succeed(node);
    else if (wants_blocks && range->blocks.n > 0 && range->proof.size == 0)
        sync->is_outline = true; /* the block with their proof does not fit into the frame */
    else
        fail(node); /* it has nothing for us: ask another */
}

const struct staged_block *sync_staged(const struct node *node, const struct hash *id)
{
    for (uint32_t i = 0; i < node->n_staged; i++)
        if (hash_eq(&node->staged[i].id, id))
            return &node->staged[i];
    return NULL;
}
