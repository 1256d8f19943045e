#include "common/platform/net/connection_budget.h"

#include "common/platform/net/client_listener.h"
#include "common/platform/os/descriptors.h"

/* Threads, listeners, files, the database and the node's other services. */
constexpr unsigned OWN_DESCRIPTORS = 80;
/* ZeroMQ's sockets, the connections in both directions, and the probes of its ports. */
constexpr unsigned DESCRIPTORS_PER_VALIDATOR = 12;

/* All held connections have to fit below the ceiling. Otherwise the listener would never be full,
 * and silent connections would not have to make room for new ones. */
static bool fits(const struct connection_budget *budget)
{
    return OWN_DESCRIPTORS + DESCRIPTORS_PER_VALIDATOR * budget->n_validators +
               CLIENT_LISTENER_HELD(budget->clients) <=
           descriptors_ceiling(budget->open_files, DESCRIPTORS_OF_CLIENTS);
}

uint32_t connection_budget_clients(const struct connection_budget *budget)
{
    struct connection_budget tried = *budget;

    while (tried.clients > 0 && !fits(&tried))
        tried.clients--;
    return tried.clients;
}

uint64_t connection_budget_needed(const struct connection_budget *budget)
{
    struct connection_budget tried = *budget;

    for (tried.open_files = DESCRIPTORS_LIMIT_MIN; !fits(&tried);)
        tried.open_files += DESCRIPTORS_LIMIT_MIN;
    return tried.open_files;
}
