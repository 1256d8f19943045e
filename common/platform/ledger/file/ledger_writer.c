#include "common/platform/ledger/file/ledger_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/ledger/file/ledger_frame.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/draft_file.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"
#include "common/pure/base/must.h"

#define WRITE_BYTES (1u * MIB)

struct ledger_writer {
    char path[PATH_MAX]; /* as it will be called */
    char next[PATH_MAX]; /* as it is called until it is complete; "": there is none */
    FILE *file;
    struct hash chain; /* after the last record */
    uint64_t bytes;
    uint64_t written_bytes; /* of them, on the disk */
    struct buf record;
};

static enum apm_err refuse(const struct ledger_writer *writer, int error_number,
                           struct ledger_error *error)
{
    enum apm_err err = err_of_errno(error_number);
    return ledger_fail(error, err, "%s: %s", writer->path, file_write_err_text(err));
}

/* The node may sync to the same disk. It then waits for one small part, and not for the whole file
 * at its end. */
static enum apm_err write_out(struct ledger_writer *writer, struct ledger_error *error)
{
    const unsigned and_wait =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;

    if (fflush(writer->file) != 0 ||
        (sync_file_range(fileno(writer->file), (off_t)writer->written_bytes, 0, and_wait) != 0 &&
         errno != ENOSYS))
        return refuse(writer, errno, error);
    writer->written_bytes = writer->bytes;
    return APM_OK;
}

static enum apm_err put_bytes(struct ledger_writer *writer, struct span bytes,
                              struct ledger_error *error)
{
    errno = 0;
    if (fwrite(bytes.data, 1, bytes.size, writer->file) != bytes.size)
        return refuse(writer, errno, error);
    writer->bytes += bytes.size;
    return writer->bytes - writer->written_bytes >= WRITE_BYTES ? write_out(writer, error) : APM_OK;
}

enum apm_err ledger_writer_put(struct ledger_writer *writer, enum wire_id id, const void *record,
                               struct ledger_error *ret_error)
{
    size_t max = wire_encoded_max(id, record);
    buf_clear(&writer->record);
    uint8_t *out = buf_reserve(&writer->record, max);
    size_t size = out != nullptr ? wire_encode(id, record, out, max) : 0;
    if (size == 0)
        return ledger_fail(ret_error, APM_ERR_TOO_LARGE, "%s: a record is too large for a backup",
                           wire_name(id));
    uint32_t head = htobe32((uint32_t)size);
    writer->chain = ledger_frame_chain(&writer->chain, span_of(out, size));
    enum apm_err err = put_bytes(writer, span_of(&head, sizeof(head)), ret_error);
    if (err == APM_OK)
        err = put_bytes(writer, span_of(out, size), ret_error);
    return err == APM_OK ? put_bytes(writer, hash_span(&writer->chain), ret_error) : err;
}

/* Only for its owner, because it has every value that was ever stored. */
static enum apm_err create(struct ledger_writer *writer, const char *draft,
                           struct ledger_error *error)
{
    int size = draft != nullptr
                   ? snprintf(writer->next, sizeof(writer->next), "%s", draft)
                   : snprintf(writer->next, sizeof(writer->next), "%s.next", writer->path);
    if (size < 0 || (size_t)size >= sizeof(writer->next)) {
        writer->next[0] = 0;
        return ledger_fail(error, APM_ERR_USAGE, "the file's name is too long");
    }
    int fd = -1;
    enum apm_err err = draft_file_open(writer->next, 0600, 0, &fd);
    if (err != APM_OK) {
        writer->next[0] = 0;
        if (err == APM_ERR_BUSY) {
            (void)ledger_fail(error, err, "%s: another export is writing it", writer->path);
            error->cause = LEDGER_CAUSE_TARGET_BUSY;
            return err;
        }
        return ledger_fail(error, err, "%s: %s", writer->path, file_write_err_text(err));
    }
    writer->file = fdopen(fd, "w");
    MUST(writer->file != nullptr);
    (void)setvbuf(writer->file, nullptr, _IOFBF, WRITE_BYTES);
    return APM_OK;
}

