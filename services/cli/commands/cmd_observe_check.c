#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "services/cli/line/say.h"
#include "services/cli/observe/reporting.h"

/* Returns the value that has a record of this file, or nullptr. */
static json_t *find(const json_t *values, const struct measured_file *file, size_t *ret_n_files)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_object_get(json_array_get(values, i), "value");
        for (size_t k = 0; k < (json_is_array(value) ? json_array_size(value) : 1); k++) {
            const json_t *record = json_is_array(value) ? json_array_get(value, k) : value;
            *ret_n_files += json_object_get(record, "sha256") != nullptr;
            if (strcmp(json_text(record, "sha256"), file->sha256) == 0 &&
                json_u64(record, "size") == file->size)
                return json_array_get(values, i);
        }
    }
    return nullptr;
}

static void compare(struct observer *observer, const json_t *answer,
                    const struct measured_file *file)
{
    const char *id = observer->query.id, *path = file_name_shown(observer->invocation->args[1]);
    size_t n_files = 0;
    const json_t *found = find(json_object_get(answer, "values"), file, &n_files);

    if (n_files == 0) {
        (void)command_fail(&observer->error, APM_ERR_NOT_FOUND, "no file is recorded for %s", id);
    } else if (found == nullptr) {
        (void)command_fail(
            &observer->error, APM_ERR_REJECTED,
            "%s differs from what is recorded for %s: it has %llu bytes and the SHA-256 %s", path,
            id, (unsigned long long)file->size, file->sha256);
    } else if (say_is_json(observer->invocation)) {
        json_t *result =
            json_pack("{s:b, s:s, s:s, s:I, s:I}", "matches", 1, "kind", json_text(found, "kind"),
                      "sha256", file->sha256, "size", (json_int_t)file->size, "nodes",
                      (json_int_t)json_u64(answer, "nodes"));
        observer_print_json(result);
        json_decref(result);
    } else {
        (void)printf("%s matches the record of %s\n", path, id);
        observer_print_nodes(json_u64(answer, "nodes"));
    }
}

int cmd_observe_check(const struct invocation *invocation)
{
    struct measured_file file = {.size = 0};
    struct observer observer;
    json_t *answer = observer_open(invocation, APM2_OBSERVE_GET, true, &observer) == APM_OK
                         ? observer_read_id(&observer)
                         : nullptr;

    if (answer != nullptr &&
        reporting_measure(invocation->args[1], &file, &observer.error) == APM_OK)
        compare(&observer, answer, &file);
    buf_release(&file.content);
    json_decref(answer);
    return observer_close(&observer);
}
