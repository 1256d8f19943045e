/* Copies a certified state into the database. The base before stays whole until one statement
 * switches to the new one, so a crash at any step leaves a base. */
#include "services/consensus/states/states.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

bool base_is_copying(const struct states *states)
{
    return states->copy.step != BASE_IDLE;
}

/* With a full disk that block is stored only after pruning, which needs a base first. */
static bool waits_for_later_block(const struct states *states, uint64_t height)
{
    const struct base_copy *copy = &states->copy;

    return copy->step != BASE_IDLE && copy->step != BASE_SWEEP_AFTER &&
           copy->file.manifest.height > height &&
           copy->file.manifest.height > states->log->recorded_height;
}

enum apm_err base_copy_begin(struct states *states, uint64_t height)
{
    const struct saved_state *state = state_book_at(&states->book, height);

    if (height != 0 && height == states->book.base_height)
        return APM_OK;
    if (waits_for_later_block(states, height)) {
        state_file_close(&states->copy.file);
        states->copy.step = BASE_IDLE;
    }
    if (base_is_copying(states))
        return APM_ERR_BUSY;
    if (state == nullptr || !saved_state_is_certified(state) || height < states->book.base_height)
        return APM_ERR_NOT_FOUND;
    enum apm_err err = states_open(states, height, &states->copy.file);
    if (err != APM_OK)
        return err;
    states->copy.step = BASE_SWEEP_BEFORE;
    states->copy.certificate = state->certificate;
    states->copy.next_piece = 0;
    return APM_OK;
}

static void give_up(struct states *states, const char *why)
{
    LOG_WARN("base_not_copied", F_U64("height", states->copy.file.manifest.height),
             F_STR("why", why));
    state_file_close(&states->copy.file);
    states->copy.step = BASE_SWEEP_AFTER;
}

static void put_piece(struct states *states)
{
    const struct state_manifest *manifest = &states->copy.file.manifest;
    uint32_t number = states->copy.next_piece;
    uint8_t *piece = mem_new(1, STATE_PIECE_BYTES);

    if (state_file_piece(&states->copy.file, number, piece) == APM_OK) {
        states_write(states, 0,
                     ledger_state_put_piece(store_fence(states->store), &manifest->id, number,
                                            span_of(piece, state_piece_size(manifest, number))));
    } else {
        states_discard(states, manifest->height, "a piece is damaged or cannot be read");
        give_up(states, "its file is damaged");
    }
    free(piece);
}

static void put_base(struct states *states)
{
    const struct base_copy *copy = &states->copy;
    uint8_t certificate[STATE_CERTIFICATE_BYTES_MAX];
    size_t size = state_certificate_encode(&copy->certificate, certificate);

    states_write(states, 0,
                 ledger_state_put_base(store_fence(states->store), &copy->file.manifest,
                                       span_of(certificate, size), copy->file.debts));
}

void base_copy_turn(struct states *states)
{
    switch (states->copy.step) {
    case BASE_IDLE:
        break;
    case BASE_SWEEP_BEFORE: /* what an interrupted copy has left */
    case BASE_SWEEP_AFTER:
        states_write(states, 0, ledger_state_sweep(store_fence(states->store)));
        break;
    case BASE_PIECES:
        put_piece(states);
        break;
    case BASE_SWITCH:
        /* A base counts only beside the row of its block. */
        if (states->log->recorded_height >= states->copy.file.manifest.height)
            put_base(states);
        break;
    }
}

static void on_switched(struct states *states, uint64_t n_changed)
{
    if (n_changed != 1) {
        give_up(states, "the database lacks some of its pieces");
        return;
    }
    states->book.base_height = states->copy.file.manifest.height;
    /* Newer states may have displaced it during a long copy. */
    if (state_book_base(&states->book) == nullptr)
        state_book_add(&states->book, &states->copy.file.manifest)->certificate =
            states->copy.certificate;
    LOG_INFO("base_copied", F_U64("height", states->book.base_height),
             F_U64("bytes", states->copy.file.manifest.size));
    state_file_close(&states->copy.file);
    states->copy.step = BASE_SWEEP_AFTER;
}

/* After a failure the statement is repeated: it may have taken effect. */
void base_copy_written(struct states *states, enum apm_err err, uint64_t n_changed)
{
    struct base_copy *copy = &states->copy;

    if (err != APM_OK)
        return;
    switch (copy->step) {
    case BASE_IDLE:
        break;
    case BASE_SWEEP_BEFORE:
        copy->step = n_changed == 0 ? BASE_PIECES : BASE_SWEEP_BEFORE;
        break;
    case BASE_PIECES:
        if (++copy->next_piece == copy->file.manifest.n_pieces)
            copy->step = BASE_SWITCH;
        break;
    case BASE_SWITCH:
        on_switched(states, n_changed);
        break;
    case BASE_SWEEP_AFTER:
        copy->step = n_changed == 0 ? BASE_IDLE : BASE_SWEEP_AFTER;
        break;
    }
}
