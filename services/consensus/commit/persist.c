/* The core's requests to persist, merged into one write to safety file and store in parallel.
 * It is complete when both are durable and the signer has signed. Our own new block is stored
 * after it was signed, because it is stored with its signature: then the record goes first. */
#include "services/consensus/commit/persist.h"

#include <poll.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Bodies that one write lists, at most. */
#define SPANS_MAX (PERSIST_JOBS_MAX * BLOCK_BUNDLES_MAX)

void persist_start(struct persister *persister, const struct safety_record *record)
{
    persister->spans = mem_new(SPANS_MAX, sizeof(*persister->spans));
    persister->counter = record->counter;
    persister->record = *record;
}

void persist_stop(struct persister *persister)
{
    free(persister->spans);
    persister->spans = nullptr;
}

/* ---- requests ---- */

static struct persist_job *enqueue(struct persister *persister)
{
    MUST(persister->n_queued < PERSIST_JOBS_MAX);
    struct persist_job *job = &persister->queue[persister->n_queued++];
    *job = (struct persist_job){.token = 0};
    return job;
}

/* A block of our own: its message goes into the pool without a signature for now. */
static void pool_own(struct persister *persister, const struct proposal *own, struct span ids)
{
    UNCLEARED uint8_t header[HEADER_BYTES_MAX], justify[QC_BYTES_MAX], entry[ENTRY_BYTES_MAX];
    struct wire_proposal message = {
        .header = span_of(header, header_encode(&own->header, header)),
        .justify = span_of(justify, qc_encode(&own->justify, justify, sizeof(justify))),
        .bundles = ids,
    };

    if (own->entry.kind != ENTRY_NONE)
        message.entry = span_of(entry, entry_encode(&own->entry, entry, sizeof(entry)));
    struct span bytes = peers_encode(persister->peers, WIRE_proposal, &message);
    struct pooled_block *block =
        block_pool_add(persister->pool, &own->id, &own->header, bytes, persister->roster->self);
    MUST(block != nullptr);
    block->seen_us = clock_mono_us();
    MUST(mempool_mark(persister->mempool, &own->id, (const struct hash *)ids.data,
                      (uint32_t)(ids.size / sizeof(struct hash))));
}

void persist_ask(struct persister *persister, const struct action *action, struct span built)
{
    struct persist_job *job = enqueue(persister);

    job->token = action->persist.token;
    job->n_intents = action->persist.n_intents;
    memcpy(job->intents, action->persist.intents, job->n_intents * sizeof(job->intents[0]));
    job->block = action->persist.block;
    job->is_record = true;
    persister->record = *action->persist.record;
    if (action->persist.own != nullptr)
        pool_own(persister, action->persist.own, built);
}

void persist_block(struct persister *persister, const struct hash *block)
{
    if (persister->n_queued == PERSIST_JOBS_MAX)
        return; /* the commit log asks again */
    enqueue(persister)->block = *block;
}

bool persist_probe(struct persister *persister)
{
    if (persister->n_queued == PERSIST_JOBS_MAX)
        return false;
    struct persist_job *job = enqueue(persister);
    job->is_record = true;
    job->is_probe = true;
    return true;
}

bool persist_is_idle(const struct persister *persister)
{
    return persister->n_queued == 0 && persister->n_flight == 0;
}

/* With room to spare for what is written beside the bytes, and for one block more. */
#define WRITE_BYTES (STORE_WRITE_BYTES_MAX / 4u)

/* ---- how many jobs go into one write ---- */

static uint64_t pooled_bytes(struct persister *persister, const struct pooled_block *block)
{
    uint64_t bytes = block->proposal_size;

    for (uint32_t i = 0; i < block->n_bundles; i++) {
        struct hash id;
        memcpy(&id, block->ids.data + i * sizeof(id), sizeof(id));
        const struct body *body = mempool_body(persister->mempool, &id);
        bytes += body != nullptr ? body->size : 0;
    }
    return bytes;
}

static uint64_t job_bytes(struct persister *persister, const struct persist_job *job)
{
    if (hash_is_zero(&job->block))
        return 0;
    const struct pooled_block *pooled = block_pool_find(persister->pool, &job->block);
    if (pooled != nullptr)
        return pooled_bytes(persister, pooled);
    const struct commit_entry *logged = commit_log_find_id(persister->log, &job->block);
    return logged != nullptr ? commit_entry_bytes(logged) : 0;
}

