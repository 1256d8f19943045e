#include "common/platform/service/copy_note.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_input.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"

constexpr unsigned NOTE_BYTES_MAX = 4096;

char *copy_note_path(const struct conf *conf)
{
    return mem_printf("%s.copy", conf_str(conf, SETTING_backup));
}

struct copy_note copy_note_read(const struct conf *conf)
{
    struct copy_note note = {.copy.is_wanted = conf_str(conf, SETTING_backup_command)[0] != 0};
    struct error_detail ignored;
    char *path = copy_note_path(conf);
    json_t *json = nullptr;

    if (json_input_file(path, NOTE_BYTES_MAX, 0, &json, &ignored) == APM_OK) {
        note.copy = (struct backup_copy){.is_wanted = true,
                                         .has_failed = json_flag(json, "has_failed"),
                                         .copied_ms = json_u64(json, "copied_ms")};
        (void)json_field_text(json, "failure", note.failure, sizeof(note.failure));
    }
    json_decref(json);
    free(path);
    return note;
}

enum apm_err copy_note_write(const struct conf *conf, const struct copy_note *note,
                             struct error_detail *ret_detail)
{
    char *path = copy_note_path(conf);
    enum apm_err err = APM_OK;

    if (note->copy.is_wanted) {
        json_t *json =
            json_pack("{s:I, s:b, s:o?}", "copied_ms", (json_int_t)note->copy.copied_ms,
                      "has_failed", note->copy.has_failed, "failure", json_string(note->failure));
        err = json_replace_file(path, json, 0644, ret_detail);
        json_decref(json);
    } else if (access(path, F_OK) == 0 && unlink(path) != 0) {
        err = explain(ret_detail, file_err(errno), "%s: %m", path);
    }
    free(path);
    return err;
}
