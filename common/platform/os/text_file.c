#include "common/platform/os/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/pure/base/must.h"
#include "common/pure/base/text.h"

constexpr unsigned HEAD_BYTES = 4;

/* Looks at the size and the first bytes before it reads the rest, to refuse a huge file at once. */
static enum apm_err read_bytes(int fd, const char *name, size_t max, struct buf *bytes,
                               struct error_detail *detail)
{
    struct stat status = {0};

    if (fstat(fd, &status) == 0 && S_ISDIR(status.st_mode))
        return explain(detail, APM_ERR_IO, "%s: is a directory; name a file", name);
    bool fits = !S_ISREG(status.st_mode) || (uint64_t)status.st_size <= max;
    enum apm_err err = fits ? file_read_on(fd, HEAD_BYTES, bytes) : APM_ERR_TOO_LARGE;
    enum text_encoding encoding = text_encoding_of(buf_span(bytes));
    if (encoding == TEXT_UTF32)
        return explain(detail, APM_ERR_BAD_INPUT, "%s: is UTF-32; save it as UTF-8", name);
    if (encoding == TEXT_BINARY)
        return explain(detail, APM_ERR_BAD_INPUT, "%s: is binary data, not a text file", name);
    if (fits && err == APM_ERR_TOO_LARGE)
        err = file_read_on(fd, max, bytes);
    if (err == APM_ERR_TOO_LARGE)
        return explain(detail, err, "%s: too large: it may have %zu bytes", name, max);
    return err == APM_OK ? err : explain(detail, err, "%s: %s", name, apm_err_text(err));
}

/* UTF-8 is converted in place. */
static bool decode(struct buf *text)
{
    struct buf wide = {0};
    struct span bytes = buf_span(text);
    size_t size = 0;

    if (bytes.size == 0)
        return true;
    if (text_encoding_of(bytes) != TEXT_UTF8) {
        wide = *text;
        buf_init(text, TEXT_DECODED_BYTES_MAX(bytes.size));
        MUST(buf_reserve(text, text->max) != nullptr);
    }
    bool is_text = text_decode(bytes, text->data, &size);
    text->size = 0;
    buf_grow(text, size);
    buf_release(&wide);
    return is_text;
}

static enum apm_err check(const char *name, struct span text, struct error_detail *detail)
{
    const uint64_t line = text_first_bad_line(text);

    if (line == 0)
        return APM_OK;
    if (memchr(text.data, 0, text.size) != nullptr)
        return explain(detail, APM_ERR_BAD_INPUT,
                       "%s: holds zero bytes: it is binary data, or mixes UTF-8 and UTF-16", name);
    return explain(detail, APM_ERR_BAD_INPUT,
                   "%s: line %" PRIu64 " is not UTF-8; save the file as UTF-8", name, line);
}

static enum apm_err read_text(int fd, const char *name, size_t max, struct buf *ret_text,
                              struct error_detail *detail)
{
    struct buf text;

    MUST(max > HEAD_BYTES);
    buf_init(&text, max + 1);
    enum apm_err err = read_bytes(fd, name, max, &text, detail);
    if (err == APM_OK && !decode(&text))
        err = explain(detail, APM_ERR_BAD_INPUT,
                      "%s: is UTF-16, but cut off or damaged; save it as UTF-8", name);
    if (err == APM_OK)
        err = check(name, buf_span(&text), detail);
    if (err == APM_OK)
        *ret_text = text;
    else
        buf_release(&text);
    return err;
}

enum apm_err text_file_read(const char *path, size_t max, struct buf *ret_text,
                            struct error_detail *ret_detail)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0) {
        enum apm_err err = file_err(errno);
        return explain(ret_detail, err, "%s: %s", file_name_shown(path), apm_err_text(err));
    }
    enum apm_err err = read_text(fd, path, max, ret_text, ret_detail);
    close(fd);
    return err;
}

enum apm_err text_file_read_stdin(size_t max, struct buf *ret_text, struct error_detail *ret_detail)
{
    return read_text(STDIN_FILENO, "standard input", max, ret_text, ret_detail);
}
