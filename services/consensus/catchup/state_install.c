#include "services/consensus/catchup/state_install.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/ledger/restore/ledger_begin.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"
#include "services/consensus/replica/replica_host.h"

/* Loads the state on a thread of its own, which shows that it loads, and gives its anchor. */
struct trial_load {
    pthread_t thread;
    bool is_joined;

    /* That thread's, until it is joined. */
    enum apm_err err, read_err;
    struct error_detail detail;
    uint32_t n_loaded;
    struct anchor anchor;
    uint8_t piece[STATE_PIECE_BYTES];
};

struct state_install {
    struct state_install_config config;
    char *conninfo, *data_dir;
    pthread_t thread;
    atomic_bool is_stopping, is_over;

    /* The thread's, until it is over. */
    enum apm_err err;
    struct error_detail detail;
    struct trial_load trial;
    uint8_t piece[STATE_PIECE_BYTES];
};

static enum apm_err read_piece(struct state_install *install, uint32_t number, uint8_t *buffer,
                               struct span *ret_piece)
{
    const struct state_manifest *manifest = install->config.manifest;
    enum apm_err err = atomic_load(&install->is_stopping)
                           ? APM_ERR_FAILED
                           : state_draft_piece(install->config.draft, manifest, number, buffer);

    if (err == APM_OK)
        *ret_piece = span_of(buffer, state_piece_size(manifest, number));
    return err;
}

/* ---- the trial load ---- */

static struct span next_piece(void *context)
{
    struct state_install *install = context;
    struct trial_load *trial = &install->trial;
    struct span piece = span_of(nullptr, 0);

    if (trial->n_loaded < install->config.manifest->n_pieces && trial->read_err == APM_OK)
        trial->read_err = read_piece(install, trial->n_loaded++, trial->piece, &piece);
    return piece;
}

static void *find_anchor(void *argument)
{
    struct state_install *install = argument;
    struct trial_load *trial = &install->trial;
    const struct codec_source source = {next_piece, install};
    struct replica_host host = {.replica = nullptr};
    struct error_detail why = {""};
    /* Nothing is executed, so any share of the ledger will do. */
    enum apm_err err = replica_host_open(&host, install->config.genesis, MIB, &why);

    if (err == APM_OK)
        err = replica_host_restore(&host, install->config.genesis, &source, &why);
    if (err == APM_OK) {
        const struct wire_header *header = replica_header(host.replica);
        trial->anchor.height = header->height;
        trial->anchor.block = header_id(header);
        trial->anchor.authority_root = replica_authority_root(host.replica);
        trial->anchor.time_ms = header->time_ms;
        trial->anchor.ledger = *replica_ledger(host.replica);
    }
    replica_host_close(&host);
    if (trial->read_err != APM_OK)
        trial->err = explain(&trial->detail, trial->read_err, "%s: %s",
                             install->config.draft->path.text, apm_err_text(trial->read_err));
    else if (err != APM_OK)
        trial->err = explain(&trial->detail, err, "it does not load: %s", why.text);
    return nullptr;
}

static void join_trial(struct trial_load *trial)
{
    if (!trial->is_joined)
        MUST(pthread_join(trial->thread, nullptr) == 0);
    trial->is_joined = true;
}

/* ---- the ledger ---- */

static enum apm_err give_piece(void *context, uint32_t number, struct span *ret_piece)
{
    struct state_install *install = context;

    return read_piece(install, number, install->piece, ret_piece);
}

static enum apm_err await_anchor(void *context, const struct anchor **ret_anchor,
                                 struct ledger_error *ret_error)
{
    struct trial_load *trial = &((struct state_install *)context)->trial;

    join_trial(trial);
    *ret_anchor = &trial->anchor;
    return trial->err == APM_OK ? APM_OK
                                : ledger_fail(ret_error, trial->err, "%s", trial->detail.text);
}

static enum apm_err begin_ledger(struct state_install *install)
{
    const struct db_console_setup database = {
        .conninfo = install->conninfo, .program = "apm2-consensus-install", .needs_primary = true};
    const struct ledger_begin plan = {
        .database = &database,
        .fence = install->config.fence,
        .manifest = install->config.manifest,
        .certificate = install->config.certificate,
        .debts = buf_span(&install->config.debts),
        .piece = give_piece,
        .anchor = await_anchor,
        .context = install,
    };
    struct ledger_error error = {.err = APM_OK};
    enum apm_err err = ledger_begin(&plan, &error);

    return err == APM_OK ? err : explain(&install->detail, err, "%s", error.message);
}

/* The file only saves time: without it the node starts from the base, and writes it again. */
static void keep_file(const struct state_install *install)
{
    if (state_draft_finish(install->config.draft, install->data_dir, install->config.manifest,
                           buf_span(&install->config.debts)) != APM_OK)
        (void)unlink(install->config.draft->path.text);
}

static void *run(void *argument)
{
    struct state_install *install = argument;

    if (thread_start(&install->trial.thread, find_anchor, install)) {
        install->err = begin_ledger(install);
        join_trial(&install->trial);
    } else {
        install->err = explain(&install->detail, APM_ERR_FAILED, "no thread can be started");
    }
    if (install->err == APM_OK)
        keep_file(install);
    atomic_store(&install->is_over, true);
    return nullptr;
}

static void release(struct state_install *install)
{
    buf_release(&install->config.debts);
    free(install->conninfo);
    free(install->data_dir);
    free(install);
}

enum apm_err state_install_begin(const struct state_install_config *config,
                                 struct state_install **ret_install,
                                 struct error_detail *ret_detail)
{
    struct state_install *install = mem_new(1, sizeof(*install));

    install->config = *config;
    install->conninfo = mem_printf("%s", config->conninfo);
    install->data_dir = mem_printf("%s", config->data_dir);
    if (!thread_start(&install->thread, run, install)) {
        release(install);
        return explain(ret_detail, APM_ERR_FAILED, "no thread can be started");
    }
    *ret_install = install;
    return APM_OK;
}

bool state_install_is_over(const struct state_install *install, enum apm_err *ret_err,
                           struct error_detail *ret_detail)
{
    if (!atomic_load(&install->is_over))
        return false;
    *ret_err = install->err;
    *ret_detail = install->detail;
    return true;
}

void state_install_stop(struct state_install **install)
{
    if (*install == nullptr)
        return;
    atomic_store(&(*install)->is_stopping, true);
    MUST(pthread_join((*install)->thread, nullptr) == 0);
    release(*install);
    *install = nullptr;
}
