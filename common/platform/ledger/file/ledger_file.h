/*
 * ledger_file - a node's ledger as one file: records that are chained by their hashes, and signed
 * at the end by the node that wrote them.
 *
 * After a line of text that says what it is, each record (backup_* in schemas/messages.def) stands
 * behind its size, 4 bytes big endian, and before the hash over the hash before it and its own
 * bytes. So whoever reads knows at once which record was changed, and at the end that none is
 * missing. What the records say of the ledger is not checked here: see ledger_import.h.
 *
 * The backup of a pruned ledger has its floor and its base between the proofs of epochs and the
 * blocks. Older programs see from the proofs that the rules are too new, before they meet these.
 * A file of an archive (archive_list.h) has another line and head, a floor but no base, and no
 * signature: its blocks are verified against genesis whenever they are used.
 *
 * Memory: one record, of LEDGER_FILE_RECORD_MAX.
 */
#ifndef APM2_LEDGER_FILE_H
#define APM2_LEDGER_FILE_H

#include "common/platform/keys/card.h"
#include "common/platform/ledger/base/ledger_error.h"
#include "common/pure/wire/wire.h"

#define LEDGER_FILE_RECORD_MAX (40u * MIB)

/* ---- writing ---- */

struct ledger_writer;

/* The file appears, in place of one that may be there, when it is complete. BUSY: another writer is
 * at it. */
[[nodiscard]] enum apm_err ledger_writer_open(const char *path, const struct wire_backup_head *head,
                                              struct ledger_writer **ret_writer,
                                              struct ledger_error *ret_error);
/* `draft`: its name until it is complete, in the same folder. */
[[nodiscard]] enum apm_err ledger_writer_open_archive(const char *path, const char *draft,
                                                      const struct wire_archive_head *head,
                                                      struct ledger_writer **ret_writer,
                                                      struct ledger_error *ret_error);
/* Where the file will stand, after links are followed. */
const char *ledger_writer_path(const struct ledger_writer *writer);
/* If root writes the file, it goes to the owner of the path `owned_by`. */
void ledger_writer_give(const struct ledger_writer *writer, const char *owned_by);
/* `record`: the struct of that id. */
[[nodiscard]] enum apm_err ledger_writer_put(struct ledger_writer *writer, enum wire_id id,
                                             const void *record, struct ledger_error *ret_error);
/* Signs, and makes it durable. `feed_key`: nullptr for an archive. `ret_bytes`: its size. */
[[nodiscard]] enum apm_err ledger_writer_finish(struct ledger_writer *writer,
                                                const struct sign_pair *feed_key,
                                                uint64_t *ret_bytes,
                                                struct ledger_error *ret_error);
/* Nothing is left of a file that is not finished. */
void ledger_writer_close(struct ledger_writer **writer);

/* ---- reading ---- */

struct ledger_source {
    struct card card; /* of the node that wrote it: signed by itself, perhaps no validator */
    uint64_t floor;   /* known once its first block or its end has been read */
    uint64_t height;
    uint64_t time_ms; /* until when its ledger was the cluster's newest, as far as that is known */
    uint64_t epoch;   /* of its newest proof, or 0; known with the floor */
    bool was_behind;  /* it is dated by its last block; known at its end */
};

struct ledger_reader;

/* NOT_FOUND, DENIED; CORRUPT: no such file, or damaged; GENESIS: of another cluster. */
[[nodiscard]] enum apm_err ledger_reader_open(const char *path, const struct hash *chain,
                                              struct ledger_reader **ret_reader,
                                              struct ledger_error *ret_error);
/* The same for a file of an archive, whose source has only heights. */
[[nodiscard]] enum apm_err ledger_reader_open_archive(const char *path, const struct hash *chain,
                                                      struct ledger_reader **ret_reader,
                                                      struct ledger_error *ret_error);
const struct ledger_source *ledger_reader_source(const struct ledger_reader *reader);
/* The next epoch, floor, base, piece or block; it borrows from the reader until the next call. The
 * heights of blocks count up from the floor. NOT_FOUND: that was all, and it is signed. CORRUPT:
 * says where it was changed or ends. */
[[nodiscard]] enum apm_err ledger_reader_next(struct ledger_reader *reader,
                                              struct wire_message *ret_record,
                                              struct ledger_error *ret_error);
/* ledger_reader_next passes over the messages of ledger_observations.h, and shows them to `take`.
 */
void ledger_reader_on_observations(struct ledger_reader *reader,
                                   void (*take)(void *context, struct span message), void *context);
/* A place between two records, to which the same reader can go back. */
struct ledger_bookmark {
    int64_t offset;
    uint64_t height; /* of the block before it */
    struct hash chain;
};
struct ledger_bookmark ledger_reader_tell(const struct ledger_reader *reader);
[[nodiscard]] enum apm_err ledger_reader_seek(struct ledger_reader *reader,
                                              const struct ledger_bookmark *bookmark,
                                              struct ledger_error *ret_error);
/* Whether the file ended where more was expected. */
bool ledger_reader_is_cut_short(const struct ledger_reader *reader);
/* Whether the file begins as a backup does, though it may be cut short, empty or damaged. */
bool ledger_reader_has_mark(const struct ledger_reader *reader);
void ledger_reader_close(struct ledger_reader **reader);

#endif
