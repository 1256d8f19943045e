#include "services/consensus/states/state_loader.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"

/* With the base they leave a place in the book. A node keeps fewer. */
#define FILES_MAX (STATE_VOTES_MAX - 2u)

struct candidate {
    bool is_base;
    struct state_file file;               /* of the base only manifest, debts and their bytes */
    struct state_certificate certificate; /* verified; no signers: there is none */
    bool is_recorded;                     /* in table `state` */
    bool is_confirmed;
    struct buf proof;
};

struct state_loader {
    struct states *states;
    struct replica_host *host;
    uint64_t tip;
    uint32_t n;
    struct candidate candidates[FILES_MAX + 1]; /* the best one last */
    uint8_t **pieces;                           /* of the base, as far as they have come */
    uint32_t n_pieces;
    struct state_choice choice;
};

static const char *data_dir(const struct state_loader *loader)
{
    return conf_str(loader->states->env->conf, SETTING_data_dir);
}

static const struct genesis *genesis_of(const struct state_loader *loader)
{
    return loader->states->roster->genesis;
}

/* ---- candidates ---- */

static void free_pieces(struct state_loader *loader)
{
    for (uint32_t i = 0; i < loader->n_pieces; i++)
        free(loader->pieces[i]);
    free(loader->pieces);
    loader->pieces = nullptr;
    loader->n_pieces = 0;
}

static void drop(struct state_loader *loader, struct candidate *candidate)
{
    if (candidate->is_base)
        free_pieces(loader);
    state_file_close(&candidate->file);
    buf_release(&candidate->proof);
    loader->n--;
    memmove(candidate, candidate + 1,
            (size_t)(&loader->candidates[loader->n] - candidate) * sizeof(*candidate));
}

static void refuse_base(uint64_t height, const char *why)
{
    LOG_ERROR("base_refused", F_U64("height", height), F_STR("why", why),
              F_STR("meaning", "the saved state in the database is not used"));
}

static void refuse(struct state_loader *loader, struct candidate *candidate, const char *why)
{
    if (candidate->is_base)
        refuse_base(candidate->file.manifest.height, why);
    else
        states_discard(loader->states, candidate->file.manifest.height, why);
    drop(loader, candidate);
}

/* At the same height a file is better than the base, which comes later. */
static struct candidate *add(struct state_loader *loader, const struct state_file *file)
{
    uint32_t at = loader->n++;

    MUST(at < N_ELEMENTS(loader->candidates));
    for (; at > 0 && loader->candidates[at - 1].file.manifest.height >= file->manifest.height; at--)
        loader->candidates[at] = loader->candidates[at - 1];
    loader->candidates[at] = (struct candidate){.file = *file};
    buf_init(&loader->candidates[at].proof, 2 * QC_BYTES_MAX);
    return &loader->candidates[at];
}

/* nullptr: it is what its place says. */
static const char *find_misfit(const struct state_loader *loader,
                               const struct state_manifest *manifest, uint64_t height)
{
    if (!hash_eq(&manifest->chain, &genesis_of(loader)->chain))
        return "it belongs to another cluster";
    return manifest->height != height ? "it holds the state of another height" : nullptr;
}

static void add_file(struct state_loader *loader, uint64_t height)
{
    struct error_detail detail;
    struct state_file file;

    if (state_file_open(state_path_of(data_dir(loader), height).text, &file, &detail) != APM_OK) {
        states_discard(loader->states, height, detail.text);
        return;
    }
    const char *misfit = find_misfit(loader, &file.manifest, height);
    if (misfit != nullptr) {
        state_file_close(&file);
        states_discard(loader->states, height, misfit);
        return;
    }
    if (loader->n == FILES_MAX)
        refuse(loader, &loader->candidates[0], "the folder has enough newer ones");
    (void)add(loader, &file);
}

struct state_loader *state_loader_new(struct states *states, struct replica_host *host)
{
    struct state_loader *loader = mem_new(1, sizeof(*loader));
    uint64_t height = 0;

