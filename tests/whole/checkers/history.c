#include <inttypes.h>
#include <jansson.h>

#include "common/platform/keys/kernel_schema.h"
#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"
#include "services/consensus/replica/replica.h"
#include "tests/oracle/compare.h"
#include "tests/whole/checkers/feeds.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/etcd/gateways.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"
#include "tests/oracle/draw/draw.h"
#include "tests/whole/workloads/lab.h"
#include "tests/whole/workloads/worker.h"

constexpr int FORBIDDEN = -1;

struct history history;

static json_t *revisions; /* by value */
static struct replica_block running[HOSTS_MAX];

void history_begin(void)
{
    static const struct model_companies companies = {JOINT_NAME, company_of_any_key,
                                                     company_of_private_name};
    static struct hash schemas[EVENT_NONE + 1];
    const struct genesis *genesis = run.genesis;
    const struct genesis_parameters *given = &genesis->parameters;
    struct model_root *roots = mem_new(genesis->n_actors, sizeof(*roots));
    const struct model_parameters parameters = {
        .companies = run.joint_space != KERNEL ? &companies : nullptr,
        .rules_version = run.rules,
        .reads_open = given->reads_open,
        .time_ahead_max_ms = given->time_ahead_max_ms,
        .created_ms = genesis->created_ms,
        .expiry_heights_max = given->bundle_expiry_heights_max,
        .limits = {given->leases_max, given->capabilities_max, given->actors_max, 65536, 262144},
        .t0_keys = span_of(genesis->t0, genesis->n_t0 * sizeof(struct key)),
        .t0_threshold = genesis->t0_threshold,
        .schemas = schemas};

    for (uint32_t i = 0; i < n_kernel_schemas; i++)
        MUST(kernel_schema_digest(kernel_schemas[i].text,
                                  &schemas[event_type_of(span_of_text(kernel_schemas[i].type))]) ==
             APM_OK);
    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        const struct genesis_actor *actor = &genesis->actors[i];
        roots[i] = (struct model_root){span_of_text(actor->space), span_of_text(actor->capability),
                                       rights_text(&actor->allowed), actor->key};
    }
    history.blocks[0].model = model_new(&parameters, roots, genesis->n_actors);
    free(roots);
}

uint64_t history_revision_of_record(uint32_t space, uint64_t seq)
{
    uint64_t height = history.height;

    while (height > 0 && history_count_records(space, height - 1) > seq)
        height--;
    return history.blocks[height].model->token_offset + seq + 1;
}

struct past_change *history_grant(uint32_t space, uint64_t token)
{
    for (uint64_t i = history.of[space].n_changes; i-- > 0;) {
        struct past_change *change = &history.of[space].changes[i];
        if (change->is->kind == LEASE_IS_GRANTED && change->is->lease.token == token)
            return change;
    }
    return nullptr;
}

const struct past_record *history_bundle(uint32_t space, const struct hash *id,
                                         uint8_t ret_codes[BUNDLE_EVENTS_MAX], uint32_t *ret_n)
{
    const struct past_record *first = nullptr;

    *ret_n = 0;
    for (uint64_t i = 0; i < history.of[space].n_records; i++) {
        const struct past_record *record = &history.of[space].records[i];
        if (!hash_eq(&record->is->bundle, id))
            continue;
        first = first != nullptr ? first : record;
        if (record->height == first->height)
            ret_codes[(*ret_n)++] = (uint8_t)record->is->outcome;
    }
    return first;
}

/* ---- what clients were told ---- */

uint64_t history_revision_of(const char *value)
{
    const json_int_t revision = json_integer_value(json_object_get(revisions, value));

    return revision > 0 ? (uint64_t)revision : 0;
}

static void settle_write(const char *value, json_int_t revision)
{
    if (revisions == nullptr)
        revisions = json_object();
    const json_int_t before = json_integer_value(json_object_get(revisions, value));

    if (before > 0 && revision > 0)
        violation("at most once", "the write %.30s takes effect twice", value);
    if (before != 0 && before != revision)
        violation("true answers", "the write %.30s takes effect, but is reported as failed", value);
    (void)json_object_set_new(revisions, value, json_integer(revision));
}

