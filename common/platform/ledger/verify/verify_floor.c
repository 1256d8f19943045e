#include "common/platform/ledger/verify/verify_floor.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/ledger/query/ledger_state.h"
#include "common/platform/ledger/query/ledger_view.h"
#include "common/platform/os/mem.h"
#include "common/pure/state/state_certificate.h"

static enum apm_err found(struct verify_finding *finding, const char *table, uint64_t height,
                          const char *text)
{
    *finding = (struct verify_finding){.table = table, .height = height};
    (void)snprintf(finding->text, sizeof(finding->text), "%s", text);
    return APM_ERR_CORRUPT;
}

/* ---- the start of a walk ---- */

/* kernel and the namespaces genesis grants rights in. */
static bool start_ledger(const struct genesis *genesis, struct ledger *ret_ledger)
{
    struct span spaces[GENESIS_ACTORS_MAX];
    for (uint32_t i = 0; i < genesis->n_actors; i++)
        spaces[i] = span_of(genesis->actors[i].space, strlen(genesis->actors[i].space));
    return ledger_start(ret_ledger, spaces, genesis->n_actors);
}

/* An epoch that begins on the anchor's own block is entered with the next block. */
static enum apm_err enter_earlier_epochs(struct ledger_scan *scan, struct walk_position *at,
                                         struct epoch_step *step, struct ledger_error *error)
{
    for (;;) {
        struct validator_set next = at->set;
        enum apm_err err = verify_epoch(scan, nullptr, &next, step, error);
        if (err != APM_OK || step->height >= at->height)
            return err == APM_ERR_NOT_FOUND ? APM_OK : err;
        at->set = next;
        if (step->is_recovery) {
            at->totals.n_recoveries++;
            at->totals.recovered_height = step->height;
        }
    }
}

enum apm_err verify_origin(const struct verify_plan *plan, const struct anchor *anchor,
                           struct walk_position *ret_position, struct epoch_step *ret_step,
                           struct ledger_error *ret_error)
{
    struct walk_position *at = ret_position;
    const uint64_t height = anchor->height;

    memset(at, 0, sizeof(*at));
    at->set = plan->genesis->set;
    at->parent = plan->genesis->set.root;
    at->totals =
        (struct verify_totals){.first_height = height + 1, .floor = height, .height = height};
    if (height == 0)
        return start_ledger(plan->genesis, &at->ledger)
                   ? APM_OK
                   : ledger_fail(ret_error, APM_ERR_GENESIS, "too many namespaces");
    at->height = height;
    at->ledger = anchor->ledger;
    at->parent = at->totals.last_block = anchor->block;
    at->roots[height % ROOTS_KEPT] = at->totals.state_root = anchor_state_root(anchor);
    return enter_earlier_epochs(plan->scan, at, ret_step, ret_error);
}

/* ---- the floor ---- */

static bool has_heads(const struct ledger_view_heads *heads, const struct anchor *floor)
{
    const struct hash ledgers = ledger_root(&floor->ledger);
    bool is_same = heads->n == floor->ledger.n && hash_eq(&heads->ledger_root, &ledgers) &&
                   hash_eq(&heads->authority_root, &floor->authority_root);

    for (uint32_t i = 0; i < heads->n && is_same; i++) {
        const struct ledger_head *head = &floor->ledger.heads[i];
        const struct hash tree_root = merkle_frontier_root(&head->tree);
        is_same = heads->at[i].n_records == head->n_records &&
                  hash_eq(&heads->at[i].chain, &head->chain) &&
                  hash_eq(&heads->at[i].tree_root, &tree_root);
    }
    return is_same;
}

static enum apm_err check_heads(struct ledger_scan *scan, const struct anchor *floor,
                                struct verify_finding *finding, struct ledger_error *error)
{
    struct ledger_view_heads heads;
    struct db_array names;
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_scan_ask(
        scan, ledger_view_heads(&floor->ledger, floor->height, &names), &rows, error);

    db_array_release(&names);
    if (err == APM_OK)
        ledger_view_heads_of(rows, &floor->ledger, &heads);
    if (err == APM_OK && !has_heads(&heads, floor))
        err = found(finding, VERIFY_TABLE_FLOOR, floor->height,
                    "the rows that stay of the pruned blocks do not match the floor");
    db_console_free_rows(&rows);
    return err;
}

enum apm_err verify_floor(struct ledger_scan *scan, struct anchor *ret_floor,
                          struct verify_finding *ret_finding, struct ledger_error *ret_error)
{
    enum apm_err err = ledger_scan_floor(scan, ret_floor, ret_error);
    bool is_there = false;

