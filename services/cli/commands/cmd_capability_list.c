#include <jansson.h>

#include "services/cli/cluster/list_objects.h"

static const char *const columns[] = {
    "id",     "state",      "rights", "parent",     "resource_prefix", "expires_ms",
    "leases", "leases_max", "actors", "actors_max", "subject"};

static int more_first(const json_t *a, const json_t *b, const char *column)
{
    json_int_t of_a = json_integer_value(json_object_get(a, column));
    json_int_t of_b = json_integer_value(json_object_get(b, column));

    return (of_a < of_b) - (of_a > of_b);
}

static int by_room(const void *a, const void *b)
{
    const json_t *first = *(const json_t *const *)a, *second = *(const json_t *const *)b;
    int order = more_first(first, second, "leases");

    if (order == 0)
        order = more_first(first, second, "actors");
    return order != 0 ? order : more_first(second, first, "depth");
}

int cmd_capability_list(const struct invocation *invocation)
{
    return list_objects(invocation, &(struct object_list){.verb = "capabilities",
                                                          .columns = columns,
                                                          .n_columns = N_ELEMENTS(columns),
                                                          .compare = by_room});
}
