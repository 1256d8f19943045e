#include "services/cli/ops/host/settings_file.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/platform/os/text_file.h"

#define FILE_BYTES_MAX (256u * KIB)
constexpr int NEW_FILE_MODE = 0600;

/* Where a comment begins in a line, outside of quotes; its size: there is none. */
static size_t comment_at(struct span line)
{
    uint8_t quote = 0;

    for (size_t i = 1; i < line.size; i++) {
        uint8_t c = line.data[i], before = line.data[i - 1];
        if (quote == 0 && c == '#' && (before == ' ' || before == '\t'))
            return i;
        if (quote == 0 && (c == '"' || c == '\'') && before == ' ')
            quote = c;
        else if (c == quote && before != '\\')
            quote = 0;
    }
    return line.size;
}

/* Quoted, so that no value means anything to YAML. */
static bool put_line(struct buf *out, const struct settings_line *line, struct span comment)
{
    const char *name = conf_setting(line->setting)->name;
    bool fits = buf_printf(out, "%s: \"", name);

    for (const char *c = line->value; *c != 0 && fits; c++)
        fits = buf_printf(out, *c == '"' || *c == '\\' ? "\\%c" : "%c", *c);
    fits = fits && buf_text(out, "\"");
    if (comment.size > 0)
        fits = fits && buf_text(out, "   ") && buf_append_span(out, comment);
    return fits && buf_text(out, "\n");
}

static bool is_line_of(struct span line, const struct settings_line *wanted)
{
    const char *name = conf_setting(wanted->setting)->name;
    size_t size = strlen(name);

    return wanted->value != nullptr && line.size > size && memcmp(line.data, name, size) == 0 &&
           line.data[size] == ':';
}

static bool edit(struct span text, const struct settings_line *lines, size_t n_lines,
                 struct buf *out)
{
    uint64_t seen = 0; /* a bit for each line */
    bool fits = true;

    while (text.size > 0 && fits) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        size_t size = end != nullptr ? (size_t)(end - text.data) : text.size;
        const struct span line = span_of(text.data, size);
        size_t i = 0;
        while (i < n_lines && !is_line_of(line, &lines[i]))
            i++;
        size_t comment = comment_at(line);
        if (i == n_lines)
            fits = buf_append_span(out, line) && buf_text(out, "\n");
        else
            fits = put_line(out, &lines[i], span_of(line.data + comment, size - comment));
        seen |= i < n_lines ? UINT64_C(1) << i : 0;
        size += end != nullptr;
        text = span_of(text.data + size, text.size - size);
    }
    for (size_t i = 0; i < n_lines && fits; i++)
        if (lines[i].value != nullptr && (seen & (UINT64_C(1) << i)) == 0)
            fits = put_line(out, &lines[i], span_of(nullptr, 0));
    return fits;
}

/* It keeps its owner, as whom the services read it. */
static enum apm_err replace(const char *path, struct span text, const struct stat *old)
{
    char target[PATH_MAX];
    enum apm_err err = new_file_target(path, target);

    if (err == APM_OK)
        err = new_file_replace(target, text, (int)(old->st_mode & 0777));
    if (err == APM_OK && geteuid() == 0 && chown(target, old->st_uid, old->st_gid) != 0)
        err = APM_ERR_DENIED;
    return err;
}

enum apm_err settings_file_edit(const char *path, const struct settings_line *lines, size_t n_lines,
                                struct command_error *ret_error)
{
    struct buf old, text;
    struct stat status;
    bool is_there = stat(path, &status) == 0;
    struct error_detail detail = {""};

    buf_init(&old, FILE_BYTES_MAX);
    enum apm_err err = is_there ? text_file_read(path, FILE_BYTES_MAX, 0, &old, &detail) : APM_OK;
    if (err == APM_ERR_BAD_INPUT)
        return command_fail(ret_error, APM_ERR_CONFIG, "%s", detail.text);
    buf_init(&text, FILE_BYTES_MAX);
    if (err == APM_OK && !edit(buf_span(&old), lines, n_lines, &text))
        err = APM_ERR_TOO_LARGE;
    if (err == APM_OK)
        err = is_there ? replace(path, buf_span(&text), &status)
                       : new_file_write(path, buf_span(&text), NEW_FILE_MODE);
    buf_release(&old);
    buf_release(&text);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(ret_error, err, "cannot write %s: %s", path, file_write_err_text(err));
    if (err == APM_ERR_DENIED)
        command_hint(ret_error, "run it as root");
    return err;
}
