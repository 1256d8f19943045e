#include "common/platform/ledger/file/ledger_file.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/platform/ledger/file/ledger_frame.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"

#define READ_BYTES (1u * MIB)

struct ledger_reader {
    FILE *file;
    struct hash chain; /* after the last record */
    struct hash before;
    struct ledger_source source;
    uint64_t height; /* of the last block */
    struct buf record;
    bool is_archive;
    bool is_cut_short;
    bool has_mark;
    void (*take_observations)(void *context, struct span message);
    void *context;
};

static enum apm_err is_short(struct ledger_reader *reader, struct ledger_error *error)
{
    reader->is_cut_short = true;
    unsigned long long height = reader->height, all = reader->source.height;
    if (all == 0)
        return ledger_fail(error, APM_ERR_CORRUPT, "it is cut short at its beginning");
    return ledger_fail(error, APM_ERR_CORRUPT, "it is cut short: it ends after block %llu of %llu",
                       height, all);
}

static enum apm_err is_changed(const struct ledger_reader *reader, struct ledger_error *error)
{
    if (reader->source.height == 0)
        return ledger_fail(error, APM_ERR_CORRUPT, "it was changed at its beginning");
    return ledger_fail(error, APM_ERR_CORRUPT, "it was changed after block %llu of %llu",
                       (unsigned long long)reader->height,
                       (unsigned long long)reader->source.height);
}

static enum apm_err get(struct ledger_reader *reader, void *out, size_t size,
                        struct ledger_error *error)
{
    if (fread(out, 1, size, reader->file) == size)
        return APM_OK;
    return ferror(reader->file) ? ledger_fail(error, APM_ERR_IO, "it cannot be read to its end")
                                : is_short(reader, error);
}

/* The next record, whatever it is, and that it follows from those before. */
static enum apm_err read_record(struct ledger_reader *reader, struct wire_message *ret_record,
                                struct ledger_error *error)
{
    uint32_t head = 0;
    struct hash said;
    enum apm_err err = get(reader, &head, sizeof(head), error);
    if (err != APM_OK)
        return err;
    size_t size = be32toh(head);
    buf_clear(&reader->record);
    uint8_t *room = buf_reserve(&reader->record, size);
    if (room == nullptr)
        return is_changed(reader, error);
    err = get(reader, room, size, error);
    if (err == APM_OK)
        err = get(reader, &said, sizeof(said), error);
    if (err != APM_OK)
        return err;
    reader->before = reader->chain;
    reader->chain = ledger_frame_chain(&reader->before, span_of(room, size));
    if (!hash_eq(&reader->chain, &said) || wire_decode(span_of(room, size), ret_record) != WIRE_OK)
        return is_changed(reader, error);
    return APM_OK;
}

/* Damage may hit the mark, too: a quarter of what is there may differ. */
static bool resembles_mark(const char *bytes, size_t size)
{
    size_t n_other = 0;
    for (size_t i = 0; i < size; i++)
        n_other += bytes[i] != LEDGER_FILE_MARK[i];
    return n_other <= size / 4;
}

static enum apm_err read_mark(struct ledger_reader *reader, struct ledger_error *error)
{
    char mark[LEDGER_FILE_MARK_BYTES];
    size_t size = fread(mark, 1, sizeof(mark), reader->file);
    const bool is_archive = memcmp(mark, LEDGER_ARCHIVE_MARK, size) == 0;

    reader->has_mark = !ferror(reader->file) && resembles_mark(mark, size);
    if (reader->is_archive ? is_archive : memcmp(mark, LEDGER_FILE_MARK, size) == 0)
        return size < sizeof(mark) ? is_short(reader, error) : APM_OK;
    if (reader->is_archive)
        return ledger_fail(error, APM_ERR_CORRUPT, "it is no file of an archive");
    return ledger_fail(error, APM_ERR_CORRUPT, "%s",
                       is_archive ? "it is a file of an archive, not a backup: `apm2 ledger "
                                    "verify-chain --archive DIR` checks its folder"
                                  : "it is not a backup that `apm2 ledger export` wrote");
}

static enum apm_err read_archive_head(struct ledger_reader *reader, const struct hash *chain,
                                      struct ledger_error *error)
{
    struct wire_message *record = mem_new(1, sizeof(*record));
    enum apm_err err = read_record(reader, record, error);
    if (err == APM_OK && (record->id != WIRE_archive_head || record->archive_head.height == 0))
        err = is_changed(reader, error);
    if (err == APM_OK && !hash_eq(&record->archive_head.chain, chain))
        err = ledger_fail(error, APM_ERR_GENESIS, "it is of another cluster");
    if (err == APM_OK)
        reader->source.height = record->archive_head.height;
    free(record);
    return err;
}

static enum apm_err read_head(struct ledger_reader *reader, const struct hash *chain,
                              struct ledger_error *error)
{
    struct wire_message *record = mem_new(1, sizeof(*record));
    enum apm_err err = read_record(reader, record, error);
    const struct wire_backup_head *head = &record->backup_head;
    if (err == APM_OK &&
        (record->id != WIRE_backup_head || head->height == 0 ||
         !card_from_record(head->card, &reader->source.card) || !card_verify(&reader->source.card)))
        err = is_changed(reader, error);
    if (err == APM_OK && !hash_eq(&head->chain, chain))
        err = ledger_fail(error, APM_ERR_GENESIS, "it is of another cluster, written by its %s",
                          reader->source.card.id);
    if (err == APM_OK) {
        reader->source.height = head->height;
        reader->source.time_ms = head->time_ms;
    }
    free(record);
    return err;
}

