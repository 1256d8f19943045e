#include "common/platform/keys/passphrase.h"

#include <limits.h>
#include <sodium.h>
#include <unistd.h>

#include "common/platform/keys/private_file.h"
#include "common/pure/base/text.h"

#define CREDENTIAL "apm2.passphrase"

struct source {
    char path[PATH_MAX];
    enum private_file_guard guard;
};

static bool find(struct source *ret_source)
{
    const char *named = getenv("APM2_PASSPHRASE_FILE");
    const char *credentials = getenv("CREDENTIALS_DIRECTORY");

    if (named != nullptr && named[0] != 0) {
        ret_source->guard = PRIVATE_FILE_CHECKED;
        return snprintf(ret_source->path, PATH_MAX, "%s", named) < PATH_MAX;
    }
    /* Its service manager keeps that folder for this program alone, with an access list that the
     * mode shows as rights of the group. */
    ret_source->guard = PRIVATE_FILE_GUARDED;
    return credentials != nullptr &&
           snprintf(ret_source->path, PATH_MAX, "%s/" CREDENTIAL, credentials) < PATH_MAX &&
           access(ret_source->path, F_OK) == 0;
}

bool passphrase_is_given(void)
{
    struct source source;

    return find(&source);
}

static struct span first_line(struct span text)
{
    size_t size = 0;

    while (size < text.size && text.data[size] != '\n' && text.data[size] != 0)
        size++;
    return span_of(text.data, size);
}

/* Any bytes may be a passphrase, but of UTF-16 only the first character would count. */
static bool is_utf16(struct span text)
{
    return span_begins_with_text(text, "\xff\xfe") || span_begins_with_text(text, "\xfe\xff") ||
           (text.size >= 4 && text.data[1] == 0 && text.data[3] == 0);
}

static enum apm_err take_line(const char *path, struct span text, bool is_verbatim,
                              struct passphrase *ret_passphrase, struct error_detail *ret_detail)
{
    struct span line = first_line(is_verbatim ? text : text_without_mark(text));

    while (!is_verbatim && line.size > 0 && line.data[line.size - 1] == '\r')
        line.size--;
    if (line.size == 0 || line.size > PASSPHRASE_BYTES_MAX || (!is_verbatim && is_utf16(text)))
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "%s: its first line must be a passphrase of 1 to %u bytes; save the file as "
                       "UTF-8",
                       path, PASSPHRASE_BYTES_MAX);
    memcpy(ret_passphrase->text, line.data, line.size);
    ret_passphrase->text[line.size] = 0;
    return APM_OK;
}

static enum apm_err read_given(bool is_verbatim, struct passphrase *ret_passphrase,
                               struct error_detail *ret_detail)
{
    struct source source;
    struct private_file file;

    if (!find(&source))
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "there is no passphrase: set APM2_PASSPHRASE_FILE to a file that holds it, "
                       "or give the service the credential " CREDENTIAL);
    enum apm_err err = private_file_read(source.path, source.guard, &file, ret_detail);
    if (err == APM_OK)
        err = take_line(source.path, private_file_text(&file), is_verbatim, ret_passphrase,
                        ret_detail);
    private_file_wipe(&file);
    /* The variable may hold the passphrase itself by mistake, so its value is not shown. */
    if (err == APM_ERR_NOT_FOUND)
        return explain(
            ret_detail, APM_ERR_KEY_FILE,
            "APM2_PASSPHRASE_FILE: cannot open it: no such file; set it to the name of a "
            "file that holds the passphrase");
    return err == APM_OK ? err : APM_ERR_KEY_FILE;
}

enum apm_err passphrase_read(struct passphrase *ret_passphrase, struct error_detail *ret_detail)
{
    return read_given(false, ret_passphrase, ret_detail);
}

bool passphrase_read_verbatim(struct passphrase *ret_passphrase)
{
    return read_given(true, ret_passphrase, nullptr) == APM_OK;
}

void passphrase_wipe(struct passphrase *passphrase)
{
    sodium_memzero(passphrase, sizeof(*passphrase));
}