/* The signer limits the number of statements, and the store the number of bytes. */
static uint32_t batch_size(struct persister *persister)
{
    uint32_t n_intents = 0;
    uint64_t bytes = 0;
    uint32_t n = 0;

    if (persister->n_queued == 1)
        return 1; /* nothing to weigh it against */
    for (; n < persister->n_queued; n++) {
        n_intents += persister->queue[n].n_intents;
        bytes += job_bytes(persister, &persister->queue[n]);
        if (n_intents > SIGN_INTENTS_MAX || (n > 0 && bytes > WRITE_BYTES))
            break;
    }
    return n;
}

/* ---- the blocks of a write, each once, wherever they are now ---- */

struct write_list {
    struct store_block *blocks; /* room for PERSIST_JOBS_MAX */
    uint32_t n;
    struct span *bodies; /* of all of them, one after the other */
    uint32_t n_bodies;
};

/* False: a body was dropped because a competing block was committed, so this block has lost. */
static bool list_pooled(struct persister *persister, const struct pooled_block *block,
                        struct write_list *list)
{
    struct span *bodies = list->bodies + list->n_bodies;

    for (uint32_t i = 0; i < block->n_bundles; i++) {
        struct hash id;
        memcpy(&id, block->ids.data + i * sizeof(id), sizeof(id));
        struct body *body = mempool_body(persister->mempool, &id);
        if (body == nullptr)
            return false;
        bodies[i] = body_span(body);
    }
    list->n_bodies += block->n_bundles;
    list->blocks[list->n++] = (struct store_block){
        .id = block->id,
        .rank = block->header.rank,
        .height = block->header.height,
        .parent = block->header.parent,
        .proposal = span_of(block->proposal, block->proposal_size),
        .bundles = {.n = block->n_bundles, .items = bodies},
    };
    return true;
}

static void list_logged(const struct commit_entry *entry, struct write_list *list)
{
    struct span *bodies = list->bodies + list->n_bodies;

    for (uint32_t i = 0; i < entry->n_bundles; i++)
        bodies[i] = body_span(entry->bodies[i]);
    list->n_bodies += entry->n_bundles;
    list->blocks[list->n++] = (struct store_block){
        .id = entry->id,
        .rank = entry->header.rank,
        .height = entry->height,
        .parent = entry->header.parent,
        .proposal = span_of(entry->proposal, entry->proposal_size),
        .bundles = {.n = entry->n_bundles, .items = bodies},
    };
}

static void list_blocks(struct persister *persister, struct write_list *list)
{
    for (uint32_t i = 0; i < persister->n_flight; i++) {
        const struct hash *id = &persister->flight[i].block;
        bool is_listed = hash_is_zero(id);
        for (uint32_t j = 0; j < list->n; j++)
            is_listed |= hash_eq(&list->blocks[j].id, id);
        if (is_listed)
            continue;
        struct pooled_block *pooled = block_pool_find(persister->pool, id);
        struct commit_entry *logged =
            pooled == nullptr ? commit_log_find_id(persister->log, id) : nullptr;
        if (pooled != nullptr && !pooled->is_stored)
            (void)list_pooled(persister, pooled, list);
        else if (logged != nullptr && !logged->is_stored && logged->n_missing == 0)
            list_logged(logged, list);
    }
}

/* ---- the write ---- */

static void watch_signer(struct persister *persister)
{
    loop_set_events(persister->env->loop, signer_fd(persister->signer),
                    (short)(POLLIN | (signer_has_queued(persister->signer) ? POLLOUT : 0)));
}

static void send_to_signer(struct persister *persister, struct span record)
{
    UNCLEARED struct intent intents[SIGN_INTENTS_MAX];
    struct sign_job job = {.token = persister->token, .record = record, .intents = intents};

    for (uint32_t i = 0; i < persister->n_flight; i++) {
        for (uint32_t j = 0; j < persister->flight[i].n_intents; j++)
            intents[job.n_intents++] = persister->flight[i].intents[j];
        job.is_probe |= persister->flight[i].is_probe;
    }
    if (job.is_probe)
        job.hears = probe_ask(persister->peers);
    persister->n_wanted = job.n_intents + job.is_probe;
    if (signer_send(persister->signer, &job) != APM_OK) {
        LOG_ERROR("signer_gone", F_STR("meaning", "the signer child ended: nothing can be signed"));
        service_fail(persister->env, APM_ERR_FAILED);
    }
    watch_signer(persister);
}

static bool has_record(const struct persister *persister)
{
    for (uint32_t i = 0; i < persister->n_flight; i++)
        if (persister->flight[i].is_record)
            return true;
    return false;
}

