/* Tells the kinds of source apart, and keeps the list of those that cannot be read again. */
#include "services/cli/ops/keys/key_source.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/ssh_key.h"

struct remembered {
    struct remembered *next;
    char *name;
    struct private_file file;
};

static struct remembered *sources;
static bool is_variable_empty;

static struct private_file *remember(const char *name)
{
    struct remembered *source = mem_new(1, sizeof(*source));

    source->next = sources;
    source->name = mem_strdup(name);
    sources = source;
    return &source->file;
}

static const struct private_file *recall(const char *name)
{
    for (const struct remembered *source = sources; source != nullptr; source = source->next)
        if (strcmp(source->name, name) == 0)
            return &source->file;
    return nullptr;
}

static void fill(struct private_file *file, const char *text)
{
    file->size = strnlen(text, sizeof(file->bytes));
    memcpy(file->bytes, text, file->size);
}

void key_source_begin(void)
{
    char *text = getenv(KEY_SOURCE_VARIABLE);

    is_variable_empty = text != nullptr && text[0] == 0;
    if (text != nullptr && text[0] != 0) {
        fill(remember(KEY_SOURCE_VARIABLE_NAME), text);
        sodium_memzero(text, strlen(text)); /* or /proc/PID/environ would still show it */
    }
    (void)unsetenv(KEY_SOURCE_VARIABLE);
}

void key_source_end(void)
{
    while (sources != nullptr) {
        struct remembered *source = sources;
        sources = source->next;
        private_file_wipe(&source->file);
        free(source->name);
        free(source);
    }
}

bool key_source_has_variable(void)
{
    return recall(KEY_SOURCE_VARIABLE_NAME) != nullptr;
}

bool key_source_has_empty_variable(void)
{
    return is_variable_empty;
}

static bool is_inline(const char *name)
{
    return ssh_key_is_in(log_text(name)) && access(name, F_OK) != 0;
}

static enum apm_err read_path(const char *path, enum private_file_guard guard,
                              struct key_content *content, struct error_detail *detail)
{
    struct stat status;

    if (stat(path, &status) != 0 || S_ISREG(status.st_mode))
        return key_content_read(path, guard, content, detail);
    const enum apm_err err = key_content_read(path, PRIVATE_FILE_UNCHECKED, content, detail);
    if (err == APM_OK)
        *remember(path) = content->file;
    return err;
}

enum apm_err key_source_read(const char *name, enum private_file_guard guard,
                             struct key_content *ret_content, struct error_detail *ret_detail)
{
    const struct private_file *known = recall(name);

    if (known != nullptr)
        ret_content->file = *known;
    else if (strcmp(name, KEY_SOURCE_VARIABLE_NAME) == 0)
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       KEY_SOURCE_VARIABLE " is empty or not set; set it to the text of the key");
    else if (is_inline(name))
        fill(&ret_content->file, name);
    else
        return read_path(name, guard, ret_content, ret_detail);
    ret_content->text = private_file_text(&ret_content->file);
    return APM_OK;
}

const char *key_source_label(const char *name)
{
    return is_inline(name) ? "the given key" : name;
}
