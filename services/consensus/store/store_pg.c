/* The statements, the three connections, and polling them. */
#include "services/consensus/store/store_state.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/loop.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define FENCE "apm2-consensus"
#define SCHEMA_MIN 8u /* fence.journal */

/* True while the epoch $1 is the newest. Each writing statement checks it, so that a process that
 * lost the database to another one writes nothing. */
#define IF_FENCED DB_IF_FENCED(FENCE)

#define BLOCK_COLUMNS                                                                              \
    "b.id, b.epoch, b.term, b.seq, b.height, b.parent, b.proposal, b.n_bundles, b.bundles"
#define COMMITTED_COLUMNS                                                                          \
    "c.proof, c.outcomes, c.state_root, c.authority_root, c.ledger_root, c.time_ms"

static const struct db_statement statements[STORE_STATEMENTS] = {
    [STORE_ADOPT_CHAIN] = {"adopt_chain", "INSERT INTO chain (id, chain) SELECT 1, $2::bytea"
                                          " WHERE " IF_FENCED " ON CONFLICT (id) DO NOTHING"},
    [STORE_GET_CHAIN] = {"get_chain", "SELECT chain FROM chain WHERE id = 1"},
    [STORE_GET_SAFETY] = {"get_safety",
                          "SELECT counter, instance, record FROM safety WHERE id = 1"},

    /* With this shared lock, the next owner's new fence epoch has to wait for this transaction,
     * and that owner then reads what was written here. */
    [STORE_HOLD_FENCE] = {"hold_fence", "SELECT epoch FROM fence WHERE service = '" FENCE
                                        "' AND epoch = $1::bigint FOR SHARE"},
    [STORE_SEE_FENCE] = {"see_fence", "SELECT epoch FROM fence WHERE service = '" FENCE
                                      "' AND epoch = $1::bigint"},
    [STORE_WAIT_OUT] = {"wait_out", "SELECT pg_sleep(CASE WHEN journal = $1::bytea THEN 0"
                                    " ELSE $2::bigint / 1000.0 END) FROM fence"
                                    " WHERE service = '" FENCE "' AND journal IS NOT NULL"},
    [STORE_CLAIM] = {"claim", "UPDATE fence SET journal = $2::bytea WHERE service = '" FENCE
                              "' AND epoch = $1::bigint"},
    [STORE_SET_SAFETY] = {"set_safety",
                          "UPDATE safety SET counter = $2::bigint, instance = $3::bytea,"
                          " record = $4::bytea WHERE id = 1"
                          " AND (counter < $2::bigint OR instance <> $3::bytea) AND " IF_FENCED},
    [STORE_PUT_BLOCK] = {"put_block",
                         "INSERT INTO block (id, epoch, term, seq, height, parent, proposal,"
                         " n_bundles, bundles, n_bytes)"
                         " SELECT $2::bytea, $3::bigint, $4::bigint, $5::bigint, $6::bigint,"
                         " $7::bytea, $8::bytea, $9::bigint, $10::bytea, $11::bigint"
                         " WHERE " IF_FENCED " ON CONFLICT (id) DO NOTHING"},

    /* A row that stands already is counted only if it names the same block: the
     * store never replaces a committed block by another. */
    [STORE_PUT_COMMITTED] = {"put_committed",
                             "INSERT INTO committed (height, block, proof, outcomes, state_root,"
                             " authority_root, ledger_root, time_ms)"
                             " SELECT unnest($2::bigint[]), unnest($3::bytea[]),"
                             " unnest($4::bytea[]), unnest($5::bytea[]), unnest($6::bytea[]),"
                             " unnest($7::bytea[]), unnest($8::bytea[]), unnest($9::bigint[])"
                             " WHERE " IF_FENCED " ON CONFLICT (height) DO UPDATE"
                             " SET block = excluded.block WHERE committed.block = excluded.block"},
    [STORE_PUT_SEGMENTS] = {"put_segments",
                            "INSERT INTO segment (height, namespace, first_seq, n_records, chain,"
                            " tree_root) SELECT * FROM unnest($2::bigint[], $3::text[],"
                            " $4::bigint[], $5::bigint[], $6::bytea[], $7::bytea[])"
                            " WHERE " IF_FENCED " ON CONFLICT (namespace, height) DO NOTHING"},
    [STORE_PUT_BUNDLES] = {"put_bundles",
                           "INSERT INTO bundle_index (bundle, height, position)"
                           " SELECT * FROM unnest($2::bytea[], $3::bigint[], $4::bigint[])"
                           " WHERE " IF_FENCED " ON CONFLICT (bundle) DO NOTHING"},
    [STORE_DROP_LOSERS] = {"drop_losers",
                           "DELETE FROM block b WHERE b.height BETWEEN $2::bigint AND $3::bigint"
                           " AND NOT EXISTS (SELECT 1 FROM committed c WHERE c.height = b.height"
                           " AND c.block = b.id) AND " IF_FENCED},

    [STORE_PUT_EPOCH] = {"put_epoch", "INSERT INTO epoch_proof (epoch, proof)"
                                      " SELECT $2::bigint, $3::bytea WHERE " IF_FENCED
                                      " ON CONFLICT (epoch) DO NOTHING"},
    [STORE_GET_EPOCHS] = {"get_epochs", "SELECT epoch, proof FROM epoch_proof"
                                        " WHERE epoch >= $1::bigint ORDER BY epoch LIMIT 64"},

    /* From the first height to below the second. The running sum is over lengths alone: bytes
     * beyond the limit are not read. */
    [STORE_GET_RANGE] = {"get_range",
                         "SELECT id, epoch, term, seq, height, parent, proposal, n_bundles,"
                         " bundles, proof, outcomes, state_root, authority_root, ledger_root,"
                         " time_ms FROM (SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS ","
                         " sum(b.n_bytes + octet_length(c.outcomes)) OVER (ORDER BY c.height)"
                         " AS n_bytes FROM committed c JOIN block b ON b.id = c.block"
                         " WHERE c.height >= $1::bigint AND c.height < $2::bigint) r"
                         " WHERE n_bytes <= $3::bigint OR height = $1::bigint ORDER BY height"},
    [STORE_GET_OUTLINE] = {"get_outline",
                           "SELECT id, epoch, term, seq, height, parent, proposal, 0::bigint,"
                           " ''::bytea, proof, ''::bytea, state_root, authority_root, ledger_root,"
                           " time_ms FROM (SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS ","
                           " sum(octet_length(b.proposal)) OVER (ORDER BY c.height)"
                           " AS n_bytes FROM committed c JOIN block b ON b.id = c.block"
                           " WHERE c.height >= $1::bigint AND c.height < $2::bigint) r"
                           " WHERE n_bytes <= $3::bigint ORDER BY height"},
    [STORE_GET_TIP] = {"get_tip", "SELECT coalesce(max(height), 0) FROM committed"},
    [STORE_GET_BLOCK] = {"get_block",
                         "SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS " FROM block b"
                         " LEFT JOIN committed c ON c.height = b.height AND c.block = b.id"
                         " WHERE b.id = $1::bytea"},
    [STORE_GET_UNCOMMITTED] = {"get_uncommitted",
                               "SELECT " BLOCK_COLUMNS " FROM block b WHERE b.height > $1::bigint"
                               " AND (b.epoch, b.term, b.seq, b.id) >"
                               " ($2::bigint, $3::bigint, $4::bigint, $5::bytea)"
                               " ORDER BY b.epoch, b.term, b.seq, b.id LIMIT 4"},
    [STORE_FIND_BUNDLE] = {"find_bundle",
                           "SELECT height, position FROM bundle_index WHERE bundle = $1::bytea"},
    /* The last segment that begins at or before it; past the newest record, none. */
    [STORE_FIND_RECORD] = {"find_record",
                           "SELECT height, $2::bigint - first_seq FROM (SELECT height, first_seq,"
                           " n_records FROM segment WHERE namespace = $1::text"
                           " AND first_seq <= $2::bigint ORDER BY first_seq DESC LIMIT 1) s"
                           " WHERE first_seq + n_records > $2::bigint"},
};