void history_forbid(const char *value)
{
    settle_write(value, FORBIDDEN);
}

static void check_promises(const struct past_space *space, const struct past_change *change)
{
    for (const struct past_change *old = space->changes; old < change; old++)
        if (old->promised_until_us > true_us && strcmp(old->name, change->name) == 0)
            violation("one holder", "%s %s while %.*s still has %" PRIu64 " ms left", change->name,
                      change->is->kind == LEASE_IS_GRANTED ? "is granted" : "expires",
                      SPAN_ARGS(old->is->lease.holder), (old->promised_until_us - true_us) / MS);
}

/* ---- blocks ---- */

static void add_change(const struct model_change *change)
{
    static const char *const verbs[] = {"granted", "released", "expired",
                                        "put",     "deleted",  "expired"};
    struct past_space *space = &history.of[change->space];
    struct past_change *past = &space->changes[space->n_changes++];
    const struct span name =
        change->kind < OBJECT_IS_PUT ? change->lease.resource : change->object.name;

    MUST(space->n_changes < HISTORY_MAX);
    *past = (struct past_change){change, (const char *)model_copy(name).data, true_us, 0};
    trace("  record %" PRIu64 ": %.60s is %s %.*s", change->seq, past->name, verbs[change->kind],
          SPAN_ARGS(change->lease.holder));
    if (change->kind == LEASE_IS_GRANTED || change->kind == LEASE_IS_EXPIRED)
        check_promises(space, past);
    if (change->kind == OBJECT_IS_PUT && has_prefix(past->name, PLAIN_PREFIX)) {
        char *value = mem_printf("%.*s", SPAN_ARGS(change->object.value));
        settle_write(value, (json_int_t)change->object.revision);
        free(value);
    }
}

/* ---- recoveries ---- */

static uint64_t recovery_heights[32], recovery_epochs[N_ELEMENTS(recovery_heights)];
static uint32_t n_recoveries;

static bool begins_recovery(uint64_t epoch, uint64_t height)
{
    for (uint32_t i = 0; i < n_recoveries; i++)
        if (recovery_epochs[i] == epoch && recovery_heights[i] + 1 == height)
            return true;
    return false;
}

WRAP(void, replica_recover, struct replica *replica, uint64_t epoch, const struct members *next)
{
    if (!begins_recovery(epoch, replica_height(replica) + 1)) {
        MUST(n_recoveries < N_ELEMENTS(recovery_epochs));
        recovery_heights[n_recoveries] = replica_height(replica);
        recovery_epochs[n_recoveries++] = epoch;
    }
    real_replica_recover(replica, epoch, next);
}

/* Its bundle may still wait in a mempool, and take effect again. */
static void forget_change(const struct past_change *change)
{
    const struct span value = change->is->object.value;

    if (change->is->kind == OBJECT_IS_PUT && has_prefix(change->name, PLAIN_PREFIX))
        (void)json_object_deln(revisions, (const char *)value.data, value.size);
}

/* A lease's promise may rest on a renewal that is cut. */
static void cut_space(uint32_t number, uint64_t height)
{
    struct past_space *space = &history.of[number];

    for (; space->n_records > 0 && space->records[space->n_records - 1].height > height;
         space->n_records--) {
        const struct model_record *record = space->records[space->n_records - 1].is;
        history.n_applied[event_type_of(record->type)] -= record->outcome == OUTCOME_APPLIED;
    }
    while (space->n_changes > 0 && space->changes[space->n_changes - 1].is->seq >= space->n_records)
        forget_change(&space->changes[--space->n_changes]);
    for (uint64_t i = 0; i < space->n_changes; i++)
        space->changes[i].promised_until_us = 0;
}

/* A recovery loses only blocks that none of its validators has. */
static void cut_after(uint64_t height)
{
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        const struct tables *tables = server_committed(server_of(site->host));
        if (!site->is_removed && tables != nullptr && tables_last(tables, T_COMMITTED) > height)
            violation("faithful recovery", "it goes on from block %" PRIu64 ", but %s has more",
                      height, site->host->name);
    }
    trace("the recovery cuts the blocks from %" PRIu64 " on", height + 1);
    situation("a recovery cuts blocks", true);
    history.cut_revision = most(history.cut_revision, history_revision_at(KERNEL, history.height));
    workers_kill();
    for (uint32_t space = 0; space < SPACES_MAX; space++)
        cut_space(space, height);
    history.height = height;
}

