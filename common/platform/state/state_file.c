#include "common/platform/state/state_file.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define MAGIC "APM2 state 1\n\0\0"
#define NAME_FORM "%012" PRIu64 ".state"
/* The pieces begin at a page. */
constexpr unsigned HEAD_BYTES = 4096;
#define SLOW_TO_FREE_BYTES ((off_t)16 * MIB)

/* Numbers are big endian. The rest of the head's page is zero. */
struct head {
    char magic[sizeof(MAGIC)];
    uint64_t pieces_size, manifest_size, debts_size;
    struct hash tail_hash; /* of manifest and debts */
    uint8_t zero[HEAD_BYTES - sizeof(MAGIC) - 3 * sizeof(uint64_t) - sizeof(struct hash)];
};
static_assert(sizeof(struct head) == HEAD_BYTES, "the head has no padding");

static struct head head_of(const struct state_manifest *manifest, struct span debts)
{
    const struct span parts[] = {hash_span(&manifest->id), debts};

    return (struct head){
        .magic = MAGIC,
        .pieces_size = htobe64(manifest->size),
        .manifest_size = htobe64(manifest->bytes.size),
        .debts_size = htobe64(debts.size),
        .tail_hash = hash_tagged("apm2/state-file/1", parts, N_ELEMENTS(parts)),
    };
}

static uint64_t offset_of(uint32_t number)
{
    return HEAD_BYTES + (uint64_t)number * STATE_PIECE_BYTES;
}

/* ---- names ---- */

struct state_path state_path_named(const char *data_dir, const char *name)
{
    struct state_path path;
    int size = snprintf(path.text, sizeof(path.text), "%s/states%s%s", data_dir,
                        name[0] != 0 ? "/" : "", name);

    MUST(size > 0 && (size_t)size < sizeof(path.text));
    return path;
}

struct state_path state_folder(const char *data_dir)
{
    return state_path_named(data_dir, "");
}

struct state_path state_path_of(const char *data_dir, uint64_t height)
{
    char name[32];

    (void)snprintf(name, sizeof(name), NAME_FORM, height);
    return state_path_named(data_dir, name);
}

/* 0: no state file has such a name. */
static uint64_t height_of(const char *name)
{
    uint64_t height = strtoull(name, nullptr, 10);
    char wanted[32];

    (void)snprintf(wanted, sizeof(wanted), NAME_FORM, height);
    return strcmp(name, wanted) == 0 ? height : 0;
}

uint64_t state_folder_next(const char *data_dir, uint64_t after)
{
    DIR *folder = opendir(state_folder(data_dir).text);
    const struct dirent *entry;
    uint64_t next = 0;

    if (folder == nullptr)
        return 0;
    while ((entry = readdir(folder)) != nullptr) {
        uint64_t height = height_of(entry->d_name);
        if (height > after && (next == 0 || height < next))
            next = height;
    }
    (void)closedir(folder);
    return next;
}

/* ---- removing ---- */

static void *close_and_free(void *fd)
{
    (void)close(*(int *)fd);
    free(fd);
    return nullptr;
}

/* The last close of a removed file frees its blocks, which can take a second for each GiB. All
 * validators do that at the same moment, so a thread waits for it instead of the loop that votes.
 */
static void close_aside(int fd)
{
    int *copy = mem_new(1, sizeof(*copy));
    pthread_t thread;
    struct stat info;

    *copy = fd;
    if (fstat(fd, &info) == 0 && info.st_nlink == 0 && info.st_size >= SLOW_TO_FREE_BYTES &&
        thread_start(&thread, close_and_free, copy))
        (void)pthread_detach(thread);
    else
        (void)close_and_free(copy);
}

enum apm_err state_file_remove(const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const enum apm_err err = unlink(path) == 0 || errno == ENOENT ? APM_OK : err_of_errno(errno);

    if (fd >= 0)
        close_aside(fd);
    return err;
}

/* ---- reading ---- */

