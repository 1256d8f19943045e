#include "common/platform/service/node_note.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"

static char *path_of(const struct conf *conf)
{
    return mem_printf("%s/node.yaml", conf_str(conf, SETTING_run_dir));
}

enum apm_err node_note_write(const struct conf *conf)
{
    static const enum setting shown[] = {SETTING_node, SETTING_address, SETTING_genesis};
    char *path = path_of(conf);
    struct buf text;

    buf_init(&text, CONF_FILE_BYTES_MAX);
    for (size_t i = 0; i < N_ELEMENTS(shown); i++) {
        buf_printf(&text, "%s: ", conf_setting(shown[i])->name);
        buf_json_string(&text, log_text(conf_str(conf, shown[i])));
        buf_char(&text, '\n');
    }
    const enum apm_err err = new_file_replace(path, buf_span(&text), 0640);
    buf_release(&text);
    free(path);
    return err;
}

bool node_note_read(struct conf **ret_conf)
{
    struct conf_sources sources = {.environment = environ};
    struct conf *defaults = nullptr;
    struct buf ignored;

    buf_init(&ignored, 4096);
    enum apm_err err = conf_read(&sources, &defaults, &ignored);
    if (err == APM_OK) {
        char *path = path_of(defaults);
        sources.file = access(path, F_OK) != 0 && errno == ENOENT ? nullptr : path;
        err = conf_read(&sources, ret_conf, &ignored);
        free(path);
    }
    conf_destroy(&defaults);
    buf_release(&ignored);
    return err == APM_OK;
}