static enum apm_err begin(const char *path, bool is_archive, struct ledger_reader **ret_reader,
                          struct ledger_error *ret_error)
{
    struct ledger_reader *reader = mem_new(1, sizeof(*reader));
    struct stat info;
    buf_init(&reader->record, LEDGER_FILE_RECORD_MAX);
    reader->is_archive = is_archive;
    *ret_reader = reader;
    errno = 0;
    /* Nobody writes into a pipe that lies there. */
    if (stat(path, &info) == 0 && !S_ISREG(info.st_mode))
        return ledger_fail(ret_error, APM_ERR_CORRUPT, "%s",
                           S_ISDIR(info.st_mode) && !is_archive
                               ? "it is a folder, not a backup: `apm2 ledger verify-chain "
                                 "--archive DIR` checks an archive"
                               : "it is no file");
    reader->file = fopen(path, "re");
    if (reader->file == nullptr) {
        enum apm_err err = err_of_errno(errno);
        return ledger_fail(ret_error, err, "%s", apm_err_text(err));
    }
    (void)setvbuf(reader->file, nullptr, _IOFBF, READ_BYTES);
    return read_mark(reader, ret_error);
}

enum apm_err ledger_reader_open(const char *path, const struct hash *chain,
                                struct ledger_reader **ret_reader, struct ledger_error *ret_error)
{
    enum apm_err err = begin(path, false, ret_reader, ret_error);
    return err == APM_OK ? read_head(*ret_reader, chain, ret_error) : err;
}

enum apm_err ledger_reader_open_archive(const char *path, const struct hash *chain,
                                        struct ledger_reader **ret_reader,
                                        struct ledger_error *ret_error)
{
    enum apm_err err = begin(path, true, ret_reader, ret_error);
    return err == APM_OK ? read_archive_head(*ret_reader, chain, ret_error) : err;
}

const struct ledger_source *ledger_reader_source(const struct ledger_reader *reader)
{
    return &reader->source;
}

static enum apm_err check_end(struct ledger_reader *reader, const struct wire_backup_end *end,
                              struct ledger_error *error)
{
    uint8_t statement[LEDGER_STATEMENT_BYTES];
    ledger_frame_statement(&reader->before, statement);
    if (reader->height != reader->source.height)
        return is_short(reader, error);
    if (!reader->is_archive &&
        !sig_check_ed25519(&reader->source.card.feed, span_of(statement, sizeof(statement)),
                           &end->signature))
        return ledger_fail(error, APM_ERR_CORRUPT, "its signature is not that of %s",
                           reader->source.card.id);
    if (fgetc(reader->file) != EOF)
        return ledger_fail(error, APM_ERR_CORRUPT, "something follows after its end");
    return APM_ERR_NOT_FOUND;
}

static bool is_made_at(const struct wire_backup_block *block, uint64_t time_ms)
{
    struct wire_header header;

    return wire_header_of(block->proposal, &header) && header.time_ms == time_ms;
}

enum apm_err ledger_reader_next(struct ledger_reader *reader, struct wire_message *ret_record,
                                struct ledger_error *ret_error)
{
    enum apm_err err = read_record(reader, ret_record, ret_error);
    while (err == APM_OK && ret_record->id == WIRE_backup_observations) {
        if (reader->take_observations != nullptr)
            reader->take_observations(reader->context, ret_record->backup_observations.message);
        err = read_record(reader, ret_record, ret_error);
    }
    if (err == APM_OK && ret_record->id == WIRE_backup_epoch)
        reader->source.epoch = ret_record->backup_epoch.epoch;
    if (err != APM_OK || ret_record->id == WIRE_backup_epoch)
        return err;
    if (ret_record->id == WIRE_backup_end)
        return check_end(reader, &ret_record->backup_end, ret_error);
    if (ret_record->id == WIRE_backup_floor && reader->height == 0 &&
        ret_record->backup_floor.height <= reader->source.height) {
        reader->height = reader->source.floor = ret_record->backup_floor.height;
        return APM_OK;
    }
    if ((ret_record->id == WIRE_backup_base || ret_record->id == WIRE_backup_piece) &&
        reader->height > 0 && reader->height == reader->source.floor)
        return APM_OK;
    if (ret_record->id != WIRE_backup_block ||
        ret_record->backup_block.height != reader->height + 1)
        return is_changed(reader, ret_error);
    if (++reader->height == reader->source.height)
        reader->source.was_behind = is_made_at(&ret_record->backup_block, reader->source.time_ms);
    return APM_OK;
}

void ledger_reader_on_observations(struct ledger_reader *reader,
                                   void (*take)(void *context, struct span message), void *context)
{
    reader->take_observations = take;
    reader->context = context;
}

struct ledger_bookmark ledger_reader_tell(const struct ledger_reader *reader)
{
    return (struct ledger_bookmark){ftello(reader->file), reader->height, reader->chain};
}

enum apm_err ledger_reader_seek(struct ledger_reader *reader,
                                const struct ledger_bookmark *bookmark,
                                struct ledger_error *ret_error)
{
    if (fseeko(reader->file, bookmark->offset, SEEK_SET) != 0)
        return ledger_fail(ret_error, APM_ERR_IO, "it cannot be read a second time");
    reader->height = bookmark->height;
    reader->chain = bookmark->chain;
    return APM_OK;
}

bool ledger_reader_is_cut_short(const struct ledger_reader *reader)
{
    return reader->is_cut_short;
}

bool ledger_reader_has_mark(const struct ledger_reader *reader)
{
    return reader->has_mark;
}

void ledger_reader_close(struct ledger_reader **reader)
{
    if (*reader == nullptr)
        return;
    if ((*reader)->file != nullptr)
        (void)fclose((*reader)->file);
    buf_release(&(*reader)->record);
    free(*reader);
    *reader = nullptr;
}
