/* The file half of canonical_json.h. */
#include "common/platform/json/canonical_json.h"

#include <limits.h>

#include "common/platform/json/json_read.h"
#include "common/platform/os/new_file.h"
#include "common/pure/base/must.h"

typedef enum apm_err file_writer(const char *path, struct span bytes, int mode);

static enum apm_err write_with(file_writer *write_file, const char *path, const json_t *value,
                               int mode, struct error_detail *ret_detail)
{
    char *text = nullptr;
    size_t size = 0;
    enum apm_err err = canonical_json(value, &text, &size);
    if (err != APM_OK)
        return explain(ret_detail, err, "%s: contains a value that canonical JSON cannot express",
                       path);

    /* The final zero gives its place to the newline. */
    text[size] = '\n';
    err = write_file(path, span_of(text, size + 1), mode);
    free(text);
    if (err == APM_ERR_BUSY)
        return explain(ret_detail, err, "%s: exists already; it was left as it is", path);
    if (err == APM_ERR_BAD_INPUT)
        return explain(ret_detail, err, "%s: is no regular file", path);
    if (err != APM_OK)
        return explain(ret_detail, err, "%s: %s", path, apm_err_text(err));
    return APM_OK;
}

enum apm_err json_write_file(const char *path, const json_t *value, int mode,
                             struct error_detail *ret_detail)
{
    return write_with(new_file_write, path, value, mode, ret_detail);
}

static enum apm_err replace(const char *path, struct span bytes, int mode)
{
    char target[PATH_MAX];
    enum apm_err err = new_file_target(path, target);
    return err == APM_OK ? new_file_replace(target, bytes, mode) : err;
}

enum apm_err json_replace_file(const char *path, const json_t *value, int mode,
                               struct error_detail *ret_detail)
{
    return write_with(replace, path, value, mode, ret_detail);
}