/* ---- execution ---- */

static void add_block(const struct replica *replica, const struct replica_block *block,
                      const struct executed *executed)
{
    const struct wire_header *header = replica_header(replica);
    const struct model_block result = {header,
                                       block->bundles,
                                       block->n_bundles,
                                       executed->outcomes,
                                       executed->revisions,
                                       compare_state,
                                       replica_authority(replica),
                                       compare_stores,
                                       begins_recovery(header->rank.epoch, header->height)};
    const char *difference = nullptr;

    trace("block %" PRIu64 " has %u bundles", header->height, block->n_bundles);
    const struct model *model = model_apply(history_model(), &result, &difference);
    if (model == nullptr)
        violation("right results", "block %" PRIu64 ": %s", header->height, difference);
    for (uint32_t i = 0; i < block->n_bundles; i++)
        history.n_bytes += block->bundles[i].bytes.size;
    if (model->token_offset < history.cut_revision)
        violation("growing tokens", "the recovery repeats tokens of the blocks that it has cut");
    situation("a recovery commits its first block", result.begins_recovery);
    history.epoch = header->rank.epoch;
    situation("the tokens leap", header_leaps(header));
    history.blocks[++history.height] = (struct past_block){header_id(header), executed->state_root,
                                                           header->time_ms, model, true_us};
    history.lead_ms = most(true_wall_ms() + history.lead_ms, header->time_ms) - true_wall_ms();
    EACH (record, model->records) {
        MUST(record->space < SPACES_MAX && record->seq < HISTORY_MAX);
        trace_count("outcome", outcome_name((uint8_t)record->outcome));
        history.n_applied[event_type_of(record->type)] += record->outcome == OUTCOME_APPLIED;
        history.of[record->space].records[history.of[record->space].n_records++] =
            (struct past_record){history.height, record};
    }
    EACH (change, model->changes)
        add_change(change);
    if (run.has_observations)
        note_ledger(model, block->bundles, block->n_bundles);
}

static void note_block(const struct replica *replica, const struct replica_block *block,
                       const struct executed *executed)
{
    const struct wire_header *header = replica_header(replica);
    const struct hash id = header_id(header);

    MUST(header->height <= history.height + 1 && header->height < HISTORY_MAX);
    const struct past_block *past = &history.blocks[header->height];
    if (header->rank.epoch > history.epoch && header->height <= history.height &&
        begins_recovery(header->rank.epoch, header->height))
        cut_after(header->height - 1);
    if (header->height > history.height)
        add_block(replica, block, executed);
    if (!hash_eq(&past->id, &id))
        violation("nothing lost", "another block takes the place of block %" PRIu64,
                  header->height);
    if (!hash_eq(&past->root, &executed->state_root))
        violation("same results", "block %" PRIu64 " gives another state", header->height);
    struct rng rng = chance_now("execution", this_host()->index);
    if (true_us < this_host()->holds_results_until_us)
        job_sleep(this_host()->holds_results_until_us - true_us);
    else if (true_us < this_host()->executes_slowly_until_us)
        job_sleep(draw_with(&rng, 0, 400) * MS);
    else if (this_host()->block_us > 0)
        job_sleep(draw_with(&rng, 0, this_host()->block_us));
    this_host()->executed_height = header->height;
}

WRAP(void, replica_begin, struct replica *replica, const struct replica_block *block)
{
    running[this_host()->index] = *block;
    real_replica_begin(replica, block);
}

WRAP(const struct applied *, replica_go_on, struct replica *replica, uint32_t n_events)
{
    const struct applied *applied = real_replica_go_on(replica, n_events);

    if (applied != nullptr)
        note_block(replica, &running[this_host()->index], applied->executed);
    return applied;
}

WRAP(const struct applied *, replica_apply, struct replica *replica,
     const struct replica_block *block)
{
    const struct applied *applied = real_replica_apply(replica, block);

    note_block(replica, block, applied->executed);
    return applied;
}
