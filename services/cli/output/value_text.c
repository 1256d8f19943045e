#include "services/cli/output/value_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/utf8.h"
#include "services/cli/output/output_text.h"

char *value_text(const json_t *object)
{
    const json_t *data = json_object_get(object, "data");
    char *text = json_show(data != nullptr ? data : json_object_get(object, "value"), JSON_COMPACT);

    return text != nullptr ? text : mem_printf("base64:%s", json_text(object, "value_base64"));
}

static bool is_plain_text(struct span text)
{
    bool is_plain = utf8_is_valid(text);

    while (is_plain && text.size > 0) {
        const uint32_t character = utf8_take(&text);
        is_plain = character == '\n' || character == '\t' || !utf8_is_hidden(character);
    }
    return is_plain;
}

void value_print(struct span bytes, const json_t *object)
{
    const bool is_terminal = isatty(STDOUT_FILENO) == 1;

    if (is_terminal && (json_object_get(object, "value") == nullptr || !is_plain_text(bytes))) {
        char *text = value_text(object);
        (void)puts(text);
        free(text);
        return;
    }
    (void)fwrite(bytes.data, 1, bytes.size, stdout);
    if (is_terminal && (bytes.size == 0 || bytes.data[bytes.size - 1] != '\n'))
        (void)putchar('\n');
}
