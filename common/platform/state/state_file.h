/*
 * state_file - a saved state as a file.
 *
 * In this order: a head of fixed size, the pieces, the manifest, and the debts. The debts are an
 * appendix that no certificate covers. The head has the sizes of the other parts and a hash of
 * manifest and debts; the manifest has the hashes of the pieces. So every byte is checked.
 *
 * A file is written as a draft, and gets its name when it is complete and durable. Pieces have
 * fixed places, so a draft takes them in any order. All calls block. Those of a draft neither
 * allocate nor log, so a forked child may use them.
 */
#ifndef APM2_STATE_FILE_H
#define APM2_STATE_FILE_H

#include "common/platform/os/explain.h"
#include "common/pure/state/state_manifest.h"

#define STATE_PATH_BYTES 1200u
#define STATE_DEBTS_BYTES_MAX (64u * MIB)

struct state_path {
    char text[STATE_PATH_BYTES];
};

/* DATA_DIR/states. */
struct state_path state_folder(const char *data_dir);
/* Another file in that folder, such as a draft. */
struct state_path state_path_named(const char *data_dir, const char *name);
struct state_path state_path_of(const char *data_dir, uint64_t height);
/* The lowest height above `after` for which the folder has a file; 0: there is none. */
uint64_t state_folder_next(const char *data_dir, uint64_t after);

/* ---- reading ---- */

/* Stays readable when its name is removed. All zero: closed. */
struct state_file {
    int fd;
    struct state_manifest manifest;
    struct span debts;
    uint8_t *tail; /* the bytes of those two */
};

/* Checks everything but the pieces. CORRUPT: it is damaged, cut short or no state file. Other
 * errors are those of the system. The detail does not name the file. */
[[nodiscard]] enum apm_err state_file_open(const char *path, struct state_file *ret_file,
                                           struct error_detail *ret_detail);
void state_file_close(struct state_file *file);
/* Removes a state or a draft without waiting until its blocks are free. A missing file is no error.
 */
enum apm_err state_file_remove(const char *path);

/* Reads state_piece_size() bytes, and checks them. CORRUPT: they are not that piece. */
[[nodiscard]] enum apm_err state_file_piece(const struct state_file *file, uint32_t number,
                                            uint8_t ret_piece[STATE_PIECE_BYTES]);

/* ---- writing ---- */

struct state_draft {
    int fd; /* -1: closed */
    struct state_path path;
};

/* Creates the folder if it is missing. `is_resumed`: keeps what an earlier draft has written. */
[[nodiscard]] enum apm_err state_draft_open(const char *data_dir, const char *name, bool is_resumed,
                                            struct state_draft *ret_draft);
[[nodiscard]] enum apm_err state_draft_put(const struct state_draft *draft, uint32_t number,
                                           struct span piece);
/* As state_file_piece: OK shows that a resumed draft has this piece already. */
[[nodiscard]] enum apm_err state_draft_piece(const struct state_draft *draft,
                                             const struct state_manifest *manifest, uint32_t number,
                                             uint8_t ret_piece[STATE_PIECE_BYTES]);
/* After all pieces: completes the file, syncs it and gives it the name of its height. */
[[nodiscard]] enum apm_err state_draft_finish(const struct state_draft *draft, const char *data_dir,
                                              const struct state_manifest *manifest,
                                              struct span debts);
/* An unfinished draft stays on the disk. */
void state_draft_close(struct state_draft *draft);

#endif
