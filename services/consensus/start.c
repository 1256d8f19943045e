/* From the stored rows to a running core: load a saved state, replay the blocks after it, reconcile
 * the safety record, start the core. */
#include "services/consensus/node.h"

#include <limits.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"

/* How long the signer may take to repair its file at a start. */
constexpr int REPAIR_TIMEOUT_MS = 10000;
constexpr unsigned PROGRESS_MS = 2000;

static void fail_load(struct node *node, uint64_t height, const char *why)
{
    if (node->loaded.is_failed)
        return;
    node->loaded.is_failed = true;
    LOG_ERROR("stored_data_corrupt", F_U64("height", height), F_STR("why", why),
              F_STR("next", "apm2 ledger repair"));
    service_status("its stored ledger is damaged: apm2 ledger repair");
    service_fail(node->env, APM_ERR_CORRUPT);
}

/* The ledger is intact, so nothing here may advise a repair. */
static void refuse_newer_rules(struct node *node, uint64_t height, uint64_t rules)
{
    char text[200];

    node->loaded.is_failed = true;
    (void)snprintf(text, sizeof(text),
                   "this program is too old: it knows the rules up to version %llu, and the ledger "
                   "follows version %llu",
                   (unsigned long long)rules_known, (unsigned long long)rules);
    LOG_ERROR("program_too_old", F_U64("height", height), F_STR("why", text),
              F_STR("next", "install the newer version of APM2 again; the stored data is intact"));
    service_status(text);
    service_fail(node->env, APM_ERR_PROGRAM_TOO_OLD);
}

static void on_safety(void *context, const struct store_safety *safety)
{
    struct node *node = context;

    if (safety->record.size == 0)
        return;
    struct safety_record *record = mem_new(1, sizeof(*record));
    if (safety_decode(safety->record, record)) {
        node->loaded.record = record;
        return;
    }
    free(record);
    fail_load(node, 0, "the stored safety record is malformed");
}

static void on_epoch(void *context, uint64_t epoch, struct span proof)
{
    struct node *node = context;

    if (!epochs_load(&node->epochs, epoch, proof))
        fail_load(node, 0, "the proof of an epoch does not follow from those before");
}

static bool decode_block(const struct node *node, const struct store_block *block,
                         struct proposal *ret_proposal)
{
    struct wire_proposal message;

    return wire_decode_as(WIRE_proposal, block->proposal, &message) == WIRE_OK &&
           verify_proposal_form(&node->verifier, &message, ret_proposal) &&
           hash_eq(&ret_proposal->id, &block->id);
}

static void keep(struct span bytes, uint8_t **ret_kept, size_t *ret_size)
{
    free(*ret_kept);
    *ret_kept = mem_new(1, bytes.size + 1);
    *ret_size = bytes.size;
    if (bytes.size > 0)
        memcpy(*ret_kept, bytes.data, bytes.size);
}

static void set_tip(struct node *node, const struct wire_header *header, const struct hash *id)
{
    node->loaded.tip = (struct tip){
        .rank = header->rank,
        .block = *id,
        .height = header->height,
        .time_ms = header->time_ms,
        .author = header->author,
        .handoff = header_handoff(header),
        .next_set = header->next_set,
    };
}

/* ---- the saved state ---- */

static void on_tip(void *context, uint64_t height)
{
    struct node *node = context;

    node->status.stored_height = height;
    state_loader_tip(node->loaded.states, height);
}

static void on_state(void *context, const struct ledger_state *row, bool is_base)
{
    struct node *node = context;

    state_loader_row(node->loaded.states, row, is_base);
}

static void on_state_committed(void *context, const struct ledger_committed *row)
{
    struct node *node = context;

    state_loader_committed(node->loaded.states, row);
}

static void on_base_piece(void *context, struct span piece)
{
    struct node *node = context;

    state_loader_piece(node->loaded.states, piece);
}

static void on_progress(void *context, uint64_t height, uint32_t n_events)
{
    const struct node *node = context;

    service_keep_alive(node->env, "%s block %llu: %u events are done",
                       node->driver.phase == NODE_LOADING ? "replaying" : "executing",
                       (unsigned long long)height, n_events);
}

static void adopt_replica(struct node *node)
{
    node->replica = node->replica_host.replica;
    node_configure_replica(node);
    replica_observe(node->replica, (struct execution_observer){on_progress, node});
    mempool_set_debts(node->mempool, replica_debts(node->replica));
    parts_connect(node);
}