    loader->states = states;
    loader->host = host;
    (void)unlink(state_path_named(data_dir(loader), STATE_SAVER_DRAFT).text);
    while ((height = state_folder_next(data_dir(loader), height)) != 0)
        add_file(loader, height);
    return loader;
}

void state_loader_destroy(struct state_loader **loader)
{
    if (*loader == nullptr)
        return;
    while ((*loader)->n > 0)
        drop(*loader, &(*loader)->candidates[0]);
    free(*loader);
    *loader = nullptr;
}

/* ---- the database's rows ---- */

void state_loader_tip(struct state_loader *loader, uint64_t height)
{
    loader->tip = height;
}

/* From the proofs of epochs, which were verified one after the other when they were loaded. */
static bool find_set(const struct state_loader *loader, uint64_t epoch,
                     struct validator_set *ret_set)
{
    const struct validator_set *first = &genesis_of(loader)->set;
    const struct kept_proof *kept = epochs_after(loader->states->epochs, epoch - 1);

    if (epoch == first->epoch) {
        *ret_set = *first;
        return true;
    }
    if (kept == nullptr || kept->epoch != epoch)
        return false;
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    MUST(epoch_proof_decode(span_of(kept->bytes, kept->size), proof) == CERT_OK);
    epoch_proof_set(first, proof, ret_set);
    free(proof);
    return true;
}

static bool read_row(const struct state_loader *loader, const struct ledger_state *row,
                     struct state_manifest *manifest, struct state_certificate *certificate,
                     struct error_detail *why)
{
    struct validator_set set;
    const char *fault = state_manifest_decode(row->manifest, manifest)
                            ? find_misfit(loader, manifest, row->height)
                            : "its manifest is damaged";

    if (fault != nullptr) {
        (void)explain(why, APM_ERR_CORRUPT, "%s", fault);
        return false;
    }
    enum cert_verdict verdict = state_certificate_decode(row->certificate, certificate);
    if (verdict == CERT_OK)
        verdict = find_set(loader, certificate->epoch, &set)
                      ? state_certificate_verify(&set, certificate, manifest)
                      : CERT_WRONG_EPOCH;
    if (verdict != CERT_OK)
        (void)explain(why, APM_ERR_CORRUPT, "its certificate does not hold: %s",
                      verdict == CERT_INCONSISTENT ? "it is that of another state"
                                                   : cert_verdict_text(verdict));
    return verdict == CERT_OK;
}

static void add_base(struct state_loader *loader, const struct ledger_state *row)
{
    size_t size = row->manifest.size;
    struct state_file copy = {.fd = -1, .tail = mem_new(1, size + row->debts.size)};

    memcpy(copy.tail, row->manifest.data, size);
    if (row->debts.size > 0)
        memcpy(copy.tail + size, row->debts.data, row->debts.size);
    MUST(state_manifest_decode(span_of(copy.tail, size), &copy.manifest));
    copy.debts = span_of(copy.tail + size, row->debts.size);
    add(loader, &copy)->is_base = true;
}

/* A quorum's word stands above that of a file. */
static void certify(struct state_loader *loader, const struct state_manifest *manifest,
                    const struct state_certificate *certificate, bool is_recorded)
{
    for (uint32_t i = loader->n; i-- > 0;) {
        struct candidate *candidate = &loader->candidates[i];
        const struct state_manifest *own = &candidate->file.manifest;
        if (own->height != manifest->height)
            continue;
        if (!hash_eq(&own->id, &manifest->id)) {
            refuse(loader, candidate, "a quorum has certified another state at its height");
        } else if (candidate->certificate.epoch < certificate->epoch) {
            candidate->certificate = *certificate;
            candidate->is_recorded = is_recorded;
        }
    }
}

