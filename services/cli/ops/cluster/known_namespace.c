#include "services/cli/ops/cluster/known_namespace.h"

#include "common/platform/os/buf.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned NAMES_BYTES_MAX = 600;

enum apm_err known_namespace_check(const struct target *target, struct command_error *ret_error)
{
    const char *space = target->space;
    struct command_error ignored = {0};
    json_t *body = nullptr;
    struct buf names;
    bool is_known = false;

    if (space == nullptr || space[0] == 0 ||
        ask_when_loaded(target, "namespaces", &body, &ignored) != APM_OK)
        return APM_OK;
    const json_t *rows = json_object_get(body, "namespaces");
    buf_init(&names, NAMES_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *name = json_text(json_array_get(rows, i), "name");
        is_known = is_known || strcmp(name, space) == 0;
        buf_printf(&names, "%s%s", i > 0 ? ", " : "", name);
    }
    if (!is_known) {
        (void)command_fail(ret_error, APM_ERR_NOT_FOUND,
                           "no namespace \"%s\"; the cluster has %s%s", space, buf_str(&names),
                           names.overflow ? ", ..." : "");
        command_hint(ret_error, "apm2 namespace list");
    }
    buf_release(&names);
    json_decref(body);
    return is_known ? APM_OK : APM_ERR_NOT_FOUND;
}