/* A point is never a config block, so the core needs no proposal of it. */
static void begin_at(struct node *node, const struct state_choice *choice)
{
    const struct wire_header *header = replica_header(node->replica);

    if (choice->source != SOURCE_GENESIS) {
        const struct hash id = header_id(header);
        set_tip(node, header, &id);
        keep(choice->proof, &node->loaded.proof, &node->loaded.proof_size);
    }
    if (choice->source == SOURCE_BASE)
        states_save(&node->states);
    recovery_take_up(&node->epochs);
    node->loaded.unsure_height = choice->is_certified ? 0 : choice->height;
    node->loaded.shown_ms = clock_mono_ms();
    node->status.started_from = choice->height;
}

static struct store_step on_step(void *context)
{
    struct node *node = context;

    if (node->loaded.is_failed)
        return (struct store_step){.kind = STORE_STEP_STOP};
    const struct store_step step = state_loader_step(node->loaded.states);
    const struct state_choice *choice = state_loader_choice(node->loaded.states);

    adopt_replica(node);
    if (step.kind == STORE_STEP_STOP)
        refuse_newer_rules(node, choice->height, choice->newer_rules);
    if (step.kind == STORE_STEP_REPLAY && choice->height < store_floor(node->store)->height) {
        fail_load(
            node, store_floor(node->store)->height,
            "the blocks up to this height are pruned, and no saved state above them is usable");
        return (struct store_step){.kind = STORE_STEP_STOP};
    }
    if (step.kind == STORE_STEP_REPLAY) {
        begin_at(node, choice);
        state_loader_destroy(&node->loaded.states);
    }
    return step;
}

/* ---- the blocks after it ---- */

/* Either the block or the state that the start began with is wrong. Unless a quorum vouches for
 * that state, the next start does without it, and so finds out. */
static void fail_replay(struct node *node, uint64_t height)
{
    if (node->loaded.unsure_height != 0)
        states_discard(&node->states, node->loaded.unsure_height,
                       "the blocks after it give another state root than the stored one");
    fail_load(node, height, "executing it again gives a different state root");
}

static void show_progress(struct node *node, uint64_t height)
{
    uint64_t now_ms = clock_mono_ms();

    if (now_ms < node->loaded.shown_ms + PROGRESS_MS)
        return;
    node->loaded.shown_ms = now_ms;
    LOG_INFO("replaying", F_U64("height", height), F_U64("of", node->status.stored_height));
}

static void on_committed(void *context, const struct store_committed *row)
{
    struct node *node = context;
    struct proposal proposal;
    uint64_t height = row->block.height;

    if (node->loaded.is_failed)
        return;
    if (height != replica_height(node->replica) + 1)
        fail_load(node, height, "there is a gap in the committed heights");
    else if (!decode_block(node, &row->block, &proposal))
        fail_load(node, height, "the block's bytes do not match its id");
    else if (proposal.header.rules_version > rules_known)
        refuse_newer_rules(node, height, proposal.header.rules_version);
    if (node->loaded.is_failed)
        return;
    const struct applied *applied = replica_host_replay(&node->replica_host, &proposal.header,
                                                        &row->block.bundles, &row->state_root);
    if (applied == nullptr) {
        fail_replay(node, height);
        return;
    }
    if (applied->is_point)
        states_save(&node->states);
    recovery_take_up(&node->epochs);
    set_tip(node, &proposal.header, &proposal.id);
    show_progress(node, height);
    bool is_config = !hash_is_zero(&proposal.header.next_set);
    keep(is_config ? row->block.proposal : span_of(nullptr, 0), &node->loaded.config,
         &node->loaded.config_size);
    if (row->proof.size > 0)
        keep(row->proof, &node->loaded.proof, &node->loaded.proof_size);
}

