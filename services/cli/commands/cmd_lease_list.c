#include <stdio.h>
#include <unistd.h>

#include "services/cli/cluster/list_objects.h"
#include "services/cli/lease/lease_selection.h"
#include "services/cli/line/parse_value.h"

static const char *const columns[] = {"resource",   "holder",     "state", "issued_ms",
                                      "expires_ms", "capability", "token"};

int cmd_lease_list(const struct invocation *invocation)
{
    const struct object_list list = {
        .verb = "leases", .columns = columns, .n_columns = N_ELEMENTS(columns)};
    const struct lease_selection selection = {
        .prefix = parse_prefix(invocation),
        .holder = invocation->option[OPTION_holder],
        .hides_sessions = isatty(STDOUT_FILENO) == 1 && !say_is_json(invocation) &&
                          !has_option(invocation, OPTION_all),
    };
    struct command_error error = {0};
    json_t *body = NULL;
    size_t n_hidden = 0;

    if (list_objects_ask(invocation, &list, &body, &error) != APM_OK)
        return say_error(invocation, &error);
    json_t *leases = lease_selection_apply(&selection, json_object_get(body, list.verb), &n_hidden);
    (void)json_object_set_new(body, list.verb, leases);
    list_objects_print(invocation, &list, body);
    json_decref(body);
    if (n_hidden > 0)
        (void)fprintf(stderr, "%zu session lease%s hidden; --all shows %s\n", n_hidden,
                      n_hidden == 1 ? " is" : "s are", n_hidden == 1 ? "it" : "them");
    return 0;
}