/* ---- connections ---- */

static void on_writer_up(void *context)
{
    struct store *store = context;
    persist_resume(store);
    if (store->load.phase <= LOAD_SAFETY)
        load_resume(store);
    commit_resume(store); /* it may have waited for the epoch */
    epoch_resume(store);
}

static void on_projector_up(void *context)
{
    struct store *store = context;
    store->commit.is_sent = false;
    commit_resume(store);
}

static void on_reader_up(void *context)
{
    struct store *store = context;
    if (store->load.phase > LOAD_SAFETY)
        load_resume(store);
}

/* From now on the loop does not watch the store. */
static void detach(struct store *store)
{
    db_group_detach(&store->group);
    if (store->loop != NULL)
        loop_remove_fd(store->loop, journal_fd(store->persist.journal));
    store->loop = NULL;
}

static void on_failed(void *context, enum apm_err err, const char *detail)
{
    struct store *store = context;
    detach(store);
    if (store->events.failed != NULL)
        store->events.failed(store->events.context, err, detail);
}

struct store *store_new(const struct store_config *config, const struct store_events *events)
{
    struct store *store = mem_new(1, sizeof(*store));
    store->config = *config;
    store->events = *events;
    persist_init(store);
    commit_init(store);
    buf_init(&store->epoch.proof, EPOCH_PROOF_BYTES_MAX);

