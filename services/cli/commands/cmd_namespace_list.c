#include "services/cli/front/answer.h"
#include "services/cli/ops/cluster/control_text.h"
#include "services/cli/output/output_text.h"

static void print_text(const json_t *body)
{
    static const char *const headers[] = {"NAMESPACE", "RECORDS", "MADE AT HEIGHT", "CLOCK",
                                          "CAN ACT ALONE"};
    const json_t *rows = json_object_get(body, "namespaces");
    struct table table;

    table_init(&table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char records[SCALAR_BYTES], height[SCALAR_BYTES];
        scalar_text(json_object_get(row, "records"), records);
        scalar_text(json_object_get(row, "made_at"), height);
        const char *made = json_u64(row, "made_at") == 0 ? "genesis" : height;
        table_add(&table, (const char *[]){json_text(row, "name"), records, made,
                                           json_text(row, "clock"), control_text(body, row).text});
    }
    table_print(&table);
}

int cmd_namespace_list(const struct invocation *invocation)
{
    return read_and_print(invocation, &(struct request){nullptr, "namespaces", nullptr},
                          print_text);
}