static void keep_bodies(struct node *node, const struct store_block *block)
{
    size_t cursor = 0;
    struct span bytes;

    while (blobs_next(&block->bundles, &cursor, &bytes)) {
        struct bundle_view view;
        if (bundle_parse(bytes, &node->roster.genesis->chain, &view) != BUNDLE_OK)
            continue; /* the block waits for correct bytes from a peer */
        struct body *body = body_new(bytes);
        struct mempool_item item = {
            .id = view.id,
            .body = body,
            .origin = node->roster.members->cards[node->roster.self].key,
            .is_from_peer = true,
            .actor = view.body.actor,
            .tenant = UINT32_MAX, /* the state is not loaded yet */
            .nonce = view.body.nonce,
            .cost = bundle_cost(&view, node->roster.genesis->parameters.block_cost_max),
            .is_config = view.is_config,
            .expiry_height = view.body.expiry_height,
            .received_ms = clock_mono_ms(),
        };
        (void)mempool_add(node->mempool, &item); /* marked first: beyond every limit */
        body_unref(&body);
    }
}

static void on_uncommitted(void *context, const struct store_block *stored)
{
    struct node *node = context;
    struct proposal proposal;

    if (node->loaded.is_failed || stored->height <= node->loaded.tip.height ||
        !decode_block(node, stored, &proposal))
        return;
    struct pooled_block *block = block_pool_add(&node->pool, &proposal.id, &proposal.header,
                                                stored->proposal, VALIDATOR_NONE);
    if (block == nullptr)
        return; /* more than the window holds: peers have what matters */
    block->is_stored = true;
    /* Expiry heights are judged from here on, not from the height of an empty chain. */
    (void)mempool_expire(node->mempool, node->loaded.tip.height, nullptr, 0);
    if (mempool_mark(node->mempool, &block->id, (const struct hash *)block->ids.data,
                     block->n_bundles))
        keep_bodies(node, stored);
}

/* ---- the record to start with ---- */

static bool repair_file(struct node *node, const struct safety_record *record)
{
    uint8_t *bytes = mem_new(1, RECORD_BYTES_MAX);
    struct sign_result result;
    size_t size = safety_encode(record, bytes, RECORD_BYTES_MAX);
    struct sign_job job = {.record = span_of(bytes, size), .is_repair = true};
    enum signer_event event = SIGNER_NOTHING;

    bool is_sent = size > 0 && signer_send(node->signer, &job) == APM_OK;
    for (int waited_ms = 0; is_sent && event == SIGNER_NOTHING && waited_ms < REPAIR_TIMEOUT_MS;
         waited_ms += 100) {
        struct pollfd fd = {.fd = signer_fd(node->signer), .events = POLLIN};
        (void)poll(&fd, 1, 100); /* an error shows as no answer */
        event = signer_receive(node->signer, &result);
    }
    free(bytes);
    return event == SIGNER_SIGNED;
}

/* DURABILITY 2: the file's record, the database's, or neither. */
static bool choose_record(struct node *node, struct safety_record *ret_record)
{
    const struct hash instance = epoch_roster_instance(&node->epochs);
    /* A record of the key before is none of the new one. */
    bool is_same =
        node->loaded.record != nullptr && hash_eq(&node->loaded.record->instance, &instance);
    struct safety_found found = {
        .file_state = node->hello->file_state,
        .is_newest_torn = node->hello->is_newest_torn,
        .file = node->hello->file_state == SAFETY_FILE_GOOD ? &node->hello->record : nullptr,
        .store = is_same ? node->loaded.record : nullptr,
        .instance = instance,
    };

    enum safety_start_reason reason = SAFETY_REASON_INTACT;
    enum safety_start start = safety_reconcile(&found, ret_record, &reason);

    status_note_start(&node->status, reason);
    if (found.file != nullptr)
        node->epochs.record_instance = found.file->instance;
    node->epochs.awaits_pin = found.file != nullptr && !found.file->observing &&
                              !hash_eq(&found.file->instance, &instance);
    switch (start) {
    case SAFETY_START_FILE:
        return true;
    case SAFETY_START_REPAIR:
        LOG_WARN("safety_file_repaired", F_STR("reason", safety_start_reason_text(reason)));
        return repair_file(node, ret_record);
    case SAFETY_START_OBSERVE:
        LOG_ERROR("observing", F_STR("reason", safety_start_reason_text(reason)),
                  F_STR("detail", node->hello->detail.text), F_STR("next", "apm2 doctor"));
        return true;
    }
    return false;
}

/* ---- the core ---- */