/* CORRUPT: the file ends before. */
static enum apm_err read_at(int fd, uint64_t offset, void *ret_bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = pread(fd, (uint8_t *)ret_bytes + done, size - done, (off_t)(offset + done));
        if (n == 0)
            return APM_ERR_CORRUPT;
        if (n < 0 && errno != EINTR)
            return err_of_errno(errno);
        done += n > 0 ? (size_t)n : 0;
    }
    return APM_OK;
}

static enum apm_err read_tail(struct state_file *file, const struct head *head, uint64_t file_size,
                              struct error_detail *detail)
{
    uint64_t pieces = be64toh(head->pieces_size), manifest = be64toh(head->manifest_size);
    uint64_t debts = be64toh(head->debts_size);

    if (pieces > offset_of(STATE_PIECES_MAX) || manifest > STATE_MANIFEST_BYTES_MAX ||
        debts > STATE_DEBTS_BYTES_MAX)
        return explain(detail, APM_ERR_CORRUPT, "its head is damaged");
    uint64_t size = HEAD_BYTES + pieces + manifest + debts;
    if (file_size != size)
        return explain(detail, APM_ERR_CORRUPT, "it has %" PRIu64 " bytes instead of %" PRIu64,
                       file_size, size);
    file->tail = mem_new(1, manifest + debts + 1);
    file->debts = span_of(file->tail + manifest, debts);
    enum apm_err err = read_at(file->fd, HEAD_BYTES + pieces, file->tail, manifest + debts);
    if (err != APM_OK)
        return explain(detail, err, "it cannot be read: %s", apm_err_text(err));
    if (!state_manifest_decode(span_of(file->tail, manifest), &file->manifest))
        return explain(detail, APM_ERR_CORRUPT, "its manifest is damaged");
    const struct head wanted = head_of(&file->manifest, file->debts);
    if (memcmp(&wanted, head, sizeof(wanted)) != 0)
        return explain(detail, APM_ERR_CORRUPT, "its head, manifest or debts are damaged");
    return APM_OK;
}

static enum apm_err read_parts(struct state_file *file, struct error_detail *detail)
{
    struct stat info;
    struct head head;

    if (fstat(file->fd, &info) != 0 || !S_ISREG(info.st_mode))
        return explain(detail, APM_ERR_CORRUPT, "it is no regular file");
    enum apm_err err = read_at(file->fd, 0, &head, sizeof(head));
    if (err != APM_OK && err != APM_ERR_CORRUPT)
        return explain(detail, err, "it cannot be read: %s", apm_err_text(err));
    if (err != APM_OK || memcmp(head.magic, MAGIC, sizeof(head.magic)) != 0)
        return explain(detail, APM_ERR_CORRUPT, "it does not begin like a state file");
    return read_tail(file, &head, (uint64_t)info.st_size, detail);
}

enum apm_err state_file_open(const char *path, struct state_file *ret_file,
                             struct error_detail *ret_detail)
{
    /* Without O_NONBLOCK, a FIFO of that name would hold up the start for ever. */
    struct state_file file = {.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};

    if (file.fd < 0) {
        enum apm_err why = err_of_errno(errno);
        return explain(ret_detail, why, "it cannot be opened: %s", apm_err_text(why));
    }
    enum apm_err err = read_parts(&file, ret_detail);
    if (err == APM_OK) {
        *ret_file = file;
        return APM_OK;
    }
    (void)close(file.fd);
    free(file.tail);
    return err;
}

void state_file_close(struct state_file *file)
{
    if (file->tail != nullptr && file->fd >= 0)
        close_aside(file->fd);
    free(file->tail);
    *file = (struct state_file){0};
}

static enum apm_err read_piece(int fd, const struct state_manifest *manifest, uint32_t number,
                               uint8_t *ret_piece)
{
    size_t size = state_piece_size(manifest, number);
    enum apm_err err = read_at(fd, offset_of(number), ret_piece, size);

    if (err != APM_OK)
        return err;
    return state_piece_is_right(manifest, number, span_of(ret_piece, size)) ? APM_OK
                                                                            : APM_ERR_CORRUPT;
}