    const struct db_setup setup = {
        .conninfo = config->conninfo,
        .service = FENCE,
        .node = config->node,
        .statements = statements,
        .n_statements = STORE_STATEMENTS,
        .schema_min = SCHEMA_MIN,
        .timeout_ms = config->timeout_ms,
        .seed = config->seed,
        .context = store,
        .on_failed = on_failed,
    };
    db_group_init(&store->group, &setup);
    /* Writes find their rows by index. Reads are planned anew each time, because the server has to
     * see the ranges. */
    struct db_role role = {.plans_once = true, .context = store, .on_up = on_writer_up};
    store->writer = db_group_add(&store->group, &role);
    role.on_up = on_projector_up;
    store->projector = db_group_add(&store->group, &role);
    role = (struct db_role){.plans_once = false, .context = store, .on_up = on_reader_up};
    store->reader = db_group_add(&store->group, &role);
    return store;
}

void store_destroy(struct store **store)
{
    if (*store == NULL)
        return;
    detach(*store);
    db_group_release(&(*store)->group);
    persist_release(*store);
    commit_release(*store);
    buf_release(&(*store)->epoch.proof);
    free(*store);
    *store = NULL;
}

bool store_is_up(const struct store *store)
{
    return db_group_is_up(&store->group);
}

const char *store_detail(const struct store *store)
{
    return db_group_detail(&store->group);
}

/* ---- polling ---- */

size_t store_poll(const struct store *store, struct pollfd fds[STORE_FDS_MAX])
{
    size_t n = db_group_poll(&store->group, fds);
    if (store->persist.journal != NULL && store->group.failure == APM_OK)
        fds[n++] = (struct pollfd){.fd = journal_fd(store->persist.journal), .events = POLLIN};
    return n;
}

void store_ready(struct store *store, uint64_t now_ms)
{
    db_group_ready(&store->group, now_ms);
    if (store->persist.journal != NULL && store->group.failure == APM_OK)
        persist_on_journal(store);
}

uint64_t store_deadline_ms(const struct store *store)
{
    return db_group_deadline_ms(&store->group);
}

static bool on_journal(void *arg, short revents)
{
    (void)revents;
    persist_on_journal(arg);
    return false;
}

void store_attach(struct store *store, struct loop *loop)
{
    db_group_attach(&store->group, loop);
    if (store->persist.journal == NULL)
        return;
    store->loop = loop;
    loop_add_fd(loop, journal_fd(store->persist.journal), POLLIN,
                (struct loop_fn){on_journal, store});
}
