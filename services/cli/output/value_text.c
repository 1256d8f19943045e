#include "services/cli/output/value_text.h"

#include "common/platform/os/mem.h"
#include "services/cli/output/output_text.h"
#include "common/platform/json/json_show.h"

char *value_text(const json_t *object)
{
    const json_t *data = json_object_get(object, "data");
    char *text = json_show(data != nullptr ? data : json_object_get(object, "value"), JSON_COMPACT);

    return text != nullptr ? text : mem_printf("base64:%s", json_text(object, "value_base64"));
}