enum apm_err state_file_piece(const struct state_file *file, uint32_t number,
                              uint8_t ret_piece[STATE_PIECE_BYTES])
{
    return read_piece(file->fd, &file->manifest, number, ret_piece);
}

/* ---- writing ---- */

static enum apm_err write_at(int fd, uint64_t offset, struct span bytes)
{
    for (size_t done = 0; done < bytes.size;) {
        ssize_t n = pwrite(fd, bytes.data + done, bytes.size - done, (off_t)(offset + done));
        if (n < 0 && errno != EINTR)
            return err_of_errno(errno);
        done += n > 0 ? (size_t)n : 0;
    }
    return APM_OK;
}

static enum apm_err sync_folder(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return err_of_errno(errno);
    enum apm_err err = fsync(fd) == 0 ? APM_OK : err_of_errno(errno);
    (void)close(fd);
    return err;
}

static enum apm_err make_folder(const char *data_dir)
{
    if (mkdir(state_folder(data_dir).text, 0700) == 0)
        return sync_folder(data_dir);
    return errno == EEXIST ? APM_OK : err_of_errno(errno);
}

enum apm_err state_draft_open(const char *data_dir, const char *name, bool is_resumed,
                              struct state_draft *ret_draft)
{
    struct state_draft draft = {.path = state_path_named(data_dir, name)};
    enum apm_err err = make_folder(data_dir);

    if (err != APM_OK)
        return err;
    if (!is_resumed && unlink(draft.path.text) != 0 && errno != ENOENT)
        return err_of_errno(errno);
    draft.fd = open(draft.path.text, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (draft.fd < 0)
        return err_of_errno(errno);
    *ret_draft = draft;
    return APM_OK;
}

enum apm_err state_draft_put(const struct state_draft *draft, uint32_t number, struct span piece)
{
    MUST(piece.size <= STATE_PIECE_BYTES);
    enum apm_err err = write_at(draft->fd, offset_of(number), piece);

    /* Starts the write-back now: one large sync at the end would delay the syncs of votes. */
    if (err == APM_OK)
        (void)sync_file_range(draft->fd, (off_t)offset_of(number), (off_t)piece.size,
                              SYNC_FILE_RANGE_WRITE);
    return err;
}

enum apm_err state_draft_piece(const struct state_draft *draft,
                               const struct state_manifest *manifest, uint32_t number,
                               uint8_t ret_piece[STATE_PIECE_BYTES])
{
    return read_piece(draft->fd, manifest, number, ret_piece);
}

enum apm_err state_draft_finish(const struct state_draft *draft, const char *data_dir,
                                const struct state_manifest *manifest, struct span debts)
{
    const struct head head = head_of(manifest, debts);
    uint64_t manifest_at = HEAD_BYTES + manifest->size;
    uint64_t debts_at = manifest_at + manifest->bytes.size;

    if (debts.size > STATE_DEBTS_BYTES_MAX)
        return APM_ERR_TOO_LARGE;
    enum apm_err err = write_at(draft->fd, manifest_at, manifest->bytes);
    if (err == APM_OK)
        err = write_at(draft->fd, debts_at, debts);
    if (err == APM_OK)
        err = write_at(draft->fd, 0, span_of(&head, sizeof(head)));
    if (err != APM_OK)
        return err;
    /* A resumed draft may be longer: it was that of another state. */
    if (ftruncate(draft->fd, (off_t)(debts_at + debts.size)) != 0 || fdatasync(draft->fd) != 0 ||
        rename(draft->path.text, state_path_of(data_dir, manifest->height).text) != 0)
        return err_of_errno(errno);
    return sync_folder(state_folder(data_dir).text);
}

void state_draft_close(struct state_draft *draft)
{
    if (draft->fd >= 0)
        (void)close(draft->fd);
    draft->fd = -1;
}
