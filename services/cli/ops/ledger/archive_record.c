#include "services/cli/ops/ledger/archive_record.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/ledger/file/archive_scan.h"
#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/record_proof.h"
#include "common/platform/schema/record_json.h"
#include "common/pure/base/must.h"
#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/ops/ledger/ledger_advice.h"

constexpr unsigned PROGRESS_BLOCKS = 500;
/* A header cites one of the last EXECUTED_ROOTS states. */
#define STATES_MAX (2u * EXECUTED_ROOTS)

/* What the certificate needs if this state turns out to be the cited one. */
struct passed_state {
    struct inclusion inclusion;
    uint8_t path[INCLUSION_STEPS_MAX * INCLUSION_STEP_BYTES];
    size_t later_bytes;
};

struct search {
    struct archive_request request;
    struct genesis *genesis;
    struct span space;

    struct archive_list list;
    struct lineage lineage;
    struct ledger before; /* the block at hand */
    struct anchor end;
    struct bundle_view bundles[BLOCK_BUNDLES_MAX];
    struct ledger_error why;

    json_t *json; /* nullptr until it is found */
    struct buf content;
    struct record_proof made;
    uint32_t n_states;
    struct passed_state states[STATES_MAX];
};

/* ---- a verified block ---- */

static uint64_t count_records(const struct ledger *ledger, struct span space)
{
    const struct ledger_head *head = ledger_find(ledger, space);

    return head != nullptr ? head->n_records : 0;
}

static void take_if_here(struct search *search, const struct looked_up *at)
{
    struct prove_target target = {&at->records, nullptr, search->space,
                                  search->request.seq -
                                      count_records(&search->before, search->space)};
    struct record first;

    for (uint32_t i = at->block.n_bundles; search->request.is_bundle && i-- > 0;)
        if (hash_eq(&search->bundles[i].id, &search->request.bundle))
            target.bundle = &search->bundles[i];
    if ((search->request.is_bundle && target.bundle == nullptr) ||
        !record_proof_first(&target, &first))
        return;
    const struct ledger_head *head = ledger_find(&search->before, first.space);
    record_proof_claim(&search->made, &target, &first);
    if (head != nullptr) {
        search->made.next_seq = head->n_records;
        search->made.chain = head->chain;
    }
    search->made.proof.claim.seq = search->made.next_seq + search->made.first;
    (void)buf_append_span(&search->content,
                          first.bundle != nullptr ? first.bundle->bytes : first.event);
    search->json =
        search->request.is_bundle
            ? record_json_of_bundle(at, (uint64_t)(target.bundle - search->bundles), "executed")
            : record_json(at, search->request.seq, &first);
}

static void note_state(struct search *search, const struct ledger_row *row,
                       const struct ledger *ledger)
{
    struct passed_state *state = &search->states[search->n_states++];
    struct ledger_position heads[NAMESPACES_MAX];

    for (uint32_t i = 0; i < ledger->n; i++) {
        const struct ledger_head *head = &ledger->heads[i];
        heads[i] = (struct ledger_position){log_text(head->space), head->n_records, head->chain,
                                            merkle_frontier_root(&head->tree)};
    }
    record_proof_cite(&search->made, heads, ledger->n, &row->authority_root);
    state->inclusion = search->made.proof.inclusion;
    state->inclusion.path.data = memcpy(state->path, search->made.path, sizeof(state->path));
    state->later_bytes = search->made.later.size;
}

/* CLOSED ends the walk: no further block is needed. */
static enum apm_err take_block(void *context, const struct ledger_row *row,
                               const struct ledger *ledger)
{
    struct search *search = context;
    const struct blobs bundles = blobs_stored(row->bundles, row->n_bundles);
    struct looked_up at = {.id = row->block,
                           .time_ms = row->time_ms,
                           .block = {row->height, search->bundles, 0},
                           .tells_parties = true};
    struct span bytes;

    for (size_t cursor = 0; blobs_next(&bundles, &cursor, &bytes);)
        MUST(bundle_peek(bytes, &search->genesis->chain, &search->bundles[at.block.n_bundles++]) ==
             BUNDLE_OK);
    MUST(records_begin(&at.records, ledger, &at.block, row->outcomes) == RECORDS_OK);
    if (search->json != nullptr)
        record_proof_see_header(&search->made, row->proposal, row->proof);
    else
        take_if_here(search, &at);
    if (search->made.commit.size > 0 || search->n_states == STATES_MAX)
        return APM_ERR_CLOSED;
    if (search->json != nullptr) {
        record_proof_collect(&search->made, &at.records);
        record_proof_append(&search->made, row->height);
        note_state(search, row, ledger);
    }
    search->before.n = ledger->n;
    memcpy(search->before.heads, ledger->heads, ledger->n * sizeof(ledger->heads[0]));
    return APM_OK;
}