/* A probe says that the database works, too. */
static bool has_probe(const struct persister *persister)
{
    for (uint32_t i = 0; i < persister->n_flight; i++)
        if (persister->flight[i].is_probe)
            return true;
    return false;
}

static void take_batch(struct persister *persister)
{
    uint32_t n = batch_size(persister);

    memcpy(persister->flight, persister->queue, n * sizeof(persister->queue[0]));
    memmove(persister->queue, persister->queue + n,
            (persister->n_queued - n) * sizeof(persister->queue[0]));
    persister->n_flight = n;
    persister->n_queued -= n;
}

static bool signs_proposal(const struct persister *persister)
{
    for (uint32_t i = 0; i < persister->n_flight; i++)
        for (uint32_t j = 0; j < persister->flight[i].n_intents; j++)
            if (persister->flight[i].intents[j].kind == INTENT_PROPOSAL)
                return true;
    return false;
}

static void put_record(const struct persister *persister, struct store_write *write)
{
    write->counter = persister->counter;
    write->instance = persister->record.instance;
    write->record = span_of(persister->bytes, persister->size);
}

static void store_record(struct persister *persister)
{
    struct store_write write = {.n_blocks = 0};

    put_record(persister, &write);
    store_persist(persister->store, &write, persister->token);
}

static void store_blocks(struct persister *persister)
{
    UNCLEARED struct store_block blocks[PERSIST_JOBS_MAX];
    struct write_list list = {.blocks = blocks, .bodies = persister->spans};

    list_blocks(persister, &list);
    MUST(list.n_bodies <= SPANS_MAX);
    struct store_write write = {
        .blocks = list.blocks, .n_blocks = list.n, .needs_database = has_probe(persister)};
    if (has_record(persister) && !persister->is_recorded)
        put_record(persister, &write);
    store_persist(persister->store, &write, persister->token);
}

static void take_off(struct persister *persister)
{
    take_batch(persister);
    persister->token++;
    persister->started_us = clock_mono_us();
    persister->n_sigs = 0;
    persister->is_stored = persister->is_recorded = false;
    persister->is_signed = !has_record(persister);
    if (!persister->is_signed) {
        persister->record.counter = ++persister->counter;
        persister->size =
            safety_encode(&persister->record, persister->bytes, sizeof(persister->bytes));
        MUST(persister->size > 0);
        send_to_signer(persister, span_of(persister->bytes, persister->size));
    }
    if (signs_proposal(persister))
        store_record(persister);
    else
        store_blocks(persister);
}

void persist_turn(struct persister *persister)
{
    if (persister->n_flight == 0 && persister->n_queued > 0 && store_can_persist(persister->store))
        take_off(persister);
}

/* The core sends it once more, when everything is stored: act.c leaves that out. */
static void send_own(struct persister *persister, struct pooled_block *block)
{
    (void)bus_send_all(persister->peers->bus, span_of(block->proposal, block->proposal_size));
    block->is_sent = true;
}

static void patch_own(struct persister *persister, const struct intent *intent,
                      const struct sig *sig)
{
    struct pooled_block *block = block_pool_find(persister->pool, &intent->proposal.block);
    struct wire_proposal message;

    if (block == nullptr)
        return;
    enum wire_verdict verdict =
        wire_decode_as(WIRE_proposal, span_of(block->proposal, block->proposal_size), &message);
    MUST(verdict == WIRE_OK);
    message.signature = *sig;
    struct span bytes = peers_encode(persister->peers, WIRE_proposal, &message);
    MUST(bytes.size == block->proposal_size);
    memcpy(block->proposal, bytes.data, bytes.size);
    send_own(persister, block);
}

/* Signed and recorded in both places. The votes of the others come while we store the block, and
 * our own follows when it is stored. */
static void propose(struct persister *persister)
{
    uint32_t sig = 0;

    for (uint32_t i = 0; i < persister->n_flight; i++)
        for (uint32_t j = 0; j < persister->flight[i].n_intents; j++, sig++)
            if (persister->flight[i].intents[j].kind == INTENT_PROPOSAL)
                patch_own(persister, &persister->flight[i].intents[j], &persister->sigs[sig]);
    store_blocks(persister);
}

static void mark_stored(struct persister *persister, const struct hash *id)
{
    struct pooled_block *pooled = block_pool_find(persister->pool, id);
    struct commit_entry *logged = commit_log_find_id(persister->log, id);

    if (pooled != nullptr)
        pooled->is_stored = true;
    if (logged != nullptr && logged->n_missing == 0)
        logged->is_stored = true;
}

