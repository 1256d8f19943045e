#include "common/platform/os/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/name_slip.h"
#include "common/pure/base/text.h"

constexpr size_t HEAD_BYTES = 4096;

/* A regular file that is too large is not read at all, and binary data only as far as the check
 * needs to refuse it. */
static enum apm_err read_bytes(int fd, size_t max, bool is_checked, struct buf *bytes)
{
    struct stat status;

    if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && (uint64_t)status.st_size > max)
        return APM_ERR_TOO_LARGE;
    const enum apm_err err = file_read_on(fd, min_u64(max, HEAD_BYTES), bytes);
    if (err != APM_ERR_TOO_LARGE || bytes->size > max)
        return err;
    return is_checked && memchr(bytes->data, 0, bytes->size) != nullptr
               ? APM_OK
               : file_read_on(fd, max, bytes);
}

const char *text_file_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : file_name_shown(path);
}

enum apm_err text_file_read(const char *path, size_t max, unsigned options, struct buf *ret_text,
                            struct error_detail *ret_detail)
{
    const bool is_input = (options & TEXT_FILE_DASH) != 0 && strcmp(path, "-") == 0;
    const bool is_checked = (options & TEXT_FILE_UNCHECKED) == 0;
    const char *name = is_input ? text_file_name(path) : file_name_shown(path);
    const int fd = is_input ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    struct buf text = {.max = max + 1};
    enum apm_err err = fd < 0 ? file_err(errno) : read_bytes(fd, max, is_checked, &text);
    const uint64_t bad_line =
        err == APM_OK && is_checked ? text_first_bad_line(buf_span(&text)) : 0;

    if (fd >= 0 && !is_input)
        close(fd);
    if (err == APM_OK && bad_line == 0) {
        buf_consume(&text, text.size - text_without_mark(buf_span(&text)).size);
        *ret_text = text;
        return APM_OK;
    }
    buf_release(&text);
    if (bad_line != 0)
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "%s: line %" PRIu64 " is not UTF-8 text; save the file as UTF-8", name,
                       bad_line);
    if (err == APM_ERR_TOO_LARGE)
        return explain(ret_detail, err, "%s: too large: it may have %zu bytes", name, max);
    return explain(ret_detail, err, "%s: %s%s", name, apm_err_text(err),
                   err == APM_ERR_NOT_FOUND && name == path ? name_slip(path) : "");
}