void state_loader_row(struct state_loader *loader, const struct ledger_state *row, bool is_base)
{
    struct state_certificate certificate;
    struct state_manifest manifest;
    struct error_detail why;

    if (read_row(loader, row, &manifest, &certificate, &why)) {
        if (is_base)
            add_base(loader, row);
        certify(loader, &manifest, &certificate, !is_base);
    } else if (is_base) {
        refuse_base(row->height, why.text);
    } else {
        LOG_WARN("state_certificate_refused", F_U64("height", row->height), F_STR("why", why.text),
                 F_STR("meaning", "the validators' signatures are collected again"));
    }
}

/* nullptr: table `committed` has confirmed them all. */
static struct candidate *find_unconfirmed(struct state_loader *loader)
{
    for (uint32_t i = 0; i < loader->n; i++)
        if (!loader->candidates[i].is_confirmed)
            return &loader->candidates[i];
    return nullptr;
}

void state_loader_committed(struct state_loader *loader, const struct ledger_committed *row)
{
    struct candidate *candidate = find_unconfirmed(loader);
    struct error_detail why;

    MUST(candidate != nullptr);
    const struct state_manifest *manifest = &candidate->file.manifest;
    if (manifest->height > loader->tip) {
        (void)explain(&why, APM_OK, "it is ahead of the database, which ends at height %" PRIu64,
                      loader->tip);
        refuse(loader, candidate, why.text);
    } else if (row == nullptr) {
        refuse(loader, candidate, "the database has no block at its height");
    } else if (!hash_eq(&row->block, &manifest->block) ||
               !hash_eq(&row->state_root, &manifest->state_root)) {
        refuse(loader, candidate, "the database has another block or state root at its height");
    } else {
        candidate->is_confirmed = true;
        (void)buf_append_span(&candidate->proof, row->proof);
    }
}

/* The pieces wait in memory: a node whose disk is full can start, too. */
void state_loader_piece(struct state_loader *loader, struct span piece)
{
    struct candidate *base = &loader->candidates[loader->n - 1];
    const struct state_manifest *manifest = &base->file.manifest;
    struct error_detail why;

    MUST(base->is_base);
    if (!state_piece_is_right(manifest, loader->n_pieces, piece)) {
        (void)explain(&why, APM_OK, "piece %" PRIu32 " is %s", loader->n_pieces,
                      piece.size == 0 ? "missing or unreadable" : "damaged");
        refuse(loader, base, why.text);
        return;
    }
    if (loader->pieces == nullptr)
        loader->pieces = mem_new(manifest->n_pieces, sizeof(*loader->pieces));
    loader->pieces[loader->n_pieces] = mem_new(1, piece.size);
    memcpy(loader->pieces[loader->n_pieces++], piece.data, piece.size);
}

/* ---- loading ---- */

struct reading {
    struct state_loader *loader;
    const struct candidate *candidate;
    uint32_t next;
    uint8_t *piece;
    enum apm_err err; /* of the piece `next` */
};

static struct span next_piece(void *context)
{
    struct reading *reading = context;
    const struct state_file *file = &reading->candidate->file;

    if (reading->err != APM_OK || reading->next == file->manifest.n_pieces)
        return span_of(nullptr, 0);
    service_keep_alive(reading->loader->states->env,
                       "loading the state of height %" PRIu64 ": %" PRIu32 " of %" PRIu32 " MiB",
                       file->manifest.height, reading->next, file->manifest.n_pieces);
    if (reading->candidate->is_base) {
        free(reading->piece);
        reading->piece = reading->loader->pieces[reading->next];
        reading->loader->pieces[reading->next] = nullptr;
    } else {
        reading->err = state_file_piece(file, reading->next, reading->piece);
    }
    if (reading->err != APM_OK)
        return span_of(nullptr, 0);
    return span_of(reading->piece, state_piece_size(&file->manifest, reading->next++));
}

static bool is_state_of(const struct replica *replica, const struct state_manifest *manifest)
{
    const struct hash block = header_id(replica_header(replica));
    const struct hash root = replica_state_root(replica);

    return hash_eq(&block, &manifest->block) && hash_eq(&root, &manifest->state_root) &&
           replica_height(replica) == manifest->height;
}

