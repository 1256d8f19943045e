#include "common/pure/governance/room.h"
#include "services/cli/front/answer.h"
#include "services/cli/ops/governance/raise_limit.h"
#include "services/cli/output/output_text.h"

static bool may_change(const json_t *body, const char *name)
{
    const json_t *names = json_object_get(body, "changeable");

    for (size_t i = 0; i < json_array_size(names); i++)
        if (strcmp(json_string_value(json_array_get(names, i)), name) == 0)
            return true;
    return false;
}

static void print_text(const json_t *body)
{
    static const char *const headers[] = {"PARAMETER", "VALUE", "MAY CHANGE"};
    struct table table;
    const char *name = nullptr;
    json_t *value = nullptr;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_object_foreach(json_object_get(body, "parameters"), name, value)
    {
        char text[SCALAR_BYTES];
        scalar_text(value, text);
        table_add(&table, (const char *[]){name, text, may_change(body, name) ? "yes" : "no"});
    }
    char text[SCALAR_BYTES];
    (void)snprintf(text, sizeof(text), "%u" ROOM_UNIT, raise_limit_room(body));
    table_add(&table, (const char *[]){"room", text, "yes"});
    table_print(&table);
}

int cmd_governance_parameters(const struct invocation *invocation)
{
    return read_and_print(invocation, &(struct request){nullptr, "parameters", nullptr},
                          print_text);
}
