#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/key_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/submit/actor_key.h"

int cmd_key_public(const struct invocation *invocation)
{
    struct command_error error = {0};
    char pem[PEM_SHORT_BYTES_MAX];
    struct key key;

    if (actor_key_read(invocation->args[0], NULL, &key, &error) != APM_OK)
        return say_error(invocation, &error);
    (void)key_text_write_public(&key, pem);
    if (!say_is_json(invocation)) {
        (void)fputs(pem, stdout);
        return 0;
    }
    json_t *json =
        json_pack("{s:o, s:s}", "public_key", json_of_hex(key.b, sizeof(key.b)), "pem", pem);
    output_json(json);
    json_decref(json);
    return 0;
}