static void feed_proof(struct node *node)
{
    struct commit_proof proof;

    if (node->loaded.proof_size == 0 ||
        commit_proof_decode(span_of(node->loaded.proof, node->loaded.proof_size), &proof) !=
            CERT_OK ||
        commit_proof_verify(core_set(node->driver.core), &proof) != CERT_OK)
        return;
    struct input input = {.kind = proof.is_child_qc ? INPUT_QC : INPUT_CC, .from = VALIDATOR_NONE};
    if (proof.is_child_qc)
        input.qc = &proof.qc;
    else
        input.cc = &proof.cc;
    driver_input(&node->driver, &input);
}

static bool read_backup_proof(const struct node *node, struct commit_proof *ret_proof)
{
    char path[PATH_MAX];
    struct buf bytes;

    (void)snprintf(path, sizeof(path), "%s/" LEDGER_PROOF_NAME,
                   conf_str(node->env->conf, SETTING_data_dir));
    if (file_read(path, QC_BYTES_MAX, &bytes) != APM_OK)
        return false;
    bool is_good = commit_proof_decode(buf_span(&bytes), ret_proof) == CERT_OK &&
                   commit_proof_verify(core_set(node->driver.core), ret_proof) == CERT_OK;
    buf_release(&bytes);
    return is_good;
}

/* The last blocks of an imported backup, as a range: the core takes that even while it waits for
 * the root of an epoch that only the safety record knows. */
static void feed_backup_end(struct node *node)
{
    struct wire_header headers[CHAIN_WINDOW];
    struct hash newest_first[CHAIN_WINDOW], ids[CHAIN_WINDOW];
    struct commit_proof proof;
    struct input input = {.kind = INPUT_RANGE, .from = VALIDATOR_NONE};

    if (!read_backup_proof(node, &proof))
        return;
    const struct hash last = commit_proof_block(&proof);
    uint32_t n = block_pool_chain(&node->pool, &last, newest_first, CHAIN_WINDOW);
    for (uint32_t i = 0; i < n; i++) {
        ids[i] = newest_first[n - 1 - i];
        headers[i] = block_pool_find(&node->pool, &ids[i])->header;
    }
    input.range.headers = headers;
    input.range.ids = ids;
    input.range.n = n;
    input.range.proof = &proof;
    driver_input(&node->driver, &input);
}

static void feed_block(struct node *node, struct span bytes)
{
    struct wire_proposal message;
    struct proposal proposal;
    struct input input = {.kind = INPUT_PROPOSAL, .from = VALIDATOR_NONE, .proposal = &proposal};

    if (wire_decode_as(WIRE_proposal, bytes, &message) == WIRE_OK &&
        verify_proposal_form(&node->verifier, &message, &proposal))
        driver_input(&node->driver, &input);
}

static void feed_blocks(struct node *node)
{
    if (node->loaded.config_size > 0)
        feed_block(node, span_of(node->loaded.config, node->loaded.config_size));
    for (uint32_t i = 0; i < POOLED_BLOCKS_MAX; i++) {
        struct pooled_block *block = &node->pool.blocks[i];
        struct hash id = block->id;
        if (!block->is_used)
            continue;
        feed_block(node, span_of(block->proposal, block->proposal_size));
        if (!core_has_block(node->driver.core, &id))
            payload_forget(&node->payloads, &id);
    }
}

static void restore_roots(struct node *node)
{
    uint64_t tip = node->loaded.tip.height;
    struct hash root;

    for (uint64_t back = 0; back < EXECUTED_ROOTS && back < tip; back++) {
        MUST(replica_root_at(node->replica, tip - back, &root));
        core_restore_root(node->driver.core, tip - back, &root);
    }
}

/* In epoch 1: by the key, unless its record is another one now. */
static uint32_t self_at_genesis(const struct node *node, const struct hash *instance)
{
    uint32_t at = genesis_index_of(node->roster.genesis, &node->hello->key);
    bool is_there = at < node->roster.genesis->n_validators &&
                    hash_eq(&node->roster.genesis->cards[at].instance, instance);

    return is_there ? at : VALIDATOR_NONE;
}

/* A backup may hold blocks that the cluster has left behind: then no later epoch stands on them. */
static bool is_on_chain(const struct kept_proof *proof, const struct tip *tip)
{
    return proof->epoch <= tip->rank.epoch || hash_eq(&proof->root, &tip->block);
}

/* The database has blocks of an earlier epoch where the proof says that a later one had begun. */
static bool is_of_other_branch(const struct epoch_proof *proof, const struct tip *tip)
{
    return epoch_proof_epoch(proof) > tip->rank.epoch && epoch_proof_height(proof) < tip->height;
}