/* ---- files ---- */

static void show(uint64_t height, uint64_t last)
{
    if (tell_is_watched() && height % PROGRESS_BLOCKS == 0)
        tell_progress("block %llu of %llu", (unsigned long long)height, (unsigned long long)last);
}

static void read_epochs(struct search *search, struct ledger_scan *scan)
{
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    size_t size = 0;

    while (ledger_scan_epoch_after(scan, lineage_newest(&search->lineage), bytes, &size,
                                   &search->why) == APM_OK &&
           lineage_add(&search->lineage, span_of(bytes, size)))
        continue;
    free(bytes);
}

/* Once the record is found, the walk goes on from the end of the file before. */
static enum apm_err walk(struct search *search, struct archive_scan *scan, uint64_t last)
{
    const struct verify_stretch stretch = {
        search->json != nullptr ? &search->end : archive_scan_from(scan), last, &search->end};
    const struct verify_plan plan = {
        .genesis = search->genesis,
        .scan = archive_scan_blocks(scan),
        .stretch = &stretch,
        .progress = show,
        .take_heads = take_block,
        .context = search,
    };
    struct verify_totals totals;
    struct verify_finding finding;

    search->before = stretch.from->ledger;
    read_epochs(search, plan.scan);
    return verify_explain(verify_chain(&plan, &totals, &finding, &search->why), &finding,
                          &search->why);
}

/* A quick look that verifies nothing. NOT_FOUND: the file is not the right one. */
static enum apm_err glance(struct search *search, struct archive_scan *scan, uint64_t last)
{
    struct ledger_row row;
    enum apm_err err;

    if (!search->request.is_bundle)
        return anchor_first_seq(archive_scan_from(scan), search->space) <= search->request.seq
                   ? APM_OK
                   : APM_ERR_NOT_FOUND;
    while ((err = ledger_scan_next_block(archive_scan_blocks(scan), &row, &search->why)) ==
               APM_OK &&
           memmem(row.proposal.data, row.proposal.size, &search->request.bundle,
                  sizeof(search->request.bundle)) == nullptr)
        show(row.height, last);
    return err;
}

typedef enum apm_err file_work(struct search *search, struct archive_scan *scan, uint64_t last);

static enum apm_err with_file(struct search *search, const struct archive_file *file,
                              file_work *work)
{
    struct archive_scan *scan = nullptr;
    enum apm_err err = archive_scan_open(search->request.folder, file, &search->genesis->chain,
                                         &scan, &search->why);

    if (err == APM_OK)
        err = work(search, scan, file->last);
    archive_scan_close(&scan);
    if (err == APM_OK || err == APM_ERR_NOT_FOUND || err == APM_ERR_CLOSED)
        return err;
    const struct ledger_error why = search->why;
    return ledger_fail(&search->why, err, "%s: %s",
                       archive_path_of(search->request.folder, file).text, why.message);
}

static enum apm_err say_absent(struct search *search)
{
    const uint64_t last = search->list.n > 0 ? search->list.files[search->list.n - 1].last : 0;
    const struct archive_file hole = archive_list_hole(&search->list, last);
    char more[96] = "";

    if (last == 0)
        return ledger_fail(&search->why, APM_ERR_NOT_FOUND, "%s has no file of an archive",
                           search->request.folder);
    if (hole.last > 0)
        (void)snprintf(more, sizeof(more), ", and has a hole from block %llu to %llu",
                       (unsigned long long)hole.first, (unsigned long long)hole.last);
    return ledger_fail(
        &search->why, APM_ERR_NOT_FOUND, "the archive has no such %s: it ends at block %llu%s",
        search->request.is_bundle ? "bundle" : "record", (unsigned long long)last, more);
}

