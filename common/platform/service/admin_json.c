#include "common/platform/service/admin_json.h"

#include <stdlib.h>

#include "common/platform/json/json_read.h"

json_t *admin_args(struct span args)
{
    json_t *json = nullptr;
    struct error_detail detail;

    return args.size > 0 && json_read(args, &json, &detail) == APM_OK ? json : nullptr;
}

enum apm_err admin_body(json_t *body, struct buf *ret_body)
{
    char *text = json_dumps(body, JSON_COMPACT | JSON_PRESERVE_ORDER);
    bool fits = text != nullptr && buf_text(ret_body, text);

    free(text);
    json_decref(body);
    return fits ? APM_OK : APM_ERR_TOO_LARGE;
}