/* `draft`: nullptr for the file's own name with .next. */
static enum apm_err begin(const char *path, const char *draft, const char *mark,
                          struct ledger_writer **ret_writer, struct ledger_error *ret_error)
{
    struct ledger_writer *writer = mem_new(1, sizeof(*writer));
    buf_init(&writer->record, LEDGER_FILE_RECORD_MAX);
    *ret_writer = writer;
    enum apm_err err = new_file_target(path, writer->path);
    if (err != APM_OK)
        return ledger_fail(ret_error, err, "%s: %s", path,
                           err == APM_ERR_BAD_INPUT ? "it is no regular file"
                                                    : file_write_err_text(err));
    err = create(writer, draft, ret_error);
    return err == APM_OK ? put_bytes(writer, span_of(mark, LEDGER_FILE_MARK_BYTES), ret_error)
                         : err;
}

enum apm_err ledger_writer_open(const char *path, const struct wire_backup_head *head,
                                struct ledger_writer **ret_writer, struct ledger_error *ret_error)
{
    enum apm_err err = begin(path, nullptr, LEDGER_FILE_MARK, ret_writer, ret_error);
    return err == APM_OK ? ledger_writer_put(*ret_writer, WIRE_backup_head, head, ret_error) : err;
}

enum apm_err ledger_writer_open_archive(const char *path, const char *draft,
                                        const struct wire_archive_head *head,
                                        struct ledger_writer **ret_writer,
                                        struct ledger_error *ret_error)
{
    enum apm_err err = begin(path, draft, LEDGER_ARCHIVE_MARK, ret_writer, ret_error);
    return err == APM_OK ? ledger_writer_put(*ret_writer, WIRE_archive_head, head, ret_error) : err;
}

void ledger_writer_give(const struct ledger_writer *writer, const char *owned_by)
{
    struct stat owner;

    /* Some file systems have no owners. The file then stays root's, and the status says so if the
     * node needs it. */
    if (geteuid() == 0 && stat(owned_by, &owner) == 0) {
        [[maybe_unused]] const int ignored =
            fchown(fileno(writer->file), owner.st_uid, owner.st_gid);
    }
}

const char *ledger_writer_path(const struct ledger_writer *writer)
{
    return writer->path;
}

enum apm_err ledger_writer_finish(struct ledger_writer *writer, const struct sign_pair *feed_key,
                                  uint64_t *ret_bytes, struct ledger_error *ret_error)
{
    uint8_t statement[LEDGER_STATEMENT_BYTES];
    struct wire_backup_end end = {{{0}}};
    ledger_frame_statement(&writer->chain, statement);
    MUST(feed_key == nullptr || crypto_sign_detached(end.signature.b, nullptr, statement,
                                                     sizeof(statement), feed_key->secret) == 0);
    enum apm_err err = ledger_writer_put(writer, WIRE_backup_end, &end, ret_error);
    if (err != APM_OK)
        return err;
    if (fflush(writer->file) != 0 || fsync(fileno(writer->file)) != 0)
        return refuse(writer, errno, ret_error);
    err = new_file_move(writer->next, writer->path);
    if (err != APM_OK)
        return ledger_fail(ret_error, err, "%s: %s", writer->path, file_write_err_text(err));
    writer->next[0] = 0;
    *ret_bytes = writer->bytes;
    return APM_OK;
}

void ledger_writer_close(struct ledger_writer **writer)
{
    if (*writer == nullptr)
        return;
    if ((*writer)->next[0] != 0)
        new_file_undo((*writer)->next); /* while the name is still ours */
    if ((*writer)->file != nullptr)
        (void)fclose((*writer)->file); /* complete and synced, or of no use */
    buf_release(&(*writer)->record);
    free(*writer);
    *writer = nullptr;
}