/* A bundle is in the first file that lists it, and a record in the last that begins before it. A
 * damaged file matters only if no other one has the answer. */
static enum apm_err find(struct search *search)
{
    const struct archive_list *list = &search->list;
    const struct archive_file *file = nullptr;
    struct ledger_error damage = {0};
    enum apm_err err = archive_list_read(search->request.folder, &search->list, &search->why);

    for (size_t i = 0; i < list->n && file == nullptr; i++) {
        const struct archive_file *next =
            &list->files[search->request.is_bundle ? i : list->n - 1 - i];
        const enum apm_err seen = with_file(search, next, glance);
        if (seen == APM_OK)
            file = next;
        else if (seen != APM_ERR_NOT_FOUND)
            damage = search->why;
    }
    while (file != nullptr && (err = with_file(search, file, walk)) == APM_OK &&
           search->json != nullptr)
        file = archive_list_find(list, file->last + 1);
    if (err != APM_OK || search->json != nullptr)
        return err == APM_ERR_CLOSED ? APM_OK : err;
    search->why = damage;
    return damage.err != APM_OK ? damage.err : say_absent(search);
}

/* ---- the result ---- */

static enum apm_err prove(struct search *search, bool with_content, struct archive_record *record)
{
    struct record_proof *made = &search->made;
    const struct passed_state *cited =
        &search->states[made->cited_height - made->proof.claim.height];

    made->proof.inclusion = cited->inclusion;
    record_proof_finish(made);
    made->proof.inclusion.later.size = cited->later_bytes;
    if (with_content)
        made->proof.content = buf_span(&search->content);
    made->proof.epochs = lineage_proofs(&search->lineage, made->proof.epoch, 0);
    record->proof = proof_to_text(&made->proof);
    json_decref(made->proof.epochs);
    record->report =
        proof_verify(log_text(record->proof), search->genesis, &(struct proof_demands){nullptr, 0});
    return json_flag(record->report, "valid")
               ? APM_OK
               : ledger_fail(&search->why, APM_ERR_CORRUPT, "the archive's proof is %s",
                             json_text(record->report, "sentence"));
}

static enum apm_err read_genesis(const struct target *target, struct genesis **ret_genesis,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    struct cluster cluster;

    if (cluster_open(target, &cluster, error) != APM_OK)
        return error->err;
    enum apm_err err = genesis_read(cluster.genesis, ret_genesis, &detail);
    return err == APM_OK ? APM_OK : command_fail(error, err, "%s", detail.text);
}

enum apm_err archive_record_find(const struct target *target, const struct archive_request *request,
                                 struct archive_record *ret_record, struct command_error *ret_error)
{
    struct search *search = mem_new(1, sizeof(*search));
    struct archive_record record = {.json = nullptr};
    enum apm_err err = read_genesis(target, &search->genesis, ret_error);

    if (err != APM_OK) {
        free(search);
        return err;
    }
    search->request = *request;
    search->space = log_text(target->space != nullptr ? target->space : NAMESPACE_KERNEL);
    lineage_init(&search->lineage, search->genesis);
    record_proof_init(&search->made, &search->genesis->chain);
    buf_init(&search->content, LARGE_BUNDLE_BYTES_MAX);
    err = find(search);
    tell_progress_end();
    record.json = search->json;
    if (err == APM_OK && search->made.commit.size > 0)
        err = prove(search, search->request.is_bundle || request->with_content, &record);
    if (ledger_advise(err, &search->why, ret_error) == APM_OK)
        *ret_record = record;
    else
        archive_record_release(&record);
    buf_release(&search->content);
    record_proof_release(&search->made);
    lineage_release(&search->lineage);
    archive_list_release(&search->list);
    genesis_destroy(&search->genesis);
    free(search);
    return err;
}

void archive_record_release(struct archive_record *record)
{
    json_decref(record->json);
    json_decref(record->report);
    free(record->proof);
}
