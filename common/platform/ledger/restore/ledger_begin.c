#include "common/platform/ledger/restore/ledger_begin.h"

#include "common/platform/ledger/prune/ledger_reserve.h"
#include "common/platform/ledger/restore/ledger_restore.h"

static bool is_same_place(const struct anchor *anchor, const struct state_manifest *manifest)
{
    const struct hash state_root = anchor_state_root(anchor);

    return anchor->height == manifest->height && hash_eq(&anchor->block, &manifest->block) &&
           hash_eq(&state_root, &manifest->state_root);
}

static enum apm_err put_pieces(const struct ledger_begin *plan, struct ledger_restore *restore,
                               struct ledger_error *error)
{
    for (uint32_t i = 0; i < plan->manifest->n_pieces; i++) {
        struct span piece = {0};
        enum apm_err err = plan->piece(plan->context, i, &piece);
        if (err == APM_OK && !state_piece_is_right(plan->manifest, i, piece))
            err = APM_ERR_CORRUPT;
        if (err != APM_OK)
            return ledger_fail(error, err, "piece %u of the state: %s", i, apm_err_text(err));
        err = ledger_restore_piece(restore, &plan->manifest->id, i, piece, error);
        if (err != APM_OK)
            return err;
    }
    return APM_OK;
}

static enum apm_err replace_ledger(const struct ledger_begin *plan, struct ledger_error *ret_error)
{
    struct ledger_restore *restore = nullptr;
    const struct anchor *anchor = nullptr;
    enum apm_err err =
        plan->fence != 0
            ? ledger_restore_join(plan->database, plan->fence, &restore, ret_error)
            : ledger_restore_open(plan->database, &plan->manifest->chain, &restore, ret_error);
    /* The pieces take longest, and lock nobody out. */
    if (err == APM_OK)
        err = put_pieces(plan, restore, ret_error);
    if (err == APM_OK)
        err = plan->anchor(plan->context, &anchor, ret_error);
    if (err == APM_OK && !is_same_place(anchor, plan->manifest))
        err = ledger_fail(ret_error, APM_ERR_CORRUPT, "the state is not what its manifest says");
    if (err == APM_OK)
        err = ledger_restore_clear(restore, ret_error);
    if (err == APM_OK)
        err = ledger_restore_floor(restore, anchor, ret_error);
    if (err == APM_OK)
        err =
            ledger_restore_base(restore, plan->manifest, plan->certificate, plan->debts, ret_error);
    if (err == APM_OK)
        err = ledger_restore_commit(restore, ret_error);
    ledger_restore_close(&restore);
    return err;
}

static bool release_reserve(const struct db_console_setup *database)
{
    struct db_console *console = nullptr;
    struct ledger_error ignored;
    bool is_released = ledger_console_open(database, &console, &ignored) == APM_OK &&
                       ledger_reserve_release(console, &ignored) == APM_OK;

    db_console_close(&console);
    return is_released;
}

enum apm_err ledger_begin(const struct ledger_begin *plan, struct ledger_error *ret_error)
{
    enum apm_err err = replace_ledger(plan, ret_error);

    /* Like pruning, this stores a state before it deletes any block. */
    if (err == APM_ERR_NO_SPACE && release_reserve(plan->database))
        err = replace_ledger(plan, ret_error);
    return err;
}