/* The newest epoch whose root the database has, by rules that this program knows. Later ones follow
 * when the core has come so far.
 * The record has the newest proof, even if the database does not. nullptr: epoch 1. */
static struct epoch_proof *find_epoch(struct node *node, const struct safety_record *record)
{
    if (record->proof.kind != EPOCH_PROOF_NONE &&
        !is_of_other_branch(&record->proof, &node->loaded.tip))
        epochs_keep(&node->epochs, &record->proof, false);
    recovery_take_up(&node->epochs);
    const struct kept_proof *kept = epochs_at(&node->epochs, node->loaded.tip.height);
    while (kept != nullptr && (kept->rules > rules_known || !is_on_chain(kept, &node->loaded.tip)))
        kept = kept == node->epochs.proofs ? nullptr : kept - 1;
    if (kept == nullptr)
        return nullptr;
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    MUST(epoch_proof_decode(span_of(kept->bytes, kept->size), proof) == CERT_OK);
    return proof;
}

/* The counters count from genesis; rates count from now. */
static void begin_metrics(struct node *node)
{
    struct metrics *metrics = node->env->metrics;
    struct replica_counts counts = replica_count(node->replica);

    metric_add(metrics, METRIC_proposals_total, LABEL_committed, counts.n_blocks);
    metric_add(metrics, METRIC_events_total, LABEL_applied, counts.n_applied);
    metric_add(metrics, METRIC_events_total, LABEL_rejected, counts.n_rejected);
    metrics_begin(metrics);
}

static void on_loaded(void *context)
{
    struct node *node = context;
    struct safety_record *record = mem_new(1, sizeof(*record));

    if (node->loaded.is_failed || !choose_record(node, record)) {
        if (!node->loaded.is_failed)
            service_fail(node->env, APM_ERR_IO);
        free(record);
        return;
    }
    commit_start(&node->committer, node->loaded.tip.height);
    persist_start(&node->persister, record);
    struct core_config config = node->driver.config;
    struct executed_root executed = {replica_height(node->replica),
                                     replica_state_root(node->replica)};
    randombytes_buf(&config.nonce, sizeof(config.nonce));
    struct epoch_proof *epoch = find_epoch(node, record);
    config.self = self_at_genesis(node, &record->instance);
    config.epoch_proof = epoch;
    /* An earlier proof than this one may have changed them. */
    config.set.t0 = *authority_t0(replica_authority(node->replica));
    config.set.rules = authority_parameters(replica_authority(node->replica))->rules_version;
    core_init(node->driver.core, &config, record, &node->loaded.tip, &executed);
    if (authority_rewinds(replica_authority(node->replica)))
        core_restore_rewind(node->driver.core);
    config.epoch_proof = nullptr;
    driver_configure(&node->driver, &config);
    epoch_roster_enter(&node->epochs, epoch);
    node_begin_epoch(node);
    free(epoch);
    restore_roots(node);
    free(record);
    driver_run(&node->driver);
    pause_read(&node->epochs);
    begin_metrics(node);
    peers_begin_watch(&node->peers);
    LOG_INFO("loaded", F_U64("height", node->loaded.tip.height),
             F_U64("replayed", node->loaded.tip.height - node->status.started_from),
             F_HASH("state_root", &executed.root), F_U64("counter", node->persister.counter));
    driver_tick(&node->driver);
    epochs_give_next(&node->epochs);
    recovery_recall(&node->epochs);
    ignored_load(&node->ignored);
    feed_proof(node);
    feed_backup_end(node);
    feed_blocks(node);
}

void start_load(struct node *node)
{
    static const struct store_chooser chooser = {on_tip, on_state, on_step, on_state_committed,
                                                 on_base_piece};
    struct store_loader loader = {
        .context = node,
        .safety = on_safety,
        .epoch = on_epoch,
        .chooser = &chooser,
        .committed = on_committed,
        .uncommitted = on_uncommitted,
        .loaded = on_loaded,
    };

    node->loaded.tip = (struct tip){
        .rank = {node->roster.genesis->set.epoch, 0, 0},
        .block = node->roster.genesis->set.root,
        .time_ms = node->roster.genesis->created_ms,
        .author = VALIDATOR_NONE,
    };
    node->loaded.states = state_loader_new(&node->states, &node->replica_host);
    store_load(node->store, &loader);
}