static void return_to_genesis(struct state_loader *loader)
{
    const struct conf *conf = loader->states->env->conf;

    replica_host_close(loader->host);
    /* The same call has succeeded before. */
    MUST(replica_host_open(loader->host, genesis_of(loader),
                           conf_bytes(conf, SETTING_ledger_per_actor), nullptr) == APM_OK);
}

static enum apm_err restore(struct state_loader *loader, const struct candidate *candidate,
                            struct error_detail *why)
{
    struct reading reading = {loader, candidate, .piece = mem_new(1, STATE_PIECE_BYTES)};
    const struct codec_source source = {next_piece, &reading};
    enum apm_err err = replica_host_restore(loader->host, genesis_of(loader), &source, why);

    free(reading.piece);
    if (err == APM_OK &&
        (reading.err != APM_OK || !is_state_of(loader->host->replica, &candidate->file.manifest))) {
        return_to_genesis(loader);
        err = explain(why, APM_ERR_CORRUPT, "its pieces are not the state that it names");
    }
    if (reading.err != APM_OK)
        return explain(why, reading.err, "piece %" PRIu32 " %s", reading.next,
                       reading.err == APM_ERR_CORRUPT ? "is damaged" : "cannot be read");
    if (err == APM_OK && !replica_host_restore_debts(loader->host, candidate->file.debts))
        LOG_WARN("debts_refused", F_STR("meaning", "the actors' use of their ledger shares is "
                                                   "counted anew"));
    return err;
}

static void fill_book(struct state_loader *loader)
{
    struct states *states = loader->states;

    for (uint32_t i = 0; i < loader->n; i++) {
        const struct candidate *candidate = &loader->candidates[i];
        struct saved_state *state = state_book_add(&states->book, &candidate->file.manifest);
        state->certificate = candidate->certificate;
        state->is_recorded = candidate->is_recorded;
        state->has_file = state->has_file || !candidate->is_base;
        if (candidate->is_base)
            states->book.base_height = candidate->file.manifest.height;
    }
    states_remove_spare(states);
}

static bool load(struct state_loader *loader, struct candidate *best)
{
    const struct state_manifest *manifest = &best->file.manifest;
    uint64_t began_ms = clock_mono_ms();
    struct error_detail why;

    if (restore(loader, best, &why) != APM_OK) {
        refuse(loader, best, why.text);
        return false;
    }
    loader->choice.source = best->is_base ? SOURCE_BASE : SOURCE_FILE;
    loader->choice.height = manifest->height;
    loader->choice.is_certified = best->certificate.signers != 0;
    loader->choice.proof = buf_span(&best->proof);
    LOG_INFO("state_loaded", F_U64("height", manifest->height),
             F_STR("from", best->is_base ? "base" : "file"), F_HASH("state", &manifest->id),
             F_U64("ms", clock_mono_ms() - began_ms));
    return true;
}

struct store_step state_loader_step(struct state_loader *loader)
{
    const struct candidate *unconfirmed = find_unconfirmed(loader);

    if (unconfirmed != nullptr)
        return (struct store_step){STORE_STEP_COMMITTED,
                                   .height = unconfirmed->file.manifest.height};
    while (loader->n > 0) {
        struct candidate *best = &loader->candidates[loader->n - 1];
        const struct state_manifest *manifest = &best->file.manifest;
        if (manifest->rules > rules_known) {
            loader->choice.height = manifest->height;
            loader->choice.newer_rules = manifest->rules;
            return (struct store_step){.kind = STORE_STEP_STOP};
        }
        if (best->is_base && loader->n_pieces < manifest->n_pieces)
            return (struct store_step){STORE_STEP_PIECE, .state = manifest->id,
                                       .number = loader->n_pieces};
        if (load(loader, best))
            break;
    }
    fill_book(loader);
    return (struct store_step){STORE_STEP_REPLAY, .height = loader->choice.height};
}

const struct state_choice *state_loader_choice(const struct state_loader *loader)
{
    return &loader->choice;
}
