#include <stdio.h>
#include <unistd.h>

#include "services/cli/front/lease_columns.h"
#include "services/cli/front/list_objects.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/lease/lease_selection.h"

static const char *const columns[] = {"resource",   "holder",     "state", "issued_ms",
                                      "expires_ms", "capability", "token", LEASE_PARTY_COLUMNS};

int cmd_lease_list(const struct invocation *invocation)
{
    struct lease_selection selection = {
        .prefix = parse_prefix(invocation),
        .holder = invocation->option[OPTION_holder],
        .hides_sessions = isatty(STDOUT_FILENO) == 1 && !say_is_json(invocation) &&
                          !has_option(invocation, OPTION_all),
    };
    int code = list_objects(
        invocation,
        &(struct object_list){.verb = "leases",
                              .prefix = selection.prefix,
                              .columns = columns,
                              .named = lease_columns_named(invocation),
                              .n_columns = lease_columns_shown(invocation, N_ELEMENTS(columns)),
                              .n_optional = 1,
                              .keeps = lease_selection_keeps,
                              .context = &selection,
                              .sort_key = lease_selection_sort_key,
                              .sorts_json = true});
    const size_t n_hidden = selection.n_hidden;

    if (code == 0 && n_hidden > 0)
        (void)fprintf(stderr, "%zu session lease%s hidden; --all shows %s\n", n_hidden,
                      n_hidden == 1 ? " is" : "s are", n_hidden == 1 ? "it" : "them");
    return code;
}
