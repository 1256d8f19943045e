#include <stdio.h>

#include "services/cli/front/lease_columns.h"
#include "services/cli/front/list_objects.h"

static const char *const columns[] = {
    "resource", "holder", "state", "issued_ms", "expires_ms", "token", LEASE_PARTY_COLUMNS};

static void print_queue(const json_t *body)
{
    static const char *const names[] = {"holder", "since_ms", "member"};
    const json_t *queue = json_object_get(body, "queue");
    size_t n = (size_t)json_integer_value(json_object_get(body, "waiters"));

    if (json_array_size(queue) == 0)
        return;
    (void)printf("\n%zu waiting, in this order:\n", n);
    list_objects_table(
        &(struct object_list){.columns = names, .n_columns = N_ELEMENTS(names), .n_optional = 1},
        queue);
    if (n > json_array_size(queue))
        (void)printf("and %zu more\n", n - json_array_size(queue));
}

int cmd_lease_get(const struct invocation *invocation)
{
    return list_objects(invocation, &(struct object_list){.verb = "leases",
                                                          .filter_name = "resource",
                                                          .filter = invocation->args[0],
                                                          .absence = "is not leased",
                                                          .columns = columns,
                                                          .named = lease_columns_named(invocation),
                                                          .n_columns = lease_columns_shown(
                                                              invocation, N_ELEMENTS(columns)),
                                                          .n_optional = 1,
                                                          .flag = "queue",
                                                          .print_more = print_queue});
}