static enum metric_label signature_label(enum intent_kind kind)
{
    switch (kind) {
    case INTENT_PROPOSAL:
        return LABEL_proposal;
    case INTENT_VOTE:
        return LABEL_vote;
    case INTENT_COMMIT_VOTE:
        return LABEL_commit_vote;
    case INTENT_TIMEOUT:
        return LABEL_timeout;
    case INTENT_CHECKPOINT:
        break;
    }
    return LABEL_other;
}

static void complete_job(struct persister *persister, const struct persist_job *job,
                         const struct sig *sigs)
{
    struct input input = {.kind = INPUT_PERSISTED, .from = VALIDATOR_NONE};

    if (!hash_is_zero(&job->block))
        mark_stored(persister, &job->block);
    if (!job->is_record)
        return;
    input.persisted.token = job->token;
    input.persisted.n_sigs = job->n_intents;
    for (uint32_t i = 0; i < job->n_intents; i++) {
        input.persisted.sigs[i] = sigs[i];
        metric_add(persister->env->metrics, METRIC_signatures_total,
                   signature_label(job->intents[i].kind), 1);
    }
    driver_input(persister->driver, &input);
}

static void land(struct persister *persister)
{
    uint32_t n = persister->n_flight;
    uint32_t sig = 0;

    if (n == 0 || !persister->is_signed || !persister->is_stored)
        return;
    persister->n_flight = 0; /* completions may ask for more; the next write waits for the turn */
    for (uint32_t i = 0; i < n; i++) {
        struct persist_job job = persister->flight[i];
        if (job.is_probe)
            probe_written(persister->peers, persister->counter,
                          &persister->sigs[persister->n_sigs - 1]);
        else
            complete_job(persister, &job, persister->sigs + sig);
        sig += job.n_intents;
    }
}

static double seconds_since(uint64_t start_us)
{
    return (double)(clock_mono_us() - start_us) / 1e6;
}

void persist_on_stored(struct persister *persister, uint64_t token)
{
    MUST(persister->n_flight > 0 && token == persister->token);
    if (signs_proposal(persister) && !persister->is_recorded) {
        persister->is_recorded = true;
        if (persister->is_signed)
            propose(persister);
        return;
    }
    metric_observe(persister->env->metrics, METRIC_persist, seconds_since(persister->started_us));
    persister->is_stored = true;
    land(persister);
}

static void on_signed(struct persister *persister, const struct sign_result *result)
{
    if (statements_take(persister->statements, result))
        return;
    if (result->token != persister->token)
        return; /* the repair before the first write: start.c waits for it */
    if (result->n_sigs != persister->n_wanted) { /* it is of another make */
        LOG_ERROR("signer_wrong", F_U64("signatures", result->n_sigs),
                  F_U64("wanted", persister->n_wanted));
        service_fail(persister->env, APM_ERR_FAILED);
        return;
    }
    metric_observe(persister->env->metrics, METRIC_sign, seconds_since(persister->started_us));
    persister->n_sigs = result->n_sigs;
    memcpy(persister->sigs, result->sigs, result->n_sigs * sizeof(result->sigs[0]));
    persister->is_signed = true;
    if (persister->is_recorded)
        propose(persister);
    land(persister);
}

/* One answer in a turn: the descriptor stays readable if there is another. */
bool persist_on_signer(void *arg, short revents)
{
    struct persister *persister = arg;
    struct sign_result result;

    if ((revents & POLLOUT) && signer_flush(persister->signer) != APM_OK)
        service_fail(persister->env, APM_ERR_FAILED);
    switch (signer_receive(persister->signer, &result)) {
    case SIGNER_NOTHING:
        break;
    case SIGNER_SIGNED:
        on_signed(persister, &result);
        break;
    case SIGNER_REFUSED:
        /* The signer refused what our own record permits: two copies of one rule disagree, so
         * the node stops. */
        LOG_ERROR("signature_refused", F_U64("intent", result.refused),
                  F_STR("verdict", safety_verdict_text(result.verdict)));
        service_fail(persister->env, APM_ERR_FAILED);
        return false;
    case SIGNER_GONE:
        LOG_ERROR("signer_gone", F_STR("meaning", "the signer child ended: exiting"));
        service_fail(persister->env, APM_ERR_FAILED);
        return false;
    }
    watch_signer(persister);
    return false;
}