    if (err == APM_ERR_CORRUPT)
        return found(ret_finding, VERIFY_TABLE_FLOOR, ret_floor->height, "the floor is malformed");
    if (err != APM_OK || ret_floor->height == 0)
        return err;
    const struct ledger_result wanted = {ret_floor->height, ret_floor->block,
                                         anchor_state_root(ret_floor)};
    err = ledger_scan_has_result(scan, &wanted, &is_there, ret_error);
    if (err == APM_OK && !is_there)
        return found(ret_finding, VERIFY_TABLE_FLOOR, ret_floor->height,
                     "the floor is not the block and state that were committed there");
    return err == APM_OK ? check_heads(scan, ret_floor, ret_finding, ret_error) : err;
}

/* ---- the base ---- */

struct base_check {
    struct ledger_scan *scan;
    struct state_manifest manifest;
    struct state_certificate certificate;
    struct validator_set set;
    struct verify_finding *finding;
    struct ledger_error *error;
};

static enum apm_err base_found(struct base_check *check, const char *text)
{
    return found(check->finding, VERIFY_TABLE_BASE, check->manifest.height, text);
}

/* A damaged proof of an epoch has been reported by the walk. */
static enum apm_err check_certificate(struct base_check *check, struct span bytes)
{
    struct epoch_step step;
    enum apm_err err = APM_OK;

    if (state_certificate_decode(bytes, &check->certificate) != CERT_OK)
        return base_found(check, "the certificate of the saved state is malformed");
    while (err == APM_OK && check->set.epoch < check->certificate.epoch)
        err = verify_epoch(check->scan, nullptr, &check->set, &step, check->error);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND && err != APM_ERR_CORRUPT)
        return err;
    return state_certificate_verify(&check->set, &check->certificate, &check->manifest) == CERT_OK
               ? APM_OK
               : base_found(check, "no quorum has certified the saved state");
}

static enum apm_err check_place(struct base_check *check, uint64_t floor)
{
    const struct state_manifest *manifest = &check->manifest;
    const struct ledger_result wanted = {manifest->height, manifest->block, manifest->state_root};
    bool is_there = false;
    enum apm_err err = ledger_scan_has_result(check->scan, &wanted, &is_there, check->error);

    if (err == APM_OK && !is_there)
        return base_found(check, "the saved state is not the one that was committed there");
    return err == APM_OK && manifest->height < floor
               ? base_found(check, "the saved state is below the floor")
               : err;
}

static enum apm_err check_pieces(struct base_check *check)
{
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < check->manifest.n_pieces && err == APM_OK; i++) {
        struct db_rows *rows = nullptr;
        err = ledger_scan_ask(check->scan, ledger_state_piece(&check->manifest.id, i), &rows,
                              check->error);
        if (err == APM_OK &&
            !state_piece_is_right(&check->manifest, i, ledger_state_piece_of(rows)))
            err = base_found(check, "a piece of the saved state is missing or damaged");
        db_console_free_rows(&rows);
    }
    return err;
}

static enum apm_err check_base(struct base_check *check, const struct ledger_state *base,
                               uint64_t floor)
{
    if (!state_manifest_decode(base->manifest, &check->manifest) ||
        check->manifest.height != base->height)
        return found(check->finding, VERIFY_TABLE_BASE, base->height,
                     "the manifest of the saved state is malformed");
    enum apm_err err = check_certificate(check, base->certificate);
    if (err == APM_OK)
        err = check_place(check, floor);
    return err == APM_OK ? check_pieces(check) : err;
}

enum apm_err verify_base(const struct genesis *genesis, struct ledger_scan *scan, uint64_t floor,
                         struct verify_finding *ret_finding, struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_scan_base(scan, &rows, ret_error);

    if (err == APM_ERR_NOT_FOUND)
        return floor == 0 ? APM_OK
                          : found(ret_finding, VERIFY_TABLE_BASE, floor,
                                  "no saved state stands in for the pruned blocks");
    if (err != APM_OK)
        return err;
    const struct ledger_state base = ledger_state_of(rows, 0);
    struct base_check *check = mem_new(1, sizeof(*check));
    *check = (struct base_check){
        .scan = scan, .set = genesis->set, .finding = ret_finding, .error = ret_error};
    err = check_base(check, &base, floor);
    free(check);
    db_console_free_rows(&rows);
    return err;
}

bool verify_finding_is_of(const struct verify_finding *finding, const char *table)
{
    return finding->table != nullptr && strcmp(finding->table, table) == 0;
}

/* The base is checked last, and a certificate stands for its own block's commit proof. */
enum apm_err verify_intact_height(struct ledger_scan *scan, const struct verify_finding *finding,
                                  uint64_t *ret_height, struct ledger_error *ret_error)
{
    uint64_t base = 0;

    *ret_height = 0;
    if (verify_finding_is_of(finding, VERIFY_TABLE_FLOOR) ||
        verify_finding_is_of(finding, VERIFY_TABLE_BASE))
        return APM_OK;
    enum apm_err err = ledger_scan_proven_below(scan, finding->height, ret_height, ret_error);
    if (err == APM_OK)
        err = ledger_scan_base_height(scan, &base, ret_error);
    if (base > *ret_height && base < finding->height)
        *ret_height = base;
    return err;
}
